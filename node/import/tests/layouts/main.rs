//! Imports random tables in random layouts and formats. Each must give the same result as its clean
//! file. A table with a `Trap` must instead be refused, with an error that names the cause.
#![allow(clippy::unwrap_used)]

mod decisions;
mod drafts;
mod report;
mod stated_units;
mod units;
#[path = "../../../tabular/tests/reading/writing.rs"]
mod writing;

use std::io::Cursor;

use precinto_import::{Error, Mapping, Notice, RowError, aeo, records};
use precinto_records::RecordType;
use proptest::{collection::vec, prelude::*, sample::select, test_runner::RngSeed};
use report::{Entry, Layout, Table, layouts};
use serde_json::{Value as Json, json};
use writing::{DATE, Value, date};

/// The valid content of a file, its errors and its notices.
type Outcome = (Vec<Json>, Vec<RowError>, Vec<Notice>);

fn text(text: &str) -> Entry {
    (text.into(), text.into())
}

fn day(serial: u32) -> Entry {
    (date(serial.into()), Value::Number(serial.into(), DATE))
}

fn authorizations() -> impl Strategy<Value = Table> {
    let row = (
        select(&[217_850_030_010.0_f64, 217_850_060_017.0, 217_850_090_013.0][..]),
        select(&["AEOC", "AEOS"][..]),
        45_717..45_719_u32,
        prop::option::weighted(0.8, 46_811..46_813_u32),
        select(&["José Peña & Hijos", "Exportación Muñoz Pérez", "Lanas del Sur"][..]),
    );
    (1..9000_u32, vec(row, 1..7)).prop_map(|(first, rows)| {
        let rows = rows.into_iter().zip(first..).map(|((rut, kind, from, until, name), number)| {
            let mut row = vec![
                (format!("OEA-{number:04}"), Value::Number(number.into(), r#""OEA-"0000"#)),
                (rut.to_string(), Value::Number(rut, "General")),
                day(from),
                until.map(day).unwrap_or_default(),
            ];
            row.extend(["uy-rut", kind, "importer", "yes", "no", name].map(text));
            row
        });
        let headings =
            "number identifier valid_from valid_until scheme types roles consent publish name";
        Table {
            headings: headings.split(' ').collect(),
            group: "valid",
            own: 0,
            rows: rows.collect(),
        }
    })
}

fn results() -> impl Strategy<Value = Table> {
    let line = (
        select(&[80_390, 90_111, 852_581][..]),
        select(&["EC", "BR"][..]),
        1..9000_u32,
        1..100_u32,
    );
    (vec(vec(line, 1..4), 1..4), select(&["000000", r"0000\.00"][..])).prop_map(|(records, code)| {
        let mut rows = Vec::new();
        for (at, lines) in records.into_iter().enumerate() {
            for (line, (hs, origin, mass, purity)) in lines.into_iter().enumerate() {
                let mass = f64::from(mass) + line as f64 / 4.0;
                let mut row = vec![
                    text(&format!("R-{at}")),
                    (mass.to_string(), Value::Number(mass, r#"#,##0.00" kg""#)),
                    (format!("{hs:06}"), Value::Number(hs.into(), code)),
                    text(origin),
                    text("cocaine"),
                    (purity.to_string(), Value::Number(f64::from(purity) / 100.0, "0%")),
                ];
                let others = "drugs serious control 2026-03-14T09:30:00Z import 1 2022 officer 40 goods B1 powder";
                row.extend(others.split(' ').map(text));
                rows.push(row);
            }
        }
        let headings = "reference lines/0/net_mass lines/0/hs lines/0/origin irregularities/0/drug/type \
            irregularities/0/drug/purity irregularities/0/type irregularities/0/severity kind controlled \
            direction transport_mode hs_edition selection/reason controls/0 author/method result \
            irregularities/0/drug/form";
        Table { headings: headings.split(' ').collect(), group: "irregularities/0/drug", own: 1, rows }
    })
}

fn import_authorizations(file: &[u8], mapping: &Mapping) -> Result<Outcome, Error> {
    let list = aeo::List::read(Cursor::new(file), mapping, false)?;
    let rows = list.rows.into_iter().map(|row| json!(aeo::Row { place: 0.into(), ..row }));
    Ok((rows.collect(), list.errors, list.notices))
}

fn import_results(file: &[u8], mapping: &Mapping) -> Result<Outcome, Error> {
    let mut documents = Vec::new();
    let mut errors = Vec::new();
    let summary =
        records::read::<Error>(Cursor::new(file), RecordType::ControlResult, mapping, |record| {
            match record {
                Ok(record) => documents.push(record.document),
                Err(refused) => errors.extend(refused.errors),
            }
            Ok(())
        })?;
    Ok((documents, errors, summary.notices))
}

fn check(
    table: &Table,
    layout: &Layout,
    import: fn(&[u8], &Mapping) -> Result<Outcome, Error>,
) -> Result<(), TestCaseError> {
    let (expected, errors, _) = import(&table.clean(), &Mapping::default())?;
    prop_assert!(!expected.is_empty() && errors.is_empty(), "the clean file: {errors:?}");
    let (content, errors, notices) = import(&layout.write(table), &layout.mapping())?;
    match layout.cause() {
        Some(cause) => prop_assert!(format!("{errors:?}").contains(cause), "{errors:?}"),
        None => prop_assert!(errors.is_empty(), "{errors:?}"),
    }
    prop_assert_eq!(content, expected);
    prop_assert_eq!(format!("{notices:?}").contains("Fuente"), layout.has_note);
    Ok(())
}

fn config() -> ProptestConfig {
    let mut config = ProptestConfig { failure_persistence: None, ..ProptestConfig::default() };
    if config.rng_seed == RngSeed::Random {
        config.rng_seed = RngSeed::Fixed(1);
    }
    config
}

proptest! {
    #![proptest_config(config())]

    #[test]
    fn authorizations_do_not_depend_on_the_layout(table in authorizations(), layout in layouts()) {
        check(&table, &layout, import_authorizations)?;
    }

    #[test]
    fn control_results_do_not_depend_on_the_layout(table in results(), layout in layouts()) {
        check(&table, &layout, import_results)?;
    }
}
