//! HTTP proxies that are configured by environment variables (`HTTP_PROXY`, `HTTPS_PROXY`,
//! `ALL_PROXY`, `NO_PROXY`).

use std::net::IpAddr;

use hyper_util::client::proxy::matcher::Matcher;
use reqwest::Url;

/// Whether a URL points to this machine. Such requests skip the proxy, which could not reach the
/// node and would see the bearer token.
pub(crate) fn is_local(url: &Url) -> bool {
    let host = url.host_str().unwrap_or_default().trim_matches(['[', ']']).trim_end_matches('.');
    match host.parse().map(|address: IpAddr| address.to_canonical()) {
        Ok(address) => address.is_loopback() || address.is_unspecified(),
        Err(_) => host == "localhost" || host.ends_with(".localhost"),
    }
}

/// Returns " through the proxy HOST:PORT" if requests for this URL use a proxy, and otherwise an
/// empty text.
pub(crate) fn note_for_errors(url: Option<&Url>) -> String {
    let remote = url.filter(|url| !is_local(url)).and_then(|url| url.as_str().parse().ok());
    let proxy = remote.and_then(|uri| Matcher::from_env().intercept(&uri));
    // The address is safe to display, because the matcher has removed the user name and password.
    let address = proxy.as_ref().and_then(|proxy| proxy.uri().authority());
    address.map(|address| format!(" through the proxy {address}")).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_spelling_of_this_machine_is_local() {
        let local = |host| is_local(&format!("http://{host}:8701").parse().unwrap());
        for host in
            ["127.0.0.1", "127.9.8.7", "[::1]", "[::ffff:127.0.0.1]", "0.0.0.0", "LOCALHOST."]
        {
            assert!(local(host), "{host}");
        }
        for host in ["node.example", "192.0.2.1", "localhost.example", "127.0.0.1.example"] {
            assert!(!local(host), "{host}");
        }
    }
}
