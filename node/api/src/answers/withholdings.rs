//! JSON of withholdings, for all responses that show them.

use precinto_member::withholdings::grounds::{self, GroundsLocation};
use precinto_protocol::{
    aeo::{AsOf, Standing, StandingAuthorization, withholding::RecordedWithholding},
    hash::Hash,
    proof::Removals,
};
use precinto_register::{Extension, Overview, Register, without_repetitions};
use precinto_wire::withholdings::{ExtensionAnswer, WithholdingAnswer, WithholdingRow};

use crate::answers::rows::RowBuilder;

/// Returns the entry that a row shows as the last decision of a log.
///
/// A lifting ends every withholding before it in the log. After a lifting, the contract therefore
/// appends copies of the withholdings that must remain, and of their own liftings. The row normally
/// shows the log's last entry. But if that entry is a copied lifting, and the newest entry that is
/// not a copy is a lifting too, the row shows the one that is not a copy.
fn last_decision(log: &[RecordedWithholding]) -> &RecordedWithholding {
    let last = &log[log.len() - 1];
    let newest = without_repetitions(log).next_back();
    newest.filter(|it| !it.decision.is_withheld && !last.decision.is_withheld).unwrap_or(last)
}

/// A party's decisions on an operator, with the authorizations that a [`WithholdingRow`] shows.
pub(crate) struct WithholdingHistory {
    log: Vec<RecordedWithholding>,
    authorizations: Vec<StandingAuthorization>,
    /// If the last decision is an extension: an authorization of the originally withheld operator.
    source: Option<StandingAuthorization>,
    firm: Option<Hash>,
    extensions: Vec<ShownExtension>,
}

/// An extension, with an authorization of each operator that it names.
struct ShownExtension {
    extension: Extension,
    source: StandingAuthorization,
    through: Option<StandingAuthorization>,
}

impl WithholdingHistory {
    /// Builds the history from `log`, and looks up the authorizations that its decisions affect.
    /// `overview` describes the extensions of `member`, which is this node's member.
    pub(crate) fn from_log(
        log: &[RecordedWithholding],
        register: &Register,
        (member, overview): (&str, &Overview),
        now: AsOf,
    ) -> WithholdingHistory {
        let last = &last_decision(log).decision;
        let partner_authorizations = |operator: Hash| {
            let mut authorizations = register.operator_authorizations_at(&operator, now);
            authorizations.retain(|it| it.authorization.member != last.party);
            authorizations.sort_by_key(|it| it.standing != Standing::Valid);
            authorizations
        };
        let first_authorization = |operator| partner_authorizations(operator).into_iter().next();
        let source = last.source().and_then(first_authorization);
        let shown = |extension: &Extension| {
            let through = extension.link.map(|(it, _)| it).filter(|it| *it != extension.source);
            Some(ShownExtension {
                extension: extension.clone(),
                source: first_authorization(extension.source)?,
                through: through.and_then(first_authorization),
            })
        };
        let is_own = last.party == member;
        let extensions = overview.extensions_to(&last.operator).iter().filter(|_| is_own);
        WithholdingHistory {
            firm: (is_own && last.is_withheld).then(|| overview.firm_of(last.operator)),
            extensions: extensions.filter_map(shown).collect(),
            log: log.to_vec(),
            authorizations: partner_authorizations(last.operator),
            source,
        }
    }

    pub(crate) fn shown_authorizations(&self) -> impl Iterator<Item = &StandingAuthorization> {
        let linked = self.extensions.iter().flat_map(|it| it.through.iter().chain([&it.source]));
        self.authorizations.iter().chain(&self.source).chain(linked)
    }

    pub(crate) fn row(&self, rows: &RowBuilder) -> WithholdingRow {
        let last = last_decision(&self.log);
        let mut earlier = Vec::from_iter(without_repetitions(&self.log));
        // The row shows `last` separately, so remove it from `earlier`. If `last` is a copy that
        // the contract appended, this removes the original entry.
        if let Some(index) = earlier.iter().rposition(|it| it.decision == last.decision) {
            earlier.remove(index);
        }
        let extension_answer =
            |ShownExtension { extension, source, through }: &ShownExtension| ExtensionAnswer {
                source: rows.withheld_authorization(source),
                effective_ms: extension.since_ms,
                until_ms: extension.until_ms,
                link: extension.link.map(|(_, kind)| kind.name().into()),
                through: through.as_ref().map(|it| rows.withheld_authorization(it)),
            };
        WithholdingRow {
            firm: self.firm.map(|it| it.to_hex()),
            extensions: self.extensions.iter().map(extension_answer).collect(),
            last: answer(last),
            earlier: earlier.into_iter().map(answer).collect(),
            authorizations: self
                .authorizations
                .iter()
                .map(|it| rows.withheld_authorization(it))
                .collect(),
            source: self.source.as_ref().map(|it| rows.withheld_authorization(it)),
            uncovered: Vec::new(),
        }
    }
}

/// Returns the JSON of a decision.
pub fn answer(entry: &RecordedWithholding) -> WithholdingAnswer {
    let decision = &entry.decision;
    let (location, reference) = grounds::locate(decision);
    let grounds = match location {
        GroundsLocation::Ledger => None,
        GroundsLocation::Private => Some("private".into()),
        GroundsLocation::Unavailable => Some("unavailable".into()),
    };
    WithholdingAnswer {
        operator: decision.operator.to_hex(),
        party: decision.party.clone(),
        action: if decision.is_withheld { "withhold" } else { "lift" }.into(),
        effective_ms: decision.effective_ms,
        recorded_ms: entry.recorded_ms,
        class: decision.class.to_string(),
        reference: reference.into(),
        result: decision.result.map(|it| it.to_string()),
        grounds,
        extends: decision.source().map(|it| it.to_hex()),
        unrecorded: entry.is_implied,
    }
}

/// Returns the withholding by `party` that is in force for an authorization. The withheld operator
/// can be the holder, one of the `queried_tags`, or one of the `reached_operators`. The
/// `reached_operators` are the operators that were found under the `queried_tags`.
pub(crate) fn in_force(
    removals: &Removals,
    standing: &StandingAuthorization,
    queried_tags: &[Hash],
    reached_operators: impl IntoIterator<Item = Hash>,
    party: &str,
    as_of: AsOf,
) -> Option<WithholdingAnswer> {
    let entry_in_force = removals.withholdings().governing(
        standing.authorization.operator,
        queried_tags,
        reached_operators,
        party,
        as_of,
    );
    entry_in_force
        .filter(|it| it.decision.is_withheld && standing.authorization.member != party)
        .map(answer)
}

/// Returns the withholdings in force for the holder of an authorization, by all parties except its
/// issuer.
pub(crate) fn by_partners(
    removals: &Removals,
    standing: &StandingAuthorization,
    as_of: AsOf,
) -> Vec<WithholdingAnswer> {
    let withholdings = removals.withholdings().in_force(standing.authorization.operator, as_of);
    withholdings
        .filter(|it| it.decision.party != standing.authorization.member)
        .map(answer)
        .collect()
}
