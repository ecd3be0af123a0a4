/** The fields that an owner withholds. A record does not name those, but the agreement that covers it does. */
import { useQuery } from "@tanstack/react-query";
import { api, ok } from "../api/client";
import { steps } from "./json";
import { type Result, type } from "./results";

/** Returns the patterns of a result's withheld fields. */
export function useWithheld(result: Result): string[] {
  const ids = (result.partial && result.sharing?.agreements) || [];
  const { data = [] } = useQuery({
    queryKey: ["agreements", "withheld", ids],
    async queryFn() {
      const agreements = await Promise.all(
        ids.map((id) => ok(api.GET("/v1/agreements/{id}", { params: { path: { id } } }))),
      );
      const lists = agreements.map(({ terms }) => terms.shares.find((it) => it.type === type)?.withheld ?? []);
      // The agreement that withholds the fewest fields applies.
      return lists.toSorted((a, b) => a.length - b.length)[0] ?? [];
    },
  });
  return data;
}

/** Whether an agreement's pattern covers a field. In a pattern, `*` stands for every entry of a list. */
export function covers(pattern: string, pointer: string): boolean {
  const field = steps(pointer);
  return steps(pattern).every((step, at) => at < field.length && (step === "*" || step === field[at]));
}
