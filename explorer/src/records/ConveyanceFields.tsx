/** The inputs for vehicles, vessels, seal numbers, transport documents and named firms. */
import type { ReactElement, ReactNode } from "react";
import { useText } from "../text";
import { type Conveyances, conveyancesOf } from "./conveyances";
import { EditorContext, Entries, SchemaField, type ValidationError } from "./inputs";
import css from "./inputs.module.css";
import { type Json, listAt, put, steps } from "./json";

const Entry = ({ children }: { children: ReactNode }): ReactElement => <div className={css.fluid}>{children}</div>;

/** The four lists of a consignment's transport. The buttons of the empty lists share one line. */
export function TransportFields(): ReactElement {
  const t = useText("resultEntry");
  return (
    <div className={css.lists}>
      <Entries pointer="/vehicles">
        {(path) => (
          <Entry>
            <SchemaField pointer={`${path}/plate`} hint={t("plateHint")} />
            <SchemaField pointer={`${path}/country`} optional />
          </Entry>
        )}
      </Entries>
      <Entries pointer="/vessels">
        {(path) => (
          <Entry>
            <SchemaField pointer={`${path}/imo`} />
            <SchemaField pointer={`${path}/name`} />
          </Entry>
        )}
      </Entries>
      <Entries pointer="/seal_numbers">
        {(path) => (
          <Entry>
            <SchemaField pointer={path} />
          </Entry>
        )}
      </Entries>
      <Entries pointer="/transport_documents">
        {(path) => (
          <Entry>
            <SchemaField pointer={`${path}/kind`} />
            <SchemaField pointer={`${path}/number`} />
            <SchemaField pointer={`${path}/issuer`} hint={t("issuerHint")} optional />
          </Entry>
        )}
      </Entries>
    </div>
  );
}

export function NamedFirmFields(): ReactElement {
  const t = useText("resultEntry");
  return (
    <Entries pointer="/named_operators">
      {(path) => (
        <Entry>
          <SchemaField pointer={`${path}/role`} />
          <SchemaField pointer={`${path}/name`} hint={t("firmNameHint")} />
          <SchemaField pointer={`${path}/country`} optional />
        </Entry>
      )}
    </Entries>
  );
}

interface EditorProps {
  /** A draft that has each list as one of its fields. */
  draft: { value: Conveyances; set: (changes: Conveyances) => void };
  faults?: ValidationError[];
  /** Called with the pointer of a field that the user has changed. */
  onEdit?: (pointer: string) => void;
  children: ReactNode;
}

/** Connects these inputs to a form that does not edit a whole control result. */
export function ConveyanceEditor({ draft, faults = [], onEdit, children }: EditorProps): ReactElement {
  const document = conveyancesOf(draft.value);
  function change(pointer: string, value: Json | undefined): void {
    const [list = ""] = steps(pointer);
    draft.set({ [list]: listAt(put(document, pointer, value), `/${list}`) });
    onEdit?.(pointer);
  }
  return <EditorContext value={{ document, faults, clashes: [], change }}>{children}</EditorContext>;
}
