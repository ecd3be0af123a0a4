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

/** A progress bar. Without `done`, the bar shows only that work is in progress. */
export function Progress({ label, done, total }: { label: string; done?: number; total?: number }): ReactElement {
  return (
    <label className={css.progress}>
      {label}
      <progress value={done} max={total} />
    </label>
  );
}

/**
 * Returns a translated explanation of why a field or parameter is invalid; undefined if the error's cause has no
 * translation.
 */
export function useFieldErrorText(error: Error | null | undefined): string | undefined {
  const t = useText("causes");
  const cause = error instanceof ApiError ? error.fieldError.cause : undefined;
  return cause && t.has(cause) ? t(cause as Key<"causes">) : undefined;
}

/** Explains an error and what to do about it. A second line shows the node's English detail and the error code. */
export function ErrorNote({ error, retry }: { error: Error; retry?: () => unknown }): ReactElement {
  const t = useText("errors");
  const c = useText("common");
  const { code = "", hint = "" } = error instanceof ApiError ? error : {};
  const hasTranslation = t.has(`error.${code}`);
  const causeText = useFieldErrorText(error);
  // Hide the detail of `irregular-rfc`, an error about a Mexican tax id (RFC). The detail tells the user to pass an API
  // or command-line option, but the form has a checkbox instead.
  const detail = error instanceof ApiError && error.fieldError.cause === "irregular-rfc" ? "" : error.message;
  return (
    <div className={css.note} data-tone="ended" role="alert">
      <p>{causeText ?? (hasTranslation ? t.code("error", code) : <Hint>{error.message}</Hint>)}</p>
      {code && (
        <p lang="en">
          <small>
            <Hint>{hasTranslation || causeText ? detail : hint}</Hint> <code>[{code}]</code>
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

/**
 * Shows a query's data. If a refetch fails, the older data stays visible below the error, so that open forms keep their
 * input.
 */
export function Loaded<T>({ query, children }: { query: Query<T>; children: (data: T) => ReactNode }): ReactElement {
  return (
    <>
      {query.error && <ErrorNote error={query.error} retry={() => query.refetch()} />}
      {query.data === undefined ? !query.error && <Loading /> : children(query.data)}
    </>
  );
}

const TOAST_MS = 5_000;

/** Shows a brief confirmation message, which screen readers also announce. */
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
