use std::{env, fs, path::PathBuf};

#[test]
fn the_committed_document_is_what_the_code_serves() {
    let path = PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("../../schemas/openapi.json");
    let mut served = precinto_api::openapi().to_pretty_json().unwrap();
    served.push('\n');
    if env::var_os("UPDATE_OPENAPI").is_some() {
        fs::write(&path, &served).unwrap();
    }
    let committed = fs::read_to_string(&path).unwrap_or_default();
    assert!(
        committed == served,
        "schemas/openapi.json is not what the code serves. If the change is meant, regenerate it: \
         UPDATE_OPENAPI=1 cargo test -p precinto-api --test api openapi"
    );
}

#[test]
fn every_schema_that_it_refers_to_is_there() {
    let document = serde_json::to_value(precinto_api::openapi()).unwrap();
    let text = document.to_string();
    let missing: Vec<&str> = text
        .split("\"#/components/schemas/")
        .skip(1)
        .filter_map(|rest| rest.split('"').next())
        .filter(|name| document["components"]["schemas"].get(name).is_none())
        .collect();
    assert!(missing.is_empty(), "{missing:?}");
}

/// utoipa registers schemas by the name of their type, and silently keeps one of two types with the
/// same name.
#[test]
fn no_two_types_have_the_same_schema_name() {
    let mut open = vec![PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("src")];
    let mut names = Vec::new();
    while let Some(path) = open.pop() {
        if path.is_dir() {
            open.extend(fs::read_dir(path).unwrap().map(|it| it.unwrap().path()));
            continue;
        }
        for item in fs::read_to_string(path).unwrap().split("#[derive(").skip(1) {
            let (derived, rest) = item.split_once(")]").unwrap();
            let code = rest.lines().filter(|line| !line.trim_start().starts_with(['/', '#']));
            let words = code.flat_map(|line| line.split(|it: char| !it.is_alphanumeric()));
            let name = words.skip_while(|it| !["struct", "enum"].contains(it)).nth(1);
            names.extend(name.filter(|_| derived.contains("ToSchema")).map(str::to_owned));
        }
    }
    names.sort_unstable();
    assert!(names.len() > 100 && names.contains(&"FoundAnswer".into()), "{names:?}");
    let repeated: Vec<_> = names.windows(2).filter(|pair| pair[0] == pair[1]).collect();
    assert!(repeated.is_empty(), "{repeated:?}");
}

/// openapi-python-client omits any other array, and the generated client then fails on the response
/// of a filing.
#[test]
fn every_array_states_its_items() {
    let document = serde_json::to_value(precinto_api::openapi()).unwrap();
    let mut open = vec![&document];
    while let Some(it) = open.pop() {
        let is_array = it["type"] == "array"
            || it["type"].as_array().is_some_and(|all| all.contains(&"array".into()));
        assert!(!is_array || it.get("items").is_some(), "{it}");
        open.extend(
            it.as_array()
                .into_iter()
                .flatten()
                .chain(it.as_object().into_iter().flat_map(|it| it.values())),
        );
    }
}

#[test]
fn deprecated_routes_are_marked() {
    let document = serde_json::to_value(precinto_api::openapi()).unwrap();
    let paths = document["paths"].as_object().unwrap().values();
    let mut deprecated: Vec<&str> = paths
        .flat_map(|methods| methods.as_object().unwrap().values())
        .filter(|it| it["deprecated"] == true)
        .map(|it| it["operationId"].as_str().unwrap())
        .collect();
    deprecated.sort_unstable();
    assert_eq!(deprecated, ["export_user", "import_user", "list_mentions"]);
}

#[test]
fn the_parameter_proof_is_deprecated_where_a_path_replaces_it() {
    let document = serde_json::to_value(precinto_api::openapi()).unwrap();
    let mut deprecated = Vec::new();
    for (path, methods) in document["paths"].as_object().unwrap() {
        let operations = methods.as_object().unwrap().values();
        let parameters = operations.filter_map(|it| it["parameters"].as_array()).flatten();
        for it in parameters.filter(|it| it["deprecated"] == true) {
            let has_replacement = document["paths"].get(format!("{path}/proof")).is_some();
            assert!(it["name"] != "proof" || has_replacement, "{path}");
            deprecated.push(it["name"].as_str().unwrap());
        }
    }
    deprecated.sort_unstable();
    assert_eq!(deprecated, [&["changed_since"][..], &["proof"; 9], &["received"]].concat());
}
