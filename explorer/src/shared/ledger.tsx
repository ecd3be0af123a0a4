/** Pieces of the ledger's pages that other sections show too. */
import { useMutation } from "@tanstack/react-query";
import type { ReactElement } from "react";
import { Link } from "wouter";
import type { Schemas } from "../api/client";
import { type Key, useFormat, useText } from "../text";
import { ErrorNote } from "../ui/feedback";
import { Button } from "../ui/fields";
import { download } from "../ui/files";
import { Member, Status } from "../ui/marks";

export type Listed = Schemas["ListedTransaction"];
type Call = { contract: string; method: string };

/** Returns what a call does, such as "suspends an authorization". The member's name goes before it. */
export function usePredicate(): (call: Call) => string {
  const t = useText("methods");
  return ({ contract, method }) => {
    const key = `${contract}/${method}`;
    return t.has(key) ? t(key as Key<"methods">) : t("unknownMethod", { contract, method });
  };
}

/** A transaction as a sentence that links to its page. */
export function Sentence({ of }: { of: Listed }): ReactElement {
  return (
    <>
      <Member id={of.member} /> <Link href={`/ledger/transactions/${of.id}`}>{usePredicate()(of)}</Link>
    </>
  );
}

export function Outcome({ status }: { status: string }): ReactElement {
  return <Status tone={status === "committed" ? "valid" : "ended"}>{useText("ledger").code("status", status)}</Status>;
}

export function BlockLink({ height }: { height: number }): ReactElement {
  return <Link href={`/ledger/blocks/${height}`}>{useFormat().number(height)}</Link>;
}

/** Fetches a file on request. A plain link would save an error response as the file. */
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

/** The first millisecond of a day in a filter; undefined if the filter is not a day. */
export function startOf(day: string | undefined): number | undefined {
  const time = Date.parse(day ?? "");
  return time >= 0 ? time : undefined;
}

/** Returns an endorsement policy in words. Terms without words stay as they are. */
export function usePolicy(): (policy: string) => string {
  const [t, c] = [useText("ledger"), useText("common")];
  return (policy) =>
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
