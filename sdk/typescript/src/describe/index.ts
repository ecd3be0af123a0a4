/** Builds the description of a checked file. Both the offline page and the explorer render it. */
import { decidingWithholding } from "../aeo.js";
import { type BenefitReason, benefits, governingOf, inputsOf } from "../benefit.js";
import type { Proven } from "../bundle.js";
import { toHex } from "../bytes.js";
import { AlteredRecord, type Exported } from "../exported.js";
import { type Checked, MAX_MEGABYTES } from "../file.js";
import type { DocumentStanding } from "../issued.js";
import type { ProvenHead, ProvenList } from "../list.js";
import { describeKey } from "../listing.js";
import { type Answer, answerOf, authorizationsOf, type Question, type Subject } from "../question.js";
import type { Trust } from "../trust.js";
import { checkedList } from "./list.js";
import {
  type Asked,
  type Cell,
  clip,
  code,
  type Description,
  facts,
  joined,
  type Section,
} from "./model.js";
import * as operators from "./operators.js";
import * as records from "./records.js";
import type { MessageKey, Words } from "./words.js";

/** The maximum number of subjects, and of results, listed in a description's summary. */
const MAX_NAMED = 3;

const EMPTY = {
  subject: "",
  question: "",
  notices: [],
  problem: "",
  asks: {},
  asksScope: false,
  sections: [],
  limits: [],
  fingerprints: [],
};

/**
 * Builds the human-readable description of a checked file.
 *
 * @param asked an alternative query for the sections. The verdict always answers the stored query.
 */
export function describe(checked: Checked, trust: Trust, w: Words, asked: Asked = {}): Description {
  if (checked.result === "verified") {
    return checked.list
      ? describeList(w, checked.list)
      : describeProof(w, checked.proven, checked.exported, trust, asked);
  }
  const problem = checked.error?.message ?? "";
  if (checked.result === "not-checked") {
    const detail = w.t(`cause.${checked.cause}`, { size: MAX_MEGABYTES });
    const signed = w.t(`advice.${checked.cause}`);
    return { ...EMPTY, verdict: w.answer("result.not-checked", "suspended", detail), signed, problem };
  }
  const { result, error } = checked;
  const { reason } = error;
  const isRefused = result === "refused";
  const advice =
    reason === "malformed" || reason === "signatures" || reason === "unproven" ? "forged" : reason;
  const cause = w.t(error instanceof AlteredRecord ? "cause.altered" : `cause.${reason}`);
  const detail = joined([isRefused && w.t("provesNothing"), cause], " ");
  return {
    ...EMPTY,
    verdict: w.answer(`result.${result}`, isRefused ? "ended" : "suspended", detail),
    signed: w.t(`advice.${advice}`),
    problem,
    sections: error instanceof AlteredRecord ? [records.differences(w, error.differences)] : [],
  };
}

/**
 * Describes the parts that every verified file has: its signers, the warnings about them, and its limits.
 */
function describeHead(w: Words, head: ProvenHead, effectiveMs: bigint, limits: MessageKey[]) {
  const { epoch, signedBy, signersReplaced, removals, timeMs } = head;
  const notices = [...removals].map(([id, removal]) =>
    removal === "unproven"
      ? w.t("memberUnproven", { member: w.member(id) })
      : w.t("memberLeft", { member: w.member(id), time: w.time(removal) }),
  );
  if (signersReplaced) notices.unshift(w.t("signersReplaced", { time: w.time(signersReplaced.timeMs) }));
  if (epoch > 0n) notices.push(w.t("recovered"));
  if (effectiveMs > timeMs) notices.push(w.t("future"));
  const members = w.list(signedBy.map((it) => w.member(it.member)));
  const time = w.time(timeMs);
  return {
    ...EMPTY,
    signed: w.t("signedBy", { members, time }),
    notices,
    limits: [w.t("limit.later", { time }), w.t("limit.true"), ...limits.map((it) => w.t(it))],
    fingerprints: facts([w.t("block"), w.count(head.height)], [w.t("root"), code(toHex(head.root))]),
  };
}

/** Formats the times of a query. The recorded time is shown only if it is before the time of the proof. */
function formatTimes(w: Words, { effectiveMs, knownMs }: operators.Times, provenMs: bigint): string {
  const times = { effective: w.time(effectiveMs), known: w.time(knownMs) };
  return w.t(knownMs < provenMs ? "when.known" : "when", times);
}

function describeList(w: Words, list: ProvenList): Description {
  const { party, type, role, rows } = list;
  const head = describeHead(w, list, list.effectiveMs, [
    "limit.question",
    "list.limit.reading",
    "list.limit.complete",
  ]);
  const { verdict, notices, section } = checkedList(w, list);
  return {
    ...head,
    verdict,
    subject: w.t("list.subject", { count: w.count(rows.length) }),
    question: w.t("question.list", {
      party: w.member(party),
      type: type ?? w.t("any"),
      role: w.t(role ? `role.${role}` : "any"),
      when: formatTimes(w, list, list.timeMs),
    }),
    notices: [...head.notices, ...notices],
    sections: [section],
  };
}

function describeProof(
  w: Words,
  proven: Proven,
  exported: Exported | undefined,
  trust: Trust,
  asked: Asked,
): Description {
  const { question, answer, timeMs } = proven;
  const listings = proven.claims.filter((it) => it.kind === "listing");
  const storedTimes = {
    effectiveMs: question?.effectiveMs ?? timeMs,
    knownMs: question?.knownMs ?? timeMs,
  };
  const limits: MessageKey[] = question ? ["limit.question"] : [];
  if (listings.some((it) => it.authorizations)) limits.push("limit.tag");
  const head = describeHead(w, proven, storedTimes.effectiveMs, limits);
  const sections = sectionsOf(w, proven, exported, trust, { ...question?.subject, ...storedTimes });
  const lead =
    question && answer
      ? summarizeQuestion(w, proven, question, answer)
      : summarizeSections(w, proven, sections.answers);
  const hasTimes = listings.some(
    (it) => it.authorizations?.found.length || it.documents?.found.length || it.table,
  );
  const description = {
    ...head,
    ...lead,
    // Retired keys could have signed anything, so their verdict is never green.
    ...(proven.signersReplaced && { verdict: withoutGreen(lead.verdict) }),
    notices: [...head.notices, ...lead.notices],
    asks: hasTimes ? storedTimes : {},
    asksScope: listings.some((it) => it.arrangement),
    sections: sections.all,
  };
  if (Object.keys(asked).length === 0) return description;

  const scope = question?.subject.kind === "benefit" && {
    type: question.subject.type,
    role: question.subject.role,
  };
  const changedQuery = { ...storedTimes, ...scope, ...asked };
  if (changedQuery.knownMs > timeMs) changedQuery.knownMs = timeMs;
  const { all, answers } = sectionsOf(w, proven, exported, trust, changedQuery);
  const changedQuestion = question && {
    ...changedQuery,
    subject: { ...question.subject, ...changedQuery },
  };
  const summary = changedQuestion
    ? summarizeQuestion(w, proven, changedQuestion, answerOf(proven, changedQuestion))
    : summarizeSections(w, proven, answers);
  const texts = [changedQuestion ? summary.question : formatTimes(w, changedQuery, timeMs)];
  if (changedQuery.effectiveMs > timeMs) texts.push(w.t("future"));
  return {
    ...description,
    sections: [{ title: w.t("yourQuestion"), verdict: summary.verdict, texts }, ...all],
  };
}

const withoutGreen = (cell: Cell): Cell => (cell.tone === "valid" ? { ...cell, tone: "neutral" } : cell);

type Summary = Pick<Description, "verdict" | "subject" | "question" | "notices">;

function summarizeQuestion(w: Words, proven: Proven, question: Question, answer: Answer): Summary {
  const { subject } = question;
  const { authorization, tie } = answer;
  const subjectName = subjectOf(w, subject);
  const values = {
    subject: subjectName,
    when: formatTimes(w, question, proven.timeMs),
    ...("party" in subject && { party: w.member(subject.party) }),
    ...(subject.kind === "benefit" && {
      mra: clip(subject.mra),
      issuer: w.member(subject.issuer),
      type: subject.type,
      role: w.t(`role.${subject.role}`),
    }),
  };
  const inputs = inputsOf(proven.claims.filter((it) => it.kind === "listing"));
  const governing =
    authorization && subject.kind === "benefit"
      ? governingOf(inputs, authorization, subject, question)
      : [];
  const decision =
    authorization && "party" in subject
      ? decidingWithholding(authorization, subject.party, question, governing)
      : undefined;
  const isStatus = subject.kind === "authorization" || subject.kind === "document";
  return {
    verdict: verdictOf(w, proven, question, answer),
    subject: authorization ? operators.operatorName(w, proven, authorization, question) : subjectName,
    question: w.t(isStatus ? "question.status" : `question.${subject.kind}`, values),
    notices: [
      ...(decision?.action === "withhold" ? [operators.withheldText(w, decision)] : []),
      ...atProof(w, proven, question),
      ...("tag" in subject && !tie ? [w.t("untied", { identifier: subjectName })] : []),
    ],
  };
}

/** States the answer to the same question at the time of the proof, if that answer differs. */
function atProof(w: Words, proven: Proven, question: Question): string[] {
  const answer = oneLine(w, proven, { ...question, effectiveMs: proven.timeMs, knownMs: proven.timeMs });
  return answer === oneLine(w, proven, question) ? [] : [w.t("atProof", { answer })];
}

/** The answer to a question in one line. */
export function oneLine(w: Words, proven: Proven, question: Question): string {
  const { text, detail } = verdictOf(w, proven, question, answerOf(proven, question));
  // The detail of a status only repeats the status.
  return joined([text, ["benefit", "table"].includes(question.subject.kind) && detail], " – ");
}

/** Whether the subject is a document, and the proof shows that no member issued it. */
function isNeverIssued({ claims }: Proven, subject: Subject): boolean {
  return (
    subject.kind === "document" &&
    claims.some(
      (it) =>
        it.kind === "listing" && it.documents?.digest === subject.digest && it.documents.found.length === 0,
    )
  );
}

function subjectOf(w: Words, subject: Subject): string {
  if ("tag" in subject) return w.identifier(subject.identifier);
  if (subject.kind === "table") return records.tableName(w, subject);
  if (subject.kind === "document") return `${w.t("file.document")} ${subject.digest}`;
  return w.t("authorization", { number: clip(subject.number), member: w.member(subject.issuer) });
}

function verdictOf(
  w: Words,
  proven: Proven,
  { subject, effectiveMs, knownMs }: Question,
  answer: Answer,
): Cell {
  const { result, authorization, version } = answer;
  if (result === "unproven") return w.answer("unproven", "suspended", w.t("lacksData"));
  if (subject.kind === "benefit") return operators.eligibility(w, result as BenefitReason);
  if (subject.kind === "table") return records.inForce(w, version);
  if (isNeverIssued(proven, subject)) return w.answer("noDocument", "ended", w.t("neverIssued"));
  if (subject.kind === "document")
    return records.documentStatus(w, result as DocumentStanding | "no-document");
  return authorization
    ? operators.status(w, authorization.standing(effectiveMs, knownMs))
    : w.answer("noAuthorization", "ended");
}

/**
 * Builds the summary of a file that stores no query, from its sections' results at the time of the proof.
 */
function summarizeSections(w: Words, proven: Proven, answers: Section[]): Summary {
  const brief = (all: string[]): string =>
    joined([...all.slice(0, MAX_NAMED), all.length > MAX_NAMED && "…"], "; ");
  const verdicts = answers.flatMap((it) => it.verdict ?? []);
  const proofTimes = { effectiveMs: proven.timeMs, knownMs: proven.timeMs };
  const names = authorizationsOf(proven).map((it) => operators.operatorName(w, proven, it, proofTimes));
  const digests = proven.claims.flatMap((it) => (it.kind === "listing" && it.documents?.found) || []);
  const subjects = new Set([...answers.map((it) => it.title), ...names, ...digests.map((it) => it.digest)]);
  const combinedVerdict: Cell = { text: brief(verdicts.map((it) => it.text)), tone: "neutral" };
  const defaultVerdict = w.answer(
    "result.verified",
    "neutral",
    proven.claims.length > 0 ? "" : w.t("onlyLedger"),
  );
  return {
    verdict: verdicts.length > 1 ? combinedVerdict : (verdicts[0] ?? defaultVerdict),
    subject: brief([...subjects]),
    question: w.t("noQuestion"),
    notices: [],
  };
}

/** Returns all sections of a proof. `answers` is the subset that states the proof's result. */
export function sectionsOf(
  w: Words,
  proven: Proven,
  exported: Exported | undefined,
  trust: Trust,
  asked: operators.Times & Asked,
): { all: Section[]; answers: Section[] } {
  // If the proof stores a query, show no sections for its records. They are included only to prove the holders'
  // details.
  const shown = proven.question ? [] : records.recordsOf(proven, exported, trust);
  const claims = proven.claims.flatMap((claim): Section | Section[] => {
    if (claim.kind === "transaction") return records.transaction(w, claim);
    if (claim.formerMember || claim.versions?.length) return [];
    if (claim.arrangement) return operators.arrangement(w, claim.arrangement, asked.knownMs);
    if (claim.aliases) return operators.aliases(w, claim.aliases, asked.knownMs);
    if (claim.authorizations) {
      // Hide the empty listing of an alias. Its text "no authorization" would seem to contradict the
      // verdict.
      if (claim.authorizations.found.length === 0 && proven.answer?.authorization) return [];
      const issued = operators.authorizations(w, proven, claim.authorizations, asked);
      return [...issued, ...operators.withholdings(w, claim.authorizations, asked.knownMs)];
    }
    // Omit the section of a document that was never issued, because the verdict already says so.
    if (proven.question && isNeverIssued({ ...proven, claims: [claim] }, proven.question.subject))
      return [];
    if (claim.documents) return records.documents(w, claim, asked, proven.timeMs);
    if (claim.movements) return records.movements(w, claim.movements, asked.knownMs);
    if (claim.table) return records.table(w, claim.table, asked);
    const { contract, parts } = describeKey(claim.prefix, trust);
    const key = code(joined([contract, ...parts], " / "));
    return {
      title: w.t("otherRecords"),
      texts: contract ? [] : [w.t("unknownContract")],
      facts: facts([w.t("key"), key], [w.t("recordCount"), w.count(claim.records.length)]),
    };
  });
  const inputs = [...shown.flatMap((it) => records.record(w, it, exported !== undefined)), ...claims];
  const decisions = benefits(proven, asked).map((it) => operators.benefit(w, it));
  if (decisions.length === 0) return { all: inputs, answers: inputs.filter((it) => it.verdict) };
  // A valid authorization alone gives no benefit, so only eligibility is green.
  const plain = inputs.map((it) => (it.verdict ? { ...it, verdict: withoutGreen(it.verdict) } : it));
  return { all: [...decisions, ...plain], answers: decisions };
}
