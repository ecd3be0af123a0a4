/** Small display components that all pages share: statuses, verdicts, members, hashes and times. */
import type { ReactElement, ReactNode } from "react";
import { Link } from "wouter";
import type { CachedResult, Schemas } from "../api/client";
import { useCutOff } from "../api/live";
import { useSession } from "../api/session";
import { useFormat, useText } from "../text";
import { announce } from "./feedback";
import css from "./ui.module.css";

/** The colour and icon of any status: a tick, a pause sign, a cross, a circle or a question mark, in this order. */
export type Tone = "valid" | "suspended" | "ended" | "neutral" | "open";

/** The SVG path of the icon for each tone, so that a status does not depend on colour alone. */
const SHAPES: Record<Tone, string> = {
  valid: "M1 6.5l3.5 3.5L11 2",
  suspended: "M3.5 1v10M8.5 1v10",
  ended: "M1.5 1.5l9 9m0-9l-9 9",
  open: "M3 4a3 3 0 116 0c0 2-3 2-3 4m0 1.5V12",
  neutral: "M6 1.5a4.5 4.5 0 100 9 4.5 4.5 0 000-9z",
};

const Shape = ({ tone }: { tone: Tone }): ReactElement => (
  <svg viewBox="0 0 12 12" aria-hidden>
    <path d={SHAPES[tone]} />
  </svg>
);

export function Status({ tone, children }: { tone: Tone; children: ReactNode }): ReactElement {
  return (
    <span className={css.status} data-tone={tone}>
      <Shape tone={tone} />
      {children}
    </span>
  );
}

interface VerdictProps {
  tone: Tone;
  children: ReactNode;
  /** A second sentence, in the normal text colour. */
  detail?: ReactNode;
  /**
   * The cached result that the verdict is based on. Pass it if the page never refetches that result. If the result was
   * read while the node was cut off, the verdict then stays marked as unconfirmed after the outage.
   */
  cachedResult?: CachedResult;
}

/** The main conclusion of a page, as one sentence. */
export function Verdict({ tone, children, detail, cachedResult }: VerdictProps): ReactElement {
  const c = useText("common");
  const format = useFormat();
  const currentCutOffSince = useCutOff();
  const since = cachedResult?.cutOffSince ?? currentCutOffSince;
  return (
    <p className={css.verdict} data-tone={tone} role="status">
      <span>
        <Shape tone={tone} />
        {children}
      </span>{" "}
      {detail}
      {since !== undefined && (
        <small className={css.unconfirmed}>{c("unconfirmed", { since: format.time(since) })}</small>
      )}
    </p>
  );
}

export interface Members {
  /** A current or former member. */
  find: (id: string) => Schemas["MemberAnswer"] | undefined;
  /** The member's country, or its official name if another member has the same country. A former member is marked. */
  name: (id: string) => string;
  /** Says when a former member left; undefined for other members. */
  departureText: (id: string) => string | undefined;
  /** The member's colour in tags and charts. */
  colour: (id: string) => string;
  /** The current members, as the options of a `Select`. */
  options: [id: string, name: string][];
  /** The current and former members, as the options of a filter. */
  filterOptions: [id: string, name: string][];
}

export function useMembers(): Members {
  const { members, formerMembers } = useSession();
  const format = useFormat();
  const c = useText("common");
  const allMembers = [...members, ...formerMembers];
  const find: Members["find"] = (id) => allMembers.find((it) => it.id === id);
  const name = (id: string): string => {
    const member = find(id);
    if (!member) return id;
    const comparedMembers = members.includes(member) ? members : allMembers;
    const sharesCountry = comparedMembers.some((it) => it.id !== id && it.country === member.country);
    const text = sharesCountry ? member.name : format.country(member.country);
    return members.includes(member) ? text : `${text} (${c("formerMember")})`;
  };
  return {
    find,
    name,
    departureText(id) {
      const member = formerMembers.find((it) => it.id === id);
      return member && c("leftNetwork", { day: format.day(member.removed_ms) });
    },
    colour: (id) =>
      `var(--member-${
        Math.max(
          0,
          allMembers.findIndex((it) => it.id === id),
        ) % 8
      })`,
    options: members.map(({ id }) => [id, name(id)]),
    filterOptions: allMembers.map(({ id }) => [id, name(id)]),
  };
}

export function Member({ id }: { id: string }): ReactElement {
  const { find, name, colour } = useMembers();
  const member = find(id);
  return (
    <span className={css.member}>
      {member && (
        <abbr title={member.name} style={{ color: colour(id) }} aria-hidden>
          {member.country}
        </abbr>
      )}
      {name(id)}
    </span>
  );
}

/** The issuer of an authorization or document. For a former member, also shows the day on which it left the network. */
export function Issuer({ id }: { id: string }): ReactElement {
  const departureText = useMembers().departureText(id);
  return (
    <>
      <Member id={id} />
      {departureText && (
        <div>
          <small>{departureText}</small>
        </div>
      )}
    </>
  );
}

/** An id or digest, with a button that copies the full value. The text is shortened unless `showInFull` is set. */
export function Hash({
  value,
  href,
  showInFull,
}: {
  value: string;
  href?: string;
  showInFull?: boolean;
}): ReactElement {
  const c = useText("common");
  const text = (
    <code title={value}>{showInFull || value.length <= 16 ? value : `${value.slice(0, 8)}…${value.slice(-4)}`}</code>
  );
  async function copy(): Promise<void> {
    try {
      await navigator.clipboard.writeText(value);
      announce(c("copied"));
    } catch {
      // Browsers offer the clipboard only over TLS or on loopback.
      prompt(c("copyByHand"), value);
    }
  }
  return (
    <span className={showInFull ? undefined : css.nowrap} style={showInFull ? { overflowWrap: "anywhere" } : undefined}>
      {href ? <Link href={href}>{text}</Link> : text}
      <button type="button" className={css.copy} aria-label={c("copy")} onClick={copy}>
        <svg viewBox="0 0 16 16" aria-hidden>
          <path d="M5.5 5.5h8v8h-8zM10.5 3.5v-1h-8v8h1" />
        </svg>
      </button>
    </span>
  );
}

export const TransactionId = ({ id }: { id: string }): ReactElement => (
  <Hash value={id} href={`/ledger/transactions/${id}`} />
);

export function Time({ at }: { at: number | string }): ReactElement {
  return <time className={css.nowrap}>{useFormat().time(at)}</time>;
}

/** The time of an entry on the ledger, as a link to its transaction. */
export const Recorded = (entry: { recorded_ms: number; transaction: string }): ReactElement => (
  <Link href={`/ledger/transactions/${entry.transaction}`}>
    <Time at={entry.recorded_ms} />
  </Link>
);

export function Day({ at }: { at: number | string }): ReactElement {
  return <time className={css.nowrap}>{useFormat().day(at)}</time>;
}

/** Takes the place of a field that its owner does not share. */
export function Withheld(): ReactElement {
  return <span className={css.withheld}>{useText("common")("withheld")}</span>;
}
