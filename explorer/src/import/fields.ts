/** Titles and suggested values for the fields that an import fills. */
import { ruleAt } from "../records/schema";
import { useWords } from "../records/words";
import { useSchemeOptions } from "../shared/operators";
import { useCountries, useFormat, useText } from "../text";
import type { Options } from "../ui/fields";
import { useDeclarationWords } from "./declarations";
import type { MappedKind, PreviewRow } from "./reading";

export interface FieldWords {
  title: (field: string) => string;
  /**
   * Returns the values to offer for a field's constant or translation. `allowed` lists the values that the node
   * accepts, if it restricts them.
   */
  choices: (field: string, allowed?: string[]) => Options;
}

/**
 * Returns a function that formats a row's identifier (`<scheme> <identifier>`), with the scheme's name in place of its
 * code.
 */
export function useIdentifier(): (row: Pick<PreviewRow, "understood">) => string {
  const format = useFormat();
  return ({ understood }) => (understood?.identifier ?? "").replace(/^\S+(?= )/, format.scheme);
}

export function useFieldWords(kind: MappedKind): FieldWords {
  const t = useText("import");
  const commonText = useText("common");
  const operatorText = useText("operators");
  const words = useWords();
  const declarationWords = useDeclarationWords();
  const countries = useCountries();
  const schemes = useSchemeOptions();
  const resultText = useText("resultFields");
  if (kind === "declarations") return declarationWords;
  if (kind === "control-result") {
    const choices = (field: string, allowed: string[] = []): Options =>
      ruleAt(`/${field}`).kind === "country"
        ? countries
        : (words.options(`/${field}`) ??
          allowed.map((it) => [it, resultText.has(`units.${it}`) ? resultText.code("units", it) : it]));
    return { title: (field) => words.path(`/${field}`), choices };
  }
  const yesNoOptions: Options = [
    ["yes", commonText("yes")],
    ["no", commonText("no")],
  ];
  const choices = new Map<string, Options>([
    ["scheme", schemes],
    ["country", countries],
    ["types", operatorText.options("type")],
    ["roles", operatorText.options("role")],
    ["status", operatorText.options("standing")],
    ["consent", yesNoOptions],
    ["publish", yesNoOptions],
  ]);
  function labelledChoices(field: string, allowed: string[] = []): Options {
    const known = choices.get(field) ?? [];
    const labels = new Map(known);
    return allowed.length > 0 ? allowed.map((it) => [it, labels.get(it) ?? it]) : known;
  }
  return { title: (field) => t.code("field", field), choices: labelledChoices };
}
