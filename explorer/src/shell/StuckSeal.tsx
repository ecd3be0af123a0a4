/** The alarm on every page while a change of signers cannot be completed. */
import type { ReactElement } from "react";
import { CLI_PREFIX, type Schemas } from "../api/client";
import { useFormat, useText } from "../text";
import { Note } from "../ui/feedback";
import { useMembers } from "../ui/marks";
import css from "./shell.module.css";

export type PendingSeal = NonNullable<Schemas["StatusAnswer"]["seal"]>;

export function StuckSeal({ of: { needed, signing, offline, root_key_only } }: { of: PendingSeal }): ReactElement {
  const t = useText("shell");
  const format = useFormat();
  const { name } = useMembers();
  const list = (ids: string[]): { members: string } => ({ members: format.list(ids.map(name)) });
  return (
    <div className={css.alarm} role="alert">
      <Note tone="ended">
        <p>
          <strong>{t("stuck")}</strong> {t("stuck.cause", { needed, count: signing.length })}
        </p>
        {signing.length + offline.length >= needed && <p>{t("stuck.offline", list(offline))}</p>}
        <p>
          {t("stuck.rootKeys", list([...root_key_only, ...offline]))} <code>{CLI_PREFIX} root seal --output FILE</code>
        </p>
      </Note>
    </div>
  );
}
