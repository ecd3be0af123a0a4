/** The titles and the usual values of the fields that an import fills. */
import { useWords } from "../records/words";
import { SCHEMES } from "../shared/operators";
import { useText } from "../text";
import type { Options } from "../ui/fields";
import { useDeclarationWords } from "./declarations";
import type { MappedKind } from "./reading";

export interface FieldWords {
  title: (field: string) => string;
  /** Suggestions for a constant or a translation. */
  choices: (field: string) => Options;
}

export function useFieldWords(kind: MappedKind): FieldWords {
  const [t, c, o, words] = [useText("import"), useText("common"), useText("operators"), useWords()];
  const declared = useDeclarationWords();
  if (kind === "declarations") return declared;
  if (kind === "control-result")
    return { title: (field) => words.path(`/${field}`), choices: (field) => words.options(`/${field}`) ?? [] };
  const answers: Options = [
    ["yes", c("yes")],
    ["no", c("no")],
  ];
  const choices = new Map<string, Options>([
    ["scheme", SCHEMES.map((it) => [it, ""])],
    ["types", o.options("type")],
    ["roles", o.options("role")],
    ["status", o.options("standing")],
    ["consent", answers],
    ["publish", answers],
  ]);
  return { title: (field) => t.code("field", field), choices: (field) => choices.get(field) ?? [] };
}
