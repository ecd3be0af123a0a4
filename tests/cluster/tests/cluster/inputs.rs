//! The CLI's input from files, the environment and the user, and its machine-readable output.

use std::{fs, net::TcpListener, process::Stdio};

use precinto_cluster_tests::Network;
use serde_json::{Value, json};

use crate::{
    commands::{assert_fails, json, run},
    exchange::{TYPE, file, finding},
};

const HEADINGS: &str =
    "scheme,identifier,number,types,roles,valid_from,valid_until,consent,publish";

fn path(network: &Network, name: &str) -> String {
    network.root().join(name).to_str().unwrap().to_owned()
}

#[tokio::test]
async fn a_status_is_neither_ignored_by_an_import_nor_hidden_by_an_export() {
    let network = Network::start().await;
    let list = path(&network, "list.csv");
    let write = |heading: &str, statuses: [&str; 2]| {
        let row = |at: usize| {
            format!(
                "duns,25000003{at},ST-{at},AEOS,importer,2025-03-01,,yes,yes,{}\n",
                statuses[at]
            )
        };
        fs::write(&list, format!("{HEADINGS},{heading}\n{}{}", row(0), row(1))).unwrap();
    };
    let export = |format| {
        String::from_utf8(run(&network, &["aeo", "export", "--format", format]).stdout).unwrap()
    };
    for (heading, statuses) in [
        ("status", ["valid", "suspended"]),
        ("Situação", ["Ativo", "Revogado"]),
        ("Estado", ["vigente", "vencido"]),
        ("Statut", ["valide", ""]),
        ("Fecha de suspensión", ["", "2026-01-01"]),
        ("Notes", ["", "revoked"]),
    ] {
        write(heading, statuses);
        assert_fails(&network, &["aeo", "import", &list], 1, &[heading]);
    }
    assert_eq!(export("jsonl"), "", "nothing became valid");
    write("status", ["valid", "revoked"]);
    assert_eq!(json(&network, &["aeo", "import", &list, "--skip-bad"])["done"], 1);
    write("Estado", ["SP", "RJ"]);
    assert_eq!(json(&network, &["aeo", "import", &list, "--ignore-column", "Estado"])["done"], 1);

    json(&network, &["aeo", "suspend", "duns", "250000031", "ST-1", "--reason", "security"]);
    let exit_code = |number: &str, stdout: Stdio| {
        let mut command = network.program().command(["--at", "uy-dna", "--dir"]);
        command.arg(network.directory()).args(["aeo", "show", "duns", number, "--check"]);
        command.stdout(stdout).status().unwrap().code()
    };
    let closed_pipe = || Stdio::from(std::io::pipe().unwrap().1);
    assert_eq!(exit_code("250000030", closed_pipe()), Some(0));
    assert_eq!(exit_code("250000031", closed_pipe()), Some(5), "an unread no stays a no");
    assert_eq!(exit_code("250000030", fs::File::create("/dev/full").unwrap().into()), Some(1));
    assert!(
        export("csv")
            .starts_with(&format!("{HEADINGS},operator,status,status_since,name,city,country\n"))
    );
    assert!(
        export("csv").contains(",valid,2025-03-01T00:00:00Z")
            && export("csv").contains(",suspended,20")
    );
    for format in ["csv", "jsonl"] {
        fs::write(&list, export(format)).unwrap();
        assert_eq!(json(&network, &["aeo", "import", &list])["unchanged"], 2);
    }
    write("status", ["valid", "valid"]);
    assert_fails(&network, &["aeo", "import", &list], 1, &["ST-1 is suspended"]);

    the_national_list_is_the_master_of_statuses(&network, &list);
    an_export_has_the_details_of_consenting_holders(&network, &list);
}

/// Continues with ST-0, which is valid, and ST-1, which is suspended.
fn the_national_list_is_the_master_of_statuses(network: &Network, list: &str) {
    let write = |since: &str| {
        let rows = format!(
            "duns,250000030,ST-0,AEOS,importer,2025-03-01,,yes,yes,revoked,,\n\
             duns,250000031,ST-1,AEOS,importer+port-operator,2025-03-01,,yes,yes,valid,{since},\n\
             duns,250000032,ST-2,AEOS,importer,2025-03-01,,yes,no,suspended,,Lanas & Hilos\n\
             duns,250000033,ST-3,AEOS,importer,2025-03-01,,no,no,valid,,Reservada SA\n\
             duns,250000034,ST-4,AEOS,importer,2025-03-01,,yes,no,revoked,,Cerrada SA\n"
        );
        fs::write(list, format!("{HEADINGS},status,status_since,name\n{rows}")).unwrap();
    };
    let import = ["aeo", "import", list, "--statuses", "criteria"];
    let dry_run = [&import[..], &["--dry-run"]].concat();
    write("2025-03-01");
    assert_fails(network, &dry_run, 1, &["ST-1: conflict", "would undo"]);
    write("");
    assert_fails(network, &dry_run, 1, &["ST-1: conflict", "has no date", "--reinstate=ST-1"]);
    let import = [&import[..], &["--reinstate", "ST-1"]].concat();
    let dry_run = [&import[..], &["--dry-run"]].concat();
    let shown = String::from_utf8(run(network, &dry_run).stdout).unwrap();
    assert!(shown.lines().nth(1).unwrap().contains("ST-1: CHECK: to reinstate"), "{shown}");

    let changes = |report: &Value| -> Value {
        report["statuses"]
            .as_array()
            .unwrap()
            .iter()
            .map(|it| json!([it["code"], it["done"]]))
            .collect()
    };
    let first = json(network, &import);
    let expected = json!([
        ["revoke", true],
        ["reinstate", true],
        ["grant-suspended", true],
        ["not-granted", false]
    ]);
    assert_eq!(
        (changes(&first), &first["done"], &first["names"]["done"]),
        (expected, &json!(3), &json!(2))
    );
    let second = json(network, &import);
    let expected = json!([["proposal-pending", false], ["not-granted", false]]);
    assert_eq!((changes(&second), &second["unchanged"]), (expected, &json!(3)));
}

fn an_export_has_the_details_of_consenting_holders(network: &Network, list: &str) {
    for (options, rows) in
        [(&["--format", "csv"][..], 4), (&["--format", "wco", "--to", "br"][..], 3)]
    {
        json(network, &[&["aeo", "export", "--output", list], options].concat());
        let text = fs::read_to_string(list).unwrap();
        assert!(text.contains("250000032") && text.contains("Lanas &"), "{text}");
        assert!(!text.contains("250000033") && !text.contains("Reservada"), "{text}");
        let report = json(network, &["aeo", "import", list]);
        assert_eq!(
            (&report["unchanged"], &report["names"]["unchanged"]),
            (&json!(rows), &json!(1))
        );
    }
}

#[tokio::test]
async fn searches_proxies_large_files_and_json_output() {
    let network = Network::start_voters().await;
    for (reference, remarks) in [("A-1", "Behind a TV."), ("A-2", "Behind a radio.")] {
        file(&network.client(1), finding(reference, remarks)).await;
    }
    for (words, count) in [("behind", 2), ("tv", 1), ("behind TV", 1), ("zq", 0)] {
        let found = json(&network, &["record", "find", TYPE, words]);
        assert_eq!(found["records"].as_array().unwrap().len(), count, "{words}");
    }
    assert_fails(&network, &["record", "find", TYPE, "?!"], 1, &["[invalid-parameter]"]);

    // A proxy that refuses every connection: only a direct request succeeds.
    let proxy = TcpListener::bind((network.address(), 0)).unwrap().local_addr().unwrap();
    let show = |url: &str| {
        let mut command = network.program().command(["node", "show", "--url", url, "--token-file"]);
        command.arg(network.node(1).directory().join("tokens/officer")).env("NO_PROXY", "");
        command.env("HTTP_PROXY", format!("http://user:secret@{proxy}")).output().unwrap()
    };
    assert!(show(network.node(1).url()).status.success());
    let error = String::from_utf8(show("http://node.invalid").stderr).unwrap();
    assert!(error.contains(&format!("the proxy {proxy}")) && !error.contains("secret"), "{error}");

    let large = path(&network, "large");
    fs::File::create(&large).unwrap().set_len(1 << 30).unwrap();
    for command in [
        &["record", "check", TYPE][..],
        &["record", "file", TYPE],
        &["verify", "-", "--genesis"],
        &["verify", "-", "--trust"],
    ] {
        assert_fails(&network, &[command, &[&large]].concat(), 1, &["has more than"]);
    }

    let node = network.node(1).directory().to_str().unwrap();
    let trail = format!("{node}/audit/trail-00000000000000000001.jsonl");
    let backup = path(&network, "backup");
    for command in [
        &["network", "policy"][..],
        &["node", "config", node],
        &["node", "backup", node, "--to", &backup],
        &["node", "restore", &backup, "--to", &path(&network, "restored"), "--node", "9"],
        &["--account", "admin", "node", "rotate-key"],
        &[
            "channel",
            "draft",
            "two",
            node,
            "--member",
            "uy-dna",
            "--member",
            "br-rfb",
            "--to",
            &path(&network, "draft"),
        ],
        &["aeo", "export", "--output", &path(&network, "export")],
        &["audit", "verify", &trail],
    ] {
        assert!(json(&network, command).is_object(), "{command:?}");
    }
}
