//! `aeo export`: writes a member's authorizations in a format that `aeo import` reads.

mod holders;
mod recorded;

use std::{io::Write, path::PathBuf};

use anyhow::Context;
use clap::{Args, ValueEnum};
use precinto_client::{
    Client, ClientError, Consistency,
    types::{ListFilter, StandingAuthorization},
};
use precinto_import::{
    Error,
    aeo::{
        COLUMNS, DETAIL_COLUMNS, Holder, OPERATOR, OWN_STATUS_COLUMNS, STATUS_COLUMNS, WIDTH,
        WITHHELD_COLUMN, wco,
    },
};
use precinto_ports::codes::{ROLE_REQUIRED, UNKNOWN_PATH};
use precinto_protocol::{aeo::Scheme, proof::ISSUER_LEFT};
use precinto_wire::authorizations::OwnStanding;

use self::{
    holders::{ExportRow, Holders},
    recorded::{to_recorded, unknown_value_error},
};
use super::{list::Pages, withholding::withheld_since_ms};
use crate::{
    cut_off,
    exit::Failure,
    members::{ensure_known_member, former_members},
    output::{
        self,
        progress::Progress,
        table_writer::{Destination, TableWriter, is_xlsx},
    },
};

/// The largest page size that the API allows.
const PAGE_SIZE: u32 = 100;

/// Maximum number of authorizations that a warning lists.
const MAX_LISTED_IN_WARNING: usize = 20;

/// The arguments of `aeo export`.
#[derive(Debug, Args)]
pub struct Export {
    /// Member whose authorizations to export; default: the target node's member
    #[arg(long)]
    member: Option<String>,
    /// Include expired, revoked, withdrawn and annulled authorizations
    #[arg(long)]
    all: bool,
    /// Output format; default: xlsx for a file named *.xlsx, jsonl for standard output with --json,
    /// otherwise csv
    #[arg(long, value_enum)]
    format: Option<Format>,
    /// For --format wco: two-letter code of the country that receives the message
    #[arg(long, value_name = "COUNTRY", value_parser = parse_country, required_if_eq("format", "wco"))]
    to: Option<String>,
    /// Output file; default: standard output
    #[arg(long, short, value_name = "FILE")]
    output: Option<PathBuf>,
}

/// The file format of an export.
#[derive(Clone, Copy, PartialEq, Eq, Debug, ValueEnum)]
enum Format {
    /// CSV (RFC 4180)
    Csv,
    /// One JSON object per line
    Jsonl,
    /// Excel workbook, with every value as text
    Xlsx,
    /// XML that follows the structure of the WCO's AEO Master Data package, with only the holders
    /// who consent
    Wco,
}

/// The statuses of ended authorizations, which are exported only with `--all`.
const ENDED_STATUSES: [&str; 4] = ["expired", "revoked", "withdrawn", "annulled"];

/// Parses a country code.
fn parse_country(text: &str) -> Result<String, &'static str> {
    let is_code = text.len() == 2 && text.bytes().all(|it| it.is_ascii_alphabetic());
    is_code.then(|| text.to_ascii_uppercase()).ok_or("expected two letters, such as BR")
}

impl Export {
    /// Writes the export.
    pub async fn run(mut self, client: &Client, json: bool) -> anyhow::Result<()> {
        if json && self.output.is_none() {
            self.format.get_or_insert(Format::Jsonl);
        }
        if self.output.as_deref().is_some_and(is_xlsx) {
            self.format.get_or_insert(Format::Xlsx);
        }
        if let Some(member) = &self.member {
            ensure_known_member(client, member).await?;
        }
        let node = client.status().await?;
        let member = self.member.clone().unwrap_or_else(|| node.member.clone());
        if self.to.is_some() && (self.format != Some(Format::Wco) || member != node.member) {
            let message =
                "--to applies only to --format wco, and to your own member's authorizations";
            return Err(Failure::usage(
                "usage",
                message,
                "omit --to, or correct --format and --member",
            )
            .into());
        }
        let holders = self.read_holders(client, &member, member == node.member).await?;
        let source = Source { client, member: &member, holders };
        let issuer_has_left = former_members(client).await?.iter().any(|it| it.id == member);
        // If the issuer has left the network, extra columns show the status that each authorization
        // would otherwise have: its "own status".
        let own_status_cells = |exported: &ExportRow| {
            issuer_has_left
                .then(|| own_status(&exported.with_status, &exported.newer_fields.own))
                .into_iter()
                .flatten()
        };
        let issuer_is_partner = member != node.member;
        let withheld_since = |exported: &ExportRow| {
            withheld_since_ms(&exported.newer_fields, &node.member).map(time)
        };
        let xlsx = self.format == Some(Format::Xlsx);
        let (destination, mut out) = Destination::open(self.output.as_deref(), xlsx)?;
        let mut result = serde_json::json!({});
        if let Some(to) = &self.to {
            result = self.write_wco_message(source, to, node.as_of.time_ms, &mut out).await?;
            out.flush().context("cannot write the export")?;
        } else if self.format == Some(Format::Jsonl) {
            let line = |exported: &ExportRow| {
                let mut line = row_as_json(exported);
                for (name, value) in OWN_STATUS_COLUMNS.into_iter().zip(own_status_cells(exported))
                {
                    line[name] = value.into();
                }
                if issuer_is_partner {
                    line[WITHHELD_COLUMN] = withheld_since(exported).into();
                }
                cut_off::with_cut_off_column(&line).unwrap_or(line)
            };
            self.for_each_row(source, |exported| Ok(writeln!(out, "{}", line(exported))?)).await?;
            out.flush().context("cannot write the export")?;
        } else {
            let headings =
                COLUMNS.into_iter().chain([OPERATOR]).chain(STATUS_COLUMNS).chain(DETAIL_COLUMNS);
            let headings =
                headings.chain(OWN_STATUS_COLUMNS.into_iter().filter(|_| issuer_has_left));
            let headings = headings.chain(issuer_is_partner.then_some(WITHHELD_COLUMN));
            let mut table = TableWriter::new(out, xlsx, headings.map(|it| (it, false)))?;
            let row = |exported: &ExportRow| {
                let withheld_since =
                    issuer_is_partner.then(|| withheld_since(exported).unwrap_or_default());
                table.row(
                    row_cells(exported)
                        .into_iter()
                        .chain(own_status_cells(exported))
                        .chain(withheld_since),
                )
            };
            self.for_each_row(source, row).await?;
            table.finish()?;
        }
        destination.publish()?;
        if let Some(file) = self.output.filter(|_| json) {
            result["file"] = file.display().to_string().into();
            output::json(&result);
        }
        Ok(())
    }

    /// Reads the holders' private details, if the member exports its own authorizations. If the
    /// account may not read the details, a table export omits them and an XML export fails.
    async fn read_holders(
        &self,
        client: &Client,
        member: &str,
        is_own: bool,
    ) -> Result<Holders, ClientError> {
        if !is_own {
            return Ok(Holders::default());
        }
        match Holders::read(client, member).await {
            // `UNKNOWN_PATH` comes from a node of the first release, which does not support
            // records.
            Err(error)
                if self.to.is_none()
                    && matches!(error.code(), Some(ROLE_REQUIRED | UNKNOWN_PATH)) =>
            {
                output::notice(format_args!(
                    "warning: this account cannot read aeo records here, so the export has no names and only published identifiers"
                ));
                Ok(Holders::default())
            }
            result => result,
        }
    }

    /// Writes the XML message, and warns of omissions. Returns the summary for `--json`.
    async fn write_wco_message(
        &self,
        source: Source<'_>,
        to: &str,
        time_ms: u64,
        out: &mut (impl Write + Send),
    ) -> anyhow::Result<serde_json::Value> {
        let failure = |subject: &str, error: Error| {
            Failure::failed("failed", format!("cannot export {subject}: {error}"), error.hint)
        };
        let members = source.client.members().await?.members;
        let own_member = members.iter().find(|it| it.id == source.member);
        let from = &own_member.context("the node's member has left the network")?.country;
        let start =
            wco::Writer::start(from, to, time_ms).map_err(|it| failure("the header", it))?;
        let start =
            start + &cut_off::notice().map(|it| format!("<!-- {it} -->\n")).unwrap_or_default();
        out.write_all(start.as_bytes()).context("cannot write the export")?;
        let mut writer = wco::Writer::default();
        let mut written_count = 0_u64;
        let mut without_consent = 0_u64;
        let mut without_identifier = Vec::new();
        self.for_each_row(source, |ExportRow { with_status, identifier, holder, .. }| {
            let number = &with_status.authorization.number;
            match identifier {
                _ if !with_status.authorization.terms.consent => without_consent += 1,
                None => without_identifier.push(number.clone()),
                Some((scheme, value)) => {
                    let parsed = to_recorded(with_status).zip(scheme.parse::<Scheme>().ok());
                    let (recorded, scheme) = parsed.ok_or_else(|| unknown_value_error(number))?;
                    let parties = writer.parties(
                        number,
                        &recorded,
                        &(scheme, value.clone()),
                        holder.as_ref(),
                    );
                    out.write_all(parties.map_err(|it| failure(number, it))?.as_bytes())?;
                    written_count += 1;
                }
            }
            Ok(())
        })
        .await?;
        out.write_all(wco::Writer::END.as_bytes()).context("cannot write the export")?;
        let notices = writer.notices();
        notices.iter().for_each(|it| output::notice(format_args!("warning: {}", it.detail)));
        if let count @ 1.. = without_identifier.len() {
            let shown_numbers = without_identifier[..count.min(MAX_LISTED_IN_WARNING)].join(", ");
            let more = if count > MAX_LISTED_IN_WARNING { ", ..." } else { "" };
            output::notice(format_args!(
                "warning: {count} authorizations are left out, because their identifier is neither published nor in their aeo record: {shown_numbers}{more}"
            ));
        }
        output::notice(format_args!(
            "The message has {written_count} authorizations; {without_consent} are left out because their holders do not consent"
        ));
        Ok(serde_json::json!({
            "written": written_count,
            "without_consent": without_consent,
            "without_identifier": without_identifier,
            "notices": notices,
        }))
    }

    async fn for_each_row(
        &self,
        mut source: Source<'_>,
        mut write: impl FnMut(&ExportRow) -> anyhow::Result<()>,
    ) -> anyhow::Result<()> {
        let filter = ListFilter {
            member: Some(source.member.to_owned()),
            // A node that is cut off cannot reach a quorum, so export its local state. Each row is
            // marked accordingly.
            asked: cut_off::column_value()
                .map_or(Consistency::Linearizable, |_| Consistency::Local)
                .into(),
            ..ListFilter::default()
        };
        let mut pages = Pages::new(source.client, filter);
        let mut progress = Progress::new("Exporting", None, self.output.is_some());
        while pages.has_more() {
            let mut authorizations = pages.next_page(PAGE_SIZE).await?;
            progress.add(authorizations.len());
            authorizations
                .retain(|(it, _)| self.all || !ENDED_STATUSES.contains(&it.standing.as_str()));
            let exported = source.holders.add_to(source.client, authorizations).await?;
            exported.iter().try_for_each(&mut write)?;
        }
        Ok(())
    }
}

/// The origin of the authorizations and their details.
struct Source<'a> {
    client: &'a Client,
    member: &'a str,
    holders: Holders,
}

/// Returns the cells of an authorization's row.
fn row_cells(
    exported: &ExportRow,
) -> [String; WIDTH + STATUS_COLUMNS.len() + DETAIL_COLUMNS.len()] {
    let standing = &exported.with_status;
    let authorization = &standing.authorization;
    let terms = &authorization.terms;
    let yes_or_no = |value: bool| if value { "yes" } else { "no" }.to_owned();
    let (scheme, identifier) = exported.identifier.clone().unwrap_or_default();
    let Holder { name, city, country, .. } = exported.holder.clone().unwrap_or_default();
    [
        scheme,
        identifier,
        authorization.number.clone(),
        terms.types.join("+"),
        terms.roles.join("+"),
        authorization.valid_from.clone(),
        terms.valid_until.clone().unwrap_or_default(),
        yes_or_no(terms.consent),
        yes_or_no(terms.identifier.is_some()),
        authorization.operator.clone(),
        standing.standing.clone(),
        time(standing.since_ms),
        name,
        city,
        country,
    ]
}

/// Returns the status that an authorization would have if its issuer had not left, and the time
/// since which that status applies.
fn own_status(standing: &StandingAuthorization, own_standing: &OwnStanding) -> [String; 2] {
    if standing.standing != ISSUER_LEFT {
        return [standing.standing.clone(), time(standing.since_ms)];
    }
    // A node of release 0.3 reports only the recorded status, without its time.
    let status = own_standing.own_standing.as_deref().unwrap_or(&standing.authorization.status);
    [status.to_owned(), own_standing.own_since_ms.map(time).unwrap_or_default()]
}

/// Returns a time in RFC 3339.
fn time(time_ms: u64) -> String {
    output::time(time_ms).replace(' ', "T") + "Z"
}

/// Returns an authorization's row as an object, for JSON Lines.
fn row_as_json(ExportRow { with_status, identifier, holder, .. }: &ExportRow) -> serde_json::Value {
    let authorization = &with_status.authorization;
    let terms = &authorization.terms;
    let identifier = identifier.as_ref();
    let holder = holder.as_ref();
    let holder_with_address = holder.filter(|it| !it.city.is_empty());
    serde_json::json!({
        "scheme": identifier.map(|(scheme, _)| scheme),
        "identifier": identifier.map(|(_, value)| value),
        "number": authorization.number,
        "types": terms.types,
        "roles": terms.roles,
        "valid_from": authorization.valid_from,
        "valid_until": terms.valid_until,
        "consent": terms.consent,
        "publish": terms.identifier.is_some(),
        "operator": authorization.operator,
        "status": with_status.standing,
        "status_since": time(with_status.since_ms),
        "name": holder.map(|it| &it.name),
        "city": holder_with_address.map(|it| &it.city),
        "country": holder_with_address.map(|it| &it.country),
    })
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    #[test]
    fn a_former_members_suspension_is_exported_from_a_node_of_any_release() {
        let status_cells = |json: &Value| {
            let standing: StandingAuthorization = serde_json::from_value(json.clone()).unwrap();
            let own: OwnStanding = serde_json::from_value(json.clone()).unwrap();
            own_status(&standing, &own)
        };
        let mut json = json!({
            "operator": "ab", "member": "pe-sunat", "number": "PE-2", "valid_from": "1970-01-01", "types": [], "roles": [],
            "consent": true, "status": "suspended", "recorded_ms": 0, "standing": "issuer-left", "in_force": false,
            "since_ms": 9000, "terms_since_ms": 0,
        });
        assert_eq!(status_cells(&json), ["suspended", ""]);
        json["own_standing"] = "suspended".into();
        json["own_since_ms"] = 5000.into();
        assert_eq!(status_cells(&json), ["suspended", "1970-01-01T00:00:05Z"]);
        json["standing"] = "expired".into();
        assert_eq!(status_cells(&json), ["expired", "1970-01-01T00:00:09Z"]);
    }
}
