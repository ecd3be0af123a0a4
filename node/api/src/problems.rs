//! The kinds of problems that a node lists. docs/operating/OPERATIONS.md has a table that is
//! generated from this file.

/// The urgency of a problem.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Severity {
    /// The problem stops the node's service, so the node reports that it is not ready.
    Service,
    /// The node serves, but a person must act now.
    Critical,
    /// A person must act soon.
    Warning,
}

/// The description of a kind of problem.
#[derive(Clone, Copy, Debug)]
pub struct Kind {
    /// The stable code.
    pub name: &'static str,
    /// The urgency.
    pub severity: Severity,
    /// The condition that causes the problem.
    pub meaning: &'static str,
    /// The action that the node's administrator should take.
    pub action: &'static str,
}

macro_rules! codes {
    ($($code:ident, $name:literal, $severity:ident, $meaning:literal, $action:literal;)*) => {
        /// A kind of problem. The most urgent ones sort first.
        #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
        pub enum Code {
            $(#[doc = $meaning] $code,)*
        }

        impl Code {
            /// All kinds, in order.
            pub const ALL: &[Code] = &[$(Code::$code),*];

            /// Returns the description.
            pub fn kind(self) -> Kind {
                match self {
                    $(Code::$code => Kind { name: $name, severity: Severity::$severity, meaning: $meaning, action: $action },)*
                }
            }
        }
    };
}

impl Code {
    /// Returns the kind of problem with this stable code.
    pub fn from_name(name: &str) -> Option<Code> {
        Code::ALL.iter().copied().find(|it| it.kind().name == name)
    }

    /// Whether this problem makes the node report that it is not ready.
    pub fn stops_service(self) -> bool {
        self.kind().severity == Severity::Service
    }

    /// Returns the severity label used in the API and the metrics.
    pub fn severity(self) -> &'static str {
        if self.kind().severity == Severity::Warning { "warning" } else { "critical" }
    }
}

codes! {
    CutOff, "cut-off", Service,
        "No quorum has confirmed this node's copy of the ledger for five seconds. The node marks its answers, and refuses writes",
        "Restore the links to the voters that the problem names. If other members list this node as retired, it was replaced. If most voters are lost, recover the network";
    NoLeader, "no-leader", Service,
        "The voters are electing a leader",
        "Wait a few seconds";
    ExecutionBehind, "execution-behind", Service,
        "The node executes blocks more slowly than the network commits them",
        "Check the node's disk and CPU";
    Halted, "halted", Service,
        "The node found its history to be wrong, and executes no blocks",
        "Follow the reason that the problem states. Compare the evidence with the other members, and run `precinto fsck --replay`";
    Disputed, "disputed", Service,
        "Half of the members, or the leader, have another history. Signing stops, as do all writes except node replacement",
        "Compare roots with every member, and replace the faulty node";
    Convicted, "convicted", Service,
        "Evidence proves misconduct by this node",
        "Find the cause with `precinto evidence`, and replace the node";
    DiskFull, "disk-full", Service,
        "A disk that the node writes to has less than its reserve, so the node refuses writes",
        "Free disk space. The node resumes automatically";
    Clock, "clock", Service,
        "The clock differs by over 10 seconds from those of most voters, so the node does not lead",
        "Fix time synchronization";
    AuditUnavailable, "audit-unavailable", Service,
        "The audit trail cannot be written, so the node refuses reads",
        "Free disk space, or repair the directory `audit`. The log has the cause";
    Misconduct, "misconduct", Critical,
        "Evidence proves that another node signed something that no honest node signs",
        "Send the file of `precinto evidence` to that node's member, who replaces the node";
    Contradiction, "contradiction", Critical,
        "Members signed different histories",
        "Compare the evidence with the other members";
    TwoBlocks, "two-blocks", Critical,
        "This node received two different blocks for one log position",
        "Keep the log, and run `precinto evidence`";
    Seal, "seal", Critical,
        "A change of signers is not sealed. Writes continue, but new proofs may be impossible",
        "Start the offline signers, or complete the seal with `precinto root seal`";
    MissingModule, "missing-module", Critical,
        "Execution waits for a contract module that no peer supplies",
        "Check the links, or copy the module that the log names into `code` from another member";
    Vault, "vault", Critical,
        "Own records are missing, a record or file is damaged, or erased keys cannot be wiped",
        "Keep the earlier backups, and check that the vault's disk is mounted. Run `precinto exchange status`. Then stop the node, and run `precinto fsck`";
    KeySource, "key-source", Critical,
        "`key_source` no longer opens the node's keys, for the node or for a command such as the daily backup. The node may not start again",
        "Keep the node running. Repair the source, and repeat the command that failed, if any. If the key was changed, follow \"A source that fails\" in KEYS.md";
    Webhook, "webhook", Critical,
        "A webhook is disabled, no available node can deliver it, or its receiver has failed for three minutes, so that system misses changes",
        "Repair the receiver, or start the webhook's node. `precinto webhook list` has the details";
    SingleSignOn, "single-sign-on", Critical,
        "The identity provider was unreachable or refused this node, and neither a successful login nor a restart has followed",
        "Check the provider, and the client id and secret. A new secret needs a restart";
    RecoveryPending, "recovery-pending", Critical,
        "A recovery has begun, and the channel refuses all writes until its statement is ordered",
        "Apply the recovery statement at the other surviving nodes, and start them";
    ChannelStopped, "channel-stopped", Critical,
        "An additional channel failed to start, or has a problem that stops its service",
        "Run `precinto status` with `--channel`. After a failed start, fix the cause and restart the node";
    FormerMember, "former-member", Critical,
        "An additional channel still has a member that `main` has removed. That member receives no records, but can write there, and its authorizations stay in force",
        "Run the listed commands as an admin";
    MemberDiffers, "member-differs", Warning,
        "Another node of this member may answer differently: it is unreachable or outdated, or has other settings or accounts",
        "If settings differ, make them equal. If an account is unshared, run `precinto user share` at the node whose version is right. If a node is unreachable or outdated, start, upgrade or retire it";
    ChannelDiffers, "channel-differs", Warning,
        "An additional channel lacks a change of keys or of governance that `main` has",
        "Run the listed commands";
    ChannelWeaker, "channel-weaker", Warning,
        "An additional channel has weaker settings than its node",
        "Remove those settings from the channel's `node.toml`, and restart the node";
    PlaintextMemberKey, "plaintext-member-key", Warning,
        "A root or admin key is in a plaintext file in or beside the directory of a production node",
        "Move the listed files to an offline machine. If others could read or copy a file, replace its key";
    PlaintextKey, "plaintext-key", Warning,
        "A secret in the node's directory is not encrypted, although `key_source` is set",
        "Run `precinto node protect-keys`; the node may keep running. Remove the keys that it does not use";
    UpgradeUnfinished, "upgrade-unfinished", Warning,
        "The channel lacks the governance, the protocol version or the contract rules of this release",
        "Once every node is upgraded, one member runs the listed commands as an admin, and the members vote";
    BackupOverdue, "backup-overdue", Warning,
        "The last good backup is older than `backup.max_age_hours`",
        "Check `systemctl status 'precinto-backup@*'`, or run `precinto node backup` with `--ledger` and `--check`";
    AuditRestarted, "audit-restarted", Warning,
        "Within the last day, the node found neither its audit trail nor `audit.head`, and began a new chain",
        "Find out who removed the trail, and secure its earlier files";
    Certificate, "certificate", Warning,
        "The TLS certificate expires within 14 days, or its files are unusable",
        "Replace the files. The node reloads them";
    KeyExpires, "key-expires", Warning,
        "A key of this member expires within 30 days",
        "Run `precinto identity rotate`, or revoke a key that is no longer needed";
    PeerOffline, "peer-offline", Warning,
        "Another node has been unreachable for five minutes",
        "Check the link, and contact that node's member";
    RecordsOutstanding, "records-outstanding", Warning,
        "Records have been undelivered for over an hour",
        "Run `precinto exchange status`. Check the links and both disks: a node with less than twice its reserve receives no records";
    FeedWaiting, "feed-waiting", Warning,
        "The feed cannot complete a consumer's list, because this node lacks records that another node of its member may hold",
        "Start the member's other nodes, or replace a lost one. Check this node's free disk space";
    WitnessMissing, "witness-missing", Warning,
        "A configured witness has not cosigned for 15 minutes",
        "Find the cause in the log, and check `tlog.witnesses`";
    HistoryIncomplete, "history-incomplete", Warning,
        "The node lacks earlier blocks, and none has arrived for 15 minutes",
        "Start a node that has the whole history, or supply an archive";
    History, "history", Warning,
        "A source supplied false earlier blocks, or storing them failed. The node tries other sources",
        "Find the source and the cause in the log";
    Block, "block", Warning,
        "A leader proposed an invalid block: its clock or software is faulty",
        "Keep the log, and contact the leader's member";
    Stalled, "stalled", Warning,
        "Voters refuse this leader's blocks",
        "Check this node's clock";
    PeerMessage, "peer-message", Warning,
        "A peer sent an invalid message, which this node dropped",
        "Find the peer in the log. Its member should check the node's version, clock and disk";
    Snapshot, "snapshot", Warning,
        "A peer offered an invalid snapshot. This node keeps its ledger",
        "Find the peer in the log, and compare roots with the other members";
    NoSnapshot, "no-snapshot", Warning,
        "This node failed to create the snapshot that a peer needs",
        "Find the cause in the log: no disk space, a damaged ledger, or a state above 64 GiB";
    Record, "record", Warning,
        "A partner delivered a record that differs from the notarized one, or that this binary cannot read",
        "Contact the partner that the log names. After `unknown-schema`, upgrade the node, or have a mistaken table withdrawn";
    Quota, "quota", Warning,
        "A member reached its hourly limit for fetching records. Delivery resumes in the next hour",
        "Ask the member that the log names whether a node is catching up. If not, run `precinto agreement suspend`";
    Reading, "reading", Warning,
        "A partner did not deliver its access report, or reported far more reads than usual",
        "Contact the partner that the log names. `precinto record reading` shows the reads";
    NotChecked, "not-checked", Warning,
        "The node failed to read its ledger while it looked for problems",
        "Find the cause in the log";
}
