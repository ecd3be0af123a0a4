/**
 * The form that corrects the cargo details of one of the member's scans, and sets or removes the scan's link to a
 * control result.
 */
import { useQuery } from "@tanstack/react-query";
import { type ReactElement, useState } from "react";
import { api, requireFiled, ok, WAIT } from "../../api/client";
import { useFormat, useText } from "../../text";
import { announce, Loaded, Note } from "../../ui/feedback";
import { Input, Select } from "../../ui/fields";
import { Form } from "../../ui/forms";
import { Row } from "../../ui/layout";
import { useDraft } from "../../ui/state";
import { ConveyanceEditor, TransportFields } from "../ConveyanceFields";
import { hasNewConveyances, isConveyance, withoutBlankEntries } from "../conveyances";
import type { ValidationError } from "../inputs";
import { isWithin, type JsonObject, listAt, put, textAt } from "../json";
import { documentOf, reload } from "../record";
import { RESULTS } from "../results";
import { isSchemaWarning, useSchemaConfirmation } from "../SchemaWarning";
import { cargoOf, containersOf, isIrregular, proposedCargo, withCargo } from "./cargo";
import { Losses } from "./Losses";
import { useConflictHandler } from "./saving";
import { SCANS, type StoredRecord, type as scanType } from "./scans";
import { ThreatFields, useCodes } from "./ThreatFields";

interface Props {
  /** The id of the scan. */
  id: string;
  /** The id of the control result to link. Null removes the link, and undefined leaves it unchanged. */
  link?: string | null;
  /** A partner's result, of which only the types of irregularity are proposed. */
  threatsFrom?: { member: string; id: string } | null;
  /** Whether the linked result has the scan's only open finding. */
  settlesLastFinding?: boolean;
  onClose: () => void;
}

const readRecord = (type: string, id: string, member?: string): Promise<StoredRecord> =>
  ok(api.GET("/v1/records/{type}/{id}", { params: { path: { type, id }, query: { member } } }));

/** Returns the part of a control result from which the form proposes the scan's facts. */
async function readSource({ link, threatsFrom }: Props): Promise<JsonObject | undefined> {
  if (link) return documentOf(await readRecord(RESULTS.type, link));
  if (!threatsFrom) return undefined;
  const result = documentOf(await readRecord(RESULTS.type, threatsFrom.id, threatsFrom.member));
  return { irregularities: listAt(result, "/irregularities").map((it) => ({ type: textAt(it, "/type") })) };
}

export function Correction(props: Props): ReactElement {
  const t = useText("scanFacts");
  const { id, link } = props;
  const query = useQuery({
    queryKey: [SCANS.section, "facts", id, link, props.threatsFrom?.id],
    gcTime: 0,
    queryFn: async () => ({
      scan: await readRecord(scanType, id),
      result: await readSource(props),
    }),
  });
  return (
    <Loaded query={query}>
      {({ scan, result }) => {
        const document = scan.withdrawn ? undefined : documentOf(scan);
        return document ? <Fields {...props} {...{ scan, document, result }} /> : <Note>{t("notCorrectable")}</Note>;
      }}
    </Loaded>
  );
}

function Fields(props: Props & { scan: StoredRecord; document: JsonObject; result?: JsonObject }): ReactElement {
  const { id, link, scan, document, result, onClose } = props;
  const t = useText("scanFacts", "upload", "records");
  const scanText = useText("scan");
  const format = useFormat();
  const handleConflict = useConflictHandler();
  const concealments = useCodes("concealment-methods");
  const storedCargo = cargoOf(document);
  // The draft stores only the fields that the user changed. If a colleague saves a new version of the scan, the
  // untouched fields show the colleague's values.
  const draft = useDraft(
    `scan-facts:${id}:${props.threatsFrom?.id ?? link}`,
    result ? proposedCargo(document, result) : storedCargo,
  );
  const [faults, setFaults] = useState<ValidationError[]>([]);
  const addsConveyances = hasNewConveyances(draft.value, document);
  const confirmation = useSchemaConfirmation(addsConveyances);
  const storedLink = textAt(document, "/control_result");
  const containers = result ? containersOf(result) : [];
  const containerHint = [
    storedCargo.identifier &&
      storedCargo.identifier !== draft.value.identifier &&
      t("hadContainer", { container: storedCargo.identifier }),
    containers.length > 1 && t("resultContainers", { containers: format.list(containers) }),
  ];
  async function submit(): Promise<void> {
    const isSettled = link && props.settlesLastFinding && isIrregular(draft.value.threats);
    const corrected = withCargo(isSettled ? put(document, "/open_finding", undefined) : document, draft.value);
    const record = link === undefined ? corrected : put(corrected, "/control_result", link ?? undefined);
    const body = { records: [record], follows: [scan.version] };
    const path = { type: scanType };
    const send = async (mode?: "check") =>
      (await ok(api.POST("/v1/records/{type}", { params: { ...WAIT, path }, body: { ...body, mode } }))).results[0];
    if (addsConveyances) {
      const checked = await send("check").catch(handleConflict);
      const conveyanceFaults = checked?.faults?.filter((it) => isConveyance(it.pointer)) ?? [];
      draft.set(withoutBlankEntries(draft.value));
      setFaults(conveyanceFaults);
      if (conveyanceFaults.length > 0) throw new Error(t("checkMarked"));
      if (confirmation.interrupts(checked)) return;
    }
    const { outcome, warnings = [] } = await send().then(requireFiled).catch(handleConflict);
    const warningText = warnings.some(isSchemaWarning) ? t("schemaWarning") : "";
    announce(`${scanText.code("outcome", outcome)} ${warningText}`.trim());
    draft.clear();
    onClose();
    await reload(SCANS);
  }
  const references = { scan: textAt(document, "/reference"), result: textAt(result, "/reference") };
  const action = link === undefined ? "correct" : link ? "link" : "unlink";
  return (
    <Form submit={confirmation.submit ?? t(`submit.${action}`)} draft={draft} onSubmit={submit} onCancel={onClose}>
      <p>{t(`lead.${action}`, references)}</p>
      {link && storedLink && storedLink !== link && <Note tone="suspended">{t("replacesLink")}</Note>}
      <ThreatFields {...draft.bind("threats")} />
      {isIrregular(draft.value.threats) && (
        <Select label={t("field./goods/concealment")} options={concealments} optional {...draft.bind("concealment")} />
      )}
      <Row>
        <Select
          label={t("field./goods/confirmed")}
          options={t.options("confirmed")}
          optional
          {...draft.bind("confirmed")}
        />
        <Input
          label={t("field./identifiers/0/value")}
          hint={containerHint.filter(Boolean).join(" ")}
          optional
          {...draft.bind("identifier")}
        />
      </Row>
      <ConveyanceEditor
        {...{ draft, faults }}
        onEdit={(pointer) =>
          setFaults(faults.filter((it) => !isWithin(it.pointer, pointer) && !isWithin(pointer, it.pointer)))
        }
      >
        <TransportFields />
      </ConveyanceEditor>
      <Losses record={scan} />
      {confirmation.note}
    </Form>
  );
}
