import { lazy, type ReactElement, Suspense } from "react";
import { Route, Switch, useLocation } from "wouter";
import { ApiError } from "../../api/client";
import { useSession } from "../../api/session";
import { useHasProposals } from "../../records/proposals";
import { SCANS } from "../../records/scans/scans";
import { useText } from "../../text";
import { ErrorNote, Loading } from "../../ui/feedback";
import { LinkButton } from "../../ui/fields";
import { NotFound, Page, Tabs } from "../../ui/layout";
import { Gallery } from "./Gallery";
import { Report } from "./Report";

const Approvals = lazy(() => import("./Approvals"));
const Batch = lazy(() => import("./upload/Batch"));
const Practice = lazy(() => import("./practice/Practice"));
const Scan = lazy(() => import("./scan/Scan"));
const Upload = lazy(() => import("./upload/Upload"));

export default function Images(): ReactElement {
  const t = useText("images");
  const { hasAnyRole } = useSession();
  return (
    <Switch>
      <Route path="/images">
        <Overview>
          <Gallery />
        </Overview>
      </Route>
      <Route path="/images/report">
        <Overview>
          <Report />
        </Overview>
      </Route>
      <Route path="/images/practice">
        <Overview>
          <Practice />
        </Overview>
      </Route>
      <Route path="/images/approvals">
        <Overview>
          <Approvals />
        </Overview>
      </Route>
      <Route path="/images/new">
        <Page title={t("upload")}>
          {hasAnyRole(...SCANS.authors) ? <Upload /> : <ErrorNote error={new ApiError("role-required")} />}
        </Page>
      </Route>
      <Route path="/images/batch">
        <Page title={t("uploadMany")}>
          {hasAnyRole(...SCANS.authors) ? <Batch /> : <ErrorNote error={new ApiError("role-required")} />}
        </Page>
      </Route>
      <Route path="/images/:member/:id">
        {({ member, id }) => <Scan key={`${member}/${id}`} member={member} id={id} />}
      </Route>
      <Route component={NotFound} />
    </Switch>
  );
}

function Overview({ children }: { children: ReactElement }): ReactElement {
  const t = useText("images", "common");
  const { hasAnyRole } = useSession();
  const [path] = useLocation();
  const tabs: [string, string][] = [
    ["/images", t("gallery")],
    ["/images/practice", t("practice")],
    ["/images/report", t("report")],
  ];
  if (useHasProposals(SCANS) || path === "/images/approvals") tabs.push(["/images/approvals", t("approvals")]);
  const uploadButtons = (
    <>
      <LinkButton href="/images/batch">{t("uploadMany")}</LinkButton>
      <LinkButton kind="primary" href="/images/new">
        {t("upload")}
      </LinkButton>
    </>
  );
  return (
    <Page title={t("title")} actions={hasAnyRole(...SCANS.authors) && uploadButtons}>
      <Tabs tabs={tabs} />
      <Suspense fallback={<Loading />}>{children}</Suspense>
    </Page>
  );
}
