//! The annex of an agreement: clauses that are part of the agreement, but not of its [`Terms`].
//!
//! Released decoders refuse terms with further fields, so later kinds of terms are stored beside
//! the agreement. The proposal sets the annex, which then never changes. A signature counts only if
//! it quotes the annex's digest, so a client that does not know annexes cannot accept one.
//!
//! [`Terms`]: super::Terms

use alloc::{string::String, vec::Vec};

use minicbor::{Decode, Encode};

use super::{Change, Propose};
use crate::{
    cbor,
    hash::{Hash, tagged},
};

/// First component of the keys of [`Annex`]es.
pub const ANNEX: &[u8] = b"x";

/// One clause of an annex. The contract does not interpret clauses, so a later release can add
/// kinds of clauses without a new contract.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Debug, Encode, Decode)]
pub struct Clause {
    /// The kind of clause, such as [`Clause::SCHEMA`].
    #[n(0)]
    pub kind: String,
    /// The content, whose meaning depends on the kind.
    #[n(1)]
    pub value: String,
}

impl Clause {
    /// The kind of clause by which the parties accept the fields of a schema version and of its
    /// predecessors. The value is the schema's name, such as `control-result/3`.
    pub const SCHEMA: &str = "schema";

    /// Creates the clause that accepts a schema.
    pub fn schema(name: String) -> Clause {
        Clause { kind: Clause::SCHEMA.into(), value: name }
    }

    /// Returns the name of the schema that this clause accepts, if it is of that kind.
    pub fn schema_name(&self) -> Option<&str> {
        (self.kind == Clause::SCHEMA).then_some(&self.value)
    }
}

/// The annex of one agreement.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Annex {
    /// Id of the agreement.
    #[n(0)]
    pub id: String,
    /// The clauses: sorted, unique, not empty.
    #[n(1)]
    pub clauses: Vec<Clause>,
}

impl Annex {
    /// Name of the query that takes a [`ListQuery`](super::ListQuery) and returns an [`AnnexPage`].
    /// A contract that lacks the query does not support annexes.
    pub const QUERY: &str = "annexes";

    /// Returns the digest that a signature must quote.
    pub fn digest(&self) -> Hash {
        tagged("precinto/annex", &[&cbor::encode(self)])
    }
}

/// Alternative arguments of the method `propose`, for an agreement with an annex.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ProposeWithAnnex {
    /// The agreement.
    #[n(0)]
    pub proposal: Propose,
    /// The clauses of its annex.
    #[n(1)]
    pub clauses: Vec<Clause>,
}

/// Alternative arguments of the method `sign`, which an agreement with an annex requires.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct SignWithAnnex {
    /// The agreement.
    #[n(0)]
    pub change: Change,
    /// The [digest](Annex::digest) of its annex.
    #[n(1)]
    pub annex: Hash,
}

/// A page of annexes.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct AnnexPage {
    /// The annexes.
    #[n(0)]
    pub items: Vec<Annex>,
    /// Cursor of the next page; empty when this is the last.
    #[cbor(n(1), with = "minicbor::bytes")]
    pub next: Vec<u8>,
}
