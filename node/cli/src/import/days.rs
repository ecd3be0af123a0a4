//! Days as people and spreadsheets write them.

use precinto_protocol::aeo::Date;

/// In which order a list has the parts of its days. `24/10/2025` says it by itself, `04/05/2026` does not: so it is told,
/// not guessed.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, clap::ValueEnum)]
pub enum DayOrder {
    /// 2025-10-24
    #[default]
    YearFirst,
    /// 24/10/2025
    DayFirst,
    /// 10/24/2025
    MonthFirst,
}

impl DayOrder {
    /// A day with hyphens, slashes or points between its parts and four digits for the year. Where the year comes first, the
    /// rest has one order only.
    pub fn read(self, text: &str) -> Option<Date> {
        let parts: Vec<&str> = text.split(['-', '/', '.']).collect();
        let [first, second, third] = parts[..] else { return None };
        let (year, month, day) = match self {
            _ if first.len() == 4 => (first, second, third),
            DayOrder::YearFirst => return None,
            DayOrder::DayFirst => (third, second, first),
            DayOrder::MonthFirst => (third, first, second),
        };
        Date::parse(&format!("{year}-{month:0>2}-{day:0>2}"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn days_are_read_in_the_order_that_was_told() {
        let day = Date::parse("2025-05-04");
        for (order, written) in [
            (DayOrder::YearFirst, "2025-05-04"),
            (DayOrder::YearFirst, "2025/5/4"),
            (DayOrder::DayFirst, "04/05/2025"),
            (DayOrder::DayFirst, "4.5.2025"),
            (DayOrder::DayFirst, "2025-05-04"),
            (DayOrder::MonthFirst, "5/4/2025"),
        ] {
            assert_eq!(order.read(written), day, "{written}");
        }
        for (order, written) in [
            (DayOrder::YearFirst, "04/05/2025"),
            (DayOrder::DayFirst, "10/24/2025"),
            (DayOrder::DayFirst, "04/05/25"),
            (DayOrder::DayFirst, "45781"),
            (DayOrder::DayFirst, "4/5/2025/6"),
            (DayOrder::DayFirst, "é/5/2025"),
        ] {
            assert_eq!(order.read(written), None, "{written}");
        }
    }
}
