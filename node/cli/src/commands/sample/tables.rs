//! Reference tables of the demo data.

use std::io::Cursor;

use futures::future::try_join_all;
use precinto_client::types::PublishRequest;
use precinto_protocol::{hash::sha256, tables::TableKind};

use super::load::Member;
use crate::{
    TRANSACTION_TIMEOUT,
    commands::{record::upload, tx},
};

/// The label taxonomy of the sample images. `tool.drill` occurs only in deliberately wrong
/// annotations.
const LABELS: &str = "\
code,title
cargo.pallet,Pallet
narcotics.bricks,Bricks of narcotics
tobacco.cartons,Cartons of cigarettes
tool.drill,Drill
weapon.pistol,Pistol
";

/// A version of each member's table of duties.
struct DutyVersion {
    label: &'static str,
    /// First day in force, relative to today.
    start_day_offset: i32,
    csv: &'static str,
}

/// Two versions of the table of duties. The second adds, removes and changes rows.
const DUTIES: [DutyVersion; 2] = [
    DutyVersion {
        label: "1",
        start_day_offset: -400,
        csv: "code,text,percent\n080390,Bananas,10\n090111,Coffee,10\n220421,Wine,20\n640411,Sports footwear,35\n\
         851713,Smartphones,16\n852872,Television sets,20\n",
    },
    DutyVersion {
        label: "2",
        start_day_offset: -60,
        csv: "code,text,percent\n080390,Bananas,10\n090111,Coffee,8\n220421,Wine,20\n640411,Sports footwear,30\n\
         851713,Smartphones,16\n854143,Solar modules,0\n",
    },
];

/// Publishes `common/cargo-labels`, and two versions of each member's `import-duties`.
pub(super) async fn publish(members: &[Member]) -> anyhow::Result<()> {
    try_join_all(members.iter().map(async |member| {
        let officer = &member.staff.officer;
        let quiet = true;
        // Upload the label table to every member's node, although only one member publishes it. The
        // X-ray records that use the labels are submitted right afterwards, and a busy node may not
        // have fetched the table from the publisher by then.
        upload(&mut Cursor::new(LABELS), officer, quiet).await?;
        for DutyVersion { label, start_day_offset, csv } in DUTIES {
            upload(&mut Cursor::new(csv), officer, quiet).await?;
            let duties = publish_request(
                "import-duties",
                TableKind::Duties,
                label,
                member.date_from_today(start_day_offset),
                csv,
            );
            tx::check_committed(&officer.publish_table(&duties, Some(TRANSACTION_TIMEOUT)).await?)?;
        }
        anyhow::Ok(())
    }))
    .await?;
    let [first_member, other_members @ ..] = members else { return Ok(()) };
    // A common table needs the endorsement of a second member, so a lone member publishes the
    // labels as its own table.
    let common = !other_members.is_empty();
    let publisher =
        if common { &first_member.staff.supervisor } else { &first_member.staff.officer };
    let labels = publish_request(
        "cargo-labels",
        TableKind::Labels,
        "2026-1",
        first_member.date_from_today(-400),
        LABELS,
    );
    tx::check_committed(
        &publisher
            .publish_table(&PublishRequest { common, ..labels }, Some(TRANSACTION_TIMEOUT))
            .await?,
    )
}

fn publish_request(
    name: &str,
    kind: TableKind,
    label: &str,
    effective: String,
    csv: &str,
) -> PublishRequest {
    PublishRequest {
        name: name.into(),
        kind: kind.to_string(),
        label: label.into(),
        effective,
        digest: sha256(&[csv.as_bytes()]),
        rows: csv.lines().skip(1).count() as u32,
        source: "Synthetic sample data".into(),
        common: false,
    }
}
