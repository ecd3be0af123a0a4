/** The metadata fields of a new scan. In a batch upload, their values apply to every scan. */
import type { ComponentProps, ReactElement } from "react";
import { ConveyanceEditor, TransportFields } from "../../../records/ConveyanceFields";
import { zoneAt } from "../../../records/draft";
import { isIrregular } from "../../../records/scans/cargo";
import { ThreatFields, useCodes } from "../../../records/scans/ThreatFields";
import { useText } from "../../../text";
import { Check, Input, Select } from "../../../ui/fields";
import { Section } from "../../../ui/layout";
import css from "../images.module.css";
import { type FormValues, type Field, REFERENCE_CHARACTERS } from "./document";
import type { Faults } from "./Faults";

interface Props {
  draft: { value: FormValues; set: (changes: Partial<FormValues>) => void };
  /** The validation errors of the form's fields. */
  faults: Faults;
  /**
   * Set for a batch upload. The reference field then holds a prefix. With `fileTimes`, each file's modification time is
   * used as its capture time.
   */
  batch?: { fileTimes: boolean; setFileTimes: (used: boolean) => void };
}

export function Facts({ draft, faults: { all: faults, errorAt, clearErrorsAt }, batch }: Props): ReactElement {
  const t = useText("upload", "images", "common");
  const concealments = useCodes("concealment-methods");
  const bind = (name: Field): Pick<ComponentProps<typeof Input>, "label" | "value" | "error" | "onChange"> => ({
    label: t(`field.${name}`),
    value: draft.value[name],
    error: errorAt(name),
    onChange(value) {
      clearErrorsAt(name);
      draft.set({ [name]: value });
    },
  });
  const { threats, "/captured": captured } = draft.value;
  function setThreats(changed: string[]): void {
    clearErrorsAt("/goods/irregularities");
    draft.set({ threats: changed });
  }
  return (
    <>
      <Section title={t(batch ? "scans" : "scan")}>
        <div className={css.grid}>
          {batch ? (
            <Input
              {...bind("/reference")}
              label={t("prefix")}
              hint={t("prefixHint")}
              pattern={`[${REFERENCE_CHARACTERS}]*`}
              optional
            />
          ) : (
            <Input {...bind("/reference")} hint={t("referenceHint")} required />
          )}
          <Select {...bind("/nature")} options={t.options("nature")} hint={t("natureHint")} required />
          <Input
            {...bind("/captured")}
            type="datetime-local"
            max="9999-12-31T23:59"
            hint={`UTC${zoneAt(new Date(captured || Date.now()))}`}
            disabled={batch?.fileTimes}
            required
          />
          {!batch && <Input {...bind("/identifiers/0/value")} optional />}
          <Input {...bind("/device/maker")} required />
          <Input {...bind("/device/model")} required />
        </div>
        {!batch && (
          <ConveyanceEditor {...{ draft, faults }} onEdit={clearErrorsAt}>
            <TransportFields />
          </ConveyanceEditor>
        )}
        {batch && <Check label={t("fileTimes")} checked={batch.fileTimes} onChange={batch.setFileTimes} />}
      </Section>
      <Section title={t("cargo")}>
        <ThreatFields
          value={threats}
          onChange={setThreats}
          notExaminedHint={t("notExaminedHint")}
          errorAt={(index) => errorAt(`/goods/irregularities/${index}`)}
        />
        <div className={css.grid}>
          <div className={css.wide}>
            <Input {...bind("/goods/declared/0/description")} optional />
          </div>
          <Input {...bind("/goods/declared/0/hs")} hint={t("hsHint")} inputMode="numeric" optional />
          {draft.value["/goods/declared/0/hs"] && <Input {...bind("/hs_edition")} inputMode="numeric" required />}
          <Select {...bind("/goods/confirmed")} options={t.options("confirmed")} optional />
          {isIrregular(threats) && <Select {...bind("/goods/concealment")} options={concealments} optional />}
        </div>
      </Section>
      <Section title={t("attestation")}>
        <p>{t("attestationHint")}</p>
        <div className={css.grid}>
          <Select
            {...bind("/anonymization/images")}
            options={t.options("anonymization")}
            hint={t("inImagesHint")}
            required
          />
          <Select
            {...bind("/anonymization/metadata")}
            options={t.options("anonymization")}
            hint={t("inMetadataHint")}
            required
          />
          <div className={css.wide}>
            <Select {...bind("/licence/use")} options={t.options("licence")} hint={t("licenceHint")} required />
          </div>
        </div>
      </Section>
    </>
  );
}
