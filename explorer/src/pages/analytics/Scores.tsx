/** Shows the scored declarations with their flags and reasons, and the declarations that the node refused. */
import { Fragment, type ReactElement, useMemo, useState } from "react";
import { DownloadErrors, Errors, Rows } from "../../import/parts";
import type { RowError } from "../../import/reading";
import { useIncompleteText, useNotPermittedText } from "../../shared/findings";
import { useFormat, useText } from "../../text";
import { Export } from "../../ui/Export";
import { Note } from "../../ui/feedback";
import { Select } from "../../ui/fields";
import type { Cell } from "../../ui/files";
import { Actions, Row, Section, Stack } from "../../ui/layout";
import { Verdict } from "../../ui/marks";
import css from "./analytics.module.css";
import { type Model, type RiskCard, useMetricFormat } from "./card";
import { ScoreMeaning } from "./parts";
import { type Order, ordersOf, OVERALL, ranked, threatOf, threatsOf } from "./ranking";
import { isRelative, Reasons, type Threat, useWording } from "./Reasons";
import { inInputOrder, type Outcome, type ScoredEntry, type ScreenedEntry } from "./requests";
import {
  FlaggedDeclarations,
  Flags,
  plainText,
  Remarks,
  UnscoredDeclarations,
  useReferenceColumn,
  useScreeningLines,
} from "./Screening";
import { HealthWarnings, HealthVerdict, Warnings } from "./Warnings";

/** The maximum number of characters of a refused declaration's errors in an exported cell. */
const MAX_PROBLEM_LENGTH = 1_000;
/** The maximum number of characters of a declaration's flags in an exported cell. */
const MAX_FLAGS_LENGTH = 30_000;

const scrollToElement = (element: HTMLElement | null): void => void element?.scrollIntoView({ block: "start" });

export function Scores({ outcome, model }: { outcome: Outcome; model?: Model<RiskCard> }): ReactElement {
  const t = useText("analytics", "screening");
  const { score } = useMetricFormat();
  const referenceColumn = useReferenceColumn();
  const notPermittedText = useNotPermittedText(outcome);
  const incompleteText = useIncompleteText(outcome);
  const { scored, unscored, refused } = outcome;
  const card = model?.card;
  const entries: ScreenedEntry[] = [...scored, ...unscored, ...refused];
  const flagged = entries.filter((it) => it.screening?.flagged).sort(inInputOrder);
  const singleEntry = scored.length === 1 && refused.length === 0 ? scored[0] : undefined;
  // Warn about missing fields only for feature version 1. Later models are trained to handle them.
  const hasMissingFields =
    card?.feature_version === 1 &&
    scored.some((it) => it.reasons.some(({ feature, value }) => typeof value !== "number" && !isRelative(feature)));
  const cautionCounts = {
    someAbsent: scored.filter((it) => it.absent?.length).length,
    someUnchecked: scored.filter((it) => it.unchecked?.length).length,
    someLater: scored.filter((it) => it.later_results).length,
    someInvalid: singleEntry ? 0 : entries.filter((it) => it.errors.length === 0 && it.warnings?.length).length,
    someUnscreened: entries.filter((it) => !it.screening).length,
  };
  const countText = t(unscored.length > 0 ? "screenedMany" : "scoredMany", { count: scored.length + unscored.length });
  const isPartial = refused.length > 0 || Boolean(notPermittedText ?? incompleteText);
  const refusedText = refused.length > 0 ? t("refusedMany", { count: refused.length }) : "";
  return (
    <div ref={scrollToElement} className={css.result}>
      <Stack>
        {singleEntry ? (
          <Verdict
            tone={flagged.length > 0 ? "ended" : "neutral"}
            detail={
              <>
                {flagged.length > 0 ? <b>{t("isFlagged")}</b> : t("notFlagged")}{" "}
                {singleEntry.random && `${t("drawn")}.`}
              </>
            }
            cachedResult={outcome}
          >
            {t("scoredOne", { reference: singleEntry.reference ?? "", score: score(singleEntry.score) })}
          </Verdict>
        ) : flagged.length > 0 ? (
          <Verdict tone="ended" detail={`${countText} ${refusedText}`} cachedResult={outcome}>
            {t("flaggedCount", { count: flagged.length })}
          </Verdict>
        ) : (
          <Verdict
            tone={refused.length === entries.length ? "ended" : isPartial ? "suspended" : "valid"}
            detail={`${refusedText} ${t("noneFlagged")}`}
            cachedResult={outcome}
          >
            {countText}
          </Verdict>
        )}
        {incompleteText && <Note tone="suspended">{incompleteText}</Note>}
        {notPermittedText && <Note>{notPermittedText}</Note>}
        {singleEntry?.screening?.flagged && (
          <Section title={t("flags")}>
            <Note tone="ended">
              <Flags entry={singleEntry} />
            </Note>
          </Section>
        )}
        {!singleEntry && flagged.length > 0 && <FlaggedDeclarations rows={flagged} />}
        {model ? (
          <>
            <HealthWarnings model={model} extraWarnings={outcome.warnings} />
            <HealthVerdict model={model} />
          </>
        ) : (
          <Warnings warnings={outcome.warnings} name={outcome.model} />
        )}
        {hasMissingFields && <Note tone="suspended">{t("incomplete")}</Note>}
        {(["someAbsent", "someUnchecked", "someLater", "someInvalid", "someUnscreened"] as const).map(
          (name) =>
            cautionCounts[name] > 0 && (
              <Note key={name} tone="suspended">
                {t(name, { count: cautionCounts[name] })}
              </Note>
            ),
        )}
        {refused.length > 0 && (
          <Section title={t("refused")}>
            <Rows<ScreenedEntry>
              label={t("problem")}
              rows={refused}
              columns={[
                referenceColumn,
                {
                  title: t("problem"),
                  cell: (it) => (
                    <>
                      <Errors {...it} />
                      <Remarks entry={{ ...it, warnings: [] }} />
                    </>
                  ),
                },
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
        {scored.length === 0 && <ExportScores outcome={outcome} rows={[]} />}
        {unscored.length > 0 && <UnscoredDeclarations rows={unscored} />}
        {card && scored.length > 0 && (
          <small>
            ▲ {t("raises")}. ▼ {t("lowers")}. {t("basis", { model: outcome.model, results: outcome.results })}{" "}
            {card.feature_version > 1 && t("byDirection")} <ScoreMeaning card={card} />{" "}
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
      <Remarks entry={entry} />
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
  const referenceColumn = useReferenceColumn();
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
            referenceColumn,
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
      <Remarks entry={entry} />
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

/** Exports every score in the order of `rows`, whichever page is shown, and then the declarations without a score. */
function ExportScores({ outcome, rows }: { outcome: Outcome; rows: ScoredEntry[] }): ReactElement {
  const { model, unscored, refused, warnings } = outcome;
  const t = useText("analytics", "screening");
  const c = useText("common");
  const importText = useText("import");
  const wording = useWording();
  const lines = useScreeningLines();
  const gapTexts = [useIncompleteText(outcome), useNotPermittedText(outcome)];
  function cells(): Cell[][] {
    const reasons = (entry: ScoredEntry, threat?: Threat): string =>
      (threat ?? entry).reasons
        .map((it) => `${it.contribution > 0 ? "▲" : "▼"} ${wording.reason(it, threat)}`)
        .join(" ");
    const yesOrNo = (value: boolean | undefined): string => c(value ? "yes" : "no");
    const isScored = (entry: ScreenedEntry): entry is ScoredEntry => typeof entry.score === "number";
    /** Leaves a cell empty for a declaration without a score. */
    const ifScored =
      (cell: (entry: ScoredEntry) => Cell) =>
      (it: ScreenedEntry): Cell =>
        isScored(it) ? cell(it) : undefined;
    const columns: [title: string, cell: (entry: ScreenedEntry) => Cell][] = [
      [t("reference"), (it) => it.reference],
      [t("model"), ifScored(() => model)],
      [t("score"), (it) => it.score],
      [t("line"), (it) => it.line],
      [t("drawn"), (it) => (it.screening ? yesOrNo(it.random) : undefined)],
      [t("reasons"), ifScored(reasons)],
      [t("absent"), (it) => wording.fields(it.absent)],
      [t("unchecked"), (it) => wording.fields(it.unchecked)],
      [t("laterResults"), ifScored((it) => yesOrNo(it.later_results))],
    ];
    for (const name of threatsOf(rows)) {
      const addColumn = (title: string, cell: (threat: Threat, entry: ScoredEntry) => Cell): unknown =>
        columns.push([
          t("reason", { factor: t.code("threat", name), explanation: title }),
          ifScored((entry) => {
            const threat = threatOf(entry, name);
            return threat && cell(threat, entry);
          }),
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
    // A spreadsheet cell has a length limit, so errors are truncated. The separate download of errors is complete.
    const joinErrors = (errors: string[]): string => errors.join("; ").slice(0, MAX_PROBLEM_LENGTH);
    const errorText = ({ line, position, field, reason }: RowError): string =>
      [`${importText(position ? "position" : "line")} ${position ?? line}`, field, reason].filter(Boolean).join(": ");
    columns.push(
      [t("flagged"), (it) => (it.screening ? yesOrNo(it.screening.flagged) : t("notScreened"))],
      [t("flags"), (it) => plainText(lines.flags(it.screening)).slice(0, MAX_FLAGS_LENGTH)],
      [t("related"), (it) => plainText(lines.related(it.screening))],
      [t("invalidColumn"), (it) => joinErrors(it.warnings?.map(({ pointer, hint }) => `${pointer}: ${hint}`) ?? [])],
    );
    if (refused.length > 0) columns.push([t("problem"), (it) => joinErrors(it.errors.map(errorText))]);
    // Every row repeats the warnings, so that they are not lost when a user filters or copies rows.
    const warningTexts = warnings.map(({ code, message }) =>
      t.has(`warning.${code}`) ? t.code("warning", code, { name: model }) : message,
    );
    const warningText = [...warningTexts, ...gapTexts].filter(Boolean).join(" ");
    return [
      [...columns.map(([title]) => title), t("warnings")],
      ...[...rows, ...unscored, ...refused].map((row) => [...columns.map(([, cell]) => cell(row)), warningText]),
    ];
  }
  const label = rows.length > 0 ? t("exportScores", { count: rows.length }) : t("exportScreening");
  return (
    <Actions>
      <Export label={label} name="scores" rows={cells} cachedResult={outcome} />
      {refused.length > 0 && <small>{t("exportsRefused", { count: refused.length })}</small>}
    </Actions>
  );
}
