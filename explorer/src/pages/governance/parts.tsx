/** Components that the governance pages share. */
import type { ReactElement, ReactNode } from "react";
import { CLI_PREFIX } from "../../api/client";
import type { Governance } from "../../api/governance";
import type { Proposal } from "../../shared/governance";
import { useText } from "../../text";
import { Note } from "../../ui/feedback";
import { Check } from "../../ui/fields";
import css from "./governance.module.css";

export const Command = ({ children }: { children: ReactNode }): ReactElement => (
  <code className={css.command}>{children}</code>
);

/** Explains why the channel accepts no proposals, or only certain kinds. */
export function Notices({ governance }: { governance: Governance }): ReactElement {
  const t = useText("governance");
  return (
    <>
      {!governance.enabled && (
        <Note tone="suspended">
          <p>
            <strong>{t("notEnabled")}</strong> {t("notEnabledHint")}
          </p>
          <Command>{CLI_PREFIX} root enable --install governance.wasm --output FILE</Command>
        </Note>
      )}
      {governance.enabled && governance.protocol_version === 1 && <Note tone="suspended">{t("firstProtocol")}</Note>}
      {governance.recovery_pending && <Note tone="ended">{t("recoveryPending")}</Note>}
    </>
  );
}

type WarningProps = { warnings: Proposal["warnings"] };

/** Shows the problems that this node found when it checked what the proposal would change. */
export function Warnings({ warnings }: WarningProps): ReactNode {
  const t = useText("governance");
  return warnings.map(({ code, message }, index) => (
    <Note key={index} tone="suspended">
      {t.has(`warning.${code}`) && <p>{t.code("warning", code)}</p>}
      <p lang="en">
        <small>
          {message} <code>[{code}]</code>
        </small>
      </p>
    </Note>
  ));
}

/** Shows warnings with a required checkbox. The user must tick it to override the warnings and submit the form. */
export function Override(props: WarningProps & { checked: boolean; onChange: (checked: boolean) => void }): ReactNode {
  const t = useText("governance");
  const { warnings, ...check } = props;
  if (warnings.length === 0) return null;
  return (
    <>
      <Warnings warnings={warnings} />
      <Check label={t("override")} required {...check} />
    </>
  );
}
