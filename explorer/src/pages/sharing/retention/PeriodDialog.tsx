/** The form that proposes, approves, lengthens or cancels a retention period, with its preview. */
import { useQuery } from "@tanstack/react-query";
import { type ReactElement, useState } from "react";
import { api, ok } from "../../../api/client";
import { useSession } from "../../../api/session";
import { changeRetention, type Period, type Preview, ResultLinks, usePreviewText } from "../../../shared/retention";
import { useFormat, useText } from "../../../text";
import { announce, Loaded, Note } from "../../../ui/feedback";
import { Check, Input } from "../../../ui/fields";
import { FormDialog } from "../../../ui/forms";
import { Table } from "../../../ui/tables";

const MAX_MONTHS = 1200;

export function PreviewDetails({ preview }: { preview: Preview }): ReactElement {
  const t = useText("retention");
  const format = useFormat();
  const { years, staying, held, cited, channels_without_period: channels } = preview;
  return (
    <>
      {years.length > 0 && (
        <Table
          label={t("byYear")}
          rows={years}
          rowKey={(it) => String(it.year)}
          empty=""
          columns={[
            { title: t("year"), text: (it) => String(it.year) },
            { title: t("records"), numeric: true, text: (it) => format.number(it.records) },
          ]}
        />
      )}
      <p>{t("staying", { staying, held })}</p>
      {cited.length > 0 && (
        <Note tone="suspended">
          {t("cited", { count: cited.length })} <ResultLinks ids={cited} />
        </Note>
      )}
      {channels.length > 0 && <Note>{t("channels", { list: format.list(channels) })}</Note>}
    </>
  );
}

export function PeriodDialog({ period, onClose }: { period: Period; onClose: () => void }): ReactElement {
  const t = useText("retention", "sharing");
  const { account } = useSession();
  const previewText = usePreviewText();
  const { type, proposed } = period;
  const shortest = period.approved?.months ?? period.months;
  const [text, setText] = useState(String(proposed?.months ?? shortest ?? ""));
  const [isUnlimited, setUnlimited] = useState(false);
  const months = Number(text);
  const hasMonths = !isUnlimited && Number.isInteger(months) && months >= 1 && months <= MAX_MONTHS;
  const preview = useQuery({
    queryKey: ["agreements", "retention", type, months],
    // With a type, the first period is the member's own.
    queryFn: async () => (await ok(api.GET("/v1/retention", { params: { query: { type, months } } }))).periods[0],
    enabled: hasMonths,
    gcTime: 0,
  });
  const isShorter = hasMonths && (!shortest || months < shortest);
  const isApproval = isShorter && proposed?.months === months && proposed.proposed_by !== account.pseudonym;
  const step = isApproval ? "approve" : isShorter ? "propose" : "apply";
  async function submit(): Promise<void> {
    if (isShorter && !preview.data) throw new Error(t("counting"));
    await changeRetention(isUnlimited ? { type, unlimited: true } : { type, months });
    announce(t(`done.${step}`));
  }
  return (
    <FormDialog
      title={`${t("period")}: ${t.code("type", type)}`}
      submit={t(`do.${step}`)}
      danger={isApproval}
      onSubmit={submit}
      onClose={onClose}
    >
      {!isUnlimited && (
        <Input
          label={t("months")}
          hint={t.code("from", type)}
          type="number"
          min={1}
          max={MAX_MONTHS}
          required
          value={text}
          onChange={setText}
        />
      )}
      {(shortest ?? proposed) && <Check label={t("keepAll")} checked={isUnlimited} onChange={setUnlimited} />}
      {hasMonths && (
        <Loaded query={preview}>
          {(it) =>
            it.preview && (
              <>
                <p>
                  <b>{previewText(it.preview)}</b>
                </p>
                <PreviewDetails preview={it.preview} />
              </>
            )
          }
        </Loaded>
      )}
      {(hasMonths || isUnlimited) && <Note tone={isShorter ? "suspended" : "neutral"}>{t(`effect.${step}`)}</Note>}
    </FormDialog>
  );
}
