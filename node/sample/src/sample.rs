//! The sample of one member.

use precinto_protocol::aeo::Date;

use crate::{
    SampleError,
    calendar::Calendar,
    company::{self, Company},
    control::Control,
    declaration::Declaration,
    document,
    offender::{self, RepeatOffender},
    pattern::{PlantedPattern, planted_patterns},
    rng::Rng,
    shape::Shape,
    trade_document::{self, TradeDocument},
    world::{World, countries::Country},
    xray::{self, Scan},
};

/// Number of officers per member who enter results.
const OFFICERS: u64 = 12;

/// The parameters of a sample.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Options {
    /// Seed of all random choices. Samples of different members share their operators and
    /// containers if they have the same seed.
    pub seed: u64,
    /// Id of the member, which starts with its country code, such as `uy-dna`.
    pub member: String,
    /// The first day of the period in which goods are declared. Records are not valid before 1990.
    pub from: Date,
    /// The day after the last day of the period. No record is entered after the start of this day.
    /// So if this day is today, no record is dated in the future, and a node accepts every record.
    pub until: Date,
    /// Number of declarations.
    pub declarations: u64,
    /// Number of control results, each for a different declaration. Some are corrected later.
    pub control_results: u64,
    /// Number of X-ray images, each with a reference data record.
    pub images: u64,
}

/// A generator of the records that [`Options`] specify. It yields one record at a time, so its
/// memory use does not depend on the sample's size.
#[derive(Debug)]
pub struct Sample {
    pub(crate) options: Options,
    pub(crate) world: World,
    pub(crate) country: &'static Country,
    pub(crate) calendar: Calendar,
    /// The distortions with which the sample imitates real data; the CLI calls them shapes. They
    /// are in the order of [`Shape::ALL`], without duplicates.
    pub(crate) shapes: Vec<Shape>,
    pub(crate) has_conveyances: bool,
    pub(crate) has_operation: bool,
}

impl Sample {
    /// Creates the generator, with the operators and containers that the seed determines.
    ///
    /// # Errors
    /// If the member's country is not supported, the period is empty, or there are fewer
    /// declarations than control results.
    pub fn new(options: Options) -> Result<Sample, SampleError> {
        let code = options.member.get(..2).unwrap_or_default().to_ascii_uppercase();
        let country = Country::by_code(&code).filter(|country| !country.offices.is_empty());
        let country = country.ok_or_else(|| SampleError::UnknownMember(options.member.clone()))?;
        let from = options.from;
        let until = options.until;
        if from >= until {
            return Err(SampleError::EmptyTime { from, until });
        }
        if options.declarations < options.control_results {
            return Err(SampleError::TooFewDeclarations);
        }
        let calendar = Calendar { from, until, utc_offset_hours: country.utc_offset_hours };
        Ok(Sample {
            world: World::new(options.seed),
            country,
            calendar,
            options,
            shapes: Vec::new(),
            has_conveyances: false,
            has_operation: false,
        })
    }

    /// Sets the distortions that the sample applies to imitate real data (see [`Shape`]). They do
    /// not change which declarations are irregular.
    #[must_use]
    pub fn with_shapes(self, shapes: &[Shape]) -> Sample {
        Sample { shapes: Shape::ALL.into_iter().filter(|it| shapes.contains(it)).collect(), ..self }
    }

    /// Adds vehicles, vessels, seal numbers, transport documents and named firms to the documents.
    /// All other values stay as they are.
    #[must_use]
    pub fn with_conveyances(self) -> Sample {
        Sample { has_conveyances: true, ..self }
    }

    /// Returns the authorizations of the member's AEOs, as rows of a JSON Lines import file.
    pub fn authorizations(&self) -> impl Iterator<Item = String> + '_ {
        let operators = self.world.operators(self.country).iter();
        let aeos =
            operators.filter_map(|operator| Some((operator, operator.aeo_number.as_deref()?)));
        (0..).zip(aeos).map(|(index, aeo)| document::authorization(self, index, aeo))
    }

    /// Returns the company that holds each authorization, in the order of
    /// [`Sample::authorizations`]. Then appends `additional` more companies, which get the next
    /// authorization numbers and appear in no declaration.
    pub fn companies(&self, additional: usize) -> Vec<Company> {
        company::companies(self, additional)
    }

    /// Returns recently issued trade documents: two certificates of origin, then one document of
    /// each other kind.
    pub fn documents(&self) -> Vec<TradeDocument> {
        trade_document::documents(self)
    }

    /// Returns the declarations as JSON documents without line breaks, ordered by day.
    pub fn declarations(&self) -> impl Iterator<Item = String> + '_ {
        self.draw_declarations().map(|it| document::declaration(self, &it))
    }

    /// Returns the ground truth: every irregular declaration, whether or not a control detected it.
    /// No real administration has this data. Use it to evaluate models, never to train them.
    pub fn truth(&self) -> impl Iterator<Item = String> + '_ {
        self.draw_declarations().filter_map(|it| document::truth(self, &it))
    }

    /// Returns the control results as JSON documents without line breaks, in the order of their
    /// declarations.
    pub fn control_results(&self) -> impl Iterator<Item = String> + '_ {
        self.draw_controls().map(|control| document::control_result(self, &control))
    }

    /// Returns corrected versions of some control results, with the same references. Submit them
    /// after the originals from [`Sample::control_results`].
    pub fn corrections(&self) -> impl Iterator<Item = String> + '_ {
        let corrected = self.draw_controls().filter_map(|control| control.into_correction(self));
        corrected.map(|control| document::control_result(self, &control))
    }

    /// Returns the X-ray images with their reference data records.
    pub fn scans(&self) -> impl Iterator<Item = Scan> + '_ {
        (0..self.options.images).map(|number| xray::scan(self, number, None))
    }

    /// Returns the scans of the demo network. Any 24 consecutive scans include every review state,
    /// a polygon, a scan with two views and a 16-bit image. The most common hidden object differs
    /// between members.
    pub fn demo_scans(&self) -> impl Iterator<Item = Scan> + '_ {
        let scan = |number| xray::scan(self, number, Some(xray::plan(self.country.code, number)));
        (0..self.options.images).map(scan)
    }

    /// Lists the patterns that a model could find in the control results.
    pub fn planted_patterns(&self) -> Vec<PlantedPattern> {
        planted_patterns(&self.world, self.country, &self.calendar)
    }

    /// Lists the importers and declarants whose consignments are irregular more often, whatever the
    /// goods.
    pub fn repeat_offenders(&self) -> Vec<RepeatOffender> {
        offender::list(&self.world, self.country)
    }

    fn draw_declarations(&self) -> impl Iterator<Item = Declaration<'_>> {
        (0..self.options.declarations).map(|number| Declaration::draw(self, number))
    }

    fn draw_controls(&self) -> impl Iterator<Item = Control<'_>> {
        (0..self.options.control_results).map(|number| Control::draw(self, number))
    }

    /// Returns the seeded RNG for one item of this member's sample.
    pub(crate) fn rng(&self, item_kind: &str, number: u64) -> Rng {
        Rng::for_item(self.options.seed, &format!("{}/{item_kind}", self.options.member), number)
    }

    /// Returns the administration's own reference for a record. It marks the record as synthetic
    /// and includes the seed.
    pub(crate) fn reference(&self, kind: &str, number: u64) -> String {
        format!("SAMPLE-{}/{kind}-{:06}", self.options.seed, number + 1)
    }

    /// Draws the pseudonym of one of the member's officers.
    pub(crate) fn draw_officer(&self, rng: &mut Rng) -> String {
        self.pseudonym("officer", rng.below(OFFICERS))
    }

    /// Returns the pseudonym of person `number` in a `group` of the member's staff, such as
    /// officers or annotators.
    pub(crate) fn pseudonym(&self, group: &str, number: u64) -> String {
        let mut rng = self.rng(group, number);
        format!("{:016x}{:016x}", rng.bits(), rng.bits())
    }
}
