import { useQuery } from "@tanstack/react-query";
import type { ReactElement, ReactNode } from "react";
import { Route, Switch } from "wouter";
import { GOVERNANCE, type Governance as Overview } from "../../api/governance";
import { useSession } from "../../api/session";
import { useText } from "../../text";
import { Loaded } from "../../ui/feedback";
import { LinkButton } from "../../ui/fields";
import { NotFound, Page, Tabs } from "../../ui/layout";
import { Notices } from "./parts";
import { ProposalPage } from "./ProposalPage";
import { Proposals } from "./Proposals";
import { Propose } from "./Propose";
import { Rules } from "./Rules";

export default function Governance(): ReactElement {
  return (
    <Switch>
      <Route path="/governance">
        <Tab content={(it) => it.enabled && <Proposals />} />
      </Route>
      <Route path="/governance/rules">
        <Tab content={(it) => <Rules governance={it} />} />
      </Route>
      <Route path="/governance/propose" component={Propose} />
      <Route path="/governance/proposals/:id">
        {({ id }) => (/^\d{1,15}$/.test(id) ? <ProposalPage id={Number(id)} /> : <NotFound />)}
      </Route>
      <Route component={NotFound} />
    </Switch>
  );
}

function Tab({ content }: { content: (overview: Overview) => ReactNode }): ReactElement {
  const t = useText("governance");
  const { hasAnyRole } = useSession();
  const query = useQuery(GOVERNANCE);
  const proposeButton = (
    <LinkButton kind="primary" href="/governance/propose">
      {t("propose")}
    </LinkButton>
  );
  return (
    <Page title={t("title")} actions={hasAnyRole("admin") && query.data?.enabled && proposeButton}>
      <Tabs
        tabs={[
          ["/governance", t("proposals")],
          ["/governance/rules", t("rules")],
        ]}
      />
      <Loaded query={query}>
        {(overview) => (
          <>
            <Notices governance={overview} />
            {content(overview)}
          </>
        )}
      </Loaded>
    </Page>
  );
}
