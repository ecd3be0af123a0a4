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

/** The maximum number of characters of a refused declaration's errors in an exported cell. */
const MAX_PROBLEM_LENGTH = 1_000;

const scrollToElement = (element: HTMLElement | null): void => void element?.scrollIntoView({ block: "start" });

export function Scores({ outcome, model }: { outcome: Outcome; model: Model<RiskCard> }): ReactElement {
  const t = useText("analytics");
  const { score } = useMetricFormat();
  const { scored, refused } = outcome;
  const { card } = model;
  const singleEntry = scored.length === 1 && refused.length === 0 ? scored[0] : undefined;
  // Warn about missing fields only for feature version 1. Later models are trained to handle them.
  const hasMissingFields =
    card.feature_version === 1 &&
    scored.some((it) => it.reasons.some(({ feature, value }) => typeof value !== "number" && !isRelative(feature)));
  const cautionCounts = {
    someAbsent: scored.filter((it) => it.absent?.length).length,
    someUnchecked: scored.filter((it) => it.unchecked?.length).length,
    someLater: scored.filter((it) => it.later_results).length,
  };
  return (
    <div ref={scrollToElement} className={css.result}>
      <Stack>
        {singleEntry ? (
          <Verdict tone="neutral" detail={singleEntry.random && `${t("drawn")}.`} cachedResult={outcome}>
            {t("scoredOne", { reference: singleEntry.reference ?? "", score: score(singleEntry.score) })}
          </Verdict>
        ) : (
          <Verdict
            tone={scored.length === 0 ? "ended" : refused.length > 0 ? "suspended" : "valid"}
            detail={refused.length > 0 && t("refusedMany", { count: refused.length })}
            cachedResult={outcome}
          >
            {t("scoredMany", { count: scored.length })}
          </Verdict>
        )}
        <HealthWarnings model={model} extraWarnings={outcome.warnings} />
        <HealthVerdict model={model} />
        {hasMissingFields && <Note tone="suspended">{t("incomplete")}</Note>}
        {(["someAbsent", "someUnchecked", "someLater"] as const).map(
          (name) =>
            cautionCounts[name] > 0 && (
              <Note key={name} tone="suspended">
                {t(name, { count: cautionCounts[name] })}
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
          <SingleScore entry={singleEntry} outcome={outcome} />
        ) : (
          scored.length > 0 && <Ranking outcome={outcome} />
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

function SingleScore({ entry, outcome }: { entry: ScoredEntry; outcome: Outcome }): ReactElement {
  const t = useText("analytics", "common");
  return (
    <>
      <Cautions entry={entry} />
      {entry.at_stake && (
        <p>
          {t("atStake")}: <Money money={entry.at_stake} />
        </p>
      )}
      <Section title={t("reasons")}>
        <div>
          <Reasons entry={entry} />
        </div>
      </Section>
      {entry.threats?.length ? (
        <Section title={t("threats")}>
          {entry.threats.map((it) => (
            <ScoreWithReasons key={it.threat} entry={entry} threat={it} />
          ))}
        </Section>
      ) : null}
      <ExportScores outcome={outcome} rows={[entry]} />
    </>
  );
}

function Ranking({ outcome }: { outcome: Outcome }): ReactElement {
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
      <ExportScores outcome={outcome} rows={rows} />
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
            threats.length > 0 && {
              title: t("threats"),
              cell: (it) => <ThreatScores entry={it} sortThreat={order.threat} />,
            },
            orders.some((it) => it.currency) && {
              title: t("atStake"),
              numeric: true,
              cell: (it) => (it.at_stake ? <Money money={it.at_stake} /> : "–"),
            },
            {
              title: order.threat ? t("reasonsFor", { threat: t.code("threat", order.threat) }) : t("reasons"),
              cell: (it) => <Explanation key={it.position ?? it.lines[0]} entry={it} threat={order.threat} />,
            },
          ]}
        />
      </div>
    </Section>
  );
}

/** The scores of all threats share one cell, because a column for each leaves no room for the reasons. */
function ThreatScores({ entry, sortThreat }: { entry: ScoredEntry; sortThreat: string | undefined }): ReactElement {
  const t = useText("analytics");
  const { score } = useMetricFormat();
  return (
    <dl className={css.threats}>
      {entry.threats?.map((threat) => (
        <Fragment key={threat.threat}>
          <dt data-sorted={threat.threat === sortThreat}>{t.code("threat", threat.threat)}</dt>
          <dd data-sorted={threat.threat === sortThreat}>{score(threat.score)}</dd>
        </Fragment>
      ))}
    </dl>
  );
}

/** The reasons for the score by which the list is sorted. The user can expand the reasons for the other scores. */
function Explanation({ entry, threat }: { entry: ScoredEntry; threat: string | undefined }): ReactElement {
  const t = useText("analytics");
  const [open, setOpen] = useState(false);
  const shownThreat = threatOf(entry, threat);
  // In this list, `undefined` represents the overall score.
  const otherThreats = [undefined, ...(entry.threats ?? [])].filter((it) => it !== shownThreat);
  return (
    <>
      <Reasons entry={entry} threat={shownThreat} />
      <Cautions entry={entry} />
      {otherThreats.length > 0 && (
        <details onToggle={(event) => setOpen(event.currentTarget.open)}>
          <summary>{t("otherReasons")}</summary>
          {open && otherThreats.map((it) => <ScoreWithReasons key={it?.threat ?? ""} entry={entry} threat={it} />)}
        </details>
      )}
    </>
  );
}

/** One score of a declaration with its name and reasons. */
function ScoreWithReasons({ entry, threat }: { entry: ScoredEntry; threat?: Threat }): ReactElement {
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
      <Reasons entry={entry} threat={threat} />
    </div>
  );
}

function Cautions({ entry: { absent, unchecked, later_results } }: { entry: ScoredEntry }): ReactElement | false {
  const t = useText("analytics");
  const { fields } = useWording();
  const cautions = [
    absent?.length && t("reason", { factor: t("absent"), explanation: fields(absent) }),
    unchecked?.length && t("reason", { factor: t("unchecked"), explanation: fields(unchecked) }),
    later_results && t("laterResults"),
  ].filter(Boolean);
  return cautions.length > 0 && <p className={css.cautions}>{cautions.join(". ")}.</p>;
}

function Money({ money: { amount, currency } }: { money: NonNullable<ScoredEntry["at_stake"]> }): string {
  return useFormat().number(Number(amount), { style: "currency", currency, currencyDisplay: "code" });
}

/** Exports every score in the order of `rows`, whichever page is shown, and then the refused declarations. */
function ExportScores({ outcome, rows }: { outcome: Outcome; rows: ScoredEntry[] }): ReactElement {
  const { model, refused, warnings } = outcome;
  const t = useText("analytics");
  const c = useText("common");
  const importText = useText("import");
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
        // This column has the same text for every amount: the money at stake is always based on the customs value. The
        // column is exported anyway, because applications that read the file expect it.
        [t("stakeBasis"), ({ at_stake }) => at_stake && t("stake.value")],
      );
    }
    if (refused.length > 0) columns.push([t("problem"), () => undefined]);
    const refusedRows = refused.map(({ reference, errors }): Cell[] => {
      const problems = errors.map(({ line, position, field, reason }) =>
        [`${importText(position ? "position" : "line")} ${position ?? line}`, field, reason].filter(Boolean).join(": "),
      );
      // A spreadsheet cell has a length limit, so the text is truncated. The separate download of errors is complete.
      return [reference, ...columns.slice(2).map(() => undefined), problems.join("; ").slice(0, MAX_PROBLEM_LENGTH)];
    });
    // Every row repeats the warnings, so that they are not lost when a user filters or copies rows.
    const warningText = warnings
      .map(({ code, message }) => (t.has(`warning.${code}`) ? t.code("warning", code, { name: model }) : message))
      .join(" ");
    return [
      [...columns.map(([title]) => title), t("warnings")],
      ...rows.map((row) => [...columns.map(([, cell]) => cell(row)), warningText]),
      ...refusedRows.map((row) => [...row, undefined]),
    ];
  }
  return (
    <Actions>
      <Export label={t("exportScores", { count: rows.length })} name="scores" rows={cells} cachedResult={outcome} />
      {refused.length > 0 && <small>{t("exportsRefused", { count: refused.length })}</small>}
    </Actions>
  );
}
