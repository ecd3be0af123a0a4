//! All error codes that a client can receive, each on one line with its HTTP status, title and
//! hint.
//!
//! Contracts can add their own codes. A rejection with an unlisted code is returned as 422 with the
//! contract's message.

/// The description of an error code.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct CodeInfo {
    /// Stable kebab-case code.
    pub code: &'static str,
    /// HTTP status of a response with this code.
    pub status: u16,
    /// The kind of problem, the same for every occurrence.
    pub title: &'static str,
    /// Suggested action for the client.
    pub hint: &'static str,
}

/// The body is not JSON of the expected shape.
pub const MALFORMED_BODY: &str = "malformed-body";
/// A path or query parameter is invalid.
pub const INVALID_PARAMETER: &str = "invalid-parameter";
/// A field of the body is invalid.
pub const INVALID_FIELD: &str = "invalid-field";
/// The content type is not one the endpoint takes.
pub const UNSUPPORTED_MEDIA_TYPE: &str = "unsupported-media-type";
/// The body is larger than the limit.
pub const BODY_TOO_LARGE: &str = "body-too-large";
/// More transactions or rows than one request may carry.
pub const TOO_MANY_ITEMS: &str = "too-many-items";
/// The account has used the `Idempotency-Key` for another request.
pub const IDEMPOTENCY_KEY_REUSED: &str = "idempotency-key-reused";
/// An uploaded file cannot be read as a table.
pub const BAD_FILE: &str = "bad-file";
/// The XML message comes from another administration, so it cannot be imported as this member's
/// authorizations.
pub const PARTNER_MESSAGE: &str = "partner-message";
/// The bearer token is missing, unknown or expired.
pub const UNAUTHORIZED: &str = "unauthorized";
/// A request with a session cookie comes from another origin.
pub const CROSS_ORIGIN: &str = "cross-origin";
/// The account lacks a role.
pub const ROLE_REQUIRED: &str = "role-required";
/// Name or password is wrong.
pub const WRONG_PASSWORD: &str = "wrong-password";
/// A plain HTTP request arrived on a port that serves HTTPS.
pub const TLS_REQUIRED: &str = "tls-required";
/// Single sign-on is not configured.
pub const SSO_DISABLED: &str = "sso-disabled";
/// The identity provider is unreachable or misconfigured.
pub const SSO_UNAVAILABLE: &str = "sso-unavailable";
/// The state, code or ID token of a login is invalid.
pub const SSO_FAILED: &str = "sso-failed";
/// None of a person's groups maps to a role.
pub const SSO_NO_ROLE: &str = "sso-no-role";
/// The account of an authenticated person is disabled.
pub const SSO_ACCOUNT_DISABLED: &str = "sso-account-disabled";
/// The change does not apply to a single sign-on account.
pub const ACCOUNT_INVALID: &str = "account-invalid";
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
/// An earlier request with the same `Idempotency-Key` has created the token.
pub const TOKEN_CREATED: &str = "token-created";
/// The change would leave no admin who can manage accounts.
pub const LAST_ADMIN_ACCOUNT: &str = "last-admin-account";
/// The request needs a session, not a token.
pub const NO_SESSION: &str = "no-session";
/// The node cannot write to its audit trail, so it refuses reads.
pub const AUDIT_UNAVAILABLE: &str = "audit-unavailable";
/// No such path.
pub const UNKNOWN_PATH: &str = "unknown-path";
/// The node does not take part in a channel of this name.
pub const UNKNOWN_CHANNEL: &str = "unknown-channel";
/// The node takes part in the channel, but failed to start that channel.
pub const CHANNEL_CLOSED: &str = "channel-closed";
/// The path does not support the HTTP method.
pub const METHOD_NOT_ALLOWED: &str = "method-not-allowed";
/// The node does not have the block.
pub const UNKNOWN_BLOCK: &str = "unknown-block";
/// Not enough members have signed a checkpoint that covers the data to be proven.
pub const NOT_ATTESTED: &str = "not-attested";
/// The node started from a snapshot, and lacks the earlier history.
pub const HISTORY_NOT_HELD: &str = "history-not-held";
/// The proof would exceed the size limit of a proof bundle.
pub const PROOF_TOO_LARGE: &str = "proof-too-large";
/// The request names a built-in contract, but the route serves only the members' own contracts.
pub const BUILT_IN_CONTRACT: &str = "built-in-contract";
/// The node does not have the contract module.
pub const UNKNOWN_MODULE: &str = "unknown-module";
/// The node has no evidence entry with this number.
pub const UNKNOWN_EVIDENCE: &str = "unknown-evidence";
/// The node has signed no checkpoint yet.
pub const NO_CHECKPOINT: &str = "no-checkpoint";
/// The transaction has no statement in the log.
pub const NOT_COMMITTED: &str = "not-committed";
/// The request took too long.
pub const REQUEST_TIMEOUT: &str = "request-timeout";
/// Too many concurrent requests or event streams.
pub const OVERLOADED: &str = "overloaded";
/// The node failed.
pub const INTERNAL: &str = "internal";
/// No leader is known.
pub const NO_LEADER: &str = "no-leader";
/// The node has been cut off from a quorum for longer than the request accepts.
pub const CUT_OFF: &str = "cut-off";
/// The node's clock differs from those of most voters.
pub const CLOCK_WRONG: &str = "clock-wrong";
/// A queue of the node is full.
pub const QUEUE_FULL: &str = "queue-full";
/// The member has exceeded its rate limit.
pub const BUDGET_EXCEEDED: &str = "budget-exceeded";
/// The transaction has expired by the node's clock, but not yet by ledger time.
pub const EXPIRED_BY_CLOCK: &str = "expired-by-clock";
/// The leader did not reply: the transaction may or may not be ordered.
pub const OUTCOME_UNKNOWN: &str = "outcome-unknown";
/// The policy requires endorsements from members that refused or did not reply.
pub const ENDORSEMENT_FAILED: &str = "endorsement-failed";
/// The node has stopped executing blocks.
pub const NODE_HALTED: &str = "node-halted";
/// Half of the members signed a history that differs from this node's.
pub const HISTORY_DISPUTED: &str = "history-disputed";
/// The node's disk is full.
pub const DISK_FULL: &str = "disk-full";
/// The node is shutting down.
pub const NODE_STOPPING: &str = "node-stopping";
/// The client reads an event stream too slowly.
pub const SLOW_CLIENT: &str = "slow-client";
/// The node has the maximum number of webhooks.
pub const TOO_MANY_WEBHOOKS: &str = "too-many-webhooks";
/// No webhook has this id.
pub const UNKNOWN_WEBHOOK: &str = "unknown-webhook";
/// The node does not list this problem.
pub const UNKNOWN_PROBLEM: &str = "unknown-problem";
/// A position refers to blocks that a recovery has discarded.
pub const LEDGER_CUT: &str = "ledger-cut";
/// The batch was not submitted because other rows are bad.
pub const NOT_SUBMITTED: &str = "not-submitted";
/// The bytes are not a deterministically encoded transaction or statement.
pub const MALFORMED: &str = "malformed";
/// The node has not yet executed the block to which a cursor refers.
pub const NODE_BEHIND: &str = "node-behind";
/// The node does not know yet which private records were withdrawn while it was offline.
pub const NOT_CAUGHT_UP: &str = "not-caught-up";
/// An authorization that does not exist.
pub const UNKNOWN_AUTHORIZATION: &str = "unknown-authorization";
/// An arrangement that does not exist.
pub const UNKNOWN_MRA: &str = "unknown-mra";
/// No such agreement.
pub const UNKNOWN_AGREEMENT: &str = "unknown-agreement";
/// No record at this node lists the file.
pub const UNKNOWN_FILE: &str = "unknown-file";
/// The owner's node did not deliver the file.
pub const FILE_NOT_HERE: &str = "file-not-here";
/// The node cannot render a preview of the file.
pub const NO_PREVIEW: &str = "no-preview";
/// A file was stored completely, and its content is now gone or damaged.
pub const FILE_MISSING: &str = "file-missing";
/// Neither the owner nor a partner has the file of a record.
pub const FILE_LOST: &str = "file-lost";
/// Data in the vault, the node's encrypted store of records, is corrupt.
pub const VAULT_DAMAGED: &str = "vault-damaged";
/// This node has not received the requested access report. Such a report lists a partner's reads of
/// this member's records, and is identified by the transaction that notarized it.
pub const UNKNOWN_READING: &str = "unknown-reading";
/// A chunk of a file is out of order, or has the wrong length.
pub const WRONG_CHUNK: &str = "wrong-chunk";
/// A file does not match its digest.
pub const WRONG_DIGEST: &str = "wrong-digest";
/// The vault key cannot be rotated now.
pub const KEY_NOT_ROTATED: &str = "key-not-rotated";
/// No member has issued the document.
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
/// The node is already running a training job.
pub const TRAINING_RUNNING: &str = "training-running";
/// The node is still testing a model.
pub const EVALUATION_RUNNING: &str = "evaluation-running";
/// The node is still reading its control results, to compute the historical rates that risk scoring
/// uses.
pub const RATES_LOADING: &str = "rates-loading";
/// The node is still indexing the records that an earlier release stored.
pub const INDEX_INCOMPLETE: &str = "index-incomplete";
/// The channel's governance contract does not support proposals.
pub const GOVERNANCE_NOT_ENABLED: &str = "governance-not-enabled";
/// The node does not accept a contract module.
pub const MODULE_REFUSED: &str = "module-refused";
/// Some nodes are offline, or cannot execute protocol version 2.
pub const NODES_NOT_READY: &str = "nodes-not-ready";
/// The change retires the last node that holds the whole history.
pub const WOULD_LOSE_HISTORY: &str = "would-lose-history";
/// The request needs a newer version of a contract than the channel has.
pub const CONTRACT_OUTDATED: &str = "contract-outdated";
/// The node has extended a withholding of benefits to a linked operator, but the extension is not
/// on the ledger. A proof would wrongly show that the operator is entitled to the benefits.
pub const WITHHOLDING_NOT_RECORDED: &str = "withholding-not-recorded";
/// A lifting would end another withholding than the one that the request names.
pub const DECISION_CHANGED: &str = "decision-changed";
/// The change is based on a version that is no longer the newest.
pub const NOT_NEWEST: &str = "not-newest";
/// The retention period of the record has ended.
pub const RECORD_EXPIRED: &str = "record-expired";
/// A hold prevents the erasure of the record.
pub const RECORD_HELD: &str = "record-held";
/// Another node of the member runs an earlier release, which cannot carry out the request.
pub const SIBLING_OUTDATED: &str = "sibling-outdated";
/// The record has no earlier version that a correction has replaced.
pub const NOTHING_REPLACED: &str = "nothing-replaced";
/// An agreement with the owner of the records is still in force.
pub const AGREEMENT_IN_FORCE: &str = "agreement-in-force";
/// A signature does not quote the digest of the agreement's annex.
pub const ANNEX_NOT_QUOTED: &str = "annex-not-quoted";
/// An agreement's annex has a clause that this release does not know.
pub const UNKNOWN_CLAUSE: &str = "unknown-clause";

const fn info(
    code: &'static str,
    status: u16,
    title: &'static str,
    hint: &'static str,
) -> CodeInfo {
    CodeInfo { code, status, title, hint }
}

/// Codes of the HTTP API itself.
#[rustfmt::skip]
const HTTP_API: &[CodeInfo] = &[
    info(MALFORMED_BODY, 400, "Malformed body", "Send JSON as /v1/openapi.json describes it; unknown fields are refused."),
    info(INVALID_PARAMETER, 400, "Invalid parameter", "Correct the parameter or option that the message names."),
    info(INVALID_FIELD, 400, "Invalid field", "Correct the field named in the detail and send the request again."),
    info(UNSUPPORTED_MEDIA_TYPE, 415, "Unsupported media type", "Set Content-Type to one that the endpoint takes (see /v1/openapi.json)."),
    info(BODY_TOO_LARGE, 413, "Body too large", "Split the request into smaller ones."),
    info(TOO_MANY_ITEMS, 413, "Too many items", "Send at most 1000 items in one request."),
    info(IDEMPOTENCY_KEY_REUSED, 422, "Idempotency key reused", "Nothing was submitted. Use a new key for each write, and repeat a write with the same path and body."),
    info(PARTNER_MESSAGE, 422, "Message of another administration", "Do not import it: a partner's authorizations are already on the ledger. If your own system wrote the message, make your country code the ID of its MasterDataSender."),
    info(BAD_FILE, 422, "Unreadable file", "Save the table as CSV or XLSX, with one row of headings, and try again."),
    info(UNAUTHORIZED, 401, "Not logged in", "Log in (`precinto login`), or send `Authorization: Bearer <token>` with a token of an account of this node."),
    info(CROSS_ORIGIN, 403, "Cross-origin request", "Open the explorer at this node's own address. A reverse proxy must forward the Host header unchanged. Applications use a bearer token instead of the cookie."),
    info(ROLE_REQUIRED, 403, "Role required", "Ask this node's operator for the role named in the detail, or use another account."),
    info(TLS_REQUIRED, 400, "TLS required", "Use https:// in the node's address."),
    info(SSO_DISABLED, 404, "Single sign-on is not configured", "Log in with a local account, or ask the node's operator to configure `[sso]` in node.toml."),
    info(SSO_UNAVAILABLE, 503, "Single sign-on is unavailable", "Try again later, or log in with a local account. The node's log names the cause."),
    info(SSO_FAILED, 401, "Single sign-on failed", "Start the login again. If it keeps failing, contact an admin of this node."),
    info(SSO_NO_ROLE, 403, "No role at this node", "Ask to be added to a group of the identity provider that has a role at this node."),
    info(SSO_ACCOUNT_DISABLED, 403, "Account is disabled", "An admin of this node can enable the account (`precinto user enable`)."),
    info(ACCOUNT_INVALID, 400, "Not possible for a single sign-on account", "Change groups and passwords at the identity provider. Use a local account for API tokens."),
    info(WRONG_PASSWORD, 401, "Wrong name or password", "Check the name and the password. An admin of this node can reset a password (`precinto user passwd`)."),
    info(TOO_MANY_ATTEMPTS, 429, "Too many attempts", "Wait for the time in Retry-After. Each further failure doubles that time."),
    info(WEAK_PASSWORD, 422, "Weak password", "Choose a longer password that is hard to guess, such as four random words."),
    info(UNKNOWN_USER, 404, "Unknown user", "List the accounts with `precinto user list`."),
    info(USER_EXISTS, 409, "User exists", "Choose another name, or change the existing account."),
    info(UNKNOWN_TOKEN, 404, "Unknown token", "List the account's tokens with `precinto user list`."),
    info(TOKEN_CREATED, 409, "Token already created", "No second token was created. If you did not receive the secret, revoke the token, and create it again with a new key."),
    info(LAST_ADMIN_ACCOUNT, 409, "Last admin", "Give another account the role `admin` first."),
    info(NO_SESSION, 409, "No session", "This request needs a session (`precinto login`). To end a token, revoke the token."),
    info(AUDIT_UNAVAILABLE, 503, "Audit trail unavailable", "The node cannot record reads. Try again; if the error persists, the node's operator must check the disk."),
    info(UNKNOWN_PATH, 404, "Unknown path", "See /v1/openapi.json for the endpoints of this node."),
    info(UNKNOWN_CHANNEL, 404, "Unknown channel", "List this node's channels with `precinto channel list`."),
    info(CHANNEL_CLOSED, 503, "Channel closed", "Run `precinto channel list` to see the cause, fix the cause, then restart the node."),
    info(METHOD_NOT_ALLOWED, 405, "Method not allowed", "See the Allow header and /v1/openapi.json."),
    info(UNKNOWN_BLOCK, 404, "Unknown block", "Heights start at 1 and end at the height in /v1/status; a node that joined by snapshot lacks older blocks until it has fetched them."),
    info(NOT_ATTESTED, 503, "Not attested yet", "Try again. A proof needs the signatures of more than half of the members, which can be more than `wait=attested` waits for. `precinto status` shows who does not sign, and whether a seal is stuck."),
    info(HISTORY_NOT_HELD, 404, "History not held", "This node started from a snapshot and has not fetched the earlier history yet. Retry later, or query another node that has it: see `precinto status`."),
    info(PROOF_TOO_LARGE, 422, "Proof too large", "Request a smaller proof: one authorization instead of an operator, fewer fields, or a longer prefix of a contract's keys."),
    info(BUILT_IN_CONTRACT, 422, "Built-in contract", "Use that contract's own commands or routes, which validate the request and apply approvals."),
    info(UNKNOWN_MODULE, 404, "Unknown module", "/v1/contracts lists the code hashes of the active contracts; older modules may be at another member's node."),
    info(UNKNOWN_EVIDENCE, 404, "Unknown evidence", "/v1/evidence lists this node's evidence. Each node numbers its evidence separately."),
    info(NO_CHECKPOINT, 404, "No checkpoint yet", "The node signs a checkpoint a moment after a block; try again."),
    info(NOT_COMMITTED, 409, "Not committed", "Only a committed transaction has a statement in the log. Check the transaction's status by its id."),
    info(REQUEST_TIMEOUT, 503, "Request timed out", "Try again. A transaction may still have been submitted: check its status by its id."),
    info(OVERLOADED, 503, "Overloaded", "Try again after the time in Retry-After, with fewer concurrent requests."),
    info(INTERNAL, 500, "Internal error", "Report the error to the node's operator. The node's log has the details."),
    info(SLOW_CLIENT, 503, "Client too slow", "Connect again with the last event id, and read faster or filter more."),
    info(TOO_MANY_WEBHOOKS, 409, "Too many webhooks", "Remove an unused webhook, or let one receiver forward the events."),
    info(UNKNOWN_WEBHOOK, 404, "Unknown webhook", "List this node's webhooks."),
    info(UNKNOWN_PROBLEM, 404, "Problem not listed", "List the node's problems. A problem of an additional channel must be acknowledged in that channel."),
    info(LEDGER_CUT, 409, "Ledger was cut", "A recovery has discarded blocks that you had read. Start the list again, or resume the events at the position that the error names."),
    info(NOT_SUBMITTED, 422, "Not submitted", "Correct the bad rows, or send the batch with mode `skip-bad`."),
];

/// Codes of a node that is temporarily unable to serve the request.
#[rustfmt::skip]
const NODE: &[CodeInfo] = &[
    info(CLOCK_WRONG, 503, "Clock is wrong", "Fix the time synchronization of this node's machine, or use another node."),
    info(CUT_OFF, 503, "Node is cut off", "Use another node, wait for the link, or accept older data with --max-age (header Precinto-Max-Age)."),
    info(NO_LEADER, 503, "No leader", "The network is electing a leader or has lost its quorum; try again shortly."),
    info(QUEUE_FULL, 503, "Queue full", "Try again after the time in Retry-After."),
    info(BUDGET_EXCEEDED, 429, "Rate limit exceeded", "Your member exceeded its rate limit. Submit fewer transactions a second."),
    info(OUTCOME_UNKNOWN, 504, "Outcome unknown", "The transaction may or may not have been ordered. Check its status by its id, or submit the same bytes again; resubmission is idempotent."),
    info(ENDORSEMENT_FAILED, 409, "Endorsement failed", "Nothing was submitted. The message names each member that refused or did not respond: contact that member, or try again if its node was offline."),
    info(HISTORY_DISPUTED, 503, "History disputed", "Half of the members signed another history; writes stop until a majority agrees. The operators must compare their evidence."),
    info(NODE_HALTED, 503, "Node halted", "Use another node. This node stopped executing for safety, and its operator must check its status and evidence."),
    info(DISK_FULL, 503, "Disk full", "Use another node. This node serves reads, but accepts no writes until its operator frees disk space."),
    info(EXPIRED_BY_CLOCK, 503, "Expired by this node's clock", "This status is not final: the transaction may still be executed. Check its status or resubmit it. Sign a new transaction only when the status is `expired`."),
    info(NODE_BEHIND, 503, "Node behind", "Try again shortly, or continue at the node that issued the cursor."),
    info(NOT_CAUGHT_UP, 503, "Not caught up", "Try again shortly. If the error persists, the node cannot reach a majority of the voters (see /readyz): use another node."),
    info(EVALUATION_RUNNING, 503, "Evaluation is running", "Repeat the same request. The node continues meanwhile, and keeps the result."),
    info(RATES_LOADING, 503, "Rates are loading", "The node reads its control results once after each start. Try again shortly."),
    info(INDEX_INCOMPLETE, 503, "Index incomplete", "The node builds some indexes after each start, and others once after an upgrade or a restore. Try again shortly. If the error persists, the node's log names the cause."),
    info(NODE_STOPPING, 503, "Node stopping", "The node is shutting down; use another one or try again."),
];

/// Codes of admission and execution.
#[rustfmt::skip]
const EXECUTION: &[CodeInfo] = &[
    info(MALFORMED, 400, "Malformed transaction", "Send a transaction in its deterministic encoding (docs/assurance/FORMATS.md); use a client library."),
    info("statement-too-large", 413, "Statement too large", "A statement has at most 60 KiB; put large documents elsewhere and notarize their commitment."),
    info("wrong-channel", 422, "Signed for another channel", "Sign with the genesis hash that /v1/status shows as `channel`."),
    info("unknown-identity", 403, "Unknown identity", "Check the key id; an admin of the member enrols keys."),
    info("bad-signature", 403, "Bad signature", "Sign the statement with the key whose id it names."),
    info("identity-revoked", 403, "Identity revoked", "Sign with a key that is in force. A revoked key cannot be restored."),
    info("identity-expired", 403, "Identity not in force", "At ledger time, the key is not valid yet or has expired. An admin of your administration can enrol a new key."),
    info("not-a-node", 403, "Not a node", "Only a node's identity may act on behalf of an officer; leave `on_behalf` out."),
    info("endorsements-do-not-meet-policy", 403, "Endorsements do not meet the policy", "Compare the signers' roles with the method's policy in /v1/contracts. The node collects the endorsements of nodes, but not those of persons."),
    info("duplicate", 409, "Submitted already", "No action is needed. Check the transaction's status by its id."),
    info("state-unavailable", 503, "State unavailable", "Try again, or use another node."),
    info("expired", 422, "Expired", "Build and sign the transaction again with a later `expires_ms`."),
    info("expiry-too-far", 422, "Expires too far ahead", "Set `expires_ms` within ten minutes (the channel's max-expiry-ms) of the time in /v1/status."),
    info("unknown-contract", 404, "Unknown contract", "/v1/contracts lists the active contracts."),
    info("unknown-method", 404, "Unknown method", "/v1/contracts lists the methods that can be called. A contract's queries are only in its source."),
    info("contract-changed", 409, "Contract version changed", "Sign again for the version that /v1/contracts shows."),
    info("contract-trapped", 422, "Contract trapped", "The call hit a defect of the contract; report it with the transaction id."),
    info("out-of-fuel", 422, "Out of fuel", "Split the work into smaller calls."),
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
    info("too-many-events", 422, "Too many events", "Split the work into smaller calls."),
];

/// Codes of the built-in contracts.
#[rustfmt::skip]
const CONTRACTS: &[CodeInfo] = &[
    info("no-author", 422, "No author", "Submit the call as a transaction, not as a query."),
    info("corrupt-state", 500, "Corrupt state", "Report the error, with the transaction id, to the node's operator."),
    info("bad-arguments", 422, "Bad arguments", "Correct the field that the detail names. If it names none, compare the number and the types of the arguments with the method's."),
    info(UNKNOWN_AUTHORIZATION, 404, "Unknown authorization", "Check the scheme, identifier, number and issuing member. Only the issuer can change an authorization."),
    info("number-taken", 409, "Number taken", "Your member has already used this number. Use another number, or amend the existing authorization."),
    info("terminal-status", 409, "Authorization ended", "A revoked, withdrawn or annulled authorization cannot be reinstated; certify the operator under a new number. A future end date can only be moved earlier. Only an annulment can follow a revocation or a withdrawal, and it needs the contracts of release 0.7."),
    info("authorization-expired", 409, "Authorization expired", "Renew or extend the authorization before you change its terms. A change of status can instead be dated on or before its last day."),
    info("later-amendment", 409, "Later amendment", "Include the later amendment's terms, take effect at or after its time, or cancel it first (`precinto aeo show` lists it)."),
    info("not-scheduled", 409, "Not scheduled", "The change has taken effect or was replaced. `precinto aeo show` lists the scheduled changes with their versions."),
    info("nothing-to-amend", 409, "Nothing to amend", "No action is needed: the authorization already has these terms."),
    info("already-suspended", 409, "Already suspended", "To suspend on other terms, end or cancel the recorded suspension first."),
    info("not-suspended", 409, "Not suspended", "Check the status: reinstating or resuming needs a suspension."),
    info("already-withheld", 409, "Already withheld", "No action is needed. To withhold on other terms, lift the withholding first."),
    info("not-withheld", 409, "Not withheld", "`precinto aeo withholdings` lists the open withholdings. Only the member that withheld can lift."),
    info(WITHHOLDING_NOT_RECORDED, 409, "Withholding not recorded", "If the request has `known`, omit that. Otherwise a supervisor can withhold this operator too, for the same days. An aeo contract before release 0.6 records no extension by itself."),
    info(DECISION_CHANGED, 409, "Decision changed", "Another supervisor has changed this withholding. Read the withholdings again."),
    info("no-arrangement", 409, "No arrangement", "No action is needed: without an accepted arrangement with its issuer, the operator gets no benefits from your member."),
    info("effective-before-grant", 422, "Effective before the grant", "Choose a time on or after the first day of validity. To cancel the authorization from its start, annul it."),
    info("effective-time-out-of-range", 422, "Effective time out of range", "Choose a time within a year of today. A withholding or its lifting cannot be in the future, and a lifting cannot precede its withholding."),
    info("history-full", 409, "History full", "The authorization has reached its maximum number of changes: an issuer can certify the operator under a new number. A limit on the decisions about an operator's benefits ends with the aeo contract of release 0.6."),
    info("too-many-authorizations", 409, "Too many authorizations", "Amend an existing authorization instead of granting another."),
    info("pending-exists", 409, "Pending already", "A revocation or annulment of this authorization awaits approval. Approve or decline that proposal (`precinto aeo pending`, GET /v1/aeo/pending)."),
    info("unknown-proposal", 404, "Unknown proposal", "The proposal was decided or replaced, or never existed. List the pending proposals (`precinto aeo pending`, `precinto record pending`, `precinto proposal list`)."),
    info("pending-expired", 409, "Proposal expired", "The proposal was not approved in time. Propose the change again."),
    info("already-approved", 409, "Approved already", "The approved record is being notarized. If the record is not on the ledger within six minutes, you can decline it."),
    info("same-person", 403, "Same person", "Four-eyes approval needs another person of your member to approve or sign."),
    info("alias-of-itself", 422, "Alias of itself", "Specify an identifier other than the operator's own."),
    info("not-your-operator", 403, "Not your operator", "Only a member that authorized the operator can declare an alias for all members. Use mode `receiver` for an alias that applies only to your member."),
    info("too-many-aliases", 409, "Too many aliases", "Retire an alias that is no longer needed."),
    info("alias-exists", 409, "Declared already", "No action is needed. To change the alias, retire it first."),
    info("unknown-alias", 404, "Unknown alias", "Your member has no such alias in force (GET /v1/aeo/operators/{scheme}/{identifier}/aliases)."),
    info("mra-exists", 409, "Arrangement exists", "Choose another id; the terms of an arrangement never change."),
    info(UNKNOWN_AGREEMENT, 404, "Unknown agreement", "List the agreements (`precinto agreement list`, GET /v1/agreements)."),
    info("agreement-exists", 409, "Agreement exists", "Choose another id; the terms of an agreement never change, but a new one can replace it."),
    info("already-signed", 409, "Signed already", "No action is needed."),
    info(ANNEX_NOT_QUOTED, 409, "Annex not quoted", "Read the agreement with a client and a node of release 0.7 or newer. Then sign it with the digest in its field `annex`."),
    info(UNKNOWN_CLAUSE, 409, "Unknown clause", "A newer release has proposed this agreement. Upgrade your node, read the agreement again, and sign it."),
    info("not-signed", 409, "Not signed", "Sign the agreement first."),
    info("agreement-ended", 409, "Agreement ended", "Propose a new agreement."),
    info(UNKNOWN_MRA, 404, "Unknown arrangement", "List the arrangements (`precinto aeo mra list`, GET /v1/aeo/mras)."),
    info("not-a-party", 403, "Not a party", "Only a party can propose, accept or leave. Include your member among the parties."),
    info("already-accepted", 409, "Accepted already", "No action is needed."),
    info("not-accepted", 409, "Not accepted", "Only a party that accepted an arrangement can leave it."),
    info("already-left", 409, "Left already", "No action is needed. A member that has left an arrangement must conclude a new one."),
    info("already-notarized", 409, "Notarized already", "No action is needed: this is already the newest version of the record."),
    info("record-exists", 409, "Record exists", "Your member has another record with this id. Correct that record, or choose another id."),
    info(NOT_NEWEST, 409, "Not the newest version", "The record has a newer version. Read that version, and correct it if it is still wrong."),
    info("earlier-version", 409, "Earlier version", "The record was corrected after this content was filed. To undo the correction, name the newest version in `follows`, or pass --restore."),
    info("duplicate-reference", 409, "Duplicate reference", "Compare the two records, and withdraw one of them. `precinto fsck` lists all such records."),
    info("record-withdrawn", 409, "Record withdrawn", "A withdrawal is final. File the correct record under another id."),
    info(RECORD_EXPIRED, 409, "Record expired", "An expired record never returns. `precinto record retention` shows the period."),
    info(RECORD_HELD, 409, "Record held", "If the record is no longer needed, end the hold with `precinto record retention TYPE --release ID`."),
    info("cutoff-not-due", 409, "Cutoff not due", "The node raises a cutoff automatically, once the ledger's time allows it."),
    info(SIBLING_OUTDATED, 409, "Sibling outdated", "Upgrade and start the named node, or retire it if it is lost."),
    info(NOTHING_REPLACED, 409, "No replaced version", "File the correction first. To erase the whole record, withdraw it for the reason `rights`."),
    info(AGREEMENT_IN_FORCE, 409, "Agreement not ended", "Leave the agreement first (`precinto agreement leave`), or erase single records."),
    info(UNKNOWN_FILE, 404, "Unknown file", "Check which files the record lists."),
    info(UNKNOWN_READING, 404, "Unknown access report", "`precinto record holders` lists the transactions of access reports. /v1/exchange lists the members whose reports are missing."),
    info(FILE_MISSING, 410, "File missing", "Attach the file again (`precinto record attach`), or have the node's operator restore the vault from a backup."),
    info(FILE_LOST, 410, "File lost", "Only the record's owner can supply the file, with `precinto record attach`."),
    info(VAULT_DAMAGED, 500, "Vault damaged", "The node's operator must stop the node and run `precinto fsck`. Use another node of your member meanwhile."),
    info(FILE_NOT_HERE, 503, "File not here", "The file's owner has not stored the file, does not share it, or is unreachable. Try again later."),
    info(NO_PREVIEW, 422, "No preview", "Download the file, and open it with a viewer for its format."),
    info(WRONG_CHUNK, 409, "Wrong chunk", "Check how much of the file is stored (GET /v1/files/{sha256}), and resume the upload from there."),
    info(KEY_NOT_ROTATED, 409, "Key not rotated", "The vault's key is unchanged. If a command supplies the key, that command must print the new key first. After a rotation, wait until the log reports that all keys are re-wrapped."),
    info(WRONG_DIGEST, 422, "Wrong digest", "The file does not match its announced digest, and was discarded."),
    info("own-record", 403, "Own record", "Only an annotator of another member can agree with a record. To change your own record, file a correction."),
    info("already-agreed", 409, "Agreed already", "No action is needed."),
    info("not-annotated", 409, "Not annotated", "Wait until the record's owner has added annotations."),
    info("already-revoked", 409, "Already revoked", "No action is needed."),
    info("node-identity", 403, "Node identity", "A node's keys cannot be changed separately. Replace the node (`precinto node replace`)."),
    info("no-possession", 422, "No proof of possession", "Sign the message that docs/assurance/FORMATS.md specifies with the new key. `precinto root sign` does this for a root call, `precinto identity prove` for an identity, and `precinto node prepare` for a node."),
    info("unknown-node", 404, "Unknown node", "Specify an active node of the signing admin's member; /v1/nodes lists the nodes."),
    info("already-registered", 409, "Already registered", "A node's id, storage and keys cannot be reused. Prepare the node again with a higher id."),
    info("change-pending", 409, "Change pending", "The previous membership change is not in force yet. Try again shortly; if `precinto status` shows a stuck seal, complete that first."),
    info("would-lose-quorum", 409, "Would lose the quorum", "Too few voters or signers would remain. Start the nodes that are offline, add a voter first, or wait until a joining node is promoted."),
    info(WOULD_LOSE_HISTORY, 409, "Would lose the history", "Keep the node running until `precinto status` shows another node with the whole history. If a backup holds the ledger, or the disk is lost, use --force."),
    info("no-seat", 409, "No voter slot", "Only a node that replaced a voter can be promoted, once."),
    info("already-enrolled", 409, "Already enrolled", "Enrol another key; key ids are never used twice."),
    info("not-to-be-sealed", 409, "Nothing to seal", "Nodes seal changes of the signer set automatically. If `precinto status` still shows a stuck seal, draft the seal again."),
    info("bad-seal", 422, "Bad seal", "Nodes seal changes of the signer set automatically. The message says why this seal is invalid."),
    info("already-reported", 409, "Already reported", "No action is needed. Nodes report evidence automatically, and another node did so first."),
    info("bad-evidence", 422, "Bad evidence", "The evidence proves no misconduct by a node of this channel. The message says why."),
    info(UNKNOWN_RECORD, 404, "Unknown record", "Check the id and the type; search by the record's own reference."),
    info(UNKNOWN_MODEL, 404, "Unknown model", "List your administration's models with `precinto model list`."),
    info(NO_ACTIVE_MODEL, 409, "No active model", "Name a model, or ask a supervisor to activate one with `precinto model activate`."),
    info(INVALID_MODEL, 422, "Invalid model", "Train or import the model again."),
    info(TRAINING_RUNNING, 409, "Training is running", "Wait until the running job has ended, or cancel it. The job may belong to another channel of the node."),
    info("wrong-model-status", 409, "Wrong model status", "Check the model's status with `precinto model list`."),
    info(UNKNOWN_TABLE, 404, "Unknown table", "List the tables (`precinto table list`), or specify a later day."),
    info("bad-layout", 422, "Unknown table layout", "Upgrade this node, or ask the table's owner to publish the file again."),
    info("bad-rows", 422, "Unreadable table rows", "Ask the table's owner to publish a version with one cell for each heading."),
    info("no-codes", 422, "Table without these codes", "Use a correlation table of these two editions."),
    info("bad-codes", 422, "Unreadable codes in a table", "Ask the table's owner to publish a corrected version."),
    info("bad-code", 422, "Unusable HS code", "Write each code with all its zeros, and with as many digits as the table has."),
    info("kind-differs", 409, "Different kind", "The kind of a table never changes: publish under another name."),
    info("already-published", 409, "Published already", "No action is needed."),
    info("unknown-version", 404, "Unknown version", "List the table's versions."),
    info("already-withdrawn", 409, "Withdrawn already", "No action is needed."),
    info("too-many-changes", 422, "Too many changes", "Ask about an earlier day, or as known later."),
    info(UNKNOWN_DOCUMENT, 404, "Unknown document", "No member issued a file with this content. Check that the file is the original, and was not saved again."),
    info("document-exists", 409, "Document exists", "A file can be issued only once. Look up the document to see its issuer."),
    info("not-the-issuer", 403, "Not the issuer", "Only the member that issued the document may do this."),
    info("document-revoked", 409, "Document revoked", "A revocation cannot be undone, so issue another document. Only `error` or `fraud` can follow another reason, and that needs the contracts of release 0.7."),
    info("document-replaced", 409, "Document replaced", "Use the document that replaced this one. A replaced document can be revoked only for `error` or `fraud`, and that needs the contracts of release 0.7."),
    info("document-surrendered", 409, "Title surrendered", "The title was surrendered. The issuer can replace the document. With the contracts of release 0.7, it can also revoke the document for `error` or `fraud`."),
    info("no-title", 409, "No title", "This document has no holder, so it cannot be transferred."),
    info("stale-transfer", 409, "Stale transfer", "Check the current holder. A transfer must be signed with the next transfer number."),
    info("not-the-holder", 403, "Not the holder", "A transfer needs the signature of the current holder."),
    info("hand-over-not-accepted", 422, "Transfer not accepted", "The new holder must also sign the transfer."),
    info("title-outstanding", 409, "Title outstanding", "The holder must surrender the title first."),
    info("not-a-carnet", 409, "Not an ATA carnet", "Movements of goods can be recorded only for an ATA carnet."),
    info("unknown-item", 422, "Unknown item", "Specify items of the carnet's general list."),
    info("outside-validity", 422, "Outside the validity", "Check the day on the voucher against the carnet."),
    info("wrong-country", 403, "Wrong country", "The member that issued the carnet records export and re-import. The other members record import and re-export."),
    info("movement-repeated", 409, "Movement already recorded", "If this is another crossing, specify the number on its voucher. To correct the earlier movement, cancel it first."),
    info("unknown-movement", 404, "Unknown movement", "`precinto document verify` lists the numbers of a carnet's movements."),
    info("movement-not-cancellable", 409, "Movement cannot be cancelled", "A member can cancel its own movement, once. Later movements of the same goods must be cancelled first."),
    info("export-exceeds-list", 422, "Export exceeds list", "Check the item and quantity on the voucher: fewer pieces are in the country of issue."),
    info("import-before-export", 422, "Import before export", "The goods were not in transit on that day. Check the voucher, or ask the member that the goods left to record the export or re-export."),
    info("import-exceeds-export", 422, "More than exported", "Fewer pieces are in transit. Check the voucher and the goods, or ask the member that the goods left to record the export or re-export."),
    info("re-export-before-import", 422, "Re-export before import", "The goods were not in this country on that day: they had not been imported yet, or had already entered another country."),
    info("re-export-exceeds-import", 422, "More than imported", "Fewer pieces are in this country: check the voucher and the goods."),
    info("re-import-before-export", 422, "Re-import before export", "The goods were not in transit to the country of issue on that day. Check the voucher, or ask the member that the goods left to record the re-export."),
    info("re-import-exceeds-export", 422, "More than exported", "Fewer pieces are in transit to the country of issue. Check the voucher and the goods, or ask the member that the goods left to record the re-export."),
    info("last-admin", 409, "Last admin", "Rotate this key instead. Each member must keep one admin key that does not expire."),
];

/// Codes of proposals and root statements.
#[rustfmt::skip]
const GOVERNANCE: &[CodeInfo] = &[
    info(GOVERNANCE_NOT_ENABLED, 409, "Governance not enabled", "Upgrade all nodes, then enable governance with `precinto root enable`. Every member must sign."),
    info(MODULE_REFUSED, 422, "Module refused", "Correct the module or its manifest as the message says, then try again. docs/internals/CONTRACTS.md lists the rules for modules."),
    info(CONTRACT_OUTDATED, 409, "Contract outdated", "The members must first upgrade this contract by a proposal (docs/operating/UPGRADING.md)."),
    info(NODES_NOT_READY, 409, "Nodes not ready", "Ask the named members to upgrade and start their nodes, then submit the statement again."),
    info("invalid-change", 422, "Invalid change", "Correct the change that the message names. `precinto proposal new --dry-run` checks a proposal without submitting it."),
    info("protocol-too-old", 409, "Protocol version too old", "Activate protocol version 2 first (`precinto proposal new --protocol 2`)."),
    info("already-voted", 409, "Voted already", "No action is needed. Each member has one ballot, and a ballot is final."),
    info("not-entitled", 403, "Not entitled", "A member does not vote on its own removal. Only the proposer can withdraw a proposal, and only while it is open; `precinto proposal new --cancel` cancels an accepted one."),
    info("proposal-expired", 409, "Proposal expired", "Propose the change again."),
    info("proposal-closed", 409, "Proposal closed", "Check the result with `precinto proposal show`. A further change needs a new proposal."),
    info("proposal-conflict", 409, "Proposal in conflict", "Another change has overtaken this proposal. Withdraw it or vote no, then propose the change again."),
    info("too-many-proposals", 409, "Too many proposals", "Withdraw one of your administration's open proposals, or wait until one is decided."),
    info("not-due", 409, "Nothing is due", "No action is needed. Nodes advance proposals automatically, and another node did so first."),
    info("bad-root-signature", 422, "Bad root signature", "Have each required member sign with its current root key. An expired request must be created again."),
    info("bad-root-statement", 422, "Bad root statement", "Check the statement with `precinto root show`. A statement takes effect only once. If it does not fit this ledger, draft and sign a new one."),
    info("recovery-pending", 503, "Recovery pending", "Try again in a few seconds. If the error persists, start a node at which `precinto root apply` was run."),
];

/// Every listed code.
pub fn all() -> impl Iterator<Item = &'static CodeInfo> {
    [HTTP_API, NODE, EXECUTION, CONTRACTS, GOVERNANCE].into_iter().flatten()
}

/// Returns the description of `code`. An unlisted code is described as a contract's rejection.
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
    fn every_code_of_governance_is_listed() {
        let source = include_str!("../../../sdk/protocol/src/governance/code.rs");
        let codes: Vec<&str> = source.split('"').skip(1).step_by(2).collect();
        assert!(codes.contains(&"recovery-pending"), "{codes:?}");
        for code in codes {
            assert_eq!(lookup(code).code, code);
        }
    }

    #[test]
    fn an_unlisted_code_is_a_rejection() {
        assert_eq!(lookup("quota-of-the-month").status, 422);
    }
}
