/** The active contracts: what each method does, and who must sign it. */
import { useQuery, type UseQueryResult } from "@tanstack/react-query";
import type { ReactElement } from "react";
import { api, ok, type Schemas } from "../../api/client";
import { usePolicy, useCallText } from "../../shared/ledger";
import { useText } from "../../text";
import { Loaded } from "../../ui/feedback";
import { Section } from "../../ui/layout";
import { Hash } from "../../ui/marks";
import { Table } from "../../ui/tables";
import css from "./ledger.module.css";

export const useContracts = (): UseQueryResult<Schemas["ContractsAnswer"]> =>
  useQuery({ queryKey: ["governance", "contracts"], queryFn: () => ok(api.GET("/v1/contracts")) });

export function Contracts(): ReactElement {
  const t = useText("ledger", "common");
  const describeCall = useCallText();
  const describePolicy = usePolicy();
  return (
    <Loaded query={useContracts()}>
      {({ contracts }) => (
        <div className={css.contracts}>
          <p>{t("contractsLead")}</p>
          {contracts.map(({ name, version, code_hash, methods }) => (
            <Section key={name} title={t.code("contract", name)}>
              <small>
                <code>{name}</code> · {t("versionNo", { version })} · <Hash value={code_hash} />
              </small>
              <Table
                label={name}
                rows={methods}
                empty=""
                columns={[
                  { title: t("memberDoes"), text: (it) => describeCall({ contract: name, method: it.name }) },
                  { title: t("policy"), text: (it) => describePolicy(it.policy) },
                  { title: t("method"), cell: (it) => <code>{it.name}</code> },
                ]}
              />
            </Section>
          ))}
        </div>
      )}
    </Loaded>
  );
}
