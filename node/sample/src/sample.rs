//! The sample of one member.

use precinto_protocol::aeo::Date;

use crate::{
    SampleError,
    calendar::Calendar,
    company::{self, Company},
    control::Control,
    declaration::Declaration,
    dice::Dice,
    document,
    offender::{self, RepeatOffender},
    pattern::{Planted, planted},
    shape::Shape,
    trade_document::{self, TradeDocument},
    world::{World, countries::Country},
    xray::{self, Scan},
};

/// Officers of a member who enter results.
const OFFICERS: u64 = 12;

/// What to draw.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Options {
    /// The same seed draws the same world: the samples of several members then fit together.
    pub seed: u64,
    /// Id of the member, which begins with its country: `uy-dna`.
    pub member: String,
    /// The first day of the time in which goods are declared; not before 1990, as in all records.
    pub from: Date,
    /// The day after the last one. Nothing is entered later; with today, a node takes everything.
    pub until: Date,
    /// How many declarations.
    pub declarations: u64,
    /// How many control results, each of another declaration; some are corrected later on.
    pub control_results: u64,
    /// How many X-ray images, each with an entry of reference data.
    pub images: u64,
}

/// Draws what [`Options`] say, one record after the other: a sample of any size takes the same memory.
#[derive(Debug)]
pub struct Sample {
    pub(crate) options: Options,
    pub(crate) world: World,
    pub(crate) country: &'static Country,
    pub(crate) calendar: Calendar,
    /// In the order of [`Shape::ALL`], each once.
    pub(crate) shapes: Vec<Shape>,
}

impl Sample {
    /// Prepares the world of a sample.
    ///
    /// # Errors
    /// If no trade is known of the member's country, the time is empty, or there is less to control than controls.
    pub fn new(options: Options) -> Result<Sample, SampleError> {
        let code = options.member.get(..2).unwrap_or_default().to_ascii_uppercase();
        let country = Country::of(&code).filter(|country| !country.offices.is_empty());
        let country = country.ok_or_else(|| SampleError::UnknownMember(options.member.clone()))?;
        let (from, until) = (options.from, options.until);
        if from >= until {
            return Err(SampleError::EmptyTime { from, until });
        }
        if options.declarations < options.control_results {
            return Err(SampleError::TooFewDeclarations);
        }
        let calendar = Calendar { from, until, hours: country.hours };
        Ok(Sample {
            world: World::new(options.seed),
            country,
            calendar,
            options,
            shapes: Vec::new(),
        })
    }

    /// Returns the sample with exactly these shapes of real data. The same declarations stay irregular.
    #[must_use]
    pub fn with_shapes(self, shapes: &[Shape]) -> Sample {
        Sample { shapes: Shape::ALL.into_iter().filter(|it| shapes.contains(it)).collect(), ..self }
    }

    /// Authorizations of the member's AEOs, as lists in JSON Lines have them.
    pub fn authorizations(&self) -> impl Iterator<Item = String> + '_ {
        let operators = self.world.operators(self.country).iter();
        let authorized = operators.filter_map(|it| Some((it, it.aeo.as_deref()?)));
        (0..).zip(authorized).map(|(number, it)| document::authorization(self, number, it))
    }

    /// Returns the holders of [`Sample::authorizations`] in the same order, followed by `additional` companies that
    /// have the next authorization numbers and appear in no declaration.
    pub fn companies(&self, additional: usize) -> Vec<Company> {
        company::companies(self, additional)
    }

    /// Returns recently issued trade documents: two certificates of origin, then one document of each other kind.
    pub fn documents(&self) -> Vec<TradeDocument> {
        trade_document::documents(self)
    }

    /// Declarations as JSON documents without line breaks, in the order of their days.
    pub fn declarations(&self) -> impl Iterator<Item = String> + '_ {
        self.declared().map(|it| document::declaration(self, &it))
    }

    /// What is wrong with declarations, whether or not anybody found it: what no administration knows. Models may be
    /// judged by it, and never learn from it.
    pub fn truth(&self) -> impl Iterator<Item = String> + '_ {
        self.declared().filter_map(|it| document::truth(self, &it))
    }

    /// Control results as JSON documents without line breaks, in the order of their days.
    pub fn control_results(&self) -> impl Iterator<Item = String> + '_ {
        self.controls().map(|control| document::control_result(self, &control))
    }

    /// Control results whose references are among [`Sample::control_results`]: what was known later
    /// on. To be filed after them.
    pub fn corrections(&self) -> impl Iterator<Item = String> + '_ {
        let corrected = self.controls().filter_map(|control| control.corrected(self));
        corrected.map(|control| document::control_result(self, &control))
    }

    /// X-ray images with their entries of reference data.
    pub fn scans(&self) -> impl Iterator<Item = Scan> + '_ {
        (0..self.options.images).map(|number| xray::scan(self, number, None))
    }

    /// Returns the scans of the demo network. Any 24 in a row include every review state, a polygon, a scan with two
    /// views and a 16-bit image. The frequent threat depends on the member.
    pub fn demo_scans(&self) -> impl Iterator<Item = Scan> + '_ {
        let scan = |number| xray::scan(self, number, Some(xray::plan(self.country.code, number)));
        (0..self.options.images).map(scan)
    }

    /// What a model could find in the control results.
    pub fn planted(&self) -> Vec<Planted> {
        planted(&self.world, self.country, &self.calendar)
    }

    /// Lists the importers and declarants whose consignments are irregular more often, whatever the goods.
    pub fn repeat_offenders(&self) -> Vec<RepeatOffender> {
        offender::listed(&self.world, self.country)
    }

    fn declared(&self) -> impl Iterator<Item = Declaration<'_>> {
        (0..self.options.declarations).map(|number| Declaration::draw(self, number))
    }

    fn controls(&self) -> impl Iterator<Item = Control<'_>> {
        (0..self.options.control_results).map(|number| Control::draw(self, number))
    }

    /// Chance for one thing of this member.
    pub(crate) fn dice(&self, what: &str, number: u64) -> Dice {
        Dice::of(self.options.seed, &format!("{}/{what}", self.options.member), number)
    }

    /// The administration's own reference, which tells that the record is made up, and of which seed.
    pub(crate) fn reference(&self, kind: &str, number: u64) -> String {
        format!("SAMPLE-{}/{kind}-{:06}", self.options.seed, number + 1)
    }

    /// Pseudonym of one of the member's officers.
    pub(crate) fn officer(&self, dice: &mut Dice) -> String {
        self.pseudonym("officer", dice.below(OFFICERS))
    }

    /// Pseudonym of the member's person with this number in a group.
    pub(crate) fn pseudonym(&self, group: &str, number: u64) -> String {
        let mut name = self.dice(group, number);
        format!("{:016x}{:016x}", name.bits(), name.bits())
    }
}
