/** The list of transactions, newest first. */
import { type ReactElement, useState } from "react";
import { api, ok } from "../../api/client";
import { BlockLink, type ListedTransaction, Outcome, Sentence, startOfDayMs, useSentence } from "../../shared/ledger";
import { DAY_MS, useText } from "../../text";
import { Note } from "../../ui/feedback";
import { DayInput, Select } from "../../ui/fields";
import { FilterBar } from "../../ui/layout";
import { Hash, Time, useMembers } from "../../ui/marks";
import { useFilters } from "../../ui/state";
import { type Column, List } from "../../ui/tables";
import { useContracts } from "./Contracts";

/** The columns that the ledger's list and a block's list share. */
export function useTransactionColumns(): Column<ListedTransaction>[] {
  const t = useText("ledger");
  const c = useText("common");
  const sentence = useSentence();
  return [
    {
      title: c("transaction"),
      text: sentence,
      cell: (it) => <Sentence transaction={it} />,
    },
    { title: t("outcome"), text: (it) => t.code("status", it.status), cell: (it) => <Outcome status={it.status} /> },
    { title: c("id"), text: (it) => it.id, cell: (it) => <Hash value={it.id} /> },
  ];
}

export function Transactions(): ReactElement {
  const t = useText("ledger");
  const c = useText("common");
  const members = useMembers();
  const columns = useTransactionColumns();
  const filters = useFilters("member", "contract", "status", "from", "until");
  // The height of the first block that was searched, if the node still lacks earlier blocks; otherwise 0.
  const [firstHeight, setFirstHeight] = useState(0);
  const contracts = useContracts().data?.contracts.map(({ name }) => [name, t.code("contract", name)] as const) ?? [];
  const statuses = ["committed", "rejected"].map((it) => [it, t.code("status", it)] as const);
  const { from, until, ...otherFilters } = filters.value;
  const lastDayStartMs = startOfDayMs(until);
  const query = {
    ...otherFilters,
    from_ms: startOfDayMs(from),
    until_ms: lastDayStartMs === undefined ? undefined : lastDayStartMs + DAY_MS - 1,
  };
  return (
    <>
      <FilterBar filters={filters.value}>
        <Select
          label={c("administration")}
          blank={c("all")}
          options={members.filterOptions}
          {...filters.bind("member")}
        />
        <Select label={t("subject")} blank={c("all")} options={contracts} {...filters.bind("contract")} />
        <Select label={t("outcome")} blank={c("all")} options={statuses} {...filters.bind("status")} />
        <DayInput label={t("from")} {...filters.bind("from")} />
        <DayInput label={t("until")} {...filters.bind("until")} />
      </FilterBar>
      {firstHeight > 0 && <Note tone="suspended">{t("history.partial", { height: firstHeight })}</Note>}
      <List<ListedTransaction>
        label={t("transactions")}
        queryKey={["transactions", query]}
        exportAs="transactions"
        empty={t("noTransactions")}
        exportHint={useText("operators")("namesReported")}
        initialSort="-recorded"
        load={async (cursor, limit, _, purpose) => {
          // `purpose` says why the list loads the rows. It is unrelated to the purposes of agreements.
          // Omit operators' names when the rows are only counted or sorted. Each read of a name is reported to the
          // member that owns the record.
          const names = !purpose || purpose === "export";
          const page = await ok(api.GET("/v1/transactions", { params: { query: { ...query, cursor, limit, names } } }));
          setFirstHeight(page.history_from ?? 0);
          return { rows: page.transactions, next: page.next };
        }}
        columns={[
          ...columns,
          {
            title: c("recorded"),
            sort: "recorded",
            // Sort by position in the ledger, because all transactions of a block have the same time.
            rank: (it) => `${it.height} ${it.index}`,
            text: (it) => new Date(it.time_ms).toISOString(),
            cell: (it) => <Time at={it.time_ms} />,
          },
          { title: c("block"), numeric: true, text: (it) => it.height, cell: (it) => <BlockLink height={it.height} /> },
        ]}
      />
    </>
  );
}
