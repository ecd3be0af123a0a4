/** What a file proves, by whom, as of when, and what it does not; or why it is refused. */
import {
  BrokenScan,
  type Exported,
  listedVersions,
  NeedsSeals,
  type Proven,
  type RecordType,
  type RecordVersion,
  type Refused,
  type Scalar,
  type Trust,
} from "precinto";
import type { ReactElement, ReactNode } from "react";
import { Ring } from "../../proof/Ring";
import { Differences, Fields } from "../../records/Fields";
import { useFormat, useText } from "../../text";
import { Note } from "../../ui/feedback";
import { Facts, Section, Stack } from "../../ui/layout";
import { Hash, Member, Time, useMembers, Verdict } from "../../ui/marks";
import css from "./audit.module.css";
import { Decisions } from "./Benefits";
import { type Checked, MAX_MEGABYTES } from "./check";
import { CheckedList } from "./CheckedList";
import { Claim } from "./Claims";

export function Result({ name, checked, trust }: { name: string; checked: Checked; trust: Trust }): ReactElement {
  const t = useText("audit");
  const file = <small className={css.value}>{name}</small>;
  if (checked.kind === "verified") return <Genuine {...checked} trust={trust} file={file} />;
  if (checked.kind === "list") {
    return (
      <>
        <Signatures of={checked.list} file={file} verdict={t("list.genuine")} isResult={false} />
        <CheckedList list={checked.list} />
        <Limits timeMs={checked.list.timeMs} more={t.options("list.limit").map(([, text]) => text)} />
      </>
    );
  }
  return (
    <Stack>
      {file}
      {checked.kind === "altered" && (
        <>
          <Verdict tone="ended" then={t("alteredFields", { count: checked.differences.length })}>
            {t("altered")}
          </Verdict>
          <p>{t("advice")}</p>
          <Differences of={checked.differences} />
        </>
      )}
      {checked.kind === "refused" && <Refusal error={checked.error} />}
      {(checked.kind === "large" || checked.kind === "unsupported") && (
        <>
          <Verdict tone="suspended">{t("unchecked")}</Verdict>
          <p>{t(`unchecked.${checked.kind}`, { size: MAX_MEGABYTES })}</p>
        </>
      )}
    </Stack>
  );
}

function Refusal({ error }: { error: Refused }): ReactElement {
  const [t, p] = [useText("audit"), useText("proof")];
  // In these two cases the proof may be genuine.
  const lacks = error instanceof NeedsSeals ? "needs-seals" : error instanceof BrokenScan && "scan";
  const reason = lacks || error.reason;
  return (
    <>
      <Verdict tone="ended" then={!lacks && t("provesNothing")}>
        {lacks ? `${p("notVerified")}.` : t("refused")}
      </Verdict>
      <Note tone="ended">
        <p>
          {reason === "other-network" ? t("otherNetwork") : `${p(`refused.${reason}`)} ${lacks ? "" : t("advice")}`}
        </p>
        <p lang="en" className={css.value}>
          <small>{error.message}</small>
        </p>
      </Note>
    </>
  );
}

interface SignaturesProps {
  of: Omit<Proven, "claims" | "disclosed">;
  file: ReactNode;
  verdict: string;
  /** Whether genuineness is the result. In a proof of a benefit or a list, only eligibility is green. */
  isResult: boolean;
}

function Signatures({ of: proven, file, verdict, isResult }: SignaturesProps): ReactElement {
  const [t, p, format, members] = [useText("audit"), useText("proof"), useFormat(), useMembers()];
  const signers = proven.signedBy.map((it) => it.member);
  const all = [...new Set(proven.signers.signers.map((it) => it.member))];
  const time = format.time(Number(proven.timeMs));
  // A proof that needs a warning is not green.
  const tone = !isResult || proven.signersReplaced || proven.removals.size > 0 ? "neutral" : "valid";
  return (
    <>
      <div className={css.signed} data-tone={tone}>
        <Ring arcs={all.map((it) => signers.includes(it))} size={56} />
        <div>
          {file}
          <Verdict tone={tone}>{verdict}</Verdict>
          <p>{t("signedBy", { members: format.list(signers.map(members.name)), time })}</p>
        </div>
      </div>
      {proven.epoch > 0n && <Note>{p("recovered", { epoch: Number(proven.epoch) })}</Note>}
      {proven.signersReplaced && (
        <Note tone="suspended">
          {t("signersReplaced", { time: format.time(Number(proven.signersReplaced.timeMs)) })}
        </Note>
      )}
      {[...proven.removals].map(([id, removal]) => (
        <Note key={id} tone="ended">
          {removal === "unproven"
            ? t("memberUnproven", { member: members.name(id) })
            : t("memberLeft", { member: members.name(id), time: format.time(Number(removal)) })}
        </Note>
      ))}
    </>
  );
}

function Limits({ timeMs, more }: { timeMs: bigint; more: string[] }): ReactElement {
  const [t, format] = [useText("audit"), useFormat()];
  const texts = [t("limit.later", { time: format.time(Number(timeMs)) }), t("limit.true"), ...more];
  return (
    <Section title={t("limits")}>
      <ul>
        {texts.map((it) => (
          <li key={it}>{it}</li>
        ))}
      </ul>
    </Section>
  );
}

function Genuine(props: { proven: Proven; exported?: Exported; trust: Trust; file: ReactNode }): ReactElement {
  const { proven, exported, trust } = props;
  const { claims, disclosed } = proven;
  const t = useText("audit");
  const ofBenefit = claims.some((it) => it.kind === "listing" && it.arrangement);
  const content =
    exported ??
    (disclosed && {
      type: disclosed.disclosure.recordType,
      version: disclosed.version,
      fields: disclosed.disclosure.fields,
    });
  return (
    <>
      <Signatures of={proven} file={props.file} verdict={t("genuine")} isResult={!ofBenefit} />
      {ofBenefit && <Decisions proven={proven} />}
      {content && (
        <Content {...content} whole={Boolean(exported)} listed={listedVersions(proven, content.type, trust)} />
      )}
      {claims.length === 0 && <p>{t("onlyLedger")}</p>}
      {claims.map((claim, at) => (
        <Claim key={at} claim={claim} timeMs={proven.timeMs} trust={trust} ofBenefit={ofBenefit} />
      ))}
      <Limits
        timeMs={proven.timeMs}
        more={claims.some((it) => it.kind === "listing" && it.authorizations) ? [t("limit.tag")] : []}
      />
    </>
  );
}

interface ContentProps {
  type: RecordType;
  version: RecordVersion;
  fields: Map<string, Scalar>;
  /** Whether these are all the fields of the record. */
  whole: boolean;
  /** All versions that the proof lists for this type of record. */
  listed: RecordVersion[];
}

function Content({ type, version, fields, whole, listed }: ContentProps): ReactElement {
  const [t, c, words] = [useText("audit"), useText("common"), useText("ledger")];
  const newest = listed.findLast((it) => it.member === version.member && it.id === version.id) ?? version;
  const corrected = String(newest.commitment) !== String(version.commitment);
  return (
    <Section title={words.code("record", type)}>
      {(newest.withdrawn || corrected) && (
        <Note tone="ended">{t(newest.withdrawn ? "withdrawnRecord" : "superseded")}</Note>
      )}
      <p>{t(whole ? "wholeRecord" : "someFields", { version: version.number })}</p>
      <Facts
        items={[
          [c("administration"), <Member id={version.member} />],
          [c("recorded"), <Time at={Number(version.recordedMs)} />],
          [c("record"), <Hash value={version.id} />],
        ]}
      />
      <Fields of={fields} />
    </Section>
  );
}
