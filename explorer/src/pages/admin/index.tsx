import { type ComponentType, type ReactElement, useState } from "react";
import { useLocation } from "wouter";
import { type Key, useText } from "../../text";
import { Button } from "../../ui/fields";
import { NotFound, Page, Tabs } from "../../ui/layout";
import { Accounts, CreateAccount } from "./Accounts";
import { Keys } from "./Keys";
import { CreateToken, Tokens } from "./Tokens";
import { AddWebhook, Webhooks } from "./Webhooks";

interface Tab {
  path: string;
  name: Key<"admin">;
  List: ComponentType;
  create?: { name: Key<"admin">; Form: ComponentType<{ onClose: () => void }> };
}

const TABS: Tab[] = [
  { path: "/admin", name: "accounts", List: Accounts, create: { name: "createAccount", Form: CreateAccount } },
  { path: "/admin/tokens", name: "tokens", List: Tokens, create: { name: "createToken", Form: CreateToken } },
  { path: "/admin/webhooks", name: "webhooks", List: Webhooks, create: { name: "addWebhook", Form: AddWebhook } },
  { path: "/admin/keys", name: "keys", List: Keys },
];

export default function Administration(): ReactElement {
  const t = useText("admin");
  const [path] = useLocation();
  const [open, setOpen] = useState(false);
  const tab = TABS.find((it) => it.path === path);
  if (!tab) return <NotFound />;
  const { List, create } = tab;
  return (
    <Page
      title={t("title")}
      lead={t("lead")}
      actions={
        create && (
          <Button kind="primary" onClick={() => setOpen(true)}>
            {t(create.name)}
          </Button>
        )
      }
    >
      <Tabs tabs={TABS.map((it) => [it.path, t(it.name)])} />
      <List />
      {open && create && <create.Form onClose={() => setOpen(false)} />}
    </Page>
  );
}
