//! An MRA officer checks a list of consignors, watches them, and is told of a suspension.

use std::{fmt::Write, fs};

use precinto_client::types::{BatchMode, ListCheck, NewMra, RegisterQuery};
use precinto_cluster_tests::{Network, PATIENCE, WAIT, eventually};
use serde_json::{Value, json, value::RawValue};

use crate::commands::{assert_fails, json as cli, run};

const EXPORTER: &str = include_str!("../../../../schemas/records/aeo/examples/good/exporter.json");

const BRAZIL: u64 = 2;
const CONSIGNORS: usize = 200;

/// Uruguay's operators besides the consignors: the identifier, the number, the role and the name.
const OPERATORS: [[&str; 4]; 6] = [
    ["duns,150000011", "UY-NS-1", "exporter", "Lanas del Este S.A."],
    ["duns,150000012", "UY-NS-2", "exporter", "Cueros del Norte SA"],
    ["duns,150000013", "UY-NS-3", "carrier", "上海远洋国际货运代理有限公司"],
    ["uy-rut,217770250014", "UY-NS-4", "importer", "Curtiembre Ejemplo SA"],
    ["duns,150000015", "UY-TWIN-1", "exporter", "Gemelos S.A."],
    ["duns,150000016", "UY-TWIN-2", "exporter", "Gemelos S.A."],
];

/// One entry of each kind, with the node's `match` and `reason`, and the offline verifier's
/// `reason` and `tie`.
const KINDS: [(&str, &str, &str, &str, Option<&str>); 10] = [
    ("RUT 217770250014", "identifier", "due", "due", Some("lookup-key")),
    ("uy-ns-1", "number", "due", "due", Some("number")),
    ("150483782", "other-identifier", "due", "due", Some("issuer-record")),
    ("Cueros del Norte S.A.", "name", "due", "due", None),
    ("上海远洋国际货运代理有限公司", "name", "role-not-recognized", "role-not-recognized", None),
    ("lanaz del este", "similar", "similar", "not-identified", None),
    ("Gemelos SA", "ambiguous", "ambiguous", "not-identified", None),
    ("76086428-5", "none", "not-found", "no-authorization", None),
    ("217770250015", "invalid", "wrong-check-digit", "not-identified", None),
    ("=?", "invalid", "empty", "not-identified", None),
];

/// Returns the arguments of a command at Brazil's node. The arguments in `more` may contain spaces.
fn at_brazil<'a>(line: &'a str, more: &[&'a str]) -> Vec<&'a str> {
    ["--at", "br-rfb"].into_iter().chain(line.split(' ')).chain(more.iter().copied()).collect()
}

/// Runs a command that must end with `exit`, and returns its standard output.
fn printed(network: &Network, args: &[&str], exit: i32) -> String {
    let output = run(network, args);
    assert_eq!(
        output.status.code(),
        Some(exit),
        "{args:?}: {}",
        String::from_utf8_lossy(&output.stderr)
    );
    String::from_utf8(output.stdout).unwrap()
}

/// Returns the value at a JSON pointer in every item of a list.
fn column(list: &Value, pointer: &str) -> Value {
    let items = list.as_array().unwrap_or_else(|| panic!("{list}"));
    items.iter().map(|it| it.pointer(pointer).cloned().unwrap_or_default()).collect()
}

fn path(network: &Network, name: &str) -> String {
    network.root().join(name).display().to_string()
}

fn file(network: &Network, name: &str, content: &str) -> String {
    fs::write(path(network, name), content).unwrap();
    path(network, name)
}

/// Writes Uruguay's national list. With `suspended`, the list has statuses.
fn national_list(network: &Network, suspended: Option<&str>) -> String {
    let consignor = |n: usize| {
        [
            format!("duns,{}", 160_000_000 + n),
            format!("UY-C-{n}"),
            "exporter".into(),
            format!("Consignor {n} S.A."),
        ]
    };
    let mut text = String::from(
        "scheme,identifier,number,types,roles,valid_from,valid_until,consent,publish,name",
    );
    text += suspended.map_or("\n", |_| ",status\n");
    let operators = OPERATORS.into_iter().map(|it| it.map(String::from));
    for [identifier, number, role, name] in operators.chain((0..CONSIGNORS).map(consignor)) {
        let status = suspended.map_or("", |it| if it == number { ",suspended" } else { ",valid" });
        writeln!(text, "{identifier},{number},AEOS,{role},2026-01-01,,yes,no,{name}{status}")
            .unwrap();
    }
    file(network, "national.csv", &text)
}

#[tokio::test]
async fn an_officer_checks_a_list_and_is_told_of_a_suspension() {
    let mut network = Network::start().await;
    recognize_uruguay(&network).await;
    find_names(&network);
    check_consignors(&network).await;
    let kinds = check_every_kind(&network);
    check_parties(&network);
    list_register(&network).await;
    suspend(&network).await;
    check_declarations(&network);
    dismiss(&mut network).await;
    renew(&network).await;

    for node in network.ids() {
        network.kill(node);
    }
    let text = printed(&network, &["verify", &path(&network, "consignors.precinto"), "--check"], 0);
    assert!(
        text.contains("Of 200 rows: 200 eligible") && !text.contains("officer's claim"),
        "{text}"
    );
    let proof = path(&network, "kinds.precinto");
    let verified = cli(&network, &["verify", &proof]);
    let rows = &verified["proves"][0]["rows"];
    assert_eq!(column(rows, "/reason"), json!(KINDS.map(|it| it.3)));
    assert_eq!(column(rows, "/tie"), json!(KINDS.map(|it| it.4)));
    for (offline, at_node) in [
        ("/entry", "/entry"),
        ("/number", "/authorization/number"),
        ("/standing", "/authorization/standing"),
    ] {
        assert_eq!(column(rows, offline), column(&kinds["rows"], at_node));
    }
    assert_eq!(verified["effective_ms"], kinds["effective_ms"]);
    printed(&network, &["verify", &proof, "--check"], 5);
}

/// Uruguay imports its list and shares the names with Brazil, which recognizes importers and
/// exporters.
async fn recognize_uruguay(network: &Network) {
    network.pool("aeo", &[1, BRAZIL]).await;
    printed(network, &["aeo", "import", &national_list(network, None)], 0);
    let certify = "aeo certify uy-rut 214033020011 UY-AEO-0042 --types AEOS --roles exporter --from 2026-01-01 --consent";
    printed(network, &certify.split(' ').collect::<Vec<_>>(), 0);
    let details = [RawValue::from_string(EXPORTER.trim().into()).unwrap()];
    network.client(1).file_records("aeo", &details, BatchMode::Strict, Some(WAIT)).await.unwrap();
    let mra = NewMra {
        id: "br-uy".into(),
        parties: vec!["br-rfb".into(), "uy-dna".into()],
        types: vec!["AEOS".into()],
        roles: vec!["importer".into(), "exporter".into()],
        valid_from: "2026-01-01".into(),
        ..NewMra::default()
    };
    let [chief, partner] = [1, BRAZIL].map(|node| network.node(node).client("supervisor"));
    chief.aeo_propose_mra(&mra, Some(WAIT)).await.unwrap();
    network.reached(BRAZIL, network.status(1).await.as_of.height).await;
    partner.aeo_accept_mra("br-uy", Some(WAIT)).await.unwrap();
    eventually("Brazil has all names", PATIENCE, async || {
        let checked = partner.aeo_check(&ListCheck::new(["UY-NS-1"])).await.ok()?;
        (checked.unnamed == 0).then_some(())
    })
    .await;
}

fn find_names(network: &Network) {
    for (text, found, similar) in [
        ("Lanas del Este SA", json!(["UY-NS-1"]), json!([])),
        ("Cueros del Norte S.A.", json!(["UY-NS-2"]), json!([])),
        ("Lanas del Este Ltda", json!([]), json!(["UY-NS-1"])),
        ("lanaz del este", json!([]), json!(["UY-NS-1"])),
        ("远洋国际货运", json!(["UY-NS-3"]), json!([])),
        ("RUT 217770250014", json!(["UY-NS-4"]), json!([])),
    ] {
        let answer = cli(network, &at_brazil("aeo find", &[text]));
        let numbers =
            (column(&answer["operators"], "/number"), column(&answer["similar"], "/number"));
        assert_eq!(numbers, (found, similar), "{text}");
    }
    let text = printed(network, &at_brazil("aeo find 217770250015", &[]), 0);
    assert!(text.contains("uy-rut") && text.contains("wrong check digit"), "{text}");
    let text = printed(network, &at_brazil("aeo eligibility lanaz del este --check", &[]), 5);
    assert!(
        text.contains("Similar names") && text.contains("UY-NS-1") && !text.contains("Eligible"),
        "{text}"
    );
}

async fn check_consignors(network: &Network) {
    let rows: Vec<_> = (0..CONSIGNORS).map(|n| format!("{},Montevideo", 160_000_000 + n)).collect();
    let manifest = file(network, "manifest.csv", &format!("DUNS,Port\n{}\n", rows.join("\n")));
    let table = path(network, "consignors.csv");
    let proof = path(network, "consignors.precinto");
    let line = "aeo check --column duns --role exporter --date 2026-03-01 --watch --check";
    let text =
        printed(network, &at_brazil(line, &[&manifest, "--output", &table, "--proof", &proof]), 0);
    assert!(text.contains("200 eligible"), "{text}");
    let table = fs::read_to_string(table).unwrap();
    let first = table.lines().nth(1).unwrap();
    assert!(
        first.starts_with("2,160000000,identifier,yes,due,uy-dna,UY-C-0,valid,Consignor 0 S.A.,"),
        "{first}"
    );
    assert!(first.contains(",any,exporter,2026-03-01,2026-03-01T23:59:59Z,"), "{first}");
    assert_eq!(table.lines().count(), CONSIGNORS + 1);

    let too_many = vec!["160000000"; 10_001];
    let refused =
        network.client(BRAZIL).aeo_check(&ListCheck::new(too_many.clone())).await.unwrap_err();
    assert!(
        refused.code() == Some("too-many-items") && refused.to_string().contains("10000"),
        "{refused}"
    );
    let too_many = file(network, "long.txt", &too_many.join("\n"));
    assert_fails(network, &at_brazil("aeo check", &[&too_many]), 1, &["[too-many-entries]"]);
}

/// Returns the node's results.
fn check_every_kind(network: &Network) -> Value {
    let table = path(network, "kinds.csv");
    let proof = path(network, "kinds.precinto");
    let entries: Vec<&str> = KINDS.iter().flat_map(|it| ["--entry", it.0]).collect();
    let files = ["--output", table.as_str(), "--proof", proof.as_str()];
    let checked = cli(network, &at_brazil("aeo check", &[&entries[..], &files[..]].concat()));
    assert_eq!(column(&checked["rows"], "/match"), json!(KINDS.map(|it| it.1)));
    assert_eq!(column(&checked["rows"], "/reason"), json!(KINDS.map(|it| it.2)));
    let table = fs::read_to_string(&table).unwrap();
    assert!(table.contains("10,'=?,invalid,no,empty,"), "{table}");
    let text = printed(network, &at_brazil("aeo check --check", &entries), 5);
    assert!(text.contains("Line 6: candidates: Lanas del Este S.A., UY-NS-1"), "{text}");
    // Peru has no agreement about names.
    let unnamed =
        ["--at", "pe-sunat", "aeo", "check", "--check", "--entry", "Cueros del Norte S.A."];
    assert_fails(network, &unnamed, 5, &["lacks the names of"]);
    checked
}

/// The officer checks one party of a manifest, and confirms a spelling once for all its rows.
fn check_parties(network: &Network) {
    let importer = file(
        network,
        "exporters.csv",
        "B/L,Exporter,Exporter ID\nB-1,CURTIEMBRE EJEMPLO SA,217770250014",
    );
    let text = printed(network, &at_brazil("aeo check --check", &[&importer]), 5);
    assert!(
        text.contains("0 eligible, 1 not eligible")
            && text.contains("Party: Exporter. Role: exporter"),
        "{text}"
    );

    let mut rows = String::from("Shipper,Shipper country,Consignee,Consignee tax ID\n");
    for shipper in [
        "CUEROS DEL NORTE SA,URUGUAY (UY)",
        "LANAZ DEL ESTE,UY",
        "Lanaz del Este,Uruguay",
        "Cueros del Norte SA,Oriental",
    ] {
        writeln!(rows, "{shipper},Hilados SpA,76086428-5").unwrap();
    }
    let inbound = file(network, "inbound.csv", &rows);
    let asked =
        ["\"Shipper\" (exporter), \"Consignee\" (importer)", "--role exporter or --role importer"];
    assert_fails(network, &at_brazil("aeo check", &[&inbound]), 1, &asked);
    let check = at_brazil("aeo check --role exporter", &[&inbound]);
    let text = printed(network, &check, 0);
    for expected in
        ["1 eligible", "Line 3 and 1 more: candidates", "Line 5: the country is unreadable"]
    {
        assert!(text.contains(expected), "{text}");
    }

    let decision = cli(
        network,
        &at_brazil("aeo spelling confirm --country UY", &["Lanaz del Este", "UY-NS-1"]),
    );
    let id = decision["spelling"].as_str().unwrap();
    let proof = path(network, "inbound.precinto");
    let text = printed(network, &[&check[..], &["--proof", &proof]].concat(), 0);
    assert!(text.contains("3 eligible (2 by a confirmed spelling)") && text.contains(id), "{text}");
    // The proof shows the operator's eligibility, but not that the spelling means that operator.
    let row = &cli(network, &["verify", &proof])["proves"][0]["rows"][1];
    assert_eq!((&row["number"], &row["tie"]), (&json!("UY-NS-1"), &Value::Null));
    assert!(printed(network, &at_brazil("aeo spelling list", &[]), 0).contains(id));
    printed(network, &at_brazil("aeo spelling delete", &[id]), 0);
    assert_fails(network, &at_brazil("aeo spelling delete", &[id]), 1, &["[unknown-spelling]"]);
}

async fn list_register(network: &Network) {
    let mut query = RegisterQuery::default();
    let mut numbers = Vec::new();
    query.sort = Some("number".into());
    query.descending = true;
    query.limit = Some(100);
    loop {
        let page = network.client(BRAZIL).aeo_register(&query).await.unwrap();
        assert_eq!(page.total, 207);
        numbers.extend(page.authorizations.into_iter().map(|it| it.authorization.number));
        query.cursor = page.next;
        if query.cursor.is_none() {
            break;
        }
    }
    assert!(numbers.len() == 207 && numbers.is_sorted_by(|a, b| a > b), "{numbers:?}");
    let listed = cli(network, &at_brazil("aeo list --sort name --role exporter --limit 2", &[]));
    assert_eq!(
        column(&listed["authorizations"], "/name"),
        json!(["Arroz del Este S.A.", "Consignor 0 S.A."])
    );
    assert_eq!((&listed["total"], &listed["complete"]), (&json!(205), &json!(false)));
}

/// Uruguay suspends a consignor through its list, and then another operator. Chile files 300
/// results.
async fn suspend(network: &Network) {
    printed(
        network,
        &["aeo", "import", &national_list(network, Some("UY-C-7")), "--statuses", "security"],
        0,
    );
    printed(network, &["aeo", "suspend", "UY-NS-1", "--reason", "examination"], 0);
    let result = |n: u32| {
        let result = json!({
            "reference": format!("DAY-{n}"), "kind": "control", "controlled": "2026-06-10T09:00:00-04:00",
            "direction": "import", "transport_mode": "1", "selection": { "reason": "random" }, "controls": ["40"],
            "result": "A1", "author": { "method": "goods" },
        });
        result.to_string()
    };
    let results =
        file(network, "results.jsonl", &(0..300).map(result).collect::<Vec<_>>().join("\n"));
    printed(network, &["--at", "cl-sna", "record", "file", "control-result", &results], 0);
    network.reached(BRAZIL, network.status(4).await.as_of.height).await;
    let text = printed(network, &at_brazil("aeo changes", &[]), 0);
    assert!(text.contains("Consignor 7 S.A.") && text.contains("3 changes, 1 of them"), "{text}");
    assert!(text.contains("The arrangement br-uy with uy-dna began"), "{text}");
}

fn check_declarations(network: &Network) {
    let declaration = json!({
        "reference": "D-1", "accepted": "2026-03-01T10:00:00Z", "direction": "import", "transport_mode": "1",
        "hs_edition": "2022", "lines": [{ "line": 1, "hs": "080390" }],
        "operators": [
            { "role": "exporter", "scheme": "duns", "value": "160000007" },
            { "role": "carrier", "scheme": "tin", "value": "UY217770250014" },
            { "role": "buyer", "scheme": "duns", "value": "160000001" },
        ],
    });
    let declarations =
        file(network, "declarations.jsonl", &format!("{declaration}\n{{\"reference\":\n"));
    let answer =
        printed(network, &at_brazil("--json aeo check --declarations", &[&declarations]), 1);
    let answer: Value = serde_json::from_str(&answer).unwrap();
    // The exporter's suspension came after the acceptance.
    let reasons = column(&answer["declarations"][0]["operators"], "/result/reason");
    assert_eq!(reasons, json!(["due", "role-not-recognized", null]));
    assert_eq!(column(&answer["declarations"], "/faults/0/code"), json!([null, "not-json"]));
}

/// A change names the authorization with which its operator is still valid.
async fn renew(network: &Network) {
    let certify = "aeo certify duns 150000011 UY-NS-9 --types AEOS --roles exporter --from 2026-01-01 --consent";
    printed(network, &certify.split(' ').collect::<Vec<_>>(), 0);
    network.reached(BRAZIL, network.status(1).await.as_of.height).await;
    let changes = &cli(network, &at_brazil("aeo changes", &[]))["changes"];
    assert_eq!(column(changes, "/authorization/number"), json!(["UY-NS-1"]));
    assert_eq!(column(changes, "/valid_instead/number"), json!(["UY-NS-9"]));
}

/// Each of two accounts has its own watch list and dismissals, also after a restart and in a
/// backup.
async fn dismiss(network: &mut Network) {
    let changes = |network: &Network, options: &str| {
        let answer = cli(network, &at_brazil(&format!("aeo changes --account {options}"), &[]));
        column(&answer["changes"], "/authorization/number")
    };
    printed(
        network,
        &at_brazil("aeo watch add --account supervisor UY-NS-1", &["Cueros del Norte SA"]),
        0,
    );
    printed(network, &at_brazil("aeo watch remove --account supervisor 150000012", &[]), 0);
    assert_fails(
        network,
        &at_brazil("aeo watch add", &["lanaz del este"]),
        1,
        &["Lanas del Este S.A."],
    );
    assert_eq!(changes(network, "officer --limit 1 --dismiss"), json!(["UY-C-7"]));
    assert_eq!(changes(network, "supervisor --dismiss"), json!(["UY-NS-1", "UY-C-7"]));

    network.kill(BRAZIL);
    network.boot(BRAZIL);
    network.ready(&[BRAZIL]).await;
    let network = &*network;
    assert_eq!(
        (changes(network, "officer"), changes(network, "supervisor")),
        (json!(["UY-NS-1"]), json!([]))
    );
    assert_eq!(cli(network, &at_brazil("aeo watch list", &[]))["total"], CONSIGNORS);
    let watched = cli(network, &at_brazil("aeo watch list --account supervisor", &[]));
    assert_eq!(column(&watched["authorizations"], "/number"), json!(["UY-NS-1"]));

    let directory = network.node(BRAZIL).directory();
    let backup = path(network, "brazil.backup");
    printed(network, &["node", "backup", directory.to_str().unwrap(), "--to", &backup], 0);
    let backup = String::from_utf8_lossy(&fs::read(backup).unwrap()).into_owned();
    for account in ["officer", "supervisor"] {
        let name = format!("saved/member/watch-{}.json", hex::encode(account));
        let saved = fs::read_to_string(directory.join(&name)).unwrap();
        assert!(backup.contains(&format!("node/{name}")) && backup.contains(&saved), "{account}");
    }
}
