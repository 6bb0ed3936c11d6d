//! The link to one file of one order line. It opens nothing else, and ends with the order's own link.

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use shop::catalog::{PrivateFile, Slug};
use shop::ids::OrderId;

use crate::GuestTokens;

/// What the path of each link begins with.
pub const DOWNLOADS: &str = "/store/v1/downloads/";

/// The token in a link, before it is verified.
pub struct DownloadToken {
    pub order: OrderId,
    pub line: u16,
    tag: Vec<u8>,
}

impl DownloadToken {
    pub fn parse(token: &str) -> Option<Self> {
        let bytes = URL_SAFE_NO_PAD.decode(token).ok()?;
        let (order, rest) = bytes.split_first_chunk()?;
        let (line, tag) = rest.split_first_chunk()?;
        Some(Self { order: OrderId(*order), line: u16::from_be_bytes(*line), tag: tag.to_vec() })
    }

    /// Returns the key under which the link's requests are counted.
    pub fn rate_key(&self) -> [u8; 16] {
        self.tag.first_chunk().copied().unwrap_or_default()
    }
}

impl GuestTokens {
    /// The last segment only gives `curl -O` a name. It is not signed, so a link outlasts the replacement of its file.
    pub fn download_path(
        &self,
        order: OrderId,
        generation: u32,
        line: u16,
        (key, file): &(Slug, PrivateFile),
    ) -> String {
        let tag = self.orders.sign(&signed(order, generation, line, key));
        let token = URL_SAFE_NO_PAD.encode([&order.0[..], &line.to_be_bytes()[..], &tag[..]].concat());
        let name = file.name.replace(|sign: char| !sign.is_ascii_alphanumeric() && !".-".contains(sign), "_");
        format!("{DOWNLOADS}{token}/{name}")
    }

    /// In constant time.
    pub fn opens_download(&self, token: &DownloadToken, generation: u32, key: &Slug) -> bool {
        self.orders.verify(&signed(token.order, generation, token.line, key), &token.tag)
    }
}

/// It is longer than what an order's token signs, so neither can stand for the other.
fn signed(order: OrderId, generation: u32, line: u16, key: &Slug) -> Vec<u8> {
    [&order.0[..], &generation.to_be_bytes()[..], &line.to_be_bytes()[..], key.as_str().as_bytes()].concat()
}
