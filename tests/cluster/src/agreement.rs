//! Sets up agreements for sharing records.

use precinto_client::types::{NewAgreement, Share, SharingTerms};

use crate::{Network, PATIENCE, WAIT, eventually};

/// Returns terms with one share that are in force now and never expire.
pub fn terms(share: Share) -> SharingTerms {
    SharingTerms {
        shares: vec![share],
        purposes: vec!["risk-model-training".into()],
        valid_from: "2026-01-01".into(),
        valid_until: None,
        text: None,
        keep_days: None,
        replaces: None,
        onward: None,
        two_persons: false,
    }
}

impl Network {
    /// Signs an agreement under which the members of `nodes` share all records of a type.
    pub async fn pool(&self, record_type: &str, nodes: &[u64]) {
        self.pool_all(&[record_type], nodes).await;
    }

    /// Like [`Network::pool`], for several record types in one agreement.
    pub async fn pool_all(&self, record_types: &[&str], nodes: &[u64]) {
        let share = |it: &&str| Share { record_type: (*it).into(), ..Share::default() };
        self.pool_shares(record_types.iter().map(share).collect(), nodes).await;
    }

    /// Like [`Network::pool`], with the limits and withheld fields of `shares`.
    pub async fn pool_shares(&self, shares: Vec<Share>, nodes: &[u64]) {
        let mut terms = terms(Share::default());
        terms.shares = shares;
        let agreement = NewAgreement {
            id: "pool".into(),
            parties: nodes.iter().map(|node| self.member(*node).to_owned()).collect(),
            terms,
        };
        let chief = |node: &u64| self.node(*node).client("supervisor");
        let (first, others) = nodes.split_first().expect("an agreement has parties");
        let proposed = chief(first).propose_agreement(&agreement, Some(WAIT)).await;
        proposed.expect("the network is well");
        for chief in others.iter().map(chief) {
            eventually("a partner knows the agreement and signs it", PATIENCE, async || {
                chief.change_agreement(&agreement.id, "sign", Some(WAIT)).await.ok()
            })
            .await;
        }
    }
}
