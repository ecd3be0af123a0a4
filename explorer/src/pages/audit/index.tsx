import type { ReactElement } from "react";
import { Route, Switch } from "wouter";
import { ApiError } from "../../api/client";
import { useSession } from "../../api/session";
import { useText } from "../../text";
import { ErrorNote } from "../../ui/feedback";
import { NotFound, Page, Tabs } from "../../ui/layout";
import { Trail } from "./Trail";
import { Verify } from "./Verify";

export default function Audit(): ReactElement {
  const [t, auditor] = [useText("audit"), useSession().can("auditor")];
  const tabs = auditor && (
    <Tabs
      tabs={[
        ["/audit", t("verify")],
        ["/audit/reads", t("reads")],
        ["/audit/accounts", t("accounts")],
      ]}
    />
  );
  return (
    <Switch>
      <Route path="/audit">
        <Page title={t(auditor ? "title" : "verify")}>
          {tabs}
          <Verify />
        </Page>
      </Route>
      {(["reads", "accounts"] as const).map((kind) => (
        <Route key={kind} path={`/audit/${kind}`}>
          <Page title={t("title")}>
            {tabs}
            {auditor ? <Trail kind={kind} /> : <ErrorNote error={new ApiError("role-required")} />}
          </Page>
        </Route>
      ))}
      <Route component={NotFound} />
    </Switch>
  );
}
