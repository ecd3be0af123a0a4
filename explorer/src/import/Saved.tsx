/** Saved mappings, which all accounts on a node share, and the download of an import template. */
import { useMutation, useQuery } from "@tanstack/react-query";
import { type ReactElement, useState } from "react";
import { api, ApiError, ok, queries, type Schemas } from "../api/client";
import { useSession } from "../api/session";
import { useFormat, useLanguage, useText } from "../text";
import { useIsEnglish } from "../text/errors";
import { Export } from "../ui/Export";
import { announce, ErrorNote, Note } from "../ui/feedback";
import { Button, Input, Select } from "../ui/fields";
import { FormDialog } from "../ui/forms";
import { Actions, Row } from "../ui/layout";
import { useFieldWords } from "./fields";
import { validateMapping, withoutFileOptions, type Mapping, withStatedUnits } from "./mapping";
import { Problem } from "./parts";
import type { MappedKind, UnitQuestion } from "./reading";
import { hasOpenUnits } from "./Units";

type SavedMapping = Schemas["SavedMapping"];

export function Template({ kind }: { kind: MappedKind }): ReactElement {
  const t = useText("import");
  const words = useFieldWords(kind);
  const isEnglish = useIsEnglish();
  async function rows(): Promise<string[][]> {
    const { headings, example } = await ok(api.GET("/v1/imports/{kind}/template", { params: { path: { kind } } }));
    if (isEnglish || kind === "declarations") return [headings, example];
    // The node knows the titles of a list's columns. A table of results also needs the names of its nested fields.
    const titles = headings.map(words.title);
    return kind === "authorizations" ? [titles, example] : [titles, headings, example];
  }
  return (
    <Actions>
      <Export label={t("template")} name={`${kind}-template`} rows={rows} />
      <small>{t("templateHint")}</small>
    </Actions>
  );
}

interface Props {
  kind: MappedKind;
  mapping: Mapping;
  /** The questions that the mapping must answer before it is saved. */
  unitQuestions?: UnitQuestion[];
  onChange: (mapping: Mapping) => void;
}

export function SavedMappings({ kind, mapping, unitQuestions, onChange }: Props): ReactElement {
  const t = useText("mappings");
  const format = useFormat();
  const { locale } = useLanguage();
  // Supervisors and auditors can use saved mappings to score declarations, but are not allowed to change them.
  const mayChange = useSession().hasAnyRole("officer", "inspector", "analyst");
  const queryKey = ["mappings", kind];
  const params = { path: { kind } };
  const query = useQuery({ queryKey, queryFn: () => ok(api.GET("/v1/mappings/{kind}", { params })), gcTime: 0 });
  const savedMappings = query.data?.mappings.toSorted((a, b) => a.name.localeCompare(b.name, locale)) ?? [];
  const [chosenName, setChosenName] = useState("");
  // The open dialog: "save", or the mapping whose deletion the user must confirm.
  const [dialog, setDialog] = useState<"save" | SavedMapping>();
  const [name, setName] = useState("");
  /** The version that this page last loaded or saved. Overwriting any other version needs a confirmation. */
  const [baseVersion, setBaseVersion] = useState<SavedMapping>();
  /**
   * The conflicting version that the last attempt found under the same name. The next attempt replaces or deletes this
   * version.
   */
  const [conflict, setConflict] = useState<SavedMapping>();
  const chosen = savedMappings.find((it) => it.name === chosenName);
  const savedByText = (it: SavedMapping): string =>
    t("savedBy", { account: it.saved_by, time: format.time(it.saved_ms) });
  const load = useMutation({
    async mutationFn(saved: SavedMapping): Promise<void> {
      onChange(withoutFileOptions(validateMapping(saved.mapping)));
      setBaseVersion(saved);
      announce(t("loaded", { name: saved.name }));
    },
  });
  function open(next: typeof dialog): void {
    setName(baseVersion?.name ?? "");
    setConflict(undefined);
    setDialog(next);
  }

  /**
   * Awaits a request that saves or deletes a mapping, and returns the updated list of mappings. After a version
   * conflict, shows the stored version and throws. Returns undefined if the conflict arose because the mapping no
   * longer exists.
   */
  async function send(name: string, request: Promise<Schemas["MappingsAnswer"]>): Promise<SavedMapping[] | undefined> {
    try {
      const list = await request;
      queries.setQueryData(queryKey, list);
      return list.mappings;
    } catch (error) {
      if (error instanceof ApiError && error.code === "too-many-items") throw new Error(t("tooMany"), { cause: error });
      if (!(error instanceof ApiError && error.code === "not-newest")) throw error;
      const stored = (await query.refetch({ throwOnError: true })).data?.mappings.find((it) => it.name === name);
      setConflict(stored);
      if (stored) throw new Error(t("unchanged"), { cause: error });
      // A colleague has deleted the mapping.
      return undefined;
    }
  }
  const nameConflict = conflict?.name === name.trim() ? conflict : undefined;
  async function save(): Promise<void> {
    if (mapping.draft) throw new Error(t("unconfirmed"));
    if (hasOpenUnits(mapping, unitQuestions)) throw new Error(t("openUnits"));
    const body = { name: name.trim(), mapping: withStatedUnits(kind, withoutFileOptions(mapping)) as never };
    const post = (follows?: number) =>
      send(body.name, ok(api.POST("/v1/mappings/{kind}", { params, body: { ...body, follows } })));
    // `follows` is the version to replace. If that mapping was deleted meanwhile, save again as a new mapping.
    const follows = (nameConflict ?? (baseVersion?.name === body.name ? baseVersion : undefined))?.version;
    const list = (await post(follows)) ?? (await post());
    if (!list) throw new Error(t("unchanged"));
    setBaseVersion(list.find((it) => it.name === body.name));
    setChosenName(body.name);
    announce(t("saved", { name: body.name }));
  }
  async function remove({ name, version }: SavedMapping): Promise<void> {
    await send(name, ok(api.POST("/v1/mappings/{kind}/delete", { params, body: { name, follows: version } })));
    announce(t("deleted", { name }));
  }
  const close = (): void => setDialog(undefined);
  return (
    <>
      <Row>
        {savedMappings.length > 0 && (
          <Select
            label={t("choose")}
            options={savedMappings.map((it) => [it.name, it.name])}
            value={chosen?.name ?? ""}
            onChange={setChosenName}
          />
        )}
        {chosen && <Button onClick={() => load.mutate(chosen)}>{t("use")}</Button>}
        {chosen && mayChange && <Button onClick={() => open(chosen)}>{t("delete")}</Button>}
        {mayChange && <Button onClick={() => open("save")}>{t("saveAs")}</Button>}
      </Row>
      {chosen && <small>{savedByText(chosen)}</small>}
      {query.error && <ErrorNote error={query.error} retry={() => query.refetch()} />}
      {load.error && <Problem detail={load.error.message}>{t("unusable")}</Problem>}
      {dialog === "save" && (
        <FormDialog title={t("saveAs")} submit={t(nameConflict ? "replace" : "save")} onSubmit={save} onClose={close}>
          <Input
            label={t("name")}
            hint={t("shared")}
            required
            maxLength={80}
            data-field="name"
            value={name}
            onChange={setName}
          />
          {nameConflict && <Note tone="suspended">{`${t("taken")} ${savedByText(nameConflict)}`}</Note>}
        </FormDialog>
      )}
      {typeof dialog === "object" && (
        <FormDialog
          title={t("deleteTitle", { name: dialog.name })}
          submit={t("delete")}
          danger
          onSubmit={() => remove(conflict ?? dialog)}
          onClose={close}
        >
          <p>{t("deleteHint")}</p>
          {conflict && <Note tone="suspended">{`${t("changed")} ${savedByText(conflict)}`}</Note>}
        </FormDialog>
      )}
    </>
  );
}
