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

    /// Whether an admin can end this problem by acknowledging it.
    pub fn needs_acknowledgement(self) -> bool {
        matches!(self, Code::LostTransactions | Code::WebhookCut | Code::WebhookRestored)
    }

    /// Returns the severity label used in the API and the metrics.
    pub fn severity(self) -> &'static str {
        if self.kind().severity == Severity::Warning { "warning" } else { "critical" }
    }
}

codes! {
    CutOff, "cut-off", Service,
        "This node has been out of contact with the majority of the voters for five seconds. The node marks its answers as possibly out of date, and refuses writes",
        "Restore the links to the voters that the problem names. If other members list this node as retired, stop this node permanently. If most voters are lost, follow LOST-NODES.md";
    NoLeader, "no-leader", Service,
        "The voters are electing a leader",
        "Wait a few seconds";
    ExecutionBehind, "execution-behind", Service,
        "The node executes blocks more slowly than the network commits them",
        "Check the node's disk and CPU";
    Halted, "halted", Service,
        "The node found an error in its history, and has stopped executing blocks",
        "Read the cause in the problem's details. If the network has lost blocks, keep the node running, and follow \"Lost blocks\" in OPERATIONS.md. Otherwise stop the node, and run `precinto fsck --replay`";
    Disputed, "disputed", Service,
        "This node's history differs from the history of the leader, or of half of the members. The node stops signing. It refuses all writes, except the replacement of a node",
        "Compare the ledger's root hashes with every member, and replace the faulty node";
    Convicted, "convicted", Service,
        "Evidence proves misconduct by this node",
        "Find the cause with `precinto evidence`, and replace the node";
    DiskFull, "disk-full", Service,
        "A disk has less free space than `disk.reserve_mib`, so the node refuses writes",
        "Free disk space. The node resumes automatically";
    Clock, "clock", Service,
        "This node's clock differs from most voters' clocks by over 10 seconds, so the node cannot be the leader",
        "Fix time synchronization";
    AuditUnavailable, "audit-unavailable", Service,
        "The audit trail cannot be written, so the node refuses reads",
        "Free disk space, or repair the directory `audit`. The log has the cause";
    Misconduct, "misconduct", Critical,
        "Evidence proves that another node broke the rules, for example by signing two histories",
        "Export the evidence with `precinto evidence`, and send it to that node's member. That member must replace the node";
    Contradiction, "contradiction", Critical,
        "Members signed different histories",
        "Compare the evidence with the other members";
    TwoBlocks, "two-blocks", Critical,
        "This node received two different blocks for the same position in the ledger",
        "Keep the log, and run `precinto evidence`";
    Seal, "seal", Critical,
        "The ledger has new signers, but too few of the previous signers have approved (sealed) this change. Writes continue, but new proofs may be impossible",
        "Start the previous signers that are not running, or complete the seal with `precinto root seal`";
    MissingModule, "missing-module", Critical,
        "The node needs a contract's code (module) to continue, but no peer supplies it",
        "Check the links. The log names the module, which you can also get from another member and copy into the directory `code`";
    Vault, "vault", Critical,
        "Some of your records are missing, or a record or file is damaged. The problem also appears if the node cannot finish erasing a record",
        "Keep the earlier backups, and check that the vault's disk is mounted. Run `precinto exchange status`. Then stop the node, and run `precinto fsck`";
    KeySource, "key-source", Critical,
        "The node, or a command such as the daily backup, could not decrypt the node's keys with `key_source`. The node's next start might fail",
        "Keep the node running. Repair the source, and repeat the command that failed, if any. If the key was changed, follow \"A source that fails\" in KEYS.md";
    Webhook, "webhook", Critical,
        "A webhook is not delivering changes. It is disabled, or no node is available to send it, or its receiver has been failing for three minutes",
        "Repair the receiver, or start the node that sends this webhook. `precinto webhook list` has the details";
    SingleSignOn, "single-sign-on", Critical,
        "The identity provider was unreachable or refused this node. The problem ends with the next successful login or restart",
        "Check the provider, and the client id and secret. A new secret needs a restart";
    RecoveryPending, "recovery-pending", Critical,
        "A recovery has begun, and the channel refuses all writes until the members' signed decision (the recovery statement) is on the ledger",
        "Apply the recovery statement at the other surviving nodes with `precinto root apply`, and start them";
    LostTransactions, "lost-transactions", Critical,
        "A recovery has discarded transactions that this node or its backup held. A suspended firm may be valid again, and an erased record readable",
        "Send the list to every member of the channel, whose officers repeat their transactions. Then acknowledge the problem";
    WebhookCut, "webhook-cut", Critical,
        "A webhook may have delivered events that a recovery has discarded. A receiver that does not read the field `epoch` ignores the new events, because they have the same ids",
        "If a listed receiver does not read the epoch, make it forget the events from the named position on. Then acknowledge the problem, and the node delivers again from that position";
    WebhookRestored, "webhook-restored", Critical,
        "This node was restored from a backup that has webhooks for private data. The node does not deliver to them, because an admin may have removed them since",
        "Start another node of this member that was not restored. Otherwise remove each webhook that is no longer wanted, and then acknowledge the problem";
    ChannelStopped, "channel-stopped", Critical,
        "An additional channel failed to start, or has a problem that stops its service",
        "Run `precinto status` with `--channel`. After a failed start, fix the cause and restart the node";
    FormerMember, "former-member", Critical,
        "A member was removed from `main`, but not from an additional channel. That member receives no records. However, it can still write to the channel, and its authorizations stay in force there",
        "As an admin, run the commands that `precinto status` shows";
    MemberDiffers, "member-differs", Warning,
        "Another node of this member may answer differently: it is unreachable or outdated, or has other settings or accounts",
        "If settings differ, make them equal. If an account differs, run `precinto user share` at the node that has the correct account. If a node is unreachable or outdated, start, upgrade or retire it";
    AccountConflict, "account-conflict", Warning,
        "Two nodes of this member changed an account without seeing each other's change, so the account has only the access that both changes allow",
        "Decide again, even if the result is right: run `precinto user disable`, `user enable`, `user set-roles` or `user passwd`";
    ChannelDiffers, "channel-differs", Warning,
        "A change of keys or of governance was made in `main`, but not in an additional channel",
        "Run the commands that `precinto status` shows";
    ChannelWeaker, "channel-weaker", Warning,
        "At this node, the settings for an additional channel are less strict than the settings for `main`, for example in `records.approval`",
        "Remove those settings from the channel's `node.toml`, and restart the node";
    PlaintextMemberKey, "plaintext-member-key", Warning,
        "A root or admin key is in a plaintext file in or beside the directory of a production node",
        "Move the files that `precinto status` shows to an offline machine. If others could read or copy a file, replace its key";
    PlaintextKey, "plaintext-key", Warning,
        "A secret in the node's directory is not encrypted, although `key_source` is set",
        "Run `precinto node protect-keys`. You need not stop the node. Remove any key files that the node does not use";
    UpgradeUnfinished, "upgrade-unfinished", Warning,
        "The channel still uses the protocol version or the contracts of an earlier release, or has not enabled governance",
        "Once every node is upgraded, one member's admin runs the commands that `precinto status` shows, and the members vote";
    ExpiryComing, "expiry-coming", Warning,
        "Two supervisors have approved a new or shorter retention period, which starts within 14 days. It will erase own records permanently",
        "Have a supervisor check the count with `precinto record retention`. One supervisor can cancel or lengthen the period";
    ExpiryPostponed, "expiry-postponed", Warning,
        "Own records have passed their retention period, but the node does not let them expire",
        "If open withholdings cite results, a supervisor lists them with `precinto record retention control-result`, and holds each or erases its grounds. Otherwise start the member's other nodes, and run `precinto exchange status`";
    VanishedFields, "vanished-fields", Warning,
        "Most arriving declarations lack a field on which the active risk model relies, so the scores have shifted",
        "Repair the system that sends the declarations. The problem ends after a few hundred complete declarations, or after a day without any";
    UnmarkedScans, "unmarked-scans", Warning,
        "The node cannot mark a scan whose cargo had a finding, so partners may train on it as clean",
        "List the scans with `precinto library list --open-finding`, and link each to its result. If a table `schema-reference-data` is in force, publish `reference-data/4` in it. The node tries again within an hour";
    BackupOverdue, "backup-overdue", Warning,
        "The last good backup is older than `backup.max_age_hours`",
        "Check `systemctl status 'precinto-backup@*'`, or run `precinto node backup` with `--ledger` and `--check`";
    AuditRestarted, "audit-restarted", Warning,
        "The audit trail and the file `audit.head` were missing, so the node began a new trail within the last day",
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
        "Run `precinto exchange status`. Check the links and the disks of both nodes. To receive records, a node needs free space of twice `disk.reserve_mib`";
    FeedWaiting, "feed-waiting", Warning,
        "The feed cannot give a national system a complete copy, because this node lacks some records or decisions. Another node of this member may have them",
        "Start the member's other nodes, or replace a lost one. If they are running, check that this node reaches them, and that it has free disk space";
    WitnessMissing, "witness-missing", Warning,
        "A configured witness has not signed a checkpoint for 15 minutes",
        "Find the cause in the log, and check `tlog.witnesses`";
    HistoryIncomplete, "history-incomplete", Warning,
        "The node lacks earlier blocks, and none has arrived for 15 minutes",
        "Start a node that has the whole history, or supply a ledger archive (see RECOVERY.md)";
    History, "history", Warning,
        "A peer or an archive supplied an invalid history, or the node could not store the history. The node tries other sources",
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
        "Find the peer in the log, and compare the ledger's root hashes with the other members";
    NoSnapshot, "no-snapshot", Warning,
        "This node failed to create the snapshot that a peer needs",
        "Find the cause in the log: no disk space, a damaged ledger, or a state above 64 GiB";
    Record, "record", Warning,
        "A partner delivered a record that does not match its commitment on the ledger, or that this node cannot read",
        "Contact the partner that the log names. If the log says `unknown-schema`, upgrade this node. If a member published a wrong schema in a reference table, ask that member to withdraw the table";
    Quota, "quota", Warning,
        "A member reached its hourly limit for fetching records. Delivery resumes in the next hour",
        "The log names the member. Ask that member whether one of its nodes is fetching records that it missed. If not, run `precinto agreement suspend`";
    Reading, "reading", Warning,
        "A partner did not deliver its access report, or reported far more reads than usual",
        "Contact the partner that the log names. `precinto record reading` shows the reads";
    NotChecked, "not-checked", Warning,
        "The node failed to read its ledger while it looked for problems",
        "Find the cause in the log";
}
