//! A minimal HTTP connection for single transactions.
//!
//! The generator shares the cores with the nodes. Under overload it sends three requests for each
//! commit, and the Rust client would take a fifth of the machine from the nodes.

use std::time::Duration;

use anyhow::{Context, ensure};
use precinto_client::{ClientError, Problem, types::TransactionAnswer};
use precinto_cluster_tests::Node;
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::TcpStream,
};

/// A connection that submits one transaction at a time.
pub(crate) struct Connection {
    stream: TcpStream,
    /// A request up to the value of its last header, `content-length`.
    head: String,
    buffer: Vec<u8>,
}

impl Connection {
    /// Connects as the node's officer. The node may wait for `wait` for each commit.
    pub(crate) async fn open(node: &Node, wait: Duration) -> anyhow::Result<Connection> {
        let address = node.url().trim_start_matches("http://").trim_end_matches('/');
        let token = std::fs::read_to_string(node.directory().join("tokens/officer"))?;
        let head = format!(
            "POST /v1/transactions?wait=committed&timeout_ms={} HTTP/1.1\r\nhost: {address}\r\n\
             authorization: Bearer {}\r\ncontent-type: application/octet-stream\r\ncontent-length: ",
            wait.as_millis(),
            token.trim(),
        );
        let stream = TcpStream::connect(address).await?;
        stream.set_nodelay(true)?;
        Ok(Connection { stream, head, buffer: Vec::with_capacity(2048) })
    }

    /// Returns the node's response or its refusal. The outer error is a failure of the connection.
    pub(crate) async fn submit(
        &mut self,
        transaction: &[u8],
    ) -> anyhow::Result<Result<TransactionAnswer, ClientError>> {
        let length = format!("{}\r\n\r\n", transaction.len());
        self.stream
            .write_all(&[self.head.as_bytes(), length.as_bytes(), transaction].concat())
            .await?;
        self.buffer.clear();
        loop {
            ensure!(
                self.stream.read_buf(&mut self.buffer).await? > 0,
                "the node closed the connection"
            );
            if let Some(response) = parse(&self.buffer)? {
                return Ok(response);
            }
        }
    }
}

/// Returns `None` until the response is complete. A node writes the names of headers in lower case.
fn parse(bytes: &[u8]) -> anyhow::Result<Option<Result<TransactionAnswer, ClientError>>> {
    let Some(end) = bytes.windows(4).position(|it| it == b"\r\n\r\n") else { return Ok(None) };
    let head = str::from_utf8(&bytes[..end])?;
    let body = &bytes[end + 4..];
    let header = |name| head.lines().find_map(|line| line.strip_prefix(name)?.parse::<u64>().ok());
    if (body.len() as u64) < header("content-length: ").context("the response has no length")? {
        return Ok(None);
    }
    if head.starts_with("HTTP/1.1 2") {
        return Ok(Some(Ok(serde_json::from_slice(body)?)));
    }
    let retry_after = header("retry-after: ").map(Duration::from_secs);
    Ok(Some(Err(Box::new(Problem { retry_after, ..serde_json::from_slice(body)? }).into())))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_refusal_is_read_once_it_is_complete() {
        let body = r#"{"title":"","status":503,"detail":"","code":"overloaded","hint":""}"#;
        let response = format!(
            "HTTP/1.1 503 \r\nretry-after: 2\r\ncontent-length: {}\r\n\r\n{body}",
            body.len()
        );
        assert!(
            (0..response.len()).all(|end| parse(&response.as_bytes()[..end]).unwrap().is_none())
        );
        let Some(Err(ClientError::Problem(problem))) = parse(response.as_bytes()).unwrap() else {
            panic!()
        };
        assert_eq!(
            (&*problem.code, problem.retry_after),
            ("overloaded", Some(Duration::from_secs(2)))
        );
    }
}
