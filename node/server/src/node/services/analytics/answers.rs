//! Converts scores and warnings to the API's types.

use precinto_analytics::{AtStake, Health, Reason, Score, ThreatScore, card::Warning};
use precinto_api::{
    DeclarationScore, ModelHealth, ModelWarning, MoneyAtStake, ScoreDetails, ScoreReason,
    ThreatAnswer,
};

use super::testing::VerdictReport;

pub(super) fn scored(reference: &str, random: bool, score: Score) -> DeclarationScore {
    let Score { score, line, reasons, threats, at_stake, absent, unchecked, later_results, .. } =
        score;
    let threat = |ThreatScore { threat, score, line, reasons, found_codes }| ThreatAnswer {
        threat: threat.name(),
        score,
        line,
        reasons: explained(reasons),
        found_codes,
    };
    let money = |AtStake { amount, currency, basis }| MoneyAtStake {
        amount,
        currency: currency.into(),
        basis,
    };
    let threats = threats.into_iter().map(threat).collect();
    let at_stake = at_stake.map(money);
    let details = ScoreDetails { threats, at_stake, absent, unchecked, later_results };
    DeclarationScore {
        reference: reference.into(),
        score,
        line,
        random,
        reasons: explained(reasons),
        details,
    }
}

fn explained(reasons: Vec<Reason>) -> Vec<ScoreReason> {
    let reason = |it: Reason| ScoreReason {
        feature: it.feature,
        contribution: it.contribution,
        value: it.value,
        currency: it.currency.map(String::from),
        controls: it.controls,
        findings: it.findings,
        members: it.members,
        irregularities: it.irregularities,
        text: it.text,
    };
    reasons.into_iter().map(reason).collect()
}

pub(super) fn health(
    health: Health,
    (since_training, verdict_warnings): VerdictReport,
) -> ModelHealth {
    let Health { records, uncovered, new_members, warnings } = health;
    let warnings = verdict_warnings.into_iter().chain(warnings).map(warning).collect();
    ModelHealth { records, uncovered, new_members, warnings, since_training }
}

pub(super) fn warning(Warning { code, message }: Warning) -> ModelWarning {
    ModelWarning { code, message }
}
