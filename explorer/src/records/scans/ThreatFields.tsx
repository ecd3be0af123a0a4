/** The fields for the threats in a scan's cargo. */
import type { ReactElement } from "react";
import { useLanguage, useText } from "../../text";
import { Button, type Options, Select } from "../../ui/fields";
import { Actions } from "../../ui/layout";
import css from "../records.module.css";
import { isIrregular, NO_THREAT, NOT_EXAMINED } from "./cargo";

/** Returns the entries of a code list as options, sorted by label. */
export function useCodes(list: "irregularity-types" | "concealment-methods"): Options {
  const { locale } = useLanguage();
  return useText("codes")
    .options(list)
    .sort((a, b) => a[1].localeCompare(b[1], locale));
}

interface Props {
  value: string[];
  onChange: (threats: string[]) => void;
  /** The hint to show while "not examined" is selected. */
  notExaminedHint?: string;
  /** Returns the error of the threat at an index. */
  errorAt?: (index: number) => string | undefined;
}

export function ThreatFields({ value: threats, onChange, notExaminedHint, errorAt }: Props): ReactElement {
  const t = useText("upload", "images", "common");
  const threatOptions = useCodes("irregularity-types");
  const placeholderOptions: Options = [
    [NOT_EXAMINED, t("notExamined")],
    [NO_THREAT, t("category.none")],
  ];
  function choose(index: number, threat: string): void {
    const newThreats = threats.with(index, threat);
    // Choosing "not examined" or "none" drops all other threats.
    onChange(isIrregular(newThreats) ? newThreats : [threat]);
  }
  return (
    <>
      {threats.map((threat, index) => {
        const label = index === 0 ? t("threat") : `${t("threat")} ${index + 1}`;
        return (
          <div key={index} className={css.threat}>
            <Select
              label={label}
              hint={threat === NOT_EXAMINED ? notExaminedHint : undefined}
              options={index === 0 ? [...placeholderOptions, ...threatOptions] : threatOptions}
              blank={threat ? false : undefined}
              error={errorAt?.(index)}
              value={threat}
              onChange={(it) => choose(index, it)}
              required
            />
            {threats.length > 1 && (
              <Button aria-label={`${t("remove")}: ${label}`} onClick={() => onChange(threats.toSpliced(index, 1))}>
                {t("remove")}
              </Button>
            )}
          </div>
        );
      })}
      {isIrregular(threats) && (
        <Actions>
          <Button kind="link" onClick={() => onChange([...threats, ""])}>
            {t("addThreat")}
          </Button>
        </Actions>
      )}
    </>
  );
}
