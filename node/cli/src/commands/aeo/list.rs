//! `aeo list`, and pagination of the list of authorizations.

use clap::Args;
use precinto_client::{
    Client,
    types::{ListFilter, RegisterQuery, RegisterRow, StandingAuthorization},
};
use precinto_protocol::aeo::{AeoType, Standing, SupplyChainRole};
use precinto_wire::additions;

use super::{
    args::Times,
    check::yes_or_no,
    show::{authorization_table, print_as_known},
};
use crate::{
    members::{ensure_known_member, print_former_members},
    named::{self, EnumParser},
    output::{
        self, Table,
        loading::OPERATOR_INDEX,
        received::{Receive, Received},
    },
};

/// The largest page size that the API allows for the list of authorizations.
const PAGE_SIZE: u32 = 100;

/// The largest page size that the API allows for the register. The register is the sortable list of
/// authorizations that also shows their eligibility.
const REGISTER_PAGE_SIZE: usize = 1000;

/// The arguments of `aeo list`.
#[derive(Debug, Args)]
pub struct List {
    /// Only authorizations granted by this member
    #[arg(long)]
    member: Option<String>,
    /// Only authorizations with this status
    #[arg(long = "status", alias = "standing", value_name = "STATUS", value_parser = named::status(Standing::ALL, Standing::name))]
    standing: Option<String>,
    /// Only authorizations of this type
    #[arg(long = "type", value_parser = EnumParser(AeoType::ALL, AeoType::name))]
    aeo_type: Option<AeoType>,
    /// Only authorizations for this role in the supply chain
    #[arg(long, value_parser = EnumParser(SupplyChainRole::ALL, SupplyChainRole::name))]
    role: Option<SupplyChainRole>,
    /// Only authorizations of a kind that this mutual recognition arrangement recognizes
    #[arg(long, value_name = "ID")]
    mra: Option<String>,
    /// Only authorizations whose last day (UTC) of validity is on or before this date, YYYY-MM-DD
    #[arg(long, value_name = "DATE", conflicts_with = "ends_within_days")]
    ends_by: Option<String>,
    /// Only authorizations whose last day (UTC) of validity is today or within this number of days
    #[arg(long, value_name = "DAYS")]
    ends_within_days: Option<u32>,
    #[command(flatten)]
    times: Times,
    /// Maximum number of authorizations to list
    #[arg(long, default_value_t = 100, conflicts_with = "all")]
    limit: usize,
    /// List all matching authorizations, without a limit
    #[arg(long)]
    all: bool,
    /// Sort by this column, and also show each authorization's eligibility and the total
    #[arg(long, value_name = "COLUMN", conflicts_with_all = ["ends_by", "linearizable"])]
    #[arg(value_parser = ["name", "number", "member", "standing", "since", "valid-until"])]
    sort: Option<String>,
    /// List the greatest value first
    #[arg(long, requires = "sort")]
    descending: bool,
}

impl List {
    /// Lists the matching authorizations.
    pub async fn run(self, client: &Client, json: bool) -> anyhow::Result<()> {
        if let Some(member) = &self.member {
            ensure_known_member(client, member).await?;
        }
        let limit = if self.all { usize::MAX } else { self.limit };
        let filter = ListFilter {
            member: self.member,
            standing: self.standing,
            aeo_type: self.aeo_type.map(|it| it.to_string()),
            role: self.role.map(|it| it.to_string()),
            mra: self.mra,
            ends_by: self.ends_by,
            ends_within_days: self.ends_within_days,
            asked: self.times.into(),
        };
        if self.sort.is_some() {
            let mut query = RegisterQuery::default();
            query.member = filter.member;
            query.standing = filter.standing;
            query.mra = filter.mra;
            query.aeo_type = filter.aeo_type;
            query.role = filter.role;
            query.effective = filter.asked.effective;
            query.known = filter.asked.known;
            query.ends_within_days = filter.ends_within_days;
            query.sort = self.sort;
            query.descending = self.descending;
            return print_register(client, query, limit, json.then(|| serde_json::json!({}))).await;
        }
        let mut authorizations = Received::empty_list();
        let mut cursor = None::<String>;
        let mut has_more = true;
        let mut as_of = None;
        while has_more && authorizations.len() < limit {
            let size =
                PAGE_SIZE.min(u32::try_from(limit - authorizations.len()).unwrap_or(PAGE_SIZE));
            let page = client
                .aeo_list_with_names(&filter, cursor.as_deref(), Some(size))
                .keep_json()
                .await?;
            let page =
                authorizations.append_page(page, "authorizations", |it| &mut it.authorizations);
            has_more = page.next.is_some();
            cursor = page.next;
            as_of = Some(page.as_of);
        }
        if json {
            let list = serde_json::json!({
                "authorizations": authorizations, "complete": !has_more, "as_of": as_of,
            });
            output::json(&list);
            return Ok(());
        }
        let own_member = client.status().await?.member;
        let newer_fields: Vec<additions::Authorization> = authorizations.decode()?;
        let is_withheld = |index: usize| {
            super::withholding::withheld_since_ms(&newer_fields[index], &own_member).is_some()
        };
        output::table(&authorization_table(authorizations.iter(), is_withheld));
        print_former_members(
            client,
            authorizations.iter().map(|it| &it.public.authorization.member).collect(),
        )
        .await?;
        let more_hint = if has_more { "; more are available: use --limit or --all" } else { "" };
        output::line(format_args!("{} authorizations{more_hint}", authorizations.len()));
        if let Some(as_of) = &as_of {
            print_as_known(as_of);
        }
        Ok(())
    }
}

/// Prints up to `limit` rows of the register, and the total number of matches. If `json` is `Some`,
/// adds the rows to that object and prints the object instead of a table.
pub(super) async fn print_register(
    client: &Client,
    mut query: RegisterQuery,
    limit: usize,
    json: Option<serde_json::Value>,
) -> anyhow::Result<()> {
    let mut authorizations = Received::empty_list();
    let last_page = loop {
        query.limit = Some(u32::try_from(
            limit.saturating_sub(authorizations.len()).clamp(1, REGISTER_PAGE_SIZE),
        )?);
        let request = || client.aeo_register(&query).keep_json();
        let page = OPERATOR_INDEX.when_complete(client, request, |it| it.indexing).await?;
        let page = authorizations.append_page(page, "authorizations", |it| &mut it.authorizations);
        if page.next.is_none() || authorizations.len() >= limit {
            break page;
        }
        query.cursor = page.next;
    };
    authorizations.value.truncate(limit);
    let total = last_page.total;
    let is_complete = authorizations.len() >= last_page.total;
    if last_page.indexing {
        output::notice(format_args!(
            "The node is still indexing names: names are missing, and do not affect the order"
        ));
    }
    if let Some(mut list) = json {
        list["authorizations"] = serde_json::to_value(&authorizations)?;
        list["total"] = total.into();
        list["complete"] = is_complete.into();
        list["as_of"] = serde_json::to_value(last_page.as_of)?;
        output::json(&list);
        return Ok(());
    }
    let mut table = Table::new([
        "NAME",
        "ISSUED BY",
        "AUTHORIZATION NO.",
        "STATUS",
        "SINCE (UTC)",
        "VALID UNTIL",
        "ELIGIBLE",
        "REASON",
    ]);
    for RegisterRow { authorization, decision, .. } in authorizations.iter().cloned() {
        let name = output::plain(authorization.name.as_deref().unwrap_or("-"));
        let since = output::status_since(&authorization.standing, authorization.since_ms);
        let until = authorization.valid_until.unwrap_or_else(|| "-".into());
        table.row([
            name,
            authorization.member,
            authorization.number,
            authorization.standing,
            since,
            until,
            yes_or_no(decision.eligible),
            decision.reason,
        ]);
    }
    output::table(&table);
    print_former_members(
        client,
        authorizations.iter().map(|it| &it.authorization.member).collect(),
    )
    .await?;
    let more_hint = if is_complete { "" } else { "; use --limit or --all for more" };
    output::line(format_args!("{} of {total} authorizations{more_hint}", authorizations.len()));
    print_as_known(&last_page.as_of);
    Ok(())
}

/// Reads the list of authorizations page by page. All pages describe the same point in time.
pub struct Pages<'a> {
    client: &'a Client,
    filter: ListFilter,
    cursor: Option<String>,
    has_ended: bool,
}

impl<'a> Pages<'a> {
    /// Starts at the first page.
    pub fn new(client: &'a Client, filter: ListFilter) -> Pages<'a> {
        Pages { client, filter, cursor: None, has_ended: false }
    }

    /// Whether there may be another page.
    pub fn has_more(&self) -> bool {
        !self.has_ended
    }

    /// Returns the next page of up to `limit` authorizations. Each is paired with the response
    /// fields that newer releases add.
    pub async fn next_page(
        &mut self,
        limit: u32,
    ) -> anyhow::Result<Vec<(StandingAuthorization, additions::Authorization)>> {
        let page = self.client.aeo_list(&self.filter, self.cursor.as_deref(), Some(limit));
        let response = page.keep_json().await?;
        let newer_fields: additions::Authorizations = response.decode()?;
        let page = response.value;
        self.has_ended = page.next.is_none();
        self.cursor = page.next;
        Ok(page.authorizations.into_iter().zip(newer_fields.authorizations).collect())
    }
}
