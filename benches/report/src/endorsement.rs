//! Single requests and a second member's signature, each against batches with one signature.

use serde::{Deserialize, Serialize};

use crate::{
    points::{latencies, name, node_cpu_us, rates},
    results::Workload,
    rounds::{Rounds, spread, total_rate, verdict_of},
    tables::Table,
};

/// The results of `precinto-load endorsement`.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Endorsement {
    /// The rounds of each workload. The first workload is the reference.
    pub workloads: Vec<Rounds>,
}

/// Returns the target for a workload's share of the reference's rate.
fn least_share(workload: &Workload) -> Option<f64> {
    match (workload.clients, workload.batch, workload.endorse) {
        (_, 2.., true) => Some(0.75),
        (256, 1, false) => Some(0.9),
        (256, 1, true) => Some(0.6),
        _ => None,
    }
}

impl Endorsement {
    /// Returns a Markdown table. A share compares rates of the same round.
    pub fn table(&self) -> String {
        let mut table = Table::new(&[
            "request (clients)",
            "members that sign",
            "per second",
            "share of the first row",
            "p50 ms",
            "node CPU us",
            "generator CPU us",
            "target",
        ]);
        for rounds in &self.workloads {
            let point = rounds.median();
            let pairs = rounds.0.iter().zip(&self.workloads[0].0);
            let shares = pairs.map(|(it, reference)| total_rate(it) / total_rate(reference));
            let target = least_share(&point.workload).map(|least| {
                let reached: Vec<bool> = shares.clone().map(|share| share >= least).collect();
                verdict_of(&format!("a share of {least}"), &reached)
            });
            table.row([
                name(&point.workload),
                if point.workload.endorse { "two" } else { "one" }.to_owned(),
                rates(rounds),
                spread(shares, |it| format!("{it:.2}")),
                latencies(rounds, |it| it.p50),
                format!("{:.0}", node_cpu_us(point)),
                format!("{:.0}", point.generator_cpu_us),
                target.unwrap_or_default(),
            ]);
        }
        table.finish()
    }
}
