//! Verifies a file with one proof bundle, and lists its claims. Answers the question stored in the
//! file. If command-line options change that question, also answers the changed one.

use std::collections::BTreeSet;

use precinto_protocol::{
    aeo::{
        self, AsOf, Date, PublicIdentifier, Standing,
        proven::{ProvenOperators, read_history},
    },
    hash::Hash,
    proof::{
        ProofBundle, Proven, Removals,
        question::{self, Named, ProofFile, ProvenAnswer, Question},
    },
};

use super::{
    Verify, VerifyContext,
    benefit::BenefitArgs,
    claims, contract_state,
    description::Description,
    exported, listed,
    newest::{Query, QueryKind, VerifiedPart, operator_state_key},
    question::{AnsweredQuestion, cut_off_clause, operator, withheld_answer},
    shown::{self, Names, ShownClaim},
    signers::{self, chain_or_lookup_key_failure},
    subject::Subject,
    trust,
};
use crate::{commands::record::export::ExportedRecord, output};

/// A verified file.
struct VerifiedFile<'a> {
    ctx: &'a VerifyContext<'a>,
    file: &'a ProofFile,
    proven_answer: ProvenAnswer,
    removals: Removals,
    operators: ProvenOperators,
}

/// Answers the question of a file whose bundle is verified.
fn answer_stored_question(
    file: &ProofFile,
    proven: Proven,
    ctx: &VerifyContext<'_>,
) -> anyhow::Result<ProvenAnswer> {
    let lookup_key = file
        .question
        .as_ref()
        .and_then(|it| operator(&it.subject))
        .map(|_| ctx.key())
        .transpose()?
        .flatten();
    let contract = |name: &str| ctx.trust_file.contracts.get(name).copied();
    Ok(file.answer(proven, contract, lookup_key).map_err(chain_or_lookup_key_failure)?)
}

impl<'a> VerifiedFile<'a> {
    fn new(
        file: &'a ProofFile,
        proven: Proven,
        ctx: &'a VerifyContext<'a>,
    ) -> anyhow::Result<VerifiedFile<'a>> {
        let proven_answer = answer_stored_question(file, proven, ctx)?;
        let removals = Removals::proven(&file.bundle, &proven_answer.proven.signers);
        let operators = ctx
            .trust_file
            .contracts
            .get(aeo::CONTRACT)
            .map(|id| ProvenOperators::read(&file.bundle, *id));
        let operators = operators.unwrap_or_default().with_removals(removals.clone());
        Ok(VerifiedFile { ctx, file, proven_answer, removals, operators })
    }

    fn claims_at(&self, as_of: AsOf) -> Vec<ShownClaim> {
        let mut shown = ShownClaim::interpret_all(
            &self.file.bundle,
            &self.ctx.trust_file.contracts,
            &self.removals,
            as_of,
        );
        shown.iter_mut().for_each(|it| it.add_names(&self.proven_answer.details));
        shown
    }

    /// Returns the lookup tag for `identifier`, if the file shows that an issuer published or
    /// disclosed that identifier.
    fn tag_of(&self, identifier: &PublicIdentifier) -> Option<Hash> {
        let queried_operator = self.file.question.as_ref().and_then(|it| operator(&it.subject));
        // `tie` is set if the file proves that the identifier in its stored question belongs to the
        // authorization.
        if self.proven_answer.tie.is_some()
            && queried_operator.is_some_and(|it| it.identifier == *identifier)
        {
            return self.proven_answer.authorization.as_ref().map(|it| it.authorization.operator);
        }
        let time_ms = self.file.bundle.head.block.time_ms;
        let text = format!("{} {}", identifier.scheme, identifier.value);
        self.claims_at(AsOf { effective_ms: time_ms, recorded_ms: time_ms }).iter().find_map(
            |shown| match shown {
                ShownClaim::Authorizations(claim)
                    if claim
                        .authorizations
                        .iter()
                        .any(|it| it.identifier.as_ref() == Some(&text)) =>
                {
                    claim.operator.parse().ok()
                }
                _ => None,
            },
        )
    }

    fn answer(&self, question: &Question) -> anyhow::Result<AnsweredQuestion> {
        let shown = self.claims_at(question.as_of);
        let proven = if self.file.question.as_ref() == Some(question) {
            self.proven_answer.clone()
        } else {
            let mut file = self.file.clone();
            file.question = Some(question.clone());
            answer_stored_question(&file, self.proven_answer.proven.clone(), self.ctx)?
        };
        let mut answer = AnsweredQuestion::new(question, &proven, &shown);
        if let (question::Subject::Operator { operator, party }, Some(true), Some(held)) =
            (&question.subject, answer.yes, &proven.authorization)
            && [operator.tag, held.authorization.operator]
                .iter()
                .any(|tag| self.is_withheld(tag, party, question.as_of))
        {
            answer.withheld_by.insert(party.clone());
        }
        if matches!(question.subject, question::Subject::Benefit { .. }) {
            // Beside the operator's authorizations, the file may have those of its branch.
            let contract = self.ctx.trust_file.contracts.get(aeo::CONTRACT).copied();
            let records = self.file.bundle.listings().flat_map(|it| it.records());
            let all = records
                .filter(|it| Some(it.key.contract()) == contract)
                .filter_map(|it| aeo::standing(&read_history(&it.value)?, question.as_of));
            answer.suspended_or_revoked = aeo::verdict::suspended_or_revoked(&Vec::from_iter(all));
        }
        Ok(answer)
    }

    fn is_withheld(&self, tag: &Hash, party: &str, as_of: AsOf) -> bool {
        let entry = self.removals.withholdings().deciding(tag, party, as_of);
        entry.is_some_and(|it| it.decision.is_withheld)
    }

    /// Returns the parties that withhold the benefits of a valid authorization in `claim`.
    fn withholding_parties(&self, claim: &ShownClaim, as_of: AsOf) -> BTreeSet<String> {
        let ShownClaim::Authorizations(held) = claim else { return BTreeSet::new() };
        let tag = held.operator.parse::<Hash>().ok().filter(|_| claim.in_force());
        let parties = held.withholdings.iter().map(|it| it.party.clone());
        parties
            .filter(|party| tag.is_some_and(|tag| self.is_withheld(&tag, party, as_of)))
            .collect()
    }

    /// Adds the eligibility under each arrangement to `shown`. Returns whether the operator is
    /// eligible. If the proof has no arrangement, returns whether the authorization or document is
    /// in force.
    fn decide(
        &self,
        shown: &mut [ShownClaim],
        query: &UserQuery<'_>,
        as_of: AsOf,
    ) -> anyhow::Result<bool> {
        let subject = query.subject;
        let operators = &self.operators;
        let is_relevant =
            |shown: &ShownClaim| subject.is_none_or(|subject| subject.matches_claim(shown));
        let in_force = shown.iter().any(|shown| is_relevant(shown) && shown.in_force());
        let tags = match (subject, query.tag) {
            (Some(Subject::Document { .. }), _) => return Ok(in_force),
            (Some(Subject::Operator { tag, .. }), _) => vec![tag.parse()?],
            (None, Some(tag)) => vec![tag],
            (None, None) => operators.identifiers(),
        };
        if let Some(is_eligible) = query.benefit.decide(shown, operators, &tags, as_of) {
            return Ok(is_eligible);
        }
        query.options.ensure_unspecified()?;
        if subject.is_none() && shown.iter().any(|it| matches!(it, ShownClaim::Aliases(_))) {
            // If the identifier is an alias, the proof lists all authorizations of the operator to
            // which the alias refers. Count only the authorizations to which the alias applies.
            let mut authorizations =
                tags.iter().flat_map(|tag| operators.authorizations(*tag, None, as_of));
            let status =
                |authorization| operators.removals().authorization(&authorization, as_of).0;
            return Ok(authorizations.any(|it| status(it) == Standing::Valid.name()));
        }
        Ok(in_force)
    }
}

/// The user's query. Options that are not specified default to the file's stored question.
struct UserQuery<'a> {
    subject: Option<&'a Subject>,
    tag: Option<Hash>,
    /// The benefit options as the user specified them.
    options: &'a BenefitArgs,
    /// The benefit options, completed with the values of the stored question.
    benefit: BenefitArgs,
}

impl Verify {
    /// Verifies a proof. If the proof came from an exported record, also verifies that record.
    pub(super) fn verify_bundle(
        &self,
        file: &ProofFile,
        exported: Option<&ExportedRecord>,
        ctx: &VerifyContext<'_>,
    ) -> anyhow::Result<Description> {
        let bundle = &file.bundle;
        let trusted = ctx.trust_file;
        let verified = VerifiedFile::new(
            file,
            ctx.verifier.bundle(bundle).map_err(chain_or_lookup_key_failure)?,
            ctx,
        )?;
        let proven = &verified.proven_answer.proven;
        let proof_time_ms = bundle.head.block.time_ms;
        let subject =
            self.subject(ctx.target, proven.checkpoint.genesis, |it| verified.tag_of(it))?;
        let subject = subject.as_ref();
        let as_of = self.as_of(proof_time_ms, file.question.as_ref().map(|it| it.as_of))?;
        let question = file.question.as_ref().map(|it| self.apply_options(it, subject, as_of));
        let query = UserQuery {
            subject,
            tag: question.as_ref().and_then(|it| operator(&it.subject)).map(|it| it.tag),
            options: &self.benefit,
            benefit: question
                .as_ref()
                .and_then(|it| BenefitArgs::from_subject(&it.subject))
                .unwrap_or_else(|| self.benefit.clone()),
        };

        let mut shown = verified.claims_at(as_of);
        let record =
            exported.map(|it| exported::compare(it, &shown, &trusted.contracts)).transpose()?;
        let (integrity_check, is_current) =
            record.as_ref().map_or((Ok(()), true), |it| (it.check(), it.current));
        shown.extend(record.map(ShownClaim::Record));
        let files = listed::files(&shown);
        let has_files = !files.is_empty();
        let matching_file = files.into_iter().find(
            |it| matches!(subject, Some(Subject::Document { digest, .. }) if *digest == it.sha256),
        );
        let file_description = matching_file.as_ref().map(listed::ShownFile::describe_position);
        shown.extend(matching_file.map(ShownClaim::File));
        let stored_answer = file.question.as_ref().map(|it| verified.answer(it)).transpose()?;
        let subject_check = subject.map_or(Ok(()), |subject| subject.check(&shown, has_files));
        let mut warnings = Vec::new();
        // Look for a contract that the bundle uses and the trust file does not list. If the bundle
        // itself proves that contract's name, the contract's keys and values can still be printed.
        // The name is not enough to answer a query, so with a query the contract still counts as
        // unknown.
        let has_query = subject.is_some() || stored_answer.is_some();
        let proven_contracts = contract_state::proven_contracts(bundle);
        let unknown_contract = trust::unlisted_contracts(trusted, bundle)
            .find(|id| has_query || !proven_contracts.contains_key(id));
        if let Some(id) = unknown_contract {
            // Fail instead of answering "no": the real answer might be in the state entries that
            // cannot be interpreted.
            let is_undecided = stored_answer
                .as_ref()
                .map_or(self.check && !shown.iter().any(ShownClaim::has_status), |answer| {
                    answer.yes.is_none()
                });
            if subject_check.is_err() || is_undecided {
                return Err(trust::unknown_contract(&format!("with id {id}")).into());
            }
            warnings.push(format!(
                "the records of the contract with id {id} are not interpreted: {}",
                trust::CONTRACT_HINT
            ));
        }
        subject_check?;

        let in_force = verified.decide(&mut shown, &query, as_of)? && is_current;
        let at_proof_time = AsOf { effective_ms: proof_time_ms, recorded_ms: proof_time_ms };
        let user_answer = question
            .filter(|it| Some(it) != file.question.as_ref())
            .map(|it| verified.answer(&it))
            .transpose()?;
        let final_answer = user_answer.as_ref().or(stored_answer.as_ref());
        let current_answer = final_answer
            .map(|it| verified.answer(&with_times(&it.asked, at_proof_time)))
            .transpose()?;
        let change_note =
            final_answer.zip(current_answer).filter(|(at_requested_time, at_proof_time)| {
                at_requested_time.reason != at_proof_time.reason
            });
        let change_note = change_note.map(|(_, at_proof_time)| {
            format!("At the time of the proof, the answer is: {}", at_proof_time.verdict())
        });
        let transfer_notes = Vec::from_iter(shown.iter().filter_map(|claim| match claim {
            ShownClaim::Document(document) if subject.is_none_or(|it| it.matches_claim(claim)) => {
                document.transfer_note()
            }
            _ => None,
        }));
        let is_forecast =
            final_answer.is_some() && Date::of_ms(as_of.effective_ms) > Date::of_ms(proof_time_ms);
        let forecast_note = is_forecast.then(|| {
            "The question is about a day after the proof, so the answer can still change."
                .to_owned()
        });
        let is_user_query = subject.is_some() || self.benefit != BenefitArgs::default();
        let mut passes_check = final_answer
            .map_or(in_force, |it| it.yes == Some(true) && (in_force || !is_user_query));
        // The times in the file's question are not signed, so anyone who holds the file can edit
        // them. If the user asks their own question, `--check` must not rely on these times. So
        // answer again with the time of the proof in place of these times (`--effective` still
        // applies). `--check` passes only if that second answer is yes too.
        if let Some(answer) = final_answer.filter(|_| {
            passes_check && self.known.is_none() && (is_user_query || self.effective.is_some())
        }) {
            let user_as_of = if self.effective.is_some() {
                AsOf { recorded_ms: proof_time_ms, ..as_of }
            } else {
                at_proof_time
            };
            passes_check = verified.answer(&with_times(&answer.asked, user_as_of))?.yes
                == Some(true)
                && (!is_user_query
                    || verified.decide(&mut verified.claims_at(user_as_of), &query, user_as_of)?);
            let cause = "the answer is yes only for the date or the cut-off that the file states";
            warnings.extend(
                (self.check && !passes_check).then(|| format!("--check fails, because {cause}")),
            );
        }
        if self.check
            && final_answer.is_none()
            && !passes_check
            && !shown.iter().any(ShownClaim::has_status)
        {
            let cause = "the file has no authorization, document or exported record";
            warnings.push(format!("--check fails, because {cause}"));
        }

        let has_lookup_key = query.tag.is_some() && ctx.key()?.is_some();
        let has_lookup_key = has_lookup_key
            || (subject.is_some() && self.lookup_key.is_some() && user_answer.is_none());
        let summaries = claims::summarize(&shown, |claim| {
            subject.is_none_or(|subject| subject.matches_claim(claim))
                || (file_description.is_some() && matches!(claim, ShownClaim::Versions { .. }))
        });
        let mut conclusion = stored_answer.as_ref().map_or_else(
            || claims::conclusion(&summaries),
            |answer| answer.conclusion(proof_time_ms, has_lookup_key),
        );
        if stored_answer.is_none() && shown.iter().any(ShownClaim::depends_on_time) {
            let effective_time = output::time(as_of.effective_ms);
            // The cut-off is the recorded time up to which data counts, not an outage of a node.
            let cut_off = cut_off_clause(as_of, proof_time_ms);
            conclusion.question = format!("none; the result is for {effective_time} UTC{cut_off}");
        }
        if let Some(file_description) = file_description.filter(|_| stored_answer.is_none()) {
            conclusion.answer = format!("{file_description}; {}", conclusion.answer);
        }
        if let Err(altered) = &integrity_check {
            conclusion.answer = altered.to_string();
        } else if stored_answer.is_none() && conclusion.kind == "status" {
            let claims =
                shown.iter().filter(|claim| subject.is_none_or(|it| it.matches_claim(claim)));
            let parties = claims.flat_map(|it| verified.withholding_parties(it, as_of)).collect();
            conclusion.qualified_answer = withheld_answer(&parties, &conclusion.answer);
            if conclusion.qualified_answer.is_some() {
                conclusion.yes = Some(false);
            } else if !in_force {
                conclusion.cast_doubt();
            }
        }
        if change_note.is_some() || !transfer_notes.is_empty() {
            conclusion.cast_doubt();
        }
        let mut description = signers::describe_proven(conclusion, &ctx.verifier, bundle, proven);
        description.user_conclusion = user_answer.as_ref().map(|answer| {
            answer.conclusion(proof_time_ms, has_lookup_key || self.lookup_key.is_some())
        });
        description
            .user_conclusion
            .as_mut()
            .unwrap_or(&mut description.conclusion)
            .notes
            .extend(forecast_note.into_iter().chain(change_note).chain(transfer_notes));
        description.warnings.extend(warnings);
        let mut report = super::report(&ctx.verifier, (bundle, proven), as_of, &shown);
        report.about = subject.map(Subject::key);
        report.stored = stored_answer.as_ref();
        report.asked = user_answer.as_ref();
        description.json = serde_json::to_value(report)?;
        description.not_proven_text = if proven_contracts.is_empty() {
            "later changes; that the data recorded by members is true"
        } else {
            "other keys; earlier values; later changes; that the data recorded by members is true"
        };
        description.passes_check = passes_check;
        description.altered_record_error = integrity_check.err().map(Into::into);

        let versions = summaries.into_iter().filter_map(|it| it.version).map(QueryKind::Version);
        let kinds = match &file.question {
            Some(question) => vec![QueryKind::Stored(question.clone())],
            None => versions.chain([QueryKind::Claims]).collect(),
        };
        // A report answers each query again with the newest data that any file has under the
        // query's key prefixes. If an identifier has no aliases, the proof of its status lacks the
        // key prefix of aliases. Add that prefix, so that the report finds an alias in a newer
        // file.
        let contract = trusted.contracts.get(aeo::CONTRACT);
        let aliases =
            contract.zip(query.tag).and_then(|(id, tag)| operator_state_key(*id, aeo::ALIAS, tag));
        let prefixes =
            || bundle.listings().map(|it| it.prefix.clone()).chain(aliases.clone()).collect();
        let queries =
            kinds.into_iter().map(|kind| Query { kind, as_of, prefixes: prefixes() }).collect();
        description.parts =
            vec![VerifiedPart { bundle: bundle.clone(), proven: proven.clone(), queries }];
        let names = Names::new(&shown, subject);
        let has_disclosed_fields = bundle.disclosure.is_some();
        description.print_details =
            Some(Box::new(move || print_claims(&shown, &names, has_disclosed_fields)));
        Ok(description)
    }

    /// Returns the stored question with the options applied.
    fn apply_options(&self, stored: &Question, subject: Option<&Subject>, as_of: AsOf) -> Question {
        let mut changed = with_times(stored, as_of);
        self.benefit.apply_to(&mut changed.subject);
        if let (
            question::Subject::Operator { operator, .. }
            | question::Subject::Benefit { operator, .. },
            Some(Subject::Operator { named, .. }),
        ) = (&mut changed.subject, subject)
        {
            *operator = Named::clone(named);
        }
        changed
    }
}

fn with_times(question: &Question, as_of: AsOf) -> Question {
    let mut question = question.clone();
    question.as_of = as_of;
    question
}

/// Answers a question again, from a bundle whose listings are already verified. A *listing* proves
/// the entries of the ledger's state under one key prefix.
pub(super) fn reevaluate(
    query_kind: &QueryKind,
    as_of: AsOf,
    (bundle, proven): (ProofBundle, Proven),
    ctx: &VerifyContext<'_>,
) -> anyhow::Result<String> {
    let file = ProofFile::from(bundle);
    let verified = VerifiedFile::new(&file, proven, ctx)?;
    let mut shown = verified.claims_at(as_of);
    let answers = match query_kind {
        QueryKind::Stored(question) => {
            vec![verified.answer(&with_times(question, as_of))?.verdict()]
        }
        QueryKind::Version(version) => {
            let versions = shown.iter().flat_map(|claim| match claim {
                ShownClaim::Versions { versions } => &versions[..],
                _ => &[],
            });
            vec![version.status(versions)]
        }
        _ => {
            let operators = &verified.operators;
            BenefitArgs::default().decide(&mut shown, operators, &operators.identifiers(), as_of);
            let summaries =
                claims::summarize(&shown, |it| !matches!(it, ShownClaim::Versions { .. }));
            summaries.into_iter().map(|it| it.answer).collect()
        }
    };
    Ok(output::plain(&answers.join("; ")))
}

fn print_claims(shown: &[ShownClaim], names: &Names, has_disclosed_fields: bool) {
    let is_operator_details = |claim: &ShownClaim| matches!(claim, ShownClaim::Versions { versions } if versions.iter().all(|it| it.contract == precinto_protocol::records::details::CONTRACT));
    // In a proof of authorizations, the issuer's record serves only to prove the holder's name, so
    // it is not printed separately.
    let hide_details =
        !has_disclosed_fields && shown.iter().any(|it| matches!(it, ShownClaim::Authorizations(_)));
    shown
        .iter()
        .filter(|it| !(hide_details && is_operator_details(it)))
        .for_each(|it| shown::print(it, names));
}
