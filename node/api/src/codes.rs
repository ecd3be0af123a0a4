//! Every code a client may meet, in one place: its HTTP status, title and hint.
//!
//! A rejection by a contract that is not listed here (contracts add codes of their own) is
//! answered with 422 and the contract's message. One line per code, so that the tables read as
//! tables.

/// What a code means to a client.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct CodeInfo {
    /// Stable kebab-case code.
    pub code: &'static str,
    /// HTTP status of a response that carries it.
    pub status: u16,
    /// The kind of problem, the same for every occurrence.
    pub title: &'static str,
    /// What to do about it.
    pub hint: &'static str,
}

/// The body is not JSON of the expected shape.
pub const MALFORMED_BODY: &str = "malformed-body";
/// A parameter in path or query is not of the expected form.
pub const INVALID_PARAMETER: &str = "invalid-parameter";
/// A field of the body is not of the expected form.
pub const INVALID_FIELD: &str = "invalid-field";
/// The content type is not one the endpoint takes.
pub const UNSUPPORTED_MEDIA_TYPE: &str = "unsupported-media-type";
/// The body is larger than the limit.
pub const BODY_TOO_LARGE: &str = "body-too-large";
/// More transactions or rows than one request may carry.
pub const TOO_MANY_ITEMS: &str = "too-many-items";
/// No bearer token, or one that is nobody's.
pub const UNAUTHORIZED: &str = "unauthorized";
/// The account lacks a role.
pub const ROLE_REQUIRED: &str = "role-required";
/// Name or password is wrong.
pub const WRONG_PASSWORD: &str = "wrong-password";
/// Too many attempts to log in failed.
pub const TOO_MANY_ATTEMPTS: &str = "too-many-attempts";
/// A new password breaks a rule.
pub const WEAK_PASSWORD: &str = "weak-password";
/// No such account.
pub const UNKNOWN_USER: &str = "unknown-user";
/// The account's name is taken.
pub const USER_EXISTS: &str = "user-exists";
/// The account has no such token.
pub const UNKNOWN_TOKEN: &str = "unknown-token";
/// Nobody could manage accounts any more.
pub const LAST_ADMIN_ACCOUNT: &str = "last-admin-account";
/// The request needs a session, not a token.
pub const NO_SESSION: &str = "no-session";
/// Reads cannot be recorded.
pub const AUDIT_UNAVAILABLE: &str = "audit-unavailable";
/// No such path.
pub const UNKNOWN_PATH: &str = "unknown-path";
/// The node does not take part in a channel of this name.
pub const UNKNOWN_CHANNEL: &str = "unknown-channel";
/// The node takes part in the channel, which did not start.
pub const CHANNEL_CLOSED: &str = "channel-closed";
/// The path does not take the method.
pub const METHOD_NOT_ALLOWED: &str = "method-not-allowed";
/// The node does not have the block.
pub const UNKNOWN_BLOCK: &str = "unknown-block";
/// Too few members have signed a history with it yet.
pub const NOT_ATTESTED: &str = "not-attested";
/// The node came by a snapshot and lacks what was before.
pub const HISTORY_NOT_HELD: &str = "history-not-held";
/// A proof would be larger than a bundle may be.
pub const PROOF_TOO_LARGE: &str = "proof-too-large";
/// The node does not have the contract module.
pub const UNKNOWN_MODULE: &str = "unknown-module";
/// The node has no evidence of this number.
pub const UNKNOWN_EVIDENCE: &str = "unknown-evidence";
/// The node has signed no checkpoint yet.
pub const NO_CHECKPOINT: &str = "no-checkpoint";
/// The transaction has no statement in the log.
pub const NOT_COMMITTED: &str = "not-committed";
/// The request took too long.
pub const REQUEST_TIMEOUT: &str = "request-timeout";
/// Too many requests or event streams at once.
pub const OVERLOADED: &str = "overloaded";
/// The node failed.
pub const INTERNAL: &str = "internal";
/// No leader is known.
pub const NO_LEADER: &str = "no-leader";
/// A queue of the node is full.
pub const QUEUE_FULL: &str = "queue-full";
/// The member has used up its budget.
pub const BUDGET_EXCEEDED: &str = "budget-exceeded";
/// By the node's clock it has expired, by ledger time it has not.
pub const EXPIRED_BY_CLOCK: &str = "expired-by-clock";
/// The leader did not answer: the transaction may or may not be ordered.
pub const OUTCOME_UNKNOWN: &str = "outcome-unknown";
/// Members whose endorsement a policy asks for refused or did not answer.
pub const ENDORSEMENT_FAILED: &str = "endorsement-failed";
/// The node does not execute any more.
pub const NODE_HALTED: &str = "node-halted";
/// Half of the members signed another history than this node computed.
pub const HISTORY_DISPUTED: &str = "history-disputed";
/// The node's disk is full.
pub const DISK_FULL: &str = "disk-full";
/// The node is shutting down.
pub const NODE_STOPPING: &str = "node-stopping";
/// The client reads an event stream too slowly.
pub const SLOW_CLIENT: &str = "slow-client";
/// The node has as many webhooks as it may.
pub const TOO_MANY_WEBHOOKS: &str = "too-many-webhooks";
/// No webhook has this id.
pub const UNKNOWN_WEBHOOK: &str = "unknown-webhook";
/// The batch was not submitted because other rows are bad.
pub const NOT_SUBMITTED: &str = "not-submitted";
/// Not a transaction or statement in its deterministic encoding.
pub const MALFORMED: &str = "malformed";
/// The node has not executed what a cursor refers to.
pub const NODE_BEHIND: &str = "node-behind";
/// The node does not know yet which private records were taken back while it was off.
pub const NOT_CAUGHT_UP: &str = "not-caught-up";
/// An authorization that does not exist.
pub const UNKNOWN_AUTHORIZATION: &str = "unknown-authorization";
/// An arrangement that does not exist.
pub const UNKNOWN_MRA: &str = "unknown-mra";
/// No such agreement.
pub const UNKNOWN_AGREEMENT: &str = "unknown-agreement";
/// No record that is here has this file.
pub const UNKNOWN_FILE: &str = "unknown-file";
/// A file that its owner's node did not give.
pub const FILE_NOT_HERE: &str = "file-not-here";
/// A file was stored completely, and its content is now gone or damaged.
pub const FILE_MISSING: &str = "file-missing";
/// Data in the vault is not what was written.
pub const VAULT_DAMAGED: &str = "vault-damaged";
/// No other member's node has told what it notarized of its reading in this transaction.
pub const UNKNOWN_READING: &str = "unknown-reading";
/// A chunk of a file out of turn, or not as long as it must be.
pub const WRONG_CHUNK: &str = "wrong-chunk";
/// A file is not what its digest says.
pub const WRONG_DIGEST: &str = "wrong-digest";
/// The vault cannot take another key now.
pub const KEY_NOT_ROTATED: &str = "key-not-rotated";
/// A document that nobody issued.
pub const UNKNOWN_DOCUMENT: &str = "unknown-document";
/// A reference table without a version in force.
pub const UNKNOWN_TABLE: &str = "unknown-table";
/// A private record that does not exist.
pub const UNKNOWN_RECORD: &str = "unknown-record";
/// The member has no model of this name.
pub const UNKNOWN_MODEL: &str = "unknown-model";
/// The member has no active model.
pub const NO_ACTIVE_MODEL: &str = "no-active-model";
/// A model's file is missing, damaged, or made for other features.
pub const INVALID_MODEL: &str = "invalid-model";
/// The node is still computing the rates for scoring.
pub const RATES_LOADING: &str = "rates-loading";

const fn info(
    code: &'static str,
    status: u16,
    title: &'static str,
    hint: &'static str,
) -> CodeInfo {
    CodeInfo { code, status, title, hint }
}

/// Codes of the interface itself.
#[rustfmt::skip]
const INTERFACE: &[CodeInfo] = &[
    info(MALFORMED_BODY, 400, "Malformed body", "Send JSON as /v1/openapi.json describes it; unknown fields are refused."),
    info(INVALID_PARAMETER, 400, "Invalid parameter", "Correct the parameter named in the detail; /v1/openapi.json lists what each takes."),
    info(INVALID_FIELD, 400, "Invalid field", "Correct the field named in the detail and send the request again."),
    info(UNSUPPORTED_MEDIA_TYPE, 415, "Unsupported media type", "Set Content-Type to one that the endpoint takes (see /v1/openapi.json)."),
    info(BODY_TOO_LARGE, 413, "Body too large", "Split the request into smaller ones."),
    info(TOO_MANY_ITEMS, 413, "Too many items", "Send at most 1000 items in one request."),
    info(UNAUTHORIZED, 401, "Not logged in", "Log in (`precinto login`), or send `Authorization: Bearer <token>` with a token of an account of this node."),
    info(ROLE_REQUIRED, 403, "Role required", "Ask this node's operator for the role named in the detail, or use another account."),
    info(WRONG_PASSWORD, 401, "Wrong name or password", "Check both; an admin of this node can reset a password (`precinto user passwd`)."),
    info(TOO_MANY_ATTEMPTS, 429, "Too many attempts", "Wait as long as Retry-After says; every further failure doubles it."),
    info(WEAK_PASSWORD, 422, "Weak password", "Choose a longer one that nobody guesses, such as four random words."),
    info(UNKNOWN_USER, 404, "Unknown user", "List the accounts with `precinto user list`."),
    info(USER_EXISTS, 409, "User exists", "Choose another name, or change the account that there is."),
    info(UNKNOWN_TOKEN, 404, "Unknown token", "List the account's tokens with `precinto user list`."),
    info(LAST_ADMIN_ACCOUNT, 409, "Last admin", "Give another account the role `admin` first."),
    info(NO_SESSION, 409, "No session", "Log in with `precinto login`; a token ends by being revoked."),
    info(AUDIT_UNAVAILABLE, 503, "Audit trail unavailable", "Reads must be recorded: try again, and if it lasts, the node's operator must look at its disk."),
    info(UNKNOWN_PATH, 404, "Unknown path", "See /v1/openapi.json for what this node serves."),
    info(UNKNOWN_CHANNEL, 404, "Unknown channel", "See the channels at this node (`precinto channel list`)."),
    info(CHANNEL_CLOSED, 503, "Channel closed", "`precinto channel list` tells why; when that is mended, the node must be started again."),
    info(METHOD_NOT_ALLOWED, 405, "Method not allowed", "See the Allow header and /v1/openapi.json."),
    info(UNKNOWN_BLOCK, 404, "Unknown block", "Heights start at 1 and end at the height in /v1/status; a node that joined by snapshot may lack older blocks."),
    info(NOT_ATTESTED, 503, "Not attested yet", "Members sign within moments while more than half of them are connected; try again (`wait=attested`)."),
    info(HISTORY_NOT_HELD, 404, "History not held", "This node joined by a snapshot: ask the node of another member."),
    info(PROOF_TOO_LARGE, 422, "Proof too large", "Ask for less: one authorization instead of an operator, or fewer fields."),
    info(UNKNOWN_MODULE, 404, "Unknown module", "/v1/contracts lists the code hashes of the active contracts; older modules may be at another member's node."),
    info(UNKNOWN_EVIDENCE, 404, "Unknown evidence", "/v1/evidence lists what this node has; other nodes number theirs otherwise."),
    info(NO_CHECKPOINT, 404, "No checkpoint yet", "The node signs a checkpoint a moment after a block; try again."),
    info(NOT_COMMITTED, 409, "Not committed", "Only committed transactions leave a statement in the log: ask for its status by id."),
    info(REQUEST_TIMEOUT, 503, "Request timed out", "Try again. A transaction may have been submitted all the same: ask for its status by id."),
    info(OVERLOADED, 503, "Overloaded", "Try again after the time in Retry-After, with fewer requests at once."),
    info(INTERNAL, 500, "Internal error", "The node's log tells more; report it to the node's operator."),
    info(SLOW_CLIENT, 503, "Client too slow", "Connect again with the last event id, and read faster or filter more."),
    info(TOO_MANY_WEBHOOKS, 409, "Too many webhooks", "Remove one that is no longer used, or let one receiver pass events on."),
    info(UNKNOWN_WEBHOOK, 404, "Unknown webhook", "List this node's webhooks."),
    info(NOT_SUBMITTED, 422, "Not submitted", "Correct the bad rows, or send the batch with mode `skip-bad`."),
];

/// Codes of a node that cannot do what it is asked at the moment.
#[rustfmt::skip]
const NODE: &[CodeInfo] = &[
    info(NO_LEADER, 503, "No leader", "The network is electing a leader or has lost its quorum; try again shortly."),
    info(QUEUE_FULL, 503, "Queue full", "Try again after the time in Retry-After."),
    info(BUDGET_EXCEEDED, 429, "Budget exceeded", "The member submits more than its share; slow down."),
    info(OUTCOME_UNKNOWN, 504, "Outcome unknown", "The transaction may or may not be ordered: ask for its status by id, or submit the same bytes again (that is safe)."),
    info(ENDORSEMENT_FAILED, 409, "Endorsement failed", "The detail names every member that refused or did not answer: ask it why, or try again if it was away. Nothing was submitted."),
    info(HISTORY_DISPUTED, 503, "History disputed", "Half of the members signed another history; writes stop until a majority agrees. The operators must compare their evidence."),
    info(NODE_HALTED, 503, "Node halted", "The node stopped executing for safety; its operator must look at the evidence it wrote. Use another node."),
    info(DISK_FULL, 503, "Disk full", "This node reads but takes no writes until its operator makes room; use another node."),
    info(EXPIRED_BY_CLOCK, 503, "Expired by this node's clock", "Not final: it may still be executed. Ask for its status or send it again; sign another one only once it is `expired`."),
    info(NODE_BEHIND, 503, "Node behind", "Try again shortly, or go on at the node that gave the cursor."),
    info(NOT_CAUGHT_UP, 503, "Not caught up", "Try again shortly. If it lasts, the node reaches no majority of the voters (/readyz): use another one."),
    info(RATES_LOADING, 503, "Rates are loading", "The node reads its control results once after each start. Try again shortly."),
    info(NODE_STOPPING, 503, "Node stopping", "The node is shutting down; use another one or try again."),
];

/// Codes of admission and execution.
#[rustfmt::skip]
const EXECUTION: &[CodeInfo] = &[
    info(MALFORMED, 400, "Malformed transaction", "Send a transaction in its deterministic encoding (docs/FORMATS.md); use a client library."),
    info("statement-too-large", 413, "Statement too large", "A statement has at most 60 KiB; put large documents elsewhere and notarize their commitment."),
    info("wrong-channel", 422, "Signed for another channel", "Sign with the genesis hash that /v1/status shows as `channel`."),
    info("unknown-identity", 403, "Unknown identity", "Check the key id; an admin of the member enrols keys."),
    info("bad-signature", 403, "Bad signature", "Sign the statement with the key whose id it names."),
    info("identity-revoked", 403, "Identity revoked", "Sign with a key in force; a revoked one never comes back."),
    info("identity-expired", 403, "Identity not in force", "The key is not valid yet or no longer at ledger time; once it has expired, an admin of your administration enrols a new one."),
    info("not-a-node", 403, "Not a node", "Only a node's identity may act on behalf of an officer; leave `on_behalf` out."),
    info("endorsements-do-not-meet-policy", 403, "Endorsements do not meet the policy", "Collect exactly the endorsements that the method's policy asks for; /v1/contracts shows it."),
    info("duplicate", 409, "Submitted already", "Nothing to do: ask for the transaction's status by its id."),
    info("state-unavailable", 503, "State unavailable", "Try again, or use another node."),
    info("expired", 422, "Expired", "Build and sign the transaction again with a later `expires_ms`."),
    info("expiry-too-far", 422, "Expires too far ahead", "Set `expires_ms` within ten minutes (the channel's max-expiry-ms) of the time in /v1/status."),
    info("unknown-contract", 404, "Unknown contract", "/v1/contracts lists the active ones."),
    info("unknown-method", 404, "Unknown method", "/v1/contracts lists the methods of each contract."),
    info("contract-changed", 409, "Contract version changed", "Sign again for the version that /v1/contracts shows."),
    info("contract-trapped", 422, "Contract trapped", "The call hit a defect of the contract; report it with the transaction id."),
    info("out-of-fuel", 422, "Out of fuel", "Do less in one call."),
    info("call-depth-exceeded", 422, "Nested too deeply", "The call hit a defect of the contract; report it with the transaction id."),
    info("bad-output", 422, "Bad output", "The call hit a defect of the contract; report it with the transaction id."),
    info("nothing-to-take", 422, "Nothing to take", "The call hit a defect of the contract; report it with the transaction id."),
    info("no-migration", 422, "No migration", "Install a module that can migrate the contract's state."),
    info("key-invalid", 422, "Invalid state key", "The call hit a defect of the contract; report it with the transaction id."),
    info("value-too-large", 422, "Value too large", "Store less in one record."),
    info("kind-mismatch", 422, "State kind mismatch", "The call hit a defect of the contract; report it with the transaction id."),
    info("read-only", 422, "Read only", "Queries cannot write: submit a transaction instead."),
    info("topic-invalid", 422, "Invalid event topic", "The call hit a defect of the contract; report it with the transaction id."),
    info("event-too-large", 422, "Event too large", "Store less in one record."),
    info("too-many-events", 422, "Too many events", "Do less in one call."),
];

/// Codes of the built-in contracts.
#[rustfmt::skip]
const CONTRACTS: &[CodeInfo] = &[
    info("no-author", 422, "No author", "Submit it as a transaction, not as a query."),
    info("corrupt-state", 500, "Corrupt state", "Report it with the transaction id; the node's operator must look at it."),
    info("bad-arguments", 422, "Bad arguments", "Correct the field named in the detail."),
    info(UNKNOWN_AUTHORIZATION, 404, "Unknown authorization", "Check scheme, identifier, number and the issuing member."),
    info("number-taken", 409, "Number taken", "The member has used this number before; grant under another, or amend the authorization that has it."),
    info("terminal-status", 409, "Ended for ever", "A revoked, withdrawn or annulled authorization stays so; certify the operator again under a new number. An end that is still ahead can only be brought forward."),
    info("authorization-expired", 409, "Authorization expired", "An expired authorization can only be annulled; certify the operator again under a new number."),
    info("nothing-to-amend", 409, "Nothing to amend", "The terms are these already."),
    info("already-suspended", 409, "Already suspended", "Nothing to do, or end the suspension first."),
    info("not-suspended", 409, "Not suspended", "Only what is suspended can be reinstated or resumed."),
    info("effective-before-grant", 422, "Effective before the grant", "Choose a time from the first day of validity on; to undo it from the beginning, annul it."),
    info("effective-time-out-of-range", 422, "Effective time out of range", "Choose a time within a year of today."),
    info("history-full", 409, "History full", "The authorization has been changed as often as it can be; certify the operator again under a new number."),
    info("too-many-authorizations", 409, "Too many authorizations", "Change one that exists instead of granting another."),
    info("pending-exists", 409, "Pending already", "A revocation or annulment of this authorization waits for a second person; approve or decline that one (GET /v1/aeo/pending)."),
    info("unknown-proposal", 404, "Unknown proposal", "It was decided, replaced or never made; see what is pending (`precinto aeo pending`, `precinto record pending`)."),
    info("pending-expired", 409, "Proposal expired", "It waited too long for a second person; propose it again."),
    info("already-approved", 409, "Approved already", "It is on its way to the ledger; what has not arrived there within six minutes can be declined."),
    info("same-person", 403, "Same person", "Another person of the member must approve what you proposed, or sign what you initialled."),
    info("alias-of-itself", 422, "Alias of itself", "Name another identifier than the operator's own."),
    info("not-your-operator", 403, "Not your operator", "Only a member that authorized the operator declares this for everybody; use mode `receiver` to translate for your own member alone."),
    info("too-many-aliases", 409, "Too many aliases", "Retire a declaration that is not needed any more."),
    info("alias-exists", 409, "Declared already", "Nothing to do, or retire it first to declare it in another way."),
    info("unknown-alias", 404, "Unknown alias", "Your member has no such declaration in force (GET /v1/aeo/operators/{scheme}/{identifier}/aliases)."),
    info("mra-exists", 409, "Arrangement exists", "Choose another id; the terms of an arrangement never change."),
    info(UNKNOWN_AGREEMENT, 404, "Unknown agreement", "See the agreements there are (GET /v1/agreements)."),
    info("agreement-exists", 409, "Agreement exists", "Choose another id; the terms of an agreement never change, but a new one can replace it."),
    info("already-signed", 409, "Signed already", "Nothing to do."),
    info("not-signed", 409, "Not signed", "Sign the agreement first."),
    info("agreement-ended", 409, "Agreement ended", "Propose another one."),
    info(UNKNOWN_MRA, 404, "Unknown arrangement", "See the arrangements there are (GET /v1/aeo/mras)."),
    info("not-a-party", 403, "Not a party", "Only a party proposes, accepts and leaves it; name your member among them."),
    info("already-accepted", 409, "Accepted already", "Nothing to do."),
    info("not-accepted", 409, "Not accepted", "Only a party that accepted an arrangement can leave it."),
    info("already-left", 409, "Left already", "Nothing to do; who has left an arrangement concludes another."),
    info("already-notarized", 409, "Notarized already", "Nothing to do: the newest version of the record is this one."),
    info("record-exists", 409, "Record exists", "The member has another record of this id; correct that one, or choose another id."),
    info("not-newest", 409, "Not the newest version", "Someone was faster: look at the newest version, and correct that one if it is still wrong."),
    info("record-withdrawn", 409, "Record withdrawn", "It stays so; notarize what is right under another id."),
    info(UNKNOWN_FILE, 404, "Unknown file", "See which files the record lists."),
    info(UNKNOWN_READING, 404, "Unknown reading", "`precinto record holders` names the transactions; /v1/exchange tells which members have not told what they notarized."),
    info(FILE_MISSING, 410, "File missing", "Attach the file again (`precinto record attach`), or have the node's operator restore the vault from a backup."),
    info(VAULT_DAMAGED, 500, "Vault damaged", "The node's operator must stop the node and run `precinto fsck`. Use another node of your member meanwhile."),
    info(FILE_NOT_HERE, 503, "File not here", "Its owner has not stored it, does not share it, or cannot be reached; try again later."),
    info(WRONG_CHUNK, 409, "Wrong chunk", "Ask how much is there (GET /v1/files/{sha256}) and go on from there."),
    info(KEY_NOT_ROTATED, 409, "Key not rotated", "The vault keeps its key. Where a program gives the key, it must print the new one first; after a rotation, wait until the log says that all keys are wrapped anew."),
    info(WRONG_DIGEST, 422, "Wrong digest", "The file is not the one it was announced as; nothing of it was kept."),
    info("own-record", 403, "Own record", "An annotator of another member agrees; with your own, use a correction."),
    info("already-agreed", 409, "Agreed already", "Nothing to do."),
    info("not-annotated", 409, "Not annotated", "There is nothing to agree with until its owner has added annotations."),
    info("already-revoked", 409, "Already revoked", "Nothing to do."),
    info("node-identity", 403, "A node's identity", "A node's keys come and go with it: replace the node (`precinto node replace`)."),
    info("no-possession", 422, "No proof of possession", "Sign the message that docs/FORMATS.md gives with the new key itself; `precinto node prepare` does it for nodes."),
    info("unknown-node", 404, "Unknown node", "Name an active node of the member whose admin signs; /v1/nodes lists them."),
    info("already-registered", 409, "Registered before", "Ids, storages and keys of nodes are never used twice: prepare the node again, with a higher number."),
    info("change-pending", 409, "A change is under way", "Try again in a moment: the last change of nodes is not in force yet."),
    info("would-lose-quorum", 409, "Would lose the quorum", "Too few voters would be left: wait until the node that joins is promoted and votes."),
    info("no-seat", 409, "No voter's seat", "Only a node that replaced a voter can be promoted, once."),
    info("already-enrolled", 409, "Already enrolled", "Enrol another key; key ids are never used twice."),
    info("not-to-be-sealed", 409, "Nothing to seal", "Nodes seal changes of the signer set by themselves; another one was faster."),
    info("bad-seal", 422, "Bad seal", "Nodes seal changes of the signer set by themselves; the detail says what the seal lacks."),
    info("already-reported", 409, "Already reported", "Nodes report evidence by themselves; another one was faster."),
    info("bad-evidence", 422, "Bad evidence", "It convicts no node of this channel; the detail says why."),
    info(UNKNOWN_RECORD, 404, "Unknown record", "Check the id and the type; search by the record's own reference."),
    info(UNKNOWN_MODEL, 404, "Unknown model", "List your administration's models with `precinto model list`."),
    info(NO_ACTIVE_MODEL, 409, "No active model", "Name a model, or ask a supervisor to activate one with `precinto model activate`."),
    info(INVALID_MODEL, 422, "Invalid model", "Train or import the model again."),
    info("wrong-model-status", 409, "Wrong model status", "Check the model's status with `precinto model list`."),
    info(UNKNOWN_TABLE, 404, "Unknown table", "List the tables (`precinto table list`), or ask about a later day."),
    info("kind-differs", 409, "Another kind", "The kind of a table never changes: publish under another name."),
    info("already-published", 409, "Published already", "Nothing to do."),
    info("unknown-version", 404, "Unknown version", "List the table's versions."),
    info("already-withdrawn", 409, "Withdrawn already", "Nothing to do."),
    info("too-many-changes", 422, "Too many changes", "Ask about an earlier day, or as known later."),
    info(UNKNOWN_DOCUMENT, 404, "Unknown document", "Nobody issued a file with these bytes: check that it is the original, not a copy that was saved anew."),
    info("document-exists", 409, "Document exists", "A file is issued once; the detail says by whom."),
    info("not-the-issuer", 403, "Not the issuer", "Only the member that issued the document may do this."),
    info("document-revoked", 409, "Document revoked", "A revoked document stays so: issue another one."),
    info("document-replaced", 409, "Document replaced", "Ask about the document that took its place."),
    info("document-surrendered", 409, "Title surrendered", "The title was given up to the issuer, who can replace the document."),
    info("no-title", 409, "No title", "This document belongs to nobody who could hand it over."),
    info("stale-transfer", 409, "Title handed over since", "Look who holds it now; a hand-over is signed with the next number."),
    info("not-the-holder", 403, "Not the holder", "Only the present holder's signature hands a title over."),
    info("hand-over-not-accepted", 422, "Hand-over not accepted", "The next holder must sign the hand-over, too."),
    info("title-outstanding", 409, "Title outstanding", "Its holder must give the title up first."),
    info("not-a-carnet", 409, "Not an ATA carnet", "Goods move under ATA carnets only."),
    info("unknown-item", 422, "Unknown item", "Name items of the carnet's general list."),
    info("outside-validity", 422, "Outside the validity", "Check the day on the voucher against the carnet."),
    info("wrong-country", 403, "Wrong country", "Export and re-import belong to the member that issued the carnet, import and re-export to the others."),
    info("export-exceeds-list", 422, "More than at home", "Check item and pieces on the voucher: not so many are in the country of issue."),
    info("import-before-export", 422, "Import before export", "The goods were not exported by then: the export is missing on the ledger, or the voucher is wrong."),
    info("import-exceeds-export", 422, "More than exported", "Fewer pieces are on their way: check the voucher and the goods."),
    info("re-export-before-import", 422, "Re-export before import", "The goods were not imported here by then."),
    info("re-export-exceeds-import", 422, "More than imported", "Fewer pieces are in this country: check the voucher and the goods."),
    info("re-import-before-export", 422, "Re-import before export", "The goods were not on their way back by then."),
    info("re-import-exceeds-export", 422, "More than exported", "Fewer pieces are on their way back: check the voucher and the goods."),
    info("last-admin", 409, "Last admin", "Rotate this key instead: a member keeps one admin key without end."),
];

/// Every listed code.
pub fn all() -> impl Iterator<Item = &'static CodeInfo> {
    [INTERFACE, NODE, EXECUTION, CONTRACTS].into_iter().flatten()
}

/// What `code` means; a rejection by a contract if it is not listed.
pub fn lookup(code: &str) -> CodeInfo {
    let unlisted = info(
        "rejected",
        422,
        "Rejected by the contract",
        "See the detail and the contract's documentation.",
    );
    all().find(|known| known.code == code).copied().unwrap_or(unlisted)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use precinto_protocol::{
        host::{Refusal, is_code},
        outcome::{VoidReason, code as outcome_code},
    };

    use super::*;

    #[test]
    fn codes_are_well_formed_unique_and_have_an_error_status() {
        let mut seen = BTreeSet::new();
        for known in all() {
            assert!(is_code(known.code.as_bytes()), "{}", known.code);
            assert!(seen.insert(known.code), "{} is listed twice", known.code);
            assert!((400..600).contains(&known.status), "{}", known.code);
            assert!(!known.hint.is_empty(), "{}", known.code);
        }
    }

    #[test]
    fn every_code_of_the_protocol_is_listed() {
        let outcomes = [
            outcome_code::UNKNOWN_CONTRACT,
            outcome_code::CONTRACT_CHANGED,
            outcome_code::UNKNOWN_METHOD,
            outcome_code::IDENTITY_REVOKED,
            outcome_code::IDENTITY_EXPIRED,
            outcome_code::NOT_A_NODE,
            outcome_code::CONTRACT_TRAPPED,
            outcome_code::OUT_OF_FUEL,
        ];
        let voids = [
            VoidReason::Malformed,
            VoidReason::WrongChannel,
            VoidReason::UnknownIdentity,
            VoidReason::BadSignature,
            VoidReason::ExpiryTooFar,
            VoidReason::Endorsements,
        ];
        let refusals = [
            Refusal::KeyInvalid,
            Refusal::ValueTooLarge,
            Refusal::KindMismatch,
            Refusal::ReadOnly,
            Refusal::TopicInvalid,
            Refusal::EventTooLarge,
            Refusal::TooManyEvents,
        ];
        let expected = outcomes
            .into_iter()
            .chain(voids.map(VoidReason::code))
            .chain(refusals.map(Refusal::code));
        for code in expected {
            assert_eq!(lookup(code).code, code);
        }
    }

    #[test]
    fn an_unlisted_code_is_a_rejection() {
        assert_eq!(lookup("quota-of-the-month").status, 422);
    }
}
