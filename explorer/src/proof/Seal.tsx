/** The seal: fetches the proof of what a page shows, verifies it in the browser, and offers it for download. */
import { type QueryKey, useMutation, useQuery } from "@tanstack/react-query";
import { isListProof, type Proven, type ProvenList, Refused, type Trust, verify, verifyList } from "precinto";
import { type ReactElement, type ReactNode, type Ref, useState } from "react";
import { ApiError } from "../api/client";
import { useSession } from "../api/session";
import { useFormat, useText } from "../text";
import { ErrorNote, Note } from "../ui/feedback";
import { Button } from "../ui/fields";
import { download } from "../ui/files";
import { Dialog } from "../ui/forms";
import { Actions, Facts, TechnicalDetails } from "../ui/layout";
import { Member } from "../ui/marks";
import { Extract, QrCodes } from "./Extract";
import css from "./proof.module.css";
import { Ring } from "./Ring";
import { forgetTrust, pinnedTrust, useTrust } from "./trust";
import { DownloadTrust, useFingerprints } from "./TrustFile";

/**
 * The delay between attempts to fetch a proof. Members sign a new block within a second or two. Until they have signed,
 * a proof may lack some signatures, or describe an older state than the page.
 */
const RETRY_DELAY_MS = 1_000;
const MAX_ATTEMPTS = 6;

/** Thrown if the proof is genuine, but does not match the page's content. */
class ProofMismatch extends Error {}

interface VerifiedProof {
  bytes: Uint8Array<ArrayBuffer>;
  proven: Proven;
}

/** Verifies a proof, or the proof of a checked list that has exactly one row. */
async function verifyProof(bytes: Uint8Array, trust: Trust): Promise<{ proven: Proven; list?: ProvenList }> {
  if (!isListProof(bytes)) return { proven: verify(bytes, trust) };
  const parts: Proven[] = [];
  const list = await verifyList(bytes, trust, { onPart: (it) => parts.push(it) });
  if (!parts[0] || list.rows.length !== 1) throw new ProofMismatch();
  return { proven: parts[0], list };
}

interface SealProps {
  /** The button that opens the seal's dialog. */
  ref?: Ref<HTMLButtonElement>;
  /** The answer that the proof gives, which leads the dialog. */
  answer?: ReactNode;
  /** A text that the user must see before downloading or printing the proof. */
  warning?: string;
  /** Identifies the subject and its version, so that a change fetches a new proof. */
  queryKey: QueryKey;
  load: () => Promise<unknown>;
  /**
   * Loads a proof that also includes the operator's name. Only the download uses this proof: reading the name is
   * reported to the issuing member, and the name would enlarge the QR codes.
   */
  loadWithOperatorName?: () => Promise<unknown>;
  /** Whether the proof concerns the page's subject and agrees with the page. */
  matchesPage: (proven: Proven, list?: ProvenList) => boolean;
  /** Name of the file, without its extension. */
  name: string;
  /** A text that says which parts of the page the proof does not cover. */
  limits?: string;
  /** Texts for a proof that discloses fields of the record: what it does not cover, and how to use it. */
  disclosure?: { limits: string; usage: ReactNode };
  /** A description of the facts that the proof covers, for the printed page. */
  covers?: string;
  /** The point in time that the page describes. Set by pages on which the user can choose that time. */
  effectiveMs?: number;
}

/** Shows whether the page's proof is verified. `load` must return the proof as an `ArrayBuffer`. */
export function Seal(props: SealProps): ReactElement {
  const { queryKey, load, loadWithOperatorName, matchesPage, name, covers, effectiveMs } = props;
  const t = useText("proof");
  const c = useText("common");
  const format = useFormat();
  const { members } = useSession();
  const [isDialogOpen, setDialogOpen] = useState(false);
  // The trust file against which this browser verifies proofs.
  const pinned = useTrust().data;
  const fingerprints = useFingerprints(pinned?.trust);
  async function loadAndVerify(loadProof: SealProps["load"]): Promise<VerifiedProof> {
    const bytes = new Uint8Array((await loadProof()) as ArrayBuffer);
    const { proven, list } = await verifyProof(bytes, (await pinnedTrust()).trust);
    // A proof from signers who have since been replaced says nothing about the current state.
    if (proven.signersReplaced || !matchesPage(proven, list)) throw new ProofMismatch();
    return { bytes, proven };
  }
  const query = useQuery<VerifiedProof>({
    queryKey: ["proof", ...queryKey],
    gcTime: 0,
    retryDelay: RETRY_DELAY_MS,
    retry: (count, error) =>
      count < MAX_ATTEMPTS && (error instanceof ProofMismatch || (error instanceof ApiError && error.retryable)),
    refetchInterval: ({ state }) =>
      state.data &&
      state.data.proven.signedBy.length < members.length &&
      state.dataUpdateCount + state.errorUpdateCount < MAX_ATTEMPTS
        ? RETRY_DELAY_MS
        : false,
    queryFn: () => loadAndVerify(load),
  });
  const { error } = query;
  const data = error ? undefined : query.data;
  const disclosure = data?.proven.disclosed ? props.disclosure : undefined;
  const limits = disclosure?.limits ?? props.limits;
  const file = `${name}.precinto`;
  const save = useMutation({
    mutationFn: async (shownProof: VerifiedProof) =>
      download(file, (loadWithOperatorName ? await loadAndVerify(loadWithOperatorName) : shownProof).bytes),
  });
  const warning = data && props.warning && <Note tone="suspended">{props.warning}</Note>;
  const hasSigned = members.map(({ id }) => data?.proven.signedBy.some((it) => it.member === id) ?? false);
  const summary = data
    ? t("signed", { count: data.proven.signedBy.length, total: members.length })
    : t(error ? "notVerified" : "verifying");
  return (
    <>
      <div>
        <button
          ref={props.ref}
          className={css.seal}
          // The seal is never green, because green would suggest that the answer is yes.
          data-tone={data ? "open" : error ? "ended" : "neutral"}
          data-loading={query.isPending || undefined}
          aria-haspopup="dialog"
          onClick={() => setDialogOpen(true)}
        >
          <Ring arcs={hasSigned} size={56} />
          <span>
            <strong>{summary}</strong>
            {!query.isPending && <small>{t(data ? "verified" : "why")}</small>}
          </span>
        </button>
        {data && <Extract {...data} {...{ covers, limits, effectiveMs, file }} verifiedAtMs={query.dataUpdatedAt} />}
        {isDialogOpen && (
          <Dialog title={data ? t("proof") : `${t("proof")}: ${summary}`} onClose={() => setDialogOpen(false)}>
            {error && <VerificationError error={error} retry={query.refetch} />}
            {data && props.answer}
            {warning}
            {data && save.error && <VerificationError error={save.error} retry={() => save.mutate(data)} />}
            <Actions>
              {data && (
                <Button kind="primary" disabled={save.isPending} onClick={() => save.mutate(data)}>
                  {c("downloadProof")}
                </Button>
              )}
              <Button onClick={() => setDialogOpen(false)}>{c("close")}</Button>
            </Actions>
            {data && (
              <>
                <p>
                  <b>{summary}.</b> {t("checks", { time: format.time(Number(data.proven.timeMs)) })}
                </p>
                {data.proven.epoch > 0n && <Note>{t("recovered", { epoch: Number(data.proven.epoch) })}</Note>}
                <ul>
                  {members.map(({ id }, index) => (
                    <li key={id}>
                      <Member id={id} />: {t(hasSigned[index] ? "signature" : "noSignature")}
                    </li>
                  ))}
                </ul>
              </>
            )}
            <Facts items={[[t("notProven"), data && `${limits ?? ""} ${t("limits")}`]]} />
            {disclosure && <p>{disclosure.usage}</p>}
            {pinned && <TechnicalDetails items={fingerprints} />}
            {data && (
              <details>
                <summary>{t("qr")}</summary>
                <QrCodes proof={data.bytes} />
              </details>
            )}
            <Actions>
              {pinned && <DownloadTrust />}
              <a href="/verify.html" download>
                {t("downloadVerifier")}
              </a>
            </Actions>
          </Dialog>
        )}
      </div>
      {warning && <div className={css.remark}>{warning}</div>}
      {data && limits && (
        <p className={css.remark}>
          <strong>{t("uncovered")}</strong> {limits}
        </p>
      )}
      {disclosure && <p>{disclosure.usage}</p>}
    </>
  );
}

function VerificationError({ error, retry }: { error: Error; retry: () => unknown }): ReactElement {
  const t = useText("proof");
  if (error instanceof ProofMismatch) return <Note tone="ended">{t("mismatch")}</Note>;
  if (!(error instanceof Refused)) return <ErrorNote error={error} retry={() => retry()} />;
  return (
    <Note tone="ended">
      <p>{t(`refused.${error.reason}`)}</p>
      <p lang="en">
        <small>{error.message}</small>
      </p>
      {["other-network", "outdated"].includes(error.reason) && (
        <Button kind="link" onClick={forgetTrust}>
          {t("trustNew")}
        </Button>
      )}
    </Note>
  );
}
