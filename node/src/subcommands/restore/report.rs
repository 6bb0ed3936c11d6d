//! What a restore prints: its progress, and the report of what it has discarded.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use shopnode_backup::archive::Step;

use super::later::Section;

const PROGRESS_EVERY: Duration = Duration::from_secs(2);
/// The lines of each section that the terminal shows. The file has all.
pub const SHOWN_LINES: usize = 10;

/// Returns a function that prints a step now and then. `log` says what the log is replayed for.
pub fn progress(log: &'static str, last_index: u64) -> impl FnMut(Step) -> bool {
    let mut printed = Instant::now();
    move |step| {
        if printed.elapsed() >= PROGRESS_EVERY {
            printed = Instant::now();
            match step {
                Step::Records { done, total } => eprintln!("reading the backup: {done} of {total} records"),
                Step::Log(point) => eprintln!("{log}: at {point}; the archive ends at {last_index}"),
                Step::Images { done, total } => eprintln!("reading images: {done} of {total}"),
            }
        }
        true
    }
}

/// Returns the sections as text, each with at most `max_lines`.
pub fn sections(lines: &BTreeMap<Section, Vec<String>>, max_lines: usize) -> String {
    let mut text = String::new();
    for (section, lines) in lines {
        text.push_str(&format!("\n{} ({}):\n", title(*section), lines.len()));
        text.extend(lines.iter().take(max_lines).map(|line| format!("  {line}\n")));
        if lines.len() > max_lines {
            text.push_str(&format!("  and {} more\n", lines.len() - max_lines));
        }
    }
    text
}

fn title(section: Section) -> &'static str {
    match section {
        Section::NotRepeated => "Revocations that could not be repeated; do these yourself",
        Section::PaidOrders => {
            "Paid orders that are discarded; refund them at the processor, or enter them again"
        }
        Section::ChangedOrders => "Orders that were paid, refunded or shipped later",
        Section::Invoices => "Invoices and credit notes that are discarded; your books still need them",
        Section::GiftCards => "Gift cards that changed later",
        Section::Keys => "Keys and roles that changed later",
        Section::Sessions => "Sessions that ended later, and are ended again",
        Section::Repeated => "Revocations and erasures that were repeated",
    }
}
