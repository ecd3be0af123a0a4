/** State that outlives a component: drafts in the tab's session storage, and filters in the URL. */
import { useState } from "react";
import { useSearchParams } from "wouter";
import { useSession } from "../api/session";

export interface Draft<T> {
  value: T;
  set: (changes: Partial<T>) => void;
  /**
   * Returns the props that connect a form control to one field. `data-field` lets the control show the node's errors
   * for that field.
   */
  bind: <K extends keyof T>(name: K) => { value: T[K]; onChange: (value: T[K]) => void; "data-field": string };
  /** Forgets the draft, after it was submitted or cancelled. */
  clear: () => void;
  /** Whether the input comes from an earlier visit to the form. */
  isRestored: boolean;
}

/**
 * Stores a form's input. The input survives navigation, a reload and an expired session, until the user logs out. Do
 * not use it for secrets.
 *
 * As soon as the user changes any field, the initial value of `pinnedField` is stored too. Later changes to `initial`
 * then do not affect that field.
 */
export function useDraft<T extends object>(name: string, initial: T, pinnedField?: keyof T): Draft<T> {
  const { account, genesis } = useSession();
  const key = `draft:${genesis}:${account.name}:${name}`;
  // Only changed fields are stored. The other fields always take their values from `initial`.
  const [changedFields, setChangedFields] = useState(
    () => JSON.parse(sessionStorage.getItem(key) ?? "{}") as Partial<T>,
  );
  const [isRestored, setRestored] = useState(Object.keys(changedFields).length > 0);
  const value = { ...initial, ...changedFields };
  const set = (changes: Partial<T>): void =>
    setChangedFields((before) => {
      const after = { ...(pinnedField ? { [pinnedField]: initial[pinnedField] } : {}), ...before, ...changes };
      sessionStorage.setItem(key, JSON.stringify(after));
      return after;
    });
  return {
    value,
    set,
    isRestored,
    bind: (field) => ({
      value: value[field],
      onChange: (it) => set({ [field]: it } as unknown as Partial<T>),
      "data-field": String(field),
    }),
    clear() {
      sessionStorage.removeItem(key);
      setChangedFields({});
      setRestored(false);
    },
  };
}

export interface Filters<Name extends string> {
  /** The filters that are set, ready to be sent as query parameters. */
  value: Partial<Record<Name, string>>;
  set: (changes: Partial<Record<Name, string>>) => void;
  bind: (name: Name) => { value: string; onChange: (value: string) => void };
}

/** Filters in the query string, so that a list can be bookmarked and shared. */
export function useFilters<Name extends string>(...names: Name[]): Filters<Name> {
  const [params, setParams] = useSearchParams();
  const set: Filters<Name>["set"] = (changes) => {
    const next = new URLSearchParams(location.search);
    for (const [name, value] of Object.entries<string | undefined>(changes)) {
      if (value) next.set(name, value);
      else next.delete(name);
    }
    setParams(next, { replace: true });
  };
  const entries = names.flatMap((name) => (params.get(name) ? [[name, params.get(name)]] : []));
  return {
    value: Object.fromEntries(entries) as Filters<Name>["value"],
    set,
    bind: (name) => ({
      value: params.get(name) ?? "",
      onChange: (it) => set({ [name]: it } as Filters<Name>["value"]),
    }),
  };
}
