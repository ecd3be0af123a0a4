//! The answer to a data subject's access request: the rows of the file that is sent to that person.

use jiff::Timestamp;
use precinto_ports::{Holder, MentioningDocument};
use precinto_protocol::agreements::Onward;
use precinto_wire::mentions::AnswerPart;
use serde_json::Value;

pub(super) const COLUMNS: [&str; 8] =
    ["type", "owner", "record", "version", "state", "recorded", "item", "value"];

/// The field of a control result that says why the consignment was selected.
const SELECTION: &str = "selection";

/// The data that the answer includes. The records of `member` are always included. The supervisor
/// can add the records of partners (`included_partners`) and the reasons why consignments were
/// selected for control (`includes_selection`).
pub(super) struct Scope<'a> {
    pub(super) member: &'a str,
    pub(super) included_partners: Vec<&'a str>,
    pub(super) includes_selection: bool,
}

impl Scope<'_> {
    /// Whether the answer includes the records and the ledger entries of `owner`.
    pub(super) fn includes(&self, owner: &str) -> bool {
        owner == self.member || self.included_partners.contains(&owner)
    }

    /// Builds the rows for one document that mentions the data subject. The result also says which
    /// data this scope leaves out.
    pub(super) fn answer_part(
        &self,
        mention: &MentioningDocument,
        state: &str,
        mut document: Value,
    ) -> AnswerPart {
        let MentioningDocument { record, notarized, newest, holders, .. } = mention;
        let mut onward: Vec<_> =
            mention.onward.iter().flatten().copied().map(Onward::name).map(str::to_owned).collect();
        onward.sort_unstable();
        onward.dedup();
        if !self.includes(&record.owner) {
            return AnswerPart { rows: Vec::new(), left_out: Some("record".into()), onward };
        }
        let fields_to_redact = document.as_object_mut().filter(|_| !self.includes_selection);
        let left_out =
            fields_to_redact.and_then(|it| it.remove(SELECTION)).map(|_| SELECTION.to_owned());

        let withdrawn = newest.as_ref().and_then(|it| it.withdrawn);
        let mut items = Vec::from_iter(withdrawn.map(|it| ("withdrawn".into(), it.name().into())));
        add_fields(String::new(), &document, &mut items);
        let record_cells =
            [record.record_type.name().into(), record.owner.clone(), record.id.to_string()];
        let row = |version: &[String; 3], (item, value)| {
            [&record_cells[..], version, &[item, value]].concat()
        };
        let filing = notarized
            .as_ref()
            .map(|(version, ..)| (version.number.to_string(), format_time(version.recorded_ms)));
        let (number, recorded) = filing.unwrap_or_default();
        let version_cells = [number, state.into(), recorded];
        let mut rows: Vec<_> = items.into_iter().map(|it| row(&version_cells, it)).collect();
        // Deliveries and reads belong to the whole record, so the version's cells stay empty.
        rows.extend(holders.iter().flat_map(delivery_items).map(|it| row(&Default::default(), it)));
        rows.extend(mention.reports_since_ms.map(|since_ms| {
            let text = format!("{}; earlier reads may be missing", format_time(since_ms));
            row(&Default::default(), ("all reads are listed since".into(), text))
        }));
        AnswerPart { rows, left_out, onward }
    }
}

pub(super) fn format_time(time_ms: u64) -> String {
    let time = Timestamp::from_millisecond(time_ms.try_into().unwrap_or_default());
    time.unwrap_or_default().strftime("%F %T UTC").to_string()
}

/// Adds each value of a document with its JSON pointer.
fn add_fields(pointer: String, value: &Value, fields: &mut Vec<(String, String)>) {
    match value {
        Value::Object(object) => object
            .iter()
            .for_each(|(name, child)| add_fields(format!("{pointer}/{name}"), child, fields)),
        Value::Array(array) => (0..)
            .zip(array)
            .for_each(|(index, child)| add_fields(format!("{pointer}/{index}"), child, fields)),
        Value::Null => {}
        Value::String(text) => fields.push((pointer, text.clone())),
        other => fields.push((pointer, other.to_string())),
    }
}

/// Describes a delivery and the holder's reads, as cells for the columns `item` and `value`.
fn delivery_items((holder, is_certain): &(Holder, bool)) -> Vec<(String, String)> {
    let Holder {
        member,
        node,
        agreement,
        delivered_ms,
        destroyed_ms,
        replaced_erasure,
        readers,
        ..
    } = holder;
    let old_versions_erasure = replaced_erasure.map(|old_versions| {
        format!(
            "versions before {}: {}",
            old_versions.before,
            old_versions.destroyed_ms.map_or("not yet".into(), format_time)
        )
    });
    let erased =
        destroyed_ms.map(format_time).or(old_versions_erasure).map(|it| format!("; erased: {it}"));
    // The text says "no later than" because a sibling may have delivered the copy. `delivered_ms`
    // is then only the time at which this node learned of the delivery.
    let last_delivery = format!(
        "{member}, node {node}, under {agreement}, no later than {}",
        format_time(*delivered_ms)
    );
    let (item, value) = match is_certain {
        true => ("last delivered to", last_delivery),
        false => ("possibly delivered earlier to", format!("{member}, node {node}")),
    };
    let mut items = vec![(item.into(), value + &erased.unwrap_or_default())];
    for sibling in &holder.possible_copies {
        items.push(("possibly copied to".into(), format!("{member}, node {sibling}")));
    }
    if holder.missing_reports > 0 {
        let cause = format!("{member}, node {node}: some of its access reports are missing");
        items.push(("possibly read at".into(), cause));
    }
    for reader in readers {
        let reads = &reader.reads;
        let until = format_time(reader.until_ms);
        let roles = Vec::from_iter(reads.roles.iter().map(|it| it.name())).join(", ");
        let read_by = if reads.is_training() { "model training" } else { &roles };
        let purposes = Vec::from_iter(reads.purposes.iter().map(|it| it.name())).join(", ");
        let purpose_text = if purposes.is_empty() { "none agreed" } else { &purposes };
        let read = format!(
            "{member}, by {read_by}, for {purpose_text}: {} x {}, before {until}",
            reads.count, reads.content
        );
        items.push(("read at".into(), read));
    }
    items
}
