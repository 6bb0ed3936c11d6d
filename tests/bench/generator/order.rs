//! Places orders. Each has a given number of lines with different SKUs, which are all equally likely.

use std::collections::hash_map::RandomState;
use std::hash::{BuildHasher, Hasher};
use std::io::Write;

use anyhow::{Result, ensure};
use clap::ValueEnum;

use crate::Shop;
use crate::closed_loop::{Client, Work};
use crate::http::Connection;
use crate::words::{mixed, word};

const MANUAL: &str = r#"{"currency":"EUR","payment":{"provider":"manual"},"lines":["#;
const BY_CARD: &str = r#"{"currency":"EUR","payment":{"provider":"sandbox","method":"card_ok"},"lines":["#;
const ADDRESS: &str = r#""shipping_address":{"name":"Ada","line1":"1 Main St","city":"Berlin","postal_code":"10115","country":"DE"}}"#;

/// What becomes of an order.
#[derive(Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum Kind {
    /// It waits for a payment outside the shop.
    Manual,
    /// The sandbox charges it. Each has another email address, so that a mail server can count them.
    Card,
}

pub struct Orders {
    to: Vec<String>,
    authorization: String,
    skus: u32,
    lines: usize,
    kind: Kind,
    varied: bool,
}

impl Orders {
    pub fn new(shop: &Shop, lines: usize, kind: Kind) -> Result<Orders> {
        ensure!((1..=20).contains(&lines) && shop.skus as usize >= lines, "1 to 20 lines, and as many SKUs");
        Ok(Orders {
            to: shop.to.clone(),
            authorization: shop.authorization(),
            skus: shop.skus,
            lines,
            kind,
            varied: shop.varied,
        })
    }
}

impl Work for Orders {
    type Client = Buyer;

    fn servers(&self) -> usize {
        self.to.len()
    }

    async fn connect(&self, client: usize, server: usize) -> Result<Buyer> {
        let address = &self.to[server];
        Ok(Buyer {
            connection: Connection::open(address).await?,
            head: format!(
                "POST /store/v1/orders HTTP/1.1\r\nhost: {address}\r\n{}content-type: application/json\r\n\
                 idempotency-key: ",
                self.authorization
            ),
            // No key is used twice, even by other clients or processes.
            key: format!("bench-{:016x}-{client}", random()),
            seed: random(),
            skus: self.skus,
            lines: self.lines,
            kind: self.kind,
            varied: self.varied,
            body: Vec::new(),
            request: Vec::new(),
        })
    }
}

pub struct Buyer {
    connection: Connection,
    /// The request's head up to the idempotency key.
    head: String,
    key: String,
    seed: u64,
    skus: u32,
    lines: usize,
    kind: Kind,
    varied: bool,
    body: Vec<u8>,
    request: Vec<u8>,
}

impl Client for Buyer {
    async fn operate(&mut self, turn: u64) -> Result<()> {
        self.body.clear();
        let start = if self.kind == Kind::Card { BY_CARD } else { MANUAL };
        self.body.extend_from_slice(start.as_bytes());
        for (place, sku) in skus_of(self.seed, turn, self.lines, self.skus).into_iter().enumerate() {
            let comma = if place == 0 { "" } else { "," };
            write!(self.body, r#"{comma}{{"sku":"BENCH-{sku}","quantity":1}}"#)?;
        }
        match self.kind {
            Kind::Card => write!(self.body, r#"],"email":"{}-{turn}@example.com",{ADDRESS}"#, self.key)?,
            _ if self.varied => {
                write_buyer(&mut self.body, self.seed ^ turn.wrapping_mul(0x2545_f491_4f6c_dd1d))?
            }
            _ => write!(self.body, r#"],"email":"ada@example.com",{ADDRESS}"#)?,
        }
        self.request.clear();
        let head = &self.head;
        let key = &self.key;
        let length = self.body.len();
        write!(self.request, "{head}{key}-{turn}\r\ncontent-length: {length}\r\n\r\n")?;
        self.request.extend_from_slice(&self.body);
        self.connection.exchange(&self.request).await?.expect(201)
    }
}

/// Writes the rest of an order, for a buyer in Germany or, one time in ten, in Austria.
fn write_buyer(body: &mut Vec<u8>, mut state: u64) -> std::io::Result<()> {
    let [first, last, street, city] = [2_000, 100_000, 5_000, 3_000].map(|count| word(&mut state, count));
    let house = mixed(&mut state) % 200;
    let place = mixed(&mut state) % 5_000;
    let (country, postal_code) = if place < 500 { ("AT", 1_000 + place) } else { ("DE", 30_000 + place) };
    write!(
        body,
        r#"],"email":"{first}.{last}{house}@example.com","shipping_address":{{"name":"{first} {last}","#
    )?;
    write!(
        body,
        r#""line1":"{street} {house}","city":"{city}","postal_code":"{postal_code}","country":"{country}"}}}}"#
    )
}

/// Returns the SKUs of an order. They are the same for the same turn, so that an order can be repeated
/// unchanged.
fn skus_of(seed: u64, turn: u64, lines: usize, skus: u32) -> Vec<u32> {
    let mut state = seed.wrapping_add(turn.wrapping_mul(0x9e37_79b9_7f4a_7c15));
    let mut chosen = Vec::with_capacity(lines);
    while chosen.len() < lines {
        let sku = (mixed(&mut state) % u64::from(skus)) as u32;
        if !chosen.contains(&sku) {
            chosen.push(sku);
        }
    }
    chosen
}

/// Returns a different number each time.
pub fn random() -> u64 {
    RandomState::new().build_hasher().finish()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lines_are_of_different_skus_and_repeatable() {
        for turn in 0..1_000 {
            let mut skus = skus_of(7, turn, 3, 5);
            assert_eq!(skus, skus_of(7, turn, 3, 5));
            skus.sort_unstable();
            skus.dedup();
            assert_eq!(skus.len(), 3);
        }
        assert_eq!(skus_of(1, 2, 1, 1), [0]);
    }
}
