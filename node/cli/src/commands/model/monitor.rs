//! `precinto model monitor`.

use std::sync::Arc;

use precinto_client::{Client, types::ResultsQuery};

use super::{card::percent, data, health, registry};
use crate::{
    exit::Failure,
    output::{self, Table},
};

pub(super) async fn run(client: &Client, model: Option<&str>, json: bool) -> anyhow::Result<()> {
    let query =
        ResultsQuery { member: Some(client.status().await?.member), ..ResultsQuery::default() };
    let inputs = data::read(client, query, None, json).await?;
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
    if json {
        output::json(&serde_json::json!({ "months": rates }));
        return Ok(());
    }
    let mut table =
        Table::new(["MONTH", "SELECTED BY", "CONTROLS", "FINDINGS", "HIT RATE", "NOT CHECKED"]);
    for rate in &rates {
        table.row([
            rate.month.clone(),
            rate.model.clone().unwrap_or_else(|| "(random)".into()),
            rate.controls.to_string(),
            rate.findings.to_string(),
            percent(rate.findings, rate.controls),
            rate.unlabelled.to_string(),
        ]);
    }
    output::table(&table);
    if rates.iter().all(|it| it.model.is_none()) {
        let name = model.unwrap_or("a model");
        output::line(format_args!("None of your control results names {name} in selection.model."));
    }
    Ok(())
}
