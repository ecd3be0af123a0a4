//! Control results.

use std::collections::BTreeMap;

use serde::Serialize;

use super::{
    Conveyances, DeclaredFields, HS_EDITION, Identifier, Money, Participant, Quantity, Route,
    identifiers, participants, place, route, to_json_line,
};
use crate::{
    control::{Check, Control, Reason},
    declaration::{Declaration, Item},
    irregularity::{Field, Irregularity, Severity},
    rng::Rng,
    sample::Sample,
    shape::Shape,
    world::countries::AIR,
};

#[serde_with::skip_serializing_none]
#[derive(Serialize)]
struct ControlResult {
    reference: String,
    kind: &'static str,
    controlled: String,
    entered: String,
    place: Option<&'static str>,
    direction: &'static str,
    identifiers: Vec<Identifier>,
    operators: Vec<Participant>,
    #[serde(flatten)]
    conveyances: Conveyances,
    transport_mode: &'static str,
    route: Route,
    hs_edition: &'static str,
    selection: Selection,
    controls: &'static [&'static str],
    /// The state of the physical seals on the cargo.
    seals: &'static str,
    result: &'static str,
    lines: Option<Vec<Line>>,
    irregularities: Option<[Finding; 1]>,
    measures: &'static [&'static str],
    recovered: Option<Money>,
    author: Author,
}

#[serde_with::skip_serializing_none]
#[derive(Serialize)]
struct Selection {
    reason: &'static str,
    rule: Option<String>,
    model: Option<&'static str>,
    score: Option<String>,
    suspicions: Option<[Suspicion; 1]>,
}

#[derive(Serialize)]
struct Suspicion {
    r#type: &'static str,
    verdict: &'static str,
}

#[serde_with::skip_serializing_none]
#[derive(Serialize)]
struct Line {
    line: u32,
    hs: &'static str,
    description: &'static str,
    origin: Option<&'static str>,
    net_mass: Option<String>,
    value: Option<Money>,
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    checked: BTreeMap<&'static str, Verdict>,
}

#[derive(Serialize)]
struct Verdict {
    verdict: &'static str,
    #[serde(skip_serializing_if = "Option::is_none")]
    found: Option<String>,
}

#[serde_with::skip_serializing_none]
#[derive(Serialize)]
struct Finding {
    r#type: &'static str,
    severity: &'static str,
    line: Option<u32>,
    goods: Option<&'static str>,
    hs: Option<&'static str>,
    quantity: Option<Quantity>,
    drug: Option<Drug>,
    concealment: Option<&'static str>,
}

#[derive(Serialize)]
struct Drug {
    r#type: &'static str,
    form: &'static str,
    #[serde(skip_serializing_if = "Option::is_none")]
    purity: Option<String>,
    packaging: &'static str,
}

#[derive(Serialize)]
struct Author {
    pseudonym: String,
    method: &'static str,
    confidence: &'static str,
    #[serde(skip_serializing_if = "Option::is_none")]
    remarks: Option<&'static str>,
}

/// Returns the JSON text of a control result.
pub(crate) fn control_result(sample: &Sample, control: &Control<'_>) -> String {
    let Control { declaration, check, detected_irregularity, is_settled, .. } = control;
    let consignment = &declaration.consignment;
    let mut rng = control.details_rng.clone();
    let office = consignment.office;
    to_json_line(&ControlResult {
        reference: sample.reference("CR", control.number),
        kind: check.kind(),
        controlled: sample.calendar.format_time(control.ended_at),
        entered: sample.calendar.format_time(sample.effective_entry_time(control.entered_at)),
        place: place(sample, declaration),
        direction: consignment.direction,
        identifiers: identifiers(sample, declaration),
        operators: participants(sample, declaration),
        conveyances: Conveyances::of_control(sample, control),
        transport_mode: office.transport_mode(),
        route: route(sample, declaration),
        hs_edition: HS_EDITION,
        selection: selection(control),
        controls: check.control_types(),
        seals: if office.transport_mode() == AIR { "none-expected" } else { "intact" },
        result: control.result(),
        // Draw the author before the fields below. A correction can use fewer random numbers for
        // those fields, so a later draw could give the two versions different officers.
        author: author(sample, control, &mut rng),
        lines: (detected_irregularity.is_some() || sample.includes_lines_without_finding()).then(
            || {
                let items = (1..).zip(&declaration.items);
                items.map(|(number, item)| line(sample, control, number, item, &mut rng)).collect()
            },
        ),
        irregularities: detected_irregularity.map(|irregularity| {
            [finding(irregularity, declaration.irregular_line(), *is_settled, &mut rng)]
        }),
        measures: control.measures(),
        recovered: recovered_amount(sample, control),
    })
}

/// Returns the revenue that the control recovered, if its result states an amount.
fn recovered_amount(sample: &Sample, control: &Control<'_>) -> Option<Money> {
    let irregularity = control.detected_irregularity?;
    let is_major = irregularity.severity == Severity::Major;
    let affects_revenue = matches!(
        irregularity.misdeclared_field(),
        Some(Field::Value | Field::Origin | Field::Hs | Field::NetMass)
    );
    let states_amount = (control.is_settled && is_major)
        || (affects_revenue && sample.has_shape(Shape::NationalCurrencies));
    let cents = control.declaration.main_item().cents / if is_major { 5 } else { 20 };
    states_amount.then(|| Money::from_usd_cents(sample, cents))
}

fn selection(control: &Control<'_>) -> Selection {
    let Control { reason, check, detected_irregularity, .. } = control;
    let consignment = &control.declaration.consignment;
    let suspected = consignment.suspected_irregularity;
    let suspicion = || Suspicion {
        r#type: suspected.code,
        verdict: match detected_irregularity {
            Some(found) if found.code == suspected.code => "right",
            // An officer who dismisses a suspicion always marks it as wrong, even if the
            // irregularity really exists.
            _ if *check == Check::Dismissal || check.detects(suspected) => "wrong",
            _ => "not-checked",
        },
    };
    let reason_is = |other| *reason == other;
    Selection {
        reason: reason.code(),
        rule: reason_is(Reason::RiskRule)
            .then(|| format!("{}/{}", suspected.code, consignment.from.code)),
        model: reason_is(Reason::Model).then_some("sample-risk/1"),
        score: reason_is(Reason::Model).then(|| format!("0.{:03}", consignment.risk_score)),
        suspicions: reason.implies_suspicion().then(|| [suspicion()]),
    }
}

fn line(sample: &Sample, control: &Control<'_>, number: u32, item: &Item, rng: &mut Rng) -> Line {
    let declaration = &control.declaration;
    let line_irregularity =
        control.detected_irregularity.filter(|_| declaration.irregular_line() == Some(number));
    let wrong_field = line_irregularity.and_then(Irregularity::misdeclared_field);
    let mark_right = |field: &Field| (field.name(), Verdict { verdict: "right", found: None });
    let mut checked: BTreeMap<_, _> =
        control.check.verified_fields().iter().map(mark_right).collect();
    if let Some(field) = wrong_field {
        let found = Some(correct_value(sample, declaration, field, rng));
        checked.insert(field.name(), Verdict { verdict: "wrong", found });
    }
    let DeclaredFields { hs, origin, net_mass, value } =
        DeclaredFields::for_item(sample, declaration, item);
    Line { line: number, hs, description: item.goods.description, origin, net_mass, value, checked }
}

/// Returns the correct value of a misdeclared field.
fn correct_value(
    sample: &Sample,
    declaration: &Declaration<'_>,
    field: Field,
    rng: &mut Rng,
) -> String {
    let Item { goods, kilograms, cents: declared_cents } = declaration.main_item();
    let from = declaration.consignment.from;
    match field {
        Field::Description => format!("{}, used", goods.description),
        Field::Documents => "No certificate for this lot".into(),
        Field::Hs => goods.similar_goods().hs.into(),
        Field::NetMass => (kilograms * rng.between(105, 160) / 100).to_string(),
        Field::Origin => if from.code == "CN" { "VN" } else { "CN" }.into(),
        Field::Value => {
            let cents = kilograms * goods.cents_per_kilogram * rng.between(90, 110) / 100;
            let Money { amount, currency } =
                Money::from_usd_cents(sample, cents.max(declared_cents * 5 / 4));
            format!("{amount} {currency}")
        }
    }
}

fn finding(
    irregularity: &Irregularity,
    line: Option<u32>,
    is_settled: bool,
    rng: &mut Rng,
) -> Finding {
    let hidden = irregularity.hidden_goods();
    let purity = rng.between(40, 95);
    let drug = |(drug, form, packaging): (&'static str, &'static str, &'static str)| Drug {
        r#type: drug,
        form,
        // The laboratory result is available only in the correction.
        purity: is_settled.then(|| purity.to_string()),
        packaging,
    };
    Finding {
        r#type: irregularity.code,
        severity: irregularity.severity.name(),
        line,
        goods: hidden.map(|it| it.description),
        hs: hidden.map(|it| it.hs),
        quantity: hidden.map(|goods| {
            let (min, max) = goods.kilogram_range;
            Quantity::kilograms(rng.between(min, max))
        }),
        drug: hidden.and_then(|it| it.drug).map(drug),
        concealment: hidden.map(|it| it.concealment),
    }
}

fn author(sample: &Sample, control: &Control<'_>, rng: &mut Rng) -> Author {
    let Control { check, detected_irregularity, is_settled, .. } = control;
    let (method, confidence) = check.method_and_confidence();
    Author {
        pseudonym: sample.draw_officer(rng),
        method,
        confidence: if *is_settled { "high" } else { confidence },
        remarks: is_settled.then_some(match detected_irregularity {
            Some(_) => "Confirmed.",
            None => "The finding did not hold.",
        }),
    }
}
