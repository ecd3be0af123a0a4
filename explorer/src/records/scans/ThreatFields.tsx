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
  errorAt?: (at: number) => string | undefined;
}

export function ThreatFields({ value: threats, onChange, notExaminedHint, errorAt }: Props): ReactElement {
  const t = useText("upload", "images", "common");
  const types = useCodes("irregularity-types");
  const states: Options = [
    [NOT_EXAMINED, t("notExamined")],
    [NO_THREAT, t("category.none")],
  ];
  function choose(at: number, threat: string): void {
    const changed = threats.with(at, threat);
    onChange(isIrregular(changed) ? changed : [threat]);
  }
  return (
    <>
      {threats.map((threat, at) => {
        const label = at === 0 ? t("threat") : `${t("threat")} ${at + 1}`;
        return (
          <div key={at} className={css.threat}>
            <Select
              label={label}
              hint={threat === NOT_EXAMINED ? notExaminedHint : undefined}
              options={at === 0 ? [...states, ...types] : types}
              blank={threat ? false : undefined}
              error={errorAt?.(at)}
              value={threat}
              onChange={(it) => choose(at, it)}
              required
            />
            {threats.length > 1 && (
              <Button aria-label={`${t("remove")}: ${label}`} onClick={() => onChange(threats.toSpliced(at, 1))}>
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
