/** The list of this member's lookouts, and the forms that set and end them. */
import { useQuery } from "@tanstack/react-query";
import { type ReactElement, useState } from "react";
import { api, ok, type Schemas } from "../../api/client";
import { refresh } from "../../api/live";
import { type JsonObject, listAt, textAt } from "../../records/json";
import { useRolesText } from "../../shared/findings";
import {
  CONTAINER,
  type Lookout,
  type Target,
  useDecidesForUnit,
  useLookoutText,
  useTargetText,
} from "../../shared/lookouts";
import { useSchemeOptions } from "../../shared/operators";
import { isoDay, useText } from "../../text";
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
  const matchesSearch = (it: Lookout): boolean =>
    [it.identifier, it.reason, it.author].some((text) => text.toLowerCase().includes(search.trim().toLowerCase()));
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

/** A firm or container of a control result. `roles` is empty for a container. */
type NamedTarget = Target & { roles: string[] };

const keyOf = ({ scheme, identifier }: Target): string => `${scheme} ${identifier}`;

/** Returns each firm and container of a control result once, unless its owner withholds the identifier. */
function targetsOf(document: JsonObject): NamedTarget[] {
  const containers = listAt(document, "/identifiers").filter((it) => textAt(it, "/scheme") === CONTAINER);
  const targets = new Map<string, NamedTarget>();
  for (const entry of [...listAt(document, "/operators"), ...containers]) {
    const target = { scheme: textAt(entry, "/scheme"), identifier: textAt(entry, "/value") };
    const roles = [...(targets.get(keyOf(target))?.roles ?? []), textAt(entry, "/role")];
    if (target.scheme && target.identifier) targets.set(keyOf(target), { ...target, roles });
  }
  return [...targets.values()];
}

/** The button that sets a lookout on a firm or a container of a control result. */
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
  /** The firms and containers to choose from. Without this list, the user types an identifier. */
  targets?: NamedTarget[];
  onClose: () => void;
}

function LookoutDialog({ draftName, targets, onClose }: DialogProps): ReactElement {
  const t = useText("lookouts", "watch", "resultFields", "common");
  const schemes = useSchemeOptions();
  const targetText = useTargetText();
  const rolesText = useRolesText();
  const target = targets?.length === 1 ? targets.map(keyOf).join() : "";
  const draft = useDraft(draftName, { target, scheme: CONTAINER, identifier: "", reason: "", until: "" });
  async function submit(): Promise<void> {
    const { target, reason, until } = draft.value;
    const { scheme, identifier } = targets?.find((it) => keyOf(it) === target) ?? draft.value;
    await changeLookouts({ scheme, identifier, reason, until: until || undefined });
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
            options={[[CONTAINER, t("scheme.container")], ...schemes]}
            blank={false}
            {...draft.bind("scheme")}
          />
          <Input label={t("firmIdentifier")} required maxLength={64} {...draft.bind("identifier")} />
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
