/**
 * The page that handles a person's request for access, correction or erasure. The search text is kept only in the tab's
 * memory.
 */
import { useQuery } from "@tanstack/react-query";
import { fieldPath } from "precinto";
import { type ReactElement, type ReactNode, useState } from "react";
import { Link } from "wouter";
import { ApiError, queries } from "../../api/client";
import { useSession } from "../../api/session";
import { isConveyance } from "../../records/conveyances";
import { EraseCopy, EraseReplaced } from "../../records/Erase";
import { textAt } from "../../records/json";
import { recordPath } from "../../records/paths";
import { documentOf } from "../../records/record";
import { HolderReads, HolderState, ReportsSince, State } from "../../records/State";
import { useWords } from "../../records/words";
import { LookoutNote } from "../../shared/lookouts";
import { useFormat, useText } from "../../text";
import { Export } from "../../ui/Export";
import { ErrorNote, NodeDetail, Note, Progress } from "../../ui/feedback";
import { Button, Check, Input } from "../../ui/fields";
import { Form } from "../../ui/forms";
import { isReturning, useListQuery } from "../../ui/history";
import { Actions, Row, Stack } from "../../ui/layout";
import { Day, Hash, Member, useMembers, Verdict } from "../../ui/marks";
import { Outdated } from "../../ui/Outdated";
import { Table } from "../../ui/tables";
import css from "./audit.module.css";
import { DecisionMentions } from "./DecisionMentions";
import { LedgerMentions } from "./LedgerMentions";
import {
  accessRequestRows,
  findMentions,
  type SearchResult,
  LIMITS,
  type Mention,
  type Person,
  recordKeyOf,
} from "./mentions";

const SEARCH_QUERY_KEY = "mentions";
const MAX_TEXT_LENGTH = 200;
/** The number of rows that the table adds at a time. */
const ROWS_PER_PAGE = 50;

/** One search. The start time `startedMs` gives each search its own query key, even for the same person. */
type SearchRequest = { person: Person; startedMs: number };

/** Returns the previous search if the user came to the page with Back or Forward. */
function lastSearch(): SearchRequest | undefined {
  const last = isReturning()
    ? queries
        .getQueryCache()
        .findAll({ queryKey: [SEARCH_QUERY_KEY] })
        .at(-1)
    : undefined;
  return last?.state.data ? (last.queryKey[1] as SearchRequest) : undefined;
}

export function Request(): ReactElement {
  const t = useText("request");
  const [request, setRequest] = useState(lastSearch);
  const [text, setText] = useState(request?.person.text ?? "");
  const [identifier, setIdentifier] = useState(request?.person.identifier ?? "");
  const [isCancelled, setCancelled] = useState(false);
  /** Starts a search for `person`, or cancels the running search if `person` is undefined. */
  function start(person: Person | undefined): void {
    queries.removeQueries({ queryKey: [SEARCH_QUERY_KEY] });
    setCancelled(!person);
    setRequest(person && { person, startedMs: Date.now() });
  }
  async function submit(): Promise<void> {
    const person = { text: text.trim() || undefined, identifier: identifier.trim() || undefined };
    if (!person.text && !person.identifier) throw new Error(t("nobody"));
    start(person);
  }
  return (
    <>
      <p>{t("lead")}</p>
      <Form submit={t("search")} onSubmit={submit}>
        <Row>
          <Input label={t("text")} hint={t("textHint")} maxLength={MAX_TEXT_LENGTH} value={text} onChange={setText} />
          <Input label={t("identifiers")} hint={t("identifiersHint")} value={identifier} onChange={setIdentifier} />
        </Row>
      </Form>
      {isCancelled && <Note tone="suspended">{t("cancelled")}</Note>}
      {request && <Search key={request.startedMs} request={request} onStart={start} />}
    </>
  );
}

/** Appends identifiers to a comma-separated request parameter. */
const withIdentifiers = (listed: string | undefined, more: string[]): string | undefined =>
  [...(listed ? [listed] : []), ...more].join(", ") || undefined;

function Search({ request, onStart }: { request: SearchRequest; onStart: (person?: Person) => void }): ReactElement {
  const t = useText("request");
  const { person } = request;
  const [progress, setProgress] = useState({ pages: 0, count: 0 });
  const { data, error, isFetching } = useQuery({
    ...useListQuery([SEARCH_QUERY_KEY, request]),
    // Do not retry the whole search: `findMentions` retries each page separately.
    retry: false,
    queryFn: ({ signal }) =>
      findMentions(request.person, { signal, tooLong: t("tooLong", LIMITS) }, (pages, count) =>
        setProgress({ pages, count }),
      ),
  });
  if (error && !isFetching) {
    const { field, cause } = error instanceof ApiError ? error.fieldError : {};
    if (field !== "identifier") return <ErrorNote error={error} retry={() => onStart(person)} />;
    // Offer no retry, because the node would refuse the same identifiers again.
    if (cause !== "unknown-value") return <ErrorNote error={error} />;
    return (
      <div role="alert">
        <Note tone="ended">
          <p>{t("needsKind")}</p>
          <NodeDetail text={error.message} />
        </Note>
      </div>
    );
  }
  if (isFetching || !data) {
    return (
      <Actions>
        <Progress label={t("searching", progress)} />
        <Button onClick={() => onStart()}>{t("cancel")}</Button>
      </Actions>
    );
  }
  // The node finds additional identifiers in records, and an erasure can remove those records. The node could then no
  // longer find the identifiers, so the search after an erasure passes them explicitly.
  const afterErasure = { ...person, identifier: withIdentifiers(person.identifier, data.added.flat()) };
  return (
    <Stack>
      <Outdated list={[SEARCH_QUERY_KEY, request]} />
      <Result result={data} person={person} onStart={onStart} onErased={() => onStart(afterErasure)}>
        <AddedIdentifiers
          firms={data.added}
          onExclude={(firm) => onStart({ ...person, exclude: withIdentifiers(person.exclude, firm.slice(0, 1)) })}
        />
      </Result>
    </Stack>
  );
}

function AddedIdentifiers({ firms, onExclude }: { firms: string[][]; onExclude: (firm: string[]) => void }): ReactNode {
  const t = useText("request");
  return (
    firms.length > 0 && (
      <div className={css.lines}>
        <small>{t("added")}</small>
        {firms.map((firm) => (
          <p key={firm.join()} className={css.value}>
            {firm.join(", ")}{" "}
            <Button kind="link" onClick={() => onExclude(firm)}>
              {t("exclude")}
            </Button>
          </p>
        ))}
      </div>
    )
  );
}

type ResultProps = { result: SearchResult; person: Person; onStart: (person: Person) => void };

/**
 * Checkboxes that add optional data to the export for the person: partners' data, the reasons why consignments were
 * selected for inspection, and the grounds of withholdings. Each change repeats the search.
 */
function InclusionOptions({ result: { mentions, ledger }, person, onStart }: ResultProps): ReactElement {
  const t = useText("request");
  const sharing = useText("sharing");
  const format = useFormat();
  const members = useMembers();
  const { member } = useSession();
  const { owners = [], selection = false } = person;
  const allMentions = [...mentions, ...ledger];
  const partners = [...new Set(allMentions.map((it) => it.member))].filter((it) => it !== member);
  function label(owner: string): string {
    const ownerMentions = mentions.filter((it) => it.member === owner);
    if (ownerMentions.length === 0) return t("includeEntries", { owner: members.name(owner) });
    const rules = new Set(ownerMentions.flatMap(({ answer }) => (answer.onward.length > 0 ? answer.onward : ["none"])));
    const rule = format.list([...rules].map((it) => sharing.code("onward", it)));
    return t("includeOwner", { count: ownerMentions.length, owner: members.name(owner), rule });
  }
  const toggleOwner = (owner: string, isChecked: boolean): string[] =>
    isChecked ? [...owners, owner] : owners.filter((it) => it !== owner);
  return (
    <div className={css.lines}>
      {partners.map((partner) => (
        <Check
          key={partner}
          label={label(partner)}
          checked={owners.includes(partner)}
          onChange={(isChecked) => onStart({ ...person, owners: toggleOwner(partner, isChecked) })}
        />
      ))}
      {(selection || allMentions.some((it) => it.answer.left_out === "selection")) && (
        <Check
          label={t("includeSelection")}
          checked={selection}
          onChange={(isChecked) => onStart({ ...person, selection: isChecked })}
        />
      )}
    </div>
  );
}

function Result(props: ResultProps & { onErased: () => void; children: ReactNode }): ReactElement {
  const { result, person, onErased, children } = props;
  const t = useText("request");
  const c = useText("common");
  const format = useFormat();
  const { hasAnyRole } = useSession();
  const recordsText = useText("records");
  const [rowLimit, setRowLimit] = useState(ROWS_PER_PAGE);
  const { mentions, damaged, recovering, incomplete, nodesWithDrafts } = result;
  const caveats: string[] = [];
  if (recovering) caveats.push(t("recovering"));
  if (nodesWithDrafts.length > 0)
    caveats.push(t("draftsElsewhere", { nodes: format.list(nodesWithDrafts.map(String)) }));
  if (mentions.some((it) => it.reports_since_ms)) caveats.push(recordsText("readsIncomplete"));
  const isComplete = damaged === 0 && incomplete.length === 0 && caveats.length === 0;
  const hasOtherMatches = [result.mappings, result.lookouts, result.watchLists, result.grounds].flat().length > 0;
  const counts = { count: mentions.length, records: new Set(mentions.map(recordKeyOf)).size };
  const searchTerms = [person.text, person.identifier].flatMap((it) => it ?? []);
  return (
    <>
      <Verdict
        tone={isComplete ? "neutral" : "suspended"}
        detail={!isComplete && t("incomplete")}
        cachedResult={result}
      >
        {t(mentions.length > 0 ? "found" : isComplete && !hasOtherMatches ? "nothing" : "nothingYet", counts)}
      </Verdict>
      <small className={css.value}>{t("searched", { text: format.list(searchTerms) })}</small>
      {person.exclude && <small className={css.value}>{t("excluded", { text: person.exclude })}</small>}
      {children}
      {result.mappings.length > 0 && (
        <Note tone="suspended">
          {t("mappings", { names: format.list(result.mappings.map((it) => `${it.name} (${it.kind})`)) })}
        </Note>
      )}
      <LookoutNote title={t("lookouts")} lookouts={result.lookouts} />
      <DecisionMentions result={result} onErased={onErased} />
      {damaged > 0 && <Note tone="ended">{t("damaged", { count: damaged })}</Note>}
      {caveats.map((text) => (
        <Note key={text} tone="suspended">
          {text}
        </Note>
      ))}
      {mentions.length > 0 && (
        <div className={css.mentions}>
          <Table
            label={t("documents")}
            rows={mentions.slice(0, rowLimit)}
            empty=""
            columns={[
              { title: c("record"), cell: (it) => <RecordCell mention={it} /> },
              { title: c("version"), cell: (it) => <Version mention={it} /> },
              { title: t("fields"), cell: (it) => <Matches mention={it} /> },
              { title: t("holders"), cell: (it) => <Holders mention={it} /> },
              hasAnyRole("supervisor") && {
                title: c("actions"),
                cell: (it) => <Erase mention={it} onErased={onErased} />,
              },
            ]}
          />
        </div>
      )}
      {result.ledger.length > 0 && <LedgerMentions rows={result.ledger} onErased={onErased} />}
      {mentions.length + result.ledger.length > 0 && (
        <>
          {damaged === 0 && <Note tone="suspended">{t("others")}</Note>}
          <InclusionOptions {...props} />
          <Actions>
            {rowLimit < mentions.length && (
              <Button onClick={() => setRowLimit(rowLimit + ROWS_PER_PAGE)}>{c("more")}</Button>
            )}
            {/* Offer no export if documents are damaged: the exported file would omit them without saying so. */}
            {damaged === 0 && (
              <Export
                label={t("export")}
                name="access-request"
                rows={() => accessRequestRows(result)}
                caveats={caveats}
                cachedResult={result}
              />
            )}
          </Actions>
        </>
      )}
    </>
  );
}

type MentionProps = { mention: Mention };

const referenceOf = (it: Mention): string => textAt(documentOf(it), "/reference") || textAt(documentOf(it), "/number");

function RecordCell({ mention }: MentionProps): ReactElement {
  const words = useText("ledger");
  const session = useSession();
  const reference = referenceOf(mention);
  const href = mention.newest_version ? recordPath(session, mention) : undefined;
  return (
    <div className={css.lines}>
      {!reference ? <Hash value={mention.id} href={href} /> : href ? <Link href={href}>{reference}</Link> : reference}
      <small>{words.code("record", mention.type)}</small>
      <Member id={mention.member} />
    </div>
  );
}

function Version({ mention }: MentionProps): ReactElement {
  const t = useText("request");
  return (
    <div className={css.lines}>
      <span className={css.unbroken}>
        {mention.version &&
          t("versionOf", { version: mention.version, newest: mention.newest_version ?? mention.version })}
      </span>
      <small>{mention.recorded_ms && <Day at={mention.recorded_ms} />}</small>
      <State copy={mention} />
    </div>
  );
}

function Matches({ mention }: MentionProps): ReactElement {
  const words = useWords();
  return (
    <div className={css.lines}>
      {mention.places.map((pointer) => (
        <p key={pointer} className={css.entry}>
          <small>{isConveyance(pointer) ? words.path(pointer) : fieldPath(pointer)}</small>
          <br />
          <span dir="auto">{textAt(documentOf(mention), pointer)}</span>
        </p>
      ))}
    </div>
  );
}

/** Lists the partners that received a copy of the record. */
function Holders({ mention }: MentionProps): ReactNode {
  const t = useText("request");
  const format = useFormat();
  const { member } = useSession();
  if (mention.holders.length === 0 && !mention.reports_since_ms)
    return <small>{t(mention.member === member ? "notDelivered" : "ownerKnows")}</small>;
  const holders = mention.holders.map((holder, index) => (
    <div key={index} className={css.lines}>
      <span>
        <Member id={holder.member} />{" "}
        <small className={css.unbroken}>{t("delivered", { day: format.day(holder.given_ms) })}</small>
      </span>
      <HolderState holder={holder} />
      <div>
        <HolderReads holder={holder} emptyText={t("noReads")} />
      </div>
    </div>
  ));
  return (
    <>
      {holders}
      <ReportsSince ms={mention.reports_since_ms} />
    </>
  );
}

function Erase({ mention, onErased }: MentionProps & { onErased: () => void }): ReactNode {
  const session = useSession();
  const { type, id, member, state, newest_version } = mention;
  const props = { type, id, name: referenceOf(mention), onErased };
  if (member !== session.member) return <EraseCopy {...props} member={member} />;
  return state === "replaced" && newest_version && <EraseReplaced {...props} newest={newest_version} />;
}
