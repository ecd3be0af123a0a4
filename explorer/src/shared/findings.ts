/** The words for findings that several sections use. */
import type { Schemas } from "../api/client";
import { useFormat, useText } from "../text";
import { useMembers } from "../ui/marks";

/** Returns a function that names what was found. */
export function useFoundText(): (of: Schemas["FindingAnswer"]) => string {
  const [t, codes] = [useText("watch"), useText("codes")];
  return ({ categories }) => categories.map((it) => codes.code("category", it)).join(", ") || t("irregularity");
}

/** Names the partners whose results may not raise alerts; undefined if there are none. */
export function useNotPermitted(of: Schemas["Unpermitted"] | undefined): string | undefined {
  const [t, format, members] = [useText("watch"), useFormat(), useMembers()];
  const partners = of?.findings_not_permitted?.map(members.name) ?? [];
  return partners.length > 0 ? t("notPermitted", { partners: format.list(partners) }) : undefined;
}
