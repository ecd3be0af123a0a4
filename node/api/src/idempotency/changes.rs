//! Calls of the `aeo` contract that are safe to repeat. Each call states the version that it
//! expects to be the newest, so the contract commits at most one attempt.

use std::ops::RangeInclusive;

use precinto_ports::{NodePort, OfficerCall, codes};
use precinto_protocol::{
    aeo::{
        Amend, CONTRACT, Certify, ChangeStatus, HISTORY, Transition,
        schedule::{Guard, Guarded},
        withholding::{ChangeWithholding, WITHHELD, Withholding},
    },
    cbor,
    hash::Hash,
    statement::OnBehalf,
};

use crate::error::ApiError;

/// A call that appends to one record log of the `aeo` contract. A record log is the history of one
/// authorization, or of a member's withholdings for one operator. The number of entries in the log
/// is the number of its newest version.
pub(super) enum Change {
    /// A grant. It needs no expected version, because a member can use each authorization number
    /// only once.
    Grant(Certify),
    Status(Guarded<ChangeStatus>),
    Amendment(Guarded<Amend>),
    Withholding(ChangeWithholding),
}

impl Change {
    /// Decodes a call. A change of an authorization is recognized only if its arguments have a
    /// `Guard`, which early contract modules do not accept.
    pub(super) fn from_call(call: &OfficerCall) -> Option<Change> {
        let args = &call.args;
        match (call.contract.as_str(), call.method.as_str()) {
            (CONTRACT, "certify") => cbor::decode(args).ok().map(Change::Grant),
            (CONTRACT, "amend") => cbor::decode(args).ok().map(Change::Amendment),
            (CONTRACT, "suspend" | "reinstate" | "withdraw" | "revoke" | "annul") => {
                cbor::decode(args).ok().map(Change::Status)
            }
            (CONTRACT, "withhold" | "lift") => cbor::decode(args).ok().map(Change::Withholding),
            _ => None,
        }
    }

    /// Decodes a change of an authorization whose arguments have no `Guard`.
    pub(super) fn from_unguarded_call(call: &OfficerCall) -> Option<Change> {
        let guard = Guard::default();
        match (call.contract.as_str(), call.method.as_str()) {
            (CONTRACT, "amend") => Some(Change::Amendment((cbor::decode(&call.args).ok()?, guard))),
            (CONTRACT, _) => Some(Change::Status((cbor::decode(&call.args).ok()?, guard))),
            _ => None,
        }
    }

    /// Returns the two values that identify the call's record log: the operator, and either the
    /// authorization number or, for a withholding, [`WITHHELD`].
    pub(super) fn record_log_id(&self) -> (Hash, &[u8]) {
        match self {
            Change::Grant(args) => (args.operator, args.number.as_bytes()),
            Change::Status((args, _)) => (args.operator, args.number.as_bytes()),
            Change::Amendment((args, _)) => (args.operator, args.number.as_bytes()),
            Change::Withholding(args) => (args.operator, WITHHELD),
        }
    }

    /// Whether the client omitted the version, so that the node must supply it.
    pub(super) fn lacks_version(&self) -> bool {
        match self {
            Change::Grant(_) => false,
            Change::Status((_, guard)) | Change::Amendment((_, guard)) => guard.follows.is_none(),
            Change::Withholding(args) => args.follows.is_none(),
        }
    }

    fn log_key(&self, node: &dyn NodePort) -> Vec<Vec<u8>> {
        let (operator, last_component) = self.record_log_id();
        let member = node.member();
        [HISTORY, operator.as_bytes(), member.as_bytes(), last_component].map(<[u8]>::to_vec).into()
    }

    /// Returns the encoded arguments, with the expected version (`follows`) set to the newest
    /// version at this node.
    pub(super) async fn encode_with_newest_version(
        &self,
        node: &dyn NodePort,
    ) -> Result<Vec<u8>, ApiError> {
        let (length, _) = node.record_log(CONTRACT, self.log_key(node), u64::MAX).await?;
        let follows = Some(u32::try_from(length).unwrap_or(u32::MAX));
        let versioned_guard = |guard: &Guard| {
            let mut guard = guard.clone();
            guard.follows = follows;
            guard
        };
        Ok(match self {
            Change::Grant(args) => cbor::encode(args),
            Change::Status((args, guard)) => cbor::encode(&(args, versioned_guard(guard))),
            Change::Amendment((args, guard)) => cbor::encode(&(args, versioned_guard(guard))),
            Change::Withholding(args) => {
                cbor::encode(&ChangeWithholding { follows, ..args.clone() })
            }
        })
    }

    /// Refuses the call if it might repeat a change from a block that this node does not have.
    /// `missing_period` is the range of ledger times of the missing blocks. Any change in that
    /// period by the same officer with the same method is treated as a possible first attempt.
    pub(super) async fn check_not_in_missing_blocks(
        &self,
        node: &dyn NodePort,
        (officer, method): (OnBehalf, &str),
        missing_period: &RangeInclusive<u64>,
    ) -> Result<(), ApiError> {
        let (_, entries) =
            node.record_log(CONTRACT, self.log_key(node), *missing_period.start()).await?;
        let decode_action = |payload: &[u8]| match cbor::decode::<Withholding>(payload) {
            Ok(decision) => {
                Some((decision.by, if decision.is_withheld { "withhold" } else { "lift" }))
            }
            Err(_) => cbor::decode::<Transition>(payload)
                .ok()
                .map(|transition| (transition.by, transition.action.name())),
        };
        let mut actions = entries
            .iter()
            .filter(|entry| missing_period.contains(&entry.time_ms))
            .filter_map(|entry| decode_action(&entry.payload));
        if !actions
            .any(|(author, action)| author.pseudonym == Some(officer.pseudonym) && action == method)
        {
            return Ok(());
        }
        let detail = "this account made such a change in the last 24 hours, and the node has not fetched those blocks \
                      yet, so it cannot tell whether the request is a repetition";
        let hint = "Repeat the request later, or at another node. To make a new change now, send it with `follows`, \
                    or from another account.";
        Err(ApiError::new(codes::NOT_CAUGHT_UP, detail).with_hint(hint).retryable())
    }
}
