//! Rejects XGBoost files with unknown JSON keys, which might affect the scores.

use serde_json::Value;

use crate::ModelError;

/// Pairs of an object's JSON pointer and its allowed keys, which are separated by spaces. `*`
/// matches every tree. The keys under `attributes` are not checked.
const KNOWN_KEYS: [(&str, &str); 9] = [
    ("", "learner version threats holdout"),
    (
        "/learner",
        "attributes feature_names feature_types gradient_booster learner_model_param objective",
    ),
    (
        "/learner/learner_model_param",
        "base_score boost_from_average num_class num_feature num_target",
    ),
    ("/learner/objective", "name reg_loss_param"),
    ("/learner/gradient_booster", "model name"),
    (
        "/learner/gradient_booster/model",
        "cats gbtree_model_param iteration_indptr tree_info trees weight_drop",
    ),
    (
        "/learner/gradient_booster/model/gbtree_model_param",
        "num_parallel_tree num_trees size_leaf_vector",
    ),
    (
        "/learner/gradient_booster/model/trees/*",
        "base_weights categories categories_nodes categories_segments categories_sizes default_left id left_children \
         loss_changes parents right_children split_conditions split_indices split_type sum_hessian tree_param",
    ),
    (
        "/learner/gradient_booster/model/trees/*/tree_param",
        "num_deleted num_feature num_nodes size_leaf_vector",
    ),
];

pub(crate) fn check(file: &[u8]) -> Result<(), ModelError> {
    check_at(&serde_json::from_slice(file).map_err(|it| ModelError(it.to_string()))?, "")
}

fn check_at(value: &Value, pointer: &str) -> Result<(), ModelError> {
    if let Some(trees) = value.as_array().filter(|_| pointer.ends_with("/trees")) {
        return trees.iter().try_for_each(|tree| check_at(tree, &format!("{pointer}/*")));
    }
    let Some((_, known_keys)) = KNOWN_KEYS.iter().find(|(path, _)| *path == pointer) else {
        return Ok(());
    };
    for (key, value) in value.as_object().into_iter().flatten() {
        if !known_keys.split(' ').any(|it| it == key) {
            let message = format!(
                "the key {key:?} in \"{pointer}\" may change the scores, and this release does not implement it"
            );
            return Err(ModelError(message));
        }
        check_at(value, &format!("{pointer}/{key}"))?;
    }
    Ok(())
}
