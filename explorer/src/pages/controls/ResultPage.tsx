/** The page of one control result. */
import { Fragment, type ReactElement } from "react";
import { Link } from "wouter";
import { useSession } from "../../api/session";
import { Changes } from "../../records/Changes";
import { EraseCopy } from "../../records/Erase";
import { Holders, Versions } from "../../records/History";
import { listAt, textAt } from "../../records/json";
import { Notices } from "../../records/Notices";
import { Provenance } from "../../records/Provenance";
import { documentOf } from "../../records/record";
import { factsOf, type Id, pathOf, reload, type Result, RESULTS, toneOf, type, useResult } from "../../records/results";
import { LinkedScans } from "../../records/scans/Links";
import { useWords } from "../../records/words";
import { useFormat, useText } from "../../text";
import { Loaded } from "../../ui/feedback";
import { LinkButton } from "../../ui/fields";
import { Actions, Columns, Page, Stack } from "../../ui/layout";
import { useMembers, Verdict } from "../../ui/marks";
import { useFilters } from "../../ui/state";
import { Content } from "./Content";
import { SetLookout } from "./Lookouts";
import { OwnerActions } from "./OwnerActions";
import { Related } from "./Related";

const MAX_FIRMS_IN_VERDICT = 2;

export function ResultPage(id: Id): ReactElement {
  const t = useText("controls");
  const format = useFormat();
  const { member, hasAnyRole } = useSession();
  const version = Number(useFilters("version").value.version) || undefined;
  const autoRefetch = true;
  const query = useResult(id, version, autoRefetch);
  const document = query.data && documentOf(query.data);
  const reference = textAt(document, "/reference") || (query.data?.reference ?? "");
  const controlledAt = textAt(document, "/controlled");
  const dateText = query.data && (controlledAt ? format.day(controlledAt) : format.month(factsOf(query.data).month));
  return (
    <Page
      title={reference || t("oneResult")}
      lead={[reference && t("oneResult"), dateText, textAt(document, "/place")].filter(Boolean).join(" · ")}
    >
      <Loaded query={query}>
        {(result) => (
          <Columns margin={<Provenance kind={RESULTS} record={result} limits={t("proofLimits")} />}>
            <Stack>
              <Notices kind={RESULTS} record={result} version={version}>
                <ResultVerdict result={result} />
              </Notices>
              {id.member === member && <OwnerActions result={result} isNewestVersion={!version} />}
              {id.member !== member && document && hasAnyRole("supervisor", "inspector", "officer") && (
                <Actions>
                  {hasAnyRole("inspector", "officer") && (
                    <LinkButton href={`${pathOf(id)}/answer`}>{t("answer")}</LinkButton>
                  )}
                  <SetLookout resultId={id.id} document={document} />
                  {hasAnyRole("supervisor") && (
                    <EraseCopy type={type} member={id.member} id={id.id} name={reference} onErased={reload} />
                  )}
                </Actions>
              )}
            </Stack>
            {document && <Content document={document} {...id} />}
            {document && <Related resultId={id} document={document} />}
            {document && <LinkedScans result={result} current={!version} />}
            {(version || result.version > 1) && (
              <Versions kind={RESULTS} record={result} describeChange={(it) => <Changes version={it} />} />
            )}
            {id.member === member && <Holders kind={RESULTS} record={result} />}
          </Columns>
        )}
      </Loaded>
    </Page>
  );
}

function ResultVerdict({ result }: { result: Result }): ReactElement {
  const t = useText("controls", "records", "resultFields", "codes");
  const format = useFormat();
  const members = useMembers();
  const words = useWords();
  const { finding, categories } = factsOf(result);
  const types = listAt(documentOf(result), "/irregularities")
    .map((it) => textAt(it, "/type"))
    .filter(Boolean);
  const findings =
    types.length > 0
      ? [...new Set(types)].map((it) => words.value("/irregularities/0/type", it))
      : categories.map((it) => t.code("category", it));
  const details = result.withdrawn ? [t.code("withdrawal", result.withdrawn)] : findings;
  const document = result.withdrawn ? undefined : documentOf(result);
  const measures = listAt(document, "/measures").map((it) => words.value("/measures/0", String(it)));
  const firms = listAt(document, "/operators")
    .map((it) => ({ role: textAt(it, "/role"), scheme: textAt(it, "/scheme"), value: textAt(it, "/value") }))
    .filter((it) => it.role && it.scheme && it.value)
    .slice(0, MAX_FIRMS_IN_VERDICT);
  const detail = (
    <>
      {[...details, ...measures].map((it) => `${it}.`).join(" ")}
      {firms.map((firm, index) => (
        <Fragment key={index}>
          {` ${words.value("/operators/0/role", firm.role)}: `}
          <Link href={`/search?${new URLSearchParams({ q: firm.value })}`}>{format.identifier(firm)}</Link>.
        </Fragment>
      ))}
    </>
  );
  const values = { owner: members.name(result.member), day: format.day(result.recorded_ms) };
  return (
    <Verdict tone={toneOf(result)} detail={detail}>
      {t(`verdict.${result.withdrawn ? "withdrawn" : finding}` as "verdict.withdrawn", values)}
    </Verdict>
  );
}
