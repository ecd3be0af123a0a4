//! Propagation of suspensions, tested with the benchmark `precinto-news` and the example client.

use std::{
    io::{BufRead, BufReader},
    process::{Child, Stdio},
};

use precinto_cluster_tests::{NODES, Network, built};

/// Enough for a smoke test. The published result uses many more, on an idle machine.
const SUSPENSIONS: &str = "10";

/// A child process that is killed when the test ends or fails.
struct ChildGuard(Child);

impl Drop for ChildGuard {
    fn drop(&mut self) {
        // The process may have exited already.
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

#[tokio::test]
async fn a_suspension_is_news_at_every_node() {
    let network = Network::start().await;
    let example = built("examples/follow_suspensions")
        .arg(network.node(4).url())
        .arg(network.node(4).directory().join("tokens/auditor"))
        .arg("0")
        .stdout(Stdio::piped())
        .spawn();
    let mut example = ChildGuard(example.unwrap());

    let urls: Vec<_> = NODES.iter().map(|id| network.node(*id).url()).collect();
    let mut bench = built("precinto-news");
    bench.arg("--dir").arg(network.directory()).args(["--count", SUSPENSIONS, "--nodes"]);
    bench.arg(urls.join(","));
    let measured = tokio::task::spawn_blocking(move || bench.output().unwrap()).await.unwrap();
    let text = String::from_utf8_lossy(&measured.stdout);
    assert!(measured.status.success(), "{text}{}", String::from_utf8_lossy(&measured.stderr));
    for way in ["in answers: p50", "in event streams: p50", "(40 measured at 4 nodes)"] {
        assert!(text.contains(way), "{text}");
    }

    // All suspensions are committed, so these reads cannot block for long.
    let lines = BufReader::new(example.0.stdout.take().unwrap()).lines();
    let lines: Vec<_> = lines.take(10).map(Result::unwrap).collect();
    let told = lines.iter().filter(|line| line.contains(" uy-dna suspended NEWS-"));
    assert_eq!(told.count(), 10, "{lines:#?}");
}
