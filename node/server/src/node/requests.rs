//! Dispatches peers' requests from the request lane to their handlers.

use std::sync::Arc;

use minicbor::bytes::ByteVec;
use precinto_network::Request;
use precinto_protocol::{cbor, limits::NEWEST_VERSION};
use tokio::sync::mpsc::Receiver;

use super::{
    health::clock::{ClockReply, wall_clock_ms},
    ledger::{
        endorse::Endorser, history::History, modules::Modules, submit::Submitter, tlog::Tlog,
    },
    messages::PeerRequest,
    services::exchange::Exchange,
};

/// Replies to requests until the network shuts down.
pub(super) async fn serve_requests(
    mut requests: Receiver<Request>,
    submitter: Submitter,
    endorser: Endorser,
    exchange: Arc<Exchange>,
    tlog: Arc<Tlog>,
    modules: Modules,
    history: Arc<History>,
) {
    while let Some(request) = requests.recv().await {
        let submitter = submitter.clone();
        let endorser = endorser.clone();
        let history = history.clone();
        let exchange = exchange.clone();
        let tlog = tlog.clone();
        let modules = modules.clone();
        // A failed reply is ignored: the requester treats the request as unanswered, and retries if
        // necessary.
        tokio::task::spawn_blocking(move || match cbor::decode(&request.body) {
            Ok(PeerRequest::Submit(transactions)) => {
                let reply = submitter.accept_forwarded(transactions);
                let _ = request.responder.respond(cbor::encode(&reply));
            }
            Ok(PeerRequest::Member(update)) => {
                let reply = exchange.answer_member_update(request.from, &update);
                let _ = request.responder.respond(cbor::encode(&reply));
            }
            Ok(PeerRequest::Clock) => {
                let reply = ClockReply { now_ms: wall_clock_ms() };
                let _ = request.responder.respond(cbor::encode(&reply));
            }
            Ok(PeerRequest::Endorse(payload)) => {
                tokio::spawn(async move {
                    if let Some(replies) = endorser.handle_request(payload).await {
                        let _ = request.responder.respond(cbor::encode(&replies));
                    }
                });
            }
            Ok(PeerRequest::Records(payload)) => {
                tokio::spawn(async move {
                    if let Some(reply) = exchange.deliver(request.from, payload).await {
                        let _ = request.responder.respond(cbor::encode(&reply));
                    }
                });
            }
            Ok(PeerRequest::Chunk(payload)) => {
                tokio::spawn(async move {
                    if let Some(reply) = exchange.serve_chunk(request.from, payload).await {
                        let _ = request.responder.respond(cbor::encode(&reply));
                    }
                });
            }
            Ok(PeerRequest::Table { file, common, index }) => {
                tokio::spawn(async move {
                    let reply = exchange.serve_table(request.from, (file, common), index).await;
                    let _ = request.responder.respond(cbor::encode(&reply));
                });
            }
            Ok(PeerRequest::IdKeys(keys)) => {
                if let Some(merged_keys) = exchange.merge_id_keys(request.from, &keys) {
                    let _ = request.responder.respond(cbor::encode(&merged_keys));
                }
            }
            Ok(PeerRequest::Reclaim(payload)) => {
                tokio::spawn(async move {
                    if let Some(replies) = exchange.return_copies(request.from, payload).await {
                        let _ = request.responder.respond(cbor::encode(&replies));
                    }
                });
            }
            Ok(PeerRequest::ReclaimChunk(payload)) => {
                tokio::spawn(async move {
                    if let Some(chunk) = exchange.return_chunk(request.from, payload).await {
                        let _ = request.responder.respond(cbor::encode(&chunk));
                    }
                });
            }
            Ok(PeerRequest::Copies(payload)) => {
                tokio::spawn(async move {
                    if let Some(reply) = exchange.supply_copies(request.from, payload).await {
                        let _ = request.responder.respond(reply);
                    }
                });
            }
            Ok(PeerRequest::AccessReport(until_ms)) => {
                if let Ok(report) = exchange.serve_report(request.from, until_ms) {
                    let _ = request.responder.respond(cbor::encode(&report));
                }
            }
            Ok(PeerRequest::ReceivedReports(transactions)) => {
                if let Ok(reports) = exchange.supply_reports(request.from, &transactions) {
                    let _ = request.responder.respond(cbor::encode(&reports));
                }
            }
            Ok(PeerRequest::Hears(node)) => {
                let _ = request.responder.respond(cbor::encode(&exchange.hears(node)));
            }
            Ok(PeerRequest::Receipt(id)) => {
                let _ = request.responder.respond(cbor::encode(&tlog.receipt_for_peer(id)));
            }
            Ok(PeerRequest::Module(hash)) => {
                let _ = request
                    .responder
                    .respond(cbor::encode(&modules.read(&hash).map(ByteVec::from)));
            }
            Ok(PeerRequest::Protocol) => {
                let _ = request.responder.respond(cbor::encode(&NEWEST_VERSION));
            }
            Ok(PeerRequest::History) => {
                let _ = request.responder.respond(cbor::encode(&history.own_history_from()));
            }
            Err(error) => {
                tracing::warn!(from = request.from, %error, "malformed request from a peer")
            }
        });
    }
}
