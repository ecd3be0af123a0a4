/** The verification page. It verifies the chosen files as soon as it also has a trust file. */
import { equal, tagged } from "../src/bytes.js";
import { code, facts as factsOf, sanitize } from "../src/describe/model.js";
import {
  type Asked,
  describe,
  type Description,
  type Fact,
  type MessageKey,
  type Messages,
  newestSigners,
  readTrust,
  Refused,
  type Trust,
  trustFingerprint,
  verify,
  Words,
} from "../src/index.js";
import { unlessRefused } from "../src/refused.js";
import { signerSetHash } from "../src/signers.js";
import { compareDocuments, counterpart, withComparison } from "./comparison.js";
import { description, facts, problem } from "./description.js";
import { element, requireElement } from "./dom.js";
import { addDirectory, checkAll, type ChosenFile, toChosenFile, type Item, MAX_FILES } from "./files.js";
import { type Member, memberNames, provenMembers, readNames } from "./members.js";
import { type Notes, notesOf } from "./notes.js";
import { report, withNewerAnswers } from "./report.js";

/** The files of `src/locales/` by language tag. `build.ts` inserts them. */
declare const LOCALES: Record<string, Messages> & { en: Messages };

const language = requireElement("#language", HTMLSelectElement);
const trustInput = requireElement("#trust", HTMLInputElement);
const trustState = requireElement("#trust-state", HTMLElement);
const proofInput = requireElement("#proof", HTMLInputElement);
const directoryInput = requireElement("#directory", HTMLInputElement);
const scannedTextInput = requireElement("#scanned", HTMLTextAreaElement);
const result = requireElement("#result", HTMLElement);

/** The read limit for a trust file, a genesis or a proof of the members. A larger file is truncated and refused. */
const MAX_TRUST_BYTES = 8 * 1024 * 1024;

/**
 * The render function of each page area. A change of language calls these again, without repeating the verification.
 */
const views = new Map<HTMLElement, (words: Words) => HTMLElement[]>();
let currentCheck = new AbortController();
let messages = LOCALES.en;
/** The present and former members whose names are known. */
let members: Member[] = [];
// Start with the input's files, because a browser may restore the selection after a reload.
let chosenFiles: ChosenFile[] = [...(proofInput.files ?? [])].map(toChosenFile);
/** The results of the last completed check. */
let shownItems: Item[] = [];

function show(area: HTMLElement, view: (words: Words) => HTMLElement[]): void {
  const names = memberNames(members, messages["language.locale"]);
  views.set(area, view);
  area.replaceChildren(...view(new Words(messages, { member: (id) => names.get(id) })));
}

function showResult(view: (words: Words) => HTMLElement[]): void {
  show(result, view);
  result.scrollIntoView();
  result.focus({ preventScroll: true });
}

/** Selects the first of these languages that the page has, or else English. */
function translate(preferredLanguages: readonly string[]): void {
  const tags = preferredLanguages.flatMap((it) => [it, it.split("-")[0] as string]);
  const tag = tags.find((it) => Object.keys(LOCALES).includes(it)) ?? "en";
  messages = LOCALES[tag] as Messages;
  document.documentElement.lang = language.value = tag;
  document.title = `${messages.title} · Precinto`;
  for (const it of document.querySelectorAll<HTMLElement>("[data-text]")) {
    it.textContent = messages[it.dataset["text"] as MessageKey];
  }
  views.forEach((view, area) => show(area, view));
}

const readTrustBytes = async (file: File): Promise<Uint8Array> =>
  new Uint8Array(await file.slice(0, MAX_TRUST_BYTES).arrayBuffer());

async function checkChosenFiles(signal: AbortSignal): Promise<void> {
  for (const area of [trustState, result]) show(area, () => []); // Clear the previous results.
  const trustInputFiles = [...(trustInput.files ?? [])].slice(0, 4);
  const isMemberProof = (file: File): boolean => file.name.endsWith(".precinto");
  const trustFiles = await Promise.all(
    trustInputFiles.filter((it) => !isMemberProof(it)).map(readTrustBytes),
  );
  const memberProofs = await Promise.all(trustInputFiles.filter(isMemberProof).map(readTrustBytes));
  signal.throwIfAborted();
  if (trustFiles.length === 0) {
    return show(trustState, (words) =>
      chosenFiles.length + trustInputFiles.length > 0 ? [element("p.problem", words.t("needsTrust"))] : [],
    );
  }
  const trusted = loadTrust(trustFiles, memberProofs);
  if (trusted === null) return;
  const { trust, network } = trusted;
  if (chosenFiles.length === 0) return show(result, (words) => [facts(network(words))]);
  if (chosenFiles.length > MAX_FILES) {
    return show(result, (words) => [
      element("p.problem", words.t("tooMany", { count: words.count(MAX_FILES) })),
    ]);
  }
  const bar = document.createElement("progress");
  show(result, (words) => [element("label", words.t("progress"), bar)]);
  const checkedItems = await checkAll(chosenFiles, trust, signal, (fraction) => (bar.value = fraction));
  // A document and its proof may be chosen one after the other. Both are then checked together.
  const earlier = counterpart(shownItems, checkedItems);
  if (earlier) {
    setChosenFiles([earlier, ...chosenFiles]);
    return checkChosenFiles(signal);
  }
  const items = compareDocuments(checkedItems);
  shownItems = items;
  const checkedMs = BigInt(Date.now());
  for (const { checked } of items) {
    if (checked.result === "verified" && checked.proven) members.push(...provenMembers(checked.proven));
  }
  const showReport = (): void =>
    showResult((words) => [report(words, { items, trust, checkedMs, network: network(words) }, showFile)]);
  /** Returns a function that describes a file, as overtaken if the newest data changes its answer. */
  function describer(words: Words, item: Item): (query: Asked) => Description {
    const list = item.checked.result === "verified" && item.checked.list;
    const mayBeOvertaken = items.length > 1 || (list && list.knownMs < list.timeMs);
    const notes: Notes = mayBeOvertaken ? notesOf(items, trust, words, [item]) : new Map();
    return (query) =>
      withComparison(
        words,
        item,
        withNewerAnswers(words, item, describe(item.checked, trust, words, query), notes),
      );
  }
  const showFile = (item: Item, { path, digest } = item): void =>
    showResult((words) => [
      ...(items.length > 1
        ? [Object.assign(element("button", words.t("report.back")), { onclick: showReport })]
        : []),
      description(words, describer(words, item), [
        ...factsOf([words.t("file"), sanitize(path)], ["SHA-256", code(digest)]),
        ...network(words),
      ]),
    ]);
  if (items.length === 1) showFile(items[0] as Item);
  else showReport();
}

/**
 * Reads the trust file, and shows its members or the reason for its refusal. If the user also chose a
 * genesis or a proof of the members, that file supplies the members' names.
 */
function loadTrust(
  files: Uint8Array[],
  proofs: Uint8Array[],
): { trust: Trust; network: (words: Words) => Fact[] } | null {
  let cause: MessageKey = "cause.trust";
  try {
    // `readNames` succeeds only for a genesis, which serves as the trust file if no other file was chosen.
    const trustFile = files.find((it) => !readNames(it)) ?? (files[0] as Uint8Array);
    const trust = readTrust(trustFile);
    const { signers } = newestSigners(trust);
    const genesis = files.find((it) => equal(tagged("precinto/genesis", it), trust.channel));
    if (files.length > 2 || files.some((it) => it !== trustFile && it !== genesis)) {
      throw new Refused("trust", "choose one trust file, the genesis of its network, or both");
    }
    if (genesis && !equal(signerSetHash(readTrust(genesis).signers), signerSetHash(trust.signers))) {
      throw new Refused("trust", "the trust file has other keys than the genesis");
    }
    const names = genesis && readNames(genesis);
    // From here on, a refusal concerns a proof of the members, and not the trust file.
    cause = "cause.names";
    const proven = proofs.flatMap((it) => provenMembers(verify(it, trust)));
    if (proofs.length > 0 && proven.length === 0) throw new Refused("trust", "the file lists no members");
    members = [...(names?.founders ?? []), ...proven];
    const ids = [...new Set(signers.map((it) => it.member))].sort();
    show(trustState, (words) => {
      const areAllNamed = ids.every((id) => members.some((it) => it.id === id));
      const values = { members: words.list(ids.map((id) => words.member(id))) };
      return [element("p.hint", areAllNamed ? words.t("signerSet", values) : words.t("addNames"))];
    });
    const network = (words: Words): Fact[] =>
      factsOf(
        [words.t("network"), names?.network],
        [words.t("trustFingerprint"), code(trustFingerprint(trust))],
      );
    return { trust, network };
  } catch (error) {
    if (!(error instanceof Refused)) throw error;
    show(trustState, (words) => [
      element(
        "p.problem",
        cause === "cause.trust" ? `${words.t(cause)} ${words.t("advice.trust")}` : words.t(cause),
      ),
      problem(words, error.message),
    ]);
    return null;
  }
}

function setInputFiles(files: File[], input: HTMLInputElement): void {
  const transfer = new DataTransfer();
  for (const file of files) transfer.items.add(file);
  input.files = transfer.files;
}

/** Sets the files to check, and clears the inputs other than `source`. */
function setChosenFiles(files: ChosenFile[], source?: HTMLInputElement): void {
  chosenFiles = files;
  if (source !== directoryInput) directoryInput.value = "";
  if (source !== proofInput) setInputFiles(source ? [] : files.map((it) => it.file), proofInput);
}

/**
 * Handles dropped files and directories. The sender of the proofs may have included their own trust file. A
 * trust file inside a directory is therefore never used, and a drop of more than two items does not replace
 * the reader's trust file.
 */
async function handleDrop(items: DataTransferItem[], signal: AbortSignal): Promise<void> {
  const acceptsTrustFile = items.length <= 2 || !trustInput.files?.length;
  const filesToCheck = [] as ChosenFile[];
  const trustFiles = [] as File[];
  // The items are readable only during the event, so all reads start immediately.
  await Promise.all(
    items.map(async (item) => {
      if (item.webkitGetAsEntry()?.isDirectory) return addDirectory(item, filesToCheck);
      const file = item.getAsFile();
      const bytes = file && acceptsTrustFile && (await readTrustBytes(file));
      if (bytes && unlessRefused(() => readTrust(bytes))) trustFiles.push(file);
      else if (file) filesToCheck.push(toChosenFile(file));
    }),
  );
  signal.throwIfAborted();
  if (trustFiles.length > 0) setInputFiles(trustFiles, trustInput);
  if (filesToCheck.length > 0) setChosenFiles(filesToCheck);
}

/** Cancels the running check, and starts another after `prepare`. */
async function restartCheck(prepare?: (signal: AbortSignal) => unknown): Promise<void> {
  currentCheck.abort();
  currentCheck = new AbortController();
  const { signal } = currentCheck;
  try {
    await prepare?.(signal);
    await checkChosenFiles(signal);
  } catch (error) {
    if (!signal.aborted)
      show(result, (words) => [element("p.problem", words.t("failed")), problem(words, `${error}`)]);
  }
}

for (const [tag, it] of Object.entries(LOCALES)) {
  language.append(Object.assign(new Option(it["language.name"], tag), { lang: tag }));
}
language.addEventListener("change", () => translate([language.value]));
translate(navigator.languages);

trustInput.addEventListener("change", () => restartCheck());
for (const input of [proofInput, directoryInput]) {
  input.addEventListener("change", () =>
    restartCheck(() => setChosenFiles([...(input.files ?? [])].map(toChosenFile), input)),
  );
}
requireElement("#verify-text", HTMLElement).addEventListener("click", () => {
  void restartCheck(() =>
    setChosenFiles([toChosenFile(new File([scannedTextInput.value], messages.scanned))]),
  );
});
document.addEventListener("dragover", (event) => event.preventDefault());
document.addEventListener("drop", (event) => {
  event.preventDefault();
  void restartCheck((signal) => handleDrop([...(event.dataTransfer?.items ?? [])], signal));
});
void restartCheck();
