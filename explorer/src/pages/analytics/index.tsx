import { lazy, type ReactElement, Suspense } from "react";
import { Route, Switch } from "wouter";
import { useText } from "../../text";
import { Loading } from "../../ui/feedback";
import { NotFound, Page, Tabs } from "../../ui/layout";
import { Compare } from "./Compare";
import { Models } from "./Models";
import { Scoring } from "./Scoring";

// Loaded lazily, because these pages need the plotting library.
const HitRate = lazy(() => import("./HitRate"));
const ModelCard = lazy(() => import("./ModelCard"));

export default function Analytics(): ReactElement {
  return (
    <Switch>
      <Route path="/analytics">
        <Overview>
          <Models />
        </Overview>
      </Route>
      <Route path="/analytics/compare">
        <Overview>
          <Compare />
        </Overview>
      </Route>
      <Route path="/analytics/score">
        <Overview>
          <Scoring />
        </Overview>
      </Route>
      <Route path="/analytics/hit-rate">
        <Overview>
          <HitRate />
        </Overview>
      </Route>
      <Route path="/analytics/models/:id">{({ id }) => <ModelCard id={id} />}</Route>
      <Route component={NotFound} />
    </Switch>
  );
}

function Overview({ children }: { children: ReactElement }): ReactElement {
  const t = useText("analytics");
  return (
    <Page title={t("title")}>
      <Tabs
        tabs={[
          ["/analytics", t("models")],
          ["/analytics/compare", t("compare")],
          ["/analytics/score", t("scoring")],
          ["/analytics/hit-rate", t("hitRate")],
        ]}
      />
      <Suspense fallback={<Loading />}>{children}</Suspense>
    </Page>
  );
}
