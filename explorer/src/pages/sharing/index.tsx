import type { ReactElement } from "react";
import { Route, Switch } from "wouter";
import { useSession } from "../../api/session";
import { RETENTION_PATH } from "../../shared/retention";
import { useText } from "../../text";
import { LinkButton } from "../../ui/fields";
import { NotFound, Page, Tabs } from "../../ui/layout";
import { Agreement } from "./Agreement";
import { Agreements } from "./Agreements";
import { Deliveries } from "./Deliveries";
import { Matrix } from "./Matrix";
import { Propose } from "./Propose";
import { Retention } from "./retention/Retention";

export default function Sharing(): ReactElement {
  return (
    <Switch>
      <Route path="/sharing">
        <Overview>
          <Matrix />
        </Overview>
      </Route>
      <Route path="/sharing/agreements">
        <Overview>
          <Agreements />
        </Overview>
      </Route>
      <Route path="/sharing/deliveries">
        <Overview>
          <Deliveries />
        </Overview>
      </Route>
      <Route path={RETENTION_PATH}>
        <Overview>
          <Retention />
        </Overview>
      </Route>
      <Route path="/sharing/propose" component={Propose} />
      <Route path="/sharing/agreements/:id">{({ id }) => <Agreement id={id} />}</Route>
      <Route component={NotFound} />
    </Switch>
  );
}

function Overview({ children }: { children: ReactElement }): ReactElement {
  const t = useText("sharing");
  const retentionText = useText("retention");
  const { hasAnyRole } = useSession();
  const proposeButton = (
    <LinkButton kind="primary" href="/sharing/propose">
      {t("propose")}
    </LinkButton>
  );
  return (
    <Page title={t("title")} actions={hasAnyRole("supervisor") && proposeButton}>
      <Tabs
        tabs={[
          ["/sharing", t("matrix")],
          ["/sharing/agreements", t("agreements")],
          ["/sharing/deliveries", t("deliveries")],
          [RETENTION_PATH, retentionText("title")],
        ]}
      />
      {children}
    </Page>
  );
}
