//! Converts scores and warnings to the API's types.

use precinto_analytics::{AtStake, Health, Reason, Score, ThreatScore, card::Warning};
use precinto_ports::{
    DeclarationScore, ModelHealth, ModelWarning, MoneyAtStake, ScoreDetails, ScoreReason,
    ThreatAnswer,
};

use super::testing::VerdictReport;

pub(super) fn declaration_score(score: Score) -> DeclarationScore {
    let Score { score, line, reasons, threats, at_stake, absent, unchecked, later_results, .. } =
        score;
    let convert_threat = |ThreatScore { threat, score, line, reasons, found_codes }| ThreatAnswer {
        threat: threat.name(),
        score,
        line,
        reasons: api_reasons(reasons),
        found_codes,
    };
    let convert_money = |AtStake { amount, currency, basis }| MoneyAtStake {
        amount,
        currency: currency.into(),
        basis,
    };
    let threats = threats.into_iter().map(convert_threat).collect();
    let at_stake = at_stake.map(convert_money);
    let details = ScoreDetails {
        threats,
        at_stake,
        absent_fields: absent,
        unchecked_fields: unchecked,
        uses_later_results: later_results,
    };
    DeclarationScore { score, line, reasons: api_reasons(reasons), details }
}

fn api_reasons(reasons: Vec<Reason>) -> Vec<ScoreReason> {
    let convert = |reason: Reason| ScoreReason {
        feature: reason.feature,
        contribution: reason.contribution,
        value: reason.value,
        currency: reason.currency.map(String::from),
        direction: reason.direction,
        controls: reason.controls,
        findings: reason.findings,
        members: reason.members,
        irregularities: reason.irregularities,
        text: reason.text,
    };
    reasons.into_iter().map(convert).collect()
}

pub(super) fn health(
    health: Health,
    (since_training, verdict_warnings): VerdictReport,
) -> ModelHealth {
    let Health { records, uncovered, expired, new_members, warnings } = health;
    let warnings = verdict_warnings.into_iter().chain(warnings).map(warning).collect();
    ModelHealth { records, uncovered, expired, new_members, warnings, since_training }
}

pub(super) fn warning(Warning { code, message }: Warning) -> ModelWarning {
    ModelWarning { code, message }
}
