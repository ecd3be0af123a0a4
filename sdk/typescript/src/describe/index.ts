/** Builds the description of a checked file. Both the offline page and the explorer render it. */
import { decidingWithholding } from "../aeo.js";
import { type BenefitReason, benefits, withholdingLogsForBenefit, indexByLookupTag } from "../benefit.js";
import type { Proven } from "../bundle.js";
import { toHex } from "../bytes.js";
import { registryEntry, statesByListing } from "../contracts.js";
import { suspendedOrRevoked } from "../coverage.js";
import { AlteredRecord, type Exported } from "../exported.js";
import { type Checked, MAX_MEGABYTES } from "../file.js";
import type { DocumentStanding } from "../issued.js";
import type { ProvenHead, ProvenList } from "../list.js";
import { describeKey } from "../listing.js";
import { type Answer, answerOf, authorizationsOf, type Question, type Subject } from "../question.js";
import type { Trust } from "../trust.js";
import { contractState } from "./contracts.js";
import { documents, documentStatus, movements, transferNotices } from "./documents.js";
import { checkedList, soleRow } from "./list.js";
import {
  type Asked,
  type Cell,
  clip,
  code,
  type Description,
  facts,
  joined,
  type Section,
  withoutValidTone,
} from "./model.js";
import * as operators from "./operators.js";
import * as records from "./records.js";
import type { MessageKey, Words } from "./words.js";

/** The maximum number of subjects, and of results, listed in a description's summary. */
const MAX_SUMMARY_ITEMS = 3;

const EMPTY_DESCRIPTION = {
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
export function describe(checked: Checked, trust: Trust, words: Words, asked: Asked = {}): Description {
  if (checked.result === "verified") {
    const content = checked.list
      ? describeList(words, checked.list)
      : describeProof(words, checked.proven, checked.exported, trust, asked);
    if (content.verdict.tone !== "valid") return content;
    // A green answer states its time, so that nobody takes an old proof for today's answer.
    const effectiveMs = checked.list
      ? checked.list.effectiveMs
      : (checked.proven.question?.effectiveMs ?? checked.proven.timeMs);
    const detail = joined([
      words.t("answerTime", { time: words.time(effectiveMs) }),
      content.verdict.detail,
    ]);
    return { ...content, verdict: { ...content.verdict, detail } };
  }
  const problem = checked.error?.message ?? "";
  if (checked.result === "not-checked") {
    const detail = words.t(`cause.${checked.cause}`, { size: MAX_MEGABYTES });
    // For a file that is not verified, the field `signed` holds advice to the reader instead of the signers.
    const signed = words.t(`advice.${checked.cause}`);
    return {
      ...EMPTY_DESCRIPTION,
      verdict: words.answer("result.not-checked", "suspended", detail),
      signed,
      problem,
    };
  }
  const { result, error } = checked;
  const { reason } = error;
  const isRefused = result === "refused";
  const advice =
    reason === "malformed" || reason === "signatures" || reason === "unproven" ? "forged" : reason;
  const cause = words.t(error instanceof AlteredRecord ? "cause.altered" : `cause.${reason}`);
  const detail = joined([isRefused && words.t("provesNothing"), cause], " ");
  return {
    ...EMPTY_DESCRIPTION,
    verdict: words.answer(`result.${result}`, isRefused ? "ended" : "suspended", detail),
    signed: words.t(`advice.${advice}`),
    problem,
    sections: error instanceof AlteredRecord ? [records.differences(words, error.differences)] : [],
  };
}

/**
 * Describes the parts that every verified file has: its signers, the warnings about them, and its limits.
 */
function describeHead(words: Words, head: ProvenHead, effectiveMs: bigint, limits: MessageKey[]) {
  const { epoch, signedBy, signersReplaced, removals, timeMs } = head;
  const notices = [...removals].map(([id, removal]) =>
    removal === "unproven"
      ? words.t("memberUnproven", { member: words.member(id) })
      : words.t("memberLeft", { member: words.member(id), time: words.time(removal) }),
  );
  if (signersReplaced)
    notices.unshift(words.t("signersReplaced", { time: words.time(signersReplaced.timeMs) }));
  if (epoch > 0n) notices.push(words.t("recovered"));
  if (effectiveMs > timeMs) notices.push(words.t("future"));
  const members = words.list(signedBy.map((it) => words.member(it.member)));
  const time = words.time(timeMs);
  return {
    ...EMPTY_DESCRIPTION,
    signed: words.t("signedBy", { members, time }),
    notices,
    limits: [words.t("limit.later", { time }), words.t("limit.true"), ...limits.map((it) => words.t(it))],
    fingerprints: facts(
      [words.t("block"), words.count(head.height)],
      [words.t("root"), code(toHex(head.root))],
    ),
  };
}

/** Formats the times of a query. The recorded time is shown only if it is before the time of the proof. */
function formatTimes(words: Words, { effectiveMs, knownMs }: operators.Times, provenMs: bigint): string {
  const times = { effective: words.time(effectiveMs), known: words.time(knownMs) };
  return words.t(knownMs < provenMs ? "when.known" : "when", times);
}

function describeList(words: Words, list: ProvenList): Description {
  const { party, type, role, rows } = list;
  const onlyRow = rows.length === 1 ? rows[0] : undefined;
  const limits: MessageKey[] = ["limit.question", "list.limit.reading"];
  if (!onlyRow) limits.push("list.limit.complete");
  // `head` holds the parts of the description that every verified file has.
  const head = describeHead(words, list, list.effectiveMs, limits);
  const question = words.t("question.list", {
    party: words.member(party),
    type: type ?? words.t("any"),
    role: words.t(role ? `role.${role}` : "any"),
    when: formatTimes(words, list, list.timeMs),
  });
  if (onlyRow) {
    const answer = soleRow(words, onlyRow, list);
    return { ...head, ...answer, question, notices: [...head.notices, ...answer.notices] };
  }
  const { verdict, notices, section } = checkedList(words, list);
  return {
    ...head,
    verdict,
    subject: words.t("list.subject", { count: words.count(rows.length) }),
    question,
    notices: [...head.notices, ...notices],
    sections: [section],
  };
}

function describeProof(
  words: Words,
  proven: Proven,
  exported: Exported | undefined,
  trust: Trust,
  asked: Asked,
): Description {
  const { question, answer, timeMs } = proven;
  const listings = proven.claims.filter((it) => it.kind === "listing");
  const defaultTimes = {
    effectiveMs: question?.effectiveMs ?? timeMs,
    knownMs: question?.knownMs ?? timeMs,
  };
  const limits: MessageKey[] = question ? ["limit.question"] : [];
  if (listings.some((it) => it.authorizations)) limits.push("limit.tag");
  const head = describeHead(words, proven, defaultTimes.effectiveMs, limits);
  const sections = sectionsOf(words, proven, exported, trust, { ...question?.subject, ...defaultTimes });
  const storedSummary =
    question && answer
      ? summarizeQuestion(words, proven, question, answer)
      : summarizeSections(words, proven, sections.answers, defaultTimes);
  const hasTimes = listings.some(
    (it) => it.authorizations?.found.length || it.documents?.found.length || it.table,
  );
  const description = {
    ...head,
    ...storedSummary,
    // If the signers were replaced, someone might have forged the proof with their retired keys. The verdict then does
    // not get the green `valid` tone.
    ...(proven.signersReplaced && { verdict: withoutValidTone(storedSummary.verdict) }),
    notices: [...head.notices, ...storedSummary.notices],
    // The parts of the query that the reader may change: the times (`asks`), and type and role (`asksScope`).
    asks: hasTimes ? defaultTimes : {},
    asksScope: listings.some((it) => it.arrangement),
    sections: below(storedSummary.verdict, sections.all),
  };
  if (Object.keys(asked).length === 0) return description;

  const scope = question?.subject.kind === "benefit" && {
    type: question.subject.type,
    role: question.subject.role,
  };
  const changedQuery = { ...defaultTimes, ...scope, ...asked };
  if (changedQuery.knownMs > timeMs) changedQuery.knownMs = timeMs;
  const { all, answers } = sectionsOf(words, proven, exported, trust, changedQuery);
  const changedQuestion = question && {
    ...changedQuery,
    subject: { ...question.subject, ...changedQuery },
  };
  const summary = changedQuestion
    ? summarizeQuestion(words, proven, changedQuestion, answerOf(proven, changedQuestion))
    : summarizeSections(words, proven, answers, changedQuery);
  const texts = [changedQuestion ? summary.question : formatTimes(words, changedQuery, timeMs)];
  if (changedQuery.effectiveMs > timeMs) texts.push(words.t("future"));
  return {
    ...description,
    sections: [
      { title: words.t("yourQuestion"), verdict: summary.verdict, texts },
      ...below(summary.verdict, all),
    ],
  };
}

/** Returns the sections to show below a verdict. They are green only if the verdict is. */
export const below = (verdict: Cell, sections: Section[]): Section[] =>
  sections.map((it) =>
    it.verdict && verdict.tone !== "valid" ? { ...it, verdict: withoutValidTone(it.verdict) } : it,
  );

/** Builds the verdict of a status proof in which `parties` withhold the benefits. */
function withheldVerdict(words: Words, parties: Iterable<string>, status: Cell): Cell {
  const members = words.list([...parties].map((it) => words.member(it)));
  const detail = words.t("withheldStatus", { members, status: status.detail || status.text });
  return words.answer("withholding.withhold", "ended", detail);
}

type Summary = Pick<Description, "verdict" | "subject" | "question" | "notices">;

function summarizeQuestion(words: Words, proven: Proven, question: Question, answer: Answer): Summary {
  const { subject } = question;
  // `tie` is the evidence that the queried identifier refers to the authorization.
  const { authorization, tie } = answer;
  const subjectName = subjectOf(words, subject);
  const values = {
    subject: subjectName,
    when: formatTimes(words, question, proven.timeMs),
    ...("party" in subject && { party: words.member(subject.party) }),
    ...(subject.kind === "benefit" && {
      mra: clip(subject.mra),
      issuer: words.member(subject.issuer),
      type: subject.type,
      role: words.t(`role.${subject.role}`),
    }),
  };
  const inputs = indexByLookupTag(proven.claims.filter((it) => it.kind === "listing"));
  const withholdingLogs =
    authorization && subject.kind === "benefit"
      ? withholdingLogsForBenefit(inputs, authorization, subject, question)
      : "tag" in subject
        ? [inputs.withholdings.get(subject.tag) ?? []]
        : [];
  const decision =
    authorization && "party" in subject
      ? decidingWithholding(authorization, subject.party, question, withholdingLogs)
      : undefined;
  const isStatus = subject.kind === "authorization" || subject.kind === "document";
  const changeNotices = [
    ...changedAnswerNotices(words, proven, question),
    ...transferNotices(words, proven, question),
  ];
  let verdict = verdictOf(words, proven, question, answer);
  if (subject.kind === "operator" && verdict.tone === "valid" && decision?.action === "withhold")
    verdict = withheldVerdict(words, [decision.party], verdict);
  if (subject.kind === "benefit" && answer.result === "due") {
    // Beside the operator's authorizations, the file may have those of its branch.
    const recorded = authorizationsOf(proven).flatMap((it) => {
      const status = it.standing(question.effectiveMs, question.knownMs);
      return status ? [{ authorization: it, status }] : [];
    });
    const lost = suspendedOrRevoked(recorded).map((it) => operators.lostText(words, it));
    verdict = {
      ...verdict,
      detail: joined([words.scope({ types: [subject.type], roles: [subject.role] }), ...lost]),
    };
  }
  return {
    verdict: changeNotices.length > 0 ? withoutValidTone(verdict) : verdict,
    subject: authorization ? operators.operatorName(words, proven, authorization, question) : subjectName,
    question: words.t(isStatus ? "question.status" : `question.${subject.kind}`, values),
    notices: [
      ...(decision?.action === "withhold" ? [operators.withheldText(words, decision)] : []),
      ...changeNotices,
      ...("tag" in subject && !tie ? [words.t("untied", { identifier: subjectName })] : []),
    ],
  };
}

/** States the answer to the same question at the time of the proof, if that answer differs. */
function changedAnswerNotices(words: Words, proven: Proven, question: Question): string[] {
  const answer = oneLineAnswer(words, proven, {
    ...question,
    effectiveMs: proven.timeMs,
    knownMs: proven.timeMs,
  });
  return answer === oneLineAnswer(words, proven, question) ? [] : [words.t("atProof", { answer })];
}

/** The answer to a question in one line. */
export function oneLineAnswer(words: Words, proven: Proven, question: Question): string {
  const { text, detail } = verdictOf(words, proven, question, answerOf(proven, question));
  // Only benefits and tables need the verdict's detail line. For a status, that line repeats the verdict.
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

function subjectOf(words: Words, subject: Subject): string {
  if ("tag" in subject) return words.identifier(subject.identifier);
  if (subject.kind === "table") return records.tableName(words, subject);
  if (subject.kind === "document") return `${words.t("file.document")} ${subject.digest}`;
  return words.t("authorization", { number: clip(subject.number), member: words.member(subject.issuer) });
}

function verdictOf(
  words: Words,
  proven: Proven,
  { subject, effectiveMs, knownMs }: Question,
  answer: Answer,
): Cell {
  const { result, authorization, version } = answer;
  if (result === "unproven") return words.answer("unproven", "suspended", words.t("lacksData"));
  if (subject.kind === "benefit") return operators.eligibility(words, result as BenefitReason);
  if (subject.kind === "table") return records.inForce(words, version);
  if (isNeverIssued(proven, subject)) return words.answer("noDocument", "ended", words.t("neverIssued"));
  if (subject.kind === "document") return documentStatus(words, result as DocumentStanding | "no-document");
  return authorization
    ? operators.status(words, authorization.standing(effectiveMs, knownMs))
    : words.answer("noAuthorization", "ended");
}

/**
 * Builds the summary of a file that stores no query, from its sections' results at the time of the proof.
 */
function summarizeSections(
  words: Words,
  proven: Proven,
  answers: Section[],
  times: operators.Times,
): Summary {
  const abbreviate = (all: string[]): string =>
    joined([...all.slice(0, MAX_SUMMARY_ITEMS), all.length > MAX_SUMMARY_ITEMS && "…"], "; ");
  const verdicts = answers.flatMap((it) => it.verdict ?? []);
  const proofTimes = { effectiveMs: proven.timeMs, knownMs: proven.timeMs };
  const names = authorizationsOf(proven).map((it) => operators.operatorName(words, proven, it, proofTimes));
  const issued = proven.claims.flatMap((it) => (it.kind === "listing" && it.documents?.found) || []);
  const subjects = new Set([...answers.map((it) => it.title), ...names, ...issued.map((it) => it.digest)]);
  const combinedVerdict: Cell = { text: abbreviate(verdicts.map((it) => it.text)), tone: "neutral" };
  const defaultVerdict = words.answer(
    "result.verified",
    "neutral",
    proven.claims.length > 0 ? "" : words.t("onlyLedger"),
  );
  const verdict = verdicts.length > 1 ? combinedVerdict : (verdicts[0] ?? defaultVerdict);
  // The verdict on an arrangement's benefits already takes withholdings into account.
  const hasArrangement = proven.claims.some((it) => it.kind === "listing" && it.arrangement);
  const parties = (hasArrangement ? [] : authorizationsOf(proven))
    .filter((it) => it.standing(times.effectiveMs, times.knownMs)?.standing === "valid")
    .flatMap((held) =>
      (held.withholdings ?? [])
        .map((it) => it.party)
        .filter((party) => decidingWithholding(held, party, times, [])?.action === "withhold"),
    );
  return {
    verdict: parties.length > 0 ? withheldVerdict(words, new Set(parties), verdict) : verdict,
    subject: abbreviate([...subjects]),
    question: words.t("noQuestion"),
    notices: [],
  };
}

/** Returns all sections of a proof. `answers` is the subset that states the proof's result. */
export function sectionsOf(
  words: Words,
  proven: Proven,
  exported: Exported | undefined,
  trust: Trust,
  asked: operators.Times & Asked,
): { all: Section[]; answers: Section[] } {
  // If the proof stores a query, show no sections for notarized records. Such a proof lists them only to prove the
  // holders' names and identifiers.
  const shownRecords = proven.question ? [] : records.recordsOf(proven, exported, trust);
  const states = statesByListing(proven);
  const shownContracts = new Set([...states.values()].map((it) => it.contract));
  const claims = proven.claims.flatMap((claim): Section | Section[] => {
    if (claim.kind === "transaction") return records.transaction(words, claim);
    if (claim.formerMember || claim.versions?.length) return [];
    if (claim.arrangement) return operators.arrangement(words, claim.arrangement, asked.knownMs);
    if (claim.aliases) return operators.aliases(words, claim.aliases, asked.knownMs);
    if (claim.authorizations) {
      // If an alias led to the authorization, the queried identifier's own listing can be empty. Hide that listing,
      // because its text "no authorization" would seem to contradict the verdict.
      if (claim.authorizations.found.length === 0 && proven.answer?.authorization) return [];
      const issued = operators.authorizations(words, proven, claim.authorizations, asked);
      return [...issued, ...operators.withholdings(words, claim.authorizations, asked.knownMs)];
    }
    // Omit the section of a document that was never issued, because the verdict already says so.
    if (proven.question && isNeverIssued({ ...proven, claims: [claim] }, proven.question.subject))
      return [];
    if (claim.documents) return documents(words, claim, asked, proven.timeMs);
    if (claim.movements) return movements(words, proven, claim.movements, asked.knownMs);
    // The section on a carnet's movements shows its missing exits.
    if (claim.exitNotes) return [];
    if (claim.table) return records.table(words, claim.table, asked);
    const state = states.get(claim);
    if (state) return contractState(words, state, claim.records);
    // The section on a contract's state already shows the contract's registry entry, so skip that entry's listing.
    if (shownContracts.has(registryEntry(claim)?.contract ?? "")) return [];
    const { contract, parts } = describeKey(claim.prefix, trust);
    const key = code(joined([contract, ...parts], " / "));
    return {
      title: words.t("otherRecords"),
      texts: contract ? [] : [words.t("unknownContract")],
      facts: facts([words.t("key"), key], [words.t("recordCount"), words.count(claim.records.length)]),
    };
  });
  const evidenceSections = [
    ...shownRecords.flatMap((it) => records.record(words, it, exported !== undefined)),
    ...claims,
  ];
  const decisions = benefits(proven, asked).map((it) => operators.benefit(words, it));
  if (decisions.length === 0)
    return { all: evidenceSections, answers: evidenceSections.filter((it) => it.verdict) };
  // A valid authorization alone gives no benefit, so only eligibility gets the green `valid` tone.
  const neutralSections = evidenceSections.map((it) =>
    it.verdict ? { ...it, verdict: withoutValidTone(it.verdict) } : it,
  );
  return { all: [...decisions, ...neutralSections], answers: decisions };
}
