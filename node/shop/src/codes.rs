//! The error codes of the HTTP API, each with its status, title and advice. Append-only: a code's position is
//! its stored form, and its text is a contract.

use std::fmt;

use serde::{Deserialize, Serialize};

macro_rules! codes {
    ($($variant:ident, $code:literal, $status:literal, $title:literal, $advice:literal;)*) => {
        /// A stable error code. Stored by position: append only.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
        pub enum Code { $(#[doc = $title] $variant,)* }

        impl Code {
            pub const ALL: &'static [Code] = &[$(Code::$variant,)*];
            /// The code as clients see it.
            pub const fn as_str(self) -> &'static str { match self { $(Code::$variant => $code,)* } }
            /// The HTTP status of the response (RFC 9110).
            pub const fn status(self) -> u16 { match self { $(Code::$variant => $status,)* } }
            /// One line that says what happened.
            pub const fn title(self) -> &'static str { match self { $(Code::$variant => $title,)* } }
            /// What the reader of the error can do.
            pub const fn advice(self) -> &'static str { match self { $(Code::$variant => $advice,)* } }
        }
    };
}

codes! {
    // Requests that the node cannot read.
    MalformedBody, "malformed_body", 400, "The request body is malformed", "Send UTF-8 JSON with `Content-Type: application/json`. The pointer shows where the error is.";
    UnknownParameter, "unknown_parameter", 400, "Unknown query parameter", "Remove the parameter or correct its name. /openapi.json lists the parameters of each route.";
    InvalidParameter, "invalid_parameter", 400, "A parameter or header has an invalid value", "Correct the parameter given in the detail.";
    IdempotencyKeyMissing, "idempotency_key_missing", 400, "This request moves money or stock and requires an Idempotency-Key", "Send an `Idempotency-Key` header with a new unique value, such as a UUID. Reuse the value only to retry the same request.";
    InvalidValue, "invalid_value", 422, "Invalid value", "Correct the field at the pointer. The detail gives the allowed values.";
    BodyTooLarge, "body_too_large", 413, "The request body is too large", "Send a smaller body. The detail gives the limit.";
    UnsupportedMediaType, "unsupported_media_type", 415, "This route does not support the Content-Type", "Send `Content-Type: application/json`, or the media type that /openapi.json lists for this route.";
    HeadersTooLarge, "headers_too_large", 431, "The request headers are too large or too many", "Send fewer or shorter headers.";
    RequestTimeout, "request_timeout", 408, "The request was not received in time", "Send the request again, without pauses.";
    BadRequest, "bad_request", 400, "The HTTP request is malformed or ambiguous", "Send one Content-Length or chunked body, one Host, and no control characters.";
    // Authentication and authorization.
    Unauthenticated, "unauthenticated", 401, "Credentials are missing or invalid", "Send `Authorization: Bearer` with an access token or an API key that is neither expired nor revoked.";
    Forbidden, "forbidden", 403, "Permission denied", "Use credentials that have the scope given in the detail.";
    RateLimited, "rate_limited", 429, "Too many requests", "Retry after the number of seconds in the Retry-After header.";
    // Resources and their revisions.
    NotFound, "not_found", 404, "Resource not found", "Check the id or path, and that the resource belongs to you.";
    MethodNotAllowed, "method_not_allowed", 405, "Method not allowed for this path", "Use a method listed in the Allow header.";
    AlreadyExists, "already_exists", 409, "Resource already exists", "Use a different name, or update the existing resource.";
    PreconditionRequired, "precondition_required", 428, "This request requires an If-Match header", "Read the resource and send its ETag as If-Match.";
    PreconditionFailed, "precondition_failed", 412, "The resource has changed since you read it", "Read the resource again, and apply your change to the current revision.";
    Conflict, "conflict", 409, "The request conflicts with the current state of the resource", "Read the resource again. The detail gives its state.";
    LimitReached, "limit_reached", 409, "Limit reached", "The detail gives the limit.";
    // Idempotency.
    IdempotencyKeyReused, "idempotency_key_reused", 422, "This Idempotency-Key was already used with a different request body", "Use a new key for each new request. Reuse a key only with the same body.";
    IdempotencyInProgress, "idempotency_in_progress", 409, "An identical request is still in progress", "Retry after the number of seconds in the Retry-After header. You will receive the same response.";
    // Placing an order, in the order in which the checks run.
    CartChanged, "cart_changed", 412, "The cart has changed", "Show the customer the current cart, then place the order again.";
    TotalChanged, "total_changed", 409, "The total differs from the expected total", "Show the customer the total given in the detail, then place the order with that total.";
    SkuNotSellable, "sku_not_sellable", 422, "A line item cannot be sold", "Remove the line item at the pointer. Its product is unknown, is not published, or has no price in this currency.";
    CouponExhausted, "coupon_exhausted", 409, "The coupon can no longer be used", "Place the order without the coupon.";
    OutOfStock, "out_of_stock", 409, "There is not enough stock", "Reduce the quantity of the line items at the pointers, or remove them.";
    // Orders, stock, payments.
    StockChanged, "stock_changed", 409, "The stock on hand does not match `if_on_hand`", "Read the current stock, then retry if the change still applies.";
    StockNegative, "stock_negative", 409, "The change would remove more stock than is available", "The detail gives the available quantity.";
    PaymentInProgress, "payment_in_progress", 409, "A payment for this order is in progress", "Wait for the payment to finish, or cancel it. The detail identifies the attempt.";
    ProviderNotEnabled, "provider_not_enabled", 422, "This payment provider is not enabled", "Use an enabled provider, or enable this provider in the configuration.";
    AmountExceeded, "amount_exceeded", 422, "The amount exceeds what can be captured or refunded", "The detail gives the remaining amount.";
    StaleEpoch, "stale_epoch", 409, "The lease or consumer group has a newer epoch", "As a consumer, send a heartbeat to get the current epoch and the position to resume from. A worker needs no action: the holder of the newer epoch does the work.";
    // The cluster.
    NotReady, "not_ready", 503, "This node is not ready to serve requests", "Retry after the number of seconds in the Retry-After header, or use another node.";
    NoQuorum, "no_quorum", 503, "A majority of nodes is unreachable: the request was not accepted", "Retry with the same key after the Retry-After delay. If the error persists, `shopctl status` shows which nodes to start.";
    OutcomeUnknown, "outcome_unknown", 503, "The request may or may not have been executed", "Retry with the same Idempotency-Key. The request is executed at most once.";
    Overloaded, "overloaded", 503, "This node is overloaded", "Retry after the number of seconds in the Retry-After header.";
    IndexNotReached, "index_not_reached", 503, "This replica did not reach Shopnode-Min-Index in time", "Retry, or use another node.";
    CommandTooLarge, "command_too_large", 413, "The change is too large for one command", "Split the change. A command is limited to 1 MiB, to 256 KiB once compressed, and to 20,000 changed keys.";
    Internal, "internal", 500, "Internal server error", "Report the request_id to the operator. The node's log has the cause.";
    StorageFault, "storage_fault", 503, "This node is shutting down after a storage failure", "Use another node. The operator can find the cause in this node's log.";
    WebhookSignature, "webhook_signature", 400, "The webhook signature is missing, invalid or too old", "Check that both sides use the same endpoint secret, and that their clocks are correct.";
    GatewayTimeout, "gateway_timeout", 504, "The request did not complete before its deadline", "Retry with the same Idempotency-Key.";
    // Joining the cluster.
    TokenUnknown, "token_unknown", 403, "Join token not found", "Check that you copied the entire token, or create a new one: `shopctl token create`.";
    TokenExpired, "token_expired", 403, "The join token has expired", "Create a new token: `shopctl token create`.";
    TokenUsed, "token_used", 409, "The join token was already used by another machine", "Create a new token: `shopctl token create`. If you do not recognize the node that used the token, remove that node.";
    TokenRevoked, "token_revoked", 403, "The join token was revoked", "Create a new token: `shopctl token create`.";
    NodeRemoved, "node_removed", 409, "The node was permanently removed from the cluster", "Join the machine again as a new node, with a new token and an empty data directory.";
    // Backups.
    BackupNotConfigured, "backup_not_configured", 409, "Backups are not configured on this node", "Set backup.passphrase_file and either backup.directory or backup.s3.url in the node's configuration, or use a node that has these settings.";
    BackupUnusable, "backup_unusable", 503, "Backups are currently unavailable on this node", "The detail gives the cause: the directory, the bucket or a secret file. See the node's log for more information.";
    // The cluster's members.
    NotLeader, "not_leader", 503, "The leader could not be reached", "Retry after the number of seconds in the Retry-After header. `shopctl leader show` shows the current leader.";
    MemberUnknown, "member_unknown", 404, "The node is not a member of the Raft group", "`shopctl member list` shows the members. A node that has just joined becomes a member within seconds.";
    MemberNotVoter, "member_not_voter", 409, "The node is not a voter", "Promote the node first: `shopctl member promote`.";
    MemberBehind, "member_behind", 409, "A node has not caught up with the log, the images or the files", "Wait until `shopctl member list` shows a small lag and nothing left to copy, then retry. If the figures do not fall, check that node's log and free disk space.";
    MemberSilent, "member_silent", 409, "The node is not responding", "Check whether the node is down or disconnected, or specify another node.";
    LastVoter, "last_voter", 409, "The node is the only voter in service", "Promote, undrain or restart another node first.";
    QuorumWouldBeLost, "quorum_would_be_lost", 409, "The remaining nodes would lose quorum", "Bring the unreachable nodes listed in the detail back online, or first remove those that are permanently lost.";
    AddressTaken, "address_taken", 409, "Another node already uses this address", "Give each node a unique address, or remove the node that previously used this address.";
    LeaderNotTransferred, "leader_not_transferred", 503, "Leadership was not transferred to the requested node", "The detail gives the current leader. Retry if you still want a different leader.";
    MembershipRefused, "membership_refused", 409, "This membership change is not possible right now", "Another membership change may be in progress. Retry in a few seconds.";
    AuthorityInUse, "authority_in_use", 409, "Nodes still use certificates from this certificate authority", "Nodes renew their certificates with the new CA automatically: see `shopctl authority list`. Unreachable nodes would be locked out. Bring them back online, remove them, or retire the CA with --ignore-silent.";
    // Upgrades.
    LevelTooLow, "level_too_low", 409, "The cluster's active version is too low for this request", "Upgrade every node, then run `shopctl upgrade finalize`. `shopctl upgrade status` shows the remaining steps.";
    UpgradeIncomplete, "upgrade_incomplete", 409, "Not every node supports the next active version", "Upgrade the nodes listed in the detail, bring them back online, or remove those that are permanently lost. Then retry.";
    // Clocks.
    ClockAhead, "clock_ahead", 503, "The leader's clock is far ahead of the shop's time, and no majority of clocks confirms it: the request was not accepted", "`shopctl clock list` shows every node's clock. Correct the wrong clocks and restart their nodes. If too few clocks can be compared, confirm a correct one with `shopctl clock confirm NODE`.";
    // Disks.
    DiskFull, "disk_full", 507, "The nodes' disks are nearly full: the request was not accepted", "Free up disk space or enlarge the disks. `shopctl status` lists the affected nodes. The shop then resumes automatically, and you can retry with the same key. Reads, cancellations and refunds still work in the meantime.";
    // Customers who sign in.
    SignInOff, "sign_in_off", 409, "Customer sign-in is not enabled for this shop", "On every node, set `http.public_url` to the shop's https:// URL, and restart the node. Set a mail server with `shopctl email connect`, or in `mail.smtp_url`.";
    SignInCodeInvalid, "sign_in_code_invalid", 422, "The code is incorrect, was already used or has expired", "Enter the code from the most recent email on the device that requested it, or request a new code.";
    CrossSite, "cross_site", 403, "The request did not come from the shop's own pages", "Send the request from the shop's own pages. Clients other than browsers send the session as `Authorization: Bearer`.";
    EmailChanged, "email_changed", 409, "The email address of this account has changed", "Sign in with the new address. If you did not make this change, use the link in the email that notified you of it.";
    RecentSignInNeeded, "recent_sign_in_needed", 401, "This change requires a recent sign-in", "Sign in again, then retry the request.";
    // Staff who sign in.
    SignInFailed, "sign_in_failed", 422, "Sign-in failed", "Check your email address and password, and enter the current code from your authenticator app. If you have lost your credentials, another staff member can send you a new invitation: `shopctl staff reset`.";
    InvitationInvalid, "invitation_invalid", 422, "The invitation was already used, was replaced or has expired", "If you have already accepted the invitation, sign in. Otherwise ask for a new one: `shopctl staff reset`.";
    LastOwner, "last_owner", 409, "The shop would have no owner who can sign in", "Make another staff member an owner first, and wait until they have accepted their invitation.";
    // Apps for which people sign in.
    GrantInvalid, "grant_invalid", 400, "The code or token was already used, has expired or was revoked", "Sign in to the app again.";
    AppUnknown, "app_unknown", 400, "This app cannot sign users in to this shop", "Contact the app's developer: its client id or redirect URI is not registered with this shop.";
    PasskeyRefused, "passkey_refused", 422, "The passkey was not accepted", "Try again, or sign in with a code sent by email.";
    OutsideSignInFailed, "outside_sign_in_failed", 422, "Sign-in with the identity provider failed", "Try again, or sign in with a code sent by email. The node's log has the cause.";
    LastWayIn, "last_way_in", 409, "The staff member would have no sign-in method left", "Add a password, a passkey or a linked account first, then remove this sign-in method.";
    RefusedByRule, "refused_by_rule", 403, "The request was blocked by a rule of this shop", "If this is a mistake, contact the shop and quote the request_id. The node's log identifies the rule.";
    InWaitingRoom, "in_waiting_room", 503, "The shop is busy: visitors are admitted in turn", "Get a ticket from /store/v1/waiting-room, wait until its `admitted_at`, and send it as `Shopnode-Ticket`.";
    // The merchant's own storefront behind the node.
    UpstreamUnavailable, "upstream_unavailable", 502, "The storefront is not responding", "Try again. If the error persists, check the servers in `edge.upstream.addresses`. The node's log shows which ones are failing.";
    UpstreamTimeout, "upstream_timeout", 504, "The storefront took too long to respond", "Try again. If the error persists, make the storefront faster or increase `edge.upstream.timeout_ms`.";
    // Prices.
    CouponNotApplicable, "coupon_not_applicable", 422, "The code does not apply to this order", "The detail gives the reason. Correct the code or the cart, or place the order without the code.";
    CouponHeld, "coupon_held", 409, "The remaining uses of this code are reserved by unpaid orders", "Try again later. A use is released when its order is canceled or expires. If that order is yours, pay for it or cancel it.";
    NoDelivery, "no_delivery", 409, "The destination or shipping method is not available for this order", "The detail lists the available destinations or shipping methods.";
    TaxUnavailable, "tax_unavailable", 503, "The tax provider did not respond: the request was not accepted", "Check the postal code, and retry with the same key. The node's log has the cause. With the provider `outside_or_own`, the shop falls back to its own rates.";
    GiftCardNotUsable, "gift_card_not_usable", 422, "The gift card cannot be used for this order", "The detail gives the reason. Correct the code, or use another payment method.";
    // Payments.
    AmountNotChargeable, "amount_not_chargeable", 422, "This amount cannot be charged to a card", "The detail gives the minimum and maximum amounts. Change the order, or use another payment method.";
    GiftCardLimitExceeded, "gift_card_limit_exceeded", 403, "The gift card exceeds your limit", "Ask a staff member whose role has `staff:write`, such as a manager. They can also raise `refund_limit_minor` in the staff settings.";
    ProviderUnavailable, "provider_unavailable", 503, "The payment provider did not respond: the request was not accepted", "Retry later. The node's log has the cause.";
    // The read model.
    ReadModelUnavailable, "read_model_unavailable", 503, "Search, reports and SQL are unavailable on this node", "Retry later, or use another node. The detail shows the progress of the rebuild. Orders are not affected.";
    QueryInvalid, "query_invalid", 422, "The SQL query is invalid or not allowed", "Correct the query at the position in the detail. It must be one SELECT statement in SQLite's dialect. `shopctl sql .schema` lists the tables.";
    QueryLimitExceeded, "query_limit_exceeded", 422, "The query exceeded a limit on time, rows or memory", "Add a filter or a LIMIT clause. For large analyses, download a copy with `shopctl export sqlite`.";
    // Quantity rules.
    QuantityBelowMinimum, "quantity_below_minimum", 422, "The quantity is below the minimum", "Order at least the quantity in the detail. All lines of a variant count together.";
    QuantityAboveMaximum, "quantity_above_maximum", 422, "The quantity is above the maximum", "Order at most the quantity in the detail. All lines of a variant count together.";
    QuantityNotMultiple, "quantity_not_multiple", 422, "The quantity is not a multiple of the pack size", "Order a multiple of the quantity in the detail. All lines of a variant count together.";
    CustomerRequired, "customer_required", 422, "Guests cannot order a product with a limit per customer", "Sign in, or remove the line. An API client sends the `customer_id` of one of its customers.";
    CustomerLimitExceeded, "customer_limit_exceeded", 409, "The order exceeds the product's limit per customer", "Order fewer units. Unpaid orders count until they are canceled or expire. Staff can override the limit in a draft order.";
    // Wholesale.
    CustomerGroupRequired, "customer_group_required", 403, "The shop sells only to approved business customers", "Sign in as a customer in one of the shop's `wholesale_groups`. API clients need the scope `catalog:read` or `orders:place`.";
    // Downloads.
    RangeNotSatisfiable, "range_not_satisfiable", 416, "The requested range begins after the end of the file", "Content-Range has the size of the file. If your copy has that size, the download is complete. Otherwise download it from the start.";
    DownloadUnavailable, "download_unavailable", 403, "The file cannot be downloaded now", "The order's downloads give the reason in `access`: `shopctl order downloads ORDER`.";
    // Advice of extensions.
    OrderRefused, "order_refused", 422, "An extension of the shop has refused the order", "The detail is the extension's message for the shopper, as plain text. Send `details.language` to get it in the shopper's language.";
    AdviceUnavailable, "advice_unavailable", 503, "An extension gave no advice for the order: the request was not accepted", "Retry with the same key. The extension's page in the console shows its last failure. With `on_failure: continue` and a shipping method of its own, the shop takes orders without the advice.";
    // Carriers.
    CarrierUnavailable, "carrier_unavailable", 503, "The carrier did not respond", "Retry later. The detail gives the cause.";
}

impl Code {
    pub fn parse(text: &str) -> Option<Self> {
        Self::ALL.iter().copied().find(|code| code.as_str() == text)
    }
}

impl Code {
    /// Finds a code by the text that clients see.
    pub fn find(text: &str) -> Option<Self> {
        Self::ALL.iter().copied().find(|code| code.as_str() == text)
    }
}

impl fmt::Display for Code {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}
