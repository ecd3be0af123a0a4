//! Reference tables of the demo data.

use std::io::Cursor;

use futures::future::try_join_all;
use precinto_client::types::PublishRequest;
use precinto_protocol::{hash::sha256, tables::TableKind};

use super::load::Member;
use crate::{
    WAIT,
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
    from: i32,
    file: &'static str,
}

/// Two versions of the table of duties. The second adds, removes and changes rows.
const DUTIES: [DutyVersion; 2] = [
    DutyVersion {
        label: "1",
        from: -400,
        file: "code,text,percent\n080390,Bananas,10\n090111,Coffee,10\n220421,Wine,20\n640411,Sports footwear,35\n\
         851713,Smartphones,16\n852872,Television sets,20\n",
    },
    DutyVersion {
        label: "2",
        from: -60,
        file: "code,text,percent\n080390,Bananas,10\n090111,Coffee,8\n220421,Wine,20\n640411,Sports footwear,30\n\
         851713,Smartphones,16\n854143,Solar modules,0\n",
    },
];

/// Publishes `common/cargo-labels`, and two versions of each member's `import-duties`.
pub(super) async fn publish(members: &[Member]) -> anyhow::Result<()> {
    try_join_all(members.iter().map(async |member| {
        let officer = &member.staff.officer;
        // Upload the label table to each member's node. The X-ray records that use the labels are
        // submitted right afterwards, and a busy node may not have fetched the table by then.
        upload(&mut Cursor::new(LABELS), officer, true).await?;
        for DutyVersion { label, from, file } in DUTIES {
            upload(&mut Cursor::new(file), officer, true).await?;
            let duties = version("import-duties", TableKind::Duties, label, member.day(from), file);
            tx::committed(&officer.publish_table(&duties, Some(WAIT)).await?)?;
        }
        anyhow::Ok(())
    }))
    .await?;
    let [first, others @ ..] = members else { return Ok(()) };
    // A common table needs the endorsement of a second member.
    let common = !others.is_empty();
    let publisher = if common { &first.staff.supervisor } else { &first.staff.officer };
    let labels = version("cargo-labels", TableKind::Labels, "2026-1", first.day(-400), LABELS);
    tx::committed(&publisher.publish_table(&PublishRequest { common, ..labels }, Some(WAIT)).await?)
}

fn version(name: &str, kind: TableKind, label: &str, from: String, file: &str) -> PublishRequest {
    PublishRequest {
        name: name.into(),
        kind: kind.to_string(),
        label: label.into(),
        effective: from,
        digest: sha256(&[file.as_bytes()]),
        rows: file.lines().skip(1).count() as u32,
        source: "Synthetic sample data".into(),
        common: false,
    }
}
