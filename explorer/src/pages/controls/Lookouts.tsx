/** The list of this member's lookouts, and the forms that set and end them. */
import { useQuery } from "@tanstack/react-query";
import { type ReactElement, useState } from "react";
import { api, ApiError, ok, type Schemas } from "../../api/client";
import { fieldOf, InputError } from "../../api/fields";
import { refresh } from "../../api/live";
import { type JsonObject, listAt, textAt } from "../../records/json";
import { useRolesText } from "../../shared/findings";
import {
  CONTAINER,
  type Lookout,
  PLATE,
  type Target,
  useDecidesForUnit,
  useLookoutText,
  useTargetText,
  VESSEL,
} from "../../shared/lookouts";
import { useSchemeOptions } from "../../shared/operators";
import { isoDay, useCountries, useText } from "../../text";
import { searchText } from "../../text/search";
import { announce, Loaded, Note } from "../../ui/feedback";
import { Button, Input, Select } from "../../ui/fields";
import { FormDialog } from "../../ui/forms";
import { Actions, Row } from "../../ui/layout";
import { Day } from "../../ui/marks";
import { useDraft } from "../../ui/state";
import { Table } from "../../ui/tables";
import css from "./controls.module.css";

/** The number of rows that the table adds at a time. The node returns all lookouts in one response. */
const PAGE_ROWS = 50;
const MAX_REASON_LENGTH = 200;
const MAX_IDENTIFIER_LENGTH = 64;
const MAX_NAME_LENGTH = 200;

async function changeLookouts(body: Schemas["LookoutForm"]): Promise<void> {
  await ok(api.POST("/v1/lookouts", { body }));
  // A lookout can add a partner's result to the account's notices.
  await refresh("lookouts", "status-changes");
}

export function Lookouts(): ReactElement {
  const t = useText("lookouts", "common");
  const mayChange = useDecidesForUnit();
  const targetText = useTargetText();
  const lookoutText = useLookoutText();
  const query = useQuery({ queryKey: ["lookouts"], queryFn: () => ok(api.GET("/v1/lookouts")), gcTime: 0 });
  const [search, setSearch] = useState("");
  const [rowLimit, setRowLimit] = useState(PAGE_ROWS);
  const [isAdding, setAdding] = useState(false);
  const [ending, setEnding] = useState<{ id: string; text: string }>();
  // The node returns identifiers without separators, so the filter ignores them.
  const matchesSearch = (it: Lookout): boolean =>
    [it.identifier, it.reason, it.author].some((text) => searchText(text).includes(searchText(search)));
  const endButton = (id: string, name: string, text: string): ReactElement => (
    <Button aria-label={`${t("end")}: ${name}`} onClick={() => setEnding({ id, text })}>
      {t("end")}
    </Button>
  );
  function renderList({ lookouts, unreadable = [] }: Schemas["LookoutsAnswer"]): ReactElement {
    const rows = lookouts.filter(matchesSearch);
    return (
      <>
        {unreadable.map((id) => (
          <Note key={id} tone="ended">
            <p>{t("unreadable", { id })}</p>
            {mayChange && endButton(id, id, id)}
          </Note>
        ))}
        {lookouts.length > 0 && (
          <Row>
            <Input type="search" label={t("search")} value={search} onChange={setSearch} />
          </Row>
        )}
        <Table
          label={t("title")}
          rows={rows.slice(0, rowLimit)}
          rowKey={(it) => it.id}
          empty={t(lookouts.length > 0 ? "noMatch" : "none")}
          columns={[
            { title: t("target"), cell: (it) => <b>{targetText(it)}</b> },
            { title: t("reason"), cell: (it) => <bdi className={css.reason}>{it.reason}</bdi> },
            { title: t("author"), text: (it) => it.author },
            { title: t("setOn"), cell: (it) => <Day at={it.set_ms} /> },
            { title: t("until"), cell: (it) => <Day at={it.until_ms} /> },
            mayChange && {
              title: t("actions"),
              numeric: true,
              cell: (it) => endButton(it.id, targetText(it), lookoutText(it)),
            },
          ]}
        />
        {rows.length > rowLimit && (
          <Actions>
            <span>{t("outOf", { part: rowLimit, whole: rows.length })}</span>
            <Button onClick={() => setRowLimit(rowLimit + PAGE_ROWS)}>{t("more")}</Button>
          </Actions>
        )}
      </>
    );
  }
  return (
    <>
      <p>{t("lead")}</p>
      {mayChange && (
        <Actions>
          <Button onClick={() => setAdding(true)}>{t("set")}</Button>
        </Actions>
      )}
      <Loaded query={query}>{renderList}</Loaded>
      {isAdding && <LookoutDialog draftName="lookout" onClose={() => setAdding(false)} />}
      {ending && (
        <FormDialog
          title={t("endTitle")}
          submit={t("endTitle")}
          danger
          onSubmit={() => changeLookouts({ end: ending.id }).then(() => announce(t("ended")))}
          onClose={() => setEnding(undefined)}
        >
          <p className={css.reason}>{ending.text}</p>
          <p>{t("endEffect")}</p>
        </FormDialog>
      )}
    </>
  );
}

/** A possible target in a control result. Only a firm has `roles`. */
type NamedTarget = Target & { roles: string[] };

const keyOf = ({ scheme, identifier, country }: Target): string =>
  [scheme, identifier, country].filter(Boolean).join(" ");

/** Returns each firm, container, plate and vessel of a control result once, unless its owner withholds the value. */
function targetsOf(document: JsonObject): NamedTarget[] {
  const containers = listAt(document, "/identifiers").filter((it) => textAt(it, "/scheme") === CONTAINER);
  const entries: NamedTarget[] = [
    ...[...listAt(document, "/operators"), ...containers].map((it) => ({
      scheme: textAt(it, "/scheme"),
      identifier: textAt(it, "/value"),
      roles: [textAt(it, "/role")],
    })),
    ...listAt(document, "/vehicles").map((it) => ({
      scheme: PLATE,
      identifier: textAt(it, "/plate"),
      country: textAt(it, "/country") || undefined,
      roles: [],
    })),
    // A declaration may name a vessel in either way, so both are offered.
    ...listAt(document, "/vessels").flatMap((vessel) =>
      ["/imo", "/name"].map((it) => ({ scheme: VESSEL, identifier: textAt(vessel, it), roles: [] })),
    ),
  ];
  const targets = new Map<string, NamedTarget>();
  for (const target of entries.filter((it) => it.scheme && it.identifier)) {
    const roles = [...(targets.get(keyOf(target))?.roles ?? []), ...target.roles];
    targets.set(keyOf(target), { ...target, roles });
  }
  return [...targets.values()];
}

/** The button that sets a lookout on a firm, container, plate or vessel of a control result. */
export function SetLookout({ resultId, document }: { resultId: string; document: JsonObject }): ReactElement | null {
  const t = useText("lookouts");
  const [isOpen, setOpen] = useState(false);
  const targets = targetsOf(document);
  if (!useDecidesForUnit() || targets.length === 0) return null;
  return (
    <>
      <Button onClick={() => setOpen(true)}>{t("set")}</Button>
      {isOpen && <LookoutDialog draftName={`lookout:${resultId}`} targets={targets} onClose={() => setOpen(false)} />}
    </>
  );
}

interface DialogProps {
  draftName: string;
  /** The targets to choose from. Without this list, the user types an identifier. */
  targets?: NamedTarget[];
  onClose: () => void;
}

function LookoutDialog({ draftName, targets, onClose }: DialogProps): ReactElement {
  const t = useText("lookouts", "watch", "resultFields", "resultLinks", "advice", "common");
  const countries = useCountries();
  const schemes = useSchemeOptions();
  const targetText = useTargetText();
  const rolesText = useRolesText();
  const target = targets?.length === 1 ? targets.map(keyOf).join() : "";
  const draft = useDraft(draftName, { target, scheme: CONTAINER, identifier: "", country: "", reason: "", until: "" });
  const isPlate = draft.value.scheme === PLATE;
  const isVessel = draft.value.scheme === VESSEL;
  async function submit(): Promise<void> {
    const { target, reason, until } = draft.value;
    const { scheme, identifier, country } = targets?.find((it) => keyOf(it) === target) ?? draft.value;
    const plateCountry = (scheme === PLATE && country) || undefined;
    try {
      await changeLookouts({ scheme, identifier, country: plateCountry, reason, until: until || undefined });
    } catch (error) {
      const isInvalid = error instanceof ApiError && error.code === "invalid-field" && fieldOf(error) === "identifier";
      if (isInvalid && scheme === PLATE) throw new InputError("identifier", t("wrong-form.plate"));
      throw isInvalid && scheme === VESSEL ? new InputError("identifier", t("badVessel")) : error;
    }
    draft.clear();
    announce(t("added"));
  }
  return (
    <FormDialog title={t("set")} submit={t("set")} draft={draft} onSubmit={submit} onClose={onClose}>
      <p>{t("setEffect")}</p>
      {targets ? (
        <Select
          label={t("target")}
          options={targets.map((it) => [keyOf(it), [rolesText(it.roles), targetText(it)].filter(Boolean).join(": ")])}
          required
          {...draft.bind("target")}
          data-field="identifier"
        />
      ) : (
        <>
          <Select
            label={t("firmScheme")}
            options={[
              [CONTAINER, t("scheme.container")],
              [PLATE, t("key.plate")],
              [VESSEL, t("key.vessel")],
              ...schemes,
            ]}
            blank={false}
            {...draft.bind("scheme")}
          />
          <Input
            label={t(isPlate ? "key.plate" : isVessel ? "vesselValue" : "firmIdentifier")}
            required
            maxLength={isVessel ? MAX_NAME_LENGTH : MAX_IDENTIFIER_LENGTH}
            {...draft.bind("identifier")}
          />
          {isPlate && (
            <Select
              label={t("field.vehicles.country")}
              hint={t("countryHint")}
              options={countries}
              blank={t("anyCountry")}
              optional
              {...draft.bind("country")}
            />
          )}
        </>
      )}
      <Input
        label={t("reason")}
        hint={t("reasonHint")}
        required
        maxLength={MAX_REASON_LENGTH}
        {...draft.bind("reason")}
      />
      <Input type="date" label={t("until")} hint={t("untilHint")} optional min={isoDay()} {...draft.bind("until")} />
    </FormDialog>
  );
}
