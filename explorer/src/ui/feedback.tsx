/** Loading, empty, error and success states. */
import { type ReactElement, type ReactNode, useEffect, useState } from "react";
import { ApiError } from "../api/client";
import { useText } from "../text";
import { useErrorText, useIsEnglish } from "../text/errors";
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
 * The node's own English text below a translated message. Only an English page shows the text directly. Any other page
 * folds it away, as every page does with the error code.
 */
export function NodeDetail({ text, code }: { text: string; code?: string }): ReactElement {
  const c = useText("common");
  const isEnglish = useIsEnglish();
  const detail = text && (
    <p lang="en">
      <small>
        <Hint>{text}</Hint>
      </small>
    </p>
  );
  return (
    <>
      {isEnglish && detail}
      {(code || (detail && !isEnglish)) && (
        <details>
          <summary>
            <small>{c("technical")}</small>
          </summary>
          {!isEnglish && detail}
          {code && <code>[{code}]</code>}
        </details>
      )}
    </>
  );
}

function Refusal({ error }: { error: ApiError }): ReactElement {
  const c = useText("common");
  const text = useErrorText()(error);
  // Hide the detail of `irregular-rfc`, an error about a Mexican tax id (RFC). The detail tells the user to pass an API
  // or command-line option, but the form has a checkbox instead.
  const detail = error.fieldError.cause === "irregular-rfc" ? "" : error.message;
  // A translation replaces the hint, unless the hint is specific to a file.
  const hint = !text || error.code === "bad-file" ? error.hint : "";
  return (
    <>
      <p>{text ?? c("unexpectedError")}</p>
      <NodeDetail text={[detail, hint].filter(Boolean).join("; ")} code={error.code} />
    </>
  );
}

/** Explains an error and what to do about it. Unless it is an `ApiError`, its message must be translated already. */
export function ErrorNote({ error, retry }: { error: Error; retry?: () => unknown }): ReactElement {
  const c = useText("common");
  return (
    <div className={css.note} data-tone="ended" role="alert">
      {error instanceof ApiError ? (
        <Refusal error={error} />
      ) : (
        <p>
          <Hint>{error.message}</Hint>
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
