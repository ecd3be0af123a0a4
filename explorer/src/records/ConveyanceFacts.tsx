/** Displays the vehicles, vessels, seal numbers and transport documents of a scan. */
import type { ReactNode } from "react";
import { TRANSPORT_LISTS } from "./conveyances";
import { type JsonObject, listAt } from "./json";
import { useWords } from "./words";

/** Returns one item of `Facts` for each list that the document has, with one line for each entry. */
export function useTransportFacts(document: JsonObject | undefined): [label: string, value: ReactNode][] {
  const words = useWords();
  return TRANSPORT_LISTS.map((name) => {
    const lines = listAt(document, `/${name}`).map((it) => words.value(`/${name}/0`, it));
    return [words.label(`/${name}`), lines.some(Boolean) && lines.map((it, index) => <p key={index}>{it}</p>)];
  });
}
