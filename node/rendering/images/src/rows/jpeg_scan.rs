//! One scan of a JPEG file (ITU-T T.81, sections F.2 and G.1.2). It adds some bits of some coefficients to each block.

use super::jpeg::{Block, Component};
use super::jpeg_bits::{Bits, Huffman};
use crate::jpeg::Segment;

/// What the segments before a scan have defined.
#[derive(Default)]
pub(super) struct Coding {
    pub is_progressive: bool,
    /// The tables for DC coefficients, and those for AC coefficients.
    pub tables: [[Huffman; 4]; 2],
    pub restart_interval: usize,
}

pub(super) struct Scan<'a> {
    parts: Vec<Part>,
    band: Band<'a>,
    restart_interval: usize,
    units_read: usize,
}

/// A component in a scan.
struct Part {
    component: usize,
    dc: Huffman,
    ac: Huffman,
    previous_dc: i16,
}

/// Reads the coefficients from `first` to `last`, whose lowest `shift` bits come in later scans.
struct Band<'a> {
    bits: Bits<'a>,
    first: usize,
    last: usize,
    shift: u8,
    refines: bool,
    /// The number of blocks that have no further new coefficient.
    ended_blocks: u32,
}

impl<'a> Scan<'a> {
    pub fn open(segment: &Segment<'a>, coding: &Coding, components: &[Component]) -> Option<Self> {
        let (selectors, band) = segment.data.get(1..)?.split_last_chunk::<3>()?;
        let [first, last, shifts] = if coding.is_progressive { *band } else { [0, 63, 0] };
        if last > 63 || selectors.len() > 2 * components.len() {
            return None;
        }
        let refines = shifts >> 4 != 0;
        let mut parts = Vec::new();
        for [id, tables] in selectors.as_chunks::<2>().0 {
            let component = components.iter().position(|component| component.id == *id)?;
            let dc = coding.tables[0].get(usize::from(tables >> 4))?.clone();
            let ac = coding.tables[1].get(usize::from(tables & 15))?.clone();
            let is_repeated = parts.iter().any(|part: &Part| part.component == component);
            if is_repeated || (first == 0 && !refines && dc.is_missing()) || (last > 0 && ac.is_missing()) {
                return None;
            }
            parts.push(Part { component, dc, ac, previous_dc: 0 });
        }
        let bits = Bits::new(segment.coded);
        let band = Band {
            bits,
            first: first.into(),
            last: last.into(),
            shift: shifts & 15,
            refines,
            ended_blocks: 0,
        };
        Some(Self { parts, band, restart_interval: coding.restart_interval, units_read: 0 })
    }

    /// Reads the next row of coding units. A block whose data is missing stays as it is, as in browsers.
    pub fn read_row(&mut self, components: &mut [Component], units: usize) {
        // Alone in a scan, a component has its blocks in plain order, and none beyond the edge.
        if let [Part { component, .. }] = self.parts[..] {
            let Component { blocks, visible_blocks, .. } = &mut components[component];
            for block in blocks.iter_mut().flat_map(|row| &mut row[..*visible_blocks]) {
                self.begin_unit();
                self.band.read(&mut self.parts[0], block);
            }
            return;
        }
        for unit in 0..units {
            self.begin_unit();
            for part in &mut self.parts {
                let Component { blocks, across, .. } = &mut components[part.component];
                for block in blocks.iter_mut().flat_map(|row| &mut row[unit * *across..][..*across]) {
                    self.band.read(part, block);
                }
            }
        }
    }

    fn begin_unit(&mut self) {
        if self.restart_interval > 0 && self.units_read == self.restart_interval {
            self.band.bits.restart();
            self.band.ended_blocks = 0;
            self.parts.iter_mut().for_each(|part| part.previous_dc = 0);
            self.units_read = 0;
        }
        self.units_read += 1;
    }
}

impl Band<'_> {
    fn read(&mut self, part: &mut Part, block: &mut Block) -> Option<()> {
        if self.first == 0 && self.refines {
            block[0] |= (self.bits.take(1)? as i16) << self.shift;
        } else if self.first == 0 {
            let length = self.bits.symbol(&part.dc)?;
            part.previous_dc = part.previous_dc.wrapping_add(self.bits.signed(length)?);
            block[0] = part.previous_dc << self.shift;
        }
        let mut at = self.first.max(1);
        while at <= self.last && self.ended_blocks == 0 {
            let symbol = self.bits.symbol(&part.ac)?;
            let zeros = symbol >> 4;
            let length = symbol & 15;
            if length == 0 && zeros < 15 {
                self.ended_blocks = (1 << zeros) + self.bits.take(zeros)?;
            } else {
                let value = self.bits.signed(length)?;
                at = self.skip(block, at, zeros.into())?;
                *block[..=self.last].get_mut(at)? = value << self.shift;
                at += 1;
            }
        }
        if self.ended_blocks > 0 {
            self.ended_blocks -= 1;
            self.skip(block, at, 64)?;
        }
        Some(())
    }

    /// Skips `zeros` zero coefficients, and returns the position of the next zero.
    /// Each other coefficient on the way gets one more bit.
    #[inline]
    fn skip(&mut self, block: &mut Block, mut at: usize, mut zeros: usize) -> Option<usize> {
        if !self.refines {
            return Some(at + zeros);
        }
        while at <= self.last {
            match block[at] {
                0 if zeros == 0 => break,
                0 => zeros -= 1,
                known => {
                    let step = known.signum() * self.bits.take(1)? as i16;
                    block[at] = known.wrapping_add(step << self.shift);
                }
            }
            at += 1;
        }
        Some(at)
    }
}
