/**
 * The alarm that every page shows while a seal cannot collect enough signatures. A seal is the proof with which one set
 * of signers hands over to the next.
 */
import type { ReactElement } from "react";
import { CLI_PREFIX, type Schemas } from "../api/client";
import { useFormat, useText } from "../text";
import { Note } from "../ui/feedback";
import { useMembers } from "../ui/marks";
import css from "./shell.module.css";

export type PendingSeal = NonNullable<Schemas["StatusAnswer"]["seal"]>;

export function StuckSeal({ seal }: { seal: PendingSeal }): ReactElement {
  const { needed, signing, offline, root_key_only } = seal;
  const t = useText("shell");
  const format = useFormat();
  const { name } = useMembers();
  const memberNames = (ids: string[]): { members: string } => ({ members: format.list(ids.map(name)) });
  return (
    <div className={css.alarm} role="alert">
      <Note tone="ended">
        <p>
          <strong>{t("stuck")}</strong> {t("stuck.cause", { needed, count: signing.length })}
        </p>
        {signing.length + offline.length >= needed && <p>{t("stuck.offline", memberNames(offline))}</p>}
        <p>
          {t("stuck.rootKeys", memberNames([...root_key_only, ...offline]))}{" "}
          <code>{CLI_PREFIX} root seal --output FILE</code>
        </p>
      </Note>
    </div>
  );
}
