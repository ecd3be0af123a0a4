/** The latest changes on the ledger, in words. */
import type { ReactElement } from "react";
import { Link } from "wouter";
import { api, ok } from "../../api/client";
import { type Listed, Sentence } from "../../shared/ledger";
import { useFormat, useText } from "../../text";
import { Section } from "../../ui/layout";
import { Time } from "../../ui/marks";
import { List, type Rows } from "../../ui/tables";
import { laterEffectMs } from "./effective";

type Change = Listed & { similar: number; from_ms?: number };

const ROWS = 8;
const MAX_PAGES = 3;
/** Nodes make these calls automatically. */
const ROUTINE = ["agreements/reading", "agreements/destroyed", "governance/installed"];

/** One row for each member and kind of change, so that an import does not hide everything else. */
async function load(): Promise<Rows<Change>> {
  const changes = new Map<string, Change>();
  let cursor: string | undefined;
  for (let pages = 0; pages < MAX_PAGES && changes.size < ROWS; pages++) {
    const query = { status: "committed", limit: 100, cursor };
    const page = await ok(api.GET("/v1/transactions", { params: { query } }));
    for (const it of page.transactions) {
      const call = `${it.contract}/${it.method}`;
      const newer = changes.get(`${it.member}/${call}`);
      if (newer) newer.similar += 1;
      else if (!ROUTINE.includes(call)) changes.set(`${it.member}/${call}`, { ...it, similar: 0 });
    }
    if (!page.next) break;
    cursor = page.next;
  }
  const completed = async (it: Change): Promise<Change> => ({ ...(await named(it)), from_ms: await laterEffectMs(it) });
  return { rows: await Promise.all([...changes.values()].slice(0, ROWS).map(completed)) };
}

/** Adds the operator's name. Reads of names are reported to their owners, so only the shown rows get one. */
async function named(change: Change): Promise<Change> {
  const { member, number } = change.subject ?? {};
  if (!change.subject || !member || !number) return change;
  const params = { path: { member, number }, query: { names: true } };
  // Without a name, the row shows the number.
  const found = await ok(api.GET("/v1/aeo/numbers/{member}/{number}", { params })).catch(() => undefined);
  return { ...change, subject: { ...change.subject, name: found?.authorization.details?.name } };
}

export function Latest(): ReactElement {
  const [t, c, format] = [useText("today"), useText("common"), useFormat()];
  return (
    <Section title={t("latest")} actions={<Link href="/ledger">{t("allChanges")}</Link>}>
      <List<Change>
        label={c("transaction")}
        queryKey={["latest"]}
        empty={t("noChanges")}
        load={load}
        columns={[
          {
            title: c("transaction"),
            cell: (it) => (
              <>
                <Sentence plain of={it} /> {it.from_ms && <>{t("withEffect", { day: format.day(it.from_ms) })} </>}
                {it.similar > 0 && <small>{t("similar", { count: it.similar })}</small>}
              </>
            ),
          },
          { title: c("recorded"), numeric: true, cell: (it) => <Time at={it.time_ms} /> },
        ]}
      />
    </Section>
  );
}
