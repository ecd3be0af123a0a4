//! Verifying a file with one bundle: its stored question first, then the question of the options,
//! then all its claims.

use precinto_protocol::{
    aeo::{self, AsOf, Date, PublicIdentifier, Standing, proven::ProvenOperators},
    hash::Hash,
    proof::{
        ProofBundle, Proven, Removals,
        question::{self, Named, ProofFile, ProvenAnswer, Question},
    },
};

use super::{
    Verify, Verifying,
    benefit::BenefitArgs,
    claims,
    description::Description,
    exported, listed,
    newest::{About, Ask, Part, key_of},
    question::{Answered, cut_off, operator},
    shown::{self, Names, Shown},
    signers::{self, refused_with_key},
    subject::Subject,
    trust,
};
use crate::{commands::record::export::ExportedRecord, output};

/// A verified file.
struct Opened<'a> {
    with: &'a Verifying<'a>,
    file: &'a ProofFile,
    proven: ProvenAnswer,
    removals: Removals,
    operators: ProvenOperators,
}

/// Answers the question of a file whose bundle is verified.
fn answer(file: &ProofFile, proven: Proven, with: &Verifying<'_>) -> anyhow::Result<ProvenAnswer> {
    let key = file
        .question
        .as_ref()
        .and_then(|it| operator(&it.subject))
        .map(|_| with.key())
        .transpose()?
        .flatten();
    let contract = |name: &str| with.trusted.contracts.get(name).copied();
    Ok(file.answer(proven, contract, key).map_err(refused_with_key)?)
}

impl<'a> Opened<'a> {
    fn new(
        file: &'a ProofFile,
        proven: Proven,
        with: &'a Verifying<'a>,
    ) -> anyhow::Result<Opened<'a>> {
        let proven = answer(file, proven, with)?;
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

    /// Returns the tag of the operator whose issuer published or disclosed an identifier in this
    /// file.
    fn tag_of(&self, identifier: &PublicIdentifier) -> Option<Hash> {
        let asked = self.file.question.as_ref().and_then(|it| operator(&it.subject));
        if self.proven.tie.is_some() && asked.is_some_and(|it| it.identifier == *identifier) {
            return self.proven.authorization.as_ref().map(|it| it.authorization.operator);
        }
        let time_ms = self.file.bundle.head.block.time_ms;
        let text = format!("{} {}", identifier.scheme, identifier.value);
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
        Ok(Answered::new(question, &answer(&file, self.proven.proven.clone(), self.with)?, &shown))
    }

    /// Adds the eligibility under each arrangement to `shown`, and returns whether anything that
    /// counts is in force.
    fn decide(&self, shown: &mut [Shown], asked: &Asked<'_>, as_of: AsOf) -> anyhow::Result<bool> {
        let subject = asked.subject;
        let operators = &self.operators;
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
            // The proof lists all authorizations of an alias's operator, also those that the alias
            // does not lead to.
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
    ) -> anyhow::Result<Description> {
        let bundle = &file.bundle;
        let trusted = with.trusted;
        let opened =
            Opened::new(file, with.verifier.bundle(bundle).map_err(refused_with_key)?, with)?;
        let proven = &opened.proven.proven;
        let proven_ms = bundle.head.block.time_ms;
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
        let files = listed::files(&shown);
        let has_files = !files.is_empty();
        let listed = files.into_iter().find(
            |it| matches!(subject, Some(Subject::Document { digest, .. }) if *digest == it.sha256),
        );
        let listing = listed.as_ref().map(listed::ShownFile::answer);
        shown.extend(listed.map(Shown::File));
        let stored = file.question.as_ref().map(|it| opened.answer(it)).transpose()?;
        let about = subject.map_or(Ok(()), |subject| subject.check(&shown, has_files));
        let mut warnings = Vec::new();
        if let Some(id) = trust::unnamed_contract(trusted, bundle) {
            // The answer may be in the records that cannot be interpreted, so "no" would be a
            // guess.
            let is_open = stored
                .as_ref()
                .map_or(self.check && !shown.iter().any(Shown::has_status), |it| it.yes.is_none());
            if about.is_err() || is_open {
                return Err(trust::unknown_contract(&format!("with id {id}")).into());
            }
            warnings.push(format!(
                "the records of the contract with id {id} are not interpreted: {}",
                trust::CONTRACT_HINT
            ));
        }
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
        let is_own = subject.is_some() || self.benefit != BenefitArgs::default();
        let mut passes = last.map_or(in_force, |it| it.yes == Some(true) && (in_force || !is_own));
        // Whoever holds the file chooses its times, so they alone must not pass the verifier's own
        // question.
        if let Some(answer) =
            last.filter(|_| passes && self.known.is_none() && (is_own || self.effective.is_some()))
        {
            let own = if self.effective.is_some() {
                AsOf { recorded_ms: proven_ms, ..as_of }
            } else {
                now
            };
            passes = opened.answer(&at(&answer.asked, own))?.yes == Some(true)
                && (!is_own || opened.decide(&mut opened.shown(own), &asked, own)?);
            let cause = "the answer is yes only for the date or the cut-off that the file states";
            warnings
                .extend((self.check && !passes).then(|| format!("--check fails, because {cause}")));
        }
        if self.check && last.is_none() && !passes && !shown.iter().any(Shown::has_status) {
            let cause = "the file has no authorization, document or exported record";
            warnings.push(format!("--check fails, because {cause}"));
        }

        let has_key = asked.tag.is_some() && with.key()?.is_some();
        let has_key =
            has_key || (subject.is_some() && self.lookup_key.is_some() && other.is_none());
        let rows = claims::all(&shown, |it| {
            subject.is_none_or(|subject| subject.has(it))
                || (listing.is_some() && matches!(it, Shown::Versions { .. }))
        });
        let mut finding = stored
            .as_ref()
            .map_or_else(|| claims::finding(&rows), |it| it.finding(proven_ms, has_key));
        if stored.is_none() && shown.iter().any(Shown::depends_on_time) {
            let on = output::time(as_of.effective_ms);
            let cut_off = cut_off(as_of, proven_ms);
            finding.question = format!("none; the result is for {on} UTC{cut_off}");
        }
        if let Some(listing) = listing.filter(|_| stored.is_none()) {
            finding.answer = format!("{listing}; {}", finding.answer);
        }
        if let Err(altered) = &unaltered {
            finding.answer = altered.to_string();
        }
        let mut it = signers::proven(finding, &with.verifier, bundle, proven);
        it.other =
            other.as_ref().map(|it| it.finding(proven_ms, has_key || self.lookup_key.is_some()));
        it.other
            .as_mut()
            .unwrap_or(&mut it.finding)
            .notes
            .extend(forecast.into_iter().chain(since));
        it.warnings.extend(warnings);
        let mut report = super::report(&with.verifier, (bundle, proven), as_of, &shown);
        report.about = subject.map(Subject::key);
        report.stored = stored.as_ref();
        report.asked = other.as_ref();
        it.json = serde_json::to_value(report)?;
        it.limits = "later changes; that the data recorded by members is true";
        it.passes = passes;
        it.altered = unaltered.err().map(Into::into);

        let versions = rows.into_iter().filter_map(|it| it.version).map(About::Version);
        let abouts = match &file.question {
            Some(question) => vec![About::Stored(question.clone())],
            None => versions.chain([About::Claims]).collect(),
        };
        // The proof of a status omits the aliases of an identifier that has none.
        let contract = trusted.contracts.get(aeo::CONTRACT);
        let aliases = contract.zip(asked.tag).and_then(|(id, tag)| key_of(*id, aeo::ALIAS, tag));
        let prefixes =
            || bundle.listings().map(|it| it.prefix.clone()).chain(aliases.clone()).collect();
        let asks =
            abouts.into_iter().map(|about| Ask { about, as_of, prefixes: prefixes() }).collect();
        it.parts = vec![Part { bundle: bundle.clone(), proven: proven.clone(), asks }];
        let names = Names::new(&shown, subject);
        let has_fields = bundle.disclosure.is_some();
        it.details = Some(Box::new(move || print_claims(&shown, &names, has_fields)));
        Ok(it)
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

/// Answers a question from listings that are already verified.
pub(super) fn again(
    about: &About,
    as_of: AsOf,
    (bundle, proven): (ProofBundle, Proven),
    with: &Verifying<'_>,
) -> anyhow::Result<String> {
    let file = ProofFile::from(bundle);
    let opened = Opened::new(&file, proven, with)?;
    let mut shown = opened.shown(as_of);
    let answers = match about {
        About::Stored(question) => vec![opened.answer(&at(question, as_of))?.verdict()],
        About::Version(own) => {
            let versions = shown.iter().flat_map(|it| match it {
                Shown::Versions { versions } => &versions[..],
                _ => &[],
            });
            vec![own.fate(versions)]
        }
        _ => {
            let operators = &opened.operators;
            BenefitArgs::default().decide(&mut shown, operators, &operators.identifiers(), as_of);
            let rows = claims::all(&shown, |it| !matches!(it, Shown::Versions { .. }));
            rows.into_iter().map(|it| it.answer).collect()
        }
    };
    Ok(output::plain(&answers.join("; ")))
}

fn print_claims(shown: &[Shown], names: &Names, has_fields: bool) {
    let is_details = |it: &Shown| matches!(it, Shown::Versions { versions } if versions.iter().all(|it| it.contract == precinto_protocol::records::details::CONTRACT));
    // Next to authorizations, the issuer's record only vouches for the holder's name.
    let names_holder = !has_fields && shown.iter().any(|it| matches!(it, Shown::Authorizations(_)));
    shown
        .iter()
        .filter(|it| !(names_holder && is_details(it)))
        .for_each(|it| shown::print(it, names));
}
