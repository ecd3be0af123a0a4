/**
 * The form for a declaration with one goods line (schemas/declaration/2.json). It has only the fields that risk models
 * or the screening use.
 */
import type { ReactElement } from "react";
import { useDeclarationWords } from "../../import/declarations";
import { ConveyanceEditor, NamedFirmFields, TransportFields } from "../../records/ConveyanceFields";
import { conveyanceFields, type Conveyances, withoutBlankEntries } from "../../records/conveyances";
import { CountryInput } from "../../records/CountryInput";
import { vehiclesFor } from "../../records/draft";
import type { Json } from "../../records/json";
import { useWords } from "../../records/words";
import { useSchemeOptions } from "../../shared/operators";
import { useText } from "../../text";
import { Input, Select } from "../../ui/fields";
import { Form } from "../../ui/forms";
import { useDraft } from "../../ui/state";
import css from "./analytics.module.css";
import { entriesOf, type Entry } from "./requests";

/** The props of a component in which the user supplies the declarations to score. */
export interface SourceProps {
  /** Scores the declarations that `read` returns. */
  onSubmit: (read: () => Promise<Entry[]>) => Promise<void>;
  /** Discards the scores of the earlier input. */
  onChange: () => void;
}

const TRANSPORT_MODES = ["1", "2", "3", "4", "5", "7", "8", "9"];
const OPERATOR_ROLES = ["importer", "exporter", "declarant", "carrier"] as const;
const REFERENCE_PATTERN = "[A-Za-z0-9.\\/_:\\-]{1,64}";

const EMPTY_FORM = {
  ...{ direction: "import", edition: "2022" },
  ...{ reference: "", mode: "", office: "", hs: "", origin: "", departure: "", mass: "", value: "", currency: "USD" },
  ...{ importerScheme: "", importer: "", exporterScheme: "", exporter: "", declarantScheme: "", declarant: "" },
  ...{ carrierScheme: "", carrier: "", container: "" },
};

type FormValues = typeof EMPTY_FORM & Conveyances;

function declarationOf(form: FormValues): Json {
  return {
    accepted: new Date().toISOString().replace(/\.\d+/, ""),
    direction: form.direction,
    hs_edition: form.edition,
    reference: form.reference,
    office: form.office || undefined,
    identifiers: form.container.trim() ? [{ scheme: "container", value: form.container.trim() }] : undefined,
    ...conveyanceFields(form),
    transport_mode: form.mode,
    route: { departure: form.departure || undefined },
    operators: OPERATOR_ROLES.filter((role) => form[role]).map((role) => ({
      role,
      scheme: form[`${role}Scheme`],
      value: form[role],
    })),
    lines: [
      {
        line: 1,
        hs: form.hs.replace(/\D/g, ""),
        origin: form.origin || undefined,
        net_mass: form.mass || undefined,
        value: form.value ? { amount: form.value, currency: form.currency.toUpperCase() } : undefined,
      },
    ],
  } as Json;
}

export function DeclarationForm({ onSubmit }: SourceProps): ReactElement {
  const schemes = useSchemeOptions();
  const t = useText("analytics");
  const words = useWords();
  const { title } = useDeclarationWords();
  const draft = useDraft<FormValues>("declaration", EMPTY_FORM);
  const { value, bind } = draft;
  const amountProps = { optional: true, type: "number", min: 0, step: "any" };
  function submit(): Promise<void> {
    draft.set(withoutBlankEntries(value));
    return onSubmit(async () => entriesOf([declarationOf(value)]));
  }
  return (
    <Form submit={t("do.score")} onSubmit={submit}>
      <div className={css.fields}>
        <Input label={title("reference")} required pattern={REFERENCE_PATTERN} {...bind("reference")} />
        <Select
          label={title("transport_mode")}
          options={TRANSPORT_MODES.map((it) => [it, words.value("/transport_mode", it)])}
          required
          {...bind("mode")}
          onChange={(mode) => draft.set({ mode, vehicles: vehiclesFor(mode, value.vehicles) })}
        />
        <Select
          label={title("direction")}
          options={words.options("/direction") ?? []}
          blank={false}
          {...bind("direction")}
        />
        <Input label={title("office")} optional pattern={REFERENCE_PATTERN} {...bind("office")} />
        <Input label={title("lines/0/hs")} hint={t("hsHint")} required pattern="(\d\d[. ]?){1,3}" {...bind("hs")} />
        <Input label={title("hs_edition")} required pattern="\d{4}" {...bind("edition")} />
        <CountryInput label={title("lines/0/origin")} optional {...bind("origin")} />
        <CountryInput label={title("departure")} optional {...bind("departure")} />
        <Input label={title("lines/0/net_mass")} {...amountProps} {...bind("mass")} />
        <Input label={title("lines/0/value")} {...amountProps} {...bind("value")} />
        <Input
          label={t("currency")}
          required={value.value !== ""}
          pattern="[A-Za-z]{3}"
          maxLength={3}
          {...bind("currency")}
        />
        <Input
          label={words.value("/identifiers/0/scheme", "container")}
          optional
          maxLength={64}
          {...bind("container")}
        />
      </div>
      <ConveyanceEditor draft={draft}>
        <TransportFields />
      </ConveyanceEditor>
      {OPERATOR_ROLES.map((role) => (
        <div key={role} className={css.fields}>
          <Input label={title(`${role}/value`)} optional maxLength={64} {...bind(role)} />
          <Select
            label={title(`${role}/scheme`)}
            options={schemes}
            required={value[role] !== ""}
            {...bind(`${role}Scheme`)}
          />
        </div>
      ))}
      <ConveyanceEditor draft={draft}>
        <NamedFirmFields />
      </ConveyanceEditor>
    </Form>
  );
}
