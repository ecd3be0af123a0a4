/** The owner's actions on a control result: correct it, prove some of its fields, set a lookout, and withdraw it. */
import { type ReactElement, useState } from "react";
import { api, ok } from "../../api/client";
import { useSession } from "../../api/session";
import { get, type JsonObject, textAt } from "../../records/json";
import { documentOf } from "../../records/record";
import { pathOf, type Result, RESULTS, type } from "../../records/results";
import { Withdraw } from "../../records/Withdraw";
import { useWords } from "../../records/words";
import { useText } from "../../text";
import { Button, Checks, LinkButton } from "../../ui/fields";
import { download } from "../../ui/files";
import { FormDialog } from "../../ui/forms";
import { Actions } from "../../ui/layout";
import { useDraft } from "../../ui/state";
import { useFieldGroups } from "./Content";
import { SetLookout } from "./Lookouts";

export function OwnerActions({ result, isNewestVersion }: { result: Result; isNewestVersion: boolean }): ReactElement {
  const t = useText("controls");
  const { hasAnyRole } = useSession();
  const [isDisclosing, setDisclosing] = useState(false);
  const document = documentOf(result);
  return (
    <Actions>
      {isNewestVersion && !result.withdrawn && document && hasAnyRole("inspector", "officer") && (
        <LinkButton href={`${pathOf(result)}/correct`}>{t("correct")}</LinkButton>
      )}
      {document && <Button onClick={() => setDisclosing(true)}>{t("disclose")}</Button>}
      {document && <SetLookout resultId={result.id} document={document} />}
      {isNewestVersion && <Withdraw kind={RESULTS} record={result} />}
      {isDisclosing && document && (
        <Disclose result={result} document={document} onClose={() => setDisclosing(false)} />
      )}
    </Actions>
  );
}

function Disclose(props: { result: Result; document: JsonObject; onClose: () => void }): ReactElement {
  const {
    result: { id, version },
    document,
  } = props;
  const t = useText("controls");
  const c = useText("common");
  const words = useWords();
  const draft = useDraft(`disclose:${id}:${version}`, { fields: ["/reference", "/result"] });
  const groups = useFieldGroups(document).map(({ title, fields }) => ({
    title,
    options: fields.filter((it) => words.value(it, get(document, it))).map((it) => [it, words.label(it)] as const),
  }));
  async function submit(): Promise<void> {
    if (draft.value.fields.length === 0) throw new Error(c("chooseOne"));
    const query = { version, fields: draft.value.fields.join(",") };
    const proof = await ok(
      api.GET("/v1/records/{type}/{id}/proof", { params: { path: { type, id }, query }, parseAs: "arrayBuffer" }),
    );
    download(`${textAt(document, "/reference").replace(/[^\w-]/g, "-")}.precinto`, proof);
    draft.clear();
  }
  return (
    <FormDialog
      title={t("disclose")}
      submit={c("downloadProof")}
      draft={draft}
      onSubmit={submit}
      onClose={props.onClose}
    >
      <p>{t("discloseHint")}</p>
      {groups.map(
        ({ title, options }) =>
          options.length > 0 && <Checks key={title} label={title} options={options} {...draft.bind("fields")} />,
      )}
    </FormDialog>
  );
}
