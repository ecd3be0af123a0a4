/** The fields of a new scan besides its files. In a batch, they apply to every scan. */
import type { ComponentProps, ReactElement } from "react";
import { zoneAt } from "../../../records/draft";
import { useLanguage, useText } from "../../../text";
import { Button, Check, Input, type Options, Select } from "../../../ui/fields";
import { Actions, Section } from "../../../ui/layout";
import css from "../images.module.css";
import { type Entry, type Field, REFERENCE_CHARACTERS } from "./document";
import type { Faults } from "./Faults";

interface Props {
  draft: { value: Entry; set: (changes: Partial<Entry>) => void };
  faults: Faults;
  /** In a batch, the reference is a prefix, and the time of capture can come from each file. */
  batch?: { fileTimes: boolean; setFileTimes: (used: boolean) => void };
}

export function Facts({ draft, faults: { errorAt, edit }, batch }: Props): ReactElement {
  const [t, language] = [useText("upload", "images", "codes", "common"), useLanguage()];
  const bind = (name: Field): Pick<ComponentProps<typeof Input>, "label" | "value" | "error" | "onChange"> => ({
    label: t(`field.${name}`),
    value: draft.value[name],
    error: errorAt(name),
    onChange(value) {
      edit(name);
      draft.set({ [name]: value });
    },
  });
  const { threats, "/captured": captured } = draft.value;
  const sorted = (prefix: string): Options =>
    t.options(prefix).sort((a, b) => a[1].localeCompare(b[1], language.locale));
  function setThreats(changed: string[]): void {
    edit("/goods/irregularities");
    draft.set({ threats: changed[0] === "none" ? ["none"] : changed });
  }
  const irregular = !["", "none"].includes(threats[0] ?? "");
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
        {batch && <Check label={t("fileTimes")} checked={batch.fileTimes} onChange={batch.setFileTimes} />}
      </Section>
      <Section title={t("cargo")}>
        {threats.map((threat, at) => (
          <div key={at} className={css.grid}>
            <div className={css.wide}>
              <Select
                label={at === 0 ? t("threat") : `${t("threat")} ${at + 1}`}
                options={[
                  ...(at === 0 ? [["none", t("category.none")] as const] : []),
                  ...sorted("irregularity-types"),
                ]}
                error={errorAt(`/goods/irregularities/${at}`)}
                value={threat}
                onChange={(it) => setThreats(threats.with(at, it))}
                required
              />
            </div>
          </div>
        ))}
        {irregular && (
          <Actions>
            <Button kind="link" onClick={() => setThreats([...threats, ""])}>
              {t("addThreat")}
            </Button>
            {threats.length > 1 && (
              <Button kind="link" onClick={() => setThreats(threats.slice(0, -1))}>
                {t("removeThreat")}
              </Button>
            )}
          </Actions>
        )}
        <div className={css.grid}>
          <div className={css.wide}>
            <Input {...bind("/goods/declared/0/description")} optional />
          </div>
          <Select {...bind("/goods/confirmed")} options={t.options("confirmed")} optional />
          {irregular && <Select {...bind("/goods/concealment")} options={sorted("concealment-methods")} optional />}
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
