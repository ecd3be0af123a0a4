//! Access reports from partners' nodes: the notarized reads of this member's records there.

use minicbor::{Decode, Encode};
use precinto_protocol::{
    agreements::{Reading, Reads, ToldList},
    cbor,
    commitment::RecordType,
    identity::{MemberId, NodeId},
    records::RecordId,
    transaction::TransactionId,
};
use rocksdb::WriteBatch;

use super::{HEARD, READERS, Synced, TELLERS, Vault, VaultError, trail::release_key};

/// Reads of one record at one node that are shown: those of some months, if it is read every day.
const MAX_SHOWN: usize = 200;

/// By how much a period must exceed the usual one to be noticed, and what is usual at least.
const UNUSUAL: u64 = 10;
const USUAL: u64 = 100;

/// Training reads of one record in one period that raise no alarm. Each training run reads every
/// record once, so the number of runs counts and the number of records does not.
const USUAL_TRAINING_RUNS: u32 = 50;

/// How far another member's node has told who reads this member's records there.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Encode, Decode)]
pub struct Teller {
    /// Of the periods that it has notarized, how many need not be asked about any more.
    #[n(0)]
    pub asked: u64,
    /// Of these, periods of which it had no list, or another one than it has notarized.
    #[n(1)]
    pub untold: u64,
    /// End of the last period of which it told, ledger time in milliseconds since 1970; 0 before the first.
    #[n(2)]
    pub told_ms: u64,
    /// Reads of a usual period.
    #[n(3)]
    usual: u64,
}

impl Teller {
    /// A node that is asked about what it notarizes from now on; it has notarized so many periods before.
    pub fn new(notarized: u64) -> Teller {
        Teller { asked: notarized, ..Teller::default() }
    }

    /// It has told what was read in a period. Whether that is far more than usual.
    pub fn told(&mut self, until_ms: u64, reads: &[Reads]) -> bool {
        let ordinary = reads.iter().filter(|it| !it.is_training());
        let count: u64 = ordinary.map(|it| u64::from(it.count)).sum();
        let is_unusual = count > UNUSUAL * self.usual.max(USUAL)
            || reads.iter().any(|it| it.is_training() && it.count > USUAL_TRAINING_RUNS);
        self.asked += 1;
        self.told_ms = until_ms;
        self.usual = (7 * self.usual + count) / 8;
        is_unusual
    }

    /// It had no list of a period, or another one than it has notarized.
    pub fn told_nothing(&mut self) {
        self.asked += 1;
        self.untold += 1;
    }
}

/// What a node has told of its reading in a period. With it an owner can show others what was notarized.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct Heard {
    /// Whose node it is.
    #[n(0)]
    pub member: MemberId,
    /// What the ledger has.
    #[n(1)]
    pub reading: Reading,
    /// The transaction that put it there.
    #[n(2)]
    pub transaction: TransactionId,
    /// What was read of this member's records.
    #[n(3)]
    pub list: ToldList,
}

/// Reads of one of this member's records at another one's node.
#[derive(Clone, PartialEq, Eq, Debug, Encode, Decode)]
pub struct ReadBy {
    /// Who read, for what and how often.
    #[n(0)]
    pub reads: Reads,
    /// End of the period after which this was told, ledger time in milliseconds since 1970.
    #[n(1)]
    pub until_ms: u64,
    /// The transaction that notarized it.
    #[n(2)]
    pub transaction: TransactionId,
}

impl Vault {
    /// How far a node has told of its reading; `None` if it was never asked.
    ///
    /// # Errors
    /// [`VaultError::Storage`].
    pub fn teller(&self, node: NodeId) -> Result<Option<Teller>, VaultError> {
        self.read(TELLERS, node.to_be_bytes())
    }

    /// Notes how far a node has told of its reading.
    ///
    /// # Errors
    /// [`VaultError::Storage`].
    pub fn set_teller(&self, node: NodeId, teller: &Teller) -> Result<(), VaultError> {
        Ok(self.db.put_cf(self.table(TELLERS), node.to_be_bytes(), cbor::encode(teller))?)
    }

    /// Keeps what a node has told, and finds it again under each record that was given to its member. `reads` is what is in the list.
    /// It is on disk afterwards.
    ///
    /// # Errors
    /// [`VaultError::Storage`].
    pub fn hear(
        &self,
        teller: &Teller,
        heard: &Heard,
        reads: Vec<Reads>,
    ) -> Result<(), VaultError> {
        let Heard { member, reading, transaction, .. } = heard;
        let (node, until_ms, mut batch) = (reading.node, reading.until_ms, WriteBatch::default());
        batch.put_cf(self.table(TELLERS), node.to_be_bytes(), cbor::encode(teller));
        batch.put_cf(self.table(HEARD), transaction.0.as_bytes(), cbor::encode(heard));
        for reads in reads {
            let holders = self.holders(reads.record_type, &reads.id)?;
            if !holders.iter().any(|it| it.member == *member) {
                continue;
            }
            let at = release_key(reads.record_type, &reads.id, (member, node));
            // The newest first.
            let key = [at, (!until_ms).to_be_bytes().into(), cbor::encode(&reads)].concat();
            let read_by = ReadBy { reads, until_ms, transaction: *transaction };
            batch.put_cf(self.table(READERS), key, cbor::encode(&read_by));
        }
        Ok(self.db.write_opt(batch, Synced)?)
    }

    /// What was notarized in a transaction, if its node has told it.
    ///
    /// # Errors
    /// [`VaultError::Storage`].
    pub fn heard(&self, transaction: &TransactionId) -> Result<Option<Heard>, VaultError> {
        self.read(HEARD, transaction.0.as_bytes())
    }

    /// Who has read a record at a member's node, as far as that has told; the newest first.
    ///
    /// # Errors
    /// [`VaultError::Storage`].
    pub fn readers(
        &self,
        record_type: RecordType,
        id: &RecordId,
        node: (&MemberId, NodeId),
    ) -> Result<Vec<ReadBy>, VaultError> {
        self.noted(READERS, &release_key(record_type, id, node), MAX_SHOWN)
    }
}

#[cfg(test)]
mod tests {
    use precinto_protocol::identity::Role;

    use super::*;

    #[test]
    fn training_reads_have_an_alarm_threshold_of_their_own() {
        let runs = |count| vec![Reads { count, ..Reads::training(RecordId([1; 16])) }; 5_000];
        let mut teller = Teller::new(0);
        assert!(!teller.told(1, &runs(USUAL_TRAINING_RUNS)));
        assert!(teller.told(2, &runs(USUAL_TRAINING_RUNS + 1)));
        let ordinary = Reads { roles: vec![Role::Analyst], count: 1_001, ..runs(1)[0].clone() };
        assert!(teller.told(3, &[ordinary]), "training did not raise the usual level");
    }
}
