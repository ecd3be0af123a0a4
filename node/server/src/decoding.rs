//! The node's decoder processes, which read tables and images. The limits on the number of
//! processes apply to all channels together.

use std::collections::BTreeMap;

use parking_lot::Mutex;
use precinto_api::ImportJob;
use precinto_decoder::{Child, Decoder, Entry, Failure, Job, Limits, Output};
use precinto_import::tables::{self, Layout, List};
use precinto_library::{PreviewSize, photo_preview, preview};
use precinto_ports::{NodeError, codes};
use precinto_protocol::tables::Publish;
use serde::{Deserialize, Serialize};

use crate::{
    evaluating::Evaluate,
    table_cache::{ReadContents, ReadCorrelation, ReadExchangeRates, ReadPlaceNames},
};

/// If this is the first command-line argument, the binary must call [`serve`].
pub const DECODER_ARGUMENT: &str = "internal-decoder";

/// Reads the tables that users upload.
pub(crate) static UPLOAD_DECODER: Decoder = Decoder::new(&[DECODER_ARGUMENT], 2);

/// Renders the previews of images.
static IMAGE_DECODER: Decoder = Decoder::new(&[DECODER_ARGUMENT], 2);

/// Ensures that only one published table is read at a time. These reads bypass the queue of
/// [`UPLOAD_DECODER`], because new records cannot be validated until the table is read.
static PUBLISHED_TABLE_LOCK: Mutex<()> = Mutex::new(());

/// Limits for reading a table. The codes of UN/LOCODE, the largest public list, take less than 1
/// MiB.
const TABLE_LIMITS: Limits = Limits { memory_mib: 512, cpu_seconds: 30, message_mib: 4 };

/// Runs one job as a decoder process, and exits.
pub fn serve() -> ! {
    precinto_decoder::serve(&[
        Entry::of::<ImportJob>(),
        Entry::of::<Render>(),
        Entry::of::<Describe>(),
        Entry::of::<LoadCodes>(),
        Entry::of::<ReadContents>(),
        Entry::of::<ReadCorrelation>(),
        Entry::of::<ReadExchangeRates>(),
        Entry::of::<ReadPlaceNames>(),
        Entry::of::<Evaluate>(),
    ])
}

/// The kind of an image.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub(crate) enum Picture {
    /// A scan, with the bit depth that its record states.
    Scan(Option<u8>),
    Photo,
}

/// The job that renders the PNG preview of an image.
#[derive(Serialize, Deserialize)]
struct Render {
    width: u32,
    /// Whether to keep the 16-bit values of a grey image.
    deep: bool,
    picture: Picture,
}

impl Job for Render {
    // Encoding 64 megapixels of colour noise reserves more than 1 GiB.
    const LIMITS: Limits = Limits { memory_mib: 1536, cpu_seconds: 30, message_mib: 256 };

    fn run(self, file: &[u8], output: &mut Output) {
        let size = PreviewSize { width: self.width, keeps_16_bits: self.deep };
        let png = match self.picture {
            Picture::Scan(bit_depth) => preview(file, size, bit_depth),
            Picture::Photo => photo_preview(file, size),
        };
        // Send the error message (`None` on success), and then the image (empty on failure).
        output.send_message(&png.as_ref().err().map(ToString::to_string));
        output.send_bytes(&png.unwrap_or_default());
    }
}

/// Returns the PNG preview of an image.
pub(crate) async fn render_preview(
    file: Vec<u8>,
    size: PreviewSize,
    picture: Picture,
) -> Result<Vec<u8>, NodeError> {
    let job = Render { width: size.width, deep: size.keeps_16_bits, picture };
    let read =
        |child: &mut Child| Ok((child.read_message::<Option<String>>()?, child.read_bytes()?));
    match IMAGE_DECODER.run(job, file, read).await {
        Ok((None, png)) => Ok(png),
        Ok((Some(refusal), _)) => Err(NodeError::new(codes::NO_PREVIEW, refusal)),
        Err(failure @ Failure::Unavailable(_)) => Err(unavailable(&failure)),
        Err(failure) => Err(NodeError::new(codes::NO_PREVIEW, failure.to_string())),
    }
}

/// The job that describes a published table. Holds the encoded [`Publish`].
#[derive(Serialize, Deserialize)]
struct Describe(Vec<u8>);

impl Job for Describe {
    const LIMITS: Limits = TABLE_LIMITS;

    fn run(self, file: &[u8], output: &mut Output) {
        let publish = minicbor::decode(&self.0).expect("the node encoded the publication");
        output.send_message(&tables::describe(&publish, file.len() as u64, Some(file)).to_string());
    }
}

/// Returns the document that describes a published table. If the file exceeds the decoder's limits,
/// the document omits the columns.
pub(crate) async fn describe_table(publish: &Publish, file: Vec<u8>) -> Result<String, NodeError> {
    let job = Describe(minicbor::to_vec(publish).expect("writing to memory cannot fail"));
    let bytes = file.len() as u64;
    UPLOAD_DECODER.run(job, file, Child::read_message).await.or_else(|failure| match failure {
        Failure::Unavailable(_) => Err(unavailable(&failure)),
        _ => {
            tracing::warn!(table = %publish.name, %failure, "describing a table without its columns");
            Ok(tables::describe(publish, bytes, None).to_string())
        }
    })
}

/// The job that reads the codes of a published table. Holds the kind of codes, the label of the HS
/// edition (empty for other tables), and the file's layout.
#[derive(Serialize, Deserialize)]
struct LoadCodes(List, String, Option<Layout>);

/// The content of [`tables::LoadedCodes`], in a form that is cheap to retain.
#[derive(Serialize, Deserialize)]
pub(crate) struct Codes {
    /// The codes, separated by spaces. A code never contains a space.
    codes: String,
    pub(crate) descriptions: BTreeMap<String, String>,
    pub(crate) edition: Option<String>,
    pub(crate) warning: Option<String>,
}

impl Codes {
    pub(crate) fn iter(&self) -> impl Iterator<Item = String> {
        self.codes.split(' ').map(str::to_owned)
    }
}

impl Job for LoadCodes {
    const LIMITS: Limits = TABLE_LIMITS;

    fn run(self, file: &[u8], output: &mut Output) {
        let LoadCodes(list, label, layout) = self;
        let codes = tables::load(file, list, &label, layout.as_ref()).map(|loaded| Codes {
            codes: Vec::from_iter(loaded.codes).join(" "),
            descriptions: loaded.descriptions,
            edition: loaded.edition,
            warning: loaded.warning.map(|warning| warning.to_string()),
        });
        output.send_message(&codes.map_err(|it| it.to_string()));
    }
}

/// Returns the codes of a published table, or the reason why the table cannot be used to validate
/// records. Blocks the calling thread.
pub(crate) fn load_codes(
    file: Vec<u8>,
    list: List,
    label: &str,
    layout: Option<Layout>,
) -> Result<Result<Codes, String>, Failure> {
    let _guard = PUBLISHED_TABLE_LOCK.lock();
    Child::start(&[DECODER_ARGUMENT], &LoadCodes(list, label.into(), layout), file)?.read_message()
}

pub(crate) fn unavailable(failure: &Failure) -> NodeError {
    NodeError::new(codes::OVERLOADED, failure.to_string()).retryable()
}
