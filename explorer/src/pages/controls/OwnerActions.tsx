/** What the owner can do with a result: correct it, prove some of its fields, and withdraw it. */
import { type ReactElement, useState } from "react";
import { api, filed, ok, WAIT } from "../../api/client";
import { useSession } from "../../api/session";
import { useText } from "../../text";
import { common } from "../../text/common";
import { announce, Note } from "../../ui/feedback";
import { Button, Checks, LinkButton, Select } from "../../ui/fields";
import { download } from "../../ui/files";
import { FormDialog } from "../../ui/forms";
import { Actions } from "../../ui/layout";
import { useDraft } from "../../ui/state";
import { useGroups } from "./Content";
import { get, type JsonObject, textAt } from "./json";
import { messages } from "./messages";
import { documentOf, pathOf, reload, type Result, type } from "./records";
import { useWords } from "./words";

const REASONS = ["mistake", "duplicate", "overturned", "rights"];

/** `current` says whether the page shows the newest version. */
export function OwnerActions({ result, current }: { result: Result; current: boolean }): ReactElement {
  const [t, { can }] = [useText(messages), useSession()];
  const [open, setOpen] = useState<"disclose" | "withdraw">();
  const close = (): void => setOpen(undefined);
  const document = documentOf(result);
  return (
    <Actions>
      {current && !result.withdrawn && document && can("inspector", "officer") && (
        <LinkButton href={`${pathOf(result)}/correct`}>{t("correct")}</LinkButton>
      )}
      {document && <Button onClick={() => setOpen("disclose")}>{t("disclose")}</Button>}
      {current && result.withdrawn !== "rights" && can("supervisor") && (
        <Button onClick={() => setOpen("withdraw")}>{t(result.withdrawn ? "erase" : "withdraw")}</Button>
      )}
      {open === "disclose" && document && <Disclose result={result} document={document} onClose={close} />}
      {open === "withdraw" && <Withdraw result={result} onClose={close} />}
    </Actions>
  );
}

function Disclose(props: { result: Result; document: JsonObject; onClose: () => void }): ReactElement {
  const {
    result: { id, version },
    document,
  } = props;
  const [t, c, words] = [useText(messages), useText(common), useWords()];
  const draft = useDraft(`disclose:${id}:${version}`, { fields: ["/reference", "/result"] });
  const groups = useGroups(document).map(({ title, fields }) => ({
    title,
    options: fields.filter((it) => words.value(it, get(document, it))).map((it) => [it, words.label(it)] as const),
  }));
  async function submit(): Promise<void> {
    if (draft.value.fields.length === 0) throw new Error(c("chooseOne"));
    const query = { version, proof: "bundle", fields: draft.value.fields.join(",") } as const;
    const proof = await ok(
      api.GET("/v1/records/{type}/{id}", { params: { path: { type, id }, query }, parseAs: "arrayBuffer" }),
    );
    download(`${textAt(document, "/reference").replace(/[^\w-]/g, "-")}.precinto`, proof);
    draft.clear();
  }
  return (
    <FormDialog title={t("disclose")} submit={t("download")} onSubmit={submit} onClose={props.onClose}>
      <p>{t("discloseHint")}</p>
      {groups.map(
        ({ title, options }) =>
          options.length > 0 && <Checks key={title} label={title} options={options} {...draft.bind("fields")} />,
      )}
    </FormDialog>
  );
}

function Withdraw({ result, onClose }: { result: Result; onClose: () => void }): ReactElement {
  const t = useText(messages);
  // A withdrawn result can only be withdrawn again for erasure.
  const [reasons, action] = result.withdrawn ? [["rights"], t("erase")] : [REASONS, t("withdraw")];
  const draft = useDraft(`withdraw:${result.id}:${result.version}`, { reason: "" });
  async function submit(): Promise<void> {
    const params = { ...WAIT, path: { type, id: result.id } };
    const { outcome } = filed(await ok(api.POST("/v1/records/{type}/{id}/withdraw", { params, body: draft.value })));
    draft.clear();
    announce(t(outcome === "proposed" ? "proposed" : "withdrew"));
    await reload();
  }
  const title = `${action}: ${textAt(documentOf(result), "/reference") || t("oneResult")}`;
  return (
    <FormDialog title={title} submit={action} danger onSubmit={submit} onClose={onClose}>
      <p>{t("withdrawHint")}</p>
      <Select
        label={t("reason")}
        options={reasons.map((it) => [it, t.code("withdrawal", it)])}
        required
        {...draft.bind("reason")}
      />
      {draft.value.reason === "rights" && <Note tone="ended">{t("eraseHint")}</Note>}
    </FormDialog>
  );
}
