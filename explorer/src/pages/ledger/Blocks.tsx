/** The list of blocks, and one block. */
import { useQuery } from "@tanstack/react-query";
import type { ReactElement } from "react";
import { api, ok, type Schemas } from "../../api/client";
import { BlockLink, type ListedTransaction } from "../../shared/ledger";
import { useFormat, useText } from "../../text";
import { Empty, Loaded } from "../../ui/feedback";
import { LinkButton } from "../../ui/fields";
import { Columns, Facts, Page } from "../../ui/layout";
import { Hash, Time } from "../../ui/marks";
import { List, type Rows } from "../../ui/tables";
import { useTransactionColumns } from "./Transactions";

type BlockSummary = Schemas["BlockAnswer"];

const PAGE_SIZE = 50;

/**
 * Loads a page of blocks, newest first, although the API lists them oldest first. The page contains the blocks below
 * the height `cursor`.
 */
async function loadBlocks(cursor: string | undefined): Promise<Rows<BlockSummary>> {
  const endHeight = cursor ? Number(cursor) : Infinity;
  const from = cursor ? Math.max(1, endHeight - PAGE_SIZE) : undefined;
  const { blocks } = await ok(api.GET("/v1/blocks", { params: { query: { from, limit: PAGE_SIZE } } }));
  const rows = blocks.filter((it) => it.height < endHeight).reverse();
  const oldest = rows.at(-1)?.height ?? 1;
  return { rows, next: oldest > 1 ? String(oldest) : undefined };
}

const transactionCounts = ({ committed, rejected }: BlockSummary): Record<string, number> => ({
  count: committed + rejected,
  rejected,
});

export function Blocks(): ReactElement {
  const t = useText("ledger");
  const c = useText("common");
  return (
    <List<BlockSummary>
      label={t("blocks")}
      queryKey={["blocks"]}
      empty={t("noBlocks")}
      load={loadBlocks}
      columns={[
        { title: c("block"), cell: (it) => <BlockLink height={it.height} /> },
        { title: t("content"), text: (it) => t("blockContent", transactionCounts(it)) },
        { title: c("recorded"), cell: (it) => <Time at={it.time_ms} /> },
        { title: t("hash"), cell: (it) => <Hash value={it.content} /> },
      ]}
    />
  );
}

export function Block({ height }: { height: number }): ReactElement {
  const t = useText("ledger");
  const format = useFormat();
  const query = useQuery({
    queryKey: ["block", height],
    queryFn: () => ok(api.GET("/v1/blocks/{height}", { params: { path: { height } } })),
  });
  return (
    <Page
      title={t("blockTitle", { height })}
      lead={query.data && `${t("blockContent", transactionCounts(query.data))} · ${format.time(query.data.time_ms)}`}
      actions={height > 1 && <LinkButton href={`/ledger/blocks/${height - 1}`}>{t("previous")}</LinkButton>}
    >
      <Loaded query={query}>
        {(block) => (
          <Columns
            margin={
              <Facts
                items={[
                  [t("hash"), <Hash value={block.content} />],
                  [t("previousHash"), <Hash value={block.previous} />],
                  [t("stateRoot"), <Hash value={block.state_root} />],
                  [t("leaderKey"), <Hash value={block.leader} />],
                  [t("term"), block.term],
                  [t("protocol"), block.protocol_version],
                ]}
              />
            }
          >
            {block.committed + block.rejected === 0 ? (
              <Empty>{t("emptyBlock")}</Empty>
            ) : (
              <BlockTransactions block={block} />
            )}
          </Columns>
        )}
      </Loaded>
    </Page>
  );
}

/**
 * Lists a block's transactions. They are queried separately, by the block's time, because the API's block response
 * omits their authors and calls.
 */
function BlockTransactions({ block: { height, time_ms } }: { block: BlockSummary }): ReactElement {
  const t = useText("ledger");
  return (
    <List<ListedTransaction>
      label={t("transactions")}
      queryKey={["block", height, "transactions"]}
      empty={t("noTransactions")}
      columns={useTransactionColumns()}
      load={async (cursor) => {
        const query = { from_ms: time_ms, until_ms: time_ms, cursor, names: true };
        const page = await ok(api.GET("/v1/transactions", { params: { query } }));
        return { rows: page.transactions.filter((it) => it.height === height), next: page.next };
      }}
    />
  );
}
