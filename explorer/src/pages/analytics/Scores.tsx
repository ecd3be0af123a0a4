/** Shows the scored declarations with their reasons, and the declarations that the node refused. */
import { Fragment, type ReactElement, useMemo, useState } from "react";
import { DownloadErrors, Errors, Rows } from "../../import/parts";
import { useFormat, useText } from "../../text";
import { Export } from "../../ui/Export";
import { Note } from "../../ui/feedback";
import { Select } from "../../ui/fields";
import type { Cell } from "../../ui/files";
import { Actions, Row, Section, Stack } from "../../ui/layout";
import { Verdict } from "../../ui/marks";
import css from "./analytics.module.css";
import { type Model, type RiskCard, useMetricFormat } from "./card";
import { type Order, ordersOf, OVERALL, ranked, threatOf, threatsOf } from "./ranking";
import { isRelative, Reasons, type Threat, useWording } from "./Reasons";
import type { Entry, Outcome, ScoredEntry } from "./requests";
import { HealthWarnings, HealthVerdict } from "./Warnings";

const MAX_PROBLEM_LENGTH = 1_000;

const reveal = (element: HTMLElement | null): void => void element?.scrollIntoView({ block: "start" });

export function Scores({ of: outcome, model }: { of: Outcome; model: Model<RiskCard> }): ReactElement {
  const t = useText("analytics");
  const { score } = useMetricFormat();
  const { scored, refused } = outcome;
  const { card } = model;
  const singleEntry = scored.length === 1 && refused.length === 0 ? scored[0] : undefined;
  // Warn about missing fields only for feature version 1. Later models are trained to handle them.
  const incomplete =
    card.feature_version === 1 &&
    scored.some((it) => it.reasons.some(({ feature, value }) => typeof value !== "number" && !isRelative(feature)));
  const cautions = {
    someAbsent: scored.filter((it) => it.absent?.length).length,
    someUnchecked: scored.filter((it) => it.unchecked?.length).length,
    someLater: scored.filter((it) => it.later_results).length,
  };
  return (
    <div ref={reveal} className={css.result}>
      <Stack>
        {singleEntry ? (
          <Verdict tone="neutral" then={singleEntry.random && `${t("drawn")}.`} of={outcome}>
            {t("scoredOne", { reference: singleEntry.reference ?? "", score: score(singleEntry.score) })}
          </Verdict>
        ) : (
          <Verdict
            tone={scored.length === 0 ? "ended" : refused.length > 0 ? "suspended" : "valid"}
            then={refused.length > 0 && t("refusedMany", { count: refused.length })}
            of={outcome}
          >
            {t("scoredMany", { count: scored.length })}
          </Verdict>
        )}
        <HealthWarnings model={model} also={outcome.warnings} />
        <HealthVerdict model={model} />
        {incomplete && <Note tone="suspended">{t("incomplete")}</Note>}
        {(["someAbsent", "someUnchecked", "someLater"] as const).map(
          (name) =>
            cautions[name] > 0 && (
              <Note key={name} tone="suspended">
                {t(name, { count: cautions[name] })}
              </Note>
            ),
        )}
        {refused.length > 0 && (
          <Section title={t("refused")}>
            <Rows<Entry>
              label={t("problem")}
              rows={refused}
              columns={[
                { title: t("reference"), cell: (it) => <b className={css.reference}>{it.reference}</b> },
                { title: t("problem"), cell: (it) => <Errors {...it} /> },
              ]}
            />
            <Actions>
              <DownloadErrors rows={refused} />
            </Actions>
          </Section>
        )}
        {singleEntry ? (
          <SingleScore of={singleEntry} outcome={outcome} />
        ) : (
          scored.length > 0 && <Ranking of={outcome} />
        )}
        {scored.length > 0 && (
          <small>
            ▲ {t("raises")}. ▼ {t("lowers")}. {t("basis", { model: outcome.model, results: outcome.results })}{" "}
            {card.feature_version > 1 && t("byDirection")}{" "}
            {card.calibration ? t("calibrated", card.calibration) : t("uncalibrated")}{" "}
            {scored.some((it) => it.at_stake) && t("stakeHint")}
          </small>
        )}
      </Stack>
    </div>
  );
}

function SingleScore({ of: entry, outcome }: { of: ScoredEntry; outcome: Outcome }): ReactElement {
  const t = useText("analytics", "common");
  return (
    <>
      <Cautions of={entry} />
      {entry.at_stake && (
        <p>
          {t("atStake")}: <Money of={entry.at_stake} />
        </p>
      )}
      <Section title={t("reasons")}>
        <div>
          <Reasons of={entry} />
        </div>
      </Section>
      {entry.threats?.length ? (
        <Section title={t("threats")}>
          {entry.threats.map((it) => (
            <ScoreWithReasons key={it.threat} of={entry} threat={it} />
          ))}
        </Section>
      ) : null}
      <ExportScores of={outcome} rows={[entry]} />
    </>
  );
}

function Ranking({ of: outcome }: { of: Outcome }): ReactElement {
  const t = useText("analytics", "common");
  const { score } = useMetricFormat();
  const { scored } = outcome;
  const orders = useMemo(() => ordersOf(scored), [scored]);
  const threats = useMemo(() => threatsOf(scored), [scored]);
  const [order, setOrder] = useState(OVERALL);
  const rows = useMemo(() => ranked(scored, order), [scored, order]);
  const unrankedCount = rows.filter((it) => order.valueOf(it) === undefined).length;
  const name = ({ currency, threat = "overall" }: Order): string =>
    currency ? `${t("atStake")}: ${currency}` : t.code("threat", threat);
  return (
    <Section title={t("scores")}>
      {orders.length > 1 && (
        <Row>
          <Select
            label={t("sortBy")}
            options={orders.map((it) => [it.key, name(it)])}
            blank={false}
            value={order.key}
            onChange={(key) => setOrder(orders.find((it) => it.key === key) ?? OVERALL)}
          />
        </Row>
      )}
      {unrankedCount > 0 && <Note tone="suspended">{t("unranked", { count: unrankedCount })}</Note>}
      <ExportScores of={outcome} rows={rows} />
      <div className={css.scores}>
        <Rows<ScoredEntry>
          key={order.key}
          label={t("score")}
          rows={rows}
          columns={[
            {
              title: t("reference"),
              cell: (entry) => (
                <>
                  <b className={css.reference}>{entry.reference}</b>
                  {entry.random && <small>{t("drawn")}</small>}
                </>
              ),
            },
            { title: t("score"), numeric: true, text: (it) => score(it.score) },
            threats.length > 0 && { title: t("threats"), cell: (it) => <ThreatScores of={it} sorted={order.threat} /> },
            orders.some((it) => it.currency) && {
              title: t("atStake"),
              numeric: true,
              cell: (it) => (it.at_stake ? <Money of={it.at_stake} /> : "–"),
            },
            {
              title: order.threat ? t("reasonsFor", { threat: t.code("threat", order.threat) }) : t("reasons"),
              cell: (it) => <Explanation key={it.position ?? it.lines[0]} of={it} threat={order.threat} />,
            },
          ]}
        />
      </div>
    </Section>
  );
}

/** The scores of all threats share one cell, because a column for each leaves no room for the reasons. */
function ThreatScores({ of: entry, sorted }: { of: ScoredEntry; sorted: string | undefined }): ReactElement {
  const t = useText("analytics");
  const { score } = useMetricFormat();
  return (
    <dl className={css.threats}>
      {entry.threats?.map((threat) => (
        <Fragment key={threat.threat}>
          <dt data-sorted={threat.threat === sorted}>{t.code("threat", threat.threat)}</dt>
          <dd data-sorted={threat.threat === sorted}>{score(threat.score)}</dd>
        </Fragment>
      ))}
    </dl>
  );
}

/** The reasons for the score by which the list is sorted. The user can expand the reasons for the other scores. */
function Explanation({ of: entry, threat }: { of: ScoredEntry; threat: string | undefined }): ReactElement {
  const t = useText("analytics");
  const [open, setOpen] = useState(false);
  const shownThreat = threatOf(entry, threat);
  const others = [undefined, ...(entry.threats ?? [])].filter((it) => it !== shownThreat);
  return (
    <>
      <Reasons of={entry} threat={shownThreat} />
      <Cautions of={entry} />
      {others.length > 0 && (
        <details onToggle={(it) => setOpen(it.currentTarget.open)}>
          <summary>{t("otherReasons")}</summary>
          {open && others.map((it) => <ScoreWithReasons key={it?.threat ?? ""} of={entry} threat={it} />)}
        </details>
      )}
    </>
  );
}

/** One score of a declaration with its name and reasons. */
function ScoreWithReasons({ of: entry, threat }: { of: ScoredEntry; threat?: Threat }): ReactElement {
  const t = useText("analytics");
  const { score } = useMetricFormat();
  return (
    <div>
      <b>
        {t("reason", {
          factor: t.code("threat", threat?.threat ?? "overall"),
          explanation: score((threat ?? entry).score),
        })}
      </b>
      <Reasons of={entry} threat={threat} />
    </div>
  );
}

function Cautions({ of: { absent, unchecked, later_results } }: { of: ScoredEntry }): ReactElement | false {
  const t = useText("analytics");
  const { fields } = useWording();
  const cautions = [
    absent?.length && t("reason", { factor: t("absent"), explanation: fields(absent) }),
    unchecked?.length && t("reason", { factor: t("unchecked"), explanation: fields(unchecked) }),
    later_results && t("laterResults"),
  ].filter(Boolean);
  return cautions.length > 0 && <p className={css.cautions}>{cautions.join(". ")}.</p>;
}

function Money({ of: { amount, currency } }: { of: NonNullable<ScoredEntry["at_stake"]> }): string {
  return useFormat().number(Number(amount), { style: "currency", currency, currencyDisplay: "code" });
}

/** Exports every score in the order of `rows`, whichever page is shown, and then the refused declarations. */
function ExportScores({ of: outcome, rows }: { of: Outcome; rows: ScoredEntry[] }): ReactElement {
  const { model, refused, warnings } = outcome;
  const t = useText("analytics");
  const c = useText("common");
  const i = useText("import");
  const wording = useWording();
  function cells(): Cell[][] {
    const reasons = (entry: ScoredEntry, threat?: Threat): string =>
      (threat ?? entry).reasons
        .map((it) => `${it.contribution > 0 ? "▲" : "▼"} ${wording.reason(it, threat)}`)
        .join(" ");
    const columns: [title: string, cell: (entry: ScoredEntry) => Cell][] = [
      [t("reference"), (it) => it.reference],
      [t("model"), () => model],
      [t("score"), (it) => it.score],
      [t("line"), (it) => it.line],
      [t("drawn"), (it) => c(it.random ? "yes" : "no")],
      [t("reasons"), (it) => reasons(it)],
      [t("absent"), (it) => wording.fields(it.absent)],
      [t("unchecked"), (it) => wording.fields(it.unchecked)],
      [t("laterResults"), (it) => c(it.later_results ? "yes" : "no")],
    ];
    for (const name of threatsOf(rows)) {
      const addColumn = (title: string, cell: (threat: Threat, entry: ScoredEntry) => Cell): unknown =>
        columns.push([
          t("reason", { factor: t.code("threat", name), explanation: title }),
          (entry) => {
            const threat = threatOf(entry, name);
            return threat && cell(threat, entry);
          },
        ]);
      addColumn(t("score"), (it) => it.score);
      addColumn(t("line"), (it) => it.line);
      addColumn(t("reasons"), (it, entry) => reasons(entry, it));
      if (rows.some((it) => threatOf(it, name)?.found_codes?.length))
        addColumn(t("foundCodes"), (it) => it.found_codes?.join(" "));
    }
    if (rows.some((it) => it.at_stake)) {
      columns.push(
        [t("atStake"), ({ at_stake }) => at_stake && Number(at_stake.amount)],
        [t("currency"), ({ at_stake }) => at_stake?.currency],
        // The basis never varies, but programs that read the file expect the column.
        [t("stakeBasis"), ({ at_stake }) => at_stake && t("stake.value")],
      );
    }
    if (refused.length > 0) columns.push([t("problem"), () => undefined]);
    const unscored = refused.map(({ reference, errors }): Cell[] => {
      const problems = errors.map(({ line, position, field, reason }) =>
        [`${i(position ? "position" : "line")} ${position ?? line}`, field, reason].filter(Boolean).join(": "),
      );
      // A spreadsheet cell has a length limit, so the text is truncated. The separate download of errors is complete.
      return [reference, ...columns.slice(2).map(() => undefined), problems.join("; ").slice(0, MAX_PROBLEM_LENGTH)];
    });
    // Every row repeats the warnings, so that they are not lost when a user filters or copies rows.
    const cautions = warnings
      .map(({ code, message }) => (t.has(`warning.${code}`) ? t.code("warning", code) : message))
      .join(" ");
    return [
      [...columns.map(([title]) => title), t("warnings")],
      ...rows.map((row) => [...columns.map(([, cell]) => cell(row)), cautions]),
      ...unscored.map((row) => [...row, undefined]),
    ];
  }
  return (
    <Actions>
      <Export label={t("exportScores", { count: rows.length })} name="scores" rows={cells} of={outcome} />
      {refused.length > 0 && <small>{t("exportsRefused", { count: refused.length })}</small>}
    </Actions>
  );
}
