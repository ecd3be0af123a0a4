//! The feed of current state: a new consumer's first copy, the delay of a suspension, and the
//! node's memory.

use serde::{Deserialize, Serialize};

use crate::{
    results::Latency,
    tables::Table,
    targets::{thousands, verdict},
};

/// The results of `precinto-load feed`.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Feed {
    /// Number of authorizations.
    pub authorizations: usize,
    /// Number of control results.
    pub results: usize,
    /// The first copy before the node has loaded its register, and after.
    pub copies: [FirstCopy; 2],
    /// Time from the commit of a suspension until a waiting consumer has it.
    pub suspension: Latency,
}

/// The first consumer of a restarted node.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct FirstCopy {
    /// Time until the consumer has all keys.
    pub seconds: f64,
    /// CPU time of the node meanwhile, in seconds.
    pub cpu_s: f64,
    /// The machine's load average of one minute, at the end.
    pub load_average: f64,
    /// Resident memory of the node before the first request.
    pub before_bytes: u64,
    /// Resident memory of the node after the last request.
    pub after_bytes: u64,
}

impl Feed {
    /// Returns the figures beside their targets, as a Markdown table.
    pub fn table(&self) -> String {
        let [authorizations, results] =
            [self.authorizations, self.results].map(|it| thousands(it as f64));
        let title = format!("{authorizations} authorizations, {results} control results");
        let mut table = Table::new(&[title.as_str(), "measured", "target"]);
        for (copy, register) in self.copies.iter().zip(["not loaded", "loaded"]) {
            let FirstCopy { seconds, cpu_s, load_average, .. } = *copy;
            table.row([
                format!("first copy, register {register}"),
                format!("{seconds:.1} s; node's CPU time {cpu_s:.1} s; load {load_average:.1}"),
                verdict("under 60 s", seconds < 60.0),
            ]);
            let [before, after] = [copy.before_bytes, copy.after_bytes].map(|it| it as f64 / 1e6);
            table.row([
                format!("added memory, register {register}"),
                format!("{:.0} MB, from {before:.0} to {after:.0}", after - before),
                verdict("under 100 MB", after - before < 100.0),
            ]);
        }
        let Latency { p50, max, .. } = self.suspension;
        table.row([
            "suspension, from its commit to a waiting consumer".to_owned(),
            format!("median {p50:.0} ms, maximum {max:.0} ms"),
            verdict("under 1 s", max < 1e3),
        ]);
        table.finish()
    }
}
