/** Forms and dialogs. */
import { useMutation } from "@tanstack/react-query";
import { type ReactElement, type ReactNode, type Ref, useEffect, useId, useRef, useState } from "react";
import { ApiError } from "../api/client";
import { controlNamesOf } from "../api/fields";
import { useText } from "../text";
import { useErrorText } from "../text/errors";
import { ErrorNote, Note } from "./feedback";
import { Button, FieldError } from "./fields";
import { Actions } from "./layout";
import type { Draft } from "./state";
import css from "./ui.module.css";
import { useTranslatedValidity } from "./validity";

/** A modal dialog, open while it is rendered. Without `onClose` the user cannot dismiss it. */
export function Dialog({
  title,
  onClose,
  children,
}: {
  title: string;
  onClose?: () => void;
  children: ReactNode;
}): ReactElement {
  const dialog = useRef<HTMLDialogElement>(null);
  const id = useId();
  useEffect(() => {
    const opener = document.activeElement;
    dialog.current?.showModal();
    return () => void (opener instanceof HTMLElement && opener.focus());
  }, [dialog]);
  return (
    <dialog
      ref={dialog}
      className={css.dialog}
      aria-labelledby={id}
      onClose={(event) => {
        event.stopPropagation();
        if (onClose) onClose();
        else event.currentTarget.showModal();
      }}
    >
      <div className={css.stack}>
        <h2 id={id}>{title}</h2>
        {children}
      </div>
    </dialog>
  );
}

interface FormProps {
  /** Label of the submit button. */
  submit: string;
  /** Whether the action cannot be undone. */
  danger?: boolean;
  /** Whether another form on the page has the primary button. */
  secondary?: boolean;
  /** If this fails, the form shows the error and keeps its input. */
  onSubmit: () => Promise<unknown>;
  /** A second submit action. If present, its button is the primary one. */
  secondAction?: { submit: string; onSubmit: () => Promise<unknown>; ref?: Ref<HTMLButtonElement> };
  onCancel?: () => void;
  /** The stored input of the form, which Cancel discards. */
  draft?: Pick<Draft<object>, "clear" | "isRestored">;
  /** Label of the cancel button; by default, "Cancel". */
  cancel?: string;
  /** Additional controls after the buttons. */
  extraControls?: ReactNode;
  /** Whether the alerts and the buttons stick to the bottom of the window when the form is taller than the window. */
  sticky?: boolean;
  /** Additional alerts of a sticky form. */
  alerts?: ReactNode;
  children?: ReactNode;
}

export function Form({
  submit,
  danger,
  secondary,
  onSubmit,
  secondAction,
  onCancel,
  cancel,
  draft,
  extraControls,
  sticky,
  alerts,
  children,
}: FormProps): ReactElement {
  const c = useText("common");
  const {
    mutate,
    isPending,
    error,
    variables: wasSecondActionChosen,
  } = useMutation({
    mutationFn: (isSecond: boolean) => (secondAction && isSecond ? secondAction.onSubmit() : onSubmit()),
  });
  const form = useRef<HTMLFormElement>(null);
  const validityHandlers = useTranslatedValidity();
  const errorText = useErrorText();
  const text = error instanceof ApiError ? errorText(error) : error?.message;
  // Set to the current error when the user edits the invalid field. The field then stops showing that error.
  const [dismissedError, setDismissedError] = useState<Error | null>(null);
  const names = controlNamesOf(error);
  useEffect(() => {
    const controls = [...(form.current?.querySelectorAll<HTMLElement>("[data-field]") ?? [])];
    const control = controls.find((it) => controlNamesOf(error).includes(it.dataset.field ?? ""));
    control?.closest("details")?.setAttribute("open", "");
    control?.focus();
  }, [error, form]);
  const buttons = (
    <Actions>
      <Button
        type="submit"
        kind={danger ? "danger" : secondary || secondAction ? undefined : "primary"}
        aria-disabled={isPending}
      >
        {isPending && !wasSecondActionChosen ? c("working") : submit}
      </Button>
      {secondAction && (
        <Button ref={secondAction.ref} type="submit" name="other" kind="primary" aria-disabled={isPending}>
          {isPending && wasSecondActionChosen ? c("working") : secondAction.submit}
        </Button>
      )}
      {onCancel && <Button onClick={discardDraftThen(draft, onCancel)}>{cancel ?? c("cancel")}</Button>}
      {extraControls}
    </Actions>
  );
  return (
    <form
      ref={form}
      className={css.stack}
      data-sticky={sticky || undefined}
      {...validityHandlers}
      onChange={({ target }) => names.includes((target as HTMLElement).dataset.field ?? "") && setDismissedError(error)}
      onSubmit={(event) => {
        event.preventDefault();
        event.stopPropagation();
        // The button of `secondAction` has the name "other".
        if (!isPending) mutate((event.nativeEvent as SubmitEvent).submitter?.getAttribute("name") === "other");
      }}
    >
      {draft?.isRestored && <Note>{c("restored")}</Note>}
      <FieldError value={text && dismissedError !== error ? { names, text } : undefined}>{children}</FieldError>
      {sticky ? (
        <div className={css.foot}>
          <div className={css.alerts}>
            {alerts}
            {error && <ErrorNote error={error} />}
          </div>
          {buttons}
        </div>
      ) : (
        <>
          {error && (
            <div ref={reveal}>
              <ErrorNote error={error} />
            </div>
          )}
          {buttons}
        </>
      )}
    </form>
  );
}

/** Returns a handler that discards the draft, and then leaves the form. */
export const discardDraftThen = (draft: FormProps["draft"], leave: () => void) => (): void => {
  draft?.clear();
  leave();
};

/** A ref that scrolls its element into view when the element appears. */
export const reveal = (element: HTMLElement | null): void => void element?.scrollIntoView({ block: "center" });

/** A form in a dialog, which closes when the form succeeds. */
export function FormDialog({
  title,
  onClose,
  onSubmit,
  ...form
}: Omit<FormProps, "onCancel"> & { title: string; onClose: () => void }): ReactElement {
  return (
    <Dialog title={title} onClose={discardDraftThen(form.draft, onClose)}>
      <Form {...form} onCancel={onClose} onSubmit={() => onSubmit().then(onClose)} />
    </Dialog>
  );
}
