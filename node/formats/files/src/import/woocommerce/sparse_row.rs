//! A row in little memory. Most cells of an export are empty, and a `StringRecord` takes eight bytes for each.

use csv::StringRecord;

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(in crate::import) struct SparseRow {
    text: Box<str>,
    /// For each cell that is not empty: its position, and its end in `text`.
    ends: Box<[(u32, u32)]>,
    width: usize,
}

impl SparseRow {
    pub fn of<'a>(cells: impl IntoIterator<Item = &'a str>) -> Self {
        let mut text = String::new();
        let mut ends = Vec::new();
        let mut width = 0;
        for cell in cells {
            if !cell.is_empty() {
                text.push_str(cell);
                ends.push((width as u32, text.len() as u32));
            }
            width += 1;
        }
        Self { text: text.into(), ends: ends.into(), width }
    }

    /// Returns a cell. It is empty beyond the end of the row.
    pub fn get(&self, position: usize) -> &str {
        let Ok(found) = self.ends.binary_search_by_key(&position, |(position, _)| *position as usize) else {
            return "";
        };
        let start = found.checked_sub(1).map_or(0, |before| self.ends[before].1);
        &self.text[start as usize..self.ends[found].1 as usize]
    }

    pub fn record(&self) -> StringRecord {
        (0..self.width).map(|position| self.get(position)).collect()
    }

    pub fn memory_bytes(&self) -> usize {
        size_of::<Self>() + self.text.len() + size_of_val(&*self.ends)
    }
}

#[cfg(test)]
mod tests {
    use super::SparseRow;

    #[test]
    fn empty_cells_keep_their_places_and_take_no_memory() {
        let cells = ["", "Tee", "", "", "grün", ""];
        let row = SparseRow::of(cells);
        assert_eq!(Vec::from_iter(row.record().iter()), cells);
        assert_eq!(row.get(9), "");
        assert_eq!(row.memory_bytes(), SparseRow::of(["Tee", "grün"]).memory_bytes());
    }
}
