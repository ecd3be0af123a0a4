import type { ReactElement } from "react";
import { Route, Switch } from "wouter";
import { ApiError } from "../../api/client";
import { useSession } from "../../api/session";
import { useText } from "../../text";
import { ErrorNote } from "../../ui/feedback";
import { NotFound, Page, Tabs } from "../../ui/layout";
import { Request } from "./Request";
import { Trail } from "./Trail";
import { Verify } from "./Verify";

export default function Audit(): ReactElement {
  const t = useText("audit");
  const requestTitle = useText("request")("title");
  const { hasAnyRole } = useSession();
  const isAuditor = hasAnyRole("auditor");
  const canHandleRequests = hasAnyRole("auditor", "supervisor");
  const trails = isAuditor ? (["reads", "accounts"] as const) : [];
  const tabs = canHandleRequests && (
    <Tabs
      tabs={[
        ["/audit", t("verify")],
        ...trails.map((kind): [string, string] => [`/audit/${kind}`, t(kind)]),
        ["/audit/request", requestTitle],
      ]}
    />
  );
  return (
    <Switch>
      <Route path="/audit">
        <Page title={t(canHandleRequests ? "title" : "verify")}>
          {tabs}
          <Verify />
        </Page>
      </Route>
      {(["reads", "accounts"] as const).map((kind) => (
        <Route key={kind} path={`/audit/${kind}`}>
          <Page title={t("title")}>
            {tabs}
            {isAuditor ? <Trail kind={kind} /> : <ErrorNote error={new ApiError("role-required")} />}
          </Page>
        </Route>
      ))}
      <Route path="/audit/request">
        <Page title={t("title")}>
          {tabs}
          {canHandleRequests ? <Request /> : <ErrorNote error={new ApiError("role-required")} />}
        </Page>
      </Route>
      <Route component={NotFound} />
    </Switch>
  );
}
