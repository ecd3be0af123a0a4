/** Displays the fields of a control result as readable text. */
import type { ReactElement, ReactNode } from "react";
import { get, isWithin, type JsonObject, listAt } from "../../records/json";
import { fieldsOf } from "../../records/schema";
import { useWords } from "../../records/words";
import { useText } from "../../text";
import { Facts, Section } from "../../ui/layout";
import css from "./controls.module.css";
import { Photos } from "./Photos";
import { Prompt } from "./Prompt";

const pointers = (names: string): string[] => names.split(" ").map((it) => `/${it}`);
const CONTROL_FIELDS = pointers(
  "reference result kind controlled entered office place controls seals measures recovered",
);
const CONSIGNMENT_FIELDS = pointers(
  "identifiers vehicles vessels seal_numbers transport_documents direction transport_mode " +
    "route/departure route/via route/destination operators named_operators hs_edition",
);

interface FieldGroup {
  title: string;
  fields: string[];
}

/** All fields that the document can have, under their headings. */
export function useFieldGroups(document: JsonObject): FieldGroup[] {
  const t = useText("controls", "common");
  const { label } = useWords();
  const group = (pointer: string): FieldGroup => ({
    title: label(pointer),
    fields: fieldsOf(pointer).flatMap((it) => (it.endsWith("/drug") ? fieldsOf(it) : it)),
  });
  const listGroups = (list: string): FieldGroup[] => {
    const entryGroups = listAt(document, list).map((_, index) => group(`${list}/${index}`));
    return entryGroups.length > 0 ? entryGroups : [{ title: label(list), fields: [list] }];
  };
  return [
    ...listGroups("/irregularities"),
    { title: t("control"), fields: CONTROL_FIELDS },
    { title: t("consignment"), fields: CONSIGNMENT_FIELDS },
    ...listGroups("/lines"),
    group("/selection"),
    group("/author"),
  ];
}

/**
 * Shows a result's irregularities, its photos, and then its other non-empty fields. `member` is the result's owner, and
 * defaults to this node's member.
 */
export function Content({ document, id, member }: { document: JsonObject; id: string; member?: string }): ReactElement {
  const words = useWords();
  function renderValue(pointer: string): ReactNode {
    const text = words.value(pointer, get(document, pointer));
    return text && <span className={css.text}>{text}</span>;
  }
  function renderGroup({ title, fields }: FieldGroup): ReactNode {
    const items = fields.map((it): [string, ReactNode] => [words.label(it), renderValue(it)]);
    return (
      items.some(([, value]) => value) && (
        <Section key={title} title={title}>
          <Facts items={items} />
        </Section>
      )
    );
  }
  const groups = useFieldGroups(document);
  const irregularities = groups.filter(({ fields }) => fields.some((it) => isWithin(it, "/irregularities")));
  return (
    <>
      <Prompt document={document} />
      {irregularities.map(renderGroup)}
      <Photos document={document} id={id} member={member} />
      {groups.filter((it) => !irregularities.includes(it)).map(renderGroup)}
    </>
  );
}
