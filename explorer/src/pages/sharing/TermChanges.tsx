/** The differences between an agreement and its successor, as the node computes them. */
import { keepPreviousData, useQuery } from "@tanstack/react-query";
import type { ReactElement } from "react";
import { api, ok, type Schemas } from "../../api/client";
import { useFieldNames } from "../../shared/fieldNames";
import { useFormat, useText } from "../../text";
import { Loaded } from "../../ui/feedback";
import { Facts, Section } from "../../ui/layout";
import { useMembers } from "../../ui/marks";

type Change = Schemas["TermChange"];

const EFFECTS = ["adds", "removes", "omits", "changes"] as const;

function useChangeText(replacedId: string): (change: Change) => string {
  const t = useText("sharing", "codes", "common");
  const operatorsText = useText("operators");
  const format = useFormat();
  const members = useMembers();
  const fieldNames = useFieldNames();
  const listFormatters: Record<string, (value: string) => string> = {
    parties: members.name,
    purposes: (it) => t.code("purpose", it),
    records: (it) => t.code("type", it),
    categories: (it) => t.code("category", it),
    aeo_types: (it) => operatorsText.code("type", it),
    aeo_roles: (it) => operatorsText.code("role", it),
  };
  const valueFormatters: Record<string, (value?: string) => string> = {
    valid_until: (it) => (it ? format.day(it) : t("noEnd")),
    keep_days: (it) => (it ? t("keepDays", { count: Number(it) }) : t("keepOpen")),
    onward: (it) => t.code("onward", it ?? "none"),
    two_persons: (it) => t(it ? "twoPersons" : "onePerson"),
    text: (it) => (it ? `${it.slice(0, 8)}…` : t("noText")),
  };
  // `type` is a record type. If the new agreement begins to share a field, `staying` lists the parts of that field that
  // stay withheld. The change normally applies to the entries in `values`. With `except`, it applies to all other
  // entries instead.
  return ({ effect, term, type, values = [], staying = [], except, before, after }) => {
    if (effect === "omits") return t("omitted", { partners: format.list(values.map(members.name)), id: replacedId });
    const title = [type && t.code("type", type), t.code("term", term)].filter(Boolean).join(", ");
    const formatValue = valueFormatters[term];
    if (formatValue)
      return t("termChange", {
        title,
        change: `${formatValue(before ?? undefined)} → ${formatValue(after ?? undefined)}`,
      });
    const names = term === "fields" ? fieldNames(type ?? "", values) : values.map(listFormatters[term] ?? String);
    const list = except ? t("allExcept", { list: format.list(names) }) : format.list(names);
    const stillWithheld = format.list(fieldNames(type ?? "", staying));
    return t("termChange", { title, change: stillWithheld ? t("without", { name: list, list: stillWithheld }) : list });
  };
}

export function TermChanges({ replacedId, changes }: { replacedId: string; changes: Change[] }): ReactElement {
  const t = useText("sharing");
  const changeText = useChangeText(replacedId);
  const lines = (effect: string): ReactElement[] | false => {
    const matchingChanges = changes.filter((it) => it.effect === effect);
    return matchingChanges.length > 0 && matchingChanges.map((it, index) => <p key={index}>{changeText(it)}</p>);
  };
  return (
    <Section title={t("comparedWith", { id: replacedId })}>
      {changes.length === 0 ? (
        <p>{t("sameTerms")}</p>
      ) : (
        <Facts items={EFFECTS.map((it) => [t(`effectOf.${it}`), lines(it)])} />
      )}
    </Section>
  );
}

/**
 * Compares the form's current input with the agreement to be replaced. Renders nothing until the user has chosen a
 * purpose and a start date.
 */
export function ProposedChanges({
  replacedId,
  body,
}: {
  replacedId: string;
  body: Schemas["SuccessorForm"];
}): ReactElement | false {
  const enabled = body.terms.purposes.length > 0 && body.terms.valid_from !== "";
  const query = useQuery({
    queryKey: ["check", "successor", replacedId, body],
    queryFn: () => ok(api.POST("/v1/agreements/{id}/compare", { params: { path: { id: replacedId } }, body })),
    placeholderData: keepPreviousData,
    enabled,
  });
  return (
    enabled && (
      <Loaded query={query}>{({ changes }) => <TermChanges replacedId={replacedId} changes={changes} />}</Loaded>
    )
  );
}
