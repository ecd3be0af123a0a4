/** The page of one control result. */
import type { ReactElement } from "react";
import { useSession } from "../../api/session";
import { Changes } from "../../records/Changes";
import { EraseCopy } from "../../records/Erase";
import { Holders, Versions } from "../../records/History";
import { textAt } from "../../records/json";
import { Notices } from "../../records/Notices";
import { Provenance } from "../../records/Provenance";
import { documentOf } from "../../records/record";
import { factsOf, type Id, pathOf, reload, RESULTS, type, useResult } from "../../records/results";
import { LinkedScans } from "../../records/scans/Links";
import { useFormat, useText } from "../../text";
import { Loaded } from "../../ui/feedback";
import { LinkButton } from "../../ui/fields";
import { Actions, Columns, Page, Stack } from "../../ui/layout";
import { useFilters } from "../../ui/state";
import { Content } from "./Content";
import { SetLookout } from "./Lookouts";
import { OwnerActions } from "./OwnerActions";
import { Related } from "./Related";
import { ResultVerdict } from "./ResultVerdict";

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
                <ResultVerdict result={result} version={version} />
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
