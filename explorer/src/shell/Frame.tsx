/** The masthead, the navigation and the current page. */
import { useQuery } from "@tanstack/react-query";
import { Component, type ReactElement, type ReactNode, Suspense, useEffect, useRef, useState } from "react";
import { Link, useLocation } from "wouter";
import { advanceHead, api, ApiError, channel, ok, queries } from "../api/client";
import { useCutOff } from "../api/live";
import { useSession } from "../api/session";
import { Ring } from "../proof/Ring";
import { useFormat, useText } from "../text";
import { ErrorNote, Loading } from "../ui/feedback";
import { Button } from "../ui/fields";
import { isReturning } from "../ui/history";
import { NotFound, Page } from "../ui/layout";
import { ManualLink } from "../ui/manual";
import { useMembers } from "../ui/marks";
import { Outdated } from "../ui/Outdated";
import { Account } from "./Account";
import { Incomplete } from "./Incomplete";
import { SectionPage } from "./SectionPage";
import { SEARCH, type Section, SECTIONS } from "./sections";
import css from "./shell.module.css";
import { type PendingSeal, StuckSeal } from "./StuckSeal";
import { topicOf } from "./topics";
import { UnconfirmedNodes } from "./UnconfirmedNodes";
import { WatchCount } from "./WatchCount";

const POLL_MS = 5_000;
const PROBLEMS_POLL_MS = 30_000;

/** Polls the node. The poll also notices that the session has ended, or that another tab has changed the account. */
function useConnection(): { connection: "ready" | "degraded" | "offline"; seal?: PendingSeal | null } {
  const { account } = useSession();
  const { data, error } = useQuery({
    queryKey: ["connection"],
    refetchInterval: POLL_MS,
    refetchOnWindowFocus: true,
    retry: false,
    async queryFn() {
      const currentAccount = await ok(api.GET("/v1/session"));
      if (currentAccount.name !== account.name) location.reload();
      const status = await ok(api.GET("/v1/status"));
      advanceHead(status);
      // While the node is cut off, it gets no new blocks, so the ledger's time stops. Use the node's clock instead,
      // because expiries and scheduled changes still take effect.
      advanceHead({ time_ms: status.cut_off?.now_ms });
      return { ready: (await api.GET("/readyz")).response.ok, seal: status.seal };
    },
  });
  const offline = error !== null && !(error instanceof ApiError && error.code === "unauthorized");
  useEffect(() => {
    if (!offline) void queries.invalidateQueries({ predicate: ({ state }) => state.status === "error" });
  }, [offline]);
  return { connection: offline ? "offline" : data?.ready === false ? "degraded" : "ready", seal: data?.seal };
}

export function Frame(): ReactElement {
  const t = useText("shell");
  const { account, member, hasAnyRole } = useSession();
  const members = useMembers();
  const [path] = useLocation();
  const [openPanel, setOpenPanel] = useState<"menu" | "account">();
  const { connection, seal } = useConnection();
  const cutOffSince = useCutOff();
  const format = useFormat();
  const isAllowed = ({ roles }: Section): boolean => !roles || hasAnyRole(...roles);
  const currentSection = [...SECTIONS, SEARCH].find((it) => it.path === `/${path.split("/")[1] ?? ""}`);
  const mainSections = SECTIONS.filter(isAllowed).filter(({ usedBy }) => !usedBy || hasAnyRole(...usedBy));
  const moreSections = SECTIONS.filter(isAllowed).filter((it) => !mainSections.includes(it));
  const renderLink = (section: Section): ReactElement => (
    <Link
      key={section.path}
      href={section.path}
      aria-current={section === currentSection ? "page" : undefined}
      onClick={() => setOpenPanel(undefined)}
    >
      {t(section.name)}
    </Link>
  );
  // Start each page at the top, unless the user came to it with Back or Forward.
  useEffect(() => void (isReturning() || scrollTo(0, 0)), [path]);
  return (
    <div className={css.frame}>
      <header className={css.masthead}>
        <a className={css.skip} href="#content">
          {t("skip")}
        </a>
        <button
          className={css.menu}
          aria-expanded={openPanel === "menu"}
          onClick={() => setOpenPanel(openPanel ? undefined : "menu")}
        >
          {t("menu")}
        </button>
        <Link className={css.brand} href="/">
          <Ring arcs={[true, true, true, true]} size={28} />
          <b>Precinto</b>
          <span>
            {members.name(member)}
            {channel && ` · ${channel}`}
          </span>
        </Link>
        <SearchBox />
        <WatchCount />
        <span className={css.connection} data-state={connection}>
          {t(`state.${connection}`)}
        </span>
        <span className={css.help}>
          <ManualLink source={topicOf(path)}>{t("help")}</ManualLink>
        </span>
        <button aria-haspopup="dialog" onClick={() => setOpenPanel("account")}>
          {account.name}
        </button>
      </header>
      <nav className={css.navigation} aria-label={t("menu")} data-open={openPanel === "menu"}>
        {mainSections.map(renderLink)}
        {moreSections.length > 0 && (
          <details open={moreSections.some((it) => it === currentSection)}>
            <summary>{t("more")}</summary>
            {moreSections.map(renderLink)}
          </details>
        )}
      </nav>
      <main id="content" className={css.content}>
        {connection !== "ready" && (
          <p className={css.warning} role="alert">
            {connection === "degraded" && cutOffSince !== undefined
              ? t("warning.cutOff", { since: format.time(cutOffSince) })
              : t(`warning.${connection}`)}
          </p>
        )}
        {hasAnyRole("admin") && path !== "/ledger/nodes" && <ProblemCount />}
        <UnconfirmedNodes />
        <Incomplete />
        {seal?.stuck && <StuckSeal seal={seal} />}
        <ErrorBoundary key={path}>
          <Suspense fallback={<Loading />}>
            {!currentSection ? (
              <NotFound />
            ) : isAllowed(currentSection) ? (
              <SectionPage section={currentSection} />
            ) : (
              <Page title={t("refused")}>
                <ErrorNote error={new ApiError("role-required")} />
              </Page>
            )}
          </Suspense>
        </ErrorBoundary>
        {connection !== "offline" && <Outdated />}
      </main>
      {openPanel === "account" && <Account onClose={() => setOpenPanel(undefined)} />}
    </div>
  );
}

/** Shows an administrator how many problems the node reports, with a link to the list. */
function ProblemCount(): ReactElement | false {
  const t = useText("shell");
  const queryFn = async (): Promise<number> => (await ok(api.GET("/v1/problems"))).problems.length;
  const { data: count = 0 } = useQuery({ queryKey: ["problems"], queryFn, refetchInterval: PROBLEMS_POLL_MS });
  return (
    count > 0 && (
      <p className={css.warning}>
        <Link href="/ledger/nodes">{t("problems", { count })}</Link>
      </p>
    )
  );
}

/** Searches on Enter only, because every search is audited. The key `/` moves the focus here. */
function SearchBox(): ReactElement {
  const t = useText("shell");
  const [, navigate] = useLocation();
  const input = useRef<HTMLInputElement>(null);
  useEffect(() => {
    const focus = (event: KeyboardEvent): void => {
      if (event.key !== "/" || document.activeElement?.matches("input, select, textarea")) return;
      event.preventDefault();
      input.current?.focus();
      input.current?.select();
    };
    addEventListener("keydown", focus);
    return () => removeEventListener("keydown", focus);
  }, []);
  return (
    <form
      role="search"
      className={css.search}
      onSubmit={(event) => {
        event.preventDefault();
        const q = input.current?.value.trim() ?? "";
        void queries.resetQueries({ queryKey: ["search", q] });
        navigate(`/search?${new URLSearchParams({ q })}`);
        input.current?.blur();
      }}
    >
      <input
        ref={input}
        type="search"
        aria-label={t("search")}
        aria-keyshortcuts="/"
        placeholder={t("searchHint")}
        maxLength={200}
        required
      />
      <kbd aria-hidden>/</kbd>
    </form>
  );
}

/**
 * Catches the error of a page that cannot be shown, for example because the node was upgraded and no longer has the
 * page's script.
 */
class ErrorBoundary extends Component<{ children: ReactNode }, { error?: Error }> {
  override state: { error?: Error } = {};

  static getDerivedStateFromError(error: Error): { error: Error } {
    return { error };
  }

  override render(): ReactNode {
    return this.state.error ? <FailurePage error={this.state.error} /> : this.props.children;
  }
}

function FailurePage({ error }: { error: Error }): ReactElement {
  const t = useText("shell");
  return (
    <Page
      title={t("failed")}
      actions={
        <Button kind="primary" onClick={() => location.reload()}>
          {t("reload")}
        </Button>
      }
    >
      <ErrorNote error={error} />
    </Page>
  );
}
