/** Shows the validation errors that the node returns for a new scan. */
import { type ReactElement, type RefObject, useRef, useState } from "react";
import { flushSync } from "react-dom";
import { useRouter } from "wouter";
import type { Schemas } from "../../../api/client";
import { useFaultHint } from "../../../records/advice";
import { isConveyance } from "../../../records/conveyances";
import { isWithin } from "../../../records/json";
import { useWords } from "../../../records/words";
import { type Text, useText } from "../../../text";
import { Note } from "../../../ui/feedback";

/** A validation error. For a duplicate reference, `href` links to the existing scan or proposal. */
export type Fault = Schemas["FaultAnswer"] & { href?: string };

export interface Faults {
  all: Fault[];
  /** Shows the errors, and returns whether there are any. */
  showErrors: (errors?: Fault[]) => boolean;
  /** Returns the error of a field, by its pointer. */
  errorAt: (pointer: string) => string | undefined;
  /** Drops the errors of a field that the user has changed. */
  clearErrorsAt: (pointer: string) => void;
  listRef: RefObject<HTMLDivElement | null>;
}

const textOf = (t: Text<"upload" | "resultEntry" | "common">, { code }: Fault): string =>
  t.code("fault", t.has(`fault.${code}`) ? code : "invalid");

export function useFaults(): Faults {
  const t = useText("upload", "resultEntry", "common");
  const listRef = useRef<HTMLDivElement>(null);
  const [all, setAll] = useState<Fault[]>([]);
  return {
    ...{ all, listRef },
    showErrors(errors = []) {
      flushSync(() => setAll(errors));
      listRef.current?.focus();
      return errors.length > 0;
    },
    errorAt(pointer) {
      const fault = all.find((it) => it.pointer === pointer);
      return fault && textOf(t, fault);
    },
    clearErrorsAt: (pointer) => setAll((before) => before.filter((it) => !isWithin(it.pointer, pointer))),
  };
}

/** A link that opens in a new tab, because the chosen files would be lost if the user left the form. */
export function NewTabLink({ href, children }: { href: string; children: string }): ReactElement {
  return (
    <a href={useRouter().base + href} target="_blank">
      {children}
    </a>
  );
}

/** Shows a field's name, followed by its error. For an image, shows the name of its file in `files`. */
export function FaultLine({ fault, files = [] }: { fault: Fault; files?: File[] }): ReactElement {
  const t = useText("upload", "resultEntry", "common");
  const { pointer, href } = fault;
  const hint = useFaultHint()(fault);
  const file = files[Number(/^\/images\/(\d+)/.exec(pointer)?.[1])];
  const words = useWords();
  const label = isConveyance(pointer) ? words.path(pointer) : t.code("field", pointer);
  const fieldName = file?.name ?? (isWithin(pointer, "/goods/irregularities") ? t("threat") : label);
  return (
    <>
      {fieldName}: {textOf(t, fault)} <small>{hint}</small>
      {href && <NewTabLink href={href}>{t("openExisting")}</NewTabLink>}
    </>
  );
}

export function FaultList(props: { faults: Faults; title: string; files?: File[] }): ReactElement | false {
  const { faults, title, files } = props;
  return (
    faults.all.length > 0 && (
      <div ref={faults.listRef} role="alert" tabIndex={-1}>
        <Note tone="ended">
          <p>{title}</p>
          <ul>
            {faults.all.map((fault, index) => (
              <li key={index}>
                <FaultLine {...{ fault, files }} />
              </li>
            ))}
          </ul>
        </Note>
      </div>
    )
  );
}
