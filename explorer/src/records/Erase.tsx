/**
 * A supervisor's buttons for erasing replaced versions, and copies of partners' records. Neither erasure withdraws the
 * record from the ledger.
 */
import { type ReactElement, type ReactNode, useState } from "react";
import { api, requireCommitted, requireFiled, ok, type Schemas, WAIT } from "../api/client";
import { useSession } from "../api/session";
import { useText } from "../text";
import { announce, Note } from "../ui/feedback";
import { Button, Select } from "../ui/fields";
import { FormDialog } from "../ui/forms";
import { useMembers } from "../ui/marks";

interface Props {
  type: string;
  id: string;
  /** The record's reference, or another name for the dialog's title. */
  name?: string;
  /** Called once the erasure is on the ledger. */
  onErased: () => unknown;
}

const nameOf = ({ id, name }: Props): string => name || `${id.slice(0, 8)}…`;

/** Erases all versions before `newest` of a record that this member owns. */
export function EraseReplaced(props: Props & { newest: number }): ReactElement {
  const t = useText("erasure", "records");
  const { type, id, newest, onErased } = props;
  // The version that the page showed when the dialog opened.
  const [baseVersion, setBaseVersion] = useState(newest);
  async function submit(): Promise<void> {
    const params = { ...WAIT, path: { type, id } };
    const { outcome } = requireFiled(
      await ok(api.POST("/v1/records/{type}/{id}/erase-replaced", { params, body: { follows: baseVersion } })),
    );
    announce(t(outcome === "proposed" ? "proposed" : "ordered"));
    if (outcome !== "proposed") void onErased();
  }
  return (
    <EraseButton action={t("replaced")} name={nameOf(props)} onOpen={() => setBaseVersion(newest)} onSubmit={submit}>
      <p>
        {t("replacedHint")} {t("stays", { version: baseVersion })}
      </p>
    </EraseButton>
  );
}

async function eraseCopies(body: Schemas["EraseCopiesForm"], message: string): Promise<void> {
  requireCommitted(await ok(api.POST("/v1/copies/erase", { params: WAIT, body })));
  announce(message);
}

/** Erases this member's copy of a record that `member` owns. */
export function EraseCopy(props: Props & { member: string }): ReactElement {
  const t = useText("erasure");
  const members = useMembers();
  const { type, id, member, onErased } = props;
  const submit = (): Promise<void> => eraseCopies({ member, type, id }, t("ordered")).then(() => void onErased());
  return (
    <EraseButton action={t("copy")} name={nameOf(props)} onSubmit={submit}>
      <p>{t("copyHint", { owner: members.name(member) })}</p>
    </EraseButton>
  );
}

/** Erases this member's copies of all records of a chosen member or former member. */
export function EraseAllCopies(): ReactElement {
  const t = useText("erasure");
  const members = useMembers();
  const ownMember = useSession().member;
  const [member, setMember] = useState("");
  return (
    <EraseButton
      action={t("all")}
      onOpen={() => setMember("")}
      onSubmit={() => eraseCopies({ member, all: true }, t("ordered"))}
    >
      <Select
        label={t("owner")}
        options={members.filterOptions.filter(([id]) => id !== ownMember)}
        required
        value={member}
        onChange={setMember}
      />
      <p>{t("allHint")}</p>
    </EraseButton>
  );
}

interface EraseButtonProps {
  action: string;
  name?: string;
  onOpen?: () => void;
  onSubmit: () => Promise<void>;
  /** Says what is erased. */
  children: ReactNode;
}

function EraseButton({ action, name, onOpen, onSubmit, children }: EraseButtonProps): ReactElement {
  const t = useText("erasure");
  const { hasAnyRole } = useSession();
  const [isOpen, setOpen] = useState(false);
  function open(): void {
    onOpen?.();
    setOpen(true);
  }
  return (
    <>
      {hasAnyRole("supervisor") && <Button onClick={open}>{action}</Button>}
      {isOpen && (
        <FormDialog
          title={name ? `${action}: ${name}` : action}
          submit={t("confirm")}
          danger
          onSubmit={onSubmit}
          onClose={() => setOpen(false)}
        >
          {children}
          <Note tone="ended">{t("final")}</Note>
        </FormDialog>
      )}
    </>
  );
}
