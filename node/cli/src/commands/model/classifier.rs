//! Image classifiers in the registry: their cards as text, and the current state of their training
//! records.

use std::collections::BTreeMap;

use precinto_analytics::classifier::{Classifier, ClassifierCard};
use precinto_client::Client;
use precinto_protocol::{hash::Hash, proof::trace::TrainingRecord, records::RecordId};

use super::{card, data::Changes};
use crate::output::{self, Table, plain, progress::Progress};

/// The scans that training may use now. Maps each scan's owner and id to its newest version number
/// and that version's commitment.
pub(super) struct UsableScans(BTreeMap<(String, RecordId), (u32, Hash)>);

impl UsableScans {
    /// Lists the usable scans, without fetching their content.
    pub(super) async fn read(client: &Client, json: bool) -> anyhow::Result<UsableScans> {
        let mut usable = BTreeMap::new();
        let mut cursor = None::<String>;
        let mut progress = Progress::new("Checking", None, !json);
        loop {
            let page = client.training_scan_outlines(cursor.as_deref()).await?;
            progress.add(page.records.len());
            for record in page.records {
                let id: RecordId = record.id.parse()?;
                let commitment: Hash = record.public.commitment.parse()?;
                usable.insert((record.member, id), (record.version, commitment));
            }
            cursor = page.next;
            if cursor.is_none() {
                return Ok(UsableScans(usable));
            }
        }
    }

    /// Returns a record's newest version number and its commitment, if training may use the record.
    pub(super) fn newest(&self, record: &TrainingRecord) -> Option<(u32, Hash)> {
        self.0.get(&(record.owner.clone(), record.id)).copied()
    }

    pub(super) fn changes(&self, records: &[TrainingRecord]) -> Changes {
        Changes::count(records, |it| self.newest(it).map(|(_, commitment)| commitment))
    }
}

/// Prints the main parts of a card.
pub(super) fn print(card: &ClassifierCard, status: &str) {
    let Classifier { backbone, taxonomy, sources, labels, results, federation } = &card.classifier;
    let summary = format!(
        "Image classifier on {} ({}), with labels of {} {}.",
        backbone.name, card.engine, taxonomy.table, taxonomy.version
    );
    output::line(format_args!("Model {} ({status})\n{}\n", card.reference, plain(&summary)));
    let mut table = Table::new(["MEMBER", "AGREEMENT", "REAL", "STAGED", "SYNTHETIC"]);
    for source in sources {
        let agreement = source.agreement.clone().unwrap_or_else(|| "(own)".into());
        let [real, staged, synthetic] =
            [source.real, source.staged, source.synthetic].map(|count| count.to_string());
        table.row([source.member.clone(), agreement, real, staged, synthetic]);
    }
    output::table(&table);
    federation.iter().for_each(super::federation::print);

    output::line(format_args!("\nImages by label:"));
    let mut table = Table::new(["LABEL", "TRAINING", "VALIDATION"]);
    for label in labels {
        table.row([label.label.clone(), label.train.to_string(), label.validation.to_string()]);
    }
    output::table(&table);

    let mut table = Table::new(["OWNER", "NATURE", "IMAGES", "POSITIVE", "METHOD", "AUC"]);
    for result in results.iter().filter(|result| result.label.is_none()) {
        let method = match result.method.as_str() {
            "pooled" => "This model",
            "local" => "Own images only",
            "histogram" => "Grey-value histogram",
            other => other,
        };
        table.row([
            result.owner.clone(),
            result.nature.clone(),
            result.cases.to_string(),
            result.positives.to_string(),
            method.to_owned(),
            result.auc.to_string(),
        ]);
    }
    if !table.is_empty() {
        output::line(format_args!(
            "\nMean over the labels on validation images (95 % intervals; --json has each label):"
        ));
        output::table(&table);
    }
    card::print_warnings(&card.warnings);
}
