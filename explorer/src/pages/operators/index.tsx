import { type ReactElement, useState } from "react";
import { Route, Switch, useLocation } from "wouter";
import { useSession } from "../../api/session";
import { Import, ImportLink } from "../../import";
import { Approvals } from "../../shared/AuthorizationApprovals";
import { useText } from "../../text";
import { Button } from "../../ui/fields";
import { NotFound, Page, Tabs } from "../../ui/layout";
import { Arrangements, ProposeArrangement } from "./Arrangements";
import { Authorizations } from "./Authorizations";
import { CheckList } from "./check/CheckList";
import { Operator } from "./Operator";
import { Certify } from "./TermsForms";
import { WatchList } from "./Watch";

export default function Operators(): ReactElement {
  return (
    <Switch>
      <Route path="/operators">
        <Overview>
          <Authorizations />
        </Overview>
      </Route>
      <Route path="/operators/check">
        <Overview>
          <CheckList />
        </Overview>
      </Route>
      <Route path="/operators/watched">
        <Overview>
          <WatchList />
        </Overview>
      </Route>
      <Route path="/operators/arrangements">
        <Overview>
          <Arrangements />
        </Overview>
      </Route>
      <Route path="/operators/approvals">
        <Overview>
          <Approvals />
        </Overview>
      </Route>
      <Route path="/operators/import">
        <Import kind="authorizations" />
      </Route>
      <Route path="/operators/:member/:number">
        {({ member, number }) => <Operator member={member} number={number} />}
      </Route>
      <Route component={NotFound} />
    </Switch>
  );
}

function Overview({ children }: { children: ReactElement }): ReactElement {
  const t = useText("operators", "common");
  const { hasAnyRole } = useSession();
  const [path] = useLocation();
  const checkText = useText("listCheck");
  const watchText = useText("watch");
  const [isCreating, setCreating] = useState(false);
  const isArrangementsTab = path === "/operators/arrangements";
  const Create = isArrangementsTab ? ProposeArrangement : Certify;
  const createButtons = (
    <>
      {!isArrangementsTab && <ImportLink kind="authorizations" />}
      <Button kind="primary" onClick={() => setCreating(true)}>
        {t(isArrangementsTab ? "mra.propose" : "do.certify")}
      </Button>
    </>
  );
  const hasCreateButtons = path !== "/operators/check" && path !== "/operators/watched";
  return (
    <Page
      title={t("title")}
      actions={hasCreateButtons && hasAnyRole(isArrangementsTab ? "supervisor" : "officer") && createButtons}
    >
      <Tabs
        tabs={[
          ["/operators", t("authorizations")],
          ["/operators/check", checkText("title")],
          ["/operators/watched", watchText("title")],
          ["/operators/arrangements", t("arrangements")],
          ["/operators/approvals", t("approvals")],
        ]}
      />
      {children}
      {isCreating && <Create onClose={() => setCreating(false)} />}
    </Page>
  );
}
