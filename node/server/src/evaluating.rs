//! The child process in which a node evaluates risk models. The node supplies all input. Memory use
//! depends on the size of the models' rate tables.

use std::{
    sync::{
        Arc,
        mpsc::{self, RecvTimeoutError},
    },
    thread,
    time::Duration,
};

use precinto_analytics::{Assignment, Review};
use precinto_decoder::{Child, Decoder, Failure, Job, Limits, Output};
use serde::{Deserialize, Serialize};

use crate::decoding::DECODER_ARGUMENT;

/// Runs one evaluation at a time, across all channels.
static EVALUATIONS: Decoder = Decoder::new(&[DECODER_ARGUMENT], 1);

/// The increase of the child's nice value, which lowers its priority. Training uses the same value.
const NICENESS: i32 = 10;

/// Interval between the child's keep-alive messages.
const KEEP_ALIVE_INTERVAL: Duration = Duration::from_secs(20);

/// The evaluation job. It sends `None` as a keep-alive message, and finally `Some` with the result.
#[derive(Serialize, Deserialize)]
pub(crate) struct Evaluate;

impl Job for Evaluate {
    const LIMITS: Limits = Limits { memory_mib: 16 << 10, cpu_seconds: 3600, message_mib: 16 };

    fn run(self, encoded_assignment: &[u8], output: &mut Output) {
        // Ignore a failure: the priority does not affect the result.
        let _ = rustix::process::nice(NICENESS);
        let (result_sender, result_receiver) = mpsc::sync_channel(1);
        let run = || {
            Assignment::decode(encoded_assignment)
                .map_err(|error| error.to_string())?
                .run()
                .map_err(|error| error.to_string())
        };
        thread::scope(|scope| {
            scope.spawn(move || result_sender.send(run()).is_ok());
            loop {
                match result_receiver.recv_timeout(KEEP_ALIVE_INTERVAL) {
                    Ok(review) => return output.send_message(&Some(review)),
                    Err(RecvTimeoutError::Timeout) => output.send_message(&None::<()>),
                    Err(RecvTimeoutError::Disconnected) => return,
                }
                output.flush();
            }
        });
    }
}

/// Runs an encoded [`Assignment`] (the evaluation's input), and returns the models' test results.
/// The error is a human-readable cause.
pub(crate) async fn evaluate(assignment: Vec<Arc<[u8]>>) -> Result<Review, String> {
    let read = |child: &mut Child| loop {
        if let Some(review) = child.read_message()? {
            return Ok(review);
        }
    };
    EVALUATIONS.run_on_parts(Evaluate, assignment, read).await.unwrap_or_else(|failure| {
        Err(match failure {
            Failure::Memory(_) => "the evaluation ran out of memory".into(),
            Failure::Time(seconds) => format!("the evaluation takes more than {seconds} seconds"),
            Failure::Unavailable(error) => format!("the process of the evaluation failed: {error}"),
            Failure::Output(_) | Failure::Crashed => "the process of the evaluation crashed".into(),
        })
    })
}
