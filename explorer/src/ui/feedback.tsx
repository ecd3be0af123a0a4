/** Loading, empty, error and success states. */
import { type ReactElement, type ReactNode, useEffect, useState } from "react";
import { ApiError } from "../api/client";
import { type Key, useText } from "../text";
import { Hint } from "./manual";
import type { Tone } from "./marks";
import css from "./ui.module.css";

export function Note({ tone = "neutral", children }: { tone?: Tone; children: ReactNode }): ReactElement {
  return (
    <div className={css.note} data-tone={tone}>
      {children}
    </div>
  );
}

export const Empty = ({ children }: { children: ReactNode }): ReactElement => <p className={css.empty}>{children}</p>;

export function Loading(): ReactElement {
  return (
    <p className={css.loading} role="status" data-loading>
      {useText("common")("loading")}
    </p>
  );
}

/** Without `done`, the bar shows only that work is in progress. */
export function Progress({ label, done, total }: { label: string; done?: number; total?: number }): ReactElement {
  return (
    <label className={css.progress}>
      {label}
      <progress value={done} max={total} />
    </label>
  );
}

/** Returns the translated cause of an invalid field or parameter, if the node names a common one. */
export function useFieldErrorText(error: Error | null | undefined): string | undefined {
  const t = useText("causes");
  const cause = error instanceof ApiError ? error.fieldError.cause : undefined;
  return cause && t.has(cause) ? t(cause as Key<"causes">) : undefined;
}

/** Says what happened and what to do. The node's own detail, which is in English, follows with the code. */
export function ErrorNote({ error, retry }: { error: Error; retry?: () => unknown }): ReactElement {
  const t = useText("errors");
  const c = useText("common");
  const { code = "", hint = "" } = error instanceof ApiError ? error : {};
  const known = t.has(`error.${code}`);
  const causeText = useFieldErrorText(error);
  // Hide the detail of `irregular-rfc`. It mentions an option of the API and the command line, for which the form has a
  // checkbox.
  const detail = error instanceof ApiError && error.fieldError.cause === "irregular-rfc" ? "" : error.message;
  return (
    <div className={css.note} data-tone="ended" role="alert">
      <p>{causeText ?? (known ? t.code("error", code) : <Hint>{error.message}</Hint>)}</p>
      {code && (
        <p lang="en">
          <small>
            <Hint>{known || causeText ? detail : hint}</Hint> <code>[{code}]</code>
          </small>
        </p>
      )}
      {retry && (
        <button type="button" className={css.button} data-kind="link" onClick={retry}>
          {c("retry")}
        </button>
      )}
    </div>
  );
}

interface Query<T> {
  data: T | undefined;
  error: Error | null;
  refetch: () => unknown;
}

/** Shows a query's data. If a refetch fails, the error appears above the older data, so that open forms stay. */
export function Loaded<T>({ query, children }: { query: Query<T>; children: (data: T) => ReactNode }): ReactElement {
  return (
    <>
      {query.error && <ErrorNote error={query.error} retry={() => query.refetch()} />}
      {query.data === undefined ? !query.error && <Loading /> : children(query.data)}
    </>
  );
}

const TOAST_MS = 5_000;

/** Confirms a completed action, to screen readers too. */
export function announce(text: string): void {
  dispatchEvent(new CustomEvent("precinto:announce", { detail: text }));
}

export function Toast(): ReactElement {
  const [text, setText] = useState("");
  useEffect(() => {
    let timer: number | undefined;
    const show = (event: Event): void => {
      setText((event as CustomEvent<string>).detail);
      clearTimeout(timer);
      timer = window.setTimeout(() => setText(""), TOAST_MS);
    };
    addEventListener("precinto:announce", show);
    return () => removeEventListener("precinto:announce", show);
  }, []);
  return (
    <div className={css.toast} role="status">
      {text}
    </div>
  );
}
