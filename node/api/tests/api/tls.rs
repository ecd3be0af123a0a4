//! TLS over real sockets, with certificates from the `openssl` command.

use std::{
    fs,
    future::pending,
    net::SocketAddr,
    os::unix::fs::{PermissionsExt, symlink},
    path::PathBuf,
    process::Command,
    time::{Duration, SystemTime},
};

use axum::{Json, Router};
use futures::future::join_all;
use precinto_api::{Outbound, Tls, TlsFiles, serve_with};
use precinto_client::{Client, ClientError};
use precinto_protocol::aeo::Date;
use prometheus::{Registry, TextEncoder};
use serde_json::json;
use tempfile::TempDir;
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::{TcpListener, TcpStream},
    time::{sleep, timeout},
};

const EXPIRY: &str = "precinto_tls_certificate_expiry_seconds";
const RELOAD_FAILED: &str = "precinto_tls_reload_failed";
const PUBLIC_URL: Option<&str> = Some("https://127.0.0.1:8701");
const NAME: &str = "subjectAltName=IP:127.0.0.1";
const EXPIRED: &str = "-startdate 20200101000000Z -enddate 20210101000000Z";
const NEW_KEY: &str = "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes";

/// A directory with `ca.pem`, and `server.pem` with `server.key` for 127.0.0.1.
struct Authority(TempDir);

impl Authority {
    fn new(name: &str, days: u32) -> Authority {
        let authority = Authority(TempDir::new().unwrap());
        authority.openssl(&format!("{NEW_KEY} -subj /CN={name} -keyout ca.key -out ca.pem"));
        authority.openssl(&format!(
            "{NEW_KEY} -subj /CN=node -keyout server.key -out server.pem -days {days} \
             -CA ca.pem -CAkey ca.key -addext basicConstraints=CA:FALSE \
             -addext subjectAltName=IP:127.0.0.1"
        ));
        authority
    }

    fn openssl(&self, arguments: &str) {
        let mut command = Command::new("openssl");
        let output = command.args(arguments.split(' ')).current_dir(&self.0).output().unwrap();
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    }

    /// Returns a certificate for `server.key`, signed by `issuer` with the options of `openssl ca`.
    fn issue(&self, issuer: &str, extensions: &str, options: &str) -> String {
        let config = "[ca]\ndatabase=index\nserial=serial\npolicy=any\ndefault_md=sha256\n[any]\nCN=supplied\n";
        for (name, text) in [("config", config), ("index", ""), ("extensions", extensions)] {
            fs::write(self.path(name), text).unwrap();
        }
        self.openssl("req -new -key server.key -subj /CN=node -out request");
        self.openssl(&format!(
            "ca -batch -notext -config config -name ca -rand_serial -outdir . -in request \
             -cert {issuer}.pem -keyfile {issuer}.key -extfile extensions -out issued {options}"
        ));
        fs::read_to_string(self.path("issued")).unwrap()
    }

    /// Creates the intermediate CA `middle`, and returns its certificate.
    fn intermediate(&self) -> String {
        self.openssl(&format!(
            "{NEW_KEY} -subj /CN=middle -keyout middle.key -out middle.pem -CA ca.pem -CAkey ca.key"
        ));
        fs::read_to_string(self.path("middle.pem")).unwrap()
    }

    /// Replaces `server.pem` in one step.
    fn install(&self, pem: &str) -> TlsFiles {
        fs::write(self.path("next"), pem).unwrap();
        fs::rename(self.path("next"), self.path("server.pem")).unwrap();
        self.files("server.pem", "server.key")
    }

    fn path(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    fn files(&self, certificate: &str, key: &str) -> TlsFiles {
        TlsFiles { certificate: self.path(certificate), key: self.path(key) }
    }

    /// Sends a request over a new connection that trusts only this CA.
    async fn request(&self, url: &str) -> Result<(), ClientError> {
        let client = Client::new(url, "t")?.with_ca(&fs::read(self.path("ca.pem")).unwrap())?;
        client.webhooks().await.map(drop)
    }
}

struct Server {
    address: SocketAddr,
    url: String,
    registry: Registry,
}

impl Server {
    async fn start(files: Option<TlsFiles>) -> Server {
        let tls = files.map(|it| Tls::open(it, PUBLIC_URL, None).unwrap());
        let registry = Registry::new();
        if let Some(tls) = &tls {
            tls.register(&registry).unwrap();
        }
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let router = Router::new().fallback(|| async { Json(json!({ "webhooks": [] })) });
        tokio::spawn(serve_with(listener, tls, router, pending()));
        Server { address, url: format!("https://{address}"), registry }
    }

    fn metric(&self, name: &str) -> u64 {
        let text = TextEncoder::new().encode_to_string(&self.registry.gather()).unwrap();
        text.lines().find_map(|it| it.strip_prefix(name)).unwrap().trim().parse().unwrap()
    }

    async fn wait_for_reload_failed(&self, value: u64) {
        self.wait_until(|| self.metric(RELOAD_FAILED) == value).await;
    }

    async fn wait_until(&self, holds: impl Fn() -> bool) {
        let reached = async {
            while !holds() {
                sleep(Duration::from_millis(50)).await;
            }
        };
        timeout(Duration::from_secs(60), reached).await.unwrap();
    }

    fn days_to_expiry(&self) -> u64 {
        let now = SystemTime::UNIX_EPOCH.elapsed().unwrap().as_secs();
        self.metric(EXPIRY).saturating_sub(now).div_ceil(86_400)
    }
}

#[track_caller]
fn assert_refused(result: Result<(), ClientError>, cause: &str) {
    let error = result.unwrap_err();
    assert!(error.is_tls() && !error.retryable(), "{error:?}");
    assert!(error.summary().contains(cause) && error.to_string().contains(cause), "{error}");
}

#[tokio::test]
async fn clients_verify_the_certificate_and_name_the_cause_of_a_refusal() {
    let own = Authority::new("own", 30);
    let other = Authority::new("other", 30);
    let server = Server::start(Some(own.files("server.pem", "server.key"))).await;
    own.request(&server.url).await.unwrap();
    assert_refused(other.request(&server.url).await, "unknown CA");
    let by_name = server.url.replace("127.0.0.1", "localhost");
    assert_refused(own.request(&by_name).await, "not valid for name");
    assert_refused(own.request(&Server::start(None).await.url).await, "does not use TLS");
    let as_ca = Server::start(Some(own.files("ca.pem", "ca.key"))).await;
    assert_refused(own.request(&as_ca.url).await, "CA:FALSE");
    for bad in [&b""[..], b"text", b"-----BEGIN CERTIFICATE-----\n"] {
        assert_refused(Client::new(&server.url, "t").unwrap().with_ca(bad).map(drop), "CA file");
    }

    let plain = own.request(&format!("http://{}", server.address)).await.unwrap_err();
    assert_eq!((plain.code(), plain.retryable()), (Some("tls-required"), false));

    let trusting = Outbound::with_ca_file(Some(&own.path("ca.pem"))).unwrap();
    assert_eq!(trusting.post(&server.url).send().await.unwrap().status(), 200);
    let error = Outbound::new().unwrap().post(&server.url).send().await.unwrap_err();
    assert!(format!("{error:?}").contains("ca_file under [outbound]"), "{error:?}");
    let error = Outbound::with_ca_file(Some(&own.path("ca.key"))).err().unwrap().to_string();
    assert!(error.contains("ca.key: it contains no PEM certificate"), "{error}");
}

#[tokio::test]
async fn a_new_pair_is_used_without_a_restart_and_a_mismatched_pair_is_not() {
    // An expiry after 2049 has another encoding.
    let old = Authority::new("old", 30);
    let new = Authority::new("new", 20_000);
    let link = |name: &str, target: PathBuf| {
        symlink(target, old.path("next")).unwrap();
        fs::rename(old.path("next"), old.path(name)).unwrap();
    };
    link("live.pem", old.path("server.pem"));
    link("live.key", old.path("server.key"));
    let server = Server::start(Some(old.files("live.pem", "live.key"))).await;
    assert_eq!((server.days_to_expiry(), server.metric(RELOAD_FAILED)), (30, 0));

    link("live.pem", new.path("server.pem"));
    server.wait_for_reload_failed(1).await;
    old.request(&server.url).await.unwrap();
    assert_eq!(server.days_to_expiry(), 30);

    link("live.key", new.path("server.key"));
    server.wait_for_reload_failed(0).await;
    new.request(&server.url).await.unwrap();
    assert_refused(old.request(&server.url).await, "unknown CA");
    assert_eq!(server.days_to_expiry(), 20_000);
}

#[tokio::test]
async fn a_stalled_handshake_blocks_no_other_client_and_is_closed() {
    let own = Authority::new("own", 30);
    let server = Server::start(Some(own.files("server.pem", "server.key"))).await;
    let silent = TcpStream::connect(server.address).await.unwrap();
    let mut stalled = TcpStream::connect(server.address).await.unwrap();
    stalled.write_all(&[22, 3, 1]).await.unwrap();
    own.request(&server.url).await.unwrap();
    for mut stream in [silent, stalled] {
        let read = timeout(Duration::from_secs(60), stream.read(&mut [0])).await.unwrap();
        assert_eq!(read.unwrap(), 0);
    }
}

#[test]
fn an_unusable_pair_is_refused_with_its_file_and_cause() {
    let own = Authority::new("own", 30);
    own.openssl("pkey -in server.key -aes128 -passout pass:secret -out locked.key");
    fs::write(own.path("half.pem"), &fs::read(own.path("server.pem")).unwrap()[..200]).unwrap();
    for (certificate, key, expected) in [
        ("absent.pem", "server.key", "absent.pem: No such file"),
        ("server.key", "server.key", "server.key: it contains no PEM certificate"),
        ("half.pem", "server.key", "half.pem: the PEM data is incomplete"),
        ("server.pem", "ca.pem", "ca.pem: it contains no PEM private key"),
        ("server.pem", "locked.key", "locked.key: the key is encrypted"),
        ("server.pem", "ca.key", "ca.key: the key does not match"),
    ] {
        let error = Tls::open(own.files(certificate, key), None, None).err().unwrap().to_string();
        assert!(error.contains(expected), "{error}");
    }
}

#[tokio::test]
async fn a_certificate_that_clients_refuse_replaces_no_working_one_but_prevents_no_start() {
    let today = Date::of_ms(SystemTime::UNIX_EPOCH.elapsed().unwrap().as_millis() as u64);
    let first_day = Date(today.0 + 10);
    let start_of = |day: Date| format!("{}000000Z", day.to_string().replace('-', ""));
    let future =
        format!("-startdate {} -enddate {}", start_of(first_day), start_of(Date(today.0 + 20)));
    let too_early = format!("not valid before {first_day}");
    let for_clients = format!("{NAME}\nextendedKeyUsage=clientAuth");
    let cases = [
        ("middle", NAME, EXPIRED, "expired at 2021-01-01"),
        ("middle", NAME, future.as_str(), too_early.as_str()),
        ("middle", "subjectAltName=DNS:portal.example", "-days 9", "lacks 127.0.0.1"),
        ("middle", NAME, "-days 9 -md sha1", "unsupported algorithm"),
        ("middle", &for_clients, "-days 9", "lacks serverAuth"),
        ("ca", NAME, "-days 9", "not issued by any certificate that follows"),
    ];
    join_all(cases.map(async |(issuer, extensions, options, cause)| {
        let own = Authority::new("own", 30);
        let server = Server::start(Some(own.files("server.pem", "server.key"))).await;
        let middle = own.intermediate();
        let files = own.install(&(own.issue(issuer, extensions, options) + &middle));
        let problems = files.problems(PUBLIC_URL, None);
        assert!(problems.len() == 1 && problems[0].to_string().contains(cause), "{problems:?}");
        server.wait_for_reload_failed(1).await;
        own.request(&server.url).await.unwrap();
        let restarted = Server::start(Some(files)).await;
        if options.ends_with("sha1") {
            assert_refused(own.request(&restarted.url).await, cause);
            let outbound = Outbound::with_ca_file(Some(&own.path("ca.pem"))).unwrap();
            let error = outbound.post(&restarted.url).send().await.unwrap_err();
            assert!(format!("{error:?}").contains(cause), "{error:?}");
        }
    }))
    .await;
}

#[tokio::test]
async fn a_chain_keeps_its_intermediate_certificate() {
    let own = Authority::new("own", 30);
    let middle = own.intermediate();
    let leaf = own.issue("middle", NAME, "-days 9");
    let files = own.install(&format!("\u{feff}{}{middle}", leaf.trim_end()));
    assert_eq!(files.problems(PUBLIC_URL, None), []);
    let server = Server::start(Some(files)).await;
    own.install(&leaf);
    server.wait_for_reload_failed(1).await;
    own.request(&server.url).await.unwrap();
}

#[tokio::test]
async fn a_renewal_may_have_a_problem_if_the_pair_in_use_has_expired_or_has_it_too() {
    let own = Authority::new("own", 30);
    let files = own.install(&own.issue("ca", NAME, EXPIRED));
    let server = Server::start(Some(files.clone())).await;
    fs::set_permissions(&files.key, fs::Permissions::from_mode(0o644)).unwrap();
    for days in [9, 19] {
        own.install(&own.issue("ca", NAME, &format!("-days {days}")));
        server.wait_until(|| server.days_to_expiry() == days).await;
    }
    assert!(files.problems(PUBLIC_URL, None)[0].to_string().contains("chmod 600"));
}
