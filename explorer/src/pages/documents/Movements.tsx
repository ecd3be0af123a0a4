/** The border crossings under an ATA carnet. */
import type { Proven } from "precinto";
import type { ReactElement } from "react";
import type { Schemas } from "../../api/client";
import { DAY_MS, isoDay, useFormat, useText } from "../../text";
import { Section } from "../../ui/layout";
import { useMembers } from "../../ui/marks";
import { Table } from "../../ui/tables";

type Movement = Schemas["MovementView"];

export function Movements({ movements }: { movements: Movement[] }): ReactElement {
  const t = useText("documents", "common");
  const format = useFormat();
  const members = useMembers();
  const remark = ({ late, cancelled_ms }: Movement): string =>
    cancelled_ms ? t("cancelled", { day: format.day(cancelled_ms) }) : late ? t("late") : "";
  return (
    <Section title={t("movements")}>
      <Table
        label={t("crossings")}
        rows={movements}
        empty=""
        columns={[
          { title: t("ordinal"), text: (it) => it.number },
          { title: t("date"), text: (it) => format.day(it.day) },
          { title: t("crossing"), text: (it) => `${t.code("movement", it.movement)}, ${members.name(it.member)}` },
          { title: t("pieces"), text: (it) => it.goods.map((goods) => t("piecesOfItem", goods)).join("; ") },
          { title: t("voucher"), text: (it) => it.voucher ?? "" },
          { title: t("remark"), text: remark },
        ]}
      />
    </Section>
  );
}

/** Whether the proof contains exactly the movements that the page shows. */
export function provesMovements({ claims }: Proven, digest: string, shown: Movement[]): boolean {
  const listing = claims.map((it) => (it.kind === "listing" ? it.movements : null)).find((it) => it?.digest === digest);
  const proven = listing?.found.map((movement) => ({
    ...movement,
    day: isoDay(movement.day * DAY_MS),
    voucher: movement.voucher ?? undefined,
    cancelled_ms: movement.cancelledMs === null ? undefined : Number(movement.cancelledMs),
  }));
  // Only these keys are compared, at every depth. `item` and `pieces` are the keys inside `goods`.
  const fields = ["number", "member", "movement", "day", "goods", "item", "pieces", "voucher", "late", "cancelled_ms"];
  return JSON.stringify(proven, fields) === JSON.stringify(shown, fields);
}
