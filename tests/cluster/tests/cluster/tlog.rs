//! Reads the log without an account, using an independent implementation of the C2SP formats.

use precinto_client::types::Status;
use precinto_cluster_tests::{Author, NODES, Network, PATIENCE, WAIT, eventually};
use precinto_protocol::{keys::PublicKey, transaction::TransactionId};
use signed_note::{Note, StandardVerifier, Verifier, VerifierList, key_id};
use tlog_tiles::{
    Checkpoint, Error, Hash, HashReader, Tile, TileHashReader, TileReader, check_record,
    record_hash, stored_hash_index,
};
use tokio::{runtime::Handle, task::block_in_place};

/// Each transaction adds two entries, so this many fill one tile and begin a second.
const TRANSACTIONS: usize = 140;

const TILE: u64 = 256;

/// An unauthenticated client of the log.
pub(crate) struct AnonymousClient {
    url: String,
}

impl AnonymousClient {
    pub(crate) fn at(network: &Network, node: u64) -> AnonymousClient {
        AnonymousClient { url: network.node(node).url().into() }
    }

    async fn get(&self, path: &str) -> reqwest::Response {
        reqwest::get(format!("{}/tlog/{path}", self.url)).await.unwrap()
    }

    async fn text(&self, path: &str) -> String {
        self.get(path).await.error_for_status().unwrap().text().await.unwrap()
    }

    async fn bytes(&self, path: &str) -> Vec<u8> {
        self.get(path).await.error_for_status().unwrap().bytes().await.unwrap().into()
    }

    /// The entries from `first` on, at most a tile of them.
    pub(crate) async fn entries(&self, first: u64, size: u64) -> Vec<Vec<u8>> {
        let width = TILE.min(size - first);
        let partial = if width < TILE { format!(".p/{width}") } else { String::new() };
        let path = format!("tile/entries/{:03}{partial}", first / TILE);
        // Another node's checkpoint may cover the entries before this node has signed its own.
        let answer = eventually("a checkpoint covers the entries", PATIENCE, async || {
            self.get(&path).await.error_for_status().ok()
        });
        let bundle = answer.await.bytes().await.unwrap();
        let mut rest = &bundle[..];
        let mut entries = Vec::new();
        while let Some((length, more)) = rest.split_first_chunk() {
            let (entry, more) = more.split_at(u16::from_be_bytes(*length).into());
            entries.push(entry.to_vec());
            rest = more;
        }
        entries
    }
}

impl TileReader for AnonymousClient {
    fn height(&self) -> u8 {
        8
    }

    fn read_tiles(&self, tiles: &[Tile]) -> Result<Vec<Vec<u8>>, Error> {
        // The library still puts the tile height into the path.
        let path = |tile: &Tile| tile.path().replacen("tile/8/", "tile/", 1);
        let read = |tile| block_in_place(|| Handle::current().block_on(self.bytes(&path(tile))));
        Ok(tiles.iter().map(read).collect())
    }

    fn save_tiles(&self, _: &[Tile], _: &[Vec<u8>]) {}
}

/// Checks cosignatures (C2SP tlog-cosignature), which the library does not support.
struct Cosigner {
    name: String,
    /// Type and public key.
    material: Vec<u8>,
}

impl Cosigner {
    fn new(vkey: &str) -> Cosigner {
        let [name, id, material] = vkey.splitn(3, '+').collect::<Vec<_>>()[..] else {
            panic!("{vkey}")
        };
        let cosigner = Cosigner { name: name.into(), material: base64(material) };
        assert_eq!(format!("{:08x}", cosigner.key_id()), id);
        cosigner
    }
}

impl Verifier for Cosigner {
    fn name(&self) -> &str {
        &self.name
    }

    fn key_id(&self) -> u32 {
        key_id(&self.name, &self.material)
    }

    fn verify(&self, text: &[u8], signature: &[u8]) -> bool {
        let (time, signature) = signature.split_first_chunk().unwrap();
        let time = u64::from_be_bytes(*time);
        let message = [format!("cosignature/v1\ntime {time}\n").as_bytes(), text].concat();
        let key = PublicKey::from_bytes(self.material[1..].try_into().unwrap()).unwrap();
        self.material[0] == 4 && key.verify(&message, signature.try_into().unwrap())
    }
}

fn base64(text: &str) -> Vec<u8> {
    use base64ct::{Base64, Encoding};
    Base64::decode_vec(text).unwrap()
}

/// Returns a verifier for every key in the trust policy.
fn verifiers(policy: &str) -> VerifierList {
    let verifier = |line: &str| -> Option<Box<dyn Verifier>> {
        match line.split(' ').collect::<Vec<_>>()[..] {
            ["log", vkey] => Some(Box::new(StandardVerifier::new(vkey).unwrap())),
            ["witness", _, vkey] => Some(Box::new(Cosigner::new(vkey))),
            _ => None,
        }
    };
    VerifierList::new(policy.lines().filter_map(verifier).collect())
}

/// Certifies operators, and returns the last transaction's id.
async fn write(network: &Network) -> TransactionId {
    let author = Author::enrol(network, 1).await;
    let client = network.client(1);
    let one = |n: usize| author.certify(&format!("TLOG{n}")).encode();
    let results = client.submit_many((0..TRANSACTIONS).map(one).collect(), Some(WAIT)).await;
    let mut last = None;
    for result in results.unwrap() {
        let answer = result.into_result().unwrap();
        assert_eq!(answer.status, Status::Committed);
        last = Some(answer.id);
    }
    last.unwrap()
}

#[tokio::test(flavor = "multi_thread")]
async fn strangers_verify_the_whole_log_with_tools_of_their_own() {
    let mut network = Network::make().await;
    network.node(1).configure("# open = false", "open = true");
    network.boot_all().await;
    let last = write(&network).await;
    let stranger = AnonymousClient::at(&network, 1);

    let known = verifiers(&stranger.text("policy").await);
    let checkpoint =
        eventually("a checkpoint of all nodes over all entries", PATIENCE, async || {
            // The node may not have signed a checkpoint yet.
            let note =
                stranger.get("checkpoint").await.error_for_status().ok()?.text().await.unwrap();
            let note = Note::from_bytes(note.as_bytes()).unwrap();
            let checkpoint = Checkpoint::from_bytes(note.text()).unwrap();
            let (verified, unknown) = note.verify(&known).unwrap();
            assert!(unknown.is_empty());
            // The note has the log's own signature, and then one cosignature per node.
            let all = verified.len() == 1 + NODES.len();
            (all && checkpoint.size() >= 2 * TRANSACTIONS as u64).then_some(checkpoint)
        })
        .await;

    let size = checkpoint.size();
    let root = *checkpoint.hash();
    let leaves: Vec<u64> = (0..size).map(|index| stored_hash_index(0, index)).collect();
    let hashes = TileHashReader::new(size, root, &stranger).read_hashes(&leaves).unwrap();
    let mut entries = Vec::new();
    for first in (0..size).step_by(TILE as usize) {
        entries.extend(stranger.entries(first, size).await);
    }
    assert!(entries.iter().map(|entry| record_hash(entry)).eq(hashes));

    let beyond = stranger.get("tile/0/009").await;
    assert_eq!(beyond.status().as_u16(), 404);
    assert!(beyond.text().await.unwrap().contains("no-checkpoint"));
    check_proof(&network.client(1).tlog_proof(last).await.unwrap(), &known, &entries);
}

/// Checks a proof (C2SP tlog-proof) of one of these entries.
fn check_proof(proof: &str, known: &VerifierList, entries: &[Vec<u8>]) {
    let (head, note) = proof.split_once("\n\n").unwrap();
    let [label, extra, index, path @ ..] = &head.lines().collect::<Vec<_>>()[..] else {
        panic!("{proof}")
    };
    assert_eq!(*label, "c2sp.org/tlog-proof@v1");
    let entry = base64(extra.strip_prefix("extra ").unwrap());
    let index: u64 = index.strip_prefix("index ").unwrap().parse().unwrap();
    assert_eq!(entries[index as usize], entry);
    let note = Note::from_bytes(note.as_bytes()).unwrap();
    note.verify(known).unwrap();
    let checkpoint = Checkpoint::from_bytes(note.text()).unwrap();
    let path = path.iter().map(|hash| Hash::parse_hash(hash).unwrap()).collect();
    let size = checkpoint.size();
    let root = *checkpoint.hash();
    check_record(&path, size, root, index, record_hash(&entry)).unwrap();
}
