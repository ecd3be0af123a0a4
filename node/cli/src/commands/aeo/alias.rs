//! `aeo alias`: other identifiers of an operator.

use clap::{Args, Subcommand};
use precinto_client::{
    Client,
    types::{AliasRequest, RetireRequest, WrittenIdentifier},
};
use precinto_protocol::aeo::{AliasMode, Scheme};

use super::{
    args::{Operator, consistency},
    report,
};
use crate::{
    TRANSACTION_TIMEOUT,
    commands::network::print_as_of,
    named::EnumParser,
    output::{self, Table, received::Receive, short},
};

/// The subcommands of `aeo alias`.
#[derive(Debug, Subcommand)]
pub enum AliasCommand {
    /// Declare another identifier as an alias of an operator
    Declare {
        #[command(flatten)]
        #[allow(missing_docs, reason = "a doc comment here would become the command's help")]
        pair: OperatorAndAlias,
        /// Kind of alias. receiver: you translate a partner's identifier, for your own use only;
        /// sender: you translate your identifier into a partner's; adopted: you adopted an
        /// identifier from a partner; common: both members use the identifier
        #[arg(long, value_parser = EnumParser(AliasMode::ALL, AliasMode::name))]
        mode: AliasMode,
        /// Write the alias to the ledger in plaintext; use this if your law makes the identifier
        /// public
        #[arg(long)]
        publish: bool,
    },
    /// Retire an alias
    Retire {
        #[command(flatten)]
        #[allow(missing_docs, reason = "a doc comment here would become the command's help")]
        pair: OperatorAndAlias,
    },
    /// List the aliases of an operator, including retired aliases
    List {
        #[command(flatten)]
        #[allow(missing_docs, reason = "a doc comment here would become the command's help")]
        operator: Operator,
        /// Check with a quorum first, so that the result includes everything committed before the
        /// query
        #[arg(long)]
        linearizable: bool,
    },
}

/// An operator and one of its aliases.
#[derive(Debug, Args)]
pub struct OperatorAndAlias {
    #[command(flatten)]
    operator: Operator,
    /// Identifier scheme (register) of the alias
    #[arg(value_parser = EnumParser(Scheme::ALL, Scheme::name))]
    alias_scheme: Scheme,
    /// Alias: the operator's other identifier
    alias: String,
}

impl OperatorAndAlias {
    fn alias(&self) -> WrittenIdentifier {
        WrittenIdentifier { scheme: self.alias_scheme.to_string(), identifier: self.alias.clone() }
    }
}

/// Runs a subcommand of `aeo alias`.
pub async fn run(command: AliasCommand, client: &Client, json: bool) -> anyhow::Result<()> {
    let outcome = match command {
        AliasCommand::Declare { pair, mode, publish } => {
            let alias = pair.alias();
            let operator = pair.operator.to_request_identifier();
            let mode = mode.to_string();
            let request = AliasRequest { alias, operator, mode, publish };
            client.aeo_declare_alias(&request, Some(TRANSACTION_TIMEOUT)).keep_json().await?
        }
        AliasCommand::Retire { pair } => {
            let request = RetireRequest {
                alias: pair.alias(),
                operator: pair.operator.to_request_identifier(),
            };
            client.aeo_retire_alias(&request, Some(TRANSACTION_TIMEOUT)).keep_json().await?
        }
        AliasCommand::List { operator, linearizable } => {
            return list(client, &operator, linearizable, json).await;
        }
    };
    report(&outcome, json)
}

async fn list(
    client: &Client,
    operator: &Operator,
    linearizable: bool,
    json: bool,
) -> anyhow::Result<()> {
    let scheme = operator.scheme.name();
    let identifier = &operator.identifier;
    let response =
        client.aeo_aliases(scheme, identifier, consistency(linearizable)).keep_json().await?;
    if json {
        output::json(&response);
        return Ok(());
    }
    let mut table = Table::new(["MEMBER", "MODE", "ALIAS", "FROM (UTC)", "UNTIL (UTC)"]);
    for alias in &response.aliases {
        // Show the lookup tag (`alias.alias`) if the response lacks the identifier.
        let name = alias.identifier.as_ref().map_or_else(
            || short(&alias.alias).to_owned(),
            |identifier| format!("{} {}", identifier.scheme, identifier.value),
        );
        for period in &alias.periods {
            table.row([
                alias.member.clone(),
                alias.mode.clone(),
                name.clone(),
                output::time(period.from_ms),
                period.until_ms.map_or_else(|| "-".to_owned(), output::time),
            ]);
        }
    }
    output::table(&table);
    print_as_of(&response.as_of);
    Ok(())
}
