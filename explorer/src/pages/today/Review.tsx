/** Four-eyes approval of a proposal to file or withdraw a record, or to erase its replaced versions. */
import { useMutation } from "@tanstack/react-query";
import { readFields } from "precinto";
import type { ReactElement } from "react";
import { api, requireFiled, ok, queries, WAIT } from "../../api/client";
import { Fields } from "../../records/Fields";
import { erasesReplaced } from "../../records/proposals";
import { useText } from "../../text";
import { announce, ErrorNote, Note } from "../../ui/feedback";
import { Button } from "../../ui/fields";
import { Dialog } from "../../ui/forms";
import { Actions, Facts, TechnicalDetails } from "../../ui/layout";
import { Hash, Time } from "../../ui/marks";
import { RECORD_PROPOSALS, type RecordProposal } from "./queries";

export function Review(props: { title: string; proposal: RecordProposal; onClose: () => void }): ReactElement {
  const { type, id, proposal, withdrawal, proposed_ms, record } = props.proposal;
  const t = useText("today", "erasure");
  const c = useText("common");
  const isErasure = erasesReplaced(props.proposal);
  const { mutate, isPending, error } = useMutation({
    async mutationFn(approve: boolean) {
      const path = { type };
      const body = { id, proposal };
      if (approve) {
        const request = api.POST("/v1/records/{type}/approve", {
          params: { ...WAIT, path },
          body: { proposals: [body] },
        });
        requireFiled((await ok(request)).results[0]);
      } else await ok(api.POST("/v1/records/{type}/decline", { params: { path }, body }));
      announce(c("done"));
      await queries.invalidateQueries({ queryKey: RECORD_PROPOSALS.queryKey });
      props.onClose();
    },
  });
  return (
    <Dialog title={props.title} onClose={props.onClose}>
      <Facts
        items={[
          [c("reason"), !isErasure && withdrawal && t.code("withdrawal", withdrawal)],
          [c("proposedAt"), <Time at={proposed_ms} />],
        ]}
      />
      {isErasure && (
        <Note tone="ended">
          {t("replacedHint")} {t("final")} {t("lastReplaced")}
        </Note>
      )}
      {record && <Fields fields={readFields(JSON.stringify(record))} />}
      <TechnicalDetails items={[[c("record"), <Hash value={id} />]]} />
      <p>{t("declineHint")}</p>
      {error && <ErrorNote error={error} />}
      <Actions>
        <Button
          kind={withdrawal ? "danger" : "primary"}
          aria-disabled={isPending}
          onClick={() => isPending || mutate(true)}
        >
          {c("approve")}
        </Button>
        <Button aria-disabled={isPending} onClick={() => isPending || mutate(false)}>
          {c("decline")}
        </Button>
        <Button onClick={props.onClose}>{c("cancel")}</Button>
      </Actions>
    </Dialog>
  );
}
