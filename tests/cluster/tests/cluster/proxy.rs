//! The shipped nginx configuration in front of a real node.

use std::{
    fs,
    net::{IpAddr, Ipv4Addr},
    path::Path,
    process::{Child, Command},
    time::Duration,
};

use precinto_cluster_tests::{Network, eventually, skip};
use reqwest::{Client, RequestBuilder};
use serde_json::{Value, json};

const SHIPPED: &str = include_str!("../../../../ops/nginx/precinto.conf");

/// A minimal replacement for Debian's `nginx.conf`, for one unprivileged process.
const MAIN: &str = "daemon off; master_process off; pid nginx.pid; error_log error.log info; events {} http { \
    access_log error.log; client_body_temp_path t; proxy_temp_path t; fastcgi_temp_path t; \
    uwsgi_temp_path t; scgi_temp_path t; include precinto.conf; }";

const PASSWORD: &str = "four unlikely words together";
const WITHIN: Duration = Duration::from_secs(60);

struct Nginx(Child);

impl Nginx {
    /// Runs the shipped file with other addresses and another certificate.
    fn start(binary: &str, directory: &Path, listen: &str, node: &str) -> Nginx {
        let request = "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes \
                       -subj /CN=proxy -keyout key.pem -out certificate.pem";
        let mut openssl = Command::new("openssl");
        let done = openssl.args(request.split(' ')).current_dir(directory).output().unwrap();
        assert!(done.status.success(), "{}", String::from_utf8_lossy(&done.stderr));
        let server = SHIPPED
            .replace("listen 443", &format!("listen {listen}"))
            .replace("listen 80;", &format!("listen {};", listen.replace(":8443", ":8080")))
            .replace("http://127.0.0.1:8701", node)
            .replace("/etc/ssl/precinto/", "");
        fs::write(directory.join("precinto.conf"), server).unwrap();
        fs::write(directory.join("nginx.conf"), MAIN).unwrap();
        let mut command = Command::new(binary);
        command.args(["-e", "stderr", "-c", "nginx.conf", "-p"]).arg(directory);
        Nginx(command.spawn().unwrap())
    }
}

impl Drop for Nginx {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// Returns a client that connects from 127.0.0.`host`, and accepts the test's certificate.
fn client_at(host: u8) -> Client {
    let address = IpAddr::from(Ipv4Addr::new(127, 0, 0, host));
    let builder = Client::builder().no_proxy().local_address(address).timeout(WITHIN);
    builder.tls_danger_accept_invalid_certs(true).build().unwrap()
}

async fn status(request: RequestBuilder) -> u16 {
    request.send().await.unwrap().status().as_u16()
}

#[tokio::test]
async fn nginx_separates_clients_guards_metrics_and_passes_streams_and_imports() {
    let is_installed = |binary: &&str| Command::new(binary).arg("-v").output().is_ok();
    let Some(binary) = ["nginx", "/usr/sbin/nginx"].into_iter().find(is_installed) else {
        return skip("proxy::nginx", "nginx is not installed");
    };
    let mut network = Network::make().await;
    network.node(1).configure("# trusted_proxy = \"\"", "trusted_proxy = \"127.0.0.1\"");
    network.boot(1);
    // The SDK's client installs the TLS provider that reqwest needs.
    drop(network.client(1));
    let node = network.node(1);
    let listen = format!("{}:8443", network.address());
    let _nginx = Nginx::start(binary, network.root(), &listen, node.url());
    let url = format!("https://{listen}");
    let careless = client_at(8);
    let ana = client_at(9);
    eventually("the node responds through nginx", WITHIN, async || {
        let response = ana.get(format!("{url}/livez")).send().await.ok()?;
        response.status().is_success().then_some(())
    })
    .await;
    let token = |account: &str| {
        fs::read_to_string(node.directory().join("tokens").join(account)).unwrap().trim().to_owned()
    };

    let scrape = || ana.get(format!("{url}/metrics"));
    assert_eq!(status(scrape()).await, 401);
    assert_eq!(status(scrape().bearer_auth(token("auditor"))).await, 200);
    // The node requires the token because of the proxy's header.
    let direct = || client_at(1).get(format!("{}/metrics", node.url()));
    assert_eq!(status(direct()).await, 200);
    for header in ["x-forwarded-for", "forwarded", "x-real-ip"] {
        assert_eq!(status(direct().header(header, "127.0.0.1")).await, 401, "{header}");
    }

    // A client is throttled by its real address, whatever it claims, and its neighbour is not.
    let fail = |client: &Client, n: u8| {
        let login = json!({ "name": format!("nobody-{n}"), "password": PASSWORD });
        let request = client.post(format!("{url}/v1/session")).json(&login);
        status(request.header("x-forwarded-for", format!("192.0.2.{n}")))
    };
    let mut attempts = 0;
    while fail(&careless, attempts).await != 429 {
        attempts += 1;
        assert!(attempts < 40, "a forged X-Forwarded-For avoids the throttle");
    }
    for n in 100..104 {
        assert_eq!(fail(&ana, n).await, 401);
    }

    let user = json!({ "name": "ana", "roles": ["officer"], "password": PASSWORD });
    let create = ana.post(format!("{url}/v1/users")).bearer_auth(token("admin")).json(&user);
    assert_eq!(status(create).await, 200);
    for (origin, expected) in [(url.as_str(), 200), ("https://other.example", 403)] {
        let login = json!({ "name": "ana", "password": PASSWORD });
        let request = ana.post(format!("{url}/v1/session/cookie")).json(&login);
        assert_eq!(status(request.header("origin", origin)).await, expected, "{origin}");
    }

    let events = ana.get(format!("{url}/v1/events")).bearer_auth(token("officer"));
    let first = events.send().await.unwrap().chunk().await.unwrap().unwrap();
    assert!(first.starts_with(b"id:"), "{first:?}");

    // The node reads the largest import to its end, where it finds that the body is an empty
    // object. The other routes that take a whole file must pass the usual limit of 4 MiB too.
    for (path, role, bytes) in [
        ("imports/aeo", "officer", 45_000_000),
        ("aeo/authorizations/missing", "officer", 5_000_000),
        ("analytics/evaluation", "analyst", 5_000_000),
    ] {
        let request = ana.post(format!("{url}/v1/{path}")).bearer_auth(token(role));
        let body = " ".repeat(bytes) + "{}";
        let request = request.header("content-type", "application/json").body(body);
        let problem: Value = request.send().await.unwrap().json().await.unwrap();
        assert_eq!(problem["code"], "malformed-body", "{path}: {problem}");
    }

    network.kill(1);
    assert_eq!(status(ana.get(format!("{url}/v1/search?q=Quintanilla"))).await, 502);
    let direct = Client::builder().no_proxy().redirect(reqwest::redirect::Policy::none());
    let link = format!("http://{}:8080/search?q=Quintanilla", network.address());
    assert_eq!(status(direct.build().unwrap().get(link)).await, 301);
    let log = fs::read_to_string(network.root().join("error.log")).unwrap();
    assert!(!log.contains("Quintanilla"), "{log}");
}
