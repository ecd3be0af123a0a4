//! TLS in a real node and in the CLI, on a system without CA certificates.

use std::{fs, os::unix::fs::PermissionsExt, process::Command, time::Duration};

use precinto_client::Client;
use precinto_cluster_tests::{Network, PATIENCE, eventually};
use tokio::time::{sleep, timeout};

const NO_SYSTEM_CA: [(&str, &str); 2] =
    [("SSL_CERT_FILE", "/nonexistent"), ("SSL_CERT_DIR", "/nonexistent")];

#[tokio::test]
async fn nodes_and_the_cli_work_without_the_systems_ca_certificates() {
    let mut network = Network::make().await;
    let directory = network.node(1).directory().to_owned();
    let arguments = "req -x509 -newkey rsa:2048 -nodes -subj /CN=node -keyout tls.key -out tls.pem \
                     -addext basicConstraints=CA:FALSE -addext";
    let mut openssl = Command::new("openssl");
    openssl.args(arguments.split(' ')).arg(format!("subjectAltName=IP:{}", network.address()));
    assert!(openssl.current_dir(&directory).output().unwrap().status.success());
    let tls = "\n[tls]\ncertificate = \"tls.pem\"\nkey = \"tls.key\"\n";
    network.node(1).configure("\n[tls]\n", tls);
    // `node config` reports a key that all users can read, but the node starts with it.
    for (mode, is_valid) in [(0o640, true), (0o644, false)] {
        fs::set_permissions(directory.join("tls.key"), fs::Permissions::from_mode(mode)).unwrap();
        let output =
            network.program().command(["node", "config"]).arg(&directory).output().unwrap();
        let errors = String::from_utf8_lossy(&output.stderr);
        assert_eq!(output.status.success(), is_valid, "{errors}");
        assert_eq!(errors.contains("chmod 600"), !is_valid, "{errors}");
    }
    network.set_environment(&NO_SYSTEM_CA);
    for id in [1, 2, 3] {
        network.boot(id);
    }
    network.ready(&[2, 3]).await;

    let status = |node: &str, options: &[&str]| {
        let mut command = network.program().command(["--dir"]);
        command.arg(network.directory()).args(["status", "--at", node]).args(options);
        let output = command.envs(NO_SYSTEM_CA).env_remove("PRECINTO_CA_FILE").output().unwrap();
        (output.status.code(), String::from_utf8_lossy(&output.stderr).into_owned())
    };
    let (exit, errors) = status("2", &[]);
    assert_eq!(exit, Some(0), "{errors}");

    let ca = directory.join("tls.pem");
    let started = async {
        loop {
            match status("1", &["--ca-file", ca.to_str().unwrap()]) {
                (Some(3), _) => sleep(Duration::from_millis(100)).await,
                result => return result,
            }
        }
    };
    let (exit, errors) = timeout(Duration::from_secs(60), started).await.unwrap();
    assert_eq!(exit, Some(0), "{errors}");

    // A training job needs no trust in the node's certificate.
    let token = fs::read_to_string(directory.join("tokens/analyst")).unwrap();
    let analyst = Client::new(&network.node(1).url().replace("http:", "https:"), token.trim());
    let analyst = analyst.unwrap().with_ca(&fs::read(&ca).unwrap()).unwrap();
    let is_ready = async || analyst.readiness().await.unwrap().ready.then_some(());
    eventually("node 1 is ready", PATIENCE, is_ready).await;
    assert_eq!(crate::training::failure(&analyst).await, "no-results");

    let (exit, errors) = status("1", &[]);
    assert_eq!(exit, Some(1), "{errors}");
    assert!(errors.contains("no CA certificates") && errors.contains("--ca-file"), "{errors}");
}
