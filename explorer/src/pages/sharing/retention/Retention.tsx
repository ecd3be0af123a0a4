/** The members' retention periods for their own records, and the nodes that have erased the expired ones. */
import { type ReactElement, useState } from "react";
import { useSession } from "../../../api/session";
import { ComingExpiries, type Period, PostponedExpiries, usePeriods, usePreviewText } from "../../../shared/retention";
import { useFormat, useText } from "../../../text";
import { Loaded, Note } from "../../../ui/feedback";
import { Button } from "../../../ui/fields";
import { Section } from "../../../ui/layout";
import { Member, Status, Time } from "../../../ui/marks";
import { Table } from "../../../ui/tables";
import { Holds } from "./Holds";
import { PeriodDialog } from "./PeriodDialog";

export function Retention(): ReactElement {
  const t = useText("retention");
  const { member } = useSession();
  const query = usePeriods();
  return (
    <Loaded query={query}>
      {(periods) => {
        const own = periods.filter((it) => it.member === member);
        const others = periods.filter((it) => it.member !== member);
        return (
          <>
            <p>{t("lead")}</p>
            <ComingExpiries periods={own} />
            <PostponedExpiries periods={own} />
            <Proposals periods={own} />
            <Periods label={t("own")} periods={own} isOwn />
            <Holds periods={own} />
            {others.length > 0 && (
              <Section title={t("others")}>
                <Periods label={t("others")} periods={others} />
              </Section>
            )}
            <Declarations periods={periods} />
          </>
        );
      }}
    </Loaded>
  );
}

function Proposals({ periods }: { periods: Period[] }): ReactElement {
  const t = useText("retention", "sharing");
  const format = useFormat();
  const previewText = usePreviewText();
  return (
    <>
      {periods.map(
        ({ type, proposed }) =>
          proposed && (
            <Note key={type}>
              <b>{t("proposed", { type: t.code("type", type), months: proposed.months })}</b>{" "}
              {t("lapses", { time: format.time(proposed.lapses_ms ?? 0) })} {previewText(proposed.preview)}
            </Note>
          ),
      )}
    </>
  );
}

function Periods({ label, periods, isOwn }: { label: string; periods: Period[]; isOwn?: boolean }): ReactElement {
  const t = useText("retention", "sharing", "common");
  const format = useFormat();
  const { account, hasAnyRole } = useSession();
  const [changedType, setChangedType] = useState<string>();
  const changed = periods.find((it) => it.type === changedType);
  const length = (months?: number | null): string => (months ? t("length", { months }) : t("unlimited"));
  const action = ({ proposed }: Period): string =>
    t(proposed && proposed.proposed_by !== account.pseudonym ? "review" : "change");
  return (
    <>
      <Table
        label={label}
        rows={periods}
        rowKey={(it) => `${it.member}/${it.type}`}
        empty=""
        columns={[
          !isOwn && { title: t("owner"), cell: (it) => <Member id={it.member} /> },
          { title: t("kind"), text: (it) => t.code("type", it.type) },
          {
            title: t("period"),
            text: ({ months, approved }) =>
              approved
                ? t("thenLength", {
                    now: length(months),
                    months: approved.months,
                    day: format.day(approved.starts_ms ?? 0),
                  })
                : length(months),
          },
          { title: t("expiredBefore"), text: (it) => (it.cutoff ? format.month(it.cutoff) : "–") },
          Boolean(isOwn) &&
            hasAnyRole("supervisor") && {
              title: t("actions"),
              cell: (it) => (
                <Button
                  aria-label={`${action(it)}: ${t.code("type", it.type)}`}
                  onClick={() => setChangedType(it.type)}
                >
                  {action(it)}
                </Button>
              ),
            },
        ]}
      />
      {changed && <PeriodDialog period={changed} onClose={() => setChangedType(undefined)} />}
    </>
  );
}

function Declarations({ periods }: { periods: Period[] }): ReactElement | false {
  const t = useText("retention", "sharing");
  const rows = periods.flatMap(({ member: owner, type, nodes }) => nodes.map((it) => ({ ...it, owner, type })));
  return (
    rows.length > 0 && (
      <Section title={t("declarations")}>
        <Table
          label={t("declarations")}
          rows={rows}
          rowKey={(it) => `${it.owner}/${it.type}/${it.node}`}
          empty=""
          columns={[
            { title: t("owner"), cell: (it) => <Member id={it.owner} /> },
            { title: t("kind"), text: (it) => t.code("type", it.type) },
            {
              title: t("holder"),
              cell: (it) => (
                <>
                  <Member id={it.member} />, {t("node", { node: it.node })}
                </>
              ),
            },
            {
              title: t("declared"),
              cell: (it) =>
                it.retired ? (
                  t("retired")
                ) : it.outstanding ? (
                  <Status tone="suspended">{t("outstanding")}</Status>
                ) : (
                  <Time at={it.declared_ms ?? 0} />
                ),
            },
          ]}
        />
      </Section>
    )
  );
}
