//! The summary of an import, for the `detail` of its job.

use std::collections::{BTreeMap, BTreeSet};

use shop::catalog::FieldDefinition;
use shop::job::JobError;
use shop::{Detail, detail};
use shopnode_files::import::Notes;

use super::effects::Effects;
use super::repeated::Repeated;

/// The number of warnings that are reported, so that there is room for errors.
const MAX_WARNINGS: usize = 30;
/// The further warnings that are reported, so that a frequent kind does not hide a rare one.
const MAX_LATER_WARNINGS: usize = 20;
const MAX_KINDS_PER_COLUMN: usize = 4;
/// The length to which a list of names is cut.
const MAX_CHARS: usize = 8_000;
/// The number of unknown locations that are named.
const MAX_LOCATIONS: usize = 20;

/// The counts of an import besides its progress, and their text for people.
#[derive(Debug, Default)]
pub struct Summary {
    /// Products that the import leaves out.
    pub refused: u32,
    pub effects: Effects,
    /// New variants that are sold out, because the file has no quantity for them.
    pub uncounted: usize,
    /// Counts that are older than the shop's, and that nobody has edited.
    pub outdated: u32,
    /// The custom fields that the import creates.
    pub fields: Vec<FieldDefinition>,
    /// What happens to the images on other hosts.
    pub images: Option<Detail>,
    /// The file's locations that the shop lacks.
    unknown_locations: BTreeSet<String>,
    /// Variants whose stock differs from the file, and their units in all.
    counted: u32,
    units: i64,
    warnings: u32,
    later_warnings: usize,
    pub(super) repeated: Repeated,
    /// The first warning of each kind, by column.
    kinds: BTreeMap<String, Vec<Detail>>,
}

/// What the summary says about the file itself.
#[derive(Clone, Copy)]
pub struct Source<'a> {
    pub read_as: Option<&'a Detail>,
    pub is_list: bool,
    /// The columns that the import does not read.
    pub unused: &'a [String],
}

impl Summary {
    /// Counts warnings, and returns those to report: the first ones, and then those of a new kind.
    pub fn note(&mut self, notes: &Notes) -> Vec<JobError> {
        let room = MAX_WARNINGS.saturating_sub(self.warnings as usize);
        self.warnings = self.warnings.saturating_add(notes.warning_count);
        let mut reported = Vec::new();
        for (at, warning) in notes.warnings.iter().enumerate() {
            let is_new = self.is_new_kind(warning);
            if at < room || (is_new && self.later_warnings < MAX_LATER_WARNINGS) {
                self.later_warnings += usize::from(at >= room);
                reported.push(warning.clone().into_warning());
            } else {
                self.repeated.add(warning);
            }
        }
        reported
    }

    fn is_new_kind(&mut self, warning: &JobError) -> bool {
        let kinds = self.kinds.entry(warning.column.clone()).or_default();
        let is_new =
            kinds.len() < MAX_KINDS_PER_COLUMN && !kinds.iter().any(|kind| kind.is_like(&warning.detail));
        kinds.extend(is_new.then(|| warning.detail.clone()));
        is_new
    }

    pub fn add_unknown_locations(&mut self, names: BTreeSet<String>) {
        let room = MAX_LOCATIONS.saturating_sub(self.unknown_locations.len());
        self.unknown_locations.extend(names.into_iter().take(room));
    }

    /// Counts the stock of accepted products.
    pub fn count(&mut self, stock: impl Iterator<Item = i64>) {
        for on_hand in stock {
            self.counted += 1;
            self.units = self.units.saturating_add(on_hand);
        }
    }

    /// Returns the summary as text.
    pub fn words(&self, dry_run: bool, source: Source<'_>) -> Option<Detail> {
        let mut words = self.effects.words(dry_run);
        words.extend(source.read_as.cloned());
        words.extend(match (self.refused, source.is_list) {
            (0, _) => None,
            (1, true) => Some(Detail::from(detail!("1 row is skipped"))),
            (1, false) => Some(Detail::from(detail!("1 product is skipped"))),
            (count, true) => Some(detail!("{count} rows are skipped", count)),
            (count, false) => Some(detail!("{count} products are skipped", count)),
        });
        let units = self.units;
        words.extend(match (self.counted, dry_run) {
            (0, _) => None,
            (1, true) => Some(detail!("the stock of 1 variant would be set, {units} units in total", units)),
            (1, false) => Some(detail!("the stock of 1 variant was set, {units} units in total", units)),
            (count, true) => Some(detail!(
                "the stock of {count} variants would be set, {units} units in total",
                count,
                units
            )),
            (count, false) => {
                Some(detail!("the stock of {count} variants was set, {units} units in total", count, units))
            }
        });
        words.extend(match self.outdated {
            0 => None,
            1 => Some(Detail::from(detail!("the stock of 1 variant has changed in the shop and is kept"))),
            count => {
                Some(detail!("the stock of {count} variants has changed in the shop and is kept", count))
            }
        });
        words.extend(match self.uncounted {
            0 => None,
            1 => Some(Detail::from(detail!("1 new variant has no stock"))),
            count => Some(detail!("{count} new variants have no stock", count)),
        });
        if !self.unknown_locations.is_empty() {
            let names = list(self.unknown_locations.iter());
            words.push(detail!("unknown locations count towards the default location: {names}", names));
        }
        for is_public in [true, false] {
            let names = list(
                self.fields.iter().filter(|field| field.is_public == is_public).map(|field| &field.label),
            );
            words.extend((!names.is_empty()).then(|| match is_public {
                true => detail!("new public custom fields: {names}", names),
                false => detail!("new custom fields, private until you make them public: {names}", names),
            }));
        }
        words.extend(self.images.clone());
        words.extend(match self.warnings {
            0 => None,
            1 => Some(Detail::from(detail!("1 warning"))),
            count => Some(detail!("{count} warnings", count)),
        });
        if !source.unused.is_empty() {
            words.push(detail!("unused columns: {columns}", columns = list(source.unused.iter())));
        }
        Detail::list(words)
    }
}

fn list<'a>(names: impl Iterator<Item = &'a String>) -> String {
    let mut names = names.map(String::as_str).collect::<Vec<_>>().join(", ");
    if let Some((end, _)) = names.char_indices().nth(MAX_CHARS) {
        names.truncate(end);
        names.push('\u{2026}');
    }
    names
}
