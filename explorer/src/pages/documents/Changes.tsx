/** The issuer's forms: issue a document, and revoke one. */
import type { ReactElement } from "react";
import { api, requireCommitted, ok, WAIT } from "../../api/client";
import { refresh } from "../../api/live";
import { isoDay, useText } from "../../text";
import { announce, Note } from "../../ui/feedback";
import { Input, Select } from "../../ui/fields";
import { FileDigest, type HashedFile } from "../../ui/FileDigest";
import { FormDialog } from "../../ui/forms";
import { Row } from "../../ui/layout";
import { useDraft } from "../../ui/state";
import { makesVoid, useOpenFile } from "./parts";

export function Issue({ onClose }: { onClose: () => void }): ReactElement {
  const t = useText("documents", "common");
  const openFile = useOpenFile();
  const draft = useDraft("document", {
    file: null as HashedFile | null,
    kind: "",
    from: isoDay(),
    until: "",
    items: "",
  });
  const { file, kind, from, until, items } = draft.value;
  const isCarnet = kind === "ata-carnet";
  async function submit(): Promise<void> {
    if (!file) throw new Error(t("chooseFile"));
    const body = {
      document: file.digest,
      kind,
      valid_from: from,
      valid_until: until || undefined,
      items: isCarnet ? items.match(/\d+/g)?.map(Number) : undefined,
    };
    requireCommitted(await ok(api.POST("/v1/documents", { params: WAIT, body })));
    draft.clear();
    announce(t("done"));
    openFile(file);
  }
  return (
    <FormDialog title={t("issue")} submit={t("issue")} draft={draft} onSubmit={submit} onClose={onClose}>
      <FileDigest label={t("file")} {...draft.bind("file")} />
      <Select label={t("kind")} options={t.options("kind")} required {...draft.bind("kind")} />
      {kind === "bill-of-lading" && <Note tone="suspended">{t("noHolder")}</Note>}
      {isCarnet && (
        <Input
          label={t("pieces")}
          hint={t("piecesHint")}
          required
          pattern="\s*[1-9]\d*([,\s]+[1-9]\d*)*\s*"
          {...draft.bind("items")}
        />
      )}
      <Row>
        <Input type="date" label={t("validFrom")} required {...draft.bind("from")} />
        <Input
          type="date"
          label={t("validUntil")}
          optional={!isCarnet}
          required={isCarnet}
          min={from}
          {...draft.bind("until")}
        />
      </Row>
      <p>{t("issueEffect")}</p>
    </FormDialog>
  );
}

/** The form of a revocation. A document that has ended can be revoked only as void. */
export function Revoke(props: { digest: string; hasEnded: boolean; onClose: () => void }): ReactElement {
  const { digest, hasEnded, onClose } = props;
  const t = useText("documents", "common");
  const reasons = t.options("reason").filter(([reason]) => !hasEnded || makesVoid(reason));
  const draft = useDraft(`revoke-document:${digest}`, { reason: "" });
  async function submit(): Promise<void> {
    const params = { ...WAIT, path: { document: digest } };
    requireCommitted(await ok(api.POST("/v1/documents/{document}/revoke", { params, body: draft.value })));
    draft.clear();
    announce(t("done"));
    await refresh("documents");
  }
  return (
    <FormDialog title={t("revokeTitle")} submit={t("revoke")} draft={draft} danger onSubmit={submit} onClose={onClose}>
      <p>{t("revokeEffect")}</p>
      <p>{t("voidEffect")}</p>
      <Select label={t("reason")} options={reasons} required {...draft.bind("reason")} />
    </FormDialog>
  );
}
