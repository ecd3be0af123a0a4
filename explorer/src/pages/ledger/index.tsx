import type { ReactElement } from "react";
import { Route, Switch } from "wouter";
import { useText } from "../../text";
import { NotFound, Page, Tabs } from "../../ui/layout";
import { Block, Blocks } from "./Blocks";
import { Contracts } from "./Contracts";
import { Evidence } from "./Evidence";
import { Nodes } from "./Nodes";
import { Transaction } from "./Transaction";
import { Transactions } from "./Transactions";

const TABS = [
  ["/ledger", "transactions", Transactions],
  ["/ledger/blocks", "blocks", Blocks],
  ["/ledger/nodes", "nodes", Nodes],
  ["/ledger/contracts", "contracts", Contracts],
  ["/ledger/evidence", "evidence", Evidence],
] as const;

export default function Ledger(): ReactElement {
  const t = useText("ledger");
  return (
    <Switch>
      {TABS.map(([path, , Content]) => (
        <Route key={path} path={path}>
          <Page title={t("title")}>
            <Tabs tabs={TABS.map(([href, name]) => [href, t(name)])} />
            <Content />
          </Page>
        </Route>
      ))}
      <Route path="/ledger/transactions/:id">{({ id }) => <Transaction id={id.toLowerCase()} />}</Route>
      <Route path="/ledger/blocks/:height">
        {({ height }) => (/^\d{1,15}$/.test(height) ? <Block height={Number(height)} /> : <NotFound />)}
      </Route>
      <Route component={NotFound} />
    </Switch>
  );
}
