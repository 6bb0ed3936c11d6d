//! Generates the single-use codes of promotions.

use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use shop::catalog::Slug;
use shop::detail;
use shop::pricing::AddCodes;
use shop::pricing::promotion::codes::MAX_CODES_PER_COMMAND;
use shop::rejection::Rejection;
use utoipa::ToSchema;

use crate::Checks;
use crate::payment::gift_card::letters;

const MAX_PREFIX_CHARS: usize = 20;

/// The body of `POST /admin/v1/promotions/{name}/codes`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct CodesInput {
    /// The number of codes, from 1 to 2,000.
    pub count: u32,
    /// Up to 20 letters and digits with which each code begins.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(example = "SPRING")]
    pub prefix: Option<String>,
}

/// The codes that a request has generated.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct GeneratedCodes {
    #[schema(example = json!(["SPRING-7KQ2M-9XD4T"]))]
    pub codes: Vec<String>,
}

impl CodesInput {
    /// Returns what each code begins with.
    pub fn start(&self) -> Result<String, Rejection> {
        let mut checks = Checks::new();
        if !(1..=MAX_CODES_PER_COMMAND).contains(&(self.count as usize)) {
            checks.fail(
                "/count",
                detail!("generate 1 to {most} codes at a time", most = MAX_CODES_PER_COMMAND),
            );
        }
        let prefix = self.prefix.as_deref().unwrap_or_default().trim().trim_end_matches('-');
        if prefix.len() > MAX_PREFIX_CHARS || !prefix.bytes().all(|byte| byte.is_ascii_alphanumeric()) {
            checks.fail(
                "/prefix",
                detail!("use up to {most} letters from A to Z and digits", most = MAX_PREFIX_CHARS),
            );
        }
        checks.finish()?;
        Ok(if prefix.is_empty() { String::new() } else { format!("{}-", prefix.to_ascii_uppercase()) })
    }

    /// Derives the codes from a secret. Each has 50 bits, and none tells anything about another.
    pub fn command(&self, name: Slug, secret: &[u8; 32]) -> Result<AddCodes, Rejection> {
        let start = self.start()?;
        let code = |number: u32| {
            let hash = Sha256::digest([&secret[..], &number.to_be_bytes()[..]].concat());
            format!("{start}{}-{}", letters(&hash[..5]), letters(&hash[5..10]))
        };
        Ok(AddCodes { name, codes: (0..self.count).map(code).collect() })
    }
}
