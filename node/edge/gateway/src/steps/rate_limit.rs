//! Step 3: limits how often callers send requests (draft-ietf-httpapi-ratelimit-headers). It uses the generic cell
//! rate algorithm. Callers without credentials are counted by address and class of route. Clients are counted as a
//! whole and, if such limits are set, by class. Members of staff with a token are counted as a whole.
//!
//! A request with credentials is not counted in this step, because the next one verifies them. Bad credentials are
//! charged to their address in the class `auth`. So nobody evades a limit with invented credentials. A request for a
//! token counts only if it fails.
//!
//! Nodes exchange the number of requests that they admitted, so that a limit holds for the cluster: see [`exchange`].

mod class;
mod exchange;
mod keyed;

use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};

use axum::extract::Request;
use http::header::{AUTHORIZATION, HeaderMap, HeaderName, HeaderValue};
use shop::Code;
use shop::ids::{ClientId, CustomerId, StaffId};

pub use class::RouteClass;
pub(super) use class::is_asset;
pub use exchange::exchange;
pub(super) use keyed::Keyed;
pub use keyed::LimitStatus;

use shopnode_base::config::{RateLimit, RateLimitClass};

use super::hygiene::ClientAddress;
use crate::handler::problem::Problem;
use crate::state::app::App;

const POLICY: HeaderName = HeaderName::from_static("ratelimit-policy");
const LIMIT: HeaderName = HeaderName::from_static("ratelimit");

/// The caller that a limit counts.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Caller {
    /// An IPv4 address or an IPv6 /64, which is what a provider gives to one customer.
    Address(u64, bool),
    Client(ClientId),
    /// All callers that have no entry of their own, because the memory for entries is used up.
    Everybody,
}

impl From<ClientAddress> for Caller {
    fn from(address: ClientAddress) -> Self {
        match address.0 {
            std::net::IpAddr::V4(address) => Self::Address(u64::from(address.to_bits()), false),
            std::net::IpAddr::V6(address) => Self::Address((address.to_bits() >> 64) as u64, true),
        }
    }
}

/// The limits of this node.
pub struct RateLimits {
    read: Option<Keyed>,
    asset: Option<Keyed>,
    write: Option<Keyed>,
    order: Option<Keyed>,
    auth: Option<Keyed>,
    admin: Option<Keyed>,
    hook: Option<Keyed>,
    client: Option<Keyed>,
    client_read: Option<Keyed>,
    client_write: Option<Keyed>,
    client_order: Option<Keyed>,
    client_admin: Option<Keyed>,
    account: Option<Keyed>,
    staff: Option<Keyed>,
    image: Option<Keyed>,
    ticket: Option<Keyed>,
    tax_quote: Option<Keyed>,
    tax_lookup: Option<Keyed>,
    point_lookup: Option<Keyed>,
    point_search: Option<Keyed>,
    point_check: Option<Keyed>,
    payment_hint: Option<Keyed>,
    provider_hint: Option<Keyed>,
    advice_quote: Option<Keyed>,
    advice_lookup: Option<Keyed>,
    withdrawal: Option<Keyed>,
    form: Option<Keyed>,
    download: Option<Keyed>,
}

/// How many assets an address may load for each read that it may send.
const ASSETS_PER_READ: u32 = 10;
/// Failed sign-ins of one account, or orders claimed by their postal code: ten, and then one a minute.
const ACCOUNT: RateLimitClass = RateLimitClass { per_minute: 1, burst: 10 };
/// Requests of one staff member with a token: 500 a second. A script that sends one request after the other stays below it.
const STAFF: RateLimitClass = RateLimitClass { per_minute: 30_000, burst: 15_000 };
/// Images that nodes scale for one address. Each takes a tenth of a second of CPU time, and is then kept for everybody.
const IMAGE: RateLimitClass = RateLimitClass { per_minute: 240, burst: 240 };
/// Calls to Stripe Tax and VIES for the quotes of one address, so that one shopper cannot use up what all share.
const TAX_LOOKUP: RateLimitClass = RateLimitClass { per_minute: 1, burst: 20 };
/// Look-ups that webhooks and returning browsers cause: of one payment, and at one connected provider.
const PAYMENT_HINT: RateLimitClass = RateLimitClass { per_minute: 6, burst: 20 };
const PROVIDER_HINT: RateLimitClass = RateLimitClass { per_minute: 1_200, burst: 200 };
/// Quotes of one address that ask extensions for advice.
const ADVICE_LOOKUP: RateLimitClass = RateLimitClass { per_minute: 10, burst: 40 };
/// Calls to a carrier about pickup points: for one address, and the searches and checks of the whole shop. They leave most
/// of the carrier's own limits to labels.
const POINT_LOOKUP: RateLimitClass = RateLimitClass { per_minute: 6, burst: 20 };
const POINT_SEARCH: RateLimitClass = RateLimitClass { per_minute: 300, burst: 100 };
const POINT_CHECK: RateLimitClass = RateLimitClass { per_minute: 30, burst: 30 };
/// Withdrawals from one address without an order's token. Each sends an email to whomever it names.
const WITHDRAWAL: RateLimitClass = RateLimitClass { per_minute: 1, burst: 5 };
/// Sign-ups, back-in-stock requests and contact messages from one address.
const FORM: RateLimitClass = RateLimitClass { per_minute: 1, burst: 10 };

/// Requests for one download link, from all addresses. iOS fetches media in many ranges.
const DOWNLOAD: RateLimitClass = RateLimitClass { per_minute: 60, burst: 300 };

impl RateLimits {
    pub fn new(config: &RateLimit) -> Self {
        let keyed = |name, class: RateLimitClass| config.enabled.then(|| Keyed::new(name, class)).flatten();
        Self {
            read: keyed("read", config.read),
            asset: keyed("asset", multiplied(config.read, ASSETS_PER_READ)),
            write: keyed("write", config.write),
            order: keyed("order", config.order),
            auth: keyed("auth", config.auth),
            admin: keyed("admin", config.admin),
            hook: keyed("hook", config.hook),
            client: keyed("client", config.client),
            client_read: keyed("client_read", config.client_read),
            client_write: keyed("client_write", config.client_write),
            client_order: keyed("client_order", config.client_order),
            client_admin: keyed("client_admin", config.client_admin),
            account: keyed("account", ACCOUNT),
            staff: keyed("staff", STAFF),
            image: keyed("image", IMAGE),
            ticket: keyed("ticket", config.auth),
            // It limits a bill, so it also holds where a proxy limits the requests.
            tax_quote: Keyed::new("tax_quote", config.tax_quote),
            payment_hint: Keyed::new("payment_hint", PAYMENT_HINT),
            provider_hint: Keyed::new("provider_hint", PROVIDER_HINT),
            tax_lookup: keyed("tax_lookup", TAX_LOOKUP),
            advice_quote: Keyed::new("advice_quote", config.advice_quote),
            advice_lookup: keyed("advice_lookup", ADVICE_LOOKUP),
            point_lookup: keyed("point_lookup", POINT_LOOKUP),
            point_search: Keyed::new("point_search", POINT_SEARCH),
            point_check: Keyed::new("point_check", POINT_CHECK),
            withdrawal: keyed("withdrawal", WITHDRAWAL),
            form: keyed("form", FORM),
            download: keyed("download", DOWNLOAD),
        }
    }

    fn of(&self, class: RouteClass) -> Option<&Keyed> {
        match class {
            RouteClass::Read => self.read.as_ref(),
            RouteClass::Asset => self.asset.as_ref(),
            RouteClass::Write => self.write.as_ref(),
            RouteClass::Order => self.order.as_ref(),
            RouteClass::Auth => self.auth.as_ref(),
            RouteClass::Admin => self.admin.as_ref(),
            RouteClass::Hook => self.hook.as_ref(),
            RouteClass::Unlimited => None,
        }
    }

    /// Returns the limit of a client for one class. It applies in addition to the client's limit for all classes.
    fn of_client(&self, class: RouteClass) -> Option<&Keyed> {
        match class {
            RouteClass::Read | RouteClass::Asset => self.client_read.as_ref(),
            RouteClass::Write => self.client_write.as_ref(),
            RouteClass::Order => self.client_order.as_ref(),
            RouteClass::Admin => self.client_admin.as_ref(),
            RouteClass::Auth | RouteClass::Hook | RouteClass::Unlimited => None,
        }
    }

    /// Returns the limits by the numbers that nodes use for them in messages. Append only; never reorder.
    fn numbered(&self) -> [Option<&Keyed>; 28] {
        [
            &self.read,
            &self.write,
            &self.order,
            &self.auth,
            &self.admin,
            &self.hook,
            &self.client,
            &self.client_read,
            &self.client_write,
            &self.client_order,
            &self.client_admin,
            &self.account,
            &self.staff,
            &self.image,
            &self.ticket,
            &self.tax_quote,
            &self.tax_lookup,
            &self.withdrawal,
            &self.form,
            &self.download,
            &self.payment_hint,
            &self.provider_hint,
            &self.advice_quote,
            &self.advice_lookup,
            &self.point_lookup,
            &self.point_search,
            &self.point_check,
            &self.asset,
        ]
        .map(Option::as_ref)
    }

    /// Takes the usage that was not yet published to the other nodes, of at most `limit` callers: class, caller,
    /// requests.
    fn take_unpublished(&self, limit: usize) -> Vec<(u8, Caller, u32)> {
        let mut unpublished = Vec::new();
        for (class, keyed) in (0..).zip(self.numbered()) {
            let taken =
                keyed.map(|keyed| keyed.take_unpublished(limit - unpublished.len())).unwrap_or_default();
            unpublished.extend(taken.into_iter().map(|(caller, requests)| (class, caller, requests)));
        }
        unpublished
    }

    /// Counts requests that another node admitted. A class that is unknown or has no limit here is ignored.
    fn charge_elsewhere(&self, class: u8, caller: Caller, requests: u32) {
        if let Some(keyed) = self.numbered().get(usize::from(class)).copied().flatten() {
            keyed.charge_elsewhere(caller, requests);
        }
    }

    /// Charges failed credentials to the caller's address.
    ///
    /// # Errors
    /// `rate_limited` after too many failures.
    pub fn charge_failure(&self, address: ClientAddress) -> Result<(), Problem> {
        self.auth.as_ref().map_or(Ok(()), |keyed| keyed.charge(address.into()).map(drop).map_err(refused))
    }

    /// Checks whether the next failure of this address would be refused. It counts nothing.
    ///
    /// # Errors
    /// `rate_limited` after too many failures.
    pub fn check_failures(&self, address: ClientAddress) -> Result<(), Problem> {
        self.auth.as_ref().map_or(Ok(()), |keyed| keyed.check(address.into()).map_err(refused))
    }

    /// Counts a failed sign-in of an account, or of a device that has signed in before. Returns whether there were few so far.
    pub fn charge_account(&self, account: [u8; 16]) -> bool {
        let account = Caller::Client(ClientId(account));
        self.account.as_ref().is_none_or(|keyed| keyed.charge(account).is_ok())
    }

    /// Counts a postal code that a customer typed to claim orders.
    ///
    /// # Errors
    /// `rate_limited` after too many.
    pub fn charge_claim(&self, customer: CustomerId) -> Result<(), Problem> {
        let customer = Caller::Client(ClientId(customer.0));
        self.account.as_ref().map_or(Ok(()), |keyed| keyed.charge(customer).map(drop).map_err(refused))
    }

    /// Returns whether an account, or a device, has had few failed sign-ins.
    pub fn is_trusted(&self, account: [u8; 16]) -> bool {
        let account = Caller::Client(ClientId(account));
        self.account.as_ref().is_none_or(|keyed| keyed.check(account).is_ok())
    }

    /// Counts an image that this node scales for an address. Returns whether there were few so far.
    pub fn charge_image(&self, address: ClientAddress) -> bool {
        self.image.as_ref().is_none_or(|keyed| keyed.charge(address.into()).is_ok())
    }

    /// Counts a calculation at Stripe Tax for a quote. Returns whether the shop's budget covers it.
    pub fn charge_tax_quote(&self) -> bool {
        self.tax_quote.as_ref().is_none_or(|keyed| keyed.charge(Caller::Everybody).is_ok())
    }

    /// Counts a call to Stripe Tax or VIES for a shopper's quote. Returns whether the address has caused few so far.
    pub fn charge_tax_lookup(&self, address: ClientAddress) -> bool {
        self.tax_lookup.as_ref().is_none_or(|keyed| keyed.charge(address.into()).is_ok())
    }

    /// Counts a look-up of a payment at a connected provider.
    ///
    /// # Errors
    /// `rate_limited` after too many.
    pub fn charge_payment_hint(&self, connection: &str, payment: &str) -> Result<(), Problem> {
        for (limit, payment) in [(&self.payment_hint, payment), (&self.provider_hint, "")] {
            let hash = BuildHasherDefault::<DefaultHasher>::default().hash_one((connection, payment));
            let caller = Caller::Client(ClientId(u128::from(hash).to_be_bytes()));
            limit.as_ref().map_or(Ok(()), |keyed| keyed.charge(caller).map(drop).map_err(refused))?;
        }
        Ok(())
    }

    /// Counts a quote that asks extensions for advice. Returns whether the shop's budget covers it.
    pub fn charge_advice_quote(&self) -> bool {
        self.advice_quote.as_ref().is_none_or(|keyed| keyed.charge(Caller::Everybody).is_ok())
    }

    /// Counts such a quote of a shopper. Returns whether the address has caused few so far.
    pub fn charge_advice_lookup(&self, address: ClientAddress) -> bool {
        self.advice_lookup.as_ref().is_none_or(|keyed| keyed.charge(address.into()).is_ok())
    }

    /// Counts a search for pickup points, or the check of one, for the shopper and for the shop.
    ///
    /// # Errors
    /// `rate_limited` after too many.
    pub fn charge_point_lookup(&self, shopper: Option<ClientAddress>, is_check: bool) -> Result<(), Problem> {
        if let Some((keyed, address)) = self.point_lookup.as_ref().zip(shopper) {
            keyed.charge(address.into()).map_err(refused)?;
        }
        let shared = if is_check { &self.point_check } else { &self.point_search };
        shared.as_ref().map_or(Ok(()), |keyed| keyed.charge(Caller::Everybody).map(drop).map_err(refused))
    }

    /// Counts a withdrawal that does not come from an order's page.
    ///
    /// # Errors
    /// `rate_limited` after too many.
    pub fn charge_withdrawal(&self, address: ClientAddress) -> Result<(), Problem> {
        self.withdrawal
            .as_ref()
            .map_or(Ok(()), |keyed| keyed.charge(address.into()).map(drop).map_err(refused))
    }

    /// Counts a request for a download link.
    ///
    /// # Errors
    /// `rate_limited` after too many.
    pub fn charge_download(&self, link: [u8; 16]) -> Result<(), Problem> {
        let link = Caller::Client(ClientId(link));
        self.download.as_ref().map_or(Ok(()), |keyed| keyed.charge(link).map(drop).map_err(refused))
    }

    /// Counts a form that leads to an email.
    ///
    /// # Errors
    /// `rate_limited` after too many.
    pub fn charge_form(&self, address: ClientAddress) -> Result<(), Problem> {
        self.form.as_ref().map_or(Ok(()), |keyed| keyed.charge(address.into()).map(drop).map_err(refused))
    }

    /// Counts a ticket of the waiting room. Tickets have a count of their own: many visitors can share an address, and they still
    /// have to sign in.
    ///
    /// # Errors
    /// `rate_limited` after too many.
    pub fn charge_ticket(&self, address: ClientAddress) -> Result<(), Problem> {
        self.ticket.as_ref().map_or(Ok(()), |keyed| keyed.charge(address.into()).map(drop).map_err(refused))
    }

    /// Charges a request with a session token in `Authorization` to the caller's address.
    ///
    /// # Errors
    /// `rate_limited` when there were too many.
    pub fn charge_customer(
        &self,
        address: ClientAddress,
        class: RouteClass,
    ) -> Result<Option<LimitStatus>, Problem> {
        self.of(class).map(|keyed| keyed.charge(address.into())).transpose().map_err(refused)
    }

    /// Charges a request with a token in `Authorization` to the staff member who sent it.
    ///
    /// # Errors
    /// `rate_limited` when there were too many.
    pub fn charge_staff(&self, member: StaffId) -> Result<Option<LimitStatus>, Problem> {
        let member = Caller::Client(ClientId(member.0));
        self.staff.as_ref().map(|keyed| keyed.charge(member)).transpose().map_err(refused)
    }

    /// Charges a request to its client, if clients have a limit: first to the limit of the class, then to the one for
    /// all classes. Returns the status of the class's limit if it is set, else that of the other.
    ///
    /// # Errors
    /// `rate_limited` after too many requests.
    pub fn charge_client(&self, client: ClientId, class: RouteClass) -> Result<Option<LimitStatus>, Problem> {
        let charge =
            |keyed: Option<&Keyed>| keyed.map(|keyed| keyed.charge(Caller::Client(client))).transpose();
        let of_class = charge(self.of_client(class)).map_err(refused)?;
        let of_all = charge(self.client.as_ref()).map_err(refused)?;
        Ok(of_class.or(of_all))
    }
}

pub(super) fn multiplied(class: RateLimitClass, factor: u32) -> RateLimitClass {
    RateLimitClass {
        per_minute: class.per_minute.saturating_mul(factor),
        burst: class.burst.saturating_mul(factor),
    }
}

/// Counts a request against its caller's limit. Returns the status of the limit for the response.
///
/// # Errors
/// `rate_limited` after too many requests.
pub fn admit(app: &App, request: &Request) -> Result<Option<LimitStatus>, Problem> {
    let class = RouteClass::of(request.method(), request.uri().path());
    let address = request.extensions().get::<ClientAddress>().copied();
    let (Some(keyed), Some(address)) = (app.rate_limits.of(class), address) else {
        return Ok(None);
    };
    let status = match class {
        RouteClass::Auth => keyed.check(address.into()).map(|()| None),
        _ if request.headers().contains_key(AUTHORIZATION) => Ok(None),
        _ => keyed.charge(address.into()).map(Some),
    };
    status.map_err(refused)
}

/// Adds the status of a limit to the header fields of a response.
pub fn add_headers(status: &LimitStatus, headers: &mut HeaderMap) {
    for (name, text) in [(POLICY, status.policy()), (LIMIT, status.limit())] {
        if let Ok(value) = HeaderValue::from_str(&text) {
            headers.insert(name, value);
        }
    }
}

/// Makes the response to a request over its limit.
pub(super) fn refused(status: LimitStatus) -> Problem {
    let detail = format!(
        "the rate limit `{}` allows {} requests in {} s",
        status.name,
        status.burst,
        status.window_s()
    );
    let mut headers = HeaderMap::new();
    add_headers(&status, &mut headers);
    let problem = Problem::new(Code::RateLimited, detail).retry_after(status.wait_s.max(1));
    headers.into_iter().fold(problem, |problem, (name, value)| match name {
        Some(name) => problem.header(name, value),
        None => problem,
    })
}
