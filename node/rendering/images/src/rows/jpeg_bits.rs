//! The bits and Huffman codes of a JPEG scan (ITU-T T.81, annex C and section F.2.2).

/// The number of leading bits that select the code at which a search starts.
const INDEX_BITS: u32 = 10;

#[derive(Clone, Default)]
pub(super) struct Huffman {
    codes: Vec<Code>,
    index: Vec<usize>,
}

#[derive(Clone)]
struct Code {
    /// The first value of 16 bits that starts with a later code.
    end: u32,
    length: u8,
    symbol: u8,
}

impl Huffman {
    /// Returns the table at the start of `data`, and the bytes after it.
    pub fn read(data: &[u8]) -> Option<(Self, &[u8])> {
        let (counts, mut rest) = data.split_first_chunk::<16>()?;
        let mut codes = Vec::new();
        let mut end = 0;
        for (length, count) in (1..).zip(counts) {
            for &symbol in rest.split_off(..usize::from(*count))? {
                end += 1 << (16 - length);
                codes.push(Code { end, length, symbol });
            }
        }
        let first_code = |bits: u32| codes.partition_point(|code| code.end <= bits << (16 - INDEX_BITS));
        let index = (0..1 << INDEX_BITS).map(first_code).collect();
        Some((Self { codes, index }, rest))
    }

    pub fn is_missing(&self) -> bool {
        self.codes.is_empty()
    }
}

/// Each read gives `None` if the scan is cut off or damaged there.
pub(super) struct Bits<'a> {
    rest: &'a [u8],
    /// Its highest `count` bits come next.
    buffer: u64,
    count: u8,
}

impl<'a> Bits<'a> {
    pub fn new(rest: &'a [u8]) -> Self {
        Self { rest, buffer: 0, count: 0 }
    }

    /// Continues after the next restart marker.
    pub fn restart(&mut self) {
        let marker = self.rest.windows(2).position(|pair| matches!(pair, [0xff, 0xd0..=0xd7]));
        *self = Self::new(marker.map_or(&[], |at| &self.rest[at + 2..]));
    }

    /// Reads up to 16 bits.
    #[inline]
    pub fn take(&mut self, length: u8) -> Option<u32> {
        let value = self.peek() >> 16_u8.checked_sub(length)?;
        self.count = self.count.checked_sub(length)?;
        self.buffer <<= length;
        Some(value)
    }

    /// Reads a number that is negative if its first bit is zero.
    #[inline]
    pub fn signed(&mut self, length: u8) -> Option<i16> {
        let value = self.take(length)? as i32;
        let range = 1 << length;
        Some(if value < range / 2 { value - range + 1 } else { value } as i16)
    }

    #[inline]
    pub fn symbol(&mut self, table: &Huffman) -> Option<u8> {
        let next = self.peek();
        let first = *table.index.get((next >> (16 - INDEX_BITS)) as usize)?;
        let code = table.codes[first..].iter().find(|code| next < code.end)?;
        self.take(code.length).map(|_| code.symbol)
    }

    /// Returns the next 16 bits, with zeros from a marker on.
    #[inline]
    fn peek(&mut self) -> u32 {
        while self.count < 16 {
            let ([byte @ 0xff, 0, rest @ ..] | [byte @ 0..=0xfe, rest @ ..]) = self.rest else { break };
            self.buffer |= u64::from(*byte) << (56 - self.count);
            self.count += 8;
            self.rest = rest;
        }
        (self.buffer >> 48) as u32
    }
}
