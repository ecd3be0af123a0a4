//! The end of the demo's story: exporters that only the partners have caught turn to this member's
//! border. On the last day, the member controls many declarations at random.

use precinto_protocol::aeo::Date;

use crate::{
    calendar::Calendar,
    consignment::Consignment,
    control::{Check, Control, Reason},
    declaration::Declaration,
    document, pattern,
    sample::Sample,
    world::countries::Country,
};

/// Number of random controls in a batch. It gives a model's test enough findings.
const CONTROLS: u64 = 400;

/// Number of declarations that arrive on the day after the period.
const ARRIVALS: u64 = 200;

/// Declarations per thousand that come from one of those exporters.
const MOVED_PER_MILLE: u64 = 160;

/// Out of 1,000 consignments of those exporters, this many are irregular.
const IRREGULAR_PER_MILLE: u64 = 500;

impl Sample {
    /// Prepares the sample for an [`operation`](Sample::operation): no model selects a control of
    /// the last two days, so that those days can test a model fairly.
    #[must_use]
    pub fn with_operation(self) -> Sample {
        Sample { has_operation: true, ..self }
    }

    /// Returns two batches of results of random controls on the period's last day, as JSON
    /// documents.
    pub fn operation(&self) -> [Vec<String>; 2] {
        [0, CONTROLS].map(|first| self.random_controls(first).collect())
    }

    fn random_controls(&self, first: u64) -> impl Iterator<Item = String> + '_ {
        (first..first + CONTROLS).map(|index| {
            let declaration = self.late_declaration(index, Date(self.calendar.until.0 - 1));
            let mut rng = self.rng("operation", index);
            let ended_at = self.calendar.draw_control_time(declaration.accepted_at, &mut rng);
            let control = Control {
                number: self.options.control_results + self.options.images + index,
                ended_at,
                entered_at: self.calendar.draw_entry_time(ended_at, &mut rng),
                detected_irregularity: declaration.consignment.irregularity,
                declaration,
                reason: Reason::Random,
                check: Check::Goods,
                is_settled: false,
                details_rng: rng,
            };
            document::control_result(self, &control)
        })
    }

    /// Returns declarations of the day after the period, as JSON documents. They are drawn like
    /// those of the [`operation`](Sample::operation).
    pub fn arrivals(&self) -> impl Iterator<Item = String> + '_ {
        let declaration = |index| self.late_declaration(2 * CONTROLS + index, self.calendar.until);
        (0..ARRIVALS).map(move |index| document::declaration(self, &declaration(index)))
    }

    /// Whether a result that is entered at this time belongs to the days of the operation.
    pub(crate) fn is_during_operation(&self, entered_at: u64) -> bool {
        self.has_operation && Date::of_ms(entered_at * 1_000).0 + 2 >= self.calendar.until.0
    }

    fn late_declaration(&self, index: u64, day: Date) -> Declaration<'_> {
        let mut rng = self.rng("late declaration", index);
        let calendar = Calendar { from: day, until: Date(day.0 + 1), ..self.calendar };
        let accepted_at = calendar.draw_event_time(0, 1, &mut rng);
        let consignment = if rng.chance_per_mille(MOVED_PER_MILLE) {
            // The exporter declares other goods now, so only its identifier can give it away.
            let mut moved = *rng.pick(&pattern::of_exporters_abroad(self.country));
            let from = Country::by_code(moved.from).expect("every pattern's country is listed");
            moved.hs = rng.pick(from.exports);
            moved.irregular_per_mille = IRREGULAR_PER_MILLE;
            Consignment::draw_for_pattern(&self.world, self.country, Some(&moved), &mut rng)
        } else {
            Consignment::draw(&self.world, self.country, true, &mut rng)
        };
        let number = self.options.declarations + self.options.images + index;
        Declaration::for_consignment(self, number, accepted_at, consignment)
    }
}
