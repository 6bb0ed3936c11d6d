//! The registry of all tables. [`table!`](crate::table) declares each one with its rules, beside its record, and whatever
//! concerns many tables is derived from [`ALL`]. All tables are replicated.

mod info;
pub mod rules;
#[cfg(test)]
mod tests;

use std::collections::BTreeSet;

use storage::{BlobHash, Digests, Fault, ReadBytes, TableId};

pub use self::info::TableInfo;

/// The prefix of all numbered tables.
pub const NUMBERED: u8 = 0xaf;

#[diagnostic::on_unimplemented(message = "add `{Self}` to `numbered` in node/shop/src/tables.rs")]
pub trait Registered {
    const ID: TableId;
}

macro_rules! registry {
    (
        prefixed { $($name:ident = $prefix:literal => $($old:ident)::+;)* }
        numbered { $($(#[$only:meta])? $number:literal => $($new:ident)::+;)* }
    ) => {
        $(pub const $name: u8 = $prefix;)*
        $(impl Registered for crate::$($old)::+ {
            const ID: TableId = TableId { prefix: $prefix, number: None };
        })*
        $($(#[$only])? impl Registered for crate::$($new)::+ {
            const ID: TableId = TableId { prefix: NUMBERED, number: Some($number) };
        })*

        pub static ALL: &[TableInfo] = &[
            $(TableInfo::of::<crate::$($old)::+>(),)*
            $($(#[$only])? TableInfo::of::<crate::$($new)::+>(),)*
        ];

        /// Returns the name of a prefix for people: `ORDERS (60)`, or the prefix alone if the shop does not use it.
        pub fn called(prefix: u8) -> String {
            let name = match prefix {
                $($name => stringify!($name),)*
                NUMBERED => "NUMBERED",
                _ => return format!("{prefix:02x}"),
            };
            format!("{name} ({prefix:02x})")
        }
    };
}

// An entry of the audit trail has its records in this order, so the order of audited tables is a format.
registry! {
    prefixed {
        ORDERS = 0x60 => order::Orders;
        CUSTOMERS = 0x32 => user::Customers;
        PRODUCTS = 0x40 => catalog::Products;
        CATEGORIES = 0x44 => catalog::Categories;
        PRODUCT_FIELDS = 0xc1 => catalog::Fields;
        PRIVATE_FILES = 0xc3 => catalog::PrivateFiles;
        CLIENTS = 0x30 => user::Clients;
        API_KEYS = 0x31 => user::ApiKeys;
        SIGNING_KEYS = 0x34 => user::SigningKeys;
        LOCATIONS = 0x50 => inventory::Locations;
        STOCK = 0x51 => inventory::Stock;
        UNMATCHED = 0x71 => payment::UnmatchedObjects;
        SETTINGS = 0x25 => settings::SettingsTable;
        TOPICS = 0x22 => broker::Topics;
        OFFSETS = 0x24 => broker::Offsets;
        JOBS = 0x27 => job::Jobs;
        NOTIFICATIONS = 0x78 => email::Notifications;
        SMS = 0x88 => sms::Messages;
        NODES = 0x80 => cluster::Nodes;
        JOIN_TOKENS = 0x81 => cluster::JoinTokens;
        AUTHORITIES = 0x82 => cluster::Authorities;
        CLUSTER_SETTINGS = 0x83 => cluster::ClusterSettingsTable;
        RAISES = 0x84 => cluster::Raises;
        AUDIT_RETENTION = 0xa3 => audit::RetentionTable;
        SESSIONS = 0x39 => user::Sessions;
        STAFF = 0x90 => staff::Members;
        STAFF_ROLES = 0x93 => staff::Roles;
        STAFF_SETTINGS = 0x96 => staff::SettingsTable;
        STAFF_SESSIONS = 0x94 => staff::Sessions;
        APPS = 0x98 => oauth::Apps;
        ID_TOKEN_KEYS = 0x9e => oauth::IdTokenKeys;
        PASSKEYS = 0xa8 => passkey::Passkeys;
        GUARD = 0x29 => guard::GuardTable;
        STRIPE = 0xe4 => providers::StripeTable;
        MAIL_SERVER = 0xe5 => providers::MailServerTable;
        META_ACCOUNT = 0xdf => meta::MetaAccountTable;
        CONNECTIONS = 0x2f => providers::ConnectionTable;
        EMAIL_SETTINGS = 0xe6 => email::EmailSettingsTable;
        INVOICE_SETTINGS = 0x6b => invoice::InvoicingTable;
        PROMOTIONS = 0xb9 => pricing::promotion::Promotions;
        SINGLE_USE_CODE_COUNTS = 0xe1 => pricing::promotion::codes::CodeCounts;
        TAX = 0xbd => pricing::tax::Tax;
        SHIPPING = 0xbe => pricing::shipping::Shipping;
        GIFT_CARDS = 0xc8 => payment::gift_card::GiftCards;
        GIFT_CARD_DETAILS = 0xe2 => payment::gift_card_details::GiftCardDetails;
        STOREFRONT = 0x48 => storefront::StorefrontTable;
        PAGES = 0x49 => storefront::Pages;
        ARTICLES = 0xa4 => storefront::Articles;
        REDIRECTS = 0x4a => storefront::Redirects;
        SERVICES = 0xc6 => storefront::ServicesTable;
        LIVE_THEME = 0x4d => storefront::LiveThemeTable;
        LIVE_DESIGN = 0x8c => design::LiveDesign;
        THEMES = 0x4b => storefront::Themes;
        OWN_LANGUAGES = 0x55 => storefront::OwnLanguagesTable;
        VIEWS = 0xd0 => views::Views;
        WITHDRAWALS = 0xec => withdrawal::Withdrawals;
        SUBSCRIBERS = 0xd2 => subscriber::Subscribers;
        ORDER_NOTES = 0xd1 => order::notes::OrderNotes;
        RETURN_SETTINGS = 0xea => returns::ReturnSettingsTable;
        WEBHOOKS = 0x2a => webhook::Endpoints;

        AUDIT_CHANGES = 0xa1 => audit::Changes;
        AUDIT = 0xa0 => audit::Trail;
        AUDIT_BY_SUBJECT = 0xa2 => audit::TrailBySubject;
        EVENTS = 0x20 => broker::Events;
        GROUPS = 0x23 => broker::Groups;
        KAFKA_GROUPS = 0x2d => broker::KafkaGroups;
        UTC_OFFSETS = 0x6e => calendar::UtcOffsetsTable;
        CART_CHECKOUTS = 0x5c => cart::CartCheckouts;
        CART_CUSTOMERS = 0x5a => cart::CartCustomers;
        CART_PRICES = 0x59 => cart::CartPrices;
        CART_RECIPIENTS = 0x5b => cart::CartRecipients;
        CARTS = 0x58 => cart::Carts;
        CARTS_BY_EMAIL = 0x5d => cart::CartsByEmail;
        CUSTOMER_CARTS = 0x5e => cart::CustomerCarts;
        DELETED_PRODUCT_FIELDS = 0xc2 => catalog::DeletedFields;
        FILE_UPLOADS = 0xc4 => catalog::FileUploads;
        IMAGE_SIZES = 0x47 => catalog::ImageSizes;
        OLD_SLUGS = 0x46 => catalog::OldSlugs;
        PRODUCTS_BY_CATEGORY = 0x42 => catalog::ProductsByCategory;
        PRODUCTS_BY_SLUG = 0x41 => catalog::ProductsBySlug;
        PRODUCTS_BY_STATUS = 0x45 => catalog::ProductsByStatus;
        SKUS = 0x43 => catalog::Skus;
        SKU_HISTORIES = 0x4e => catalog::sku_history::SkuHistories;
        ACME_ACCOUNT = 0xb0 => certificate::Accounts;
        CERTIFICATE = 0xb1 => certificate::Certificates;
        ACME_CHALLENGES = 0xb2 => certificate::PendingChallenges;
        ACME_REQUEST = 0xb4 => certificate::RequestedCertificate;
        ACME_TRIES = 0xb3 => certificate::Tries;
        DESIGN_STATE = 0x8d => design::DesignStateTable;
        EARLIER_DESIGNS = 0x8e => design::EarlierDesigns;
        NOTIFICATION_CURSOR = 0x7a => email::Cursor;
        MAILED_FINDINGS = 0x7d => email::MailedFindingsTable;
        NOTIFICATIONS_BY_STATUS = 0x7b => email::NotificationsByStatus;
        NOTIFICATIONS_DUE = 0x79 => email::NotificationsDue;
        PAYMENT_REMINDERS = 0x7e => email::PaymentReminders;
        SENT_BEFORE_RESTORE = 0x7f => email::SentBeforeRestore;
        NOTIFICATION_STATUSES_INDEXED = 0x7c => email::StatusesIndexed;
        USED_TICKETS = 0x2e => guard::UsedTickets;
        REPLIES = 0x21 => idempotency::Replies;
        REPLIES_BY_EPOCH = 0x28 => idempotency::RepliesByEpoch;
        // The read model follows it, and would take a change of any numbered table for one of its own.
        PAST_MOVEMENTS = 0x77 => inventory::history::PastMovements;
        IMPORTS = 0xdc => import::Imports;
        IMPORTS_BY_EXPIRY = 0xde => import::ImportsByExpiry;
        IMPORT_ITEMS = 0xdd => import::Items;
        INVOICE_COUNTERS = 0x6c => invoice::Counters;
        INVOICES = 0x68 => invoice::Invoices;
        INVOICES_BY_NUMBER = 0x69 => invoice::InvoicesByNumber;
        INVOICES_TO_ERASE = 0x6d => invoice::InvoicesToErase;
        INVOICE_LEDGERS = 0x6a => invoice::Ledgers;
        LABEL_WORK = 0x4f => label::LabelWork;
        LABELS_BY_TIME = 0x5f => label::LabelsByTime;
        LEASES = 0x26 => lease::Leases;
        META_PURCHASES = 0xd9 => meta::Purchases;
        META_PURCHASES_BY_STATUS = 0xdb => meta::PurchasesByStatus;
        META_PURCHASES_DUE = 0xda => meta::PurchasesDue;
        BY_METADATA = 0xc0 => metadata::ByMetadata;
        CONSENTS = 0x9b => oauth::Consents;
        DEVICE_REQUESTS = 0x9c => oauth::DeviceRequests;
        DEVICE_REQUESTS_BY_CODE = 0x9d => oauth::DeviceRequestsByCode;
        GRANTS = 0x99 => oauth::Grants;
        GRANTS_BY_PERSON = 0x9a => oauth::GrantsByPerson;
        MISUSE_NOTICES = 0x9f => oauth::MisuseNotices;
        GUEST_ORDERS = 0x63 => order::GuestOrders;
        GUEST_ORDERS_INDEXED = 0x64 => order::GuestOrdersIndexed;
        LEDGERS_OPENED = 0x66 => order::LedgersOpened;
        ORDERS_BY_CUSTOMER = 0x62 => order::OrdersByCustomer;
        ORDERS_BY_STATUS = 0x61 => order::OrdersByStatus;
        CUSTOMER_UNITS = 0x67 => order::customer_units::CustomerUnits;
        DRAFTS = 0xd7 => order::drafts::Drafts;
        PLACED_DRAFTS = 0xd8 => order::drafts::PlacedDrafts;
        GIFT_CARDS_TO_ISSUE = 0x65 => order::gift_cards::GiftCardsToIssue;
        GUEST_HOLDS = 0xc5 => order::guest_holds::GuestHolds;
        PASSKEYS_BY_CREDENTIAL = 0xa9 => passkey::PasskeysByCredential;
        USED_ASSERTIONS = 0xaa => passkey::UsedAssertions;
        PAST_ORDERS = 0x52 => past_order::PastOrders;
        PAST_ORDERS_BY_CUSTOMER = 0x54 => past_order::PastOrdersByCustomer;
        PAST_ORDERS_BY_NUMBER = 0x53 => past_order::PastOrdersByNumber;
        DISPUTE_LOSSES = 0xef => payment::DisputeLosses;
        FAILED_REFUNDS = 0x74 => payment::FailedRefunds;
        FAILED_REFUNDS_INDEXED = 0x75 => payment::FailedRefundsIndexed;
        OPEN_DISPUTES = 0xcc => payment::OpenDisputes;
        PAYMENT_DEADLINES = 0xcb => payment::PaymentDeadlines;
        PAYMENT_WORK = 0x70 => payment::PaymentWork;
        PAYMENTS_BY_STATE = 0x72 => payment::PaymentsByState;
        REFUNDS_TO_SEND = 0xcf => payment::RefundsToSend;
        RESOLVED_UNMATCHED = 0x87 => payment::ResolvedObjects;
        PAYMENT_STATES_INDEXED = 0x73 => payment::StatesIndexed;
        GIFT_CARDS_BY_CODE = 0xc9 => payment::gift_card::GiftCardsByCode;
        GIFT_CARDS_BY_CUSTOMER = 0xe3 => payment::gift_card_details::GiftCardsByCustomer;
        GIFT_CARD_HISTORY = 0xeb => payment::gift_card_history::GiftCardHistory;
        GIFT_CARDS_ISSUED = 0xca => payment::gift_card_limit::IssuedByMember;
        RULES_CHANGED = 0xb8 => pricing::RulesChanged;
        PRICE_HISTORIES = 0xbf => pricing::history::PriceHistories;
        AUTOMATIC_PROMOTIONS = 0xbb => pricing::promotion::AutomaticPromotions;
        PROMOTIONS_BY_CODE = 0xba => pricing::promotion::PromotionsByCode;
        SINGLE_USE_CODES = 0xe0 => pricing::promotion::codes::SingleUseCodes;
        PROMOTION_USES = 0xbc => pricing::promotion::uses::PromotionUses;
        TAX_PROBLEMS = 0xb7 => pricing::tax::problems::TaxProblems;
        TAX_CALLS = 0xb6 => pricing::tax::transactions::TaxCalls;
        TAX_RECORDS = 0xb5 => pricing::tax::transactions::TaxRecords;
        STRIPE_HEALTH = 0x76 => providers::health::StripeHealthTable;
        LAST_RESTORE = 0x85 => restore::LastRestore;
        RECONCILIATIONS = 0x86 => restore::Reconciliations;
        RETURN_LISTS = 0xe8 => returns::queries::ReturnLists;
        RETURN_TEXTS = 0xe9 => returns::texts::ReturnTexts;
        SMS_CURSOR = 0x8a => sms::Cursor;
        SMS_BY_STATUS = 0x8b => sms::MessagesByStatus;
        SMS_DUE = 0x89 => sms::MessagesDue;
        STAFF_INVITATIONS = 0x92 => staff::Invitations;
        STAFF_BY_EMAIL = 0x91 => staff::MembersByEmail;
        STAFF_SESSIONS_BY_MEMBER = 0x95 => staff::SessionsByMember;
        STAFF_ACCOUNTS = 0xad => staff::StaffAccounts;
        STAFF_ACCOUNTS_BY_MEMBER = 0xae => staff::StaffAccountsByMember;
        ARTICLES_BY_TIME = 0xa5 => storefront::ArticlesByTime;
        INVOICE_TEXTS = 0x57 => storefront::InvoiceTexts;
        LANGUAGE_TEXTS = 0x56 => storefront::LanguageTexts;
        THEME_FILES = 0x4c => storefront::ThemeFiles;
        FORM_COUNTS = 0xce => subscriber::FormCounts;
        NOTICE_QUEUES = 0xd5 => subscriber::NoticeQueues;
        NOTICES = 0xd4 => subscriber::Notices;
        NOTICES_BY_EMAIL = 0xd6 => subscriber::NoticesByEmail;
        STOCK_WAITLIST = 0xcd => subscriber::StockWaitlist;
        SUBSCRIBERS_BY_EMAIL = 0xd3 => subscriber::SubscribersByEmail;
        ACCOUNT_MAILS = 0x38 => user::AccountMails;
        CUSTOMERS_BY_EMAIL = 0x33 => user::CustomersByEmail;
        CUSTOMERS_BY_OWNER = 0x35 => user::CustomersByOwner;
        CUSTOMERS_BY_PHONE = 0xe7 => user::CustomersByPhone;
        EMAIL_CHANGES = 0x3c => user::EmailChanges;
        EMAIL_CHANGES_BY_CUSTOMER = 0x3d => user::EmailChangesByCustomer;
        OUTSIDE_ACCOUNTS = 0xab => user::OutsideAccounts;
        OUTSIDE_ACCOUNTS_BY_CUSTOMER = 0xac => user::OutsideAccountsByCustomer;
        SESSIONS_BY_CUSTOMER = 0x3a => user::SessionsByCustomer;
        SIGN_IN_CODES = 0x36 => user::SignInCodes;
        SIGN_IN_CODES_BY_ADDRESS = 0x37 => user::SignInCodesByAddress;
        UNPROVEN_CUSTOMERS = 0x3b => user::UnprovenCustomers;
        APPLICATIONS = 0x3e => user::application::Applications;
        APPLICATIONS_BY_STATUS = 0x3f => user::application::ApplicationsByStatus;
        WEBHOOK_DELIVERIES = 0x2c => webhook::Deliveries;
        WEBHOOK_PROGRESS = 0x2b => webhook::Progresses;
        ORDER_WITHDRAWALS = 0xee => withdrawal::OrderWithdrawals;
        WITHDRAWAL_QUEUES = 0xed => withdrawal::WithdrawalQueues;
    }
    // A new table goes last, with the next number. A retired number is never reused.
    numbered {
        1 => cluster::SharedConfigTable;
        2 => label::LabelsToCheck;
        3 => email::pre_orders::PreOrders;
        4 => email::pre_orders::PreOrderChecks;
        5 => email::pre_orders::PreOrdersListed;
        6 => invoice::FontsTable;
        7 => storefront::EditedTextsTable;
        8 => invoice::WaitingInvoices;
        9 => catalog::DeletedImages;
        10 => catalog::NewImages;
        11 => user::TokenSalts;
        12 => order::downloads::ReleasedFiles;
        13 => audit::FurtherChanges;
        14 => traffic::TrafficDays;
        15 => inventory::TakenByRestore;
        16 => payment::WaitingBalances;
        17 => order::history::OrderHistories;
        18 => order::retention::RetentionCursors;
        19 => order::retention::OrdersToAnonymize;
        20 => cluster::FurthestRewind;
        21 => order::OrdersByNumber;
        #[cfg(test)] 0xfffe => tables::tests::Samples;
        #[cfg(test)] 0xffff => tables::tests::Neighbours;
    }
}

/// Returns the table of a record. `key` is what follows the scope.
pub fn of(prefix: u8, key: &[u8]) -> Option<&'static TableInfo> {
    ALL.iter().find(|table| table.id.has(prefix, key))
}

/// Returns the digests that change with some tables. Numbered tables share one, so it changes with the others too.
pub fn digests(all: &Digests, is_wanted: fn(&TableInfo) -> bool) -> Digests {
    let wanted = Vec::from_iter(ALL.iter().filter(|table| is_wanted(table)).map(|table| table.id.prefix));
    all.only(|prefix| wanted.contains(&prefix))
}

/// Returns the pieces of private files and uploads that some tables name.
pub fn pieces(read: &dyn ReadBytes, is_wanted: fn(&TableInfo) -> bool) -> Result<BTreeSet<BlobHash>, Fault> {
    let mut pieces = BTreeSet::new();
    for add in ALL.iter().filter(|table| is_wanted(table)).filter_map(|table| table.add_pieces) {
        add(read, &mut pieces)?;
    }
    Ok(pieces)
}

/// The value of an index whose keys hold everything.
#[derive(Debug, Clone, Copy, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct Present;

storage::versioned!(Present, 1);
