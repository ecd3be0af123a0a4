//! The layout of the keys in the contract's state.
//!
//! A *record log* is an append-only list of entries that the host stores under one key.

use precinto_contract::Key;
use precinto_protocol::{
    aeo::{
        ALIAS, ALIAS_OF, AUTHORIZATION, Authorization, HISTORY, MRA, NUMBER, PENDING, TIME_LINE,
        withholding::{JOINED, WITHHELD, WITHHOLDINGS},
    },
    hash::Hash,
};

/// Prefix of every authorization.
pub(crate) fn authorizations() -> Key {
    Key::new(AUTHORIZATION)
}

/// Prefix of the authorizations of one operator.
pub(crate) fn authorizations_of(operator: &Hash) -> Key {
    authorizations().with(operator.as_bytes())
}

pub(crate) fn authorization(operator: &Hash, member: &str, number: &str) -> Key {
    authorizations_of(operator).with(member).with(number)
}

/// The keys of one authorization.
pub(crate) struct Keys {
    /// The authorization as last recorded.
    pub(crate) authorization: Key,
    /// The record log of the transitions.
    pub(crate) history: Key,
    /// The time line, with one `Moment` for each transition.
    pub(crate) time_line: Key,
    /// The action that awaits four-eyes approval.
    pub(crate) pending: Key,
}

impl Keys {
    pub(crate) fn of(authorization: &Authorization) -> Keys {
        let Authorization { operator, member, number, .. } = authorization;
        let key_under = |prefix: &[u8]| Key::new(prefix).with(operator.as_bytes()).with(member);
        Keys {
            authorization: key_under(AUTHORIZATION).with(number),
            history: key_under(HISTORY).with(number),
            time_line: key_under(TIME_LINE).with(number),
            pending: pending(member, operator, number),
        }
    }
}

/// The record log of one authorization.
pub(crate) fn history(operator: &Hash, member: &str, number: &str) -> Key {
    Key::new(HISTORY).with(operator.as_bytes()).with(member).with(number)
}

/// Prefix of the authorization numbers that a member has used.
pub(crate) fn numbers(member: &str) -> Key {
    Key::new(NUMBER).with(member)
}

/// The index entry that maps an authorization number to its operator.
pub(crate) fn number(member: &str, number: &str) -> Key {
    numbers(member).with(number)
}

/// Prefix of a member's actions that await four-eyes approval.
pub(crate) fn pending_of(member: &str) -> Key {
    Key::new(PENDING).with(member)
}

/// The action on one authorization that awaits four-eyes approval.
pub(crate) fn pending(member: &str, operator: &Hash, number: &str) -> Key {
    pending_of(member).with(operator.as_bytes()).with(number)
}

/// Prefix of the declarations that map the identifier `alias` to operators.
pub(crate) fn alias_declarations(alias: &Hash) -> Key {
    Key::new(ALIAS).with(alias.as_bytes())
}

/// One member's declaration that `alias` refers to `operator`.
pub(crate) fn alias(alias: &Hash, member: &str, operator: &Hash) -> Key {
    alias_declarations(alias).with(member).with(operator.as_bytes())
}

/// Prefix of one operator's entries in the index of aliases by operator.
pub(crate) fn aliases_of(operator: &Hash) -> Key {
    Key::new(ALIAS_OF).with(operator.as_bytes())
}

/// One entry in the index of aliases by operator.
pub(crate) fn alias_index_entry(operator: &Hash, member: &str, alias: &Hash) -> Key {
    aliases_of(operator).with(member).with(alias.as_bytes())
}

/// Prefix of every arrangement.
pub(crate) fn mras() -> Key {
    Key::new(MRA)
}

pub(crate) fn mra(id: &str) -> Key {
    mras().with(id)
}

/// The record log of a party's decisions on one operator's benefits.
pub(crate) fn withholding_log(operator: &Hash, party: &str) -> Key {
    Key::new(HISTORY).with(operator.as_bytes()).with(party).with(WITHHELD)
}

/// The record log of all parties' decisions on withholdings.
pub(crate) fn withholdings() -> Key {
    Key::new(WITHHOLDINGS)
}

/// A marker with an empty value. It exists if any party has ever withheld this operator's benefits.
pub(crate) fn ever_withheld(operator: &Hash) -> Key {
    withholdings().with(operator.as_bytes())
}

/// Prefix of the index of a withholding's extensions. `party` withholds the benefits of the
/// operator `source`. The index lists the linked operators to which `party` has applied the same
/// withholding.
pub(crate) fn extensions(source: &Hash, party: &str) -> Key {
    Key::new(b"x").with(source.as_bytes()).with(party)
}

/// A record log that serves as a marker. An entry means that an alias links `operator` to an
/// operator whose benefits have been withheld.
pub(crate) fn linked_to_withheld(operator: &Hash) -> Key {
    Key::new(HISTORY).with(operator.as_bytes()).with("-").with(JOINED)
}
