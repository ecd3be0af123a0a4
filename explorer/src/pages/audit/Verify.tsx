/**
 * The page that verifies a proof, an exported record or the text of scanned QR codes. The user can also choose a trust
 * file, in place of the pinned one that this browser has stored.
 */
import { useQuery } from "@tanstack/react-query";
import { checkFile, newestSigners, readTrust, Refused, toHex, type Trust } from "precinto";
import { type ReactElement, useEffect, useId, useMemo, useRef, useState } from "react";
import { baseUrl } from "../../api/client";
import { useSession } from "../../api/session";
import { pinnedTrust, useTrust } from "../../proof/trust";
import { DownloadTrust, useFingerprints } from "../../proof/TrustFile";
import { useFormat, useText } from "../../text";
import { Loaded, Note, Progress } from "../../ui/feedback";
import { Button, TextArea } from "../../ui/fields";
import { Form } from "../../ui/forms";
import { Actions, Columns, Facts, Stack } from "../../ui/layout";
import { useMembers } from "../../ui/marks";
import { useDraft } from "../../ui/state";
import css from "./audit.module.css";
import { Description, useWords } from "./Description";

/** The read limit for a trust file. A larger file is truncated, and is therefore refused. */
const MAX_TRUST_BYTES = 8_000_000;

/** A chosen file. A query key cannot compare `File` objects, so each choice gets a serial number. */
interface Choice {
  file: File;
  serial: number;
}
let lastSerial = 0;
const newChoice = (file: File): Choice => ({ file, serial: ++lastSerial });

async function readChosenTrust(file: File): Promise<Trust | Refused> {
  try {
    const trust = readTrust(new Uint8Array(await file.slice(0, MAX_TRUST_BYTES).arrayBuffer()));
    // This call verifies the seals in the trust file, and throws if a seal is invalid. Its result is not needed.
    newestSigners(trust);
    return trust;
  } catch (error) {
    if (error instanceof Refused) return error;
    throw error;
  }
}

/** Returns a comparison key for the fields of a trust file that determine which signatures are accepted. */
const signersComparisonKey = ({ channel, signers, members }: Trust): string =>
  [
    toHex(channel),
    members,
    signers.attestMembers,
    signers.signers.map((it) => [it.node, it.member, toHex(it.key)]),
  ].join("|");

const sealsComparisonKey = ({ seals = [] }: Trust): string =>
  seals.map((it) => `${toHex(it.seal)},${it.height},${it.timeMs};`).join("");

/**
 * Whether a trust file is consistent with the pinned one. `trust` may be older than `pinned`, so it may lack the
 * contracts and seals that were added since.
 */
const matchesPinned = (trust: Trust, pinned: Trust): boolean =>
  signersComparisonKey(trust) === signersComparisonKey(pinned) &&
  [...trust.contracts].every(([name, id]) => pinned.contracts.get(name) === id) &&
  sealsComparisonKey(pinned).startsWith(sealsComparisonKey(trust));

export function Verify(): ReactElement {
  const t = useText("audit");
  const proofText = useText("proof");
  const format = useFormat();
  const members = useMembers();
  const [proof, setProof] = useState<Choice>();
  const [trustFile, setTrustFile] = useState<Choice>();
  const draft = useDraft("scanned", { text: "" });
  const pinned = useTrust();
  const { hasAnyRole } = useSession();
  const chosenTrust = useQuery({
    queryKey: ["chosen-trust", trustFile?.serial],
    queryFn: () => (trustFile ? readChosenTrust(trustFile.file) : null),
    gcTime: 0,
  });
  const trustOrRefusal = trustFile ? chosenTrust.data : pinned.data?.trust;
  const trust = trustOrRefusal instanceof Refused || !trustOrRefusal ? undefined : trustOrRefusal;
  const differsFromPinned = trust && (!pinned.data || !matchesPinned(trust, pinned.data.trust));
  const signers = useMemo(() => [...new Set(trust && newestSigners(trust).signers.map((it) => it.member))], [trust]);
  const fingerprints = useFingerprints(trust);
  const sidebar = (
    <>
      <Facts
        items={[
          [t("trust"), trustFile?.file.name ?? t("pinned")],
          [t("signers"), format.list(signers.map(members.name))],
          ...fingerprints,
        ]}
      />
      {trust && !trustFile && (
        <Actions>
          <DownloadTrust />
        </Actions>
      )}
      {hasAnyRole("auditor") && (
        <a href={`${baseUrl}/v1/ledger/genesis`} download="genesis.cbor">
          {proofText("downloadGenesis")}
        </a>
      )}
      {trustFile && (
        <Button kind="link" onClick={() => setTrustFile(undefined)}>
          {t("usePinned")}
        </Button>
      )}
      <DropZone label={t("otherTrust")} hint={t("otherTrustHint")} onFile={(file) => setTrustFile(newChoice(file))} />
      <a href="/verify.html" download>
        {proofText("downloadVerifier")}
      </a>
    </>
  );
  return (
    <Columns margin={sidebar}>
      {differsFromPinned && <Note tone="suspended">{t("foreign")}</Note>}
      {proof && trust && (
        <Check
          key={`${proof.serial}-${trustFile?.serial}`}
          file={proof.file}
          trust={trust}
          isPinned={!trustFile}
          onClose={() => setProof(undefined)}
        />
      )}
      <Stack>
        <DropZone label={t("file")} hint={t("fileHint")} onFile={(file) => setProof(newChoice(file))} />
        <details className={css.paste}>
          <summary>{t("paste")}</summary>
          <Form
            submit={t("verifyText")}
            onSubmit={async () => setProof(newChoice(new File([draft.value.text], t("scanned"))))}
          >
            <TextArea label={t("scanned")} hint={t("scannedHint")} rows={3} required {...draft.bind("text")} />
          </Form>
        </details>
        <Loaded<unknown> query={trustFile ? chosenTrust : pinned}>{() => null}</Loaded>
        {trustOrRefusal instanceof Refused && (
          <Note tone="ended">
            <p role="alert">{proofText("refused.trust")}</p>
            <p lang="en">
              <small>{trustOrRefusal.message}</small>
            </p>
          </Note>
        )}
      </Stack>
    </Columns>
  );
}

/**
 * Verifies one file against one trust file. The result takes the focus, so that it scrolls into view and screen readers
 * announce it.
 */
function Check(props: { file: File; trust: Trust; isPinned: boolean; onClose: () => void }): ReactElement {
  const { file, trust, isPinned, onClose } = props;
  const words = useWords();
  const [progress, setProgress] = useState<{ done: number; total: number }>();
  const onProgress = (done: number, total: number): void => setProgress({ done, total });
  const query = useQuery({
    queryKey: ["check", useId()],
    // Load the pinned trust file again, because the signers may have changed since the page was opened.
    queryFn: async ({ signal }) =>
      checkFile(file, isPinned ? (await pinnedTrust()).trust : trust, { onProgress, signal }),
    structuralSharing: false,
    gcTime: 0,
  });
  const frame = useRef<HTMLDivElement>(null);
  useEffect(() => frame.current?.focus(), []);
  return (
    <div ref={frame} className={css.result} tabIndex={-1}>
      {query.isPending && progress ? (
        <Progress label={words.t("progress")} {...progress} />
      ) : (
        <Loaded query={query}>{(checked) => <Description name={file.name} {...{ checked, trust, onClose }} />}</Loaded>
      )}
    </div>
  );
}

/** A place to drop a file, with a button for choosing one. */
function DropZone({
  label,
  hint,
  onFile,
}: {
  label: string;
  hint: string;
  onFile: (file: File) => void;
}): ReactElement {
  const t = useText("audit");
  const id = useId();
  const input = useRef<HTMLInputElement>(null);
  const [isDragOver, setDragOver] = useState(false);
  const acceptFiles = (files: FileList | null): void => void (files?.[0] && onFile(files[0]));
  return (
    <div
      className={css.drop}
      role="group"
      aria-labelledby={id}
      data-over={isDragOver || undefined}
      onDragOver={(event) => {
        event.preventDefault();
        setDragOver(true);
      }}
      onDragLeave={() => setDragOver(false)}
      onDrop={(event) => {
        event.preventDefault();
        setDragOver(false);
        acceptFiles(event.dataTransfer.files);
      }}
    >
      <strong id={id}>{label}</strong>
      <small>{hint}</small>
      <Button onClick={() => input.current?.click()}>{t("chooseFile")}</Button>
      <input
        ref={input}
        type="file"
        hidden
        onChange={({ target }) => {
          acceptFiles(target.files);
          // Clear the input. Otherwise, choosing the same file again after editing it would fire no change event.
          target.value = "";
        }}
      />
    </div>
  );
}
