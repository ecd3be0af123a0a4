/** Pieces of the ledger's pages that other sections show too. */
import { useMutation } from "@tanstack/react-query";
import type { ReactElement } from "react";
import { Link } from "wouter";
import type { Schemas } from "../api/client";
import { type Session, useSession } from "../api/session";
import { recordPath } from "../records/paths";
import { type Key, useFormat, useText } from "../text";
import { ErrorNote } from "../ui/feedback";
import { Button } from "../ui/fields";
import { download } from "../ui/files";
import { Member, Status, useMembers } from "../ui/marks";
import { proposalPath } from "./governance";
import { operatorPath } from "./operators";

export type ListedTransaction = Schemas["ListedTransaction"];
type Call = { contract: string; method: string };

/**
 * Returns a function that describes a contract call, such as "suspends an authorization". The caller puts the member's
 * name in front.
 */
export function useCallText(): (call: Call) => string {
  const t = useText("methods");
  return ({ contract, method }) => {
    const key = `${contract}/${method}`;
    return t.has(key) ? t(key as Key<"methods">) : t("unknownMethod", { contract, method });
  };
}

/** The item that a transaction affects, such as an authorization or a record. */
type Subject = NonNullable<ListedTransaction["subject"]>;

/** Returns the page of a transaction's subject, if the account may open one. */
function subjectPath(session: Session, { kind, id, member, number, type }: Subject): string | undefined {
  if (member && number) return operatorPath({ member, number });
  if (member && type) return recordPath(session, { type, member, id });
  const paths: Record<string, string> = {
    arrangement: "/operators/arrangements",
    agreement: `/sharing/agreements/${encodeURIComponent(id)}`,
    table: `/tables/${encodeURIComponent(member ?? "common")}/${encodeURIComponent(id)}`,
    document: `/documents/${id}`,
    proposal: proposalPath(Number(id)),
  };
  return paths[kind];
}

/** Whether a transaction's subject has no name or number, and is identified only by a hash. */
const isUnnamed = ({ kind, name, number }: Subject): boolean =>
  (kind === "record" || kind === "document") && !name && !number;

/** Marks the position of the subject's name in a translated sentence, so that the sentence can be split there. */
const SUBJECT_PLACEHOLDER = "\uFFFC";

/**
 * Returns a function that describes a transaction in three parts: the text before the subject's name, the name, and the
 * text after it.
 */
function useSentenceParts(): (transaction: ListedTransaction) => [before: string, subject: string, after: string] {
  const t = useText("subjects");
  const callText = useCallText();
  return (transaction) => {
    if (!transaction.subject) return [callText(transaction), "", ""];
    const { id, number, name } = transaction.subject;
    const call = `${transaction.contract}/${transaction.method}`;
    const key = t.has(call) ? (call as Key<"subjects">) : "other";
    const [before = "", after = ""] = t(key, { predicate: callText(transaction), subject: SUBJECT_PLACEHOLDER }).split(
      SUBJECT_PLACEHOLDER,
    );
    return [before, name ?? number ?? (isUnnamed(transaction.subject) ? `${id.slice(0, 8)}…` : id), after];
  };
}

/** Returns a function that describes a transaction in a sentence, such as "Uruguay suspends Lanas del Este S.A." */
export function useSentence(): (transaction: ListedTransaction) => string {
  const members = useMembers();
  const parts = useSentenceParts();
  return (transaction) => `${members.name(transaction.member)} ${parts(transaction).join("")}`;
}

/**
 * Describes a transaction in a sentence. The verb links to the transaction, and the name of the affected item links to
 * that item's page.
 */
export function Sentence({ transaction }: { transaction: ListedTransaction }): ReactElement {
  const [before, subject, after] = useSentenceParts()(transaction);
  const session = useSession();
  const href = transaction.subject && subjectPath(session, transaction.subject);
  const [, verb = "", gap] = /^(.*?)([\s(]*)$/s.exec(before) ?? [];
  const text = <b dir="auto">{subject}</b>;
  return (
    <>
      <Member id={transaction.member} /> <Link href={`/ledger/transactions/${transaction.id}`}>{verb}</Link>
      {gap}
      {href ? <Link href={href}>{text}</Link> : subject && text}
      {after}
    </>
  );
}

export function Outcome({ status }: { status: string }): ReactElement {
  return <Status tone={status === "committed" ? "valid" : "ended"}>{useText("ledger").code("status", status)}</Status>;
}

export function BlockLink({ height }: { height: number }): ReactElement {
  return <Link href={`/ledger/blocks/${height}`}>{useFormat().number(height)}</Link>;
}

/**
 * A button that fetches a file and saves it. A plain link is not used, because the browser would save an error response
 * as if it were the file.
 */
export function Download(props: { label: string; name: string; load: () => Promise<unknown> }): ReactElement {
  const { mutate, error, isPending } = useMutation({
    mutationFn: async () => download(props.name, (await props.load()) as ArrayBuffer),
  });
  return (
    <div>
      <Button kind="link" aria-disabled={isPending} onClick={() => isPending || mutate()}>
        {props.label}
      </Button>
      {error && <ErrorNote error={error} />}
    </div>
  );
}

/**
 * Converts a day from a filter to the start of that day, as Unix time in milliseconds; undefined if the day is missing
 * or invalid.
 */
export function startOfDayMs(day: string | undefined): number | undefined {
  const time = Date.parse(day ?? "");
  return time >= 0 ? time : undefined;
}

/** Returns a function that translates an endorsement policy for display. Terms without a translation stay unchanged. */
export function usePolicy(): (policy: string) => string {
  const t = useText("ledger");
  const c = useText("common");
  return (policy) =>
    // In a policy, `owner` means the member to which the transaction's author belongs.
    policy === "owner"
      ? t("anyKey")
      : policy.replace(
          /owner\.(\w+)|(\d+) of others(?!\S)|(?<= )(?:or|and)(?= )/g,
          (word, role?: string, count?: string) => {
            if (role) return c.code("accountRole", role);
            return count ? t("others", { count: Number(count) }) : t(word === "or" ? "or" : "and");
          },
        );
}
