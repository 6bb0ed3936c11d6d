//! Distributes content over pages. Content is a list of strips as wide as the page, each at most one line high, so
//! that a text of any length can continue on the next page.

use crate::font::Run;

/// Something on a page. `y` counts from the top, and is the baseline of a text.
#[derive(Debug, Clone)]
pub enum Mark {
    Text { x: f32, y: f32, run: Run },
    Area { x: f32, y: f32, width: f32, height: f32, color: [u8; 3] },
}

#[derive(Debug, Clone, Default)]
pub struct Strip {
    pub height: f32,
    pub marks: Vec<Mark>,
    /// Whether it should be on the same page as the next strip.
    pub keeps: bool,
    /// Whether a page that starts with it needs the head of the table.
    pub is_in_table: bool,
}

/// Lines of text below each other.
pub enum Column {
    /// The lines start at this position.
    Left(f32, Vec<Run>),
    /// The lines end at this position.
    Right(f32, Vec<Run>),
}

pub fn gap(height: f32) -> Strip {
    Strip { height, ..Strip::default() }
}

/// Sets columns side by side, with `leading` from one baseline to the next.
pub fn columns(leading: f32, columns: impl IntoIterator<Item = Column>) -> Vec<Strip> {
    let mut strips = Vec::new();
    for column in columns {
        let (edge, runs, is_right) = match column {
            Column::Left(edge, runs) => (edge, runs, false),
            Column::Right(edge, runs) => (edge, runs, true),
        };
        strips.resize(strips.len().max(runs.len()), gap(leading));
        for (strip, run) in strips.iter_mut().zip(runs).filter(|(_, run)| !run.text.is_empty()) {
            strip.marks.push(Mark::Text {
                x: if is_right { edge - run.width } else { edge },
                y: leading * 0.75,
                run,
            });
        }
    }
    strips
}

/// Keeps strips on one page, if they fit on one.
pub fn together(mut strips: Vec<Strip>) -> Vec<Strip> {
    strips.iter_mut().rev().skip(1).for_each(|strip| strip.keeps = true);
    strips
}

pub fn height(strips: &[Strip]) -> f32 {
    strips.iter().map(|strip| strip.height).sum()
}

/// Puts strips on a page from `y` downwards, and returns where they end.
pub fn place(page: &mut Vec<Mark>, mut y: f32, strips: &[Strip]) -> f32 {
    for strip in strips {
        page.extend(strip.marks.iter().cloned().map(|mut mark| {
            let (Mark::Text { y: within, .. } | Mark::Area { y: within, .. }) = &mut mark;
            *within += y;
            mark
        }));
        y += strip.height;
    }
    y
}

pub fn paginate(strips: &[Strip], table_head: &[Strip], top: f32, bottom: f32) -> Vec<Vec<Mark>> {
    let mut pages = Vec::new();
    let mut page = Vec::new();
    let mut y = top;
    for block in strips.split_inclusive(|strip| !strip.keeps) {
        let fits_a_page = height(block) <= bottom - top - height(table_head);
        for part in block.chunks(if fits_a_page { block.len() } else { 1 }) {
            if y + height(part) > bottom {
                if part.iter().all(|strip| strip.marks.is_empty()) {
                    continue;
                }
                pages.push(std::mem::take(&mut page));
                let is_in_table = part.first().is_some_and(|strip| strip.is_in_table);
                y = place(&mut page, top, if is_in_table { table_head } else { &[] });
            }
            y = place(&mut page, y, part);
        }
    }
    pages.push(page);
    pages
}
