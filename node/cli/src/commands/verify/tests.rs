//! `precinto verify` on the shared vectors.

use base64ct::{Base64, Encoding};
use clap::Parser;
use precinto_protocol::{
    cbor,
    genesis::Genesis,
    proof::{ProofBundle, list::ListProof, question::ProofFile},
};
use precinto_server::keyfile;
use serde_json::{Value, json};

use super::{
    Verify, current,
    description::{Conclusion, Description},
    signers::chain_failure,
    trust,
    trust::TrustFile,
};
use crate::{exit::ConditionNotMet, target::TargetArgs};

const GOVERNANCE: &str = include_str!("../../../../../schemas/vectors/governance.json");
const CHAIN: &str = include_str!("../../../../../schemas/vectors/chain.json");
const CONTRACT_STATES: &str = include_str!("../../../../../schemas/vectors/contract-state.json");
const DOCUMENTS: &str = include_str!("../../../../../schemas/vectors/document-proofs.json");
const LISTS: &str = include_str!("../../../../../schemas/vectors/list.json");
const QUESTIONS: &str = include_str!("../../../../../schemas/vectors/question.json");
const REPORTS: &str = include_str!("../../../../../schemas/vectors/report.json");
const WITHHOLDINGS: &str = include_str!("../../../../../schemas/vectors/withholding.json");
const PROOFS: &str = include_str!("../../../../../schemas/vectors/proof.json");

#[derive(Parser)]
struct Command {
    #[command(flatten)]
    verify: Verify,
    #[command(flatten)]
    target: TargetArgs,
}

/// Runs `precinto verify` with options on the content of a file.
fn verify(file: &[u8], trusted: &TrustFile, options: &[&str]) -> anyhow::Result<Conclusion> {
    let Command { verify, target } = Command::parse_from([&["verify", "-"], options].concat());
    let mut description =
        verify.verify_file(file, &verify.build_context(trusted, "".as_ref(), &target)?)?;
    verify.conclude(&mut description, trusted).map(|()| description.conclusion)
}

fn decode_base64(base64: &Value) -> Vec<u8> {
    Base64::decode_vec(base64.as_str().unwrap()).unwrap()
}

#[test]
fn an_error_message_never_shows_a_root_key_as_a_node_number() {
    let vectors: Value = serde_json::from_str(GOVERNANCE).unwrap();
    let genesis: Genesis = cbor::decode(&decode_base64(&vectors["genesis"])).unwrap();
    let mut trusted = TrustFile::from(&genesis);
    assert_eq!(serde_json::to_value(&trusted.signers).unwrap(), vectors["trust"]["signers"]);
    for vector in vectors["refused"].as_array().unwrap() {
        trusted.pin = serde_json::from_value(vector["pin"].clone()).unwrap();
        let bundle = ProofBundle::decode(&decode_base64(&vector["bundle"])).unwrap();
        let error = trust::parse(&trusted).unwrap().bundle(&bundle).unwrap_err();
        let message = chain_failure(error).to_string();
        // Root keys sign under ids just above 2^48, which start with these digits.
        assert!(!message.contains("2814749767"), "{message}");
    }
}

#[test]
fn an_unlisted_contract_causes_an_error_instead_of_an_unmet_condition() {
    let vectors: Value = serde_json::from_str(PROOFS).unwrap();
    let revoked = &vectors["accepted"][0];
    let bundle = ProofBundle::decode(&decode_base64(&revoked["bundle"])).unwrap();
    let mut trusted: TrustFile = serde_json::from_value(revoked["trust"].clone()).unwrap();
    let answer = |trusted: &TrustFile| verify(&bundle.encode(), trusted, &["--check"]).unwrap_err();
    assert!(answer(&trusted).is::<ConditionNotMet>());
    trusted.contracts.remove("aeo");
    assert!(answer(&trusted).to_string().contains("does not list the contract with id 2"));
}

#[test]
fn a_check_fails_for_an_issuer_that_left_or_is_unproven() {
    let vectors: Value = serde_json::from_str(CHAIN).unwrap();
    let former = &vectors["former"];
    let trusted: TrustFile = serde_json::from_value(former["trust"].clone()).unwrap();
    for proof in former["proofs"].as_array().unwrap() {
        let mut bundle = ProofBundle::decode(&decode_base64(&proof["bundle"])).unwrap();
        let expected = &proof["questions"][0];
        let passes = |bundle: &ProofBundle, options: &[&str]| {
            let result = verify(&bundle.encode(), &trusted, &[&["--check"], options].concat());
            result.inspect_err(|it| assert!(it.is::<ConditionNotMet>(), "{it}")).is_ok()
        };
        assert_eq!(passes(&bundle, &[]), expected["reason"] == "due", "{expected}");
        let document = ["--document", former["document"].as_str().unwrap()];
        assert_eq!(
            passes(&bundle, &document),
            expected["document_standing"] == "valid",
            "{expected}"
        );
        // Check again without the claims about the document and the arrangement. Then also remove
        // the claim about the aliases.
        for removed_count in [2, 1] {
            bundle.claims.truncate(bundle.claims.len() - removed_count);
            assert_eq!(passes(&bundle, &[]), expected["standing"] == "valid", "{expected}");
        }
    }
}

#[test]
fn the_check_of_a_list_needs_every_row_and_the_right_key() {
    let vectors: Value = serde_json::from_str(LISTS).unwrap();
    let trusted: TrustFile = serde_json::from_value(vectors["trust"].clone()).unwrap();
    let directory = tempfile::tempdir().unwrap();
    let key = directory.path().join("lookup.key");
    keyfile::create(&key, &keyfile::parse(vectors["lookup_key"].as_str().unwrap()).unwrap())
        .unwrap();
    let check = |vector: &Value, options: &[&str]| {
        verify(&decode_base64(&vector["file"]), &trusted, &[&["--check"], options].concat())
            .map(drop)
    };
    let with_key = ["--lookup-key", key.to_str().unwrap()];
    for vector in vectors["accepted"].as_array().unwrap() {
        let are_all_eligible =
            vector["rows"].as_array().unwrap().iter().all(|it| it["reason"] == "due");
        let outcome = check(vector, &with_key).map_err(|it| it.is::<ConditionNotMet>());
        assert_eq!(
            outcome,
            if are_all_eligible { Ok(()) } else { Err(true) },
            "{}",
            vector["name"]
        );
    }
    for vector in vectors["refused"].as_array().unwrap() {
        let error = check(vector, &with_key).unwrap_err().to_string();
        assert!(error.starts_with("PROVES NOTHING"), "{error}");
    }
    let error = check(&vectors["accepted"][0], &["--party", "cl-sna"]).unwrap_err();
    assert!(error.to_string().contains("its own question"), "{error}");
}

#[test]
fn a_trust_file_accepts_only_updates_that_extend_it() {
    let vectors: Value = serde_json::from_str(CHAIN).unwrap();
    let file = |name: &str| -> TrustFile {
        serde_json::from_value(vectors["trusts"][name]["file"].clone()).unwrap()
    };
    let update = |old, new| current::extend(old, file(new)).ok();
    assert_eq!(update(file("set-2"), "current"), Some(file("current")));
    assert_eq!(
        update(TrustFile { seals: None, ..file("linked") }, "current"),
        Some(file("linked"))
    );
    assert_eq!(update(TrustFile { seals: None, ..file("pinned") }, "set-2"), None);
    for other in ["set-2", "early-time", "version-3"] {
        assert_eq!(update(file("current"), other), None, "{other}");
    }
}

fn question_vectors() -> (Value, TrustFile) {
    let vectors: Value = serde_json::from_str(QUESTIONS).unwrap();
    let trusted = serde_json::from_value(vectors["trust"].clone()).unwrap();
    (vectors, trusted)
}

fn file_named(vectors: &Value, name: &str) -> Vec<u8> {
    decode_base64(
        &vectors["accepted"].as_array().unwrap().iter().find(|it| it["name"] == name).unwrap()["file"],
    )
}

#[test]
fn check_uses_the_stored_query_and_options_override_its_fields() {
    let (vectors, trusted) = question_vectors();
    let passes = |file: &[u8], options: &[&str]| {
        let result = verify(file, &trusted, &[&["--check"], options].concat());
        result.inspect_err(|it| assert!(it.is::<ConditionNotMet>(), "{it}")).is_ok()
    };
    for vector in vectors["accepted"].as_array().unwrap() {
        let file = decode_base64(&vector["file"]);
        assert_eq!(passes(&file, &[]), vector["yes"] == true, "{}", vector["name"]);
        let Conclusion { answer, subject, .. } = verify(&file, &trusted, &[]).unwrap();
        assert_eq!(answer.starts_with("NOT "), vector["yes"] != true, "{answer}");
        assert!(
            [&vector["number"], &vector["holder"]]
                .iter()
                .all(|it| subject.contains(it.as_str().unwrap_or(""))),
            "{subject}"
        );
    }
    assert!(passes(&file_named(&vectors, "a benefit in another role"), &["--role", "exporter"]));
    assert!(!passes(&file_named(&vectors, "a benefit"), &["--role", "broker"]));
    let earlier = file_named(&vectors, "the same number before its suspension");
    let notes = verify(&earlier, &trusted, &[]).unwrap().notes;
    assert_eq!(notes, ["At the time of the proof, the answer is: NOT VALID: suspended"]);
}

#[test]
fn query_options_do_not_inherit_the_effective_time_of_the_file() {
    let (vectors, trusted) = question_vectors();
    let time =
        |name| ProofFile::decode(&file_named(&vectors, name)).unwrap().question.unwrap().as_of;
    let mut file =
        ProofFile::decode(&file_named(&vectors, "a benefit of a suspended operator")).unwrap();
    let before = time("the same number before its suspension").effective_ms;
    file.question.as_mut().unwrap().as_of.effective_ms = before;
    let passes = |options: &[&str]| {
        verify(&file.encode(), &trusted, &[&["--check"], options].concat()).is_ok()
    };
    let role = ["--role", "exporter"];
    let before = before.to_string();
    assert_eq!(
        [passes(&[]), passes(&role), passes(&[role, ["--effective", &before]].concat())],
        [true, false, true]
    );
}

#[test]
fn query_options_do_not_inherit_the_recorded_time_of_the_file() {
    let (vectors, trusted) = question_vectors();
    let read = |name| ProofFile::decode(&file_named(&vectors, name)).unwrap();
    let before = read("the same number before its suspension").question.unwrap().as_of.effective_ms;
    let mut file = read("a number now");
    let now = file.bundle.head.block.time_ms.to_string();
    file.question.as_mut().unwrap().as_of.recorded_ms = before;
    let passes = |options: &[&str]| {
        verify(&file.encode(), &trusted, &[&["--check"], options].concat()).is_ok()
    };
    let effective = ["--effective", &now];
    let before = before.to_string();
    assert_eq!(
        [passes(&[]), passes(&effective), passes(&[effective, ["--known", &before]].concat())],
        [true, false, true]
    );
}

#[test]
fn a_report_sorts_its_files_by_result_and_escapes_html() {
    let (vectors, trusted) = question_vectors();
    let directory = tempfile::tempdir().unwrap();
    let path_of = |name: &str| directory.path().join(name);
    let good = file_named(&vectors, "a status with the issuer's details");
    let mut other_network = ProofFile::decode(&good).unwrap();
    other_network.bundle.head.block.channel.0[0] ^= 1;
    let future_format = [&good[..2], b"precinto/answer/9", &good[19..]].concat();
    std::fs::create_dir(path_of("sub")).unwrap();
    for (name, content) in [
        ("sub/<i>good.precinto", &good[..]),
        ("altered.bin", &decode_base64(&vectors["refused"][0]["file"])),
        ("empty.precinto", b""),
        ("other.precinto", &other_network.encode()),
        ("later.precinto", &future_format),
        ("notes.txt", b"TO DO"),
        ("._other.precinto", b"\0\x05\x16\x07"),
        ("trust.json", &serde_json::to_vec(&trusted).unwrap()),
    ] {
        std::fs::write(path_of(name), content).unwrap();
    }
    let run = |report: &str| {
        let [directory, trust, report] = [path_of(""), path_of("trust.json"), path_of(report)]
            .map(|it| it.display().to_string());
        let Command { verify, target } =
            Command::parse_from(["verify", &directory, "--trust", &trust, "--report", &report]);
        (verify.run(&target, false).is_ok(), std::fs::read(report).unwrap())
    };
    let (has_succeeded, report) = run("report.json");
    let report: Value = serde_json::from_slice(&report).unwrap();
    let results = report["files"]
        .as_array()
        .unwrap()
        .iter()
        .map(|it| format!("{} {}", it["path"], it["result"]).replace('"', ""));
    assert_eq!(
        Vec::from_iter(results),
        [
            "altered.bin refused",
            "empty.precinto refused",
            "other.precinto other-network",
            "._other.precinto not-checked",
            "later.precinto not-checked",
            "notes.txt not-checked",
            "sub/<i>good.precinto verified"
        ]
    );
    assert!(!has_succeeded);
    for name in ["altered.bin", "empty.precinto", "other.precinto", "later.precinto"] {
        assert!(!run("report.json").0, "{name}");
        std::fs::remove_file(path_of(name)).unwrap();
    }
    let (has_succeeded, page) = run("report.html");
    let page = String::from_utf8(page).unwrap();
    assert!(
        has_succeeded
            && page.contains("Lanas &lt;b&gt;del")
            && page.contains("&lt;i&gt;good")
            && !page.contains("<i>")
    );
    assert!(run("report.xlsx").1.starts_with(b"PK"));
}

#[test]
fn an_operator_that_the_issuer_disclosed_needs_no_lookup_key() {
    let (vectors, trusted) = question_vectors();
    let check = |name, rut| {
        verify(&file_named(&vectors, name), &trusted, &["--check", "--operator", "uy-rut", rut])
            .is_ok()
    };
    assert!(check("a status with the issuer's details", "217770250014"));
    assert!(!check("a status with the issuer's details", "214033020011"));
    assert!(!check("the same without them", "217770250014"));
    assert!(!check("another identifier than the record lists", "214033020011"));
}

/// Returns the report on the files of a directory.
fn report_on(directory: &std::path::Path, trust: &std::path::Path) -> anyhow::Result<Value> {
    let out = directory.with_extension("json");
    let [directory, trust, report] = [directory, trust, &out].map(|it| it.to_str().unwrap());
    let Command { verify, target } =
        Command::parse_from(["verify", directory, "--trust", trust, "--report", report]);
    verify.run(&target, false)?;
    Ok(serde_json::from_slice(&std::fs::read(out)?)?)
}

#[test]
fn a_report_marks_exactly_the_answers_that_newer_data_changes() {
    let vectors = serde_json::from_str::<Value>(REPORTS).unwrap();
    let root = tempfile::tempdir().unwrap();
    let trust = root.path().join("trust.json");
    std::fs::write(&trust, vectors["trust"].to_string()).unwrap();
    for (set_index, set) in vectors["sets"].as_array().unwrap().iter().enumerate() {
        let directory = root.path().join(set_index.to_string());
        let files = set.as_array().unwrap();
        std::fs::create_dir(&directory).unwrap();
        for file in files {
            std::fs::write(
                directory.join(file["name"].as_str().unwrap()),
                decode_base64(&file["file"]),
            )
            .unwrap();
        }
        let report = report_on(&directory, &trust).unwrap();
        for file in files {
            let rows = report["files"].as_array().unwrap();
            let row = rows.iter().find(|row| row["path"] == file["name"]).unwrap();
            let marks = match row["entries"].as_array() {
                Some(entries) => entries.iter().map(|it| it["overtaken"].is_string()).collect(),
                None => vec![row["overtaken"] == true],
            };
            assert_eq!(Value::from(marks.clone()), file["overtaken"], "set {set_index}: {row}");
            assert_eq!(row["overtaken"], marks.contains(&true));
            let limits_recorded_time = row["question"].as_str().unwrap().contains("recorded by");
            assert_eq!(limits_recorded_time, file["cut_off"] == true, "{row}");
        }
    }
}

#[test]
fn a_replaced_key_changes_the_fingerprint_and_contradicts_the_genesis() {
    let vectors = serde_json::from_str::<Value>(GOVERNANCE).unwrap();
    let root = tempfile::tempdir().unwrap();
    let genesis = decode_base64(&vectors["genesis"]);
    let mut trusted = TrustFile::from(&cbor::decode::<Genesis>(&genesis).unwrap());
    let directory = root.path().join("files");
    let trust = root.path().join("trust.json");
    std::fs::create_dir(&directory).unwrap();
    std::fs::write(directory.join("a.precinto"), decode_base64(&vectors["accepted"][0]["bundle"]))
        .unwrap();
    let fingerprint =
        |it: &TrustFile| trust::parse(it).unwrap().fingerprint(&it.contracts).to_hex();
    let genuine = fingerprint(&trusted);
    trust::write(&trusted, &trust).unwrap();
    std::fs::write(root.path().join("genesis.cbor"), genesis).unwrap();
    assert_eq!(report_on(&directory, &trust).unwrap()["fingerprint"], genuine);

    trusted.signers[0].key = trusted.signers[1].key.clone();
    assert_ne!(fingerprint(&trusted), genuine);
    trust::write(&trusted, &trust).unwrap();
    assert!(
        report_on(&directory, &trust).unwrap_err().to_string().contains("contradicts the genesis")
    );
}

fn describe_vector(bundle: &Value, trust_file: &Value) -> Description {
    let trusted: TrustFile = serde_json::from_value(trust_file.clone()).unwrap();
    let Command { verify, target } = Command::parse_from(["verify", "-"]);
    let ctx = verify.build_context(&trusted, "".as_ref(), &target).unwrap();
    verify.verify_file(&decode_base64(bundle), &ctx).unwrap()
}

#[test]
fn the_state_of_a_contract_is_shown_only_if_complete_and_under_a_proven_name() {
    let vectors: Value = serde_json::from_str(CONTRACT_STATES).unwrap();
    for vector in vectors["accepted"].as_array().unwrap() {
        let description = describe_vector(&vector["bundle"], &vectors["trust"]);
        let mut states = description.json["proves"].as_array().unwrap().clone();
        states.retain_mut(|it| {
            it.as_object_mut().unwrap().remove("kind").unwrap() == "contract-state"
        });
        assert_eq!(&states, vector["states"].as_array().unwrap(), "{}", vector["name"]);
        let has_warning = description.warnings.iter().any(|it| it.contains("not interpreted"));
        assert_eq!(has_warning, states.is_empty(), "{}", vector["name"]);
        assert!(!description.passes_check);
        if let Some(answer) = vector["answer"].as_str() {
            assert_eq!(description.conclusion.answer, answer);
        }
    }
    let trusted: TrustFile = serde_json::from_value(vectors["trust"].clone()).unwrap();
    for vector in vectors["refused"].as_array().unwrap() {
        let error = verify(&decode_base64(&vector["bundle"]), &trusted, &[]).unwrap_err();
        assert!(error.to_string().contains("the state does not contain"), "{error}");
    }
}

#[test]
fn a_document_has_the_answers_of_the_vectors() {
    let vectors: Value = serde_json::from_str(DOCUMENTS).unwrap();
    for vector in vectors["proofs"].as_array().unwrap() {
        let name = &vector["name"];
        let description = describe_vector(&vector["file"], &vectors["trust"]);
        let claims = description.json["proves"].as_array().unwrap();
        for field in ["document", "standing", "later_status", "holder", "later_holder"] {
            assert_eq!(claims[0][field], vector[field], "{name}: {field}");
        }
        let items = |list: &Value| list.as_array().cloned().unwrap_or_default();
        let changes = items(&claims[0]["changes"]).into_iter();
        let changes = changes.map(|it| json!([it["action"], it["holder"]]));
        assert_eq!(Value::from_iter(changes), vector["changes"], "{name}");
        let mut missing_exits = Vec::new();
        for movement in claims[1..].iter().flat_map(|it| it["movements"].as_array().unwrap()) {
            for mut exit in items(&movement["missing_exits"]) {
                exit["entry"] = movement["number"].clone();
                missing_exits.push(exit);
            }
        }
        assert_eq!(Value::from(missing_exits), vector["missing_exits"], "{name}");

        let Conclusion { yes, notes, .. } = &description.conclusion;
        let is_unchanged = vector["later_status"].is_null() && vector["later_holder"].is_null();
        assert_eq!(description.passes_check, vector["standing"] == "valid", "{name}");
        assert_eq!(*yes == Some(true), description.passes_check && is_unchanged, "{name}");
        assert_eq!(notes.is_empty(), is_unchanged, "{name}");
        let later_holder = vector["later_holder"].as_str();
        assert!(later_holder.is_none_or(|key| notes[0].contains(key)), "{name}");
    }
}

#[test]
fn only_a_committed_call_shows_its_arguments() {
    let vectors: Value = serde_json::from_str(PROOFS).unwrap();
    let accepted = vectors["accepted"].as_array().unwrap();
    let vector = accepted.iter().find(|it| it["name"] == "two transactions").unwrap();
    let description = describe_vector(&vector["bundle"], &vector["trust"]);
    let claims = &description.json["proves"];
    assert!(claims[0].get("arguments").is_some());
    assert_eq!(claims[1]["status"], "rejected");
    assert!(claims[1].get("arguments").is_none());
}

#[test]
fn a_withholding_leads_the_text_and_leaves_the_json_answer_unchanged() {
    let vectors: Value = serde_json::from_str(WITHHOLDINGS).unwrap();
    let trusted: TrustFile = serde_json::from_value(vectors["trust"].clone()).unwrap();
    let file = decode_base64(&vectors["answers"][4]["file"]);
    let status = verify(&file, &trusted, &["--check"]).unwrap();
    assert_eq!(status.headline(), "BENEFITS WITHHELD by br-rfb; status at the issuer: valid");
    assert_eq!(status.answer, "VALID");
    assert_eq!(status.yes, Some(false));

    let mut list = ListProof::decode(&decode_base64(&vectors["list"]["file"])).unwrap();
    list.parts.truncate(1);
    list.parts[0].rows.truncate(1);
    let single = verify(&list.encode(), &trusted, &[]).unwrap();
    assert_eq!(single.headline(), "NOT ELIGIBLE: withheld");
    assert!(single.about().starts_with("UY-VALID of uy-dna"));
    assert_eq!(single.answer, "Of 1 rows: 0 eligible, 1 not eligible, 0 not proven");
    assert_eq!(single.yes, Some(false));

    list.as_of.effective_ms = 0;
    let earlier = verify(&list.encode(), &trusted, &[]).unwrap();
    assert_eq!(earlier.notes[0], "At the time of the proof, the answer is: NOT ELIGIBLE: withheld");
}
