/** The evidence of misconduct that this node holds. */
import { useQuery } from "@tanstack/react-query";
import { FIRST_ROOT_SIGNER } from "precinto";
import type { ReactElement } from "react";
import { api, ok } from "../../api/client";
import { BlockLink, Download } from "../../shared/ledger";
import { useText } from "../../text";
import { Loaded } from "../../ui/feedback";
import { Member, Time, Verdict } from "../../ui/marks";
import { Table } from "../../ui/tables";

const loadEvidenceFile = (number: number): Promise<unknown> =>
  ok(api.GET("/v1/evidence/{number}", { params: { path: { number } }, parseAs: "arrayBuffer" }));

export function Evidence(): ReactElement {
  const t = useText("ledger");
  const c = useText("common");
  const query = useQuery({ queryKey: ["governance", "evidence"], queryFn: () => ok(api.GET("/v1/evidence")) });
  return (
    <Loaded query={query}>
      {({ evidence }) => {
        const accusedCount = new Set(evidence.map((it) => it.node)).size;
        return (
          <>
            <Verdict tone={accusedCount > 0 ? "ended" : "valid"}>
              {accusedCount > 0 ? t("someEvidence", { count: accusedCount }) : t("noEvidence")}
            </Verdict>
            <p>{t("evidenceHint")}</p>
            {accusedCount > 0 && (
              <Table
                label={t("evidence")}
                rows={evidence.toReversed()}
                rowKey={(it) => String(it.number)}
                empty=""
                columns={[
                  { title: c("administration"), cell: (it) => <Member id={it.member} /> },
                  { title: t("node"), text: (it) => (it.node < FIRST_ROOT_SIGNER ? it.node : t("rootKey")) },
                  { title: t("misconduct"), text: (it) => t.code("misconduct", it.misconduct ?? "unproven") },
                  { title: t("detected"), cell: (it) => <Time at={it.noticed_ms} /> },
                  {
                    title: c("block"),
                    cell: (it) => it.notarized_height && <BlockLink height={it.notarized_height} />,
                  },
                  {
                    title: c("actions"),
                    cell: ({ number }) => (
                      <Download
                        label={c("download")}
                        name={`evidence-${number}.precinto`}
                        load={() => loadEvidenceFile(number)}
                      />
                    ),
                  },
                ]}
              />
            )}
          </>
        );
      }}
    </Loaded>
  );
}
