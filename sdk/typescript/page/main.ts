/** The verifying page: as soon as both files are there, it says what they prove. */
import {
  newestSigners,
  readTrust,
  Refused,
  toHex,
  type Trust,
  trustFingerprint,
  verify,
} from "../src/index.js";
import { element } from "./dom.js";
import { answer, refusal } from "./result.js";
import { list } from "./words.js";

const trustInput = document.querySelector<HTMLInputElement>("#trust")!;
const trustState = document.querySelector<HTMLElement>("#trust-state")!;
const proofInput = document.querySelector<HTMLInputElement>("#proof")!;
const result = document.querySelector<HTMLElement>("#result")!;

/** More than any file of use has; of larger ones only the beginning is read, and refused. */
const ENOUGH_BYTES = 8 * 1024 * 1024;

async function check(): Promise<void> {
  result.replaceChildren(); // it was about other files
  const [trustFile, proofFile] = [trustInput.files?.[0], proofInput.files?.[0]];
  const [trustBytes, proofBytes] = await Promise.all([read(trustFile), read(proofFile)]);
  if (trustFile !== trustInput.files?.[0] || proofFile !== proofInput.files?.[0]) return; // another check follows
  const trust = trustBytes && orRefused(() => readTrust(trustBytes));
  trustState.replaceChildren(
    ...(trust ? [trust instanceof Refused ? problem(trust) : network(trust)] : []),
  );
  if (proofBytes === null || trust instanceof Refused) return;
  if (trust === null) {
    trustState.append(
      element("p.problem", "Also choose a trust file. It is required to verify the proof."),
    );
    return;
  }
  const proven = orRefused(() => verify(proofBytes, trust));
  result.replaceChildren(proven instanceof Refused ? refusal(proven) : answer(proven));
  result.scrollIntoView();
  result.focus({ preventScroll: true });
}

async function read(file: File | undefined): Promise<Uint8Array | null> {
  return file ? new Uint8Array(await file.slice(0, ENOUGH_BYTES).arrayBuffer()) : null;
}

function orRefused<T>(attempt: () => T): T | Refused {
  try {
    return attempt();
  } catch (error) {
    if (error instanceof Refused) return error;
    throw error;
  }
}

function problem({ message }: Refused): HTMLElement {
  return element("p.problem", `This file cannot be used: ${message}.`);
}

function network(trust: Trust): HTMLElement {
  const newest = orRefused(() => newestSigners(trust));
  if (newest instanceof Refused) return problem(newest);
  const members = list([...new Set(newest.signers.map(({ member }) => member))].sort());
  return element(
    "p.hint",
    `${trust.seals ? `Members in signer set ${newest.version}` : "Founding members"}: ${members}. Network fingerprint: `,
    element("code", toHex(trust.channel)),
    ...(trust.seals
      ? [
          ". Trust file fingerprint, to compare with a second administration: ",
          element("code", trustFingerprint(trust)),
        ]
      : []),
  );
}

function put(file: File | undefined, input: HTMLInputElement): void {
  if (!file) return;
  const transfer = new DataTransfer();
  transfer.items.add(file);
  input.files = transfer.files;
}

function start(): void {
  check().catch((error: unknown) => {
    result.replaceChildren(
      element("p.problem", `Verification could not run: ${error}. Choose the files again.`),
    );
  });
}

for (const input of [trustInput, proofInput]) input.addEventListener("change", start);
document.addEventListener("dragover", (event) => event.preventDefault());
document.addEventListener("drop", (event) => {
  event.preventDefault();
  const files = [...(event.dataTransfer?.files ?? [])];
  const isProof = ({ name }: File): boolean => name.toLowerCase().endsWith(".precinto");
  const others = files.filter((file) => !isProof(file));
  put(files.find(isProof), proofInput);
  put(others[0], trustInput);
  start();
});
// A browser may remember what was chosen before the page was loaded again.
start();
