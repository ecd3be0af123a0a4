import { lazy, type ReactElement, Suspense } from "react";
import { Route, Switch, useLocation } from "wouter";
import { ApiError } from "../../api/client";
import { useSession } from "../../api/session";
import { Import, ImportLink } from "../../import";
import { useHasProposals } from "../../records/proposals";
import { RESULTS } from "../../records/results";
import { useText } from "../../text";
import { ErrorNote, Loading } from "../../ui/feedback";
import { LinkButton } from "../../ui/fields";
import { NotFound, Page, Tabs } from "../../ui/layout";
import { FollowUp, Correction, NewResult } from "./Entry";
import { Lookouts } from "./Lookouts";
import { ResultApprovals } from "./ResultApprovals";
import { ResultPage } from "./ResultPage";
import { Results } from "./Results";

const Charts = lazy(() => import("./Charts"));

export default function Controls(): ReactElement {
  const t = useText("controls");
  const { hasAnyRole, member } = useSession();
  const mayEnter = hasAnyRole("inspector", "officer");
  const accessDenied = (
    <Page title={t("title")}>
      <ErrorNote error={new ApiError("role-required")} />
    </Page>
  );
  return (
    <Switch>
      <Route path="/controls">
        <Overview>
          <Results />
        </Overview>
      </Route>
      <Route path="/controls/charts">
        <Overview>
          <Charts />
        </Overview>
      </Route>
      <Route path="/controls/lookouts">
        <Overview>
          <Lookouts />
        </Overview>
      </Route>
      <Route path="/controls/approvals">
        <Overview>
          <ResultApprovals />
        </Overview>
      </Route>
      <Route path="/controls/import">
        <Import kind="control-result" />
      </Route>
      <Route path="/controls/new">{mayEnter ? <NewResult /> : accessDenied}</Route>
      <Route path={`/controls/${member}/:id/correct`}>
        {({ id = "" }) => (mayEnter ? <Correction member={member} id={id} /> : accessDenied)}
      </Route>
      <Route path="/controls/:member/:id/answer">
        {(params) => (mayEnter ? <FollowUp member={params.member} id={params.id} /> : accessDenied)}
      </Route>
      <Route path="/controls/:member/:id">{(params) => <ResultPage member={params.member} id={params.id} />}</Route>
      <Route component={NotFound} />
    </Switch>
  );
}

function Overview({ children }: { children: ReactElement }): ReactElement {
  const t = useText("controls", "resultEntry", "common");
  const { hasAnyRole } = useSession();
  const [path] = useLocation();
  const tabs: [string, string][] = [
    ["/controls", t("results")],
    ["/controls/charts", t("charts")],
    ["/controls/lookouts", useText("lookouts")("title")],
  ];
  if (useHasProposals(RESULTS) || path === "/controls/approvals") tabs.push(["/controls/approvals", t("approvals")]);
  const entryButtons = (
    <>
      <ImportLink kind="control-result" />
      <LinkButton kind="primary" href="/controls/new">
        {t("enter")}
      </LinkButton>
    </>
  );
  return (
    <Page title={t("title")} actions={hasAnyRole("inspector", "officer") && entryButtons}>
      <Tabs tabs={tabs} />
      <Suspense fallback={<Loading />}>{children}</Suspense>
    </Page>
  );
}
