/** The control results among the matches of a search. Each row says what the control found. */
import type { ReactElement } from "react";
import { Link } from "wouter";
import type { Schemas } from "../../api/client";
import { useOutlineWords } from "../../records/outline";
import { pathOf, toneOfFinding } from "../../records/results";
import { Corrected, State } from "../../records/State";
import { useText } from "../../text";
import { Section } from "../../ui/layout";
import { Day, Member, Status } from "../../ui/marks";
import { Table } from "../../ui/tables";

type Hit = Schemas["RecordHit"];

function Finding({ hit: { control, state, replaces_held } }: { hit: Hit }): ReactElement | null {
  const t = useText("search", "controls", "codes");
  const outline = useOutlineWords();
  if (!control) return null;
  const categories = control.categories.map((it) => t.code("category", it)).join(", ");
  return (
    <>
      <Status tone={toneOfFinding(control.finding)}>
        {control.seized ? t("seizure") : t.code("finding", control.finding)}
      </Status>{" "}
      {outline.irregularities(control) || categories}{" "}
      {replaces_held ? <Corrected /> : state !== "current" && <State copy={{ state }} />}
    </>
  );
}

export function ControlHits({ hits }: { hits: Hit[] }): ReactElement {
  const t = useText("search", "controls", "resultFields", "common");
  const outline = useOutlineWords();
  return (
    <Section title={t("controlResults")}>
      <Table
        label={t("controlResults")}
        rows={hits}
        empty=""
        columns={[
          { title: t("field.reference"), cell: (it) => <Link href={pathOf(it)}>{it.reference ?? it.id}</Link> },
          { title: t("finding"), cell: (it) => <Finding hit={it} /> },
          { title: t("field.route"), text: ({ control }) => (control ? outline.route(control) : "") },
          { title: t("date"), cell: ({ control }) => control?.controlled && <Day at={control.controlled} /> },
          { title: t("administration"), cell: (it) => <Member id={it.member} /> },
        ]}
      />
    </Section>
  );
}
