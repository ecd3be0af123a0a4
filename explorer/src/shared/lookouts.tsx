/** Displays lookouts: the firms, containers, plates and vessels that this member wants stopped. */
import type { ReactElement } from "react";
import { Link } from "wouter";
import type { Schemas } from "../api/client";
import { useSession } from "../api/session";
import { useFormat, useText } from "../text";
import { Note } from "../ui/feedback";

export type Lookout = Schemas["Lookout"];

/** The firm, container, plate or vessel of a lookout. */
export type Target = Pick<Lookout, "scheme" | "identifier" | "country">;

export const CONTAINER = "container";
export const PLATE = "plate";
export const VESSEL = "vessel";

/** Whether the account may set and end lookouts, and mark results as handled for the whole unit. */
export const useDecidesForUnit = (): boolean => useSession().hasAnyRole("officer", "supervisor");

export function useTargetText(): (target: Target) => string {
  const t = useText("resultFields", "resultLinks");
  const format = useFormat();
  return ({ scheme, identifier, country }) => {
    const kind = scheme === CONTAINER ? t("scheme.container") : t.first(`key.${scheme}`);
    if (!kind) return format.identifier({ scheme, value: identifier });
    return country ? `${kind} ${identifier} (${format.country(country)})` : `${kind} ${identifier}`;
  };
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
