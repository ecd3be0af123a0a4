/**
 * The form with which the issuer corrects an operator's name or address. It saves a new version of the `aeo` record.
 */
import { useQuery } from "@tanstack/react-query";
import { type ReactElement, useState } from "react";
import { api, requireFiled, ok, WAIT } from "../../api/client";
import { refresh } from "../../api/live";
import { useSession } from "../../api/session";
import { CountryInput } from "../../records/CountryInput";
import { isEqual, type JsonObject, put, textAt } from "../../records/json";
import { allPending } from "../../records/proposals";
import { useText } from "../../text";
import { announce, Note } from "../../ui/feedback";
import { Input } from "../../ui/fields";
import { FormDialog } from "../../ui/forms";
import { Row, Stack } from "../../ui/layout";
import { useDraft } from "../../ui/state";
import { type DetailsRecord, useAddressText } from "./Company";

const MAX_TEXT_LENGTH = 500;

export function Correct(props: { number: string; record: DetailsRecord; onClose: () => void }): ReactElement {
  const t = useText("company", "operators", "common");
  const { member, members } = useSession();
  const { version, document } = props.record;
  const addressText = useAddressText();
  const [openedVersion] = useState(version);
  // The draft stores only the changed fields, keyed by JSON pointer. It can therefore still be applied if a colleague
  // saves a newer version. `began` is the version that was open when the user first edited the draft.
  const draft = useDraft(
    `details:${props.number}`,
    { edits: {} as Record<string, string>, began: openedVersion },
    "began",
  );
  const { edits, began: baseVersion } = draft.value;
  const proposalsQuery = useQuery({
    queryKey: ["record-proposals", "aeo"],
    queryFn: () => allPending("aeo"),
    gcTime: 0,
  });
  const country = members.find((it) => it.id === member)?.country ?? "";
  const hasAddress = Boolean(document.addresses?.length);
  const addsAddress =
    !hasAddress && Object.entries(edits).some(([pointer, it]) => pointer.startsWith("/addresses") && it.trim());
  const addresses = document.addresses?.length ? document.addresses : [{ kind: "registered", city: "", country }];
  const baseDocument = { ...document, addresses } as unknown as JsonObject;
  const bind = (pointer: string) => ({
    "data-field": pointer,
    maxLength: MAX_TEXT_LENGTH,
    value: edits[pointer] ?? textAt(baseDocument, pointer),
    onChange: (it: string) => draft.set({ edits: { ...edits, [pointer]: it } }),
  });

  async function submit(): Promise<void> {
    const edited = Object.entries(edits).reduce(
      (result, [pointer, text]) => put(result, pointer, text.trim() || undefined),
      baseDocument,
    );
    const record = hasAddress || addsAddress ? edited : put(edited, "/addresses", undefined);
    if (isEqual(record, document as JsonObject)) throw new Error(t("unchanged"));
    const body = { records: [record], follows: [version] };
    const { results } = await ok(api.POST("/v1/records/{type}", { params: { ...WAIT, path: { type: "aeo" } }, body }));
    if (results[0]?.error?.code === "not-newest") await refresh("details-record");
    const { outcome } = requireFiled(results[0]);
    draft.clear();
    announce(t(outcome === "proposed" ? "proposed" : "done"));
    void refresh("details", "details-record");
  }
  return (
    <FormDialog
      title={`${t("correct")}: ${props.number}`}
      submit={t("saveCorrection")}
      draft={draft}
      onSubmit={submit}
      onClose={props.onClose}
    >
      {proposalsQuery.data?.some((it) => it.record?.number === props.number) && (
        <Note tone="suspended">{t("pending")}</Note>
      )}
      <p>{t("privateHint")}</p>
      {document.names?.map((it, index) => (
        <Input key={index} label={t.code("name", it.kind)} required {...bind(`/names/${index}/name`)} />
      ))}
      {addresses.map((address, index) => (
        <fieldset key={index}>
          <legend>
            <h3>{t.code("address", address.kind)}</h3>
          </legend>
          <Stack>
            <Row>
              <Input label={t("street")} optional {...bind(`/addresses/${index}/street`)} />
              <Input label={t("city")} required={hasAddress || addsAddress} {...bind(`/addresses/${index}/city`)} />
            </Row>
            <Row>
              <Input label={t("region")} optional {...bind(`/addresses/${index}/region`)} />
              <Input label={t("postcode")} optional {...bind(`/addresses/${index}/postcode`)} />
              <CountryInput label={t("country")} required {...bind(`/addresses/${index}/country`)} />
            </Row>
          </Stack>
        </fieldset>
      ))}
      {version > baseVersion && (
        <Note tone="suspended">
          <p>{t("changedMeanwhile")}</p>
          {[...(document.names ?? []).map((it) => it.name), ...(document.addresses ?? []).map(addressText)].map(
            (line, index) => (
              <p key={index}>
                <strong>{line}</strong>
              </p>
            ),
          )}
        </Note>
      )}
    </FormDialog>
  );
}
