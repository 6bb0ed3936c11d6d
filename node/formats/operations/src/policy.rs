//! The policy of a route: access, accepted body, and consistency. The gateway enforces the policy, and the OpenAPI
//! document is completed from it. So the two cannot differ.

use shop::catalog::ImageType;
use shop::settings::Hidden;
use shop::user::Scope;

/// The largest request to an OAuth endpoint.
pub(crate) const OAUTH_BYTES: usize = 16 * 1024;
/// The largest response of an authenticator. An attestation with certificates has a few thousand bytes.
pub(crate) const PASSKEY_BYTES: usize = 64 * 1024;
/// The largest event of a payment provider.
pub(crate) const WEBHOOK_BYTES: usize = 256 * 1024;
/// The largest form of a page. The longest has some twenty short texts.
const FORM_BYTES: usize = 32 * 1024;

/// Who may call a route.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Access {
    /// Every caller. The handler checks who owns the object.
    Open,
    /// Guests, and clients that hold the scope.
    GuestOr(Scope),
    /// Clients and keys that hold the scope.
    Only(Scope),
    /// Staff that hold the scope: a key without a client, or a client with every scope. A partner may see its own
    /// customers, but not those of others.
    Staff(Scope),
    /// Staff with any scopes. The handler shows only what those allow.
    AnyStaff,
    /// A customer who is signed in. No app can take their place.
    Customer,
    /// A staff member who is signed in, with any role.
    Member,
    /// A customer who is signed in, or an app that the customer lets use the account.
    Account,
}

/// A header field that only some routes read.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Field {
    OrderToken,
    CartToken,
    /// `If-Match` where it is optional.
    Revision,
    /// `Stripe-Signature`.
    Signature,
    /// The ticket of the waiting room.
    Ticket,
}

/// The media type that a route accepts.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Media {
    /// `application/json`; for a PATCH also `application/merge-patch+json` (RFC 7396).
    Json,
    Form,
    /// CSV, zipped CSV, or an `.xlsx` workbook.
    Csv,
    /// An image in a format that browsers display.
    Image,
    /// Any type, for webhooks: the provider chooses it.
    Any,
}

impl Media {
    /// `essence` is a media type in lower case, without parameters.
    pub fn accepts(self, essence: &str) -> bool {
        match self {
            Self::Json => matches!(essence, "application/json" | "application/merge-patch+json"),
            Self::Form => essence == "application/x-www-form-urlencoded",
            Self::Csv => {
                matches!(
                    essence,
                    "text/csv"
                        | "application/zip"
                        | "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet"
                )
            }
            Self::Image => ImageType::parse(essence).is_some(),
            Self::Any => true,
        }
    }

    /// Returns what an error names as accepted.
    pub const fn wanted(self) -> &'static str {
        match self {
            Self::Json => "application/json",
            Self::Form => "application/x-www-form-urlencoded",
            Self::Csv => "text/csv",
            Self::Image => {
                "image/png, image/jpeg, image/webp, image/gif and image/avif: export a HEIC photo as JPEG"
            }
            Self::Any => "any",
        }
    }
}

/// What a route requires and promises.
#[derive(Debug, Clone, Copy)]
pub struct Policy {
    pub access: Access,
    /// Whether a request needs an `Idempotency-Key`. Every route that changes money or stock requires it.
    pub key_required: bool,
    /// Whether a request needs `If-Match`. Every route that changes one admin resource in place requires it.
    pub conditional: bool,
    /// Whether the route reads or changes the state.
    pub stateful: bool,
    /// Whether reads are local instead of linearizable, unless the request has the header `Consistency`.
    pub is_local: bool,
    pub media: Media,
    /// Further header fields that the route reads.
    pub fields: &'static [Field],
    /// The largest body in bytes. `None` means the configured limit (default 1 MiB).
    pub body_bytes: Option<usize>,
    /// Whether the route accepts unknown query parameters, because another party makes its links.
    pub any_query: bool,
    /// Whether a staff member needs to have signed in recently. Keys and clients are machines, so this is not for them.
    pub recent: bool,
    /// Whether the response to a read is the same for every caller, so that the node keeps it and gives it to others. If it
    /// shows the state, it says in `Surrogate-Key` which parts.
    pub is_same_for_all: bool,
    /// The route rejects callers from whom the shop hides this.
    pub shows: Option<Hidden>,
    /// Whether the route only reads, although its method is `POST`.
    pub changes_nothing: bool,
    /// Whether the response is a file of any size, which no other node can send in this node's place.
    pub is_download: bool,
    /// Whether the handler returns all items of a short list. The node then cuts out the page that `limit` and `cursor` ask for.
    pub is_whole_list: bool,
}

impl Policy {
    const fn new(access: Access) -> Self {
        Self {
            access,
            key_required: false,
            conditional: false,
            stateful: true,
            is_local: false,
            media: Media::Json,
            fields: &[],
            body_bytes: None,
            any_query: false,
            recent: false,
            is_same_for_all: false,
            shows: None,
            changes_nothing: false,
            is_download: false,
            is_whole_list: false,
        }
    }

    /// For every caller, from the state as this node has it.
    pub const fn open() -> Self {
        Self::new(Access::Open).local()
    }

    /// For guests and for clients with `scope`.
    pub const fn guest_or(scope: Scope) -> Self {
        Self::new(Access::GuestOr(scope))
    }

    /// For clients and keys with `scope`.
    pub const fn only(scope: Scope) -> Self {
        Self::new(Access::Only(scope))
    }

    /// For the shop's own staff, with `scope`.
    pub const fn staff(scope: Scope) -> Self {
        Self::new(Access::Staff(scope))
    }

    /// For the shop's own staff, whatever their scopes are.
    pub const fn any_staff() -> Self {
        Self::new(Access::AnyStaff)
    }

    /// For customers who are signed in.
    pub const fn customer() -> Self {
        Self::new(Access::Customer)
    }

    /// For staff members who are signed in.
    pub const fn member() -> Self {
        Self::new(Access::Member)
    }

    /// Returns a policy with the same callers, and nothing else of this one.
    pub(crate) const fn rights(self) -> Self {
        Self { recent: self.recent, ..Self::new(self.access) }
    }

    /// For a change that staff make only shortly after they have signed in.
    pub const fn recent(mut self) -> Self {
        self.recent = true;
        self
    }

    /// For a route that is closed to callers who may not see prices.
    pub const fn shows_prices(mut self) -> Self {
        self.shows = Some(Hidden::Prices);
        self
    }

    /// For a route that is closed to callers who may not see products.
    pub const fn shows_products(mut self) -> Self {
        self.shows = Some(Hidden::Products);
        self
    }

    /// For a read that nobody's credentials change, except through `Call::viewer`.
    pub const fn same_for_all(mut self) -> Self {
        self.is_same_for_all = true;
        self
    }

    /// For customers who are signed in, and for apps that they let use the account.
    pub const fn account() -> Self {
        Self::new(Access::Account)
    }

    /// For a read whose question is too long for a URL.
    pub const fn changes_nothing(mut self) -> Self {
        self.changes_nothing = true;
        self
    }

    pub const fn download(mut self) -> Self {
        self.is_download = true;
        self
    }

    pub const fn whole_list(mut self) -> Self {
        self.is_whole_list = true;
        self
    }

    /// Returns whether the handler puts `If-Match` into its command. For other writes, the node adds a precondition.
    pub fn compares_revision(&self) -> bool {
        self.conditional || self.fields.contains(&Field::Revision)
    }

    pub const fn key_required(mut self) -> Self {
        self.key_required = true;
        self
    }

    pub const fn conditional(mut self) -> Self {
        self.conditional = true;
        self
    }

    pub const fn looks_at(mut self, fields: &'static [Field]) -> Self {
        self.fields = fields;
        self
    }

    /// For a route that does not use the state.
    pub const fn stateless(mut self) -> Self {
        self.stateful = false;
        self
    }

    pub const fn takes_any_query(mut self) -> Self {
        self.any_query = true;
        self
    }

    pub const fn local(mut self) -> Self {
        self.is_local = true;
        self
    }

    pub const fn linearizable(mut self) -> Self {
        self.is_local = false;
        self
    }

    /// For the form of a page.
    pub const fn form(self) -> Self {
        self.reads(Media::Form, Some(FORM_BYTES))
    }

    pub const fn reads(mut self, media: Media, bytes: Option<usize>) -> Self {
        self.media = media;
        self.body_bytes = bytes;
        self
    }
}
