/** The list of all agreements of the network. */
import { useQuery } from "@tanstack/react-query";
import type { ReactElement } from "react";
import { useSession } from "../../api/session";
import { AGREEMENTS, partyOf, stateOf, STATES, TONES } from "../../shared/agreements";
import { useText } from "../../text";
import { Loaded } from "../../ui/feedback";
import { Select } from "../../ui/fields";
import { FilterBar } from "../../ui/layout";
import { Member, Status, useMembers } from "../../ui/marks";
import { useFilters } from "../../ui/state";
import { Table } from "../../ui/tables";
import { AgreementLink, Period } from "./parts";
import css from "./sharing.module.css";

export function Agreements(): ReactElement {
  const t = useText("sharing");
  const c = useText("common");
  const members = useMembers();
  const { member } = useSession();
  const query = useQuery(AGREEMENTS);
  const filters = useFilters("party", "status");
  const { party, status } = filters.value;
  const states = STATES.map((it) => [it, t(`state.${it}`)] as const);
  return (
    <>
      <FilterBar filters={filters.value}>
        <Select label={t("party")} blank={c("all")} options={members.filterOptions} {...filters.bind("party")} />
        <Select label={c("status")} blank={c("all")} options={states} {...filters.bind("status")} />
      </FilterBar>
      <Loaded query={query}>
        {(agreements) => (
          <Table
            label={t("agreements")}
            rows={agreements
              .map((it) => ({ ...it, state: stateOf(it, agreements, member).state }))
              .filter((it) => (!party || partyOf(it, party)) && (!status || it.state === status))}
            rowKey={(it) => it.id}
            empty={t(agreements.length > 0 ? "noMatch" : "noAgreements")}
            columns={[
              { title: c("agreement"), cell: (it) => <AgreementLink id={it.id} /> },
              { title: c("status"), cell: (it) => <Status tone={TONES[it.state]}>{t(`state.${it.state}`)}</Status> },
              {
                title: c("parties"),
                cell: (agreement) => (
                  <div className={css.parties}>
                    {agreement.parties.map((party) => (
                      <Member key={party.member} id={party.member} />
                    ))}
                  </div>
                ),
              },
              {
                title: t("records"),
                text: (it) => it.terms.shares.map(({ type }) => t.code("type", type)).join(", ") || t("noShares"),
              },
              { title: t("period"), cell: (it) => <Period terms={it.terms} /> },
            ]}
          />
        )}
      </Loaded>
    </>
  );
}
