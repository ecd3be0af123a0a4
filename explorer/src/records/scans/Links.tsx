/** Lists and changes the links between scans and control results, on the pages of both. */
import { type ReactElement, useState } from "react";
import { api, ok } from "../../api/client";
import { useSession } from "../../api/session";
import { useText } from "../../text";
import { Button } from "../../ui/fields";
import { Dialog } from "../../ui/forms";
import { allPages } from "../../ui/tables";
import { type Consignment, type RelatedRecord, scanToRelatedRecord, useConsignment } from "../consignment";
import { textAt } from "../json";
import { documentOf } from "../record";
import { SameConsignment } from "../SameConsignment";
import { Correction } from "./Correction";
import { Finder } from "./Finder";
import { fetchScans, type StoredRecord } from "./scans";

/**
 * The control results of a scan. `isEditable` is true if the member owns the scan and the page shows its newest
 * version.
 */
export function LinkedResults({ scan, isEditable }: { scan: StoredRecord; isEditable: boolean }): ReactElement {
  const { member } = useSession();
  const document = documentOf(scan);
  const id = textAt(document, "/control_result");
  const type = "control-result";
  async function load(): Promise<RelatedRecord[]> {
    // Do not fetch a partner's result: the read would be reported to its owner, although the user has not opened the
    // result.
    if (scan.member !== member) return [{ member: scan.member, id }];
    const result = await ok(api.GET("/v1/records/{type}/{id}", { params: { path: { type, id } } }));
    const content = documentOf(result);
    const reference = textAt(content, "/reference") || undefined;
    return [{ member, id, reference, happened: textAt(content, "/controlled"), withdrawn: result.withdrawn }];
  }
  return (
    <Links
      consignment={useConsignment(type, document, textAt(document, "/captured"))}
      linked={id ? { key: id, load } : undefined}
      canLink={isEditable}
      canUnlink={isEditable}
      pairWith={(result) => ({ scan: scan.id, result })}
    />
  );
}

/** The scans of a control result. `current` is true if the page shows the result's newest version. */
export function LinkedScans({ result, current }: { result: StoredRecord; current: boolean }): ReactElement {
  const { member } = useSession();
  const document = documentOf(result);
  const type = "reference-data";
  const query = { member: result.member, control_result: result.id };
  const load = async (): Promise<RelatedRecord[]> =>
    (await allPages((cursor) => fetchScans({ ...query, cursor }))).map(scanToRelatedRecord);
  const isEditable = current && result.member === member;
  return (
    <Links
      consignment={useConsignment(type, document, textAt(document, "/controlled"))}
      linked={{ key: result.id, load }}
      canLink={isEditable && !result.withdrawn}
      canUnlink={isEditable}
      pairWith={(scan) => ({ scan, result: result.id })}
    />
  );
}

interface Props {
  consignment: Consignment;
  /** Loads the records that are already linked to the page's record. */
  linked?: { key: string; load: () => Promise<RelatedRecord[]> };
  canLink: boolean;
  canUnlink: boolean;
  /** Pairs the page's record with the other record's `id`, and returns both ids. */
  pairWith: (id: string) => { scan: string; result: string };
}

function Links({ consignment, linked, canLink, canUnlink, pairWith }: Props): ReactElement {
  const t = useText("scanFacts");
  const { member, hasAnyRole } = useSession();
  // The dialog shows a search form until the user has chosen the record to link.
  const [dialog, setDialog] = useState<{ chosenId?: string; isUnlinking?: boolean }>();
  const { type } = consignment;
  const isOfficer = hasAnyRole("officer");
  const pair = dialog?.chosenId ? pairWith(dialog.chosenId) : undefined;
  const close = (): void => setDialog(undefined);
  function rowAction({ id, member: owner, isLinked }: RelatedRecord): ReactElement | false {
    return (
      owner === member &&
      (isLinked ? canUnlink : canLink) && (
        <Button onClick={() => setDialog({ chosenId: id, isUnlinking: isLinked })}>
          {t(isLinked ? "unlink" : "linkRow")}
        </Button>
      )
    );
  }
  return (
    <>
      <SameConsignment
        {...{ consignment, linked }}
        withdrawnAdvice={type === "control-result" && canUnlink ? t("resultWithdrawn") : undefined}
        action={isOfficer && canLink && <Button onClick={() => setDialog({})}>{t(`link.${type}`)}</Button>}
        rowAction={isOfficer && canUnlink ? rowAction : undefined}
      />
      {dialog && (
        <Dialog key={dialog.chosenId} title={t(dialog.isUnlinking ? "submit.unlink" : `link.${type}`)} onClose={close}>
          {pair ? (
            <Correction id={pair.scan} link={dialog.isUnlinking ? null : pair.result} onClose={close} />
          ) : (
            <Finder type={type} onChoose={(chosenId) => setDialog({ chosenId })} onClose={close} />
          )}
        </Dialog>
      )}
    </>
  );
}
