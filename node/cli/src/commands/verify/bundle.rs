//! Verifying a file with one bundle: its stored question first, then the question of the options, then all its claims.

use precinto_protocol::{
    aeo::{self, AsOf, Date, PublicIdentifier, Standing, proven::ProvenOperators},
    hash::Hash,
    proof::{
        ProofBundle, Removals,
        question::{self, Named, ProofFile, ProvenAnswer, Question},
    },
};

use super::{
    Form, Verify, Verifying,
    benefit::BenefitArgs,
    claims, exported,
    finding::Finding,
    question::{Answered, operator},
    shown::{self, Names, Shown},
    signers::{self, Replaced, refused_with_key},
    subject::Subject,
    trust,
};
use crate::{commands::record::export::ExportedRecord, exit::Negative, output};

/// A verified file.
struct Opened<'a> {
    with: &'a Verifying<'a>,
    file: &'a ProofFile,
    proven: ProvenAnswer,
    removals: Removals,
    operators: ProvenOperators,
}

fn verify(file: &ProofFile, with: &Verifying<'_>) -> anyhow::Result<ProvenAnswer> {
    let key = file
        .question
        .as_ref()
        .and_then(|it| operator(&it.subject))
        .map(|_| with.key())
        .transpose()?
        .flatten();
    let contract = |name: &str| with.trusted.contracts.get(name).copied();
    Ok(file.verify(&with.verifier, contract, key).map_err(refused_with_key)?)
}

impl<'a> Opened<'a> {
    fn new(file: &'a ProofFile, with: &'a Verifying<'a>) -> anyhow::Result<Opened<'a>> {
        let proven = verify(file, with)?;
        let removals = Removals::proven(&file.bundle, &proven.proven.signers);
        let operators = with
            .trusted
            .contracts
            .get(aeo::CONTRACT)
            .map(|id| ProvenOperators::read(&file.bundle, *id));
        let operators = operators.unwrap_or_default().with_removals(removals.clone());
        Ok(Opened { with, file, proven, removals, operators })
    }

    fn shown(&self, as_of: AsOf) -> Vec<Shown> {
        let mut shown =
            Shown::all(&self.file.bundle, &self.with.trusted.contracts, &self.removals, as_of);
        shown.iter_mut().for_each(|it| it.add_names(&self.proven.details));
        shown
    }

    /// Returns the tag of the operator whose issuer published or disclosed an identifier in this file.
    fn tag_of(&self, identifier: &PublicIdentifier) -> Option<Hash> {
        let asked = self.file.question.as_ref().and_then(|it| operator(&it.subject));
        if self.proven.tie.is_some() && asked.is_some_and(|it| it.identifier == *identifier) {
            return self.proven.authorization.as_ref().map(|it| it.authorization.operator);
        }
        let (time_ms, text) = (
            self.file.bundle.head.block.time_ms,
            format!("{} {}", identifier.scheme, identifier.value),
        );
        self.shown(AsOf { effective_ms: time_ms, recorded_ms: time_ms }).iter().find_map(|it| {
            match it {
                Shown::Authorizations(all)
                    if all
                        .authorizations
                        .iter()
                        .any(|it| it.identifier.as_ref() == Some(&text)) =>
                {
                    all.operator.parse().ok()
                }
                _ => None,
            }
        })
    }

    fn answer(&self, question: &Question) -> anyhow::Result<Answered> {
        let shown = self.shown(question.as_of);
        if self.file.question.as_ref() == Some(question) {
            return Ok(Answered::new(question, &self.proven, &shown));
        }
        let mut file = self.file.clone();
        file.question = Some(question.clone());
        Ok(Answered::new(question, &verify(&file, self.with)?, &shown))
    }

    /// Adds the eligibility under each arrangement to `shown`, and returns whether anything that counts is in force.
    fn decide(&self, shown: &mut [Shown], asked: &Asked<'_>, as_of: AsOf) -> anyhow::Result<bool> {
        let (subject, operators) = (asked.subject, &self.operators);
        let counts = |shown: &Shown| subject.is_none_or(|subject| subject.has(shown));
        let in_force = shown.iter().any(|shown| counts(shown) && shown.in_force());
        let tags = match (subject, asked.tag) {
            (Some(Subject::Document { .. }), _) => return Ok(in_force),
            (Some(Subject::Operator { tag, .. }), _) => vec![tag.parse()?],
            (None, Some(tag)) => vec![tag],
            (None, None) => operators.identifiers(),
        };
        if let Some(due) = asked.benefit.decide(shown, operators, &tags, as_of) {
            return Ok(due);
        }
        asked.options.refuse()?;
        if subject.is_none() && shown.iter().any(|it| matches!(it, Shown::Aliases(_))) {
            // The proof lists all authorizations of an alias's operator, also those that the alias does not lead to.
            let mut reached =
                tags.iter().flat_map(|tag| operators.authorizations(*tag, None, as_of));
            let status = |it| operators.removals().authorization(&it, as_of).0;
            return Ok(reached.any(|it| status(it) == Standing::Valid.name()));
        }
        Ok(in_force)
    }
}

/// The question of the options, with the stored question in place of the options that are absent.
struct Asked<'a> {
    subject: Option<&'a Subject>,
    tag: Option<Hash>,
    options: &'a BenefitArgs,
    benefit: BenefitArgs,
}

impl Verify {
    /// Verifies a proof, and the exported record that it belongs to.
    pub(super) fn bundle(
        &self,
        file: &ProofFile,
        exported: Option<&ExportedRecord>,
        with: &Verifying<'_>,
    ) -> anyhow::Result<Finding> {
        let (opened, bundle, trusted) = (Opened::new(file, with)?, &file.bundle, with.trusted);
        let (proven, proven_ms) = (&opened.proven.proven, bundle.head.block.time_ms);
        let mut finding = signers::finding(&with.verifier, bundle, proven);
        let subject =
            self.subject(with.target, proven.checkpoint.genesis, |it| opened.tag_of(it))?;
        let subject = subject.as_ref();
        let as_of = self.as_of(proven_ms, file.question.as_ref().map(|it| it.as_of))?;
        let question = file.question.as_ref().map(|it| self.changed(it, subject, as_of));
        let asked = Asked {
            subject,
            tag: question.as_ref().and_then(|it| operator(&it.subject)).map(|it| it.tag),
            options: &self.benefit,
            benefit: question
                .as_ref()
                .and_then(|it| BenefitArgs::of(&it.subject))
                .unwrap_or_else(|| self.benefit.clone()),
        };

        let mut shown = opened.shown(as_of);
        let record = exported
            .map(|it| exported::compare(it, (bundle, &shown), &trusted.contracts))
            .transpose()?;
        let (unaltered, is_current) =
            record.as_ref().map_or((Ok(()), true), |it| (it.check(), it.current));
        shown.extend(record.map(Shown::Record));
        let stored = file.question.as_ref().map(|it| opened.answer(it)).transpose()?;
        let about = subject.map_or(Ok(()), |subject| subject.check(&shown));
        if let Some(id) = trust::unnamed_contract(trusted, bundle) {
            // The answer may be in the records that cannot be interpreted, so "no" would be a guess.
            let is_open = stored
                .as_ref()
                .map_or(self.check && !shown.iter().any(Shown::has_status), |it| it.yes.is_none());
            if about.is_err() || is_open {
                return Err(trust::unknown_contract(&format!("with id {id}")).into());
            }
            finding.notes.push(format!(
                "the records of the contract with id {id} are not interpreted: {}",
                trust::CONTRACT_HINT
            ));
        }
        with.warn(&finding);
        about?;

        let in_force = opened.decide(&mut shown, &asked, as_of)? && is_current;
        let now = AsOf { effective_ms: proven_ms, recorded_ms: proven_ms };
        let other = question
            .filter(|it| Some(it) != file.question.as_ref())
            .map(|it| opened.answer(&it))
            .transpose()?;
        let last = other.as_ref().or(stored.as_ref());
        let present = last.map(|it| opened.answer(&at(&it.asked, now))).transpose()?;
        let since = last.zip(present).filter(|(then, now)| then.reason != now.reason);
        let since = since
            .map(|(_, now)| format!("At the time of the proof, the answer is: {}", now.verdict()));
        let is_forecast =
            last.is_some() && Date::of_ms(as_of.effective_ms) > Date::of_ms(proven_ms);
        let forecast = is_forecast.then(|| {
            "The question is about a day after the proof, so the answer can still change."
                .to_owned()
        });
        let since: Vec<_> = forecast.into_iter().chain(since).collect();
        let passes = match last {
            None => in_force,
            Some(answer) if subject.is_none() && self.benefit == BenefitArgs::default() => {
                answer.yes == Some(true)
            }
            // Whoever holds the file chooses its time, so that time alone must not pass the verifier's own question.
            Some(answer) => {
                let is_timed = self.effective.is_some() || self.known.is_some();
                answer.yes == Some(true)
                    && in_force
                    && (is_timed || opened.decide(&mut opened.shown(now), &asked, now)?)
            }
        };

        let replaced = Replaced::of(&with.verifier, &proven.signers);
        let has_key = asked.tag.is_some() && with.key()?.is_some();
        match with.form {
            Form::Json => {
                let mut report = super::report(bundle, proven, replaced, as_of, subject, &shown);
                (report.stored, report.asked) = (stored.as_ref(), other.as_ref());
                output::json(&report);
            }
            Form::Text => {
                unaltered.as_ref().err().iter().for_each(|it| output::line(format_args!("{it}")));
                let lead = if other.is_some() { "The file's question: " } else { "" };
                let titles = [
                    (lead, "Question in the file (not signed)"),
                    ("Your question: ", "Question of your options"),
                ];
                for (title, answer) in titles.into_iter().zip([&stored, &other]) {
                    answer.iter().for_each(|it| it.print(title, proven_ms, has_key));
                }
                since.iter().for_each(|it| output::line(format_args!("  {it}")));
                super::print(bundle, proven, replaced, if stored.is_some() { now } else { as_of });
                if stored.is_none() && as_of == now && shown.iter().any(Shown::depends_on_time) {
                    output::line(format_args!(
                        "No question in this file; showing the time of the proof."
                    ));
                }
                print_claims(bundle, &shown, &Names::new(&shown, subject));
            }
            Form::Row => {
                claims::describe(&mut finding, &shown, as_of);
                finding.notes.extend(replaced.map(|it| it.words(&proven.signers)));
                stored.iter().for_each(|it| it.describe(&mut finding, proven_ms, has_key));
                finding.notes.extend(since);
            }
        }
        unaltered?;
        if self.check && last.is_none() && !passes && !shown.iter().any(Shown::has_status) {
            output::notice(format_args!(
                "--check fails, because the file has no authorization, document or exported record"
            ));
        }
        if let Some(file) = &self.remember {
            trust::remember(trusted, &proven.pin(), file)?;
        }
        if self.check && !passes { Err(Negative.into()) } else { Ok(finding) }
    }

    /// Returns a stored question in which each option replaces its part.
    fn changed(&self, stored: &Question, subject: Option<&Subject>, as_of: AsOf) -> Question {
        let mut changed = at(stored, as_of);
        self.benefit.change(&mut changed.subject);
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

fn at(question: &Question, as_of: AsOf) -> Question {
    let mut question = question.clone();
    question.as_of = as_of;
    question
}

fn print_claims(bundle: &ProofBundle, shown: &[Shown], names: &Names) {
    let is_details = |it: &Shown| matches!(it, Shown::Versions { versions } if versions.iter().all(|it| it.contract == precinto_protocol::records::details::CONTRACT));
    // Next to authorizations, the issuer's record only vouches for the holder's name.
    let names_holder = bundle.disclosure.is_none()
        && shown.iter().any(|it| matches!(it, Shown::Authorizations(_)));
    shown
        .iter()
        .filter(|it| !(names_holder && is_details(it)))
        .for_each(|it| shown::print(it, names));
    output::line(format_args!(
        "Not proven: later changes; that the data recorded by members is true."
    ));
}
