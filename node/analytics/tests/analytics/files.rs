//! Damaged and hostile model files.

use std::sync::LazyLock;

use precinto_analytics::{FEATURES, Model, Parameters, TrainingSet};
use serde_json::{Value, json};

use crate::{DOCUMENTS, POOLED, TRAINED, inputs, set_of};

const TREE: &str = "/learner/gradient_booster/model/trees/0";

fn fit(set: &TrainingSet, trees: usize) -> Vec<u8> {
    set.train(Parameters { trees, depth: 2, ..Parameters::default() }, None, &mut || ())
        .unwrap()
        .file
}

/// A model of one member, which has too few findings for any threat.
fn small() -> Vec<u8> {
    static FILE: LazyLock<Vec<u8>> =
        LazyLock::new(|| fit(&set_of(inputs(&DOCUMENTS[..1_000])).unwrap(), 2));
    FILE.clone()
}

/// The file as other software would write it: without the checksum.
fn foreign() -> Value {
    let mut file: Value = serde_json::from_slice(&small()).unwrap();
    file["learner"]["attributes"] = json!({});
    file
}

#[test]
fn each_kind_of_invalid_file_is_refused_with_its_cause() {
    let foreign = foreign();
    Model::read(foreign.to_string().as_bytes()).unwrap();
    let in_tree = |place: &str| format!("{TREE}/{place}");
    for (place, value, cause) in [
        (in_tree("left_children/0"), json!(99), "tree 0: node 0 has the invalid child index 99"),
        (in_tree("right_children/0"), json!(-1), "invalid child index -1"),
        (in_tree("left_children/0"), json!(0), "cycle"),
        (in_tree("right_children/0"), json!(1), "shared node"),
        (in_tree("split_indices/0"), json!(FEATURES.len()), "refers to the unknown feature 26"),
        (in_tree("split_type/0"), json!(1), "categorical"),
        (in_tree("sum_hessian/1"), json!(0.0), "impossible cover"),
        (in_tree("sum_hessian/1"), json!(1e9), "impossible cover"),
        (in_tree("default_left"), json!([]), "differ in length"),
        ("/learner/gradient_booster/model/trees".into(), json!([]), "has 0 trees"),
        ("/learner/gradient_booster/name".into(), json!("dart"), "must be gbtree"),
        ("/learner/objective/name".into(), json!("reg:squarederror"), "binary:logistic"),
        ("/learner/feature_names/0".into(), json!("rate_exporter"), "in this order"),
        ("/learner/learner_model_param/base_score".into(), json!("[1E0]"), "base_score"),
        ("/learner/learner_model_param/num_target".into(), json!("2"), "several targets"),
        ("/learner".into(), json!(7), "not an XGBoost JSON model"),
    ] {
        let mut file = foreign.clone();
        *file.pointer_mut(&place).unwrap() = value;
        let error = Model::read(file.to_string().as_bytes()).err().unwrap().to_string();
        assert!(error.contains(cause), "{place}: {error}");
    }
}

#[test]
fn the_weights_of_dropout_count_and_an_unknown_key_is_refused() {
    let log_odds = |weights: Value| {
        let mut file = foreign();
        file["learner"]["gradient_booster"]["model"]["weight_drop"] = weights;
        let file = file.to_string().into_bytes();
        Model::check_keys(&file).unwrap();
        let score = Model::read(&file).unwrap().overall().predict(&[1.0; FEATURES.len()]);
        (score / (1.0 - score)).ln()
    };
    let [none, half, whole] = [0.0, 0.5, 1.0].map(|it| log_odds(json!([it, it])));
    assert!(none != whole && (half - (none + whole) / 2.0).abs() < 1e-6, "{none} {half} {whole}");
    assert_eq!(log_odds(Value::Null), whole);
    for place in ["", "/learner/gradient_booster", "/learner/gradient_booster/model", TREE] {
        let mut file = foreign();
        file.pointer_mut(place).unwrap()["leaf_scale"] = json!([2]);
        let error = Model::check_keys(file.to_string().as_bytes()).unwrap_err();
        assert!(error.to_string().contains("leaf_scale"), "{error}");
    }
}

#[test]
fn a_head_of_a_threat_is_validated_too() {
    let mut file: Value = serde_json::from_slice(&TRAINED.file).unwrap();
    file["learner"]["attributes"] = json!({});
    *file.pointer_mut(&format!("/threats/revenue{TREE}/left_children/0")).unwrap() = json!(0);
    let error = Model::read(file.to_string().as_bytes()).err().unwrap().to_string();
    assert!(error.starts_with("head revenue: tree 0:"), "{error}");
}

#[test]
fn only_a_file_of_other_software_takes_its_feature_version_from_its_table() {
    let version = |file: &str, of_table| {
        let model = Model::read(file.as_bytes()).map_err(|it| it.to_string())?;
        let own = model.feature_version();
        Ok::<_, String>([own, model.with_default_version(of_table).feature_version()])
    };
    let stating = |stated: &str| {
        let mut file = foreign();
        file["learner"]["attributes"] = json!({ "precinto_feature_version": stated });
        file.to_string()
    };
    assert_eq!(version(&String::from_utf8(small()).unwrap(), 2), Ok([3, 3]));
    assert_eq!(version(&released(), 3), Ok([2, 2]));
    assert_eq!(version(&stating("2"), 3), Ok([2, 2]));
    assert_eq!(version(&foreign().to_string(), 3), Ok([2, 3]));
    assert_eq!(version(&foreign().to_string(), 1), Ok([2, 2]), "version 1 has other columns");
    assert!(version(&stating("5"), 3).unwrap_err().contains("needs feature version \"5\""));
    assert!(version(&stating("1"), 3).unwrap_err().contains("feature names must be"));
}

/// The file as release 0.3.0 would write it: with a checksum, and without a feature version.
fn released() -> String {
    let mut file = foreign();
    let blank = "0".repeat(64);
    file["learner"]["attributes"] = json!({ "precinto_sha256": blank });
    let text = file.to_string();
    text.replacen(&blank, &precinto_protocol::hash::sha256(&[text.as_bytes()]).to_hex(), 1)
}

#[test]
fn trees_after_the_best_iteration_are_dropped_except_in_version_1() {
    let read = |best: &str, version: u64| {
        let mut file = foreign();
        file["learner"]["attributes"] = json!({"best_iteration": best});
        if version == 1 {
            file["holdout"].take();
            file["learner"]["feature_names"].as_array_mut().unwrap().truncate(20);
            let trees = file.pointer_mut("/learner/gradient_booster/model/trees").unwrap();
            for tree in trees.as_array_mut().unwrap() {
                tree["split_indices"].as_array_mut().unwrap().fill(json!(0));
            }
        }
        let model = Model::read(file.to_string().as_bytes()).map_err(|it| it.to_string())?;
        Ok::<_, String>((model.feature_version(), model.overall().tree_count()))
    };
    assert_eq!([read("0", 2), read("1", 2), read("0", 1)], [Ok((2, 1)), Ok((2, 2)), Ok((1, 2))]);
    assert_eq!(read("2", 2), Err("best_iteration \"2\" is not a round of the model".into()));
}

#[test]
fn a_holdout_model_must_be_the_model_without_the_test_period() {
    let trained_on = |is_used: &dyn Fn(usize, &mut Value) -> bool, trees| {
        let mut documents = DOCUMENTS.clone();
        let mut at = 0;
        documents.retain_mut(|(_, document)| {
            at += 1;
            is_used(at, document)
        });
        Model::read(&fit(&set_of(inputs(&documents)).unwrap(), trees)).unwrap()
    };
    let is_early = |it: &Value| it["entered"].as_str().unwrap() < "2025-10";
    let model = trained_on(&|_, _| true, 30);
    let check =
        |holdout: &Model| POOLED.check_holdout(&model, holdout).map_err(|it| it.to_string());
    assert!(check(&trained_on(&|_, it| is_early(it), 30)).unwrap() > 0.7);
    assert!(check(&model).unwrap_err().contains("the same scores"));
    assert!(check(&trained_on(&|_, _| true, 29)).unwrap_err().contains("as many rows"));
    let unrelated = |at: usize, it: &mut Value| {
        it["result"] = if at.is_multiple_of(19) { "B1" } else { "A1" }.into();
        is_early(it)
    };
    let error = check(&trained_on(&unrelated, 30)).unwrap_err();
    assert!(error.contains("disagrees"), "{error}");
}

#[test]
fn a_tree_that_is_too_deep_is_refused() {
    let mut file = foreign();
    let nodes = 0..20_001_i64;
    let child = |offset| {
        nodes.clone().map(move |it| if it % 2 == 0 && it < 20_000 { it + offset } else { -1 })
    };
    let all = |value: Value| vec![value; 20_001];
    *file.pointer_mut(TREE).unwrap() = json!({
        "left_children": child(1).collect::<Vec<_>>(), "right_children": child(2).collect::<Vec<_>>(),
        "split_indices": all(json!(0)), "split_conditions": all(json!(1.0)), "split_type": all(json!(0)),
        "default_left": all(json!(0)), "sum_hessian": all(json!(1.0)), "loss_changes": all(json!(0.0)),
    });
    let error = Model::read(file.to_string().as_bytes()).err().unwrap();
    assert_eq!(error.to_string(), "tree 0: the tree is deeper than 10");
}

#[test]
fn no_altered_byte_changes_a_score_unnoticed() {
    let file = small();
    let rows = POOLED.rows();
    let scores = |model: &Model| -> Vec<f64> {
        rows.iter().step_by(50).map(|row| model.overall().predict(row.features)).collect()
    };
    let original = scores(&Model::read(&file).unwrap());
    for at in 0..file.len() {
        let mut altered = file.clone();
        altered[at] ^= 1;
        // Only a change to the checksum's own name passes, and that leaves the trees as they are.
        assert!(
            Model::read(&altered).map_or(true, |model| scores(&model) == original),
            "byte {at}"
        );
    }
}

#[test]
fn no_altered_byte_of_a_file_without_checksum_causes_a_panic() {
    let file = foreign().to_string().into_bytes();
    let row = POOLED.rows().pop().unwrap();
    let mut loaded = 0;
    for (at, byte) in (0..file.len()).flat_map(|at| b"-09e".map(|byte| (at, byte))) {
        let mut altered = file.clone();
        altered[at] = byte;
        if let Ok(model) = Model::read(&altered) {
            assert!((0.0..=1.0).contains(&model.overall().predict(row.features)));
            assert!(model.overall().contributions(row.features).iter().all(|it| it.is_finite()));
            loaded += 1;
        }
    }
    assert!(loaded > 100);
}

#[test]
fn a_file_of_empty_texts_is_refused_before_it_is_parsed() {
    let file = format!(r#"{{"learner":{{"feature_names":[{}""]}}}}"#, r#""","#.repeat(200_000));
    let error = Model::read(file.as_bytes()).err().unwrap();
    assert!(error.to_string().contains("more texts and lists"), "{error}");
}
