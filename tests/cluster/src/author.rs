//! Signs transactions on the client side.

use std::{
    path::Path,
    sync::atomic::{AtomicU64, Ordering},
    time::{SystemTime, UNIX_EPOCH},
};

use precinto_client::{NewCall, Signer, types::Status};
use precinto_protocol::{
    aeo::{self, AeoType, Amend, Certify, Date, Scheme, SupplyChainRole, Terms},
    cbor,
    governance::{self, Enrol, Revoke},
    hash::{Hash, sha256},
    identity::Role,
    keys::SigningKey,
    transaction::Transaction,
};

use crate::{network::Network, wait::WAIT};

/// Lifetime of a transaction: half of the development network's maximum.
const EXPIRES_AFTER_MS: u64 = 5 * 60 * 1000;

/// Validity of an enrolled key.
const VALID_FOR_MS: u64 = 24 * 60 * 60 * 1000;

/// The scheme of all test operators: letters and digits, without check digits.
const SCHEME: Scheme = Scheme::Aeo;

/// An operator of a test.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Operator {
    /// Scheme of its identifier.
    pub scheme: String,
    /// Its identifier.
    pub identifier: String,
    /// Its tag in the network.
    pub tag: Hash,
}

impl Operator {
    /// The number of its authorization.
    pub fn number(&self) -> String {
        format!("T-{}", self.identifier)
    }
}

/// A client, usually an officer, that signs with its own enrolled key.
#[derive(Debug)]
pub struct Author {
    /// The author's key and channel.
    pub signer: Signer,
    /// The author's member.
    pub member: String,
    /// The node through which the key is enrolled and revoked.
    node: u64,
    lookup_key: [u8; 32],
}

impl Author {
    /// Enrols a new `officer` key for the member of `node`, using the member's admin key. Waits
    /// until every running node has executed the enrolment.
    pub async fn enrol(network: &Network, node: u64) -> Author {
        Self::enrol_through(network, (node, node), &[Role::Officer]).await
    }

    /// Enrols a new key with `roles` for the member of node `of`. The call goes through `node`, so
    /// the member's own node need not run.
    pub async fn enrol_through(
        network: &Network,
        (of, node): (u64, u64),
        roles: &[Role],
    ) -> Author {
        let member = network.member(of);
        let channel = network.status(node).await.channel;
        let seed = sha256(&[b"officer of ", member.as_bytes(), channel.as_bytes()]);
        let key = SigningKey::from_seed(seed.as_bytes());
        let public_key = key.public().to_bytes();
        let possession = governance::key_possession(&channel, member, &public_key);
        let enrol = Enrol {
            public_key,
            possession: key.sign(possession.as_bytes()),
            roles: roles.into(),
            valid_from_ms: 0,
            valid_until_ms: now_ms() + VALID_FOR_MS,
        };
        let lookup_key = secret(&network.node(of).directory().join("keys/lookup.key"));
        let signer = Signer::new(key, channel);
        let author = Author { signer, member: member.to_owned(), node, lookup_key };
        author.administer(network, "enrol", cbor::encode(&enrol)).await;
        author
    }

    /// Returns an author that signs with a node's identity key. The node need not run.
    pub fn of_node(network: &Network, node: u64) -> Author {
        let keys = network.node(node).directory().join("keys");
        let key = SigningKey::from_seed(&secret(&keys.join("identity.key")));
        Author {
            signer: Signer::new(key, network.genesis().hash()),
            member: network.member(node).to_owned(),
            node,
            lookup_key: secret(&keys.join("lookup.key")),
        }
    }

    /// Revokes the author's key, using the member's admin key. Waits until every running node has
    /// executed the revocation.
    pub async fn revoke(&self, network: &Network) {
        let revoke = Revoke { key_id: self.signer.key_id(), reason: "test".into() };
        self.administer(network, "revoke", cbor::encode(&revoke)).await;
    }

    /// Calls a governance method with the member's admin key, and waits until every running node
    /// has executed the call.
    pub async fn administer(&self, network: &Network, method: &str, args: Vec<u8>) {
        let admin = network.directory().join("members").join(&self.member).join("admin.key");
        let channel = network.status(self.node).await.channel;
        let admin = Signer::new(SigningKey::from_seed(&secret(&admin)), channel);
        let transaction = admin.sign(call(governance::CONTRACT, method, args));
        let answer = network.client(self.node).submit(&transaction, Some(WAIT)).await;
        let answer = answer.unwrap_or_else(|error| panic!("{method}: {error}"));
        assert_eq!(answer.status, Status::Committed, "{method}: {answer:?}");
        let height = answer.height.expect("what is committed has a height");
        for id in network.running() {
            network.reached(id, height).await;
        }
    }

    /// The operator of this identifier (capital letters and digits).
    pub fn operator(&self, identifier: &str) -> Operator {
        Operator {
            scheme: SCHEME.to_string(),
            identifier: identifier.to_owned(),
            tag: aeo::lookup_tag(&self.lookup_key, SCHEME, identifier),
        }
    }

    /// The unsigned certification of `operator`.
    pub fn certification(&self, operator: &Operator) -> NewCall {
        let certify = Certify {
            operator: operator.tag,
            number: operator.number(),
            valid_from: in_days(0),
            terms: terms(None),
        };
        call(aeo::CONTRACT, "certify", cbor::encode(&certify))
    }

    /// Returns an unsigned amendment whose terms name the private record `record`.
    pub fn amendment(&self, operator: &Operator, record: Hash) -> NewCall {
        let amend = Amend {
            operator: operator.tag,
            number: operator.number(),
            effective_ms: None,
            terms: terms(Some(record)),
        };
        call(aeo::CONTRACT, "amend", cbor::encode(&amend))
    }

    /// A transaction that calls version 1 of a contract.
    pub fn call(&self, contract: &str, method: &str, args: Vec<u8>) -> Transaction {
        self.signer.sign(call(contract, method, args))
    }

    /// A transaction that certifies an operator.
    pub fn certify(&self, identifier: &str) -> Transaction {
        self.signer.sign(self.certification(&self.operator(identifier)))
    }
}

/// Returns the UTC day that is `days` after today by this machine's clock; negative for the past.
pub fn in_days(days: i32) -> Date {
    Date(Date::of_ms(now_ms()).0.saturating_add_signed(days))
}

/// Returns the terms of every test authorization.
fn terms(record: Option<Hash>) -> Terms {
    Terms {
        types: vec![AeoType::C],
        roles: vec![SupplyChainRole::Importer],
        valid_until: Some(in_days(365)),
        consent: true,
        identifier: None,
        record,
    }
}

/// Returns a call to version 1 of a contract, with a nonce that is unique in this process.
fn call(contract: &str, method: &str, args: Vec<u8>) -> NewCall {
    static CALLS: AtomicU64 = AtomicU64::new(0);
    let mut nonce = [0; 16];
    nonce[..8].copy_from_slice(&CALLS.fetch_add(1, Ordering::Relaxed).to_be_bytes());
    NewCall {
        contract: contract.to_owned(),
        contract_version: 1,
        method: method.to_owned(),
        args,
        nonce,
        expires_ms: now_ms() + EXPIRES_AFTER_MS,
    }
}

fn secret(file: &Path) -> [u8; 32] {
    let text = std::fs::read_to_string(file).expect("a key file");
    let mut secret = [0; 32];
    hex::decode_to_slice(text.trim(), &mut secret).expect("a key file holds hexadecimal text");
    secret
}

/// Returns this machine's Unix time in milliseconds.
pub fn now_ms() -> u64 {
    let since = SystemTime::now().duration_since(UNIX_EPOCH).expect("it is later than 1970");
    u64::try_from(since.as_millis()).expect("it is earlier than the year 584 million")
}
