//! Logging to standard error, as text or JSON. Every line includes the ids of the node and its
//! member.

use std::{fmt, str::FromStr};

use precinto_protocol::identity::{MemberId, NodeId};
use tracing::{Event, Subscriber};
use tracing_subscriber::{
    EnvFilter,
    fmt::{
        FmtContext, FormatEvent, FormatFields,
        format::{self, Json, JsonFields, Writer},
    },
    registry::LookupSpan,
};

use crate::terminal::Escaping;

/// Environment variable with a log filter that overrides the configured one.
const FILTER_VARIABLE: &str = "PRECINTO_LOG";

/// The default log filter of all commands except a running node.
const COMMAND_FILTER: &str = "warn";

/// Pairs of a parent module and a submodule that only groups other modules. The grouping module is
/// left out of log targets, so that moving a module between groups does not break a node
/// operator's filter.
const GROUPS: [(&str, &str); 5] = [
    ("precinto_server::node::", "health::"),
    ("precinto_server::node::", "ledger::"),
    ("precinto_server::node::", "services::"),
    ("precinto_api::", "access::"),
    ("precinto_api::", "http::"),
];

/// The format of log lines.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, clap::ValueEnum)]
pub enum LogFormat {
    /// Human-readable text.
    #[default]
    Text,
    /// One JSON object per line.
    Json,
}

impl FromStr for LogFormat {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<LogFormat, Self::Err> {
        match text {
            "text" => Ok(LogFormat::Text),
            "json" => Ok(LogFormat::Json),
            _ => Err("expected \"text\" or \"json\""),
        }
    }
}

/// A validated log filter: a level such as `info`, or directives for single modules.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LogLevel(String);

impl FromStr for LogLevel {
    type Err = tracing_subscriber::filter::ParseError;

    fn from_str(text: &str) -> Result<LogLevel, Self::Err> {
        EnvFilter::builder().parse(text).map(|_| LogLevel(text.to_owned()))
    }
}

/// The ids that are added to every log line.
#[derive(Debug, Clone)]
pub struct NodeLabels {
    /// The node's id.
    pub node: NodeId,
    /// The member that runs the node.
    pub member: MemberId,
}

/// Initializes logging for a running node.
pub fn init_for_node(labels: NodeLabels, format: LogFormat, level: &LogLevel) {
    let subscriber = tracing_subscriber::fmt()
        .with_writer(|| Escaping::new(std::io::stderr()))
        .with_env_filter(filter(&level.0))
        .with_ansi(false);
    match format {
        LogFormat::Text => {
            let line_format = format::format().with_ansi(false);
            subscriber.event_format(TextFormatter { line_format, labels }).init();
        }
        LogFormat::Json => {
            let line_format = format::format().json().with_span_list(false);
            subscriber
                .fmt_fields(JsonFields::new())
                .event_format(JsonFormatter { line_format, labels })
                .init();
        }
    }
}

/// Initializes logging for a short-lived command. The command prints its own output, so by default
/// only warnings and errors are logged.
pub fn init_for_command() {
    tracing_subscriber::fmt()
        .with_env_filter(filter(COMMAND_FILTER))
        .with_writer(|| Escaping::new(std::io::stderr()))
        .with_ansi(false)
        .init();
}

fn filter(default_filter: &str) -> EnvFilter {
    let env_filter = std::env::var(FILTER_VARIABLE)
        .ok()
        .and_then(|it| EnvFilter::try_new(with_groups(&it)).ok());
    env_filter.unwrap_or_else(|| EnvFilter::new(with_groups(default_filter)))
}

/// Makes a filter match the real module paths. For example, a directive for `node::raft` is
/// repeated for `node::ledger::raft`, and for the other [`GROUPS`] under `node`.
fn with_groups(filter: &str) -> String {
    let mut directives = vec![filter.to_owned()];
    for (parent, group) in GROUPS {
        let modules = filter.split(',').filter_map(|it| it.trim().strip_prefix(parent));
        directives.extend(modules.map(|rest| format!("{parent}{group}{rest}")));
    }
    directives.join(",")
}

/// Removes the grouping module (see [`GROUPS`]) from the target in a formatted log line.
fn without_group(line: String, module: &str) -> String {
    let target = GROUPS.iter().find_map(|(parent, group)| {
        Some(format!("{parent}{}", module.strip_prefix(parent)?.strip_prefix(group)?))
    });
    match target {
        Some(target) => line.replacen(module, &target, 1),
        None => line,
    }
}

struct TextFormatter {
    line_format: format::Format,
    labels: NodeLabels,
}

impl<S, N> FormatEvent<S, N> for TextFormatter
where
    S: Subscriber + for<'a> LookupSpan<'a>,
    N: for<'w> FormatFields<'w> + 'static,
{
    fn format_event(
        &self,
        context: &FmtContext<'_, S, N>,
        mut writer: Writer<'_>,
        event: &Event<'_>,
    ) -> fmt::Result {
        let mut line = String::new();
        self.line_format.format_event(context, Writer::new(&mut line), event)?;
        let line = without_group(line, event.metadata().target());
        let NodeLabels { node, member } = &self.labels;
        writeln!(writer, "{} {{node={node} member={member}}}", line.trim_end())
    }
}

struct JsonFormatter {
    line_format: format::Format<Json>,
    labels: NodeLabels,
}

impl<S, N> FormatEvent<S, N> for JsonFormatter
where
    S: Subscriber + for<'a> LookupSpan<'a>,
    N: for<'w> FormatFields<'w> + 'static,
{
    fn format_event(
        &self,
        context: &FmtContext<'_, S, N>,
        mut writer: Writer<'_>,
        event: &Event<'_>,
    ) -> fmt::Result {
        let mut line = String::new();
        self.line_format.format_event(context, Writer::new(&mut line), event)?;
        let line = without_group(line, event.metadata().target());
        let NodeLabels { node, member } = &self.labels;
        // A member's id is lower-case letters, digits and hyphens: nothing to escape.
        let rest = line.strip_prefix('{').ok_or(fmt::Error)?;
        write!(writer, "{{\"node\":{node},\"member\":\"{member}\",{rest}")
    }
}

#[cfg(test)]
mod tests {
    use std::io::{Read, Seek};

    use super::*;

    #[test]
    fn filters_and_lines_name_a_module_without_its_directory() {
        let mut file = tempfile::tempfile().unwrap();
        let labels = NodeLabels { node: 1, member: "uy-dna".into() };
        let subscriber = tracing_subscriber::fmt()
            .with_writer(file.try_clone().unwrap())
            .with_env_filter(with_groups("warn,precinto_server::node::raft=debug"))
            .with_ansi(false)
            .event_format(TextFormatter { line_format: format::format().with_ansi(false), labels });
        tracing::subscriber::with_default(subscriber.finish(), || {
            tracing::debug!(target: "precinto_server::node::ledger::raft", "shown");
            tracing::debug!(target: "precinto_server::node::ledger::apply", "hidden");
        });
        let mut text = String::new();
        file.rewind().unwrap();
        file.read_to_string(&mut text).unwrap();
        assert!(text.contains(" precinto_server::node::raft: shown"), "{text}");
        assert_eq!(text.lines().count(), 1, "{text}");
    }
}
