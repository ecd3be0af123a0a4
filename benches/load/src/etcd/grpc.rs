//! A client for one gRPC method, etcd's `KV.Put`, over plaintext HTTP/2 (RFC 9113).
//!
//! etcd's JSON gateway would triple the server's CPU time per put, and Debian does not ship etcd's
//! benchmark tool. Like etcd's own client, this one multiplexes its requests over one connection to
//! a member.

use std::{
    collections::BTreeMap,
    io::{BufReader, Read, Write},
    net::{SocketAddr, TcpStream},
    sync::atomic::{AtomicU64, Ordering},
    time::{Duration, Instant},
};

use anyhow::{Context, bail, ensure};

/// Size of each value.
pub(super) const VALUE_BYTES: usize = 300;

/// Limit that keeps the outstanding requests within HTTP/2's initial window of 64 KiB, so the
/// client need not track flow control.
const MAX_CLIENTS: usize = 128;

/// Window granted to the server once: enough for 30 million responses.
const RECEIVE_WINDOW: u32 = 1 << 30;

const TIMEOUT: Duration = Duration::from_secs(30);

// Frame types.
const DATA: u8 = 0;
const HEADERS: u8 = 1;
const RST_STREAM: u8 = 3;
const SETTINGS: u8 = 4;
const PING: u8 = 6;
const GOAWAY: u8 = 7;
const WINDOW_UPDATE: u8 = 8;

// Frame flags.
const ACK: u8 = 1;
const END_STREAM: u8 = 1;
const END_HEADERS: u8 = 4;

const REQUEST_HEADERS: [(&str, &str); 6] = [
    (":method", "POST"),
    (":scheme", "http"),
    (":path", "/etcdserverpb.KV/Put"),
    (":authority", "localhost"),
    ("content-type", "application/grpc"),
    ("te", "trailers"),
];

/// Puts new keys for `time`, with `clients` requests outstanding, and returns the latency of each
/// put. Every client sends at least one request. A put that fails is an error.
pub(super) fn put(
    member: SocketAddr,
    clients: usize,
    time: Duration,
) -> anyhow::Result<Vec<Duration>> {
    ensure!(clients <= MAX_CLIENTS, "one connection carries at most {MAX_CLIENTS} clients");
    let socket = TcpStream::connect(member)?;
    socket.set_nodelay(true)?;
    socket.set_read_timeout(Some(TIMEOUT))?;
    socket.set_write_timeout(Some(TIMEOUT))?;
    let output = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".to_vec();
    let mut connection = Connection { input: BufReader::new(socket), output };
    connection.queue(SETTINGS, 0, 0, &[]);
    connection.queue(WINDOW_UPDATE, 0, 0, &RECEIVE_WINDOW.to_be_bytes());

    let headers = header_block();
    let end = Instant::now() + time;
    let mut outstanding = BTreeMap::new();
    let mut latencies = Vec::new();
    let mut next_stream = 1;
    loop {
        while outstanding.len() < clients && (latencies.is_empty() || Instant::now() < end) {
            connection.queue(HEADERS, END_HEADERS, next_stream, &headers);
            connection.queue(DATA, END_STREAM, next_stream, &put_request());
            outstanding.insert(next_stream, Instant::now());
            next_stream += 2;
        }
        if outstanding.is_empty() {
            return Ok(latencies);
        }
        let Frame { kind, flags, stream, payload } =
            connection.receive().with_context(|| format!("no response from etcd at {member}"))?;
        match kind {
            // Only a successful call has a response message; a failed call has nothing but
            // trailers.
            DATA => latencies.extend(outstanding.remove(&stream).map(|sent| sent.elapsed())),
            HEADERS if flags & END_STREAM == 0 => {}
            HEADERS | RST_STREAM if outstanding.contains_key(&stream) => {
                bail!("etcd at {member} refused a put")
            }
            GOAWAY => bail!("etcd at {member} closed the connection"),
            SETTINGS if flags & ACK == 0 => connection.queue(SETTINGS, ACK, 0, &[]),
            PING if flags & ACK == 0 => connection.queue(PING, ACK, 0, &payload),
            _ => {}
        }
    }
}

/// Encodes the request headers as HPACK literals without indexing. Every length is below 127.
fn header_block() -> Vec<u8> {
    let mut block = Vec::new();
    for (name, value) in REQUEST_HEADERS {
        block.push(0);
        for text in [name, value] {
            block.push(text.len() as u8);
            block.extend(text.as_bytes());
        }
    }
    block
}

/// Returns a length-prefixed `PutRequest` for a new key.
fn put_request() -> Vec<u8> {
    static KEYS: AtomicU64 = AtomicU64::new(0);
    let key = format!("{:016x}", KEYS.fetch_add(1, Ordering::Relaxed));
    // Protobuf fields 1 (key) and 2 (value); the value's length is a varint of two bytes.
    let key_tag = [0x0a, key.len() as u8];
    let value_tag = [0x12, (VALUE_BYTES % 128 + 128) as u8, (VALUE_BYTES / 128) as u8];
    let message = [&key_tag[..], key.as_bytes(), &value_tag, &[b'v'; VALUE_BYTES]].concat();
    [&[0_u8][..], &(message.len() as u32).to_be_bytes(), &message].concat()
}

struct Frame {
    kind: u8,
    flags: u8,
    stream: u32,
    payload: Vec<u8>,
}

struct Connection {
    input: BufReader<TcpStream>,
    /// Frames that are sent before the next read from the socket.
    output: Vec<u8>,
}

impl Connection {
    fn queue(&mut self, kind: u8, flags: u8, stream: u32, payload: &[u8]) {
        self.output.extend_from_slice(&(payload.len() as u32).to_be_bytes()[1..]);
        self.output.extend([kind, flags]);
        self.output.extend(stream.to_be_bytes());
        self.output.extend(payload);
    }

    fn receive(&mut self) -> std::io::Result<Frame> {
        let mut head = [0; 9];
        self.read(&mut head)?;
        let mut payload = vec![0; u32::from_be_bytes([0, head[0], head[1], head[2]]) as usize];
        self.read(&mut payload)?;
        let stream = u32::from_be_bytes([head[5], head[6], head[7], head[8]]);
        Ok(Frame { kind: head[3], flags: head[4], stream, payload })
    }

    fn read(&mut self, bytes: &mut [u8]) -> std::io::Result<()> {
        if self.input.buffer().len() < bytes.len() {
            self.input.get_mut().write_all(&self.output)?;
            self.output.clear();
        }
        self.input.read_exact(bytes)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_request_has_a_new_key_and_the_whole_value() {
        let first = put_request();
        let second = put_request();
        assert_eq!(first.len(), 5 + 321);
        assert_eq!(first[..7], [0, 0, 0, 1, 65, 0x0a, 16]);
        assert_eq!(first[23..26], [0x12, 0xac, 0x02]);
        assert_ne!(first[7..23], second[7..23]);
    }
}
