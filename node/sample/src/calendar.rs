//! The times of a sample's events, and the format in which an administration writes times.

use precinto_protocol::aeo::Date;

use crate::rng::Rng;

const MINUTE_SECS: u64 = 60;
const HOUR_SECS: u64 = 60 * MINUTE_SECS;
const DAY_SECS: u64 = 24 * HOUR_SECS;

/// The period of a sample. All moments are Unix times in seconds.
#[derive(Debug)]
pub(crate) struct Calendar {
    /// The first day of the period.
    pub(crate) from: Date,
    /// The day after the last day of the period.
    pub(crate) until: Date,
    /// Hours that the administration's clocks are ahead of UTC.
    pub(crate) utc_offset_hours: i64,
}

impl Calendar {
    /// Returns the time of the event with index `number`, out of `count` events. The events are
    /// spread evenly over the days, in index order. Each gets a random time during local working
    /// hours.
    pub(crate) fn draw_event_time(&self, number: u64, count: u64, rng: &mut Rng) -> u64 {
        let days = u128::from(self.until.0 - self.from.0);
        let elapsed_days = (days * u128::from(number) / u128::from(count)) as u32;
        let day_start = Date(self.from.0 + elapsed_days).start_ms() / 1_000;
        let local_time = day_start + rng.between(7 * HOUR_SECS, 18 * HOUR_SECS - 1);
        local_time.saturating_add_signed(-self.utc_offset_hours * HOUR_SECS as i64)
    }

    /// Draws the time at which goods are controlled: a few hours or days after `declared_at`.
    pub(crate) fn draw_control_time(&self, declared_at: u64, rng: &mut Rng) -> u64 {
        let delay = if rng.chance_per_mille(700) {
            rng.between(20 * MINUTE_SECS, 5 * HOUR_SECS)
        } else {
            DAY_SECS * rng.between(1, 4) + rng.below(3 * HOUR_SECS)
        };
        self.clamp_to_period(declared_at + delay)
    }

    /// Returns the time at which an officer records an event that happened at `moment`: mostly
    /// within an hour, sometimes within 10 hours, and rarely after up to 30 days.
    pub(crate) fn draw_entry_time(&self, moment: u64, rng: &mut Rng) -> u64 {
        let delay = match rng.below(100) {
            0..75 => rng.between(2 * MINUTE_SECS, HOUR_SECS),
            75..95 => rng.between(HOUR_SECS, 10 * HOUR_SECS),
            _ => rng.between(DAY_SECS, 30 * DAY_SECS),
        };
        self.clamp_to_period(moment + delay)
    }

    /// Returns a time 3 to 60 days after `moment`, but within the period.
    pub(crate) fn draw_time_weeks_after(&self, moment: u64, rng: &mut Rng) -> u64 {
        self.clamp_to_period(moment + rng.between(3 * DAY_SECS, 60 * DAY_SECS))
    }

    /// Returns the first day of the second half of the period.
    pub(crate) fn middle(&self) -> Date {
        Date(self.from.0 + (self.until.0 - self.from.0).div_ceil(2))
    }

    /// Returns whether a moment is in the second half of the period.
    pub(crate) fn is_in_second_half(&self, moment: u64) -> bool {
        moment * 1_000 >= self.middle().start_ms()
    }

    /// Formats a moment as RFC 3339, in the administration's time zone.
    pub(crate) fn format_time(&self, moment: u64) -> String {
        let local = moment.saturating_add_signed(self.utc_offset_hours * HOUR_SECS as i64);
        let date = Date::of_ms(local * 1_000);
        let hour = local / HOUR_SECS % 24;
        let minute = local / MINUTE_SECS % 60;
        let second = local % MINUTE_SECS;
        format!("{date}T{hour:02}:{minute:02}:{second:02}{:+03}:00", self.utc_offset_hours)
    }

    /// Limits a moment to the last second of the period, so that nothing is entered later.
    fn clamp_to_period(&self, moment: u64) -> u64 {
        moment.min(self.until.start_ms() / 1_000 - 1)
    }
}
