//! The check of declarations' operators, with the real contract.

use serde_json::{Value, json};

use crate::{national::duns, withholdings::granted};

fn declaration() -> Value {
    let operator = |role| json!({ "role": role, "scheme": "duns", "value": duns(1) });
    let operators = ["exporter", "consignee", "manufacturer", "forwarder"].map(operator);
    json!({
        "reference": "D-1", "accepted": "2026-06-01T10:00:00Z", "direction": "import", "transport_mode": "1",
        "hs_edition": "2022", "lines": [{ "line": 1, "hs": "080390" }],
        "identifiers": [{ "scheme": "container", "value": "CSQU3054383" }],
        "operators": operators,
    })
}

#[tokio::test]
async fn one_invalid_value_leaves_the_other_operators_checked() {
    let api = granted();
    let check = async |changes: &[(&str, &str)]| {
        let mut declaration = declaration();
        for (pointer, value) in changes {
            *declaration.pointer_mut(pointer).unwrap() = (*value).into();
        }
        let body = json!({ "declarations": [declaration] });
        api.post("/v1/aeo/eligibility", body).await.json()["declarations"][0].take()
    };
    let column = |rows: &Value, pointer| {
        Value::from_iter(rows.as_array().unwrap().iter().map(|it| json!(it.pointer(pointer))))
    };
    let checked = check(&[
        ("/identifiers/0/value", "CSQU3054384"),
        ("/operators/3/scheme", "uy-rut"),
        ("/operators/3/value", "214033020012"),
    ])
    .await;
    assert_eq!(
        column(&checked["operators"], "/result/reason"),
        json!(["due", null, "role-not-recognized", "wrong-check-digit"])
    );
    assert_eq!(
        column(&checked["warnings"], "/pointer"),
        json!(["/identifiers/0/value", "/operators/3/value"])
    );
    for change in [("/accepted", "2026-06-31T10:00:00Z"), ("/operators/0/role", "exportor")] {
        let refused = check(&[change]).await;
        assert_eq!(column(&refused["faults"], "/pointer"), json!([change.0]));
        assert_eq!(refused["operators"], json!([]));
    }
}
