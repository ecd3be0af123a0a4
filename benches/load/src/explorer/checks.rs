//! Response times of list checks, at a partner of the member that granted the authorizations.

use std::{fs, time::Instant};

use anyhow::ensure;
use precinto_bench_report::{explorer::TimedCheck, targets::thousands};
use precinto_client::{
    Client,
    types::{ListCheck, NewMra},
};
use precinto_cluster_tests::{Network, VOTERS, WAIT, eventually};

use super::{INDEXED_WITHIN, NODE, STEP, misspelt, name, timed};
use crate::lists;

/// Requests of each kind.
const ROUNDS: usize = 5;

const IDENTIFIERS: usize = 10_000;
const NAMES: usize = 1_000;

/// An entry with the match that it must have, and the record that it must find or suggest.
type Case = (String, &'static str, Option<usize>);

/// Times a list of identifiers, its proof and a list of names. The partner reports each name in a
/// result as a read.
pub(super) async fn measure(network: &Network, records: usize) -> anyhow::Result<Vec<TimedCheck>> {
    let partner = recognize(network).await?;
    let record = |row: usize| (row * STEP + 13) % records;
    let identifier =
        |row: usize| -> Case { (format!("LIST{}", record(row)), "identifier", Some(record(row))) };
    let named = |row: usize| -> Case {
        match (row % 10, record(row)) {
            (0 | 1, n) => (misspelt(n), "similar", Some(n)),
            (2, n) => (format!("Unknown Shipping {n} Ltd"), "none", None),
            (_, n) => (format!("{} SA", name(n).to_uppercase()), "name", Some(n)),
        }
    };
    let identifiers: Vec<_> = (0..IDENTIFIERS).map(identifier).collect();
    let names: Vec<_> = (0..NAMES).map(named).collect();
    let of_identifiers = check(&partner, &identifiers, IDENTIFIERS).await?;
    let of_names = check(&partner, &names, NAMES * 7 / 10).await?;

    let list = ListCheck::new(identifiers.into_iter().map(|it| it.0));
    let mut of_proofs = Vec::new();
    let mut proof = Vec::new();
    for _ in 0..ROUNDS {
        let began = Instant::now();
        proof = partner.aeo_check_proof(&list, false).await?;
        of_proofs.push(began.elapsed().as_secs_f64() * 1e3);
    }
    let file = network.root().join("list.precinto");
    fs::write(&file, &proof)?;
    let verified_s =
        lists::seconds(lists::command(network, &["verify", "--check"], Some(&file))).await?;

    let size = format!("{:.1} MB, verified in {verified_s:.1} s", proof.len() as f64 / 1e6);
    let row = |what: String, times, target_ms| TimedCheck { timed: timed(what, times), target_ms };
    Ok(vec![
        row(
            format!("check of {} identifiers", thousands(IDENTIFIERS as f64)),
            of_identifiers,
            Some(2_000.0),
        ),
        row(format!("proof of that list ({size})"), of_proofs, None),
        row(
            format!("check of {} names: 20 % misspelt, 10 % unknown", thousands(NAMES as f64)),
            of_names,
            Some(5_000.0),
        ),
    ])
}

/// Lets the second voter's member recognize the authorizations, and returns its officer's client.
async fn recognize(network: &Network) -> anyhow::Result<Client> {
    let mut parties: Vec<String> =
        VOTERS[..2].iter().map(|it| network.member(*it).into()).collect();
    parties.sort();
    let types = vec!["AEOS".into()];
    let roles = vec!["exporter".into()];
    let mra = NewMra {
        id: "bench".into(),
        parties,
        types,
        roles,
        valid_from: "2026-01-01".into(),
        ..NewMra::default()
    };
    network.node(NODE).client("supervisor").aeo_propose_mra(&mra, Some(WAIT)).await?;
    network.reached(VOTERS[1], network.status(NODE).await.as_of.height).await;
    network.node(VOTERS[1]).client("supervisor").aeo_accept_mra(&mra.id, Some(WAIT)).await?;
    Ok(network.client(VOTERS[1]))
}

/// Returns the times of checking a list, in milliseconds. The wait for the node's indexes is not
/// timed.
async fn check(client: &Client, cases: &[Case], eligible: usize) -> anyhow::Result<Vec<f64>> {
    let list = ListCheck::new(cases.iter().map(|it| it.0.clone()));
    let mut times = Vec::new();
    let has_names = async || {
        client.aeo_check(&ListCheck::new(["LIST0"])).await.ok().filter(|it| it.unnamed == 0)
    };
    eventually("the partner has indexed all names", INDEXED_WITHIN, has_names).await;
    for _ in 0..ROUNDS {
        let began = Instant::now();
        let checked = client.aeo_check(&list).await?;
        times.push(began.elapsed().as_secs_f64() * 1e3);
        ensure!(
            (checked.rows.len(), checked.eligible) == (cases.len(), eligible),
            "{} rows are eligible",
            checked.eligible
        );
        for ((entry, matched, record), row) in cases.iter().zip(&checked.rows) {
            let found = row.result.authorization.as_ref().or(row.result.others.first());
            let found = found.map(|it| it.number.clone());
            let expected = record.map(|n| format!("LIST-{n}"));
            ensure!(
                row.result.matched == *matched && found == expected,
                "{entry}: {}, {found:?}",
                row.result.matched
            );
        }
    }
    Ok(times)
}
