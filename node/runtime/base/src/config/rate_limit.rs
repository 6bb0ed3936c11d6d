//! `[rate_limit]`: how many requests a caller may send, by class of route.
//!
//! A limit holds for the whole cluster: nodes exchange the numbers of admitted requests twice a second. Until then,
//! each node knows only its own requests. A caller who uses `n` nodes at once therefore gets at most `n` bursts, and
//! the excess is deducted later.

use serde::{Deserialize, Serialize};

use super::problems::Problems;

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct RateLimit {
    pub enabled: bool,
    /// Reads of the catalogue, and of the caller's own data.
    pub read: RateLimitClass,
    /// Writes that move no money, such as carts and accounts.
    pub write: RateLimitClass,
    /// Orders and payments.
    pub order: RateLimitClass,
    /// Token requests. The limit also slows down password guessing.
    pub auth: RateLimitClass,
    /// Requests of staff and partners.
    pub admin: RateLimitClass,
    /// Webhooks of payment providers.
    pub hook: RateLimitClass,
    /// All requests of one service client. Unlimited by default: overload answers 503.
    pub client: RateLimitClass,
    /// The requests of one service client in one class of routes, as additional limits. Unlimited by default.
    pub client_read: RateLimitClass,
    pub client_write: RateLimitClass,
    pub client_order: RateLimitClass,
    pub client_admin: RateLimitClass,
    /// Calculations at Stripe Tax for the quotes of all callers together. It ignores `enabled`.
    pub tax_quote: RateLimitClass,
    /// Quotes of all callers together that ask extensions for advice. It ignores `enabled`.
    pub advice_quote: RateLimitClass,
}

/// The limit of one class. `per_minute = 0` means no limit.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct RateLimitClass {
    pub per_minute: u32,
    /// The number of requests that may arrive at once.
    pub burst: u32,
}

impl RateLimitClass {
    const fn new(per_minute: u32, burst: u32) -> RateLimitClass {
        RateLimitClass { per_minute, burst }
    }
}

impl Default for RateLimitClass {
    fn default() -> RateLimitClass {
        RateLimitClass::new(0, 1)
    }
}

impl Default for RateLimit {
    fn default() -> RateLimit {
        RateLimit {
            enabled: true,
            read: RateLimitClass::new(1200, 200),
            write: RateLimitClass::new(240, 60),
            order: RateLimitClass::new(30, 10),
            auth: RateLimitClass::new(30, 10),
            admin: RateLimitClass::new(6000, 600),
            hook: RateLimitClass::new(6000, 600),
            client: RateLimitClass::default(),
            client_read: RateLimitClass::default(),
            client_write: RateLimitClass::default(),
            client_order: RateLimitClass::default(),
            client_admin: RateLimitClass::default(),
            tax_quote: RateLimitClass::new(3, 200),
            advice_quote: RateLimitClass::new(1_200, 1_200),
        }
    }
}

impl RateLimit {
    pub(super) fn check(&self, problems: &mut Problems<'_>) {
        let classes = [
            ("read", self.read),
            ("write", self.write),
            ("order", self.order),
            ("auth", self.auth),
            ("admin", self.admin),
            ("hook", self.hook),
            ("client", self.client),
            ("client_read", self.client_read),
            ("client_write", self.client_write),
            ("client_order", self.client_order),
            ("client_admin", self.client_admin),
            ("tax_quote", self.tax_quote),
            ("advice_quote", self.advice_quote),
        ];
        for (name, class) in classes {
            problems.range(&format!("rate_limit.{name}.per_minute"), class.per_minute, 0..=6_000_000);
            problems.range(&format!("rate_limit.{name}.burst"), class.burst, 1..=100_000);
        }
    }
}
