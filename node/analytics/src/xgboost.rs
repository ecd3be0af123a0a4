//! The model file: XGBoost's JSON format (`gbtree`, `binary:logistic`, numeric splits).
//!
//! The top-level model gives the overall score. Further models in the same format are nested under
//! two keys that XGBoost ignores: `threats` contains the head (set of trees) of each threat, and
//! `holdout` contains the model whose evaluation is on the model card.

use std::collections::BTreeMap;

use forust_ml::{GradientBooster, tree::Tree};
use precinto_protocol::{
    aeo::Date,
    hash::{Hash, sha256},
};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::{
    Currency, FEATURE_VERSION, FEATURES, Feature, Head, MAX_DEPTH, MAX_MODEL_BYTES, MAX_TREES,
    Model, ModelError, Threat, WINDOW_FEATURE_VERSION, Window, model::logistic,
};

/// Attribute with the file's SHA-256, computed with the digest itself set to zeros. It detects
/// damage to a file that is used without the model's notarized record.
const CHECKSUM: &str = "precinto_sha256";

/// Attribute with the currency of the amounts.
const CURRENCY: &str = "precinto_currency";

/// Attribute with the feature version. Files of versions 1 and 2 lack it, and are recognized by
/// their feature names.
const VERSION: &str = "precinto_feature_version";

/// Attribute with the window, in months. A model without a window lacks it.
const WINDOW: &str = "precinto_window";

/// Attribute with the distributions of inputs and scores in the test period, as JSON.
const PROFILE: &str = "precinto_profile";

/// Attribute of the holdout model with the first day of its test.
const TESTED_FROM: &str = "precinto_tested_from";

/// Attribute with the SHA-256 that an imported file had before it was changed by [`amend`].
const IMPORTED_SHA256: &str = "precinto_imported_sha256";

/// Smallest allowed cover (sum of Hessians) of a tree node. TreeSHAP divides by the cover.
const MIN_COVER: f32 = 1e-9;
/// Largest cover of a node, and largest absolute leaf value.
const MAX_MAGNITUDE: f32 = 1e12;

/// Maximum number of quotes and opening brackets in a file; a tree has about 65.
///
/// This limits the memory for parsing, because strings and lists take far more memory than their
/// JSON. The memory for everything else is proportional to the file size: a number takes 8 bytes of
/// memory for at least 2 bytes of JSON, and a tree node takes 72 bytes for at least 16.
const MAX_DELIMITERS: usize = 200 * MAX_TREES;

/// XGBoost's index for "no child".
const NO_CHILD: i64 = -1;

#[derive(Deserialize)]
struct File {
    learner: Learner,
    #[serde(default)]
    threats: BTreeMap<Threat, HeadFile>,
    holdout: Option<HeadFile>,
}

#[derive(Deserialize)]
struct HeadFile {
    learner: Learner,
}

#[derive(Deserialize)]
struct Learner {
    #[serde(default)]
    attributes: BTreeMap<String, String>,
    #[serde(default)]
    feature_names: Vec<String>,
    gradient_booster: Booster,
    learner_model_param: BTreeMap<String, String>,
    objective: Objective,
}

#[derive(Deserialize)]
struct Objective {
    name: String,
}

#[derive(Deserialize)]
struct Booster {
    name: String,
    model: Option<Forest>,
}

#[derive(Default, Deserialize)]
struct Forest {
    #[serde(default)]
    trees: Vec<Nodes>,
    #[serde(default)]
    gbtree_model_param: BTreeMap<String, Value>,
    /// With dropout, the weight of each tree.
    weight_drop: Option<Vec<f32>>,
}

/// One tree, as parallel arrays indexed by node.
#[derive(Default, Serialize, Deserialize)]
struct Nodes {
    left_children: Vec<i64>,
    right_children: Vec<i64>,
    split_indices: Vec<usize>,
    /// The threshold of a split, or the value of a leaf.
    split_conditions: Vec<f32>,
    split_type: Vec<u8>,
    default_left: Vec<u8>,
    sum_hessian: Vec<f32>,
    loss_changes: Vec<f32>,
}

fn ensure(condition: bool, problem: impl FnOnce() -> String) -> Result<(), ModelError> {
    if condition { Ok(()) } else { Err(ModelError(problem())) }
}

/// Reads and validates a file.
pub(crate) fn read(file: &[u8]) -> Result<Model, ModelError> {
    ensure(file.len() <= MAX_MODEL_BYTES, || format!("the file exceeds {MAX_MODEL_BYTES} bytes"))?;
    ensure(count_delimiters(file) <= MAX_DELIMITERS, || {
        format!("the file has more texts and lists than a model of {MAX_TREES} trees")
    })?;
    let not_xgboost = |error| ModelError(format!("the file is not an XGBoost JSON model: {error}"));
    let File { learner, threats, holdout } = serde_json::from_slice(file).map_err(not_xgboost)?;
    if let Some(checksum) = learner.attributes.get(CHECKSUM) {
        let with_zero_checksum =
            String::from_utf8_lossy(file).replacen(checksum, &Hash::ZERO.to_hex(), 1);
        ensure(sha256(&[with_zero_checksum.as_bytes()]).to_hex() == *checksum, || {
            "the file does not match its checksum: it was damaged or altered".into()
        })?;
    }
    let matches_version = |version: &u64| {
        let features = Feature::for_version(*version).unwrap_or_default();
        learner.feature_names.iter().eq(features.iter().map(|it| it.name))
    };
    let parse_version = |stated_version: &String| {
        let version = stated_version.parse().ok().filter(|it| Feature::for_version(*it).is_some());
        version.ok_or_else(|| {
            ModelError(format!(
                "the model needs feature version {stated_version:?}, but this release has versions 1 to {WINDOW_FEATURE_VERSION}"
            ))
        })
    };
    let stated_version = learner.attributes.get(VERSION).map(parse_version).transpose()?;
    let version = stated_version
        .or_else(|| (1..FEATURE_VERSION).find(matches_version))
        .unwrap_or(FEATURE_VERSION);
    let is_version_assumed = stated_version.is_none() && !learner.attributes.contains_key(CHECKSUM);
    let currency = learner.attributes.get(CURRENCY).and_then(|it| Currency::parse(it));
    let window = learner.attributes.get(WINDOW).map_or(Ok(Window::All), |it| it.parse());
    let window = window.map_err(|error| ModelError(format!("{WINDOW} is invalid: {error}")))?;
    let read_threat_head =
        |(threat, file): (Threat, HeadFile)| match read_head(file.learner, version) {
            Ok(head) => Ok((threat, head)),
            Err(error) => Err(ModelError(format!("head {threat}: {error}"))),
        };
    let threats = threats
        .into_iter()
        .filter(|_| version > 1)
        .map(read_threat_head)
        .collect::<Result<_, _>>()?;
    let profile = learner.attributes.get(PROFILE).map(|it| serde_json::from_str(it)).transpose();
    let profile = profile.map_err(|error| ModelError(format!("{PROFILE} is invalid: {error}")))?;
    let read_holdout = |HeadFile { learner }| {
        let from = learner.attributes.get(TESTED_FROM).and_then(|it| Date::parse(it));
        let from =
            from.ok_or_else(|| ModelError(format!("the holdout model lacks {TESTED_FROM}")))?;
        Ok((
            Box::new(Model::new(
                (version, window),
                currency,
                read_head(learner, version)?,
                Vec::new(),
            )),
            from,
        ))
    };
    let holdout = holdout.map(read_holdout).transpose()?;
    let model = Model::new((version, window), currency, read_head(learner, version)?, threats);
    Ok(Model { is_version_assumed, profile, holdout, ..model })
}

fn read_head(learner: Learner, version: u64) -> Result<Head, ModelError> {
    let kind = (learner.gradient_booster.name.as_str(), learner.objective.name.as_str());
    ensure(kind == ("gbtree", "binary:logistic"), || {
        format!(
            "the model is {:?} with {:?}; it must be gbtree with binary:logistic",
            kind.0, kind.1
        )
    })?;
    let features = Feature::for_version(version).unwrap_or_default();
    let names: Vec<_> = features.iter().map(|it| it.name).collect();
    // Avoid `names.join` here: LLVM 22 may unroll it, and an optimized build then never finishes.
    ensure(learner.feature_names == names, || {
        format!("the model's feature names must be, in this order: {names:?}")
    })?;
    let parameter = |name: &str| learner.learner_model_param.get(name).map(String::as_str);
    ensure(parameter("num_target").is_none_or(|it| it == "1"), || {
        "the model has several targets; it must have one".into()
    })?;
    // XGBoost 3.1 and later write the base score as a list.
    let base = parameter("base_score").and_then(|it| it.trim_matches(['[', ']']).parse().ok());
    let base = base.map(|it: f32| f64::from(it)).filter(|it| *it > 0.0 && *it < 1.0);
    let base = base.ok_or_else(|| ModelError("base_score must be between 0 and 1".into()))?;
    let Forest { mut trees, gbtree_model_param, weight_drop } =
        learner.gradient_booster.model.unwrap_or_default();
    let weights = weight_drop.unwrap_or_else(|| vec![1.0; trees.len()]);
    ensure(weights.len() == trees.len(), || "weight_drop must have a weight for each tree".into())?;
    for (nodes, weight) in trees.iter_mut().zip(weights) {
        let values = nodes.split_conditions.iter_mut().zip(&nodes.left_children);
        values
            .filter(|(_, left_child)| **left_child == NO_CHILD)
            .for_each(|(leaf_value, _)| *leaf_value *= weight);
    }
    // Drop the trees after the best iteration, which early stopping leaves in the file. Models of
    // feature version 1 keep them, so that their scores do not change.
    if let Some(best) = learner.attributes.get("best_iteration").filter(|_| version > 1) {
        let parallel = gbtree_model_param.get("num_parallel_tree").and_then(Value::as_str);
        let counts = best.parse::<u16>().ok().zip(parallel.unwrap_or("1").parse::<u16>().ok());
        let used_trees =
            counts.map(|(best, parallel)| (usize::from(best) + 1) * usize::from(parallel));
        let invalid_iteration =
            || ModelError(format!("best_iteration {best:?} is not a round of the model"));
        trees.truncate(used_trees.filter(|it| *it <= trees.len()).ok_or_else(invalid_iteration)?);
    }
    ensure((1..=MAX_TREES).contains(&trees.len()), || {
        format!("the model has {} trees; it must have 1 to {MAX_TREES}", trees.len())
    })?;
    let mut booster = GradientBooster::default().set_base_score((base / (1.0 - base)).ln());
    for (index, nodes) in trees.iter().enumerate() {
        booster.trees.push(
            nodes
                .tree(names.len())
                .map_err(|error| ModelError(format!("tree {index}: {error}")))?,
        );
    }
    Ok(Head(booster))
}

impl Nodes {
    /// Builds a tree from the nodes that are reachable from the root. XGBoost leaves pruned nodes
    /// in the arrays.
    fn tree(&self, feature_count: usize) -> Result<Tree, ModelError> {
        let count = self.left_children.len();
        let lengths = [
            self.right_children.len(),
            self.split_indices.len(),
            self.split_conditions.len(),
            self.split_type.len(),
            self.default_left.len(),
            self.sum_hessian.len(),
            self.loss_changes.len(),
        ];
        ensure(count > 0 && lengths == [count; 7], || "the node arrays differ in length".into())?;
        // Traverse breadth first. A queue entry is a node's index in the file, its depth, and its
        // parent's cover.
        let mut queue = vec![(0, 0, MAX_MAGNITUDE)];
        let mut nodes = Vec::new();
        let mut reached = vec![false; count];
        while let Some(&(node_index, depth, parent_cover)) = queue.get(nodes.len()) {
            ensure(!std::mem::replace(&mut reached[node_index], true), || {
                format!("node {node_index} is reached twice: the tree has a cycle or a shared node")
            })?;
            ensure(depth <= MAX_DEPTH, || format!("the tree is deeper than {MAX_DEPTH}"))?;
            let value = self.split_conditions[node_index];
            let cover = self.sum_hessian[node_index];
            ensure((MIN_COVER..=parent_cover * 1.01).contains(&cover), || {
                format!("node {node_index} has the impossible cover {cover}")
            })?;
            let children = [self.left_children[node_index], self.right_children[node_index]];
            let is_leaf = children == [NO_CHILD; 2];
            // The index that the left child gets in the new tree. The right child follows it.
            let left = queue.len();
            let limit = if is_leaf { MAX_MAGNITUDE } else { f32::MAX };
            ensure(value.abs() <= limit && self.loss_changes[node_index].is_finite(), || {
                format!("node {node_index} has a value that is out of range")
            })?;
            let feature = if is_leaf { 0 } else { self.split_indices[node_index] };
            ensure(feature < feature_count, || {
                format!("node {node_index} refers to the unknown feature {feature}")
            })?;
            ensure(self.split_type[node_index] == 0, || {
                format!("node {node_index} has a categorical split")
            })?;
            for child in children.into_iter().filter(|_| !is_leaf) {
                let index = usize::try_from(child).ok().filter(|it| *it < count);
                let invalid_child =
                    || ModelError(format!("node {node_index} has the invalid child index {child}"));
                queue.push((index.ok_or_else(invalid_child)?, depth + 1, cover));
            }
            nodes.push(json!({
                "num": nodes.len(), "depth": depth, "is_leaf": is_leaf, "hessian_sum": cover,
                "weight_value": if is_leaf { value } else { 0.0 },
                "split_value": f64::from(value), "split_feature": feature,
                "split_gain": self.loss_changes[node_index], "left_child": left, "right_child": left + 1,
                "missing_node": left + usize::from(self.default_left[node_index] == 0),
            }));
        }
        // forust does not export its node type; serde is the only way to build a tree.
        serde_json::from_value(json!({ "nodes": nodes })).map_err(|it| ModelError(it.to_string()))
    }
}

/// Writes a trained model. The same trees give the same bytes.
pub(crate) fn write(model: &Model) -> Vec<u8> {
    let mut file = write_head(&model.overall);
    for (threat, head) in &model.threats {
        file["threats"][threat.name()] = write_head(head);
    }
    finish(file, model)
}

/// Adds the calibration and the test results of `model` to the imported file from which `model` was
/// read. The trees and all unknown keys are unchanged.
pub(crate) fn amend(imported: &[u8], model: &Model) -> Result<Vec<u8>, ModelError> {
    let mut file: Value =
        serde_json::from_slice(imported).map_err(|it| ModelError(it.to_string()))?;
    let set_base = |file: &mut Value, head| {
        let base_score_field = &mut file["learner"]["learner_model_param"]["base_score"];
        let is_list = base_score_field.as_str().is_some_and(|it| it.starts_with('['));
        *base_score_field =
            json!(if is_list { format!("[{}]", base_score(head)) } else { base_score(head) });
    };
    set_base(&mut file, &model.overall);
    for (threat, head) in &model.threats {
        set_base(&mut file["threats"][threat.name()], head);
    }
    file["learner"]["attributes"][IMPORTED_SHA256] = json!(sha256(&[imported]).to_hex());
    Ok(finish(file, model))
}

/// Adds the attributes, and the holdout model if the file stays within its size limits.
fn finish(mut file: Value, model: &Model) -> Vec<u8> {
    let attributes = &mut file["learner"]["attributes"];
    let zero_checksum = Hash::ZERO.to_hex();
    attributes[CHECKSUM] = json!(zero_checksum);
    attributes[VERSION] = json!(model.version.to_string());
    if let Some(months) = model.window.months() {
        attributes[WINDOW] = json!(months.to_string());
    }
    if let Some(currency) = model.currency {
        attributes[CURRENCY] = json!(currency);
    }
    if let Some(profile) = &model.profile {
        attributes[PROFILE] = json!(json!(profile).to_string());
    }
    let mut text = file.to_string();
    if let Some((holdout, from)) = &model.holdout {
        file["holdout"] = write_head(&holdout.overall);
        file["holdout"]["learner"]["attributes"][TESTED_FROM] = json!(from.to_string());
        text = Some(file.to_string()).filter(|it| is_within_limits(it.as_bytes())).unwrap_or(text);
    }
    text.replacen(&zero_checksum, &sha256(&[text.as_bytes()]).to_hex(), 1).into_bytes()
}

fn base_score(Head(booster): &Head) -> String {
    format!("{:E}", logistic(booster.base_score) as f32)
}

/// Whether a file is within the limits of [`read`].
pub(crate) fn is_within_limits(file: &[u8]) -> bool {
    file.len() <= MAX_MODEL_BYTES && count_delimiters(file) <= MAX_DELIMITERS
}

fn count_delimiters(file: &[u8]) -> usize {
    file.iter().filter(|it| matches!(it, b'"' | b'[')).count()
}

fn write_head(head: &Head) -> Value {
    let trees: Vec<Value> = head.0.trees.iter().enumerate().map(write_tree).collect();
    let count = trees.len();
    let features = FEATURES.len().to_string();
    json!({
        "learner": {
            "attributes": {},
            "feature_names": FEATURES.map(|it| it.name),
            "feature_types": FEATURES.map(|_| "float"),
            "gradient_booster": {
                "name": "gbtree",
                "model": {
                    "gbtree_model_param": { "num_parallel_tree": "1", "num_trees": count.to_string() },
                    "iteration_indptr": (0..=count).collect::<Vec<_>>(),
                    "tree_info": vec![0; count],
                    "trees": trees,
                },
            },
            "learner_model_param": {
                "base_score": base_score(head), "boost_from_average": "1", "num_class": "0",
                "num_feature": features, "num_target": "1",
            },
            "objective": { "name": "binary:logistic", "reg_loss_param": { "scale_pos_weight": "1" } },
        },
        "version": [2, 1, 0],
    })
}

fn write_tree((id, tree): (usize, &Tree)) -> Value {
    let count = tree.nodes.len();
    let mut nodes = Nodes::default();
    let mut parents = vec![i32::MAX as usize; count];
    for (index, node) in tree.nodes.iter().enumerate() {
        let child = |index: usize| if node.is_leaf { NO_CHILD } else { index as i64 };
        nodes.left_children.push(child(node.left_child));
        nodes.right_children.push(child(node.right_child));
        nodes.split_type.push(0);
        nodes.sum_hessian.push(node.hessian_sum.max(MIN_COVER));
        let (feature, value, gain, default_left) = if node.is_leaf {
            (0, node.weight_value, 0.0, false)
        } else {
            parents[node.left_child] = index;
            parents[node.right_child] = index;
            // A threshold is either an `f32` feature value or `f64::MAX`. Clamp it, so that
            // `f64::MAX` does not become infinity.
            let threshold = (node.split_value as f32).clamp(f32::MIN, f32::MAX);
            (node.split_feature, threshold, node.split_gain, node.missing_node == node.left_child)
        };
        nodes.split_indices.push(feature);
        nodes.split_conditions.push(value);
        nodes.loss_changes.push(gain);
        nodes.default_left.push(default_left.into());
    }
    let mut tree_json = json!(nodes);
    tree_json["id"] = json!(id);
    tree_json["parents"] = json!(parents);
    tree_json["base_weights"] = tree.nodes.iter().map(|it| json!(it.weight_value)).collect();
    for unused in ["categories", "categories_nodes", "categories_segments", "categories_sizes"] {
        tree_json[unused] = json!([]);
    }
    tree_json["tree_param"] = json!({
        "num_deleted": "0", "num_feature": FEATURES.len().to_string(),
        "num_nodes": count.to_string(), "size_leaf_vector": "1",
    });
    tree_json
}
