/** The verifying page: as soon as both files are there, it says what they prove. */
import {
  isListProof,
  MAX_LIST_BYTES,
  newestSigners,
  readTrust,
  Refused,
  type SignerSet,
  toHex,
  type Trust,
  trustFingerprint,
  unscanned,
  verify,
  verifyList,
} from "../src/index.js";
import { formerMembers, founders } from "./countries.js";
import { element } from "./dom.js";
import { answer, details, listAnswer, refusal } from "./result.js";
import { type Key, languages, list, member, setCountries, setLanguage, t } from "./words.js";

const language = document.querySelector<HTMLSelectElement>("#language")!;
const trustInput = document.querySelector<HTMLInputElement>("#trust")!;
const trustState = document.querySelector<HTMLElement>("#trust-state")!;
const proofInput = document.querySelector<HTMLInputElement>("#proof")!;
const scanned = document.querySelector<HTMLTextAreaElement>("#scanned")!;
const result = document.querySelector<HTMLElement>("#result")!;

/** More than any file but a list proof has; of larger ones only the beginning is read, and refused. */
const ENOUGH_BYTES = 8 * 1024 * 1024;

/** The content of each area as a function, so that a change of language needs no second verification. */
const views = new Map<HTMLElement, () => HTMLElement[]>();
let running = new AbortController();

function show(area: HTMLElement, view: () => HTMLElement[]): void {
  views.set(area, view);
  area.replaceChildren(...view());
}

function translate(wanted: readonly string[]): void {
  document.documentElement.lang = language.value = setLanguage(wanted);
  document.title = `${t("title")} · Precinto`;
  for (const it of document.querySelectorAll<HTMLElement>("[data-text]")) {
    it.textContent = t(it.dataset["text"] as Key);
  }
  views.forEach((view, area) => show(area, view));
}

async function check(signal: AbortSignal): Promise<void> {
  for (const area of [trustState, result]) show(area, () => []); // they were about other files
  const [trustFile, proofFile] = await Promise.all([read(trustInput), read(proofInput)]);
  signal.throwIfAborted();
  if (trustFile === null)
    return show(trustState, () => (proofFile ? [element("p.problem", t("needsTrust"))] : []));
  const trust = useTrust(trustFile);
  if (trust === null || proofFile === null) return;
  try {
    if (isListProof(proofFile)) {
      const bar = document.createElement("progress");
      show(result, () => [element("label", t("list.progress"), bar)]);
      const onProgress = (done: number, total: number): void => void (bar.value = done / total);
      const proven = await verifyList(proofFile, trust, { onProgress, signal });
      show(result, () => [listAnswer(proven)]);
    } else {
      const proven = verify(unscanned(proofFile), trust);
      setCountries(new Map([...founders(trustFile), ...formerMembers(proven)]));
      show(result, () => [answer(proven)]);
    }
  } catch (error) {
    if (!(error instanceof Refused) || signal.aborted) throw error;
    show(result, () => [refusal(error)]);
  }
  result.scrollIntoView();
  result.focus({ preventScroll: true });
}

async function read({ files }: HTMLInputElement): Promise<Uint8Array | null> {
  const file = files?.[0];
  if (!file) return null;
  const first = async (length: number) => new Uint8Array(await file.slice(0, length).arrayBuffer());
  const start = await first(ENOUGH_BYTES);
  return isListProof(start) ? first(MAX_LIST_BYTES + 1) : start;
}

/** Reads the trust file, and shows its network, or why it is refused. */
function useTrust(file: Uint8Array): Trust | null {
  try {
    const trust = readTrust(file);
    const newest = newestSigners(trust);
    setCountries(new Map(founders(file)));
    show(trustState, () => network(trust, newest));
    return trust;
  } catch (error) {
    if (!(error instanceof Refused)) throw error;
    show(trustState, () => [
      element("p.problem", `${t("cause.trust")} ${t("advice.trust")}`),
      details(error),
    ]);
    return null;
  }
}

function network(trust: Trust, { version, signers }: SignerSet): HTMLElement[] {
  const members = list([...new Set(signers.map((it) => it.member))].sort().map(member));
  const fingerprint = (key: Key, value: string) => element("p.hint", `${t(key)} `, element("code", value));
  return [
    element("p.hint", t(trust.seals ? "signerSet" : "founders", { version, members })),
    fingerprint("fingerprint", toHex(trust.channel)),
    ...(trust.seals ? [fingerprint("trustFingerprint", trustFingerprint(trust))] : []),
  ];
}

function put(file: File | undefined, input: HTMLInputElement): void {
  if (!file) return;
  const transfer = new DataTransfer();
  transfer.items.add(file);
  input.files = transfer.files;
}

function start(): void {
  running.abort();
  running = new AbortController();
  const { signal } = running;
  check(signal).catch((error: unknown) => {
    if (!signal.aborted) show(result, () => [element("p.problem", t("failed")), details(error)]);
  });
}

language.append(...languages.map(({ tag, name }) => Object.assign(new Option(name, tag), { lang: tag })));
language.addEventListener("change", () => translate([language.value]));
translate(navigator.languages);

for (const input of [trustInput, proofInput]) input.addEventListener("change", start);
document.querySelector("#verify-text")!.addEventListener("click", () => {
  put(new File([scanned.value], t("scanned")), proofInput);
  start();
});
document.addEventListener("dragover", (event) => event.preventDefault());
document.addEventListener("drop", (event) => {
  event.preventDefault();
  const files = [...(event.dataTransfer?.files ?? [])];
  const isProof = ({ name }: File): boolean => /\.(precinto|txt)$/i.test(name);
  const others = files.filter((file) => !isProof(file));
  put(files.find(isProof), proofInput);
  put(others[0], trustInput);
  start();
});
// A browser may remember what was chosen before the page was loaded again.
start();
