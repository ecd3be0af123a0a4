/** The operators that lost or regained their status, until the account dismisses them. */
import { keepPreviousData, useMutation, useQuery } from "@tanstack/react-query";
import { type ReactElement, type ReactNode, useRef, useState } from "react";
import { Link } from "wouter";
import { api, ok, type Schemas } from "../../api/client";
import { refresh } from "../../api/live";
import { OperatorLink, Standing } from "../../shared/operators";
import { statusChanges } from "../../shared/watching";
import { useText } from "../../text";
import { announce, ErrorNote, Loaded } from "../../ui/feedback";
import { Button } from "../../ui/fields";
import { Actions, Section } from "../../ui/layout";
import { Issuer, Time } from "../../ui/marks";
import { Table } from "../../ui/tables";
import css from "./today.module.css";

/** Each shown name is a reported read, so the list starts short. The API returns at most 1,000 changes. */
const LIMITS = [10, 100, 1000];
const REREAD_MS = 2_000;

/** Changes precede `children`, so that nothing above them reads as "all clear". An empty list follows `children`. */
/** Returns the changes that took effect after the newest block, as they do at a node that is cut off. */
const later = (changes: Schemas["StatusChange"][], time_ms: number): Schemas["DismissForm"]["changes"] =>
  changes
    .filter((it) => it.changed_ms > time_ms)
    .map(({ authorization: { member, number }, changed_ms }) => ({ member, number, changed_ms }));

export function StatusChanges({ children }: { children: ReactNode }): ReactElement {
  const check = useText("listCheck");
  const [t, top] = [useText("watch", "operators", "common"), useRef<HTMLDivElement>(null)];
  const [limit, setLimit] = useState(LIMITS[0] ?? 0);
  const query = useQuery({
    ...statusChanges(limit),
    placeholderData: keepPreviousData,
    // A node that is updating its index responds without names. Such a response is not reported as a read.
    refetchInterval: ({ state }) => !!state.data?.indexing && REREAD_MS,
  });
  const { mutate, isPending, error } = useMutation({
    async mutationFn(body: Schemas["DismissForm"]) {
      await ok(api.POST("/v1/aeo/changes/dismiss", { body }));
      await refresh("status-changes");
      announce(t("dismissed"));
      // The pressed button is gone.
      top.current?.focus({ preventScroll: true });
    },
  });
  const dismiss = (body: Schemas["DismissForm"]) => ({
    "aria-disabled": isPending,
    onClick: () => isPending || mutate(body),
  });
  const larger = LIMITS.find((it) => it > limit);
  // The section stays first after the last dismissal, because moving it would drop the focus.
  const [isFirst, setIsFirst] = useState(false);
  if (!isFirst && query.data?.total) setIsFirst(true);
  const section = (
    <div ref={top} className={css.changes} tabIndex={-1}>
      <Section title={t("changes")} actions={<Link href="/operators/watched">{t("title")}</Link>}>
        {error && <ErrorNote error={error} />}
        <Loaded query={query}>
          {({ changes, total, time_ms }) => (
            <>
              <Table
                label={t("change")}
                rows={changes}
                rowKey={({ authorization: it }) => `${it.member}/${it.number}`}
                empty={t("noChanges")}
                columns={[
                  {
                    title: t("operator"),
                    cell: ({ authorization: it, watched }) => (
                      <>
                        <OperatorLink of={it} name={it.name} /> {watched && <b className={css.tag}>{t("watched")}</b>}
                        {it.name && <code className={css.detail}>{it.number}</code>}
                      </>
                    ),
                  },
                  {
                    title: t("change"),
                    cell: ({ lost, valid_instead: other }) => (
                      <>
                        {t(lost ? "lost" : "regained")}
                        {other && (
                          <small className={css.detail}>
                            {check("validOther")} <OperatorLink of={other} />
                          </small>
                        )}
                      </>
                    ),
                  },
                  { title: t("status"), cell: (it) => <Standing standing={it.authorization.standing} /> },
                  { title: t("issuer"), cell: (it) => <Issuer id={it.authorization.member} /> },
                  { title: t("date"), cell: (it) => <Time at={it.changed_ms} /> },
                  {
                    title: t("actions"),
                    cell: ({ authorization: { member, number, name }, changed_ms }) => (
                      <Button
                        aria-label={`${t("dismiss")}: ${name ?? number}`}
                        {...dismiss({ changes: [{ member, number, changed_ms }] })}
                      >
                        {t("dismiss")}
                      </Button>
                    ),
                  },
                ]}
              />
              {total > 1 && (
                <Actions>
                  {total > changes.length && <span>{t("outOf", { part: changes.length, whole: total })}</span>}
                  {total > changes.length && larger && <Button onClick={() => setLimit(larger)}>{t("more")}</Button>}
                  <Button {...dismiss({ until_ms: time_ms, changes: later(changes, time_ms) })}>
                    {t("dismissAll", { count: total })}
                  </Button>
                </Actions>
              )}
            </>
          )}
        </Loaded>
      </Section>
    </div>
  );
  return (
    <>
      {isFirst && section}
      {children}
      {!isFirst && section}
    </>
  );
}
