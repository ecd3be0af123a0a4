//! The rate with a second member's signature, against the rate with one signature.

use serde::{Deserialize, Serialize};

use crate::{
    points::{name, summary},
    results::{Kind, Point},
    tables::{MISSING, Table},
    targets::verdict,
};

/// Target for batches: the share of the rate that remains with two signatures.
const MIN_SHARE: f64 = 0.75;

/// The results of `precinto-load endorsement`.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Endorsement {
    /// For each workload, its rounds: a run with one signature, and a run with two.
    pub workloads: Vec<Vec<[Point; 2]>>,
}

fn share([one, two]: &[Point; 2]) -> f64 {
    let rate = |it: &Point| it.done(Kind::Certify).map_or(0.0, |done| done.per_second);
    rate(two) / rate(one)
}

impl Endorsement {
    /// Returns a Markdown table with the median round of each workload.
    pub fn table(&self) -> String {
        let mut table = Table::new(&[
            "request (clients)",
            "one signature",
            "two members sign",
            "share",
            "target",
        ]);
        for rounds in &self.workloads {
            let mut rounds: Vec<_> = rounds.iter().collect();
            rounds.sort_by(|a, b| share(a).total_cmp(&share(b)));
            let Some(&median) = rounds.get(rounds.len() / 2) else { continue };
            let cell = |it: &Point| it.done(Kind::Certify).map_or_else(|| MISSING.into(), summary);
            let target = verdict(&format!("at least {MIN_SHARE}"), share(median) >= MIN_SHARE);
            let (least, most) = (share(rounds[0]), share(rounds[rounds.len() - 1]));
            table.row([
                name(&median[0].workload),
                cell(&median[0]),
                cell(&median[1]),
                format!("{:.2} ({least:.2} to {most:.2})", share(median)),
                if median[0].workload.batch > 1 { target } else { String::new() },
            ]);
        }
        table.finish()
    }
}
