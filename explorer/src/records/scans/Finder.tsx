/** Searches the member's scans or control results for the record that an officer wants to link. */
import { useQuery } from "@tanstack/react-query";
import { type ReactElement, useState } from "react";
import { api, ok } from "../../api/client";
import { useSession } from "../../api/session";
import { useText } from "../../text";
import { Loaded } from "../../ui/feedback";
import { Button, Input } from "../../ui/fields";
import { Form } from "../../ui/forms";
import { Day } from "../../ui/marks";
import { Table } from "../../ui/tables";
import { type RelatedRecord, scanToRelatedRecord } from "../consignment";
import { fetchScans } from "./scans";

/** The maximum number of matches that the dialog lists. */
const MAX_MATCHES = 10;

interface Props {
  /** The type of the record to find. */
  type: "control-result" | "reference-data";
  onChoose: (id: string) => void;
  onClose: () => void;
}

async function findByReference(
  type: Props["type"],
  member: string,
  reference: string,
): Promise<{ rows: RelatedRecord[]; hasMore: boolean }> {
  const query = { member, reference, limit: MAX_MATCHES };
  if (type === "reference-data") {
    const { rows, next } = await fetchScans(query);
    return { rows: rows.map(scanToRelatedRecord), hasMore: Boolean(next) };
  }
  const params = { path: { type }, query: { ...query, outline: true, withdrawn: false } };
  return { rows: (await ok(api.GET("/v1/records/{type}", { params }))).records, hasMore: false };
}

export function Finder({ type, onChoose, onClose }: Props): ReactElement {
  const t = useText("scanFacts", "common");
  const { member } = useSession();
  const [searchText, setSearchText] = useState("");
  const [reference, setReference] = useState("");
  const query = useQuery({
    queryKey: ["link-search", type, reference],
    queryFn: () => findByReference(type, member, reference),
    enabled: Boolean(reference),
    gcTime: 0,
  });
  async function search(): Promise<void> {
    if (searchText.trim() === reference) await query.refetch();
    else setReference(searchText.trim());
  }
  return (
    <Form submit={t("find")} onSubmit={search} onCancel={onClose}>
      <Input label={t(`search.${type}`)} value={searchText} onChange={setSearchText} pattern=".*\S.*" required />
      {reference && (
        <Loaded query={query}>
          {({ rows, hasMore }) => (
            <>
              <Table
                label={t("matches")}
                rows={rows}
                empty={t(`notFound.${type}`)}
                columns={[
                  {
                    title: t("reference"),
                    cell: (row) => (
                      <>
                        <p>{row.reference}</p>
                        <small>{row.fileName}</small>
                      </>
                    ),
                  },
                  { title: t("date"), cell: (it) => it.happened && <Day at={it.happened} /> },
                  {
                    title: t("actions"),
                    cell: (it) => <Button onClick={() => onChoose(it.id)}>{t("linkRow")}</Button>,
                  },
                ]}
              />
              {hasMore && <small>{t("moreMatches", { count: MAX_MATCHES })}</small>}
            </>
          )}
        </Loaded>
      )}
    </Form>
  );
}
