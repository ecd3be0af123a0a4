/**
 * The printed version of the `Seal` component: what was verified and when, how to verify it again, and the proof as QR
 * codes.
 */
import { sha256 } from "@noble/hashes/sha2.js";
import { isListProof, type Proven, shorten, toHex, toQrText, toQrTexts } from "precinto";
import { type ReactElement, useEffect, useMemo } from "react";
import { createPortal } from "react-dom";
import { encode } from "uqr";
import { useFormat, useText } from "../text";
import { download } from "../ui/files";
import { Facts } from "../ui/layout";
import { Day, Hash, Time, useMembers } from "../ui/marks";
import css from "./proof.module.css";

/** Characters in the largest QR code (version 40, level L, alphanumeric mode). */
const MAX_QR_CHARACTERS = 4_296;
/**
 * The number of characters per code (QR version 30) when a proof is split across several codes. With two codes side by
 * side on A4, each small square (module) of a code is 0.5 mm wide.
 */
const SPLIT_QR_CHARACTERS = 2_520;
const MAX_CODES = 12;

const splitIntoQrTexts = (proof: Uint8Array): string[] =>
  toQrTexts(proof, toQrText(proof).length <= MAX_QR_CHARACTERS ? MAX_QR_CHARACTERS : SPLIT_QR_CHARACTERS);

/**
 * Returns the texts of the proof's QR codes. Uses the short form of the proof if that needs fewer codes. Returns no
 * texts if more than `MAX_CODES` are needed.
 */
function qrTextsOf(proof: Uint8Array): { texts: string[]; isShort: boolean } {
  const full = splitIntoQrTexts(proof);
  // `shorten` does not read the proof of a checked list.
  const short = isListProof(proof) ? full : splitIntoQrTexts(shorten(proof));
  if (short.length > MAX_CODES) return { texts: [], isShort: false };
  return short.length < full.length ? { texts: short, isShort: true } : { texts: full, isShort: false };
}

function QrCode({ text, label }: { text: string; label: string }): ReactElement {
  const { size, path } = useMemo(() => {
    // Use a fixed mask pattern. Trying all eight patterns is slow for a code of this size.
    const { data, size } = encode(text, { ecc: "L", border: 4, maskPattern: 0 });
    return { size, path: data.flatMap((row, y) => row.map((dark, x) => (dark ? `M${x} ${y}h1v1h-1z` : ""))).join("") };
  }, [text]);
  return (
    <figure>
      <figcaption>{label}</figcaption>
      <svg viewBox={`0 0 ${size} ${size}`} role="img" aria-label={label}>
        <path d={path} />
      </svg>
    </figure>
  );
}

export function QrCodes({ proof }: { proof: Uint8Array }): ReactElement {
  const t = useText("proof");
  const { texts, isShort } = useMemo(() => qrTextsOf(proof), [proof]);
  if (texts.length === 0) return <p>{t("qrTooLarge", { count: MAX_CODES })}</p>;
  return (
    <>
      {isShort && <p>{t("qrShort", { count: texts.length })}</p>}
      <div className={css.codes}>
        {texts.map((text, index) => (
          <QrCode key={index} text={text} label={t("qrNumber", { number: index + 1, count: texts.length })} />
        ))}
      </div>
    </>
  );
}

interface ExtractProps {
  bytes: Uint8Array<ArrayBuffer>;
  proven: Proven;
  /** The time at which this browser verified the proof. */
  verifiedAtMs: number;
  /** The file name under which the proof is downloaded. */
  file: string;
  /** A description of the facts that the proof covers. */
  covers?: string;
  /** A description of the parts of the page that the proof does not cover. */
  limits?: string;
  /** The point in time that the page describes. */
  effectiveMs?: number;
}

/** Adds two parts to the printed page: the verification details below the seal, and the proof at the end. */
export function Extract(props: ExtractProps): ReactElement {
  const { bytes, proven, verifiedAtMs, file, covers, limits, effectiveMs } = props;
  const t = useText("proof");
  const c = useText("common");
  const format = useFormat();
  const members = useMembers();
  const qrCount = useMemo(() => qrTextsOf(bytes).texts.length, [bytes]);
  useEffect(() => {
    if (qrCount > 0) return undefined;
    // The proof is too large for QR codes, so save its file when the page is printed. A later download would be a newer
    // proof, whose digest differs from the printed one.
    const save = (): void => download(file, bytes);
    addEventListener("beforeprint", save);
    return () => removeEventListener("beforeprint", save);
  }, [qrCount, file, bytes]);
  const time = format.time(Number(proven.timeMs));
  const page = document.querySelector("main");
  const instructions = (
    <section className={css.extract}>
      <h2>{t("howTo")}</h2>
      <p>{t("proofOf", { file, time })}</p>
      <ol>
        <li>{t("step.trust")}</li>
        <li>{qrCount > 0 ? t("step.scan", { count: qrCount }) : t("step.file")}</li>
        <li>{t("step.verify")}</li>
        <li>{t("step.compare")}</li>
      </ol>
      {qrCount > 0 ? (
        <QrCodes proof={bytes} />
      ) : (
        <Facts
          items={[
            [c("file"), file],
            [c("digest"), <Hash value={toHex(sha256(bytes))} showInFull />],
          ]}
        />
      )}
    </section>
  );
  return (
    <>
      {qrCount === 0 && <p className={css.remark}>{t("qrTooLarge", { count: MAX_CODES })}</p>}
      <div className={css.printed}>
        <Facts
          items={[
            [t("proven"), covers],
            [t("notProven"), `${limits ?? ""} ${t("printedLimits")}`],
            [t("about"), effectiveMs !== undefined && <Day at={effectiveMs} />],
            [t("checkedAt"), <Time at={verifiedAtMs} />],
            [t("provenAt"), time],
            [t("signers"), format.list(proven.signedBy.map((it) => members.name(it.member)))],
          ]}
        />
        {proven.epoch > 0n && <p>{t("recovered", { epoch: Number(proven.epoch) })}</p>}
      </div>
      {page && createPortal(instructions, page)}
    </>
  );
}
