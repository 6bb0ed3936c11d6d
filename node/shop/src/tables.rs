//! The prefix of every table, listed once. A retired prefix is never reused. All tables are replicated.

/// Declares a table: `table!(/// doc
///  Orders, ORDERS, OrderId => Order);`. Add `, sought_tail: 16` if lookups know the last 16 bytes of its
/// keys: [`storage::Table::FILTER_SUFFIX_BYTES`].
#[macro_export]
macro_rules! table {
    ($(#[$doc:meta])* $name:ident, $prefix:ident, $key:ty => $value:ty $(, sought_tail: $tail:literal)?) => {
        $(#[$doc])*
        #[derive(Debug)]
        pub enum $name {}

        impl storage::Table for $name {
            const PREFIX: u8 = $crate::tables::$prefix;
            const NAME: &'static str = stringify!($name);
            $(const FILTER_SUFFIX_BYTES: usize = $tail;)?
            type Key = $key;
            type Value = $value;
        }
    };
}

/// Declares the prefixes, and the list of them.
macro_rules! prefixes {
    ($($name:ident = $prefix:literal;)*) => {
        $(pub const $name: u8 = $prefix;)*

        /// All of them.
        pub const ALL: &[u8] = &[$($name),*];

        /// Returns a table's name for people: `ORDERS (60)`, or the prefix alone if the shop has no such
        /// table.
        pub fn called(prefix: u8) -> String {
            match prefix {
                $($name => format!("{} ({prefix:02x})", stringify!($name)),)*
                _ => format!("{prefix:02x}"),
            }
        }
    };
}

prefixes! {
    // broker
    EVENTS = 0x20;
    REPLIES = 0x21;
    TOPICS = 0x22;
    GROUPS = 0x23;
    OFFSETS = 0x24;
    SETTINGS = 0x25;
    LEASES = 0x26;
    JOBS = 0x27;
    REPLIES_BY_EPOCH = 0x28;
    // user
    CLIENTS = 0x30;
    API_KEYS = 0x31;
    CUSTOMERS = 0x32;
    CUSTOMERS_BY_EMAIL = 0x33;
    CUSTOMERS_BY_PHONE = 0xe7;
    SIGNING_KEYS = 0x34;
    CUSTOMERS_BY_OWNER = 0x35;
    SIGN_IN_CODES = 0x36;
    SIGN_IN_CODES_BY_ADDRESS = 0x37;
    ACCOUNT_MAILS = 0x38;
    SESSIONS = 0x39;
    SESSIONS_BY_CUSTOMER = 0x3a;
    UNPROVEN_CUSTOMERS = 0x3b;
    EMAIL_CHANGES = 0x3c;
    EMAIL_CHANGES_BY_CUSTOMER = 0x3d;
    APPLICATIONS = 0x3e;
    APPLICATIONS_BY_STATUS = 0x3f;
    // catalog
    PRODUCTS = 0x40;
    PRODUCTS_BY_SLUG = 0x41;
    PRODUCTS_BY_CATEGORY = 0x42;
    SKUS = 0x43;
    CATEGORIES = 0x44;
    PRODUCTS_BY_STATUS = 0x45;
    // inventory
    LOCATIONS = 0x50;
    STOCK = 0x51;
    // cart
    CARTS = 0x58;
    CART_PRICES = 0x59;
    CART_CUSTOMERS = 0x5a;
    CART_CHECKOUTS = 0x5c;
    CARTS_BY_EMAIL = 0x5d;
    CUSTOMER_CARTS = 0x5e;
    // label
    LABEL_WORK = 0x4f;
    LABELS_BY_TIME = 0x5f;
    // order
    ORDERS = 0x60;
    ORDERS_BY_STATUS = 0x61;
    ORDERS_BY_CUSTOMER = 0x62;
    // payment
    PAYMENT_WORK = 0x70;
    UNMATCHED = 0x71;
    PAYMENTS_BY_STATE = 0x72;
    PAYMENT_STATES_INDEXED = 0x73;
    FAILED_REFUNDS = 0x74;
    FAILED_REFUNDS_INDEXED = 0x75;
    STRIPE_HEALTH = 0x76;
    // notification
    NOTIFICATIONS = 0x78;
    NOTIFICATIONS_DUE = 0x79;
    NOTIFICATION_CURSOR = 0x7a;
    NOTIFICATIONS_BY_STATUS = 0x7b;
    NOTIFICATION_STATUSES_INDEXED = 0x7c;
    // cluster
    NODES = 0x80;
    JOIN_TOKENS = 0x81;
    AUTHORITIES = 0x82;
    CLUSTER_SETTINGS = 0x83;
    RAISES = 0x84;
    // sms
    SMS = 0x88;
    SMS_DUE = 0x89;
    SMS_CURSOR = 0x8a;
    SMS_BY_STATUS = 0x8b;
    // design
    LIVE_DESIGN = 0x8c;
    DESIGN_STATE = 0x8d;
    EARLIER_DESIGNS = 0x8e;
    // staff
    STAFF = 0x90;
    STAFF_BY_EMAIL = 0x91;
    STAFF_INVITATIONS = 0x92;
    STAFF_ROLES = 0x93;
    STAFF_SESSIONS = 0x94;
    STAFF_SESSIONS_BY_MEMBER = 0x95;
    STAFF_SETTINGS = 0x96;
    // grant
    APPS = 0x98;
    GRANTS = 0x99;
    GRANTS_BY_PERSON = 0x9a;
    CONSENTS = 0x9b;
    DEVICE_REQUESTS = 0x9c;
    DEVICE_REQUESTS_BY_CODE = 0x9d;
    ID_TOKEN_KEYS = 0x9e;
    // audit
    AUDIT = 0xa0;
    AUDIT_CHANGES = 0xa1;
    AUDIT_BY_SUBJECT = 0xa2;
    AUDIT_RETENTION = 0xa3;
    // storefront: blogs
    ARTICLES = 0xa4;
    ARTICLES_BY_TIME = 0xa5;
    // certificate
    ACME_ACCOUNT = 0xb0;
    CERTIFICATE = 0xb1;
    ACME_CHALLENGES = 0xb2;
    ACME_TRIES = 0xb3;
    // passkey
    PASSKEYS = 0xa8;
    PASSKEYS_BY_CREDENTIAL = 0xa9;
    USED_ASSERTIONS = 0xaa;
    // user, continued
    OUTSIDE_ACCOUNTS = 0xab;
    OUTSIDE_ACCOUNTS_BY_CUSTOMER = 0xac;
    // staff, continued
    STAFF_ACCOUNTS = 0xad;
    STAFF_ACCOUNTS_BY_MEMBER = 0xae;
    // grant, continued
    MISUSE_NOTICES = 0x9f;
    // order, continued
    GUEST_ORDERS = 0x63;
    GUEST_ORDERS_INDEXED = 0x64;
    GUEST_HOLDS = 0xc5;
    LEDGERS_OPENED = 0x66;
    CUSTOMER_UNITS = 0x67;
    DRAFTS = 0xd7;
    PLACED_DRAFTS = 0xd8;
    // certificate, continued
    ACME_REQUEST = 0xb4;
    // broker, continued
    GUARD = 0x29;
    // The tickets of the waiting room with which orders were placed.
    USED_TICKETS = 0x2e;
    // notification, continued
    MAILED_FINDINGS = 0x7d;
    PAYMENT_REMINDERS = 0x7e;
    SENT_BEFORE_RESTORE = 0x7f;
    // pricing
    RULES_CHANGED = 0xb8;
    PROMOTIONS = 0xb9;
    PROMOTIONS_BY_CODE = 0xba;
    AUTOMATIC_PROMOTIONS = 0xbb;
    PROMOTION_USES = 0xbc;
    TAX = 0xbd;
    SHIPPING = 0xbe;
    PRICE_HISTORIES = 0xbf;
    TAX_RECORDS = 0xb5;
    TAX_CALLS = 0xb6;
    TAX_PROBLEMS = 0xb7;
    SINGLE_USE_CODES = 0xe0;
    SINGLE_USE_CODE_COUNTS = 0xe1;
    // import
    IMPORTS = 0xdc;
    IMPORT_ITEMS = 0xdd;
    IMPORTS_BY_EXPIRY = 0xde;
    // meta
    META_PURCHASES = 0xd9;
    META_PURCHASES_DUE = 0xda;
    META_PURCHASES_BY_STATUS = 0xdb;
    META_ACCOUNT = 0xdf;
    // metadata
    BY_METADATA = 0xc0;
    // payment, continued
    GIFT_CARDS = 0xc8;
    GIFT_CARDS_BY_CODE = 0xc9;
    GIFT_CARDS_ISSUED = 0xca;
    GIFT_CARD_DETAILS = 0xe2;
    GIFT_CARDS_BY_CUSTOMER = 0xe3;
    PAYMENT_DEADLINES = 0xcb;
    OPEN_DISPUTES = 0xcc;
    REFUNDS_TO_SEND = 0xcf;
    // providers
    STRIPE = 0xe4;
    MAIL_SERVER = 0xe5;
    EMAIL_SETTINGS = 0xe6;
    CONNECTIONS = 0x2f;
    // catalog, continued
    OLD_SLUGS = 0x46;
    IMAGE_SIZES = 0x47;
    SKU_HISTORIES = 0x4e;
    PRODUCT_FIELDS = 0xc1;
    DELETED_PRODUCT_FIELDS = 0xc2;
    PRIVATE_FILES = 0xc3;
    FILE_UPLOADS = 0xc4;
    // storefront
    STOREFRONT = 0x48;
    PAGES = 0x49;
    REDIRECTS = 0x4a;
    THEMES = 0x4b;
    THEME_FILES = 0x4c;
    LIVE_THEME = 0x4d;
    OWN_LANGUAGES = 0x55;
    SERVICES = 0xc6;
    LANGUAGE_TEXTS = 0x56;
    INVOICE_TEXTS = 0x57;
    // views
    VIEWS = 0xd0;
    // order, continued
    ORDER_NOTES = 0xd1;
    // invoice
    INVOICES = 0x68;
    INVOICES_BY_NUMBER = 0x69;
    INVOICE_LEDGERS = 0x6a;
    INVOICE_SETTINGS = 0x6b;
    INVOICE_COUNTERS = 0x6c;
    INVOICES_TO_ERASE = 0x6d;
    UTC_OFFSETS = 0x6e;
    // gift cards as a product
    GIFT_CARDS_TO_ISSUE = 0x65;
    CART_RECIPIENTS = 0x5b;
    // returns
    RETURN_LISTS = 0xe8;
    RETURN_TEXTS = 0xe9;
    RETURN_SETTINGS = 0xea;
    // withdrawal
    WITHDRAWALS = 0xec;
    WITHDRAWAL_QUEUES = 0xed;
    ORDER_WITHDRAWALS = 0xee;
    // subscriber
    SUBSCRIBERS = 0xd2;
    SUBSCRIBERS_BY_EMAIL = 0xd3;
    NOTICES = 0xd4;
    NOTICE_QUEUES = 0xd5;
    NOTICES_BY_EMAIL = 0xd6;
    STOCK_WAITLIST = 0xcd;
    FORM_COUNTS = 0xce;
    // payment, continued
    GIFT_CARD_HISTORY = 0xeb;
    DISPUTE_LOSSES = 0xef;
    // webhook
    WEBHOOKS = 0x2a;
    WEBHOOK_PROGRESS = 0x2b;
    WEBHOOK_DELIVERIES = 0x2c;
    // broker, continued
    KAFKA_GROUPS = 0x2d;
    // past_order
    PAST_ORDERS = 0x52;
    PAST_ORDERS_BY_NUMBER = 0x53;
    PAST_ORDERS_BY_CUSTOMER = 0x54;
    // restore
    LAST_RESTORE = 0x85;
    RECONCILIATIONS = 0x86;
    RESOLVED_UNMATCHED = 0x87;
}

/// The value of an index whose keys hold everything.
#[derive(Debug, Clone, Copy, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct Present;

storage::versioned!(Present, 1);
