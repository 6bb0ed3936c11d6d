//! The cells that hold for all rows of a product or a collection. People sort rows, so these may stand in any of them.

use csv::StringRecord;
use shop::{Detail, detail};

pub(super) struct SharedCells {
    /// The main row, with the cells that only other rows have.
    pub record: StringRecord,
    /// The line, the place and the message of each cell that contradicts it.
    pub conflicts: Vec<(u32, usize, Detail)>,
}

impl SharedCells {
    /// Gathers the cells at `places`. Each row comes with its line.
    pub fn of(main: (u32, &StringRecord), rows: &[(u32, &StringRecord)], places: &[usize]) -> Self {
        let mut cells = Vec::from_iter(main.1);
        let mut conflicts = Vec::new();
        for &at in places {
            let all = std::iter::once(&main).chain(rows);
            let all = all.filter_map(|&(line, record)| Some((line, record.get(at)?.trim())));
            let mut filled = all.filter(|(_, text)| !text.is_empty());
            let Some((row, text)) = filled.next() else { continue };
            cells.resize(cells.len().max(at + 1), "");
            cells[at] = text;
            if let Some((line, _)) = filled.find(|(_, other)| *other != text) {
                let detail = detail!(
                    "row {row} has another value, which applies to all rows with this handle: keep one of them",
                    row
                );
                conflicts.push((line, at, detail));
            }
        }
        Self { record: cells.into(), conflicts }
    }
}
