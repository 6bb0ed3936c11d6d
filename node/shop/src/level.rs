//! Levels: what all nodes of a cluster have to be able to compute before any of them may ask for it.
//!
//! A *level* is a number that goes up by one with each release that computes or stores something new. A program supports
//! a stretch of them, [`LEVELS`]. The cluster's *active version* is the level in force: it is a record of the log's own,
//! the same on every node, and goes up by [`RaiseActiveVersion`](crate::cluster::RaiseActiveVersion) alone, one step at a
//! time, never down. Until then every node computes what the oldest one does, so that it can be put back.
//!
//! | level | what came with it |
//! | --- | --- |
//! | 7 | all that the first released program computes |
//! | 8 | a payment that a provider's own error stopped goes on under a new key, once it is known that nothing was charged; |
//! |   | captures, voids and refunds too (`payment.report_kept_error`); a command may change 5,000 keys, so that a product may have |
//! |   | 2,048 variants; SKUs may have any printable character; an index of orders whose refund has failed |
//! |   | (`payment.index_failed_refunds`); the stock of a variant that is gone can be counted; a mail tells the customer that an |
//! |   | order is canceled; units that have not shipped can be canceled by themselves (`order.cancel_units`); a cart remembers what |
//! |   | its items cost when they were put in (`CartPrices`); customers sign in (`user.sign_in`) and own their carts and orders; |
//! |   | staff have roles and sign in (`staff`); people sign in for apps (`grant.open`); the audit trail (`audit`), and envelopes |
//! |   | with the address of the request; an ACME authority issues the certificate for clients (`certificate`); |
//! |   | passkeys (`passkey.add`, `passkey.sign_in`); accounts at an outside provider (`user.link_account`, |
//! |   | `staff.link_account`); an index of guests' orders by mail address (`order.index_guest_orders`); |
//! |   | the guard's rules (`broker.set_guard_rules`) and the waiting room (`broker.set_waiting_room`); envelopes and |
//! |   | events with a `tracestate`; mails about findings (`notification.set_mailed_findings`); price rules, promotions, |
//! |   | tax and shipping (`pricing`); the second form of products, orders, customers and addresses (`extended`); |
//! |   | gift cards (`payment.issue_gift_card`), and refunds of a whole order (`payment.refund_order`) |
//!
//! A new cluster's log begins at [`FIRST_LEVEL`], and its first commands raise it. Nothing but these raises is in a log below
//! [`FOUNDED_AT`].

/// Where the log of a new cluster begins.
pub const FIRST_LEVEL: u32 = 1;

/// The least level at which a cluster ever was in use: that of the first released program.
pub const FOUNDED_AT: u32 = 7;

/// The levels that this program supports.
pub const LEVELS: Levels = Levels { least: 7, most: 8 };

/// A stretch of levels, both ends included.
#[derive(Debug, Clone, Copy, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
#[cfg_attr(feature = "http", derive(utoipa::ToSchema), schema(as = SupportedLevels))]
pub struct Levels {
    /// The lowest active version that the program can run with.
    #[cfg_attr(feature = "http", schema(example = 7))]
    pub least: u32,
    /// The highest.
    #[cfg_attr(feature = "http", schema(example = 8))]
    pub most: u32,
}

impl Levels {
    /// Whether a program can run with this active version. Any program can apply the raises with which a log begins.
    pub const fn has(self, level: u32) -> bool {
        level < FOUNDED_AT || self.least <= level && level <= self.most
    }
}

/// The level that a command was declared with: see [`crate::commands`].
#[doc(hidden)]
pub const fn declared(since: &[u32]) -> u32 {
    match since {
        [level] => *level,
        _ => FIRST_LEVEL,
    }
}

#[cfg(test)]
mod tests {
    use super::{FIRST_LEVEL, Levels, declared};

    #[test]
    fn both_ends_belong_to_a_stretch() {
        let check = |level, expect| assert_eq!(Levels { least: 8, most: 9 }.has(level), expect, "{level}");
        check(FIRST_LEVEL, true);
        check(7, false);
        check(8, true);
        check(9, true);
        check(10, false);
    }

    #[test]
    fn a_command_without_a_level_is_of_the_first() {
        assert_eq!((declared(&[]), declared(&[8])), (FIRST_LEVEL, 8));
    }
}
