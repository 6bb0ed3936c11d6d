//! What a restore prints: its progress, and the report of what it has discarded.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Display;
use std::time::{Duration, Instant};

use serde::Serialize;
use shopnode_backup::archive::Step;

const PROGRESS_EVERY: Duration = Duration::from_secs(2);
/// The lines of each section that the terminal shows. The file has all.
pub const SHOWN_LINES: usize = 10;
/// Those that the shop stores for the console. They must fit into one command.
pub const STORED_LINES: usize = 40;
pub const MAX_STORED_BYTES: usize = 200_000;
const LOOK_UP: &str = "\nTo see the buyers and items of what is discarded:\n  run `shopnode restore --rehearse` with \
                       the old timeline as --timeline, another --data, and no --until\n";

/// Returns a function that prints a step now and then. `log` says what the log is replayed for.
pub fn progress(log: &'static str, last_index: u64) -> impl FnMut(Step) -> bool {
    let mut printed = Instant::now();
    move |step| {
        if printed.elapsed() >= PROGRESS_EVERY {
            printed = Instant::now();
            match step {
                Step::Records { done, total } => eprintln!("reading the backup: {done} of {total} records"),
                Step::Log(point) => eprintln!("{log}: at {point}; the archive ends at {last_index}"),
                Step::Images { done, total } => eprintln!("reading images and files: {done} of {total}"),
            }
        }
        true
    }
}

/// In the order in which they need attention.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Section {
    Emptied,
    Held,
    ToEnter,
    Gaps,
    NotRepeated,
    Config,
    GuardRules,
    Hidden,
    Republished,
    Settings,
    Disputes,
    Withdrawals,
    Returns,
    PaidOrders,
    UnpaidOrders,
    KeptBack,
    ChangedOrders,
    Stock,
    ShippedOrders,
    Invoices,
    GiftCards,
    Accounts,
    Messages,
    Systems,
    Changes,
    Changed,
    Sessions,
    Repeated,
}

/// One line for each subject of each section. It has ids, amounts and states, never personal data.
#[derive(Debug, Default)]
pub struct Report {
    sections: BTreeMap<Section, BTreeMap<String, String>>,
    /// By order id.
    order_numbers: BTreeMap<String, u64>,
}

impl Report {
    fn line(&mut self, section: Section, subject: impl Display) -> &mut String {
        self.sections.entry(section).or_default().entry(subject.to_string()).or_default()
    }

    /// Replaces a subject's line.
    pub fn note(&mut self, section: Section, subject: impl Display, text: impl Display) {
        *self.line(section, subject) = text.to_string();
    }

    /// Removes a subject's line, and its section if that is then empty.
    pub fn remove(&mut self, section: Section, subject: impl Display) {
        if let Some(lines) = self.sections.get_mut(&section) {
            lines.remove(&subject.to_string());
        }
        self.sections.retain(|_, lines| !lines.is_empty());
    }

    /// Adds an item to a subject's line, unless it is there.
    pub fn add(&mut self, section: Section, subject: impl Display, item: impl AsRef<str>) {
        let line = self.line(section, subject);
        if !line.split(", ").any(|known| known == item.as_ref()) {
            line.extend([if line.is_empty() { "" } else { ", " }, item.as_ref()]);
        }
    }

    /// Adds to a line that is a number.
    pub fn count(&mut self, section: Section, subject: impl Display, more: usize) {
        if more > 0 {
            let line = self.line(section, subject);
            *line = (line.parse().unwrap_or(0) + more).to_string();
        }
    }

    /// Makes the text show an order's number wherever its id is a word.
    pub fn number_order(&mut self, id: impl Display, number: u64) {
        self.order_numbers.insert(id.to_string(), number);
    }

    fn numbered(&self, text: &str) -> String {
        let words = text.split(' ').map(|word| match self.order_numbers.get(word) {
            Some(number) => format!("#{number} ({word})"),
            None => word.to_owned(),
        });
        Vec::from_iter(words).join(" ")
    }

    pub fn has(&self, section: Section) -> bool {
        self.sections.contains_key(&section)
    }

    /// Returns the sections, each after an empty line and with at most `max_lines`.
    pub fn text(&self, max_lines: usize) -> String {
        let mut text = String::new();
        for (section, lines) in &self.sections {
            text.push_str(&format!("\n{} ({}):\n", title(*section), lines.len()));
            text.extend(
                lines.iter().take(max_lines).map(|(subject, line)| {
                    format!("  {}: {}\n", self.numbered(subject), self.numbered(line))
                }),
            );
            if lines.len() > max_lines {
                text.push_str(&format!("  and {} more\n", lines.len() - max_lines));
            }
        }
        if [Section::Withdrawals, Section::Returns, Section::PaidOrders, Section::UnpaidOrders]
            .into_iter()
            .any(|section| self.has(section))
        {
            text.push_str(LOOK_UP);
        }
        text
    }
}

/// Returns the names of the settings that differ, as words. Their values may be personal data.
pub(crate) fn changed_fields<T: Serialize>(before: &T, after: &T) -> BTreeSet<String> {
    let [before, after] = [before, after].map(|record| serde_json::to_value(record).unwrap_or_default());
    let names = before.as_object().into_iter().chain(after.as_object()).flat_map(serde_json::Map::keys);
    names
        .filter(|name| before[name] != after[name] && !["revision", "updated_at"].contains(&name.as_str()))
        .map(|name| in_words(name))
        .collect()
}

/// Most names of the API are plain words already.
pub(crate) fn in_words(name: &str) -> String {
    let words = match name {
        "identity" => "company and contact details",
        "hold_minutes" => "how long unpaid orders hold stock",
        "guest_hold_percent" | "guest_hold_units" | "guest_hold_exempt_units" => {
            "how much stock guests may hold"
        }
        "cart_days" => "how long carts are kept",
        "event_days" => "how long events are kept",
        "anonymize_unpaid_after_days" => "when unpaid orders are anonymized",
        "anonymize_all_after_days" => "when all orders are anonymized",
        "window_days" => "return period",
        "issue_on" => "when invoices are issued",
        other => other,
    };
    words.replace('_', " ")
}

fn title(section: Section) -> &'static str {
    match section {
        Section::Config => {
            "Configured secrets and servers that were replaced later; until you set them again with \
             `shopctl config set`, the shop makes no payments, reconciliations, emails or backups through them"
        }
        Section::Emptied => {
            "Settings that are now empty, because their old values were revoked; set them first"
        }
        Section::Held => {
            "Orders that are on hold; enter their discarded changes again, delete the restore's note, and record \
             a lost shipment right after that"
        }
        Section::ToEnter => {
            "Closed orders whose changes are discarded; enter them again, but pay nothing twice"
        }
        Section::Gaps => "Timelines that this report covers only in part; check their revocations yourself",
        Section::NotRepeated => "Revocations that could not be repeated; do these yourself",
        Section::GuardRules => "Guard rules that were added or changed later; set those again that you need",
        Section::Hidden => {
            "Content that was hidden or deleted later, and comes back hidden; if that was the mistake, publish it, \
             or restore again with --republish"
        }
        Section::Republished => {
            "Content that was hidden or deleted later, and is published again; hide what must not be seen"
        }
        Section::Settings => "Settings whose later values are discarded; set those again that you need",
        Section::Disputes => "Disputes whose later steps are discarded; check them at the processor",
        Section::Withdrawals => "Withdrawals that are discarded; enter them again before you ship",
        Section::Returns => {
            "Returns whose later steps are discarded; enter them again, but refund none twice"
        }
        Section::PaidOrders => {
            "Paid orders that are discarded; refund them at the processor, or enter them again"
        }
        Section::UnpaidOrders => "Unpaid orders that are discarded; their customers may still pay",
        Section::KeptBack => {
            "Units that are added to the safety stock, because discarded orders and edits had yet to ship them; give \
             them back once you have refunded those, or right before you enter them again"
        }
        Section::Stock => "Stock that is lowered by the shipments of discarded orders and edits; count it",
        Section::ShippedOrders => {
            "Discarded orders whose shipments are off the stock; only if you enter one again, run its commands first"
        }
        Section::ChangedOrders => "Orders that changed later",
        Section::Invoices => "Invoices and credit notes that are discarded; your books still need them",
        Section::GiftCards => "Gift cards that changed later",
        Section::Accounts => "Accounts and keys that were created later, and are gone",
        Section::Messages => "Messages that were sent later",
        Section::Systems => "What other systems may have received later",
        Section::Changes => "Changes by staff and API clients that are discarded, unless repeated below",
        Section::Changed => "What those changes concerned",
        Section::Sessions => "Sessions that ended later, and are ended again",
        Section::Repeated => "Revocations and erasures that were repeated",
    }
}
