//! Sharing agreements and mutual recognition arrangements of the demo data.

use futures::future::try_join_all;
use precinto_client::{
    Client, ClientError, Request,
    types::{NewAgreement, NewMra, Share, SharingTerms, TransactionAnswer},
};
use precinto_protocol::{
    aeo::SupplyChainRole,
    agreements::Purpose::{self, JointOperation, Recognition, RiskModels, Training},
    commitment::RecordType::{self, Aeo, ControlResult, Document, ReferenceData},
};
use serde::Serialize;
use serde_json::{Value, json};

use super::load::Member;
use crate::{TRANSACTION_TIMEOUT, commands::tx};

#[derive(Clone, Copy, PartialEq, Eq)]
enum State {
    InForce,
    /// Only the proposer has signed.
    Proposed,
    /// All parties have signed, and the last party has suspended the agreement.
    Suspended,
}

struct Agreement {
    id: &'static str,
    /// The parties, starting with the proposer; empty for all members.
    parties: &'static [&'static str],
    /// Record types with their withheld fields.
    shares: &'static [(RecordType, &'static [&'static str])],
    purposes: &'static [Purpose],
    state: State,
}

/// The demo's agreements. The guided tour relies on two facts: uy-dna and br-rfb share control
/// results only under `pool`, and they share no images.
const AGREEMENTS: [Agreement; 7] = [
    Agreement {
        id: "pool",
        parties: &[],
        shares: &[(ControlResult, &["/author"])],
        purposes: &[RiskModels, JointOperation],
        state: State::InForce,
    },
    Agreement {
        id: "names",
        parties: &[],
        shares: &[(Aeo, &[])],
        purposes: &[Recognition],
        state: State::InForce,
    },
    Agreement {
        id: "andes",
        parties: &["pe-sunat", "cl-sna"],
        shares: &[(ControlResult, &[]), (ReferenceData, &[])],
        purposes: &[RiskModels, Training, JointOperation],
        state: State::InForce,
    },
    Agreement {
        id: "xray-pool",
        parties: &["uy-dna", "pe-sunat", "cl-sna"],
        shares: &[(ReferenceData, &[])],
        purposes: &[RiskModels, Training],
        state: State::InForce,
    },
    Agreement {
        id: "certificates",
        parties: &["uy-dna", "br-rfb"],
        shares: &[(Document, &["/items/*/value", "/parties"])],
        purposes: &[JointOperation],
        state: State::InForce,
    },
    Agreement {
        id: "ports",
        parties: &["uy-dna", "cl-sna"],
        shares: &[(Document, &[])],
        purposes: &[JointOperation],
        state: State::Suspended,
    },
    Agreement {
        id: "xray-training",
        parties: &["br-rfb", "pe-sunat"],
        shares: &[(ReferenceData, &[])],
        purposes: &[Training],
        state: State::Proposed,
    },
];

/// The schemas that an agreement names in its annex if it shares their record type.
const ANNEX_SCHEMAS: [(RecordType, &str); 2] =
    [(ControlResult, "control-result/3"), (ReferenceData, "reference-data/4")];

struct Arrangement {
    id: &'static str,
    /// The parties, starting with the proposer.
    parties: &'static [&'static str],
    /// The recognized authorization types.
    types: &'static [&'static str],
    /// First day in force, relative to today.
    start_day_offset: i32,
    state: State,
}

const ARRANGEMENTS: [Arrangement; 3] = [
    Arrangement {
        id: "uy-br",
        parties: &["uy-dna", "br-rfb"],
        types: &["AEOC", "AEOS"],
        start_day_offset: -540,
        state: State::InForce,
    },
    Arrangement {
        id: "pacific",
        parties: &["pe-sunat", "cl-sna", "uy-dna"],
        types: &["AEOS"],
        start_day_offset: -300,
        state: State::InForce,
    },
    Arrangement {
        id: "br-pe",
        parties: &["br-rfb", "pe-sunat"],
        types: &["AEOC", "AEOS"],
        start_day_offset: 0,
        state: State::Proposed,
    },
];

/// Returns the members with these ids, or `None` if any id is not in the network. If `ids` is
/// empty, returns all members, or `None` if there are fewer than two.
fn find_parties<'a>(members: &'a [Member], ids: &[&str]) -> Option<Vec<&'a Member>> {
    if ids.is_empty() {
        return (members.len() > 1).then(|| members.iter().collect());
    }
    ids.iter().map(|id| members.iter().find(|it| it.id == *id)).collect()
}

fn to_strings<T: ToString>(items: &[T]) -> Vec<String> {
    items.iter().map(T::to_string).collect()
}

/// Sends a write with the digest of an annex, if there is one, and waits for its transaction.
async fn write(
    client: &Client,
    path: &[&str],
    body: &impl Serialize,
    annex: Option<&str>,
) -> Result<TransactionAnswer, ClientError> {
    let timeout_ms = TRANSACTION_TIMEOUT.as_millis().to_string();
    let mut query = vec![("wait", "committed"), ("timeout_ms", timeout_ms.as_str())];
    query.extend(annex.map(|digest| ("annex", digest)));
    client.call(Request::Signed(body), path, &query).await
}

/// Proposes an agreement, and returns the digest of its annex. The agreement has no annex if it
/// needs none, or if the channel's contract is too old to store one.
async fn propose(proposer: &Client, agreement: &NewAgreement) -> anyhow::Result<Option<String>> {
    let is_shared = |record_type: &RecordType| {
        agreement.terms.shares.iter().any(|it| it.record_type == record_type.name())
    };
    let schemas = Vec::from_iter(ANNEX_SCHEMAS.iter().filter(|it| is_shared(&it.0)).map(|it| it.1));
    if !schemas.is_empty() {
        // Add the annex directly to the JSON, because the Rust client's types cannot gain a field.
        let mut body = json!(agreement);
        body["terms"]["schemas"] = json!(schemas);
        match write(proposer, &["v1", "agreements"], &body, None).await {
            Err(error) if error.code() == Some("contract-outdated") => {}
            response => {
                tx::check_committed(&response?)?;
                let path = ["v1", "agreements", &agreement.id];
                let stored: Value = proposer.call(Request::<()>::Get, &path, &()).await?;
                return Ok(stored["annex"].as_str().map(str::to_owned));
            }
        }
    }
    tx::check_committed(&proposer.propose_agreement(agreement, Some(TRANSACTION_TIMEOUT)).await?)?;
    Ok(None)
}

/// Proposes the sharing agreements, and brings each to its intended state.
pub(super) async fn create_sharing_agreements(members: &[Member]) -> anyhow::Result<()> {
    let set_up_agreement = async |&Agreement { id, parties: ids, shares, purposes, state }| {
        let Some(parties) = find_parties(members, ids) else { return Ok(()) };
        let share = |(record_type, withheld): &(RecordType, &[&str])| Share {
            record_type: record_type.to_string(),
            withheld: to_strings(withheld),
            ..Share::default()
        };
        let terms = SharingTerms {
            shares: shares.iter().map(share).collect(),
            purposes: to_strings(purposes),
            valid_from: parties[0].date_from_today(-1),
            valid_until: None,
            text: None,
            keep_days: None,
            replaces: None,
            onward: None,
            two_persons: false,
        };
        let ids = parties.iter().map(|it| it.id.clone()).collect();
        let agreement = NewAgreement { id: id.into(), parties: ids, terms };
        let annex = propose(&parties[0].staff.supervisor, &agreement).await?;
        let change = async |party: &Member, change: &str| {
            let path = ["v1", "agreements", id, change];
            let annex = annex.as_deref().filter(|_| change == "sign");
            tx::check_committed(&write(&party.staff.supervisor, &path, &(), annex).await?)
        };
        if state != State::Proposed {
            try_join_all(parties[1..].iter().map(|it| change(it, "sign"))).await?;
        }
        if state == State::Suspended {
            change(parties[parties.len() - 1], "suspend").await?;
        }
        anyhow::Ok(())
    };
    try_join_all(AGREEMENTS.iter().map(set_up_agreement)).await.map(drop)
}

/// Proposes the mutual recognition arrangements, and accepts those that should be in force.
pub(super) async fn create_arrangements(members: &[Member]) -> anyhow::Result<()> {
    for Arrangement { id, parties: ids, types, start_day_offset, state } in ARRANGEMENTS {
        let Some(parties) = find_parties(members, ids) else { continue };
        let arrangement = NewMra {
            id: id.into(),
            parties: to_strings(ids),
            types: to_strings(types),
            roles: to_strings(SupplyChainRole::ALL),
            needs_consent: true,
            valid_from: parties[0].date_from_today(start_day_offset),
            ..NewMra::default()
        };
        let proposer = &parties[0].staff.supervisor;
        tx::check_committed(
            &proposer.aeo_propose_mra(&arrangement, Some(TRANSACTION_TIMEOUT)).await?,
        )?;
        for party in parties[1..].iter().filter(|_| state == State::InForce) {
            tx::check_committed(
                &party.staff.supervisor.aeo_accept_mra(id, Some(TRANSACTION_TIMEOUT)).await?,
            )?;
        }
    }
    Ok(())
}
