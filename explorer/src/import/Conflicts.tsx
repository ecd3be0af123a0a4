/**
 * The imported rows that need an officer's decision: reinstatements without a date, and authorization numbers that are
 * already recorded for a different operator identifier.
 */
import { useQuery } from "@tanstack/react-query";
import { type ReactElement, useState } from "react";
import { flushSync } from "react-dom";
import { api, requireCommitted, ok, type Schemas, WAIT } from "../api/client";
import { InputError } from "../api/fields";
import { useSession } from "../api/session";
import { OperatorLink, Standing, useLastSameFirm, useSchemeOptions } from "../shared/operators";
import { useFormat, useText } from "../text";
import { announce, Loading, Note } from "../ui/feedback";
import { Button, Check, Input, Select } from "../ui/fields";
import { FormDialog } from "../ui/forms";
import { Actions, Section } from "../ui/layout";
import { useIdentifier } from "./fields";
import { Rows } from "./parts";
import type { Answers } from "./Questions";
import type { PreviewRow } from "./reading";

/** The preview options that carry the officer's decisions. Each is a list of authorization numbers. */
const DECISIONS = ["keep_suspended", "reinstate"] as const;

/** Returns a row's authorization number. `understood` holds the values that the node parsed from the row. */
const numberOf = (row: PreviewRow): string => row.understood?.number ?? "";

/**
 * The rows that have no date and would end a manual suspension. A row stays visible after the officer's decision, so
 * that the officer can change the decision.
 */
export function UndatedReinstatements(props: {
  rows: PreviewRow[];
  answers: Answers;
  onChange: (changes: Answers) => void;
}): ReactElement | false {
  const t = useText("importStatuses", "common");
  const { member } = useSession();
  const numbers = (option: string): string[] => (props.answers[option] as string[] | undefined) ?? [];
  const decision = (row: PreviewRow): string => DECISIONS.find((it) => numbers(it).includes(numberOf(row))) ?? "";
  // Select the rows only once. Otherwise a row would disappear when its decision is cleared, because it has no error
  // until the next preview.
  const [rows] = useState(() => props.rows.filter((it) => it.errors[0]?.code === "status-undated" || decision(it)));
  function decide(number: string, chosen: string): void {
    const updatedNumbers = (option: string): string[] =>
      numbers(option)
        .filter((it) => it !== number)
        .concat(option === chosen ? [number] : []);
    props.onChange(Object.fromEntries(DECISIONS.map((it) => [it, updatedNumbers(it)])));
  }
  return (
    rows.length > 0 && (
      <Section title={t("undated")}>
        <p>{t("undatedHint")}</p>
        <Rows
          label={t("undatedRows")}
          rows={rows}
          columns={[
            {
              title: t("operator"),
              cell: (it) => (
                <OperatorLink authorization={{ member, number: numberOf(it) }} name={it.understood?.name} />
              ),
            },
            {
              title: t("decision"),
              cell: (row) => (
                <Select
                  label={t("decisionOn", { number: numberOf(row) })}
                  blank={t("undecided")}
                  options={t.options("decision")}
                  value={decision(row)}
                  onChange={(it) => decide(numberOf(row), it)}
                />
              ),
            },
          ]}
        />
      </Section>
    )
  );
}

type ConflictRow = PreviewRow & { recorded: Schemas["ImportRecordedAnswer"] };

const ENDED_STATUSES = ["revoked", "withdrawn", "annulled"];

/**
 * The rows whose authorization number is already recorded for a different operator identifier. `onResolved` requests
 * the preview again.
 */
export function NumberConflicts({
  rows,
  onResolved,
}: {
  rows: PreviewRow[];
  onResolved: () => void;
}): ReactElement | false {
  const t = useText("importStatuses");
  const importText = useText("import");
  const { member } = useSession();
  const identifier = useIdentifier();
  const [rowToAlias, setRowToAlias] = useState<ConflictRow>();
  const [rowToAnnul, setRowToAnnul] = useState<ConflictRow>();
  const conflicts = rows.filter((it): it is ConflictRow => Boolean(it.recorded));
  const remedies = (row: ConflictRow): ReactElement => (
    <Actions>
      {row.understood?.identifier && <Button onClick={() => setRowToAlias(row)}>{t("sameFirm")}</Button>}
      {ENDED_STATUSES.includes(row.recorded.standing) ? (
        <small>{t("takenEnded", { number: row.recorded.number })}</small>
      ) : (
        <Button onClick={() => setRowToAnnul(row)}>{t("mistyped")}</Button>
      )}
    </Actions>
  );
  return (
    conflicts.length > 0 && (
      <Section title={t("taken")}>
        <p>{t("takenHint")}</p>
        <Rows
          label={t("takenRows")}
          rows={conflicts}
          columns={[
            {
              title: importText("field.number"),
              cell: (it) => <OperatorLink authorization={{ member, number: it.recorded.number }} />,
            },
            {
              title: t("recordedIdentifier"),
              text: (it) => identifier({ understood: { identifier: it.recorded.identifier ?? "" } }) || t("unknown"),
            },
            { title: t("listedIdentifier"), text: identifier },
            { title: t("decision"), cell: remedies },
          ]}
        />
        {rowToAlias && <AddAliasDialog row={rowToAlias} onDone={onResolved} onClose={() => setRowToAlias(undefined)} />}
        {rowToAnnul && <AnnulDialog row={rowToAnnul} onClose={() => setRowToAnnul(undefined)} />}
      </Section>
    )
  );
}

/** Parses an identifier in the node's format, `<scheme> <identifier>`. */
function parseIdentifier(text?: string | null): Schemas["IdentifierForm"] {
  const [scheme = "", identifier = ""] = text?.split(" ") ?? [];
  return { scheme, identifier };
}

/** Returns the authorizations to which an identifier already leads, except those of the operator with this tag. */
async function otherAuthorizationsOf(
  path: Schemas["IdentifierForm"],
  tag: string,
): Promise<Schemas["StandingAnswer"][]> {
  const params = { path, query: { names: true } };
  const { operators } = await ok(api.GET("/v1/aeo/operators/{scheme}/{identifier}", { params }));
  return operators.filter((it) => it.operator !== tag).flatMap((it) => it.authorizations);
}

function AddAliasDialog({
  row,
  onDone,
  onClose,
}: {
  row: ConflictRow;
  onDone: () => void;
  onClose: () => void;
}): ReactElement {
  const t = useText("importStatuses");
  const operatorText = useText("operators", "common");
  const validityText = useText("validity");
  const format = useFormat();
  const schemes = useSchemeOptions();
  const identifier = useIdentifier();
  const { number } = row.recorded;
  const alias = parseIdentifier(row.understood?.identifier);
  const [operator, setOperator] = useState(() => parseIdentifier(row.recorded.identifier ?? alias.scheme));
  const [publish, setPublish] = useState(false);
  const [isConfirmed, setConfirmed] = useState(false);
  const lastSameFirm = useLastSameFirm(number);
  const others = useQuery({
    queryKey: ["certified-identifier", "others", alias, row.recorded.operator],
    queryFn: () => otherAuthorizationsOf(alias, row.recorded.operator),
    gcTime: 0,
  });
  async function submit(): Promise<void> {
    // First check the identifier that the user entered. An alias that points to another operator would make the firm
    // eligible through the wrong authorization.
    const { tags } = await ok(api.POST("/v1/aeo/tags", { body: { identifiers: [operator] } }));
    if (tags[0] !== row.recorded.operator) throw new InputError("identifier", t("notRecorded", { number }));
    // The user may submit the form before the lookup has finished, or after it has failed.
    const { data } = others.data ? others : await others.refetch({ throwOnError: true, cancelRefetch: false });
    if (data?.length !== 0 && !isConfirmed) throw new Error(validityText("unticked"));
    const identifiers = [alias, operator].map((it) => ({ scheme: it.scheme, value: it.identifier }));
    flushSync(() => lastSameFirm.set({ identifiers }));
    requireCommitted(
      await ok(api.POST("/v1/aeo/aliases", { params: WAIT, body: { alias, operator, mode: "sender", publish } })),
    );
    announce(operatorText("done"));
    onDone();
  }
  return (
    <FormDialog title={`${t("sameFirm")}: ${number}`} submit={t("addIdentifier")} onSubmit={submit} onClose={onClose}>
      {others.isLoading && <Loading />}
      {others.data && others.data.length > 0 && (
        <div role="alert">
          <Note tone="ended">
            <p>{t("holdsOther", { identifier: identifier(row) })}</p>
            {others.data.map((it) => (
              <p key={`${it.member}/${it.number}`}>
                <b>{[it.number, it.details?.name].filter(Boolean).join(", ")}</b>{" "}
                <Standing standing={it.standing} isRefused />
              </p>
            ))}
            <p>{t("holdsOtherEffect", { number })}</p>
            <Check
              required
              label={t("confirmSameFirm", { numbers: format.list([number, ...others.data.map((it) => it.number)]) })}
              checked={isConfirmed}
              onChange={setConfirmed}
            />
          </Note>
        </div>
      )}
      <p>{t("sameFirmEffect", { number, identifier: identifier(row) })}</p>
      {!row.recorded.identifier && (
        <>
          <Select
            label={operatorText("scheme")}
            options={schemes}
            required
            value={operator.scheme}
            onChange={(it) => setOperator({ ...operator, scheme: it })}
          />
          <Input
            label={t("recordedIdentifier")}
            required
            data-field="identifier"
            value={operator.identifier}
            onChange={(it) => setOperator({ ...operator, identifier: it })}
          />
        </>
      )}
      <Check label={operatorText("publish")} checked={publish} onChange={setPublish} />
    </FormDialog>
  );
}

function AnnulDialog({ row, onClose }: { row: ConflictRow; onClose: () => void }): ReactElement {
  const t = useText("importStatuses");
  const operatorText = useText("operators");
  const { number, version } = row.recorded;
  async function submit(): Promise<void> {
    const body = { number, class: "correction", follows: version };
    requireCommitted(await ok(api.POST("/v1/aeo/authorizations/annul", { params: WAIT, body })));
    announce(operatorText("proposed"));
  }
  return (
    <FormDialog
      title={`${t("mistyped")}: ${number}`}
      submit={operatorText("do.annul")}
      onSubmit={submit}
      onClose={onClose}
    >
      <p>{operatorText("effect.annul")}</p>
      <p>{t("mistypedEffect", { number })}</p>
    </FormDialog>
  );
}
