//! Keeps a text's translations when the merchant edits it.
//!
//! Translations are keyed by the original text. So the shop records the earlier wordings of an edited text, and their translation
//! stands in until the merchant has reviewed it, by saving one for the new wording.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use storage::{Fault, Read, ReadBytes};

use super::placed_texts::{PlacedText, design_texts, settings_texts};
use super::{Event, StorefrontSettings, storefront};
use crate::command::Execute;
use crate::design::{EarlierDesigns, design_state, live_design};
use crate::version::EDITED_TEXTS_SINCE;
use crate::{Command, Ctx, Halt, Outcome, audit, broker, pricing, table, unicode};

/// As many as a language can have translations.
const MAX_TEXTS: usize = 500;
/// One for each of the storefront's languages.
const MAX_WORDINGS: usize = 10;
/// The most edits that are recognised in one command.
const MAX_EDITS: usize = 200;

table!(
    /// The texts that were edited after they were translated: one record.
    EditedTextsTable: () => EditedTexts,
    audit: None, secrets: None, files: None, personal: None;
);

/// The earlier wordings of each text, the latest first.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct EditedTexts(pub BTreeMap<String, Vec<String>>);

storage::versioned!(EditedTexts, 1);

/// A translation that was written for an earlier wording of its text.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct OutdatedTranslation<'a> {
    pub text: &'a str,
    pub earlier: &'a str,
    pub translation: &'a str,
    /// Shoppers do not see it if a number or most of the text has changed, because it would say something else.
    pub is_shown: bool,
}

impl EditedTexts {
    /// Returns what needs a review among the translations of one language.
    pub fn outdated<'a>(
        &'a self,
        translations: &'a BTreeMap<String, String>,
    ) -> Vec<OutdatedTranslation<'a>> {
        let untranslated = self.0.iter().filter(|(text, _)| !translations.contains_key(*text));
        let outdated = untranslated.filter_map(|(text, wordings)| {
            let (earlier, translation) = wordings.iter().find_map(|it| translations.get_key_value(it))?;
            let is_shown = numbers(text).eq(numbers(earlier)) && is_mostly_same(text, earlier);
            Some(OutdatedTranslation { text, earlier, translation, is_shown })
        });
        outdated.collect()
    }

    /// Returns the texts that need a review in any of the storefront's languages.
    pub fn to_review<'a>(&'a self, settings: &'a StorefrontSettings) -> BTreeSet<&'a str> {
        let offered = settings.languages.iter().filter_map(|tag| settings.translations.get(tag));
        offered.flat_map(|translations| self.outdated(translations)).map(|it| it.text).collect()
    }

    /// Returns the translations of one language as shoppers see them.
    pub fn shown(&self, translations: &BTreeMap<String, String>) -> BTreeMap<String, String> {
        let kept = self.outdated(translations).into_iter().filter(|it| it.is_shown);
        let mut shown = translations.clone();
        shown.extend(kept.map(|it| (it.text.to_owned(), it.translation.to_owned())));
        shown
    }
}

fn numbers(text: &str) -> impl Iterator<Item = &str> {
    text.split(|sign| !unicode::is_numeric(sign)).filter(|digits| !digits.is_empty())
}

/// Returns whether two texts share more than half of their words, or of their bytes at both ends.
fn is_mostly_same(one: &str, other: &str) -> bool {
    let [one, other] = [one, other].map(unicode::to_lowercase);
    let others = words(&other);
    let words = words(&one);
    words.intersection(&others).count() * 2 > words.len().max(others.len())
        || similarity(&one, &other) * 2 > one.len().max(other.len())
}

fn words(text: &str) -> BTreeSet<&str> {
    text.split(|sign| !unicode::is_alphanumeric(sign)).filter(|word| !word.is_empty()).collect()
}

pub fn edited_texts(read: &dyn ReadBytes) -> Result<EditedTexts, Fault> {
    Ok(read.get::<EditedTextsTable>(&())?.unwrap_or_default())
}

/// Returns the edited texts that shoppers see: without those of the draft and of earlier designs.
pub fn live_edited_texts(read: &dyn ReadBytes) -> Result<EditedTexts, Fault> {
    let mut edited = edited_texts(read)?;
    if !edited.0.is_empty() {
        let settings = storefront(read)?.settings;
        let live = [settings_texts(read, &settings)?, design_texts(&live_design(read, &settings)?)].concat();
        edited.0.retain(|text, _| live.iter().any(|it| it.text == *text));
    }
    Ok(edited)
}

/// Executes a command, and records which translated texts it has edited.
pub(crate) fn execute_recording_edits(ctx: &mut Ctx<'_, '_>, command: &Command) -> Result<Outcome, Halt> {
    if !edits_texts(command)
        || ctx.active_version < EDITED_TEXTS_SINCE
        || storefront(&*ctx.tx)?.settings.translations.is_empty()
    {
        return command.execute(ctx);
    }
    let before = Snapshot::read(&*ctx.tx)?;
    let outcome = command.execute(ctx)?;
    let after = Snapshot::read(&*ctx.tx)?;
    let storefront = storefront(&*ctx.tx)?;
    let is_translated =
        |text: &String| storefront.settings.translations.values().any(|it| it.contains_key(text));
    let stored = edited_texts(&*ctx.tx)?;
    let mut edited = without_unused(&*ctx.tx, stored.clone(), &after)?;
    for (old, new) in before.edits(&after) {
        let wordings = [old].into_iter().chain(stored.0.get(old).into_iter().flatten());
        let wordings =
            Vec::from_iter(wordings.filter(|it| *it != new && is_translated(it)).take(MAX_WORDINGS).cloned());
        if !wordings.is_empty() && edited.0.len() < MAX_TEXTS {
            edited.0.insert(new.clone(), wordings);
        }
    }
    if edited != stored {
        ctx.tx.put::<EditedTextsTable>(&(), &edited)?;
        // The storefront's own commands already tell caches what shoppers see.
        if !matches!(command, Command::Storefront(_)) {
            ctx.emit(crate::Event::Storefront(Event::Updated { revision: storefront.revision }));
        }
    }
    Ok(outcome)
}

fn edits_texts(command: &Command) -> bool {
    use pricing::Command::{PutPromotion, PutPromotionIf, SetShipping};
    matches!(
        command,
        Command::Storefront(super::Command::UpdateStorefront(_) | super::Command::SaveDesignDraft(_))
            | Command::Broker(broker::Command::UpdateSettings(_) | broker::Command::SetConnection(_))
            | Command::Pricing(PutPromotion(_) | PutPromotionIf(_) | SetShipping(_))
            | Command::Audit(audit::Command::UndoChange(_))
    )
}

/// Forgets the texts that not even a rollback brings back.
fn without_unused(
    read: &dyn ReadBytes,
    mut edited: EditedTexts,
    now: &Snapshot,
) -> Result<EditedTexts, Fault> {
    let mut earlier = Vec::new();
    for key in design_state(read)?.earlier {
        earlier.extend(read.get::<EarlierDesigns>(&key)?.iter().flat_map(design_texts));
    }
    let used = BTreeSet::from_iter(now.all().chain(&earlier).map(|it| &it.text));
    edited.0.retain(|text, _| used.contains(text));
    Ok(edited)
}

struct Snapshot {
    /// The texts of the settings and of the draft, or of the live design if there is none.
    editable: Vec<PlacedText>,
    live_design: Vec<PlacedText>,
}

impl Snapshot {
    fn read(read: &dyn ReadBytes) -> Result<Snapshot, Fault> {
        let settings = storefront(read)?.settings;
        let live = live_design(read, &settings)?;
        let mut editable = settings_texts(read, &settings)?;
        editable.extend(design_texts(design_state(read)?.draft.as_ref().unwrap_or(&live)));
        Ok(Snapshot { editable, live_design: design_texts(&live) })
    }

    fn all(&self) -> impl Iterator<Item = &PlacedText> {
        self.editable.iter().chain(&self.live_design)
    }

    /// Returns the old and the new wording of each edited text. Sections have no IDs and can move, so a text that is gone is
    /// paired with the most similar new one in the same kind of field.
    fn edits<'a>(&'a self, after: &'a Snapshot) -> Vec<(&'a String, &'a String)> {
        let known = BTreeSet::from_iter(self.all().map(|it| &it.text));
        let added =
            Vec::from_iter(after.editable.iter().filter(|it| !known.contains(&it.text)).take(MAX_EDITS));
        let mut removed = missing(&self.editable, &after.editable);
        // The editor also saves the empty field between deleting a text and typing the next.
        let emptied = missing(&self.live_design, &self.editable).into_iter().filter(|old| {
            added.iter().any(|it| it.has_place_of(old))
                && !self.editable.iter().any(|it| it.has_place_of(old))
        });
        removed.extend(emptied);
        let mut candidates = Vec::new();
        for old in removed {
            candidates.extend(added.iter().filter(|new| new.field == old.field).map(|new| (old, *new)));
        }
        candidates.sort_by_cached_key(|(old, new)| Reverse(similarity(&old.text, &new.text)));
        let mut paired = BTreeSet::new();
        let mut edits = Vec::new();
        for (old, new) in candidates {
            if !paired.contains(old) && !paired.contains(new) {
                paired.extend([old, new]);
                edits.push((&old.text, &new.text));
            }
        }
        edits
    }
}

/// Returns the texts that `others` has less often in their kind of field.
fn missing<'a>(texts: &'a [PlacedText], others: &'a [PlacedText]) -> Vec<&'a PlacedText> {
    let mut counts = BTreeMap::<_, i32>::new();
    for other in others {
        *counts.entry((&other.field, &other.text)).or_default() += 1;
    }
    let mut missing = Vec::new();
    for text in texts {
        let count = counts.entry((&text.field, &text.text)).or_default();
        *count -= 1;
        if *count < 0 && missing.len() < MAX_EDITS {
            missing.push(text);
        }
    }
    missing
}

/// Counts the bytes that two texts share at their start and at their end.
fn similarity(one: &str, other: &str) -> usize {
    let start = one.bytes().zip(other.bytes()).take_while(|(one, other)| one == other);
    let end = one.bytes().rev().zip(other.bytes().rev()).take_while(|(one, other)| one == other);
    start.count() + end.count()
}
