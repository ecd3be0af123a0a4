//! A program's *proposals*: shapes that are stored among the annotations, but are no answer.
//!
//! Every review and every edit first [splits](split) the proposals off, so no other module can
//! count them. The Python module `precinto.annotations._proposals` applies the same rule offline.

use std::{borrow::Cow, collections::BTreeSet};

use precinto_protocol::hash::tagged;
use serde_json::{Value, json};

use crate::{
    edit::{Drawn, EditError, MAX_ANNOTATIONS, with_taxonomy},
    labels::LabelTableName,
    matching::{authors, entries, stated_annotator_count},
};

/// The id prefix of a proposal. The id continues with a key of the program, so that a partner
/// recognizes proposals and counts programs even if the authors and the methods are withheld.
const PREFIX: &str = "proposal:";

/// A scan without its proposals, and those proposals.
pub(crate) struct Split<'a> {
    pub(crate) answered: Cow<'a, Value>,
    pub(crate) proposals: Vec<&'a Value>,
}

fn has_prefix(annotation: &Value) -> bool {
    annotation["id"].as_str().is_some_and(|it| it.starts_with(PREFIX))
}

/// Whether a program guessed a shape. The program that drew a synthetic image knows its content.
fn is_guess(document: &Value, annotation: &Value) -> bool {
    let device = ["maker", "model"].map(|it| document["device"][it].as_str().unwrap_or_default());
    let tool = annotation["tool"].as_str();
    // The device's name may continue with the kind of scanner that the program simulates.
    let device = format!("{} ", device.join(" ")).to_lowercase();
    let is_generator = document["nature"] == "synthetic"
        && tool.is_some_and(|it| device.starts_with(&format!("{} ", it.to_lowercase())));
    (annotation["method"] == "tool" || tool.is_some()) && !is_generator
}

/// Whether a person has checked the guesses that were filed without the prefix.
fn are_guesses_checked(document: &Value) -> bool {
    let unprefixed = entries(&document["annotations"]).filter(|it| !has_prefix(it));
    let (guesses, drawn): (Vec<_>, Vec<_>) = unprefixed.partition(|it| is_guess(document, it));
    // Release 0.6.0 and earlier counted guesses as votes, and accepted those that people had drawn
    // too. Such a review is no check.
    let was_counted = |guess: &Value| {
        let is_alike = |it: &&Value| it["image"] == guess["image"] && it["label"] == guess["label"];
        document.get("agreement").is_some() && drawn.iter().any(is_alike)
    };
    let is_checked =
        |it: &&Value| it["review"] == "rejected" || it["review"] == "accepted" && !was_counted(it);
    document.get("adjudication").is_some() || guesses.iter().any(is_checked)
}

/// Returns a value that is the same for all proposals of one program.
fn program_of(proposal: &Value) -> &str {
    let id = proposal["id"].as_str().and_then(|it| it.strip_prefix(PREFIX));
    let key = id.and_then(|it| it.split(':').next());
    key.or(proposal["author"].as_str()).or(proposal["tool"].as_str()).unwrap_or_default()
}

/// Separates the people's work from the proposals.
pub(crate) fn split(document: &Value) -> Split<'_> {
    let are_checked = are_guesses_checked(document);
    let (proposals, drawn): (Vec<_>, Vec<_>) = entries(&document["annotations"])
        .partition(|it| has_prefix(it) || !are_checked && is_guess(document, it));
    if proposals.is_empty() {
        return Split { answered: Cow::Borrowed(document), proposals };
    }
    let is_by_program = |entry: &Value| {
        let is_author = |it: &&Value| it["author"] == entry["author"];
        entry["author"].is_null() || proposals.iter().any(is_author) && !drawn.iter().any(is_author)
    };
    let by_programs = proposals.iter().filter(|it| is_by_program(it));
    let programs = BTreeSet::from_iter(by_programs.map(|it| program_of(it)));
    let has_program_key = |answer: &Value| {
        answer["author"].as_str().and_then(|it| it.get(..8)).is_some_and(|it| programs.contains(it))
    };
    // `answers` lists the programs too, because earlier releases require every author in it.
    let mut answers = Vec::from_iter(entries(&document["answers"]));
    for _ in &programs {
        let position = answers.iter().rposition(|it| is_by_program(it) || has_program_key(it));
        position.map(|index| answers.remove(index));
    }
    let mut answered = document.clone();
    set_list(&mut answered, "annotations", drawn.into_iter().cloned().collect());
    set_list(&mut answered, "answers", answers.into_iter().cloned().collect());
    if !proposals.iter().all(|it| has_prefix(it)) {
        discard_count(&mut answered, programs.len());
    }
    Split { answered: Cow::Owned(answered), proposals }
}

/// Removes the outcome of a count of votes that included `program_count` programs.
fn discard_count(document: &mut Value, program_count: usize) {
    let person_count = stated_annotator_count(document).saturating_sub(program_count);
    let Some(fields) = document.as_object_mut() else { return };
    fields.remove("consensus");
    let Some(mut agreement) = fields.remove("agreement").filter(Value::is_object) else { return };
    let annotations = fields.get_mut("annotations").and_then(Value::as_array_mut);
    for review in annotations.into_iter().flatten().filter_map(|it| it.get_mut("review")) {
        *review = "proposed".into();
    }
    // An older record counts an annotator who drew nothing, but does not name that person.
    let people = authors(document);
    if person_count > people.len().max(1) && document.get("annotations").is_some() {
        agreement["annotators"] = person_count.into();
        document["agreement"] = agreement;
    } else if people.len() > 2 {
        // With this list, an object that only a minority drew stays open.
        let answers = people.iter().map(|it| json!({ "author": it, "review": "proposed" }));
        document["answers"] = answers.collect();
    }
}

/// Sets a list, or removes the field if the list is empty.
fn set_list(document: &mut Value, name: &str, list: Vec<Value>) {
    if let Some(fields) = document.as_object_mut() {
        match list.is_empty() {
            true => fields.remove(name),
            false => fields.insert(name.into(), list.into()),
        };
    }
}

/// Adds proposals to a scan that has none. Each program gets a pseudonym of its own, which differs
/// from that of the person who runs it.
fn attach(mut document: Value, mut proposals: Vec<Value>) -> Result<Value, EditError> {
    let mut annotations = Vec::from_iter(entries(&document["annotations"]).cloned());
    if annotations.len() + proposals.len() > MAX_ANNOTATIONS {
        return Err(EditError::TooMany);
    }
    proposals.sort_by_cached_key(|it| it["tool"].to_string());
    let mut programs = BTreeSet::new();
    for (number, proposal) in (1..).zip(&mut proposals) {
        let name = proposal["tool"].as_str().unwrap_or_default();
        let pseudonym = tagged("precinto/program", &[name.as_bytes()]).to_hex()[..32].to_owned();
        proposal["id"] = format!("{PREFIX}{}:{number}", &pseudonym[..8]).into();
        proposal["author"] = pseudonym.as_str().into();
        proposal["review"] = "proposed".into();
        programs.insert(pseudonym);
    }
    annotations.extend(proposals);
    set_list(&mut document, "annotations", annotations);
    if let Some(answers) = document.get_mut("answers").and_then(Value::as_array_mut) {
        answers.extend(programs.iter().map(|it| json!({ "author": it, "review": "proposed" })));
    }
    Ok(document)
}

/// Applies `edit` to the people's work on a scan, and keeps the proposals.
pub(crate) fn edit_answers(
    source: &Value,
    edit: impl FnOnce(&Value) -> Result<Value, EditError>,
) -> Result<Value, EditError> {
    let Split { answered, proposals } = split(source);
    let mut answered = answered.into_owned();
    // Checked guesses become the answer of the person who checked them. A new count of the votes
    // removes the reviews that show the check.
    if answered.get("adjudication").is_none() {
        let annotations = answered.get_mut("annotations").and_then(Value::as_array_mut);
        let guesses = annotations.into_iter().flatten().filter(|it| is_guess(source, it));
        for fields in guesses.filter_map(Value::as_object_mut) {
            fields.insert("method".into(), "person".into());
            fields.remove("tool");
        }
    }
    match edit(&answered)? {
        edited if edited == answered => Ok(source.clone()),
        edited => attach(edited, proposals.into_iter().cloned().collect()),
    }
}

/// Replaces the proposals of the program with the name `tool`.
///
/// # Errors
/// If the record has no images, the taxonomy is missing, or a limit is exceeded.
pub fn propose(
    source: &Value,
    tool: &str,
    taxonomy: Option<&LabelTableName>,
    drawn: &[Drawn],
) -> Result<Value, EditError> {
    let Split { answered, proposals } = split(source);
    // A program may name the table of a scan without labels, but never moves people's labels.
    let taxonomy = taxonomy.filter(|_| answered.get("annotations").is_none() && !drawn.is_empty());
    let document = with_taxonomy(&answered, taxonomy, drawn)?;
    let to_annotation = |drawn: &Drawn| {
        let mut annotation = json!({
            "image": drawn.image, "label": drawn.label, "shape": drawn.shape,
            "method": "tool", "tool": tool,
        });
        if let Some(confidence) = &drawn.confidence {
            annotation["confidence"] = confidence.as_str().into();
        }
        annotation
    };
    let others = proposals.iter().copied().filter(|it| it["tool"] != tool).cloned();
    let edited = attach(document, others.chain(drawn.iter().map(to_annotation)).collect())?;
    let unchanged = attach(answered.into_owned(), proposals.into_iter().cloned().collect())?;
    Ok(if edited == unchanged { source.clone() } else { edited })
}
