//! Active versions: what all nodes of a cluster must be able to compute before any of them may use it.
//!
//! The version increases by one with each release that computes or stores something new, and a release supports a range
//! of them, [`VERSIONS`]. The cluster's *active version* is stored in the log, so it is the same on every node. Only
//! [`RaiseActiveVersion`](crate::cluster::RaiseActiveVersion) changes it, by one step up. Until then every node computes
//! what the oldest one does, so that it can be downgraded. The changelog lists what each version enables.
//!
//! A new cluster's log starts at [`FIRST_VERSION`], and its first commands raise it. Below [`FOUNDED_AT`], a log contains
//! nothing else.

/// Where the log of a new cluster begins.
pub const FIRST_VERSION: u32 = 1;

/// The lowest version at which a cluster ever was in use: that of the first release.
pub const FOUNDED_AT: u32 = 7;

/// The lowest version at which a node serves anyone. Older data is replayed and raised first.
pub const SERVED_FROM: u32 = 11;

/// The versions that this release supports.
pub const VERSIONS: VersionRange = VersionRange { least: 7, most: 12 };

// What each version enables, apart from commands and fields: those name their version where they are declared.

/// The shop keeps an audit trail.
pub const AUDITED_SINCE: u32 = 8;
/// Units can be canceled without the whole order.
pub const CANCEL_UNITS_SINCE: u32 = 8;
/// A cart stores the prices of its items.
pub const CART_PRICES_SINCE: u32 = 8;
/// Carts may belong to customers.
pub const CUSTOMER_CARTS_SINCE: u32 = 8;
/// Records may have their [second form](crate::extended).
pub const EXTENDED_SINCE: u32 = 8;
/// Failed refunds have an index.
pub const FAILED_REFUNDS_SINCE: u32 = 8;
/// Guests' orders have an index by email address.
pub const GUEST_ORDERS_SINCE: u32 = 8;
/// A command may change more keys than [`crate::apply::MAX_KEYS_PER_COMMAND`].
pub const MORE_KEYS_SINCE: u32 = 8;
/// Staff can still change stock whose variant is gone. The units may still lie there, and a new product with their SKU
/// gets them.
pub const ORPHANED_STOCK_SINCE: u32 = 8;
/// A capture without an amount takes what is due, instead of all that was authorized.
pub const PARTIAL_CAPTURE_SINCE: u32 = 8;
/// Customers can sign in.
pub const SIGN_IN_SINCE: u32 = 8;

/// The shop observes the card processor's minimum and maximum amounts.
pub const CARD_LIMITS_SINCE: u32 = 9;
/// Changes of gift cards are recorded.
pub const GIFT_CARD_HISTORY_SINCE: u32 = 9;
/// Apply enforces a role's limit on gift cards. Below it, the node that takes the request does.
pub const GIFT_CARD_LIMIT_SINCE: u32 = 9;
/// The payment method [`crate::payment::HOSTED_METHOD`] stands for the provider's hosted page.
pub const HOSTED_PAGE_SINCE: u32 = 9;
/// The shop issues invoices and credit notes.
pub const INVOICES_SINCE: u32 = 9;
/// Refunds of manual payments wait until staff mark them as sent. Below it they succeed at once.
pub const MANUAL_REFUNDS_SINCE: u32 = 9;
/// The settings can say who may pay later, and until when.
pub const PAY_LATER_SINCE: u32 = 9;
/// An email address counts for promotions only if somebody answers for it.
pub const PROVEN_EMAIL_SINCE: u32 = 9;
/// Refunds record their purpose, and canceled units are refunded whatever staff have refunded for other reasons.
pub const REFUND_PURPOSE_SINCE: u32 = 9;
/// A state may have segments, which no earlier release can open.
pub const SEGMENTS_SINCE: u32 = 9;
/// The shop has a storefront.
pub const STOREFRONT_SINCE: u32 = 9;
/// Postal codes match by their country's structure, territories are known, and an address must have the parts that its
/// price depends on.
pub const STRUCTURED_ADDRESSES_SINCE: u32 = 9;
/// New orders are recorded at the tax provider. The merchant may have recorded earlier ones by other means.
pub const TAX_TRANSACTIONS_SINCE: u32 = 9;
/// An unverified email address reveals no account, and reserves none.
pub const UNVERIFIED_ACCOUNTS_SINCE: u32 = 9;

/// A role's limit on gift cards covers those of an order that a member marks as paid, or sends to another address.
pub const BOUGHT_CARDS_LIMIT_SINCE: u32 = 10;
/// A refund that the provider has accepted is looked up as rarely as a payment that is clearing.
pub const CLEARING_REFUNDS_SINCE: u32 = 10;
/// A change of the storefront's settings also changes its [design](crate::design).
pub const DESIGN_SINCE: u32 = 10;
/// An email address is the same with its domain in Unicode and in ASCII.
pub const EMAIL_SPELLINGS_SINCE: u32 = 10;
/// Rejections and the errors of jobs keep the key and the arguments of their [detail](crate::Detail).
pub const ERROR_ARGUMENTS_SINCE: u32 = 10;
/// A refund of an exchange goes back to the first order's payments.
pub const EXCHANGE_REFUNDS_SINCE: u32 = 10;
/// An order whose delayed payment fails keeps its stock for another payment.
pub const FAILED_DEBIT_SINCE: u32 = 10;
/// An import changes stock only with `stock:write`, or with a key or a client from before this version.
pub const IMPORT_STOCK_SCOPE_SINCE: u32 = 10;
/// Documents state their means of payment, local tax and deductions, and a replacement keeps the date of supply.
pub const INVOICE_DETAILS_SINCE: u32 = 10;
/// Another variant of the same product keeps its discount in an exchange and in an edit.
pub const KEPT_PRICES_SINCE: u32 = 10;
/// A provider's object leaves the list of unmatched ones when an order takes it, and a resolved one stays off it.
pub const LATE_MATCH_SINCE: u32 = 10;
/// Orders keep a [ledger](crate::ledger), and a lost dispute lowers the sale.
pub const LEDGER_SINCE: u32 = 10;
/// A cart and an order can have 500 lines instead of 100.
pub const MORE_LINES_SINCE: u32 = 10;
/// A correction of an order's email address ends the order's link.
pub const NEW_LINKS_SINCE: u32 = 10;
/// Nodes understand a status request that names the version of its answer.
pub const NUMBERED_STATUS_SINCE: u32 = 10;
/// An order records the refunds that were made at the provider, or by a shop that was lost.
pub const OUTSIDE_REFUNDS_SINCE: u32 = 10;
/// A customer can have a phone number instead of an email address.
pub const PHONE_CUSTOMERS_SINCE: u32 = 10;
/// A manual payment has the day on which it arrived, a due date and reminders.
pub const RECEIVABLES_SINCE: u32 = 10;
/// Goods that were refunded before they shipped can only be canceled.
pub const REFUNDED_GOODS_SINCE: u32 = 10;
/// A refund records which failed refunds it repeats, and staff can repeat one by transfer.
pub const REPEATED_REFUNDS_SINCE: u32 = 10;
/// Each returned unit goes back to the location that shipped it.
pub const RESTOCK_AT_SOURCE_SINCE: u32 = 10;
/// A correction of an address cannot change how or where the order is taxed.
pub const SAME_TAX_SINCE: u32 = 10;
/// An order records which lines are services, and the evidence of where their buyer lives.
pub const SERVICE_LINES_SINCE: u32 = 10;
/// A variant whose SKU changes keeps its id, the claims of its orders, its earlier prices and its promotions.
pub const SKU_CHANGES_SINCE: u32 = 10;
/// The shop records Stripe's refusals, and whether its webhooks arrive.
pub const STRIPE_HEALTH_SINCE: u32 = 10;
/// Stripe's test mode and the returns of test orders are test money, which no order mixes with real money.
pub const TEST_MONEY_SINCE: u32 = 10;
/// The limits on withdrawals' emails cover every address that is neither proven nor that of a paid order.
pub const TRUSTED_ADDRESSES_SINCE: u32 = 10;
/// A promotion's category means its whole collection: also picked products, conditions and subcategories.
pub const WHOLE_COLLECTIONS_SINCE: u32 = 10;
/// Whichever step takes back the last unit of a withdrawn order also refunds its delivery.
pub const WITHDRAWN_DELIVERY_SINCE: u32 = 10;

/// A net buyer's documents show their discounts, and an order gets the company of its customer's account.
pub const BILL_SINCE: u32 = 11;
/// An edited text of the storefront keeps its translations.
pub const EDITED_TEXTS_SINCE: u32 = 11;
/// An erasure finds a customer's cart whose only input is the recipient of a gift card.
pub const LISTED_GIFT_CARTS_SINCE: u32 = 11;
/// Staff can reverse a manual payment, and say what a refund at the provider was for. Such a refund takes the place of a
/// refused one of its amount, and gives its origin to any whose place it takes. If it fails, items of its value repeat it.
/// Goodwill does not repeat a failed refund for items.
pub const PAYMENT_CORRECTIONS_SINCE: u32 = 11;
/// An envelope can have a precondition.
pub const PRECONDITIONS_SINCE: u32 = 11;
/// Buyers of pre-orders hear of a new date, and of the release of their files.
pub const PRE_ORDER_EMAILS_SINCE: u32 = 11;
/// Swapped items are invoiced at once, and so are downloads and gift cards that wait for a manual payment.
pub const PROMPT_INVOICES_SINCE: u32 = 11;
/// A capture that a connected provider has provably not executed is sent again without a further pause.
pub const PROMPT_RECAPTURE_SINCE: u32 = 11;
/// Labels and payments keep what their providers report, and a label follows a corrected service and both address lines.
pub const PROVIDER_DETAILS_SINCE: u32 = 11;
/// A gift card leaves an amount that one of the offered providers can charge.
pub const PROVIDER_MINIMUM_SINCE: u32 = 11;
/// An order's `updated_at` also moves with a change that has no event.
pub const QUIET_UPDATES_SINCE: u32 = 11;
/// Canceling a label gives its units back after a refund too.
pub const REFUNDED_LABELS_SINCE: u32 = 11;
/// A region matches under each of its names, and a new area that matches no address is refused.
pub const REGION_NAMES_SINCE: u32 = 11;
/// What an edit or an exchange adds is priced as in a quote for the resulting order, and no removal leaves unused shipping to pay.
pub const REQUOTE_SINCE: u32 = 11;
/// The cluster stores a configuration for its nodes.
pub const SHARED_CONFIG_SINCE: u32 = 11;
/// Promotions compare the texts of a collection's conditions as the storefront does.
pub const SHARED_FOLDING_SINCE: u32 = 11;
/// Documents follow the seller's `TaxSystem`, and show postal codes in their country's form.
pub const TAX_SYSTEMS_SINCE: u32 = 11;
/// A variant whose stock is below its minimum quantity takes requests for a back-in-stock notice.
pub const WHOLE_PACKS_SINCE: u32 = 11;
/// Staff review the withdrawals of businesses and of personalized goods, and declining one ends its return.
pub const WITHDRAWAL_REVIEW_SINCE: u32 = 11;

/// A command carries the [credentials](crate::authority) of its request, and apply checks them.
pub const AUTHORITY_SINCE: u32 = 12;
/// An order has one [balance](crate::payment::Balance): credits lower the sale, and refunds only move money.
pub const BALANCE_SINCE: u32 = 12;
/// A private file records when its key got it, so that the buyers of a deleted file do not get the next one.
pub const FILE_CREATION_SINCE: u32 = 12;
/// No label is bought for an order whose carrier has to collect the money.
pub const CASH_LABELS_SINCE: u32 = 12;
/// A connection records whether its extension only has rates, and whether the merchant has chosen what its failure means.
pub const CHOSEN_FAILURE_SINCE: u32 = 12;
/// A promotion's limit per customer holds for guests: they must sign in, or else their typed addresses are counted.
pub const GUEST_LIMITS_SINCE: u32 = 12;
/// A shopper who pays later without naming a method gets one of the shop's methods, with its limits.
pub const DEFAULT_METHOD_SINCE: u32 = 12;
/// A design is not rolled back while a draft would take the place of the live design.
pub const ROLLBACK_KEEPS_DESIGN_SINCE: u32 = 12;
/// Closing the storefront, or changing a closed one's password, also closes the store API.
pub const LOCKED_API_SINCE: u32 = 12;
/// A variant, a shipping method or a draft cannot get a tax category that has no rates.
pub const TAX_GAPS_SINCE: u32 = 12;
/// Items that an edit adds are exempt if a certificate or a proof of export has exempted their order.
pub const KEPT_EXEMPTION_SINCE: u32 = 12;
/// The XML of an invoice says that its goods have not shipped.
pub const UNSHIPPED_NOTE_SINCE: u32 = 12;
/// An invoice waits for the exchange rate of its month, and for the seller's numbers.
pub const WAITING_INVOICES_SINCE: u32 = 12;
/// Pricing reads exchange rates, so a change of them ends the cached rules.
pub const PARCEL_LIMIT_SINCE: u32 = 12;
/// Keys, clients, grants and roles can have the scopes that are parts of others, such as `orders:ship`.
pub const NARROW_SCOPES_SINCE: u32 = 12;
/// An order that awaits a prepayment has the event `order.confirmed` when it is paid.
pub const PREPAID_CONFIRMATION_SINCE: u32 = 12;
/// Extensions are asked about the address of an order's pickup point.
pub const POINT_ADVICE_SINCE: u32 = 12;
/// An erasure removes the hashes that count a buyer's promotions, and unpaid orders cannot hide a first order.
pub const PERSONAL_USES_SINCE: u32 = 12;
/// A variant cannot go on sale without a weight while a shipping method depends on it.
pub const REQUIRED_WEIGHTS_SINCE: u32 = 12;
/// A reset ends the credentials of the only owner at once.
pub const OWNER_RESET_SINCE: u32 = 12;
/// A step of an import names the revisions of the products that it has read.
pub const IMPORT_REVISIONS_SINCE: u32 = 12;
/// A new grant of a staff member with a company account lasts as long as a session.
pub const COMPANY_GRANTS_SINCE: u32 = 12;
/// The audit trail keeps every deletion and every change of a redirect, and notes how far it was trimmed.
pub const KEPT_DELETIONS_SINCE: u32 = 12;
/// The audit trail keeps each product of a staff member's bulk edit, and finds the edit by it.
pub const KEPT_BULK_EDITS_SINCE: u32 = 12;
/// The files of a pre-order are recorded on its day.
pub const RELEASED_FILES_SINCE: u32 = 12;
/// A change of prices saves only the variants that it names. A change of a whole product fits into one command: it may write
/// more keys, and several records of events and for its undo.
pub const LARGE_PRODUCTS_SINCE: u32 = 12;
/// Nodes commit their counts of [traffic](crate::traffic).
pub const TRAFFIC_SINCE: u32 = 12;
/// Periods are counted in [days of the shop's time zone](crate::calendar::Calendar), and include all of their last day.
pub const WHOLE_DAYS_SINCE: u32 = 12;
/// An order gets the VAT rates that are in force when it is first paid, shipped or invoiced.
pub const RATE_CHANGES_SINCE: u32 = 12;
/// A shop can have 200 open locations, instead of 50 in all.
pub const MORE_LOCATIONS_SINCE: u32 = 12;
/// A command that is too large for a log entry is compressed.
pub const COMPRESSED_COMMANDS_SINCE: u32 = 12;
/// Promotions follow all categories that have a parent, conditions or picked products, instead of the first 10,000.
pub const ALL_COLLECTIONS_SINCE: u32 = 12;
/// The erasure of carts also deletes those that have inputs of items and no checkout.
pub const ERASED_INPUT_CARTS_SINCE: u32 = 12;
/// Menus can have a third level.
pub const THIRD_MENU_LEVEL_SINCE: u32 = 12;
/// Uploads of images are recorded, and a write that names one renews it.
pub const IMAGE_REMOVAL_SINCE: u32 = 12;
/// A shipment and a label carry their [safeguards](crate::order::Safeguards), and apply checks them.
pub const SAFEGUARDS_SINCE: u32 = 12;
/// The reversal of a payment replaces the invoices that show it.
pub const REVERSED_INVOICES_SINCE: u32 = 12;
/// An automatic discount stays out if it would cost more in shipping than it saves, although it combines with others.
pub const OPTIONAL_DISCOUNTS_SINCE: u32 = 12;
/// A webhook endpoint records when it has missed events that expired.
pub const MISSED_EVENTS_SINCE: u32 = 12;
/// Promotions and price rules that have ended do not count towards their limits.
pub const ENDED_OFFERS_SINCE: u32 = 12;
/// An order's [history](crate::order::history) outlasts its events and messages, and has the emails that no event causes.
pub const ORDER_HISTORY_SINCE: u32 = 12;
/// Changes of the units on hand outlast the feed.
pub const STOCK_HISTORY_SINCE: u32 = 12;
/// The settings can have periods after which orders are anonymized.
pub const RETENTION_SINCE: u32 = 12;
/// An address can be corrected between the shop's country and a member state whose buyers pay the shop's own rates.
pub const HOME_RATE_ADDRESSES_SINCE: u32 = 12;
/// A correction of the email address sends the order's new payment link there.
pub const RESENT_LINKS_SINCE: u32 = 12;
/// The shop's time can be set back.
pub const REWIND_SINCE: u32 = 12;
/// Invoices and credit notes name goods and shipping methods in their own language.
pub const TRANSLATED_INVOICES_SINCE: u32 = 12;

/// An inclusive range of versions.
#[derive(Debug, Clone, Copy, PartialEq, Eq, serde::Serialize, serde::Deserialize, utoipa::ToSchema)]
#[schema(as = SupportedLevels)]
pub struct VersionRange {
    /// The lowest active version that the release supports.
    #[schema(example = 7)]
    pub least: u32,
    /// The highest active version that the release supports.
    #[schema(example = 8)]
    pub most: u32,
}

impl VersionRange {
    /// Whether a release can run with this active version. Any release can apply the raises with which a log
    /// begins.
    pub const fn has(self, version: u32) -> bool {
        version < FOUNDED_AT || self.least <= version && version <= self.most
    }
}

/// The version that a command was declared with: see [`crate::commands`].
#[doc(hidden)]
pub const fn declared(since: &[u32]) -> u32 {
    match since {
        [version] => *version,
        _ => FIRST_VERSION,
    }
}

#[cfg(test)]
mod tests {
    use super::{FIRST_VERSION, VersionRange, declared};

    #[test]
    fn both_ends_belong_to_a_range() {
        let check = |version, expect| {
            assert_eq!(VersionRange { least: 8, most: 9 }.has(version), expect, "{version}")
        };
        check(FIRST_VERSION, true);
        check(7, false);
        check(8, true);
        check(9, true);
        check(10, false);
    }

    #[test]
    fn a_command_without_a_version_is_of_the_first() {
        assert_eq!((declared(&[]), declared(&[8])), (FIRST_VERSION, 8));
    }
}
