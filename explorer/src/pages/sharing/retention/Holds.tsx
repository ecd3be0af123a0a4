/** The member's held records, and the forms that hold and release a record. */
import { type ReactElement, useState } from "react";
import { useSession } from "../../../api/session";
import { recordPath } from "../../../records/paths";
import { changeRetention, type Period } from "../../../shared/retention";
import { useText } from "../../../text";
import { announce } from "../../../ui/feedback";
import { Button, Input, Select } from "../../../ui/fields";
import { FormDialog } from "../../../ui/forms";
import { Section } from "../../../ui/layout";
import { Day, Hash } from "../../../ui/marks";
import { Table } from "../../../ui/tables";

function RecordLink({ type, id }: { type: string; id: string }): ReactElement {
  const session = useSession();
  return <Hash value={id} href={recordPath(session, { type, member: session.member, id })} />;
}

export function Holds({ periods }: { periods: Period[] }): ReactElement {
  const t = useText("retention", "sharing", "common");
  const mayChange = useSession().hasAnyRole("supervisor");
  const [isAdding, setAdding] = useState(false);
  const [releasing, setReleasing] = useState<{ type: string; id: string }>();
  const rows = periods.flatMap(({ type, holds }) => holds.map((it) => ({ ...it, type })));
  return (
    <Section title={t("holds")} actions={mayChange && <Button onClick={() => setAdding(true)}>{t("hold")}</Button>}>
      <Table
        label={t("holds")}
        rows={rows}
        rowKey={(it) => `${it.type}/${it.id}`}
        empty={t("noHolds")}
        columns={[
          { title: t("kind"), text: (it) => t.code("type", it.type) },
          { title: t("record"), cell: (it) => <RecordLink {...it} /> },
          { title: t("heldSince"), cell: (it) => <Day at={it.held_ms} /> },
          {
            title: t("status"),
            cell: (it) =>
              it.released_ms ? (
                t("released")
              ) : mayChange ? (
                <Button aria-label={`${t("release")}: ${it.id}`} onClick={() => setReleasing(it)}>
                  {t("release")}
                </Button>
              ) : (
                t("held")
              ),
          },
        ]}
      />
      {isAdding && <HoldDialog types={periods.map((it) => it.type)} onClose={() => setAdding(false)} />}
      {releasing && (
        <FormDialog
          title={`${t("release")}: ${releasing.id.slice(0, 8)}…`}
          submit={t("release")}
          danger
          onSubmit={() =>
            changeRetention({ type: releasing.type, release: releasing.id }).then(() => announce(t("released")))
          }
          onClose={() => setReleasing(undefined)}
        >
          <p>{t("releaseEffect")}</p>
        </FormDialog>
      )}
    </Section>
  );
}

function HoldDialog({ types, onClose }: { types: string[]; onClose: () => void }): ReactElement {
  const t = useText("retention", "sharing");
  const [type, setType] = useState("control-result");
  const [id, setId] = useState("");
  // The id is the last 32 hexadecimal digits of the address of the record's page.
  const hold = id.match(/[0-9a-f]{32}/g)?.at(-1) ?? id.trim();
  return (
    <FormDialog
      title={t("hold")}
      submit={t("hold")}
      onSubmit={() => changeRetention({ type, hold }).then(() => announce(t("held")))}
      onClose={onClose}
    >
      <Select
        label={t("kind")}
        options={types.map((it) => [it, t.code("type", it)])}
        blank={false}
        value={type}
        onChange={setType}
      />
      <Input label={t("recordId")} hint={t("recordIdHint")} required value={id} onChange={setId} />
      <p>{t("holdEffect")}</p>
    </FormDialog>
  );
}
