/** The account's dialog: preferences, channel, password and logout. */
import { useQuery } from "@tanstack/react-query";
import { type ReactElement, useState } from "react";
import { api, channel, ok } from "../api/client";
import { useSession } from "../api/session";
import { useFormat, useText } from "../text";
import { announce } from "../ui/feedback";
import { Button, Input, Select } from "../ui/fields";
import { Dialog, Form, FormDialog } from "../ui/forms";
import { Actions, Row } from "../ui/layout";
import { Preferences } from "./Preferences";

async function logOut(): Promise<void> {
  await ok(api.DELETE("/v1/session"));
  sessionStorage.clear();
  location.assign("/");
}

export function Account({ onClose }: { onClose: () => void }): ReactElement {
  const t = useText("shell");
  const c = useText("common");
  const format = useFormat();
  const { account } = useSession();
  const [isChangingPassword, setChangingPassword] = useState(false);
  const { data } = useQuery({ queryKey: ["channels"], queryFn: () => ok(api.GET("/v1/channels")) });
  const channels = ["main", ...(data?.channels.map((it) => it.name) ?? [])];
  if (isChangingPassword) return <ChangePassword onClose={onClose} />;
  return (
    <Dialog title={account.name} onClose={onClose}>
      <p>{format.list(account.roles.map((role) => c.code("accountRole", role)))}</p>
      <Row>
        <Preferences />
        {channels.length > 1 && (
          <Select
            label={t("channel")}
            options={channels.map((it) => [it, it])}
            blank={false}
            value={channel ?? "main"}
            onChange={(name) => location.assign(name === "main" ? "/" : `/c/${name}/`)}
          />
        )}
      </Row>
      {account.sso ? (
        <p>{t("ssoAccount")}</p>
      ) : (
        <Actions>
          <Button kind="link" onClick={() => setChangingPassword(true)}>
            {t("changePassword")}
          </Button>
        </Actions>
      )}
      <Form submit={t("logOut")} onSubmit={logOut} onCancel={onClose} cancel={c("close")} />
    </Dialog>
  );
}

function ChangePassword({ onClose }: { onClose: () => void }): ReactElement {
  const t = useText("shell", "common");
  const [currentPassword, setCurrentPassword] = useState("");
  const [newPassword, setNewPassword] = useState("");
  const [repeatedPassword, setRepeatedPassword] = useState("");
  async function changePassword(): Promise<void> {
    if (newPassword !== repeatedPassword) throw new Error(t("passwordsDiffer"));
    await ok(api.PUT("/v1/session/password", { body: { current: currentPassword, new: newPassword } }));
    announce(t("passwordChanged"));
  }
  const passwordProps = { type: "password", required: true, autoComplete: "new-password" };
  return (
    <FormDialog title={t("changePassword")} submit={t("changePassword")} onSubmit={changePassword} onClose={onClose}>
      <Input
        {...passwordProps}
        label={t("currentPassword")}
        value={currentPassword}
        onChange={setCurrentPassword}
        autoComplete="current-password"
      />
      <Input
        {...passwordProps}
        label={t("newPassword")}
        hint={t("passwordHint")}
        value={newPassword}
        onChange={setNewPassword}
        minLength={12}
      />
      <Input {...passwordProps} label={t("repeatPassword")} value={repeatedPassword} onChange={setRepeatedPassword} />
    </FormDialog>
  );
}
