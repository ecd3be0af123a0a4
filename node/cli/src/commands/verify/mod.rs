//! `precinto verify`: what a proof proves, or whom evidence convicts, without a network and without believing
//! any single node.

mod aliases;
mod benefit;
mod convicted;
pub mod current;
mod documents;
mod exported;
pub(crate) mod list;
mod lookup;
mod note;
mod receipts;
mod record;
mod shown;
mod signers;
mod subject;
mod tables;
#[cfg(test)]
mod tests;
mod trace;
mod trust;

use std::path::{Path, PathBuf};

use anyhow::Context;
use clap::Args;
use precinto_protocol::{
    aeo::{self, AsOf, Scheme, Standing, proven::ProvenOperators},
    checkpoint::VerifierKey,
    evidence::Evidence,
    hash::Hash,
    proof::{
        ProofBundle, ProofError, Proven, Removals,
        list::{ListProof, MAX_LIST_BYTES},
        trace::Trace,
    },
    receipt::SealedStatement,
    registry::FIRST_ROOT_SIGNER,
};
use serde::Serialize;

use self::{
    benefit::BenefitArgs,
    note::NoteFile,
    shown::Shown,
    signers::{Replaced, refused_by_chain},
    subject::Subject,
    trust::TrustFile,
};
use super::{document::file::digest, record::export::ExportedRecord};
use crate::{
    exit::{Failure, Negative},
    input,
    output::{self, qr},
    target::TargetArgs,
};
use precinto_server::keyfile;

/// What is to be verified, and what is believed.
#[derive(Debug, Args)]
pub struct Verify {
    /// File to verify: a proof or evidence (a `.precinto` file, or the text of a QR code), a file from `record export`,
    /// the receipts from `tx receipt`, a signed note or a tlog-proof; - for standard input
    file: PathBuf,
    /// Genesis file of the channel; default: the genesis in the network directory
    #[arg(long, value_name = "FILE")]
    genesis: Option<PathBuf>,
    /// Trust file to use instead of a genesis; see `precinto trust` and --remember
    #[arg(long, value_name = "FILE", conflicts_with = "genesis")]
    trust: Option<PathBuf>,
    /// Number of members that must have signed the proof and every earlier change of signers; default: more than half
    /// of the members
    #[arg(long, value_name = "NUMBER")]
    members: Option<usize>,
    /// Verifier key (NAME+ID+BASE64) of a witness that must have cosigned the note or tlog-proof; can be repeated
    #[arg(long = "witness", value_name = "KEY", value_parser = note::witness_key)]
    witnesses: Vec<VerifierKey>,
    /// Operator that the proof must be about; needs the channel's lookup key
    #[arg(long, num_args = 2, value_names = ["SCHEME", "IDENTIFIER"])]
    operator: Option<Vec<String>>,
    /// File with the channel's lookup key, for --operator or the proof of a list; default: the key of the proof's
    /// channel, beside the genesis or in the network directory
    #[arg(long, value_name = "FILE")]
    lookup_key: Option<PathBuf>,
    /// Document that the proof must be about: the document's file or its SHA-256
    #[arg(long, value_name = "FILE|SHA256", conflicts_with = "operator")]
    document: Option<PathBuf>,
    /// Show the status of authorizations or documents at this effective time: a date (end of that day) or a time;
    /// default: the time of the proof
    #[arg(long, value_name = "TIME")]
    effective: Option<String>,
    /// Use only data recorded up to this time: a date (end of that day) or a time; default: all data in the proof
    #[arg(long, value_name = "TIME")]
    known: Option<String>,
    #[command(flatten)]
    benefit: BenefitArgs,
    /// Write a trust file; later verifications with that file refuse anything that contradicts this proof or is older
    #[arg(long, value_name = "FILE")]
    remember: Option<PathBuf>,
    /// Exit with code 5 unless an authorization, or the document, is in force. If you name an operator, only that
    /// operator's own authorizations count, not those of operators reached through an alias. For a proof from `model
    /// trace`, exit with code 5 unless the record is in the training set. For an exported record, exit with code 5
    /// unless the record is the newest version and is not withdrawn. For a proof with an arrangement, exit with code 5
    /// unless the operator is eligible at some party; aliases count as in `aeo benefit`. For the proof of a list, exit with
    /// code 5 unless every row is proven and eligible, whether or not its entry is tied to the authorization
    #[arg(long)]
    check: bool,
}

/// What was found, for machines.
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
    #[serde(skip_serializing_if = "Option::is_none")]
    signers_replaced: Option<Replaced>,
    effective_ms: u64,
    known_ms: u64,
    /// Lookup tag of the operator, or SHA-256 of the document, that was asked about: what else is proven is no answer.
    #[serde(skip_serializing_if = "Option::is_none")]
    about: Option<&'a str>,
    proves: &'a [T],
}

#[derive(Serialize)]
struct SignedBy<'a> {
    member: &'a str,
    node: u64,
    time_s: u64,
}

impl Verify {
    /// Verifies the file and says what it proves.
    pub fn run(self, target: &TargetArgs, json: bool) -> anyhow::Result<()> {
        let genesis = self.genesis.clone().unwrap_or_else(|| target.genesis_and_keys().0);
        let mut trusted = trust::read(self.trust.as_deref(), &genesis)?;
        trusted.members = self.members.or(trusted.members);
        let file = read(&self.file)?;
        let is_list = ListProof::has_label(&file);
        if self.lookup_key.is_some() && self.operator.is_none() && !is_list {
            let message =
                "--lookup-key requires --operator, unless the file is the proof of a list";
            return Err(Failure::usage(
                "invalid-argument",
                message,
                "add --operator, or leave out --lookup-key",
            )
            .into());
        }
        if let Some(note) = NoteFile::read(&file)? {
            self.refuse_questions("a signed note proves only the state of the log")?;
            return Ok(note.verify(&trust::parse(&trusted)?, &self.witnesses, json)?);
        }
        if !self.witnesses.is_empty() {
            let message = "only signed notes and tlog-proofs have cosignatures of witnesses";
            let hint = "leave out --witness, or request /tlog/checkpoint from a node";
            return Err(Failure::failed("no-proof", message, hint).into());
        }
        if is_list {
            return self.list(&file, (&trusted, target), json);
        }
        if let Some((exported, bundle)) = exported::read(&file)? {
            return self.bundle(&bundle, Some(&exported), (&trusted, target), json);
        }
        if let Ok(receipts) = SealedStatement::decode(&file) {
            self.refuse_questions("receipts prove only that a transaction was committed")?;
            return Ok(receipts::verify(&receipts, &trust::parse(&trusted)?, json)?);
        }
        match Trace::decode(&file) {
            Err(ProofError::UnknownFormat) => {}
            trace => return self.trace(&trace.map_err(|error| refused(&error))?, trusted, json),
        }
        match Evidence::decode(&file) {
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
                self.benefit.refuse()?;
                return convicted::show(evidence, &trusted, &genesis, json);
            }
        }
        let bundle = ProofBundle::decode(&file).map_err(|error| refused(&error))?;
        self.bundle(&bundle, None, (&trusted, target), json)
    }

    /// Fails with `message` if an option needs a proof bundle.
    fn refuse_questions(&self, message: &str) -> Result<(), Failure> {
        let about_more = self.operator.is_some() || self.document.is_some() || self.check;
        if about_more || self.effective.is_some() || self.known.is_some() || self.remember.is_some()
        {
            let hint =
                "leave out --operator, --document, --check, --effective, --known and --remember";
            return Err(Failure::failed("no-proof", message, hint));
        }
        self.benefit.refuse()
    }

    /// Verifies a proof bundle, and the exported record that it belongs to.
    fn bundle(
        &self,
        bundle: &ProofBundle,
        exported: Option<&ExportedRecord>,
        (trusted, target): (&TrustFile, &TargetArgs),
        json: bool,
    ) -> anyhow::Result<()> {
        let verifier = trust::parse(trusted)?;
        let proven = verifier.bundle(bundle).map_err(refused_by_chain)?;
        let replaced = Replaced::of(&verifier, &proven.signers);
        let removals = Removals::proven(bundle, &proven.signers);
        signers::warn_of_departures(&verifier, bundle, &proven.signers);
        let subject = self.subject(target, proven.checkpoint.genesis)?;
        let subject = subject.as_ref();
        let as_of = self.as_of(bundle.head.block.time_ms)?;
        let mut shown = Shown::all(bundle, &trusted.contracts, &removals, as_of);
        let record = exported
            .map(|it| exported::compare(it, (bundle, &shown), &trusted.contracts))
            .transpose()?;
        let (unaltered, is_current) = match &record {
            Some(record) => (record.check(), record.current),
            None => (Ok(()), true),
        };
        shown.extend(record.map(Shown::Record));
        let about = subject.map_or(Ok(()), |subject| subject.check(&shown));
        if let Some(id) = trust::unnamed_contract(trusted, bundle) {
            // The answer may be in the records that cannot be interpreted, so "no" would be a guess.
            if about.is_err() || (self.check && !shown.iter().any(Shown::has_status)) {
                return Err(trust::unknown_contract(&format!("with id {id}")).into());
            }
            output::notice(format_args!(
                "the records of the contract with id {id} are not interpreted: {}",
                trust::CONTRACT_HINT
            ));
        }
        about?;
        let operators =
            trusted.contracts.get(aeo::CONTRACT).map(|id| ProvenOperators::read(bundle, *id));
        let operators = operators.unwrap_or_default().with_removals(removals);
        let in_force = self.answer(&mut shown, &operators, subject, as_of)? && is_current;
        if json {
            output::json(&report(bundle, &proven, replaced, as_of, subject, &shown));
        } else {
            print(bundle, &proven, replaced, as_of);
            for shown in &shown {
                shown::print(shown, subject.and_then(|subject| subject.name(shown)));
            }
            output::line(format_args!(
                "Not proven: later changes; that the data recorded by members is true."
            ));
        }
        unaltered?;
        if let Some(file) = &self.remember {
            trust::remember(trusted, &proven.pin(), file)?;
        }
        if self.check && !in_force { Err(Negative.into()) } else { Ok(()) }
    }

    /// Adds the eligibility under each arrangement to `shown`, and returns the result of `--check`.
    fn answer(
        &self,
        shown: &mut [Shown],
        operators: &ProvenOperators,
        subject: Option<&Subject>,
        as_of: AsOf,
    ) -> anyhow::Result<bool> {
        let counts = |shown: &Shown| subject.is_none_or(|subject| subject.has(shown));
        let in_force = shown.iter().any(|shown| counts(shown) && shown.in_force());
        let tags = match subject {
            Some(Subject::Document { .. }) => return Ok(in_force),
            Some(Subject::Operator { tag, .. }) => vec![tag.parse()?],
            None => operators.identifiers(),
        };
        if let Some(due) = self.benefit.decide(shown, operators, &tags, as_of) {
            return Ok(due);
        }
        self.benefit.refuse()?;
        if subject.is_none() && shown.iter().any(|it| matches!(it, Shown::Aliases(_))) {
            // The proof lists all authorizations of an alias's operator, also those that the alias does not lead to.
            let mut reached =
                tags.iter().flat_map(|tag| operators.authorizations(*tag, None, as_of));
            let status = |it| operators.removals().authorization(&it, as_of).0;
            return Ok(reached.any(|it| status(it) == Standing::Valid.name()));
        }
        Ok(in_force)
    }

    /// Verifies the proof of `precinto model trace`.
    fn trace(&self, trace: &Trace, trusted: TrustFile, json: bool) -> anyhow::Result<()> {
        let about_more = self.operator.is_some() || self.document.is_some();
        if about_more || self.effective.is_some() || self.known.is_some() {
            let message = "the file is a proof about a model's training set";
            let hint = "leave out --operator, --document, --effective and --known";
            return Err(Failure::failed("no-proof", message, hint).into());
        }
        self.benefit.refuse()?;
        let verifier = trust::parse(&trusted)?;
        let (traced, proven) = trace::verify(trace, &verifier, &trusted)?;
        let replaced = Replaced::of(&verifier, &proven.signers);
        let as_of = self.as_of(trace.model.head.block.time_ms)?;
        if json {
            output::json(&report(&trace.model, &proven, replaced, as_of, None, &[&traced]));
        } else {
            print(&trace.model, &proven, replaced, as_of);
            traced.print(trace);
        }
        if let Some(file) = &self.remember {
            trust::remember(&trusted, &proven.pin(), file)?;
        }
        if self.check && !traced.included { Err(Negative.into()) } else { Ok(()) }
    }

    /// What the proof must be about, if that is said.
    fn subject(&self, target: &TargetArgs, channel: Hash) -> anyhow::Result<Option<Subject>> {
        if let Some(file) = &self.document {
            let (digest, file) = (digest(file)?.to_hex(), file.display().to_string());
            return Ok(Some(Subject::Document { digest, file }));
        }
        let Some([scheme, identifier]) = self.operator.as_deref() else { return Ok(None) };
        let bad = |message: String| {
            Failure::usage(
                "invalid-operator",
                message,
                "specify a scheme and an identifier, as for `aeo show`",
            )
        };
        let scheme: Scheme = scheme.parse().map_err(|error| bad(format!("{error}")))?;
        let identifier =
            scheme.normalize_lenient(identifier).map_err(|error| bad(error.to_string()))?;
        let own = self.own_key(target, channel);
        let file = self.lookup_key.clone().or_else(|| own.clone());
        let file = file.unwrap_or_else(|| target.genesis_and_keys().1.join("lookup.key"));
        let key = keyfile::read(&file)
            .context("cannot read the channel's lookup key; specify its file with --lookup-key")?;
        let unconfirmed_key = Some(file).filter(|file| Some(file) != own.as_ref());
        let tag = aeo::lookup_tag(&key, scheme, &identifier).to_hex();
        let head_office = aeo::establishment::head_office(scheme, &identifier);
        Ok(Some(Subject::Operator {
            tag,
            name: format!("{scheme} {identifier}"),
            unconfirmed_key,
            head_office,
        }))
    }

    /// Finds the lookup key of `channel` beside the genesis, or in the network directory.
    fn own_key(&self, target: &TargetArgs, channel: Hash) -> Option<PathBuf> {
        let beside = self.genesis.as_deref().and_then(Path::parent);
        beside.into_iter().chain([&*target.dir]).find_map(|dir| lookup::key_of(channel, dir))
    }

    /// The times that are asked about; the proof's own where none is named.
    fn as_of(&self, proven_ms: u64) -> anyhow::Result<AsOf> {
        let time = |text: &Option<String>| {
            let read = text.as_deref().map(precinto_api::read_time).transpose();
            read.map_err(|error| {
                Failure::usage(
                    "invalid-time",
                    error,
                    "specify a date or a time, such as 2026-11-22T10:00:00Z",
                )
            })
        };
        let (effective, known) = (time(&self.effective)?, time(&self.known)?);
        if let Some(known) = known.filter(|known| *known > proven_ms) {
            let (known, proven) = (output::time(known), output::time(proven_ms));
            let message = format!(
                "the proof ends at {proven} UTC: it does not cover data recorded up to {known}"
            );
            return Err(Failure::failed(
                "after-the-proof",
                message,
                "request a new proof from a node",
            )
            .into());
        }
        Ok(AsOf {
            effective_ms: effective.or(known).unwrap_or(proven_ms),
            recorded_ms: known.unwrap_or(proven_ms),
        })
    }
}

/// A file, or as much of it as shows that it is too large.
fn read(file: &Path) -> anyhow::Result<Vec<u8>> {
    let mut bytes = input::read(file, MAX_LIST_BYTES + 1)?;
    if !ListProof::has_label(&bytes) {
        bytes.truncate(exported::MAX_BYTES + 1);
    }
    Ok(qr::unscanned(bytes)?)
}

fn refused(error: &ProofError) -> Failure {
    let hint = match error {
        ProofError::TooFewMembers { .. } => {
            "request a new proof when more members are connected, or require fewer members (--members)"
        }
        ProofError::WeakSeal { .. } => {
            "a new proof cannot add signatures to that seal: require fewer members (--members)"
        }
        ProofError::WrongChannel(_) => "specify the genesis of the channel that the proof is about",
        ProofError::BehindPin => {
            "retired keys could forge an older file, so link it to the pin: precinto trust --to TRUST_FILE --link FILE. \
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
}

/// Tells people that the channel was recovered, if it was.
fn print_epoch(epoch: u64) {
    if epoch > 0 {
        output::line(format_args!(
            "Epoch {epoch}: the members recovered this channel after a loss of nodes. Transactions acknowledged just \
             before a recovery may be missing."
        ));
    }
}

fn print(bundle: &ProofBundle, proven: &Proven, replaced: Option<Replaced>, as_of: AsOf) {
    let block = &bundle.head.block;
    let members: Vec<&str> = signed_by(bundle, proven).map(|it| it.member).collect();
    let all = proven.signers.members();
    output::line(format_args!(
        "Proven by {} of {all} members ({}), as of height {}, {} UTC",
        members.len(),
        members.join(", "),
        block.height,
        output::time(block.time_ms)
    ));
    print_epoch(proven.checkpoint.epoch);
    if let Some(replaced) = replaced {
        replaced.print(&proven.signers);
    }
    if as_of != (AsOf { effective_ms: block.time_ms, recorded_ms: block.time_ms }) {
        let (effective, known) =
            (output::time(as_of.effective_ms), output::time(as_of.recorded_ms));
        output::line(format_args!(
            "Status on {effective} UTC, according to data recorded by {known} UTC"
        ));
    }
}

fn signed_by<'a>(
    bundle: &'a ProofBundle,
    proven: &'a Proven,
) -> impl Iterator<Item = SignedBy<'a>> {
    bundle.head.cosignatures.iter().filter_map(|it| {
        let member = &proven.signers.signer(it.node)?.member;
        Some(SignedBy { member, node: it.node, time_s: it.time_s })
    })
}

fn report<'a, T>(
    bundle: &'a ProofBundle,
    proven: &'a Proven,
    signers_replaced: Option<Replaced>,
    as_of: AsOf,
    subject: Option<&'a Subject>,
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
        signers_replaced,
        effective_ms: as_of.effective_ms,
        known_ms: as_of.recorded_ms,
        about: subject.map(Subject::key),
        proves: shown,
    }
}
