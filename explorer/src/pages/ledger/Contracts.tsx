/** The active contracts: what each method does, and who must sign it. */
import { useQuery, type UseQueryResult } from "@tanstack/react-query";
import type { ReactElement } from "react";
import { api, ok, type Schemas } from "../../api/client";
import { useText } from "../../text";
import { Loaded } from "../../ui/feedback";
import { Section } from "../../ui/layout";
import { Hash } from "../../ui/marks";
import { Table } from "../../ui/tables";
import css from "./ledger.module.css";
import { usePredicate } from "./parts";

export const useContracts = (): UseQueryResult<Schemas["ContractsAnswer"]> =>
  useQuery({ queryKey: ["governance", "contracts"], queryFn: () => ok(api.GET("/v1/contracts")) });

/** Returns an endorsement policy in words. Terms without words stay as they are. */
export function usePolicy(): (policy: string) => string {
  const [t, c] = [useText("ledger"), useText("common")];
  return (policy) =>
    policy === "owner"
      ? t("anyKey")
      : policy.replace(
          /owner\.(\w+)|(\d+) of others(?!\S)|(?<= )(?:or|and)(?= )/g,
          (word, role?: string, count?: string) => {
            if (role) return c.code("accountRole", role);
            return count ? t("others", { count: Number(count) }) : t(word === "or" ? "or" : "and");
          },
        );
}

export function Contracts(): ReactElement {
  const [t, predicate, policy] = [useText("ledger", "common"), usePredicate(), usePolicy()];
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
                  { title: t("memberDoes"), text: (it) => predicate({ contract: name, method: it.name }) },
                  { title: t("policy"), text: (it) => policy(it.policy) },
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
