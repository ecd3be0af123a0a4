//! The partners' control results that `aeo changes` lists.

use precinto_wire::{
    findings::{Measures, NamedHolder, NoticedFinding, ResultNotice, UnlinkedMeasures},
    results::ControlledOperator,
};
use serde_json::{Value, json};

use crate::{
    commands::record::outline,
    output::{self, Table},
};

/// Returns the day of a control, or only its month.
pub(super) fn control_date(day: &str, is_month_only: bool) -> String {
    day.rsplit_once('-').filter(|_| is_month_only).map_or(day, |(month, _)| month).to_owned()
}

fn describe_irregularities(finding: &NoticedFinding) -> String {
    let description = finding
        .subject
        .as_ref()
        .map(|it| outline::describe_irregularities(&it.outline))
        .filter(|it| !it.is_empty());
    description.unwrap_or_else(|| {
        format!("{} (details not available)", finding.result.categories.join("+"))
    })
}

fn describe_firms(finding: &NoticedFinding) -> String {
    let describe_firm = |firm: &ControlledOperator| {
        let words = [firm.role.as_deref(), firm.scheme.as_deref(), Some(&firm.value)];
        Vec::from_iter(words.into_iter().flatten()).join(" ")
    };
    let firms = finding.subject.iter().flat_map(|it| &it.operators).map(describe_firm);
    output::plain(&Vec::from_iter(firms).join(", "))
}

/// Builds the entry for this notice in a dismissal request.
pub(super) fn dismissal(notice: &ResultNotice) -> Value {
    json!({ "member": notice.member, "id": notice.id, "recorded_ms": notice.recorded_ms, "awaited": notice.awaited })
}

/// Returns the current version of the notice's finding, then the previous version. Either may be
/// absent.
fn versions(notice: &ResultNotice) -> impl Iterator<Item = &NoticedFinding> {
    notice.finding.iter().chain(&notice.before)
}

fn reference_or_id(notice: &ResultNotice) -> String {
    output::plain(versions(notice).find_map(|it| it.reference.as_deref()).unwrap_or(&notice.id))
}

fn cells(notice: &ResultNotice) -> [String; 9] {
    let change = match &notice.withdrawn {
        Some(reason) => format!("{} ({reason})", notice.change),
        None => notice.change.clone(),
    };
    let shown_version =
        versions(notice).find(|it| it.subject.is_some()).or(versions(notice).next());
    let cell_with_previous = |cell: fn(&NoticedFinding) -> String| {
        let [now, before] =
            [&notice.finding, &notice.before].map(|it| it.as_ref().map(cell).unwrap_or_default());
        match (now.is_empty(), before.is_empty() || before == now) {
            (_, true) => now,
            (true, false) => format!("was: {before}"),
            (false, false) => format!("{now}; was: {before}"),
        }
    };
    [
        change,
        notice.member.clone(),
        reference_or_id(notice),
        shown_version
            .map(|it| control_date(&it.result.controlled_on, it.result.month_only))
            .unwrap_or_default(),
        cell_with_previous(describe_irregularities),
        shown_version
            .and_then(|it| it.subject.as_ref())
            .map(|it| outline::describe_route(&it.outline))
            .unwrap_or_default(),
        cell_with_previous(describe_firms),
        notice.concerns.join("+"),
        notice.id.clone(),
    ]
}

/// Returns the remarks on a notice, which are printed below the table.
fn notes(notice: &ResultNotice) -> Vec<String> {
    let result_label = format!("{} of {}", reference_or_id(notice), notice.member);
    let mut notes = Vec::new();
    if let Some(id) = notice.finding.as_ref().and_then(|it| it.prompted_by.as_ref()) {
        notes.push(format!("{result_label} is a finding that your result {id} prompted"));
    }
    if let Some(account) = &notice.handled_by {
        notes.push(format!("{result_label} has changed since {account} handled it for the unit"));
    }
    if notice.awaited {
        notes.push(format!("{result_label} is corrected, and the correction has not arrived yet"));
    }
    for NamedHolder { role, authorization, measures, .. } in &notice.operators {
        let Measures { former: is_no_longer_named, suspended_ms, withheld_ms } = measures;
        let name = authorization.name.as_ref().map(|name| format!("{name}, ")).unwrap_or_default();
        let verb = match (
            is_no_longer_named,
            notice.finding.as_ref().and_then(|it| it.subject.as_ref()),
        ) {
            (true, _) => "no longer counts against",
            (false, Some(_)) => "names",
            (false, None) => "named, before its correction,",
        };
        let measures =
            [("changed its status", suspended_ms), ("withheld its benefits", withheld_ms)];
        let measures = measures.into_iter().filter_map(|(measure, time_ms)| {
            Some(format!(
                ". You {measure} at {} UTC: review that decision",
                output::time((*time_ms)?)
            ))
        });
        notes.push(output::plain(&format!(
            "{result_label} {verb} {} of {} ({name}{role}), which is {}{}",
            authorization.number,
            authorization.member,
            authorization.standing,
            String::from_iter(measures)
        )));
    }
    if let Some(UnlinkedMeasures { total, authorizations }) = &notice.unlinked_measures {
        let listed = authorizations.iter().map(|it| format!("{} of {}", it.number, it.member));
        let unlisted_count = total.saturating_sub(authorizations.len());
        let listed = Vec::from_iter(
            listed.chain((unlisted_count > 0).then(|| format!("{unlisted_count} more"))),
        );
        notes.push(output::plain(&format!(
            "This node cannot read which firms {result_label} named. Since that result, you have suspended, ended or withheld \
             {}: review any decision that rested on it",
            listed.join(", ")
        )));
    }
    notes
}

pub(super) fn print(results: &[ResultNotice]) {
    if results.is_empty() {
        return;
    }
    let mut table = Table::new([
        "CHANGE",
        "FOUND BY",
        "REFERENCE",
        "CONTROLLED",
        "FOUND",
        "ROUTE",
        "FIRMS",
        "CONCERNS",
        "RESULT",
    ]);
    results.iter().for_each(|it| table.row(cells(it)));
    output::table(&table);
    for note in results.iter().flat_map(notes) {
        output::line(format_args!("{note}"));
    }
    output::line(format_args!(
        "To read a result, run: precinto record show control-result RESULT --member FOUND_BY"
    ));
}
