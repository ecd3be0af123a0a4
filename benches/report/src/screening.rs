//! Screening: the delay until a partner's seizure raises a flag, and the time that it adds to
//! scoring.

use serde::{Deserialize, Serialize};

use crate::{results::Latency, tables::Table, targets::thousands};

/// Number of declarations in one large request.
pub const BATCH: usize = 1_000;

/// The results of `precinto-load screening`.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Screening {
    /// Number of control results at the node.
    pub results: usize,
    /// Time from the response to a partner's filing until the first flag.
    pub delay: Latency,
    /// Requests with one declaration.
    pub single: Modes,
    /// Requests with [`BATCH`] declarations.
    pub batch: Modes,
}

/// The latency of scoring with each value of the parameter `screening`.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct Modes {
    /// Without screening.
    pub off: Latency,
    /// Without the parameter.
    pub default: Latency,
    /// With screening, and with the operators' eligibility.
    pub required: Latency,
}

impl Screening {
    /// Returns the figures as a Markdown table and a sentence.
    pub fn table(&self) -> String {
        let mut table = Table::new(&[
            "declarations in a request",
            "`screening=off`, p50 ms",
            "without the parameter",
            "`screening=required`",
        ]);
        for (size, Modes { off, default, required }) in [(1, self.single), (BATCH, self.batch)] {
            let added = |it: Latency| format!("{:+.0} %", 100.0 * (it.p50 / off.p50 - 1.0));
            let baseline = format!("{:.2}", off.p50);
            table.row([thousands(size as f64), baseline, added(default), added(required)]);
        }
        format!(
            "{}\n\nWith {} stored results, a partner's seizure raised its first flag after {:.0} ms at \
             the median, and after at most {:.0} ms.",
            table.finish().trim_end(),
            thousands(self.results as f64),
            self.delay.p50,
            self.delay.max
        )
    }
}
