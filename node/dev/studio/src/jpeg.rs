//! Writes baseline JPEG files (ITU-T T.81) with 4:2:0 chroma.
//!
//! The images of one photo share their backdrop. Unlike the `image` crate's encoder, this one can transform those tiles
//! once and use them in every file.

use std::array::from_fn;
use std::f32::consts::{FRAC_1_SQRT_2, PI};
use std::sync::LazyLock;

/// The width and height of a tile, which T.81 calls an MCU.
pub const TILE: usize = 16;

/// The red, green and blue of a tile's pixels, in linear light.
pub type Pixels = [[f32; TILE * TILE]; 3];

/// The number of AC codes with each length, and the symbols of the short ones, from Table K.5. All components use them.
const AC_COUNTS: [u8; 16] = [0, 2, 1, 3, 3, 2, 4, 3, 5, 5, 4, 4, 0, 0, 1, 125];
const AC_COMMON: &[u8] =
    b"\x01\x02\x03\x00\x04\x11\x05\x12\x21\x31\x41\x06\x13\x51\x61\x07\x22\x71\x14\x32\x81\x91\xa1\
    \x08\x23\x42\xb1\xc1\x15\x52\xd1\xf0\x24\x33\x62\x72\x82";
/// The number of DC codes with each length, from Table K.3.
const DC_COUNTS: [u8; 16] = [0, 1, 5, 1, 1, 1, 1, 1, 1, 0, 0, 0, 0, 0, 0, 0];

struct Tables {
    cosines: [[f32; 8]; 8],
    /// The coefficients in the order of the file, each as `row * 8 + column`.
    zigzag: [usize; 64],
    /// The reciprocal of each coefficient's quantization step.
    scale: [f32; 64],
    ac_symbols: Vec<u8>,
    /// The code and its length for each symbol.
    ac: [(u32, u32); 256],
    dc: [(u32, u32); 256],
}

/// The steps are small for low frequencies, where coarse ones would show as bands in the backdrop.
fn step(at: usize) -> u8 {
    (2 + (at / 8 + at % 8) * 3 / 2) as u8
}

static TABLES: LazyLock<Tables> = LazyLock::new(|| {
    let cosine = |x: usize, u: usize| match u {
        0 => FRAC_1_SQRT_2 / 2.,
        _ => ((2 * x + 1) as f32 * u as f32 * PI / 16.).cos() / 2.,
    };
    let mut zigzag: [usize; 64] = from_fn(|at| at);
    zigzag.sort_by_key(|at| (at / 8 + at % 8, if (at / 8 + at % 8) % 2 == 0 { at % 8 } else { at / 8 }));
    let rare = (0..=255).filter(|symbol| (1..=10).contains(&(symbol & 15)) && !AC_COMMON.contains(symbol));
    let ac_symbols: Vec<u8> = AC_COMMON.iter().copied().chain(rare).collect();
    Tables {
        cosines: from_fn(|x| from_fn(|u| cosine(x, u))),
        zigzag,
        scale: from_fn(|at| 1. / f32::from(step(at))),
        ac: codes(AC_COUNTS, ac_symbols.iter().copied()),
        dc: codes(DC_COUNTS, 0..12),
        ac_symbols,
    }
});

/// Assigns the Huffman codes, as in Annex C.
fn codes(counts: [u8; 16], mut symbols: impl Iterator<Item = u8>) -> [(u32, u32); 256] {
    let (mut codes, mut code) = ([(0, 0); 256], 0);
    for (length, count) in (1..).zip(counts) {
        for symbol in symbols.by_ref().take(count.into()) {
            codes[usize::from(symbol)] = (code, length);
            code += 1;
        }
        code <<= 1;
    }
    codes
}

/// The quantized coefficients of 8 by 8 samples, in the order of the file.
pub struct Block {
    values: [i16; 64],
    /// A bit for each value that is not 0.
    used: u64,
}

/// Returns a tile's four blocks of luma and two of chroma.
pub fn transform(pixels: &Pixels) -> [Block; 6] {
    let mut encoded = *pixels;
    for light in encoded.as_flattened_mut() {
        *light = light.clamp(0., 1.).sqrt() * 255.;
    }
    let [r, g, b] = &encoded;
    let luma: [f32; TILE * TILE] = from_fn(|at| 0.299 * r[at] + 0.587 * g[at] + 0.114 * b[at]);
    let quarter = |first: usize| block(from_fn(|y| from_fn(|x| luma[first + y * TILE + x] - 128.)));
    let chroma = |plane: &[f32; TILE * TILE], scale: f32| {
        let pair = |at: usize| plane[at] - luma[at] + plane[at + 1] - luma[at + 1];
        block(from_fn(|y| {
            from_fn(|x| (pair(2 * (y * TILE + x)) + pair(2 * (y * TILE + x) + TILE)) * scale / 4.)
        }))
    };
    [quarter(0), quarter(8), quarter(8 * TILE), quarter(8 * TILE + 8), chroma(b, 0.564), chroma(r, 0.713)]
}

fn block(samples: [[f32; 8]; 8]) -> Block {
    let tables = &*TABLES;
    // Transforms the columns and transposes them. Doing that twice is the DCT.
    let pass = |rows: &[[f32; 8]; 8]| {
        let mut sums = [[0.; 8]; 8];
        for (row, cosines) in rows.iter().zip(&tables.cosines) {
            for (sum, sample) in sums.iter_mut().zip(row) {
                *sum = from_fn(|u| sum[u] + sample * cosines[u]);
            }
        }
        sums
    };
    let frequencies = pass(&pass(&samples));
    // Adding 1.5 × 2²³ rounds, and leaves the integer in the low bits.
    let quantized: [i16; 64] =
        from_fn(|at| (frequencies[at / 8][at % 8] * tables.scale[at] + 12_582_912.).to_bits() as i16);
    let values = tables.zigzag.map(|at| quantized[at]);
    Block { values, used: values.iter().rev().fold(0, |used, value| used << 1 | u64::from(*value != 0)) }
}

/// A file that is being written.
pub struct Writer {
    bytes: Vec<u8>,
    /// The bits that do not fill a byte yet, and their number.
    pending: (u64, u32),
    /// The last DC value of each component.
    levels: [i16; 3],
}

impl Writer {
    /// Starts a file. The width and the height are multiples of [`TILE`].
    pub fn new(pixels: [usize; 2]) -> Self {
        let [width, height] = pixels.map(|pixels| (pixels as u16).to_be_bytes());
        let mut bytes = vec![0xff, 0xd8];
        let mut segment = |marker: u8, parts: &[&[u8]]| {
            let content = parts.concat();
            bytes.extend(
                [0xff, marker].into_iter().chain((content.len() as u16 + 2).to_be_bytes()).chain(content),
            );
        };
        segment(0xe0, &[b"JFIF\0\x01\x01\0\0\x01\0\x01\0\0"]);
        segment(0xdb, &[&[0], &TABLES.zigzag.map(step)]);
        segment(0xc0, &[&[8], &height, &width, &[3, 1, 0x22, 0, 2, 0x11, 0, 3, 0x11, 0]]);
        segment(0xc4, &[&[0], &DC_COUNTS, &from_fn::<u8, 12, _>(|size| size as u8)]);
        segment(0xc4, &[&[0x10], &AC_COUNTS, &TABLES.ac_symbols]);
        segment(0xda, &[&[3, 1, 0, 2, 0, 3, 0, 0, 63, 0]]);
        Self { bytes, pending: (0, 0), levels: [0; 3] }
    }

    /// Adds the next tile. Tiles go row by row.
    pub fn tile(&mut self, blocks: &[Block; 6]) {
        let Tables { ac, dc, .. } = &*TABLES;
        for (block, component) in blocks.iter().zip([0, 0, 0, 0, 1, 2]) {
            self.value(dc, 0, block.values[0] - self.levels[component]);
            self.levels[component] = block.values[0];
            let (mut rest, mut last) = (block.used & !1, 0);
            while rest != 0 {
                let at = rest.trailing_zeros() as usize;
                let zeros = at - last - 1;
                (0..zeros / 16).for_each(|_| self.bits(ac[0xf0]));
                self.value(ac, zeros % 16, block.values[at]);
                (rest, last) = (rest & (rest - 1), at);
            }
            if last < 63 {
                self.bits(ac[0]);
            }
        }
    }

    pub fn finish(mut self) -> Vec<u8> {
        self.bits((0x7f, 7));
        self.bytes.extend([0xff, 0xd9]);
        self.bytes
    }

    fn value(&mut self, codes: &[(u32, u32); 256], zeros: usize, value: i16) {
        let size = 16 - value.unsigned_abs().leading_zeros();
        let (code, length) = codes[zeros << 4 | size as usize];
        let digits = (value - i16::from(value < 0)) as u32 & ((1 << size) - 1);
        self.bits((code << size | digits, length + size));
    }

    fn bits(&mut self, (bits, length): (u32, u32)) {
        self.pending = (self.pending.0 << length | u64::from(bits), self.pending.1 + length);
        while self.pending.1 >= 8 {
            self.pending.1 -= 8;
            let byte = (self.pending.0 >> self.pending.1) as u8;
            self.bytes.push(byte);
            if byte == 0xff {
                self.bytes.push(0);
            }
        }
    }
}
