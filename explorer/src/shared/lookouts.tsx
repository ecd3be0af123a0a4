/** Displays lookouts: the firms and containers that this member wants stopped. */
import type { ReactElement } from "react";
import { Link } from "wouter";
import type { Schemas } from "../api/client";
import { useSession } from "../api/session";
import { useFormat, useText } from "../text";
import { Note } from "../ui/feedback";

export type Lookout = Schemas["Lookout"];

/** The firm or container of a lookout. */
export type Target = Pick<Lookout, "scheme" | "identifier">;

export const CONTAINER = "container";

/** Whether the account may set and end lookouts, and mark results as handled for the whole unit. */
export const useDecidesForUnit = (): boolean => useSession().hasAnyRole("officer", "supervisor");

export function useTargetText(): (target: Target) => string {
  const t = useText("resultFields");
  const format = useFormat();
  return ({ scheme, identifier }) =>
    scheme === CONTAINER ? `${t("scheme.container")} ${identifier}` : format.identifier({ scheme, value: identifier });
}

/** Returns a function that describes a lookout with its target, reason, author and end. */
export function useLookoutText(): (lookout: Lookout) => string {
  const t = useText("lookouts");
  const format = useFormat();
  const targetText = useTargetText();
  return (it) =>
    t("description", { target: targetText(it), reason: it.reason, author: it.author, day: format.day(it.until_ms) });
}

/** A warning that lists lookouts, and links to the page on which they can be ended. */
export function LookoutNote({ title, lookouts }: { title: string; lookouts: Lookout[] }): ReactElement | false {
  const t = useText("lookouts");
  const lookoutText = useLookoutText();
  return (
    lookouts.length > 0 && (
      <Note tone="ended">
        <b>{title}</b>
        {lookouts.map((it) => (
          <p key={it.id}>{lookoutText(it)}</p>
        ))}
        <Link href="/controls/lookouts">{t("all")}</Link>
      </Note>
    )
  );
}
