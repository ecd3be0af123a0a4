//! `precinto model monitor`.

use std::sync::Arc;

use precinto_client::{Client, types::ResultsQuery};
use precinto_protocol::records::Month;

use super::{
    card::percent,
    data::{self, Query},
    health, registry,
    window::months_from,
};
use crate::{
    exit::Failure,
    output::{self, Table},
};

pub(super) async fn run(client: &Client, model: Option<&str>, json: bool) -> anyhow::Result<()> {
    let query =
        ResultsQuery { member: Some(client.status().await?.member), ..ResultsQuery::default() };
    let inputs = data::read(client, Query::new(query, months_from(Month(0))), None, json).await?;
    let history = data::history(&inputs, Arc::default());
    let mut rates: Vec<_> = history.hit_rates().map(|(_, rate)| rate).collect();
    // Always keep the rates without a model: these are the random controls, for comparison.
    rates.retain(|rate| model.is_none() || rate.model.is_none() || rate.model.as_deref() == model);
    match registry::find(client, model).await {
        Ok(model) => health::report(health::fetch(client, &model).await?.as_ref()),
        // A `Failure` means that the registry has no such model. Ignore it, because control results
        // may refer to unregistered models.
        Err(error) if error.is::<Failure>() => {}
        Err(error) => return Err(error),
    }
    let uncounted = history.uncounted_selections();
    if json {
        output::json(&serde_json::json!({ "months": rates, "uncounted": uncounted }));
        return Ok(());
    }
    let is_shown = |name: &&String| model.is_none_or(|it| it == *name);
    let mut table = Table::new([
        "MONTH",
        "SELECTED BY",
        "CONTROLS",
        "FINDINGS",
        "HIT RATE",
        "NOT CHECKED",
        "NAMING A MODEL",
    ]);
    for rate in &rates {
        let named = rate.named_models.iter().filter(|(name, _)| is_shown(name));
        table.row([
            rate.month.clone(),
            rate.model.clone().unwrap_or_else(|| "(random)".into()),
            rate.controls.to_string(),
            rate.findings.to_string(),
            percent(rate.findings, rate.controls),
            rate.unlabelled.to_string(),
            Vec::from_iter(named.map(|(name, count)| format!("{count} {name}"))).join(", "),
        ]);
    }
    output::table(&table);
    if rates.iter().all(|it| it.model.is_none()) {
        let name = model.unwrap_or("a model");
        let named = rates.iter().flat_map(|it| &it.named_models).filter(|(name, _)| is_shown(name));
        match named.map(|(_, count)| count).sum::<u64>() {
            0 => output::line(format_args!(
                "None of your controls with the reason random or model names {name} in selection.model."
            )),
            count => output::line(format_args!(
                "{count} random controls name {name} in selection.model, but no control with the reason model does. \
                 `precinto model evaluate` tests a model on random controls."
            )),
        }
    }
    if let Some(note) = uncounted.note(model) {
        output::line(format_args!("{}", output::plain(&note)));
    }
    Ok(())
}
