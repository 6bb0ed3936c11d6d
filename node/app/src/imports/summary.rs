//! The summary of an import, for the `detail` of its job.

use std::collections::{BTreeMap, BTreeSet};

use shop::job::JobError;
use shopnode_files::import::Notes;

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
    /// Variants that the shop has and the file has not. The import removes them.
    pub gone: u32,
    /// New variants that are sold out, because the file has no quantity for them.
    pub uncounted: usize,
    /// Counts that are older than the shop's, and that nobody has edited.
    pub outdated: u32,
    /// Whether the file has data that the active version cannot store.
    pub needs_upgrade: bool,
    /// What happens to the images on other hosts.
    pub images: Option<String>,
    /// The file's locations that the shop lacks.
    unknown_locations: BTreeSet<String>,
    /// Variants whose stock differs from the file, and their units in all.
    counted: u32,
    units: i64,
    warnings: u32,
    later_warnings: usize,
    pub(super) repeated: Repeated,
    /// The last words of each column's warnings.
    endings: BTreeMap<String, BTreeSet<String>>,
}

/// What the summary says about the file itself.
#[derive(Clone, Copy)]
pub struct Source<'a> {
    pub read_as: Option<&'a str>,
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

    /// Most warnings begin with a value, so the last word tells their kind.
    fn is_new_kind(&mut self, warning: &JobError) -> bool {
        let endings = self.endings.entry(warning.column.clone()).or_default();
        let ending = warning.detail.rsplit(' ').next().unwrap_or_default();
        endings.len() < MAX_KINDS_PER_COLUMN && endings.insert(ending.to_owned())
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
    pub fn words(&self, dry_run: bool, source: Source<'_>) -> Option<String> {
        let mut words: Vec<String> = source.read_as.map(str::to_owned).into_iter().collect();
        let some =
            |count: u64, one: &str, many: &str| format!("{count} {}", if count == 1 { one } else { many });
        if self.refused > 0 {
            let (one, many) =
                if source.is_list { ("row is", "rows are") } else { ("product is", "products are") };
            words.push(format!("{} skipped", some(self.refused.into(), one, many)));
        }
        if self.gone > 0 {
            let done = match (dry_run, self.gone) {
                (true, _) => "would be removed",
                (false, 1) => "was removed",
                (false, _) => "were removed",
            };
            words.push(format!("{} not in the file {done}", some(self.gone.into(), "variant", "variants")));
        }
        if self.counted > 0 {
            let done = if dry_run { "would be set" } else { "was set" };
            let variants = some(self.counted.into(), "variant", "variants");
            words.push(format!("the stock of {variants} {done}, {} units in total", self.units));
        }
        if self.outdated > 0 {
            let variants = some(self.outdated.into(), "variant", "variants");
            words.push(format!("the stock of {variants} has changed since the export and is kept"));
        }
        if self.uncounted > 0 {
            words.push(format!(
                "{} no stock",
                some(self.uncounted as u64, "new variant has", "new variants have")
            ));
        }
        if !self.unknown_locations.is_empty() {
            let names = list(self.unknown_locations.iter());
            words.push(format!("unknown locations count towards the default location: {names}"));
        }
        words.extend(self.images.clone());
        if self.needs_upgrade {
            words.push("variant images, unit prices, swatches and safety data are skipped until the upgrade is finished".to_owned());
        }
        if self.warnings > 0 {
            words.push(some(self.warnings.into(), "warning", "warnings"));
        }
        if !source.unused.is_empty() {
            words.push(format!("unused columns: {}", list(source.unused.iter())));
        }
        (!words.is_empty()).then(|| words.join("; "))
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
