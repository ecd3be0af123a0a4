//! Parsers that misbehave, in real child processes.
#![allow(clippy::unwrap_used)]

use std::{assert_matches, hint::black_box, path::Path, thread, time::Duration};

use precinto_decoder::{Child, Decoder, Entry, Failure, Job, Limits, Output, serve};
use serde::{Deserialize, Serialize};
use tokio::{sync::oneshot, time::timeout};

const ARGUMENTS: &[&str] = &["--ignored", "--exact", "child"];

#[derive(Serialize, Deserialize)]
enum Parser {
    Echo,
    Allocate,
    Spin,
    Panic,
    Hang,
}

impl Job for Parser {
    const LIMITS: Limits = Limits { memory_mib: 64, cpu_seconds: 1, message_mib: 1 };

    fn run(self, file: &[u8], output: &mut Output) {
        match self {
            Parser::Echo => output.send_bytes(file),
            Parser::Allocate => output.send_bytes(&black_box(vec![1; 65 << 20])[..1]),
            Parser::Spin => while black_box(true) {},
            Parser::Panic => panic!("damaged"),
            Parser::Hang => {
                output.send_message(&std::process::id());
                // A large message flushes the buffer.
                output.send_bytes(&vec![0; 1 << 20]);
                thread::sleep(Duration::from_secs(600));
            }
        }
    }
}

#[test]
#[ignore = "the entry point of the other tests' child processes"]
fn child() {
    serve(&[Entry::of::<Parser>()]);
}

#[test]
fn each_limit_is_enforced_and_named() {
    let run = |parser, bytes| Child::start(ARGUMENTS, &parser, vec![7; bytes])?.read_bytes();
    assert_eq!(run(Parser::Echo, 1 << 20).unwrap(), vec![7; 1 << 20]);
    assert_matches!(run(Parser::Echo, (1 << 20) + 1), Err(Failure::Output(1)));
    assert_matches!(run(Parser::Allocate, 0), Err(Failure::Memory(64)));
    assert_matches!(run(Parser::Spin, 0), Err(Failure::Time(1)));
    assert_matches!(run(Parser::Panic, 0), Err(Failure::Crashed));
}

#[tokio::test]
async fn a_child_holds_its_slot_and_ends_with_its_request() {
    static DECODER: Decoder = Decoder::new(ARGUMENTS, 1);
    let (started, id) = oneshot::channel::<u32>();
    let request = tokio::spawn(DECODER.run(Parser::Hang, Vec::new(), |child| {
        started.send(child.read_message()?).unwrap();
        child.read_bytes()?;
        child.read_bytes()
    }));
    let process = format!("/proc/{}", id.await.unwrap());
    let mut next = Box::pin(DECODER.run(Parser::Echo, vec![7], Child::read_bytes));
    assert!(timeout(Duration::from_millis(200), &mut next).await.is_err());
    assert!(Path::new(&process).exists());
    request.abort();
    assert_eq!(timeout(Duration::from_secs(60), next).await.unwrap().unwrap(), [7]);
    assert!(!Path::new(&process).exists());
}
