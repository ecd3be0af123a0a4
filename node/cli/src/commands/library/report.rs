//! The library report as text. Names of scanners and labels come from partners, and are sanitized
//! before printing.

use precinto_client::types::{LibraryCount, LibraryReport};
use precinto_wire::additions;

use crate::output::{self, Table, plain};

/// Prints the summary, then the detailed tables.
pub(super) fn print(report: &LibraryReport, extra_fields: &additions::LibraryReport) {
    let LibraryReport { member, scans, images, .. } = report;
    if *scans == 0 && crate::incomplete::column_value().is_some() {
        output::line(format_args!("This node has no scans of the library of {member} yet."));
    } else if *scans == 0 {
        output::line(format_args!("The library of {member} has no scans."));
    } else {
        let own_images: u64 = report.natures.iter().map(|it| it.own).sum();
        let real_images: u64 = report.natures.iter().map(|it| it.real).sum();
        output::line(format_args!(
            "Images that {member} may use: {images} ({own_images} own, {real_images} real). Scans: {scans}."
        ));
        for (grouping, counts) in [
            ("threat", &report.threats),
            ("member", &report.members),
            ("scanner", &report.scanners),
            ("nature", &report.natures),
            ("review state", &report.reviews),
        ] {
            print_section(&format!("Images by {grouping}"), &count_table(grouping, counts));
        }
        print_section("Images by agreed label", &label_table(report, extra_fields));
        print_section(
            "Annotator agreement (scans with two or more annotators)",
            &agreement_table(report),
        );
    }
    let mut table = Table::new(["MEMBER", "THREAT", "IMAGES"]);
    for unshared in &report.unshared {
        table.row([plain(&unshared.member), plain(&unshared.threat), unshared.images.to_string()]);
    }
    print_section("Images on the ledger that are not shared with you, or have not arrived", &table);
}

fn print_section(title: &str, table: &Table) {
    if table.is_empty() {
        return output::line(format_args!("\n{title}: none."));
    }
    output::line(format_args!("\n{title}:"));
    output::table(table);
}

fn count_table(grouping: &str, counts: &[LibraryCount]) -> Table {
    let heading = grouping.to_uppercase();
    let mut table =
        Table::new([heading.as_str(), "SCANS", "IMAGES", "OWN", "REAL", "STAGED", "SYNTHETIC"]);
    for count in counts {
        let name = if count.name.is_empty() { "(withheld)".to_owned() } else { plain(&count.name) };
        let [scans, images, own, real, staged, synthetic] =
            [count.scans, count.images, count.own, count.real, count.staged, count.synthetic]
                .map(|number| number.to_string());
        table.row([name, scans, images, own, real, staged, synthetic]);
    }
    table
}

fn label_table(report: &LibraryReport, extra_fields: &additions::LibraryReport) -> Table {
    let mut table = Table::new(["LABEL", "DESCRIPTION", "OWN", "OWN REAL", "AT PARTNERS"]);
    for (label, extra_fields) in report.labels.iter().zip(&extra_fields.labels) {
        let partners = label.partners.iter().map(|partner| {
            format!("{} {} ({} real)", partner.member, partner.images, partner.real)
        });
        let partners = partners.collect::<Vec<_>>().join(", ");
        table.row([
            plain(&label.label),
            plain(extra_fields.description.as_deref().unwrap_or_default()),
            label.own.to_string(),
            label.own_real.to_string(),
            plain(&partners),
        ]);
    }
    table
}

fn agreement_table(report: &LibraryReport) -> Table {
    let mut table = Table::new(["MEMBER", "SCANS", "OBJECTS", "UNANIMOUS", "MEAN IOU"]);
    for agreement in &report.agreement {
        let [scans, objects, unanimous] = [agreement.scans, agreement.objects, agreement.unanimous]
            .map(|count| count.to_string());
        table.row([
            plain(&agreement.member),
            scans,
            objects,
            unanimous,
            format!("{:.2}", agreement.overlap),
        ]);
    }
    table
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_scanner_name_cannot_control_the_terminal() {
        let count = |name: &str| LibraryCount {
            name: name.into(),
            scans: 1,
            images: 1,
            own: 0,
            real: 1,
            staged: 0,
            synthetic: 0,
        };
        let table = count_table("scanner", &[count("A\u{1b}[2J\r\u{202e}B"), count("")]);
        assert_eq!([&table.rows[0][0], &table.rows[1][0]], ["A [2J  B", "(withheld)"]);
    }
}
