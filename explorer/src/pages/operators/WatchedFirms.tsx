/** The firms that were added to the watch list by identifier. These firms do not have to be AEOs. */
import { useMutation, useQuery } from "@tanstack/react-query";
import { type ReactElement, useState } from "react";
import type { Schemas } from "../../api/client";
import { useHomeCountry, useSchemeOptions } from "../../shared/operators";
import { changeWatchList, WATCHED_FIRMS } from "../../shared/watching";
import { useFormat, useText } from "../../text";
import { announce, ErrorNote, Loaded } from "../../ui/feedback";
import { Button, Input, Select } from "../../ui/fields";
import { FormDialog } from "../../ui/forms";
import { Actions, Section } from "../../ui/layout";
import { useDraft } from "../../ui/state";
import { Table } from "../../ui/tables";

export function WatchedFirms(): ReactElement {
  const t = useText("watch", "common");
  const format = useFormat();
  const query = useQuery(WATCHED_FIRMS);
  const [isAdding, setAdding] = useState(false);
  const { mutate, error } = useMutation({
    mutationFn: (operator: string) => changeWatchList({ remove: [operator] }),
    onSuccess: () => announce(t("removed")),
  });
  // Shows the identifier, or else the start of `operator`, which is the firm's lookup tag.
  function firmLabel({ operator, identifier }: Schemas["WatchedFirm"]): string {
    const [scheme, value] = identifier?.split(" ") ?? [];
    return value ? format.identifier({ scheme, value }) : `${operator.slice(0, 8)}…`;
  }
  return (
    <Section title={t("firms")}>
      <Actions>
        <Button onClick={() => setAdding(true)}>{t("addFirm")}</Button>
      </Actions>
      {error && <ErrorNote error={error} />}
      <Loaded query={query}>
        {(firms) => (
          <Table
            label={t("firms")}
            rows={firms}
            rowKey={(it) => it.operator}
            empty={t("noFirms")}
            columns={[
              { title: t("firmIdentifier"), text: firmLabel },
              {
                title: t("actions"),
                numeric: true,
                cell: (firm) => (
                  <Button aria-label={`${t("stop")}: ${firmLabel(firm)}`} onClick={() => mutate(firm.operator)}>
                    {t("stop")}
                  </Button>
                ),
              },
            ]}
          />
        )}
      </Loaded>
      {isAdding && <AddFirm onClose={() => setAdding(false)} />}
    </Section>
  );
}

function AddFirm({ onClose }: { onClose: () => void }): ReactElement {
  const t = useText("watch");
  const schemes = useSchemeOptions();
  const draft = useDraft("watch-firm", { scheme: useHomeCountry().scheme, identifier: "" });
  async function submit(): Promise<void> {
    await changeWatchList({ add_firms: [draft.value] });
    draft.clear();
    announce(t("added"));
  }
  return (
    <FormDialog title={t("addFirm")} submit={t("start")} draft={draft} onSubmit={submit} onClose={onClose}>
      <Select label={t("firmScheme")} options={schemes} required {...draft.bind("scheme")} />
      <Input label={t("firmIdentifier")} required {...draft.bind("identifier")} />
    </FormDialog>
  );
}
