//! Prints partners' suspensions as they are recorded, for example to feed a national risk system.
//!
//! ```console
//! $ cargo run -p precinto-client --example follow_suspensions -- \
//!     http://127.0.0.1:8702 network/nodes/2/tokens/auditor [FROM]
//! ```
//!
//! Every line begins with the event's position, `HEIGHT-INDEX@EPOCH`. To resume without gaps or
//! duplicates, store the position together with the event's effects, and restart with `FROM` set to
//! the following index. After a recovery that has discarded the position, the error names the
//! events to undo.

use std::{error::Error, io::Write};

use futures::StreamExt;
use precinto_client::{Client, EventFilter, with_json};

#[tokio::main(flavor = "current_thread")]
async fn main() -> Result<(), Box<dyn Error>> {
    let mut args = std::env::args().skip(1);
    let (Some(url), Some(token_file)) = (args.next(), args.next()) else {
        return Err("usage: follow_suspensions URL TOKEN_FILE [FROM]".into());
    };
    let token = std::fs::read_to_string(&token_file)?;
    let filter = EventFilter {
        from: args.next(),
        contract: Some("aeo".into()),
        topic: Some("aeo.suspended".into()),
        ..EventFilter::default()
    };
    // The stream reconnects and resumes automatically. It ends after an error.
    let mut events = Client::new(&url, token.trim())?.events(filter);
    let mut out = std::io::stdout();
    while let (Some(event), json) = with_json(async { events.next().await.transpose() }).await? {
        // The transition is absent only if the node's release is too old to decode the event.
        let Some(change) = event.transition else { continue };
        writeln!(
            out,
            "{}-{}@{} {} suspended {} ({}), effective at Unix time {} ms",
            event.height,
            event.index,
            json["epoch"].as_u64().unwrap_or(0),
            event.member,
            change.authorization.number,
            change.class.as_deref().unwrap_or("no reason given"),
            change.effective_ms,
        )?;
        out.flush()?;
    }
    Ok(())
}
