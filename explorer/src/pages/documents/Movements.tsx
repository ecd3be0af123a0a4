/** The border crossings under an ATA carnet. */
import { missingExits, type Proven } from "precinto";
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
  const pieces = (goods: Movement["goods"]): string => goods.map((it) => t("piecesOfItem", it)).join("; ");
  function remark({ late, cancelled_ms, missing_exits = [] }: Movement): string {
    if (cancelled_ms) return t("cancelled", { day: format.day(cancelled_ms) });
    const exits = missing_exits.map((it) =>
      t("missingExit", { member: members.name(it.member), goods: pieces(it.goods) }),
    );
    return [...(late ? [t("late")] : []), ...exits].join(". ");
  }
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
          { title: t("pieces"), text: (it) => pieces(it.goods) },
          { title: t("voucher"), text: (it) => it.voucher ?? "" },
          { title: t("remark"), text: remark },
        ]}
      />
    </Section>
  );
}

/** Whether the proof contains exactly the movements that the page shows. */
export function provesMovements(proof: Proven, digest: string, shown: Movement[]): boolean {
  const exits = missingExits(proof, digest, proof.timeMs);
  const listing = proof.claims
    .map((it) => (it.kind === "listing" ? it.movements : null))
    .find((it) => it?.digest === digest);
  const proven = listing?.found.map((movement) => ({
    ...movement,
    day: isoDay(movement.day * DAY_MS),
    voucher: movement.voucher ?? undefined,
    cancelled_ms: movement.cancelledMs === null ? undefined : Number(movement.cancelledMs),
    missing_exits: exits.filter((it) => it.entry === movement.number),
  }));
  // Only these keys are compared, at every depth. `item` and `pieces` are the keys inside `goods`.
  const fields = [
    "number",
    "member",
    "movement",
    "day",
    "goods",
    "item",
    "pieces",
    "voucher",
    "late",
    "cancelled_ms",
    "missing_exits",
  ];
  return (
    JSON.stringify(proven, fields) ===
    JSON.stringify(
      shown.map((it) => ({ missing_exits: [], ...it })),
      fields,
    )
  );
}
