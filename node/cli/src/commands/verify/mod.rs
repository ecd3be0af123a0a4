//! `precinto verify`: checks a proof or evidence of misconduct offline, without trusting any single
//! node.

mod aliases;
mod benefit;
mod bundle;
mod call;
mod claims;
mod contract_state;
pub mod current;
mod description;
mod documents;
mod exported;
pub(crate) mod list;
mod listed;
mod lookup;
mod misconduct;
mod newest;
mod note;
mod question;
mod receipts;
mod record;
mod report;
mod shown;
mod signers;
mod subject;
mod summary;
mod tables;
#[cfg(test)]
mod tests;
mod trace;
mod trust;

use std::{
    cell::OnceCell,
    path::{Path, PathBuf},
};

use anyhow::Context;
use clap::Args;
use precinto_protocol::{
    aeo::{self, AsOf, PublicIdentifier, Scheme},
    checkpoint::VerifierKey,
    evidence::Evidence,
    hash::Hash,
    proof::{
        ProofBundle, ProofError, Proven, Verifier,
        list::{ListProof, MAX_LIST_BYTES},
        question::{Named, ProofFile},
        trace::Trace,
    },
    receipt::SealedStatement,
    registry::FIRST_ROOT_SIGNER,
};
use serde::Serialize;
use zeroize::Zeroizing;

use self::{
    benefit::BenefitArgs, description::Description, note::NoteFile, question::AnsweredQuestion,
    signers::SignerReplacement, subject::Subject, trust::TrustFile,
};
use super::document::file::digest;
use crate::{
    exit::{ConditionNotMet, Failure},
    input,
    output::{self, qr},
    target::TargetArgs,
};
use precinto_server::{genesis::read_genesis, keyfile};

/// Arguments of `precinto verify`: the file to verify, and the keys to trust.
#[derive(Debug, Args)]
pub struct Verify {
    /// File to verify: a proof or evidence (a `.precinto` file, or the text of a QR code), a file
    /// from `record export`, the receipts from `tx receipt`, an audit summary, a signed note or a
    /// tlog-proof; - for standard input. Or a directory of such files
    file: PathBuf,
    /// Write a report with the result for each file: FILE.html, FILE.xlsx or FILE.json. The exit
    /// code is 1 if a proof is refused, belongs to another network or cannot be checked
    #[arg(long, value_name = "FILE")]
    report: Option<PathBuf>,
    /// Name of the person who checks the files, for the report
    #[arg(long, value_name = "NAME", requires = "report")]
    by: Option<String>,
    /// Genesis file of the channel; default: the genesis in the network directory
    #[arg(long, value_name = "FILE")]
    genesis: Option<PathBuf>,
    /// Trust file to use instead of a genesis; see `precinto trust` and --remember. It must agree
    /// with --genesis
    #[arg(long, value_name = "FILE")]
    trust: Option<PathBuf>,
    /// Number of members that must have signed the proof and every earlier change of signers;
    /// default: more than half of the members
    #[arg(long, value_name = "NUMBER")]
    members: Option<usize>,
    /// Verifier key (NAME+ID+BASE64) of a witness that must have cosigned the note or tlog-proof;
    /// can be repeated
    #[arg(long = "witness", value_name = "KEY", value_parser = note::witness_key)]
    witnesses: Vec<VerifierKey>,
    /// Operator that the proof must be about; needs the channel's lookup key, unless the proof
    /// shows that identifier
    #[arg(long, num_args = 2, value_names = ["SCHEME", "IDENTIFIER"])]
    operator: Option<Vec<String>>,
    /// File with the channel's lookup key, which confirms identifiers; default: the key of the
    /// proof's channel, beside the genesis or in the network directory
    #[arg(long, value_name = "FILE")]
    lookup_key: Option<PathBuf>,
    /// File that the proof must be about, or its SHA-256: a document, or an image or photo that the
    /// record lists
    #[arg(long, value_name = "FILE|SHA256", conflicts_with = "operator")]
    document: Option<PathBuf>,
    /// Show the status of authorizations or documents at this effective time: a date (end of that
    /// day) or a time; default: the time of the stored question, or else of the proof
    #[arg(long, value_name = "TIME")]
    effective: Option<String>,
    /// Use only data recorded up to this time: a date (end of that day) or a time; default: as in
    /// the stored question, or else all data in the proof
    #[arg(long, value_name = "TIME")]
    known: Option<String>,
    #[command(flatten)]
    benefit: BenefitArgs,
    /// Write a trust file that pins this proof. Later verifications with that file refuse anything
    /// that contradicts this proof or is older than it
    #[arg(long, value_name = "FILE")]
    remember: Option<PathBuf>,
    /// Exit with code 5 unless the answer is yes; docs/using/PROOFS.md defines that for each kind
    /// of file
    #[arg(long)]
    check: bool,
}

/// The JSON output for a verified proof.
#[serde_with::skip_serializing_none]
#[derive(Serialize)]
struct Report<'a, T> {
    channel: String,
    signed_by: Vec<SignedBy<'a>>,
    height: u64,
    time_ms: u64,
    log_size: u64,
    log_root: String,
    epoch: u64,
    signer_set: u64,
    signers_replaced: Option<SignerReplacement>,
    effective_ms: u64,
    known_ms: u64,
    /// Lookup tag of `--operator`, or SHA-256 of `--document`. Only claims about this subject
    /// answer the query.
    about: Option<&'a str>,
    /// The answer to the question that the file stores.
    #[serde(rename = "answer")]
    stored: Option<&'a AnsweredQuestion>,
    /// The answer to the user's question, if command-line options changed the stored question.
    #[serde(rename = "answer_to_options")]
    asked: Option<&'a AnsweredQuestion>,
    proves: &'a [T],
}

#[derive(Serialize)]
struct SignedBy<'a> {
    member: &'a str,
    node: u64,
    time_s: u64,
}

/// The trust settings and keys that are used for all files of one run.
struct VerifyContext<'a> {
    trust_file: &'a TrustFile,
    verifier: Verifier,
    genesis: &'a Path,
    target: &'a TargetArgs,
    lookup_key_file: Option<PathBuf>,
    /// The lookup key, once it has been read from `lookup_key_file`.
    key: OnceCell<Zeroizing<[u8; 32]>>,
}

impl VerifyContext<'_> {
    /// Returns the channel's lookup key, if the user has it. The key is read on first use, because
    /// most kinds of file do not need it.
    fn key(&self) -> anyhow::Result<Option<&[u8; 32]>> {
        if let (Some(file), None) = (&self.lookup_key_file, self.key.get()) {
            let key = keyfile::read(file).context("cannot read the channel's lookup key")?;
            self.key.get_or_init(|| key);
        }
        Ok(self.key.get().map(|it| &**it))
    }
}

impl Verify {
    /// Verifies the file or directory, and prints the result.
    pub fn run(self, target: &TargetArgs, json: bool) -> anyhow::Result<()> {
        let genesis = self.genesis.clone().unwrap_or_else(|| target.genesis_and_keys().0);
        let mut trusted = match &self.trust {
            Some(file) => trust::read(file, &genesis, self.genesis.is_some())?,
            None if self.genesis.is_none() && matches!(genesis.try_exists(), Ok(false)) => {
                return Err(trust::missing(&genesis).into());
            }
            None => TrustFile::from(&read_genesis(&genesis)?),
        };
        let fingerprint = trust::parse(&trusted)?.fingerprint(&trusted.contracts);
        trusted.members = self.members.or(trusted.members);
        let ctx = self.build_context(&trusted, &genesis, target)?;
        if self.report.is_some() || self.file.is_dir() {
            return self.verify_all(&ctx, fingerprint, json);
        }
        let file = read(&self.file)?;
        let has_identifiers = ListProof::has_label(&file)
            || ProofFile::decode(&file).is_ok_and(|it| it.question.is_some());
        if self.lookup_key.is_some() && self.operator.is_none() && !has_identifiers {
            let message = "--lookup-key requires --operator, unless the file is the proof of a list or stores its question";
            return Err(Failure::usage(
                "invalid-argument",
                message,
                "add --operator, or leave out --lookup-key",
            )
            .into());
        }
        let mut description = self.verify_file(&file, &ctx)?;
        if !description.conclusion.entries.is_empty() {
            description
                .warnings
                .extend(newest::cut_off_warning(std::mem::take(&mut description.parts), &ctx));
        }
        description.print(json);
        self.conclude(&mut description, &trusted)
    }

    /// Fails for an altered record, then applies `--remember` and `--check`.
    fn conclude(&self, description: &mut Description, trusted: &TrustFile) -> anyhow::Result<()> {
        description.altered_record_error.take().map_or(Ok(()), Err)?;
        if let Some((file, pin)) = self.remember.as_ref().zip(description.pin) {
            trust::write_with_pin(trusted, &pin, file)?;
        }
        if self.check && !description.passes_check { Err(ConditionNotMet.into()) } else { Ok(()) }
    }

    fn build_context<'a>(
        &self,
        trusted: &'a TrustFile,
        genesis: &'a Path,
        target: &'a TargetArgs,
    ) -> anyhow::Result<VerifyContext<'a>> {
        let verifier = trust::parse(trusted)?;
        // Ignore an unreadable key file, unless the user specified it.
        let default_key_file = || {
            self.find_local_lookup_key(target, verifier.trust.channel)
                .filter(|it| keyfile::read(it).is_ok())
        };
        // With --operator, ignore --lookup-key here. The method `subject` reads that key instead,
        // to compute the operator's lookup tag, and remembers the key's file. If the proof lacks
        // the tag, the error can then say that the key might belong to another channel.
        let lookup_key_file =
            self.lookup_key.clone().filter(|_| self.operator.is_none()).or_else(default_key_file);
        Ok(VerifyContext {
            trust_file: trusted,
            verifier,
            genesis,
            target,
            lookup_key_file,
            key: OnceCell::new(),
        })
    }

    /// Verifies one file of any kind.
    fn verify_file(&self, file: &[u8], ctx: &VerifyContext<'_>) -> anyhow::Result<Description> {
        if let Some(note) = NoteFile::read(file)? {
            self.refuse_query_options("a signed note proves only the state of the log")?;
            return Ok(note.verify(&ctx.verifier, &self.witnesses)?);
        }
        if !self.witnesses.is_empty() {
            let message = "only signed notes and tlog-proofs have cosignatures of witnesses";
            let hint = "leave out --witness, or request /tlog/checkpoint from a node";
            return Err(Failure::failed("no-proof", message, hint).into());
        }
        if ListProof::has_label(file) {
            return self.verify_list(file, ctx);
        }
        if summary::is_summary(file) {
            self.refuse_query_options("an audit summary states only the result of that audit")?;
            return Ok(summary::verify(file, ctx)?);
        }
        if let Some((exported, bundle)) = exported::read(file)? {
            return self.verify_bundle(&bundle.into(), Some(&exported), ctx);
        }
        if let Ok(receipts) = SealedStatement::decode(file) {
            self.refuse_query_options("receipts prove only that a transaction was committed")?;
            return Ok(receipts::verify(&receipts, &ctx.verifier)?);
        }
        match Trace::decode(file) {
            Err(ProofError::UnknownFormat) => {}
            trace => {
                return self.verify_trace(&trace.map_err(|error| refusal_failure(&error))?, ctx);
            }
        }
        match Evidence::decode(file) {
            Err(ProofError::UnknownFormat) => {}
            _ if self.check || self.operator.is_some() || self.document.is_some() => {
                let message = "the file is evidence against a node, and proves nothing else";
                return Err(Failure::failed(
                    "no-proof",
                    message,
                    "specify a proof file, or leave out --check, --operator and --document",
                )
                .into());
            }
            evidence => {
                self.benefit.ensure_unspecified()?;
                return misconduct::verify_evidence(evidence, ctx);
            }
        }
        match ProofFile::decode(file) {
            Err(ProofError::UnknownFormat) => Err(unknown_format_failure(file).into()),
            decoded => {
                self.verify_bundle(&decoded.map_err(|error| refusal_failure(&error))?, None, ctx)
            }
        }
    }

    /// Fails with `message` if the user specified an option that applies only to proof bundles.
    fn refuse_query_options(&self, message: &str) -> Result<(), Failure> {
        let has_query_options = self.operator.is_some() || self.document.is_some() || self.check;
        if has_query_options
            || self.effective.is_some()
            || self.known.is_some()
            || self.remember.is_some()
        {
            let hint =
                "leave out --operator, --document, --check, --effective, --known and --remember";
            return Err(Failure::failed("no-proof", message, hint));
        }
        self.benefit.ensure_unspecified()
    }

    /// Verifies the proof of `precinto model trace`.
    fn verify_trace(&self, trace: &Trace, ctx: &VerifyContext<'_>) -> anyhow::Result<Description> {
        let has_query_options = self.operator.is_some() || self.document.is_some();
        if has_query_options || self.effective.is_some() || self.known.is_some() {
            let message = "the file is a proof about a model's training set";
            let hint = "leave out --operator, --document, --effective and --known";
            return Err(Failure::failed("no-proof", message, hint).into());
        }
        self.benefit.ensure_unspecified()?;
        let (traced, proven) = trace::verify(trace, &ctx.verifier, ctx.trust_file)?;
        let as_of = self.as_of(trace.model.head.block.time_ms, None)?;
        let mut description = signers::describe_proven(
            traced.conclusion(trace),
            &ctx.verifier,
            &trace.model,
            &proven,
        );
        description.json = serde_json::to_value(report(
            &ctx.verifier,
            (&trace.model, &proven),
            as_of,
            &[&traced],
        ))?;
        description.not_proven_text =
            "that the trainer used only the records in the model's manifest";
        description.passes_check = traced.included;
        description.print_details = Some(Box::new(move || traced.print()));
        Ok(description)
    }

    /// Returns the subject that `--operator` or `--document` specifies, if any. Without a lookup
    /// key, `find_tag_in_file` searches the proof for the identifier's tag.
    fn subject(
        &self,
        target: &TargetArgs,
        channel: Hash,
        find_tag_in_file: impl Fn(&PublicIdentifier) -> Option<Hash>,
    ) -> anyhow::Result<Option<Subject>> {
        if let Some(file) = &self.document {
            let digest = digest(file)?.to_hex();
            let file = file.display().to_string();
            return Ok(Some(Subject::Document { digest, file }));
        }
        let Some([scheme, identifier]) = self.operator.as_deref() else { return Ok(None) };
        let invalid_operator = |message: String| {
            Failure::usage(
                "invalid-operator",
                message,
                "specify a scheme and an identifier, as for `aeo show`",
            )
        };
        let scheme: Scheme =
            scheme.parse().map_err(|error| invalid_operator(format!("{error}")))?;
        let identifier = scheme
            .normalize_lenient(identifier)
            .map_err(|error| invalid_operator(error.to_string()))?;
        let default_key_file = self.find_local_lookup_key(target, channel);
        let file = self.lookup_key.clone().or_else(|| default_key_file.clone());
        let file = file.unwrap_or_else(|| target.genesis_and_keys().1.join("lookup.key"));
        let public_identifier =
            PublicIdentifier { scheme: scheme.name().into(), value: identifier.clone() };
        let tag = match keyfile::read(&file) {
            Ok(key) => aeo::lookup_tag(&key, scheme, &identifier),
            Err(error) => find_tag_in_file(&public_identifier).filter(|_| self.lookup_key.is_none()).ok_or(error).context(
                "the proof does not show this identifier, and the channel's lookup key cannot be read; specify its file with --lookup-key",
            )?,
        };
        let unconfirmed_key = Some(file).filter(|file| Some(file) != default_key_file.as_ref());
        let head_office = aeo::establishment::head_office(scheme, &identifier);
        Ok(Some(Subject::Operator {
            tag: tag.to_hex(),
            named: Box::new(Named::new(tag, public_identifier)),
            name: format!("{scheme} {identifier}"),
            unconfirmed_key,
            head_office,
        }))
    }

    /// Finds the lookup key of `channel` beside the genesis, or in the network directory.
    fn find_local_lookup_key(&self, target: &TargetArgs, channel: Hash) -> Option<PathBuf> {
        let genesis_dir = self.genesis.as_deref().and_then(Path::parent);
        genesis_dir
            .into_iter()
            .chain([&*target.dir])
            .find_map(|dir| lookup::find_key_file(channel, dir))
    }

    /// Returns the query's effective time and recorded time; data recorded later is ignored.
    /// Each defaults to the value in the `stored` question, or else to the time of the proof.
    fn as_of(&self, proof_time_ms: u64, stored: Option<AsOf>) -> anyhow::Result<AsOf> {
        let parse_time = |text: &Option<String>| {
            let parsed = text.as_deref().map(precinto_api::read_time).transpose();
            parsed.map_err(|error| {
                Failure::usage(
                    "invalid-time",
                    error,
                    "specify a date or a time, such as 2026-11-22T10:00:00Z",
                )
            })
        };
        let effective_ms = parse_time(&self.effective)?;
        let known_ms = parse_time(&self.known)?;
        if let Some(known_ms) = known_ms.filter(|known_ms| *known_ms > proof_time_ms) {
            let known_time = output::time(known_ms);
            let proof_time = output::time(proof_time_ms);
            let message = format!(
                "the proof ends at {proof_time} UTC: it does not cover data recorded up to {known_time}"
            );
            return Err(Failure::failed(
                "after-the-proof",
                message,
                "request a new proof from a node",
            )
            .into());
        }
        let stored =
            stored.unwrap_or(AsOf { effective_ms: proof_time_ms, recorded_ms: proof_time_ms });
        // If the default effective time equals the default recorded time, `--known` sets both
        // times, unless `--effective` is specified.
        let implied_effective = known_ms.filter(|_| stored.effective_ms == stored.recorded_ms);
        Ok(AsOf {
            effective_ms: effective_ms.or(implied_effective).unwrap_or(stored.effective_ms),
            recorded_ms: known_ms.unwrap_or(stored.recorded_ms),
        })
    }
}

/// Reads a file to verify, and decodes it if it is the text of QR codes. An oversized file is
/// truncated to one byte over the limit, so that decoding refuses it.
fn read(file: &Path) -> anyhow::Result<Vec<u8>> {
    let mut bytes = input::read(file, MAX_LIST_BYTES + 1)?;
    if !ListProof::has_label(&bytes) {
        bytes.truncate(exported::MAX_BYTES + 1);
    }
    Ok(qr::decode_if_scanned(bytes)?)
}

/// Builds the failure for a file of unknown format. If the file has a label such as
/// `precinto/NAME/2`, a later release may have written it. The failure then says that the format is
/// unsupported, and does not suggest forgery.
fn unknown_format_failure(file: &[u8]) -> Failure {
    let mut decoder = minicbor::Decoder::new(file);
    let label = decoder.array().and_then(|_| decoder.str()).ok();
    let is_label = |text: &&str| {
        text.starts_with("precinto/")
            && text.rsplit('/').next().is_some_and(|it| it.parse::<u8>().is_ok())
    };
    match label.filter(is_label) {
        Some(label) => later_format_failure(label),
        None => refusal_failure(&ProofError::UnknownFormat),
    }
}

fn later_format_failure(label: &str) -> Failure {
    let message = format!("NOT CHECKED: this release does not support the format {label:?}");
    Failure::failed(
        "proof-refused",
        message,
        "verify the file with a later release; until then, do not rely on it",
    )
}

fn refusal_failure(error: &ProofError) -> Failure {
    let hint = match error {
        ProofError::TooFewMembers { .. } => {
            "request a new proof when more members are connected, or require fewer members (--members)"
        }
        ProofError::WeakSeal { .. } => {
            "a new proof cannot add signatures to that seal: require fewer members (--members)"
        }
        ProofError::WrongChannel(_) => "specify the genesis of the channel that the proof is about",
        ProofError::BehindPin => {
            "retired keys could forge an older file, so link it to the pin: precinto trust --output TRUST_FILE --link FILE. \
             If a new proof is also refused, keep it and the pinned proof: one of the two is false"
        }
        _ => "do not rely on this file: request a new proof from the same node or another node",
    };
    let reason = match *error {
        ProofError::UnknownSigner(id) if id >= FIRST_ROOT_SIGNER => {
            "a signature is by a root key that is not in the signer set".into()
        }
        ProofError::BadSignature(id) if id >= FIRST_ROOT_SIGNER => {
            "the signature of a member's root key is invalid".into()
        }
        _ => error.to_string(),
    };
    Failure::failed("proof-refused", format!("PROVES NOTHING: {reason}"), hint)
        .with_cause(error.clone())
}

fn signed_by<'a>(
    bundle: &'a ProofBundle,
    proven: &'a Proven,
) -> impl Iterator<Item = SignedBy<'a>> {
    bundle.head.cosignatures.iter().filter_map(|cosignature| {
        let member = &proven.signers.signer(cosignature.node)?.member;
        Some(SignedBy { member, node: cosignature.node, time_s: cosignature.time_s })
    })
}

fn report<'a, T>(
    verifier: &Verifier,
    (bundle, proven): (&'a ProofBundle, &'a Proven),
    as_of: AsOf,
    shown: &'a [T],
) -> Report<'a, T> {
    let block = &bundle.head.block;
    Report {
        channel: proven.checkpoint.genesis.to_hex(),
        signed_by: signed_by(bundle, proven).collect(),
        height: block.height,
        time_ms: block.time_ms,
        log_size: proven.checkpoint.size,
        log_root: proven.checkpoint.root.to_hex(),
        epoch: proven.checkpoint.epoch,
        signer_set: proven.signers.version,
        signers_replaced: SignerReplacement::find(verifier, &proven.signers),
        effective_ms: as_of.effective_ms,
        known_ms: as_of.recorded_ms,
        about: None,
        stored: None,
        asked: None,
        proves: shown,
    }
}
