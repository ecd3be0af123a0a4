//! The differences between an agreement and the successor that replaces it.

use precinto_protocol::agreements::{Agreement, Share, Terms, annex::Clause};
use precinto_wire::agreements::TermChange;

use super::annexes::newest_share;

/// Returns the differences between an agreement and a successor with these parties and terms. Each
/// comes with the clauses of its annex.
pub(super) fn changes(
    (old, old_annex): (&Agreement, &[Clause]),
    parties: &[String],
    (new, new_annex): (&Terms, &[Clause]),
) -> Vec<TermChange> {
    let types = |terms: &Terms| Vec::from_iter(terms.shares.iter().map(|it| it.record_type));
    let old_parties = Vec::from_iter(old.parties.iter().map(|it| it.member.clone()));
    let old = &old.terms;
    let mut party_changes = list_changes("parties", &old_parties, parties);
    // Report a party that the successor lacks as omitted, not as removed. The successor replaces
    // the old agreement only among its own parties, so the old agreement still applies to the
    // omitted party.
    party_changes
        .iter_mut()
        .filter(|it| it.effect == "removes")
        .for_each(|it| it.effect = "omits".into());
    let mut all_changes = [
        party_changes,
        list_changes("purposes", &old.purposes, &new.purposes),
        list_changes("records", &types(old), &types(new)),
    ]
    .concat();
    for share in &new.shares {
        let before = old.shares.iter().find(|it| it.record_type == share.record_type);
        let record_type = Some(share.record_type.to_string());
        let compare =
            |it| share_changes(&newest_share(it, old_annex), &newest_share(share, new_annex));
        let changes = before.map(compare).unwrap_or_default();
        all_changes.extend(
            changes.into_iter().map(|it| TermChange { record_type: record_type.clone(), ..it }),
        );
    }
    for ((term, before), (_, after)) in scalar_terms(old).into_iter().zip(scalar_terms(new)) {
        if before != after {
            all_changes.push(TermChange { before, after, ..change("changes", term, Vec::new()) });
        }
    }
    all_changes
}

/// Returns the terms that are single values. `valid_from` is left out, because every successor has
/// its own first day.
fn scalar_terms(terms: &Terms) -> [(&'static str, Option<String>); 5] {
    [
        ("valid_until", terms.valid_until.map(|it| it.to_string())),
        ("keep_days", terms.keep_days.map(|it| it.to_string())),
        ("onward", terms.onward.map(|it| it.to_string())),
        ("two_persons", terms.two_persons.map(|it| it.to_string())),
        ("text", terms.text.map(|it| it.to_hex())),
    ]
}

fn change(effect: &str, term: &str, values: Vec<String>) -> TermChange {
    TermChange { effect: effect.into(), term: term.into(), values, ..TermChange::default() }
}

fn added_and_removed(term: &str, added: Vec<String>, removed: Vec<String>) -> Vec<TermChange> {
    let all_changes = [change("adds", term, added), change("removes", term, removed)];
    all_changes.into_iter().filter(|it| !it.values.is_empty()).collect()
}

fn only_in<T: PartialEq + ToString>(list: &[T], other: &[T]) -> Vec<String> {
    list.iter().filter(|it| !other.contains(it)).map(ToString::to_string).collect()
}

fn list_changes<T: PartialEq + ToString>(term: &str, old: &[T], new: &[T]) -> Vec<TermChange> {
    added_and_removed(term, only_in(new, old), only_in(old, new))
}

/// Compares two filter lists of a [`Share`], such as its HS chapters. An empty list means no
/// restriction.
fn filter_changes<T: PartialEq + ToString>(term: &str, old: &[T], new: &[T]) -> Vec<TermChange> {
    // A filter lists the only values that are shared. So a new filter `[30]` removes all chapters
    // except 30 from the share, and dropping that filter adds all chapters except 30.
    let (effect, filter) = match (old, new) {
        ([], [_, ..]) => ("removes", new),
        ([_, ..], []) => ("adds", old),
        _ => return list_changes(term, old, new),
    };
    vec![TermChange { except: true, ..change(effect, term, only_in(filter, &[])) }]
}

/// Compares the effective terms for one record type.
fn share_changes(old: &Share, new: &Share) -> Vec<TermChange> {
    let newly_shared = |after: &Share, before: &Share| {
        Vec::from_iter(before.withheld.iter().filter(|it| !after.withholds(it)).cloned())
    };
    let mut fields = added_and_removed("fields", newly_shared(new, old), newly_shared(old, new));
    // If a newly shared field has nested fields that stay withheld, list those too.
    if let Some(added) = fields.iter_mut().find(|it| it.effect == "adds") {
        // This temporary `Share` only serves to match paths: its `withholds` is true for the added
        // fields and for the fields nested in them.
        let added_fields = Share { withheld: added.values.clone(), ..new.clone() };
        added.staying =
            new.withheld.iter().filter(|it| added_fields.withholds(it)).cloned().collect();
    }
    [
        fields,
        filter_changes("chapters", &old.chapters, &new.chapters),
        filter_changes("categories", &old.categories, &new.categories),
        filter_changes("aeo_types", &old.aeo_types, &new.aeo_types),
        filter_changes("aeo_roles", &old.aeo_roles, &new.aeo_roles),
    ]
    .concat()
}

#[cfg(test)]
mod tests {
    use precinto_protocol::{commitment::RecordType, records::Category};

    use super::*;

    fn share(withheld: &[&str], categories: &[Category], annex: &[Clause]) -> Share {
        let share = Share {
            record_type: RecordType::ControlResult,
            withheld: withheld.iter().map(|it| (*it).into()).collect(),
            chapters: Vec::new(),
            categories: categories.into(),
            aeo_types: Vec::new(),
            aeo_roles: Vec::new(),
        };
        newest_share(&share, annex)
    }

    fn describe_changes(old: &Share, new: &Share) -> Vec<String> {
        let describe = |change: TermChange| {
            let except = if change.except { " except" } else { "" };
            let staying = if change.staying.is_empty() {
                String::new()
            } else {
                format!(" but not {}", change.staying.join(" "))
            };
            format!(
                "{} {}{except} {}{staying}",
                change.effect,
                change.term,
                change.values.join(" ")
            )
        };
        share_changes(old, new).into_iter().map(describe).collect()
    }

    #[test]
    fn changes_list_added_and_removed_fields_and_categories() {
        let narrow = share(&["/author", "/place"], &[Category::Narcotics], &[]);
        let wide = share(&[Share::WITH_PHOTOS, "/author/remarks", "/place"], &[], &[]);
        assert_eq!(
            describe_changes(&narrow, &wide),
            [
                "adds fields /author /photos but not /author/remarks",
                "adds categories except narcotics"
            ]
        );
        assert_eq!(
            describe_changes(&wide, &narrow),
            ["removes fields /author /photos", "removes categories except narcotics"]
        );
        assert_eq!(describe_changes(&narrow, &narrow), [""; 0]);
    }

    #[test]
    fn a_successor_lists_only_the_fields_that_its_annex_really_adds() {
        let annex = [Clause::schema("control-result/3".into())];
        let old = share(&["/operators"], &[], &[]);
        let new = share(&["/operators", "/vessels"], &[], &annex);
        let fields = "fields /vehicles /seal_numbers /transport_documents";
        assert_eq!(describe_changes(&old, &new), [format!("adds {fields}")]);
        assert_eq!(describe_changes(&new, &old), [format!("removes {fields}")]);
    }
}
