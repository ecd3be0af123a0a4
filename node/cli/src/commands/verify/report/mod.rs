//! The report of `precinto verify`, which an auditor keeps as a working paper. It says which files
//! were checked, by whom, when, against which network, and with which result.

mod page;
mod rows;

use std::{
    collections::BTreeMap,
    fs,
    io::Write,
    path::{Path, PathBuf},
    time::{SystemTime, UNIX_EPOCH},
};

use anyhow::{Context, ensure};
use precinto_protocol::hash::{Hash, sha256};
use precinto_server::genesis::read_genesis;
use serde::Serialize;

use self::rows::{AnswerClass, Outcome, Row};
use super::{Verify, VerifyContext, newest::NewestData};
use crate::{
    exit::{Failure, ProblemsFound},
    input,
    output::{
        self, Table, plain,
        progress::Progress,
        table_writer::{Destination, TableWriter},
    },
};

/// Maximum number of files and subdirectories in the verified directory.
const MAX_ENTRIES: usize = 100_000;

const NOT_PROVEN: &str = "\"Verified\" means that a file is genuine, not that its answer is yes. No member signs a question \
    or the entries of a list, and a link between an identifier and an authorization is the officer's claim where a note \
    says so. The files do not prove later changes, that the data recorded by members is true, or that this set of files is \
    complete.";

/// The formats of a report.
#[derive(Clone, Copy)]
enum Format {
    Html,
    Xlsx,
    Json,
}

impl Format {
    fn from_extension(file: &Path) -> Result<Format, Failure> {
        match file.extension().unwrap_or_default().to_ascii_lowercase().to_str() {
            Some("html" | "htm") => Ok(Format::Html),
            Some("xlsx") => Ok(Format::Xlsx),
            Some("json") => Ok(Format::Json),
            _ => {
                let message =
                    format!("the name {} does not state the report's format", file.display());
                Err(Failure::usage("bad-file", message, "end the name with .html, .xlsx or .json"))
            }
        }
    }
}

#[derive(Serialize)]
struct Report {
    format: &'static str,
    checked_by: Option<String>,
    /// Time of the check, by the verifier's clock.
    checked_ms: u64,
    program: String,
    directory: String,
    network: Option<String>,
    channel: String,
    /// The fingerprint of the trusted keys, as `precinto trust` prints it.
    fingerprint: String,
    trust_file_sha256: Option<String>,
    /// The value of `--members`.
    required_members: Option<usize>,
    /// The members' names, by id.
    members: BTreeMap<String, String>,
    counts: BTreeMap<Outcome, usize>,
    /// One row per file. The files that need attention come first.
    files: Vec<Row>,
    not_proven: &'static str,
}

/// Returns the files below a directory, without following links to directories.
fn list_files(root: &Path) -> anyhow::Result<Vec<PathBuf>> {
    let mut files = Vec::new();
    let mut directories = vec![root.to_owned()];
    let mut entry_count = 0;
    while let Some(directory) = directories.pop() {
        let context = || format!("cannot read {}", directory.display());
        for entry in fs::read_dir(&directory).with_context(context)? {
            let entry = entry.with_context(context)?;
            entry_count += 1;
            let message = || format!("{} has more than {MAX_ENTRIES} files", root.display());
            ensure!(
                entry_count <= MAX_ENTRIES,
                Failure::failed("too-large", message(), "verify its directories one at a time")
            );
            let is_directory = entry.file_type().with_context(context)?.is_dir();
            if is_directory { &mut directories } else { &mut files }.push(entry.path());
        }
    }
    Ok(files)
}

impl Verify {
    /// Verifies each file of a directory, or one file, and reports the results.
    pub(super) fn verify_all(
        &self,
        ctx: &VerifyContext<'_>,
        fingerprint: Hash,
        json: bool,
    ) -> anyhow::Result<()> {
        let refusal = "a directory or a report answers only the questions that the files store";
        let hint = "to ask another question, verify one file without --report";
        let has_no_query_options =
            self.refuse_query_options(refusal).is_ok() && self.witnesses.is_empty();
        ensure!(has_no_query_options, Failure::usage("invalid-argument", refusal, hint));
        let open_report = |file: &Path| {
            anyhow::Ok((Format::from_extension(file)?, Destination::open(Some(file), false)?))
        };
        let (root, mut paths) = match self.file.is_dir() {
            true => (&*self.file, list_files(&self.file)?),
            false => (Path::new(""), vec![self.file.clone()]),
        };
        self.file.metadata().with_context(|| format!("cannot read {}", self.file.display()))?;
        let excluded_paths = [Some(ctx.genesis), self.trust.as_deref(), self.report.as_deref()];
        let [genesis, trust, existing_report] = excluded_paths.map(|it| it?.canonicalize().ok());
        if let Some(file) = existing_report.as_deref().filter(|it| rows::looks_like_proof(it)) {
            let message = format!("the report would replace the proof {}", file.display());
            return Err(
                Failure::usage("bad-file", message, "choose another name for the report").into()
            );
        }
        let excluded_paths = [genesis, trust, existing_report];
        paths.retain(|path| {
            path.canonicalize().map_or(true, |it| !excluded_paths.contains(&Some(it)))
        });
        let report_output = self.report.as_deref().map(open_report).transpose()?;
        // Fail now if the lookup key cannot be read, instead of once for each file.
        ctx.key()?;
        paths.sort();

        let mut progress = Progress::new("Verifying files", Some(paths.len()), !json);
        let mut newest = NewestData::default();
        let verify_path = |path: &PathBuf| {
            progress.add(1);
            self.verify_to_row(path, path.strip_prefix(root).unwrap_or(path), &mut newest, ctx)
        };
        let mut rows: Vec<Row> = paths.iter().map(verify_path).collect();
        drop(progress);
        // A file is overtaken if newer data in any of the verified files changes its answer.
        rows.iter_mut().for_each(|it| it.mark_overtaken(&newest, ctx));
        rows.sort_by_key(|it| (it.result, !it.is_overtaken));
        let report = self.build_report(rows, ctx, fingerprint)?;
        if let Some((format, (destination, out))) = report_output {
            report.write(format, out)?;
            destination.publish()?;
        }
        if json {
            output::json(&report);
        } else {
            report.print(self.report.as_deref());
        }
        let all_verified_or_unrelated =
            report.files.iter().all(|it| it.result == Outcome::Verified || it.is_unrelated);
        if all_verified_or_unrelated && report.counts[&Outcome::Verified] > 0 {
            Ok(())
        } else {
            Err(ProblemsFound.into())
        }
    }

    fn build_report(
        &self,
        files: Vec<Row>,
        ctx: &VerifyContext<'_>,
        fingerprint: Hash,
    ) -> anyhow::Result<Report> {
        // A trust file has no names of members, so take them from the channel's genesis if it is
        // available.
        let genesis =
            read_genesis(ctx.genesis).ok().filter(|it| it.hash() == ctx.verifier.trust.channel);
        let digest = |file| anyhow::Ok(sha256(&[&input::read(file, usize::MAX)?]).to_hex());
        let count = |outcome| (outcome, files.iter().filter(|it| it.result == outcome).count());
        Ok(Report {
            format: "precinto/report/1",
            checked_by: self.by.as_deref().map(plain),
            checked_ms: SystemTime::now().duration_since(UNIX_EPOCH)?.as_millis().try_into()?,
            program: format!("precinto {}", env!("CARGO_PKG_VERSION")),
            directory: plain(&self.file.to_string_lossy()),
            network: genesis.as_ref().map(|it| plain(&it.name)),
            channel: ctx.trust_file.channel.clone(),
            fingerprint: fingerprint.to_hex(),
            trust_file_sha256: self.trust.as_deref().map(digest).transpose()?,
            required_members: ctx.trust_file.members,
            members: genesis
                .iter()
                .flat_map(|it| &it.members)
                .map(|it| (it.id.clone(), plain(&it.name)))
                .collect(),
            counts: Outcome::ALL.map(count).into(),
            files,
            not_proven: NOT_PROVEN,
        })
    }
}

impl Report {
    /// Counts the answers by class. Returns `None` if the files have only other results.
    fn answer_counts(&self) -> Option<String> {
        let mut counts = BTreeMap::<AnswerClass, usize>::new();
        for class in self.files.iter().flat_map(Row::answers) {
            *counts.entry(class).or_default() += 1;
        }
        let parts = counts.iter().map(|(class, count)| format!("{count} {}", class.label()));
        let has_answers = counts.keys().any(|it| *it != AnswerClass::Other);
        has_answers.then(|| Vec::from_iter(parts).join(", "))
    }

    fn headline(&self) -> String {
        let mut parts = vec![format!(
            "{} of {} files verified",
            self.counts[&Outcome::Verified],
            self.files.len()
        )];
        let unverified_counts =
            self.counts.iter().filter(|(it, count)| **it != Outcome::Verified && **count > 0);
        parts.extend(unverified_counts.map(|(it, count)| format!("{count} {}", it.label())));
        let overtaken = self.files.iter().filter(|it| it.is_overtaken).count();
        parts.extend((overtaken > 0).then(|| format!("{overtaken} overtaken by newer data")));
        parts.join("; ")
    }

    /// Returns each file that needs attention, with the reason.
    fn needing_attention(&self) -> impl Iterator<Item = (&Row, String)> {
        let reason = |row: &Row| match &row.reason {
            Some(reason) => Some(format!("{}: {reason}", row.result.label())),
            None => row.is_overtaken.then(|| row.conclusion.notes[0].clone()),
        };
        self.files.iter().filter_map(move |it| Some((it, reason(it)?)))
    }

    /// Returns the labels and values of the report's header.
    fn header_fields(&self) -> Vec<(&'static str, String)> {
        let required = self
            .required_members
            .map_or("more than half of the members".into(), |it| format!("{it} members"));
        let fields = [
            ("Checked by", self.checked_by.clone()),
            ("Checked at (UTC)", Some(output::time(self.checked_ms))),
            ("Files in", Some(self.directory.clone())),
            ("Program", Some(self.program.clone())),
            ("Network", self.network.clone()),
            ("Required signatures", Some(required)),
            ("Trust fingerprint", Some(self.fingerprint.clone())),
        ];
        fields.into_iter().filter_map(|(name, value)| Some((name, value?))).collect()
    }

    fn signers(&self, row: &Row) -> String {
        let name = |id: &String| self.members.get(id).unwrap_or(id).clone();
        row.conclusion.signers.iter().map(name).collect::<Vec<_>>().join("; ")
    }

    fn write(&self, format: Format, mut out: Box<dyn Write + Send>) -> anyhow::Result<()> {
        match format {
            Format::Html => out.write_all(page::page(self).into_string().as_bytes())?,
            Format::Json => out.write_all(&serde_json::to_vec_pretty(self)?)?,
            Format::Xlsx => {
                let headings = [
                    "File",
                    "Entry",
                    "Result",
                    "Reason",
                    "Kind",
                    "Subject",
                    "Question",
                    "Answer",
                    "Notes",
                    "Signed by",
                    "Height",
                    "Time (UTC)",
                    "SHA-256",
                ];
                let mut table =
                    TableWriter::new(out, true, headings.map(|it| (it, it == "Height")))?;
                for row in &self.files {
                    let conclusion = &row.conclusion;
                    let text = |cell: &Option<String>| cell.clone().unwrap_or_default();
                    table.row([
                        &*row.path,
                        "",
                        row.result_label(),
                        &text(&row.reason),
                        conclusion.kind_label(),
                        conclusion.about(),
                        &conclusion.question,
                        conclusion.headline(),
                        &row.notes().join(" "),
                        &self.signers(row),
                        &text(&conclusion.height.map(|height| height.to_string())),
                        &text(&conclusion.time_ms.map(output::time)),
                        &text(&row.sha256),
                    ])?;
                    for entry in conclusion.listed_entries() {
                        let result = entry.result_label();
                        let notes = entry.notes().join(" ");
                        let answer = entry.headline();
                        let cells = [
                            &*entry.entry,
                            result,
                            "",
                            "list entry",
                            &entry.subject,
                            &conclusion.question,
                            &answer,
                            &notes,
                        ];
                        table.row([&*row.path].into_iter().chain(cells))?;
                    }
                }
                let summary_rows = self
                    .answer_counts()
                    .map(|it| ("Answers", it))
                    .into_iter()
                    .chain([("Result", self.headline())])
                    .chain(self.header_fields())
                    .chain([("Limits", NOT_PROVEN.into())]);
                table.add_sheet("Check", summary_rows)?;
                table.finish()?;
            }
        }
        Ok(())
    }

    fn print(&self, report_file: Option<&Path>) {
        if let Some(counts) = self.answer_counts() {
            output::line(format_args!("Answers: {counts}"));
        }
        output::line(format_args!("{}", self.headline()));
        self.needing_attention()
            .for_each(|(it, reason)| output::line(format_args!("  {}: {reason}", it.path)));
        if let Some(file) = report_file {
            return output::notice(format_args!("Wrote the report to {}", file.display()));
        }
        let mut table = Table::new(["FILE", "KIND", "ANSWER", "SUBJECT"]);
        for Row { path, conclusion, .. } in
            self.files.iter().filter(|it| it.result == Outcome::Verified)
        {
            table.row([
                path.clone(),
                conclusion.kind_label().into(),
                conclusion.headline().into(),
                conclusion.about().into(),
            ]);
        }
        output::table(&table);
        output::notice(format_args!(
            "To get the questions, notes and signers too, add --report FILE.html"
        ));
    }
}
