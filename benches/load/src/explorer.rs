//! Response times of the explorer's searches and lists at a large node.

mod checks;

use std::{
    fs,
    time::{Duration, Instant},
};

use anyhow::{Context, ensure};
use precinto_bench_report::explorer::{Explorer, ResponseTimes};
use precinto_cluster_tests::{Network, VOTERS, eventually};
use serde_json::{Value, json};

use crate::{exchange, lists, network::Bench, print_progress};

/// The node that has the records and gets the requests.
const NODE: u64 = VOTERS[0];

/// Step between the records of consecutive requests: a prime.
const STEP: usize = 7_919;

/// Requests of each kind.
const REQUESTS: usize = 60;

/// Longest wait for the indexes.
const INDEXED_WITHIN: Duration = Duration::from_secs(600);

const TRADES: [&str; 5] = ["Frigorífico", "Logística", "Química", "Textiles", "Pesquera"];
const SYLLABLES: [&str; 10] = ["ba", "ce", "di", "fo", "gu", "la", "mé", "ña", "ro", "tu"];

/// Description and path of each request, and the array of the response that must not be empty.
/// `{n}` stands for the number of a record, `{name}` for the start of that operator's name,
/// `{whole}` for the name without its legal form, `{misspelt}` for the same with a typing error,
/// and `{reference}` for that result's reference.
const KINDS: [(&str, &str, Option<&str>); 21] = [
    ("search: another spelling of the legal form", "search?q={whole} SA", Some("operators")),
    ("search: another legal form", "search?q={whole} Ltda", Some("similar")),
    ("search: a misspelt name", "search?q={misspelt}", Some("similar")),
    ("register by name", "aeo/register", Some("authorizations")),
    ("register by name, descending", "aeo/register?descending=true", Some("authorizations")),
    ("register by name, a later page", "aeo/register?cursor={cursor}", Some("authorizations")),
    (
        "register by last day, with filters",
        "aeo/register?sort=valid-until&standing=valid&role=exporter",
        Some("authorizations"),
    ),
    (
        "register by number, for a past day",
        "aeo/register?sort=number&effective=2026-01-02",
        Some("authorizations"),
    ),
    ("search: part of a name", "search?q={name}", Some("operators")),
    ("search: a word of every fifth name", "search?q=frigorifico", Some("operators")),
    ("search: an identifier", "search?q=LIST{n}", Some("operators")),
    ("search: an authorization number", "search?q=LIST-{n}", Some("operators")),
    ("search: a control result's reference", "search?q={reference}", Some("records")),
    ("50 authorizations with names", "aeo/authorizations?names=true", Some("authorizations")),
    (
        "authorizations, a filter without matches",
        "aeo/authorizations?names=true&standing=suspended",
        None,
    ),
    ("50 control results", "records/control-result?outline=true", Some("records")),
    (
        "control results by finding",
        "records/control-result?outline=true&finding=discrepancy",
        Some("records"),
    ),
    (
        "control results by word and chapter",
        "records/control-result?outline=true&text=bananas&hs=08",
        Some("records"),
    ),
    ("summary of control results", "records/control-result/summary", Some("rows")),
    ("transactions", "transactions", Some("transactions")),
    ("exchange status", "exchange", Some("partners")),
];

/// Fills a network with `records` named authorizations and as many control results, all shared, and
/// times the requests.
pub(crate) async fn measure(records: usize) -> anyhow::Result<Explorer> {
    let bench = Bench::start(None).await?;
    let network = &bench.network;
    network.pool_all(&["aeo", "control-result"], &VOTERS[..2]).await;
    let list = network.root().join("list.csv");
    fs::write(&list, lists::csv(records))?;
    lists::seconds(lists::command(network, &["aeo", "import"], Some(&list))).await?;
    let names = network.root().join("names.jsonl");
    fs::write(&names, (0..records).map(|n| format!("{}\n", details(n))).collect::<String>())?;
    lists::seconds(lists::command(network, &["record", "file", "aeo"], Some(&names))).await?;
    let results = fs::read_to_string(lists::sample(network, records).await?)?;
    exchange::file(&network.client(NODE), &results.lines().collect::<Vec<_>>()).await?;
    exchange::verified(network, &VOTERS[1..2], 2 * records).await;

    let api = Api::new(network, NODE)?;
    for path in ["search?q=frigorifico", "records/control-result/summary"] {
        let is_complete = async || api.get(path).await.ok().filter(|it| it["indexing"] == false);
        eventually("the indexes are complete", INDEXED_WITHIN, is_complete).await;
    }
    let first = api.get("aeo/register?limit=500").await?;
    let cursor = first["next"].as_str().context("the register has only one page")?;
    let mut requests = Vec::new();
    for (what, template, filled) in KINDS {
        let mut times = Vec::new();
        for round in 0..REQUESTS {
            let n = (round * STEP + 13) % records;
            let path = template
                .replace("{n}", &n.to_string())
                .replace("{name}", &brand(n).chars().take(8).collect::<String>())
                .replace("{whole}", &name(n))
                .replace("{misspelt}", &misspelt(n))
                .replace("{cursor}", cursor)
                .replace("{reference}", &format!("SAMPLE-1/CR-{:06}", n + 1));
            let began = Instant::now();
            let response = api.get(&path).await?;
            times.push(began.elapsed().as_secs_f64() * 1e3);
            ensure!(filled.is_none_or(|it| !response[it][0].is_null()), "{path} found nothing");
            if template.contains("{whole}") || template.contains("{misspelt}") {
                let hits = filled.and_then(|it| response[it].as_array()).into_iter().flatten();
                let numbers: Vec<_> = hits.filter_map(|it| it["number"].as_str()).collect();
                ensure!(
                    numbers.contains(&format!("LIST-{n}").as_str()),
                    "{path} found only {numbers:?}"
                );
            } else if template.starts_with("aeo/register") {
                ensure!(
                    response["total"] == records && response["indexing"] == false,
                    "{path} is incomplete"
                );
            }
        }
        requests.push(timed(what.into(), times));
    }
    let checks = checks::measure(network, records).await?;
    let figures = Explorer { records, requests, checks };
    print_progress(format_args!("{}", figures.table()))?;
    Ok(figures)
}

/// Summarizes response times in milliseconds.
fn timed(what: String, mut times: Vec<f64>) -> ResponseTimes {
    times.sort_by(f64::total_cmp);
    ResponseTimes { what, p50_ms: times[times.len() / 2], p95_ms: times[times.len() * 95 / 100] }
}

/// Returns an operator's name without its legal form.
fn name(n: usize) -> String {
    format!("{} {}", TRADES[n % TRADES.len()], brand(n))
}

/// Returns an operator's name with two additional letters in its first word, so that no other name
/// is within two typing errors.
fn misspelt(n: usize) -> String {
    name(n).replacen(' ', "xz ", 1)
}

/// Returns a word that is different for each number.
fn brand(n: usize) -> String {
    let digits = format!("{n:05}");
    digits.bytes().rev().map(|digit| SYLLABLES[usize::from(digit - b'0')]).collect()
}

fn details(n: usize) -> Value {
    json!({
        "number": format!("LIST-{n}"),
        "names": [{"kind": "legal", "name": format!("{} S.A.", name(n))}],
        "addresses": [{"kind": "registered", "city": "Montevideo", "country": "UY"}],
        "identifiers": [{"scheme": "aeo", "value": format!("LIST{n}")}],
    })
}

/// An officer's HTTP client.
pub(crate) struct Api {
    http: reqwest::Client,
    url: String,
    token: String,
}

impl Api {
    pub(crate) fn new(network: &Network, node: u64) -> anyhow::Result<Api> {
        let node = network.node(node);
        let token = fs::read_to_string(node.directory().join("tokens/officer"))?;
        let url = node.url().trim_end_matches('/').into();
        let token = token.trim().into();
        Ok(Api { http: reqwest::Client::builder().no_proxy().build()?, url, token })
    }

    pub(crate) async fn get(&self, path: &str) -> anyhow::Result<Value> {
        let request = self.http.get(format!("{}/v1/{path}", self.url)).bearer_auth(&self.token);
        let response = request.send().await?.error_for_status().context(path.to_owned())?;
        Ok(response.json().await?)
    }
}
