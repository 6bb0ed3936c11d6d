//! Builds the OpenAPI document. Everything that routes have in common is added here, from their policies.

use std::collections::{BTreeMap, BTreeSet};

use http::Method;
use serde_json::Value;
use shop::user::Scope;
use shopnode_operations::described::Schemas;
use shopnode_operations::schema::PROBLEM;
use shopnode_operations::{Access, Description, Field, Policy, Route};
use utoipa::openapi::path::{Operation, Parameter, ParameterBuilder, ParameterIn};
use utoipa::openapi::schema::{ObjectBuilder, Type};
use utoipa::openapi::security::{
    ApiKey, ApiKeyValue, AuthorizationCode, ClientCredentials, Flow, Http, HttpAuthScheme, OAuth2, Scopes,
    SecurityRequirement, SecurityScheme,
};
use utoipa::openapi::{
    Components, Content, HeaderBuilder, HttpMethod, InfoBuilder, LicenseBuilder, OpenApi, OpenApiBuilder,
    Ref, RefOr, Required, Response, ResponseBuilder,
};
use utoipa::{PartialSchema, ToSchema};

use crate::operation::describe;
use crate::{lists, open};

const BEARER: &str = "bearer";
const OAUTH: &str = "oauth2";
const SESSION: &str = "session";
const STAFF_SESSION: &str = "staff_session";
const IF_MATCH: &str = r#"^(\*|"r[0-9]+"(, ?"r[0-9]+"){0,15})$"#;

/// The operations of the API.
pub struct Document(pub Vec<(Route, &'static Description)>);

impl Document {
    /// Returns the document. A node fills in `{{version}}` and `{{public_base}}`.
    pub fn build(&self) -> Value {
        let mut document = frame();
        let mut schemas = Schemas::new();
        let mut whole_lists = Vec::new();
        for (route, description) in &self.0 {
            let Route { method, path, policy } = route;
            let mut operation = describe(*route, description, &mut schemas);
            if policy.is_whole_list {
                whole_lists.extend(lists::schema_name(description));
            }
            complete(&mut operation, route);
            let method = match **method {
                Method::POST => HttpMethod::Post,
                Method::PUT => HttpMethod::Put,
                Method::PATCH => HttpMethod::Patch,
                Method::DELETE => HttpMethod::Delete,
                _ => HttpMethod::Get,
            };
            document.paths.add_path_operation(path, vec![method], operation);
        }
        lists::add_next_cursor(&mut schemas, &whole_lists);
        document.components.get_or_insert_default().schemas.extend(schemas);
        let mut document = serde_json::to_value(document).unwrap();
        open::open_responses(&mut document);
        document
    }

    /// Returns the names that two types share in the document. The later type would hide the earlier one. So
    /// could the open copy of a schema, if a type's name has the same ending.
    pub fn clashes(&self) -> BTreeSet<String> {
        let mut schemas = Schemas::new();
        for (route, description) in &self.0 {
            describe(*route, description, &mut schemas);
        }
        let last: BTreeMap<_, _> = schemas.iter().map(|(name, schema)| (name, schema)).collect();
        let hidden =
            schemas.iter().filter(|(name, schema)| last[name] != schema || name.ends_with(open::COPY_SUFFIX));
        hidden.map(|(name, _)| name.clone()).collect()
    }
}

/// Returns the document without operations.
fn frame() -> OpenApi {
    let info = InfoBuilder::new()
        .title("shopnode")
        .version("{{version}}")
        .description(Some(
            "A complete shop: catalogue, stock, carts, orders, payments, events.\n\n\
             Errors are problem details (RFC 9457). `Shopnode-Request-Id` identifies each request. Every \
             response includes `Shopnode-Index`: the response reflects at least this log index. To read \
             your own writes, send it as `Shopnode-Min-Index` with any GET, to any node. The node waits \
             until it has applied that index, or returns 503 `index_not_reached` within two seconds.\n\n\
             `Consistency: linearizable` (or `lease`) requires a quorum, and returns 503 `no_quorum` \
             within two seconds without one. `local` reads are also served by a partitioned node. \
             `Shopnode-Lag` reports how stale such a response can be: the milliseconds since the node last \
             heard from the leader. A busy node may forward a GET to another node. `Shopnode-Node` then \
             identifies that node, and the response is at least as fresh as the busy node's would be.\n\n\
             Search, the further filters of lists, reports, exports and SQL are served from the node's read \
             model, which follows its state. `Shopnode-Index` is then the index that the read model reflects. \
             These requests honor `Consistency` and `Shopnode-Min-Index` too, and return 503 \
             `index_not_reached` if the read model does not catch up within 20 seconds, by default. A search of \
             the catalogue waits for two seconds, and an export for several minutes. While a node rebuilds its read model, it forwards such a GET to another \
             node, or returns 503 `read_model_unavailable` with its progress.\n\n\
             Any node accepts any request. A request that returns 503 `no_quorum`, `not_ready` or \
             `clock_ahead`, or 507 `disk_full`, was not executed. After `outcome_unknown`, retry with the \
             same `Idempotency-Key`: the request is executed only once.\n\n\
             Later releases add operations, optional parameters, and fields and values in any response. Clients \
             must tolerate them: `x-extensible-enum` lists only the values so far. Requests are strict. Where both \
             have the same object or set, the response's schema has a name that ends in `Output`.",
        ))
        .license(Some(LicenseBuilder::new().name("Apache-2.0").identifier(Some("Apache-2.0")).build()))
        .build();
    let mut components = Components::new();
    add::<shopnode_api_types::Problem>(&mut components);
    // Only parameters use these types, and utoipa does not collect the types of parameters.
    add::<shopnode_api_types::Cursor>(&mut components);
    add::<shopnode_api_types::Limit>(&mut components);
    add::<shopnode_api_types::Sort>(&mut components);
    add::<shop::Timestamp>(&mut components);
    add::<shop::catalog::Slug>(&mut components);
    add::<shop::catalog::Status>(&mut components);
    add::<shop::ids::ClientId>(&mut components);
    // Every GET from the state accepts this field. The document lists it once and not at each route.
    let min_index = header(
        "Shopnode-Min-Index",
        "Waits until the response can reflect the given log index.",
        false,
        |text| text.pattern(Some("^[0-9]{1,19}$")),
    );
    components.parameters.insert("Shopnode-Min-Index".to_owned(), RefOr::T(min_index));
    let about_version = "The release that the client was written for, such as `0.5`. One that is no longer served is refused.";
    let version = header("Shopnode-Version", about_version, false, |text| text);
    components.parameters.insert("Shopnode-Version".to_owned(), RefOr::T(version));
    for (status, (title, extra)) in problems() {
        components.responses.insert(format!("Problem{status}"), RefOr::T(problem_response(title, extra)));
    }
    let key = "An access token from /oauth/token, or an API key (`sk_…`).";
    components.security_schemes.insert(
        BEARER.to_owned(),
        SecurityScheme::Http(Http::builder().scheme(HttpAuthScheme::Bearer).description(Some(key)).build())
            .into(),
    );
    let about_session = "A customer's session, from POST /store/v1/session. Apps send it as `bearer`.";
    let session = ApiKeyValue::with_description("__Host-shop", about_session);
    components
        .security_schemes
        .insert(SESSION.to_owned(), SecurityScheme::ApiKey(ApiKey::Cookie(session)).into());
    let about_staff =
        "A staff member's session, from POST /admin/v1/session. API clients send it as `bearer`.";
    let session = ApiKeyValue::with_description("__Host-staff", about_staff);
    components
        .security_schemes
        .insert(STAFF_SESSION.to_owned(), SecurityScheme::ApiKey(ApiKey::Cookie(session)).into());
    let scopes = Scopes::from_iter(Scope::ALL.iter().map(|scope| (scope.as_str(), about(*scope))));
    let address = |name: &str| "{{public_base}}/oauth/".to_owned() + name;
    let flows = [
        Flow::AuthorizationCode(AuthorizationCode::new(
            address("authorize"),
            address("token"),
            scopes.clone(),
        )),
        Flow::ClientCredentials(ClientCredentials::new(address("token"), scopes)),
    ];
    components.security_schemes.insert(OAUTH.to_owned(), SecurityScheme::OAuth2(OAuth2::new(flows)).into());
    OpenApiBuilder::new().info(info).components(Some(components)).build()
}

fn add<T: ToSchema + PartialSchema>(components: &mut Components) {
    let mut inner = Vec::new();
    T::schemas(&mut inner);
    components.schemas.extend(inner);
    components.schemas.insert(T::name().into_owned(), T::schema());
}

/// A title, and the header fields of the response with their descriptions.
type Shared = (&'static str, &'static [(&'static str, &'static str)]);

/// Returns the problems that routes share, by status.
fn problems() -> BTreeMap<&'static str, Shared> {
    const RETRY: (&str, &str) = ("Retry-After", "Seconds to wait (RFC 9110, section 10.2.3)");
    BTreeMap::from([
        ("400", ("The request is malformed", &[][..])),
        (
            "401",
            ("Credentials are missing or invalid", &[("WWW-Authenticate", "The challenge (RFC 6750)")][..]),
        ),
        (
            "403",
            (
                "The credentials lack the required scope or customer group",
                &[("WWW-Authenticate", "The challenge (RFC 6750)")][..],
            ),
        ),
        ("404", ("Resource not found", &[][..])),
        ("405", ("Method not allowed for this path", &[("Allow", "The allowed methods")][..])),
        ("408", ("The request timed out", &[][..])),
        (
            "409",
            (
                "The request conflicts with the current state, or a request with the same idempotency key is \
                 in progress",
                &[RETRY][..],
            ),
        ),
        ("412", ("The resource has changed", &[][..])),
        ("413", ("The body is too large", &[][..])),
        ("415", ("Unsupported media type", &[][..])),
        ("422", ("A value is invalid or out of range", &[][..])),
        ("428", ("If-Match is missing", &[][..])),
        ("429", ("Too many requests", &[RETRY][..])),
        ("431", ("The header fields are too large", &[][..])),
        ("500", ("Internal server error", &[][..])),
        (
            "503",
            (
                "This node is temporarily unable to serve the request, for example because it lacks a quorum \
                 (`no_quorum`), is behind (`index_not_reached`) or is rebuilding its read model \
                 (`read_model_unavailable`)",
                &[RETRY][..],
            ),
        ),
        ("504", ("The deadline was exceeded", &[][..])),
    ])
}

fn problem_response(title: &str, extra: &[(&str, &str)]) -> Response {
    let content = Content::new(Some(Ref::from_schema_name("Problem")));
    let response = ResponseBuilder::new().description(title).content(PROBLEM[0], content);
    extra
        .iter()
        .fold(response, |response, (name, about)| {
            let text = ObjectBuilder::new().schema_type(Type::String);
            response.header(*name, HeaderBuilder::new().schema(Some(text)).description(Some(*about)).build())
        })
        .build()
}

/// Completes an operation from the policy of its route: parameters, security, and all errors that the pipeline can
/// answer with.
fn complete(operation: &mut Operation, route: &Route) {
    let policy = &route.policy;
    let has_body = operation.request_body.is_some();
    let has_path = operation.parameters.iter().flatten().any(
        |parameter| matches!(parameter, RefOr::T(parameter) if parameter.parameter_in == ParameterIn::Path),
    );
    let changes = route.method != Method::GET && !policy.changes_nothing;
    let is_webhook = policy.fields.contains(&Field::Signature);
    let mut statuses = vec!["400", "401", "405", "408", "413", "429", "431", "500", "503", "504"];
    if !matches!(policy.access, Access::Open) || policy.shows.is_some() {
        statuses.push("403");
    }
    if has_path || is_webhook {
        statuses.push("404");
    }
    if has_body {
        statuses.extend(["415", "422"]);
    }
    if changes && policy.stateful {
        statuses.extend(["404", "409", "422"]);
    }
    if !changes && operation.responses.responses.contains_key("304") {
        statuses.push("412");
    }
    if policy.conditional {
        statuses.extend(["412", "428"]);
    }
    if route.honours_if_match() || (changes && policy.stateful) {
        statuses.push("412");
    }
    for status in statuses {
        let reference = RefOr::Ref(Ref::from_response_name(format!("Problem{status}")));
        operation.responses.responses.entry(status.to_owned()).or_insert(reference);
    }
    let parameters = operation.parameters.get_or_insert_with(Vec::new);
    parameters.extend(headers(policy, changes).into_iter().map(RefOr::T));
    if route.honours_if_match() && !policy.compares_revision() {
        let about = "The ETag of the resource, or `*`. Any other tag gets 412, as does each tag if the resource has none.";
        parameters.push(RefOr::T(header("If-Match", about, false, |text| text.pattern(Some(IF_MATCH)))));
    }
    operation.security = Some(security(policy.access));
}

fn headers(policy: &Policy, changes: bool) -> Vec<Parameter> {
    let mut parameters = Vec::new();
    let is_webhook = policy.fields.contains(&Field::Signature);
    if changes && policy.stateful && !is_webhook {
        let about = "1 to 255 printable ASCII characters. A retry with the same key and body returns the same \
             response.";
        parameters.push(header("Idempotency-Key", about, policy.key_required, |text| {
            text.min_length(Some(1)).max_length(Some(255)).pattern(Some("^[ -~]+$"))
        }));
    }
    if policy.conditional {
        let about = "The ETag of the resource when it was read, a list of ETags, or `*`.";
        parameters.push(header("If-Match", about, true, |text| text.pattern(Some(IF_MATCH))));
    }
    for field in policy.fields {
        parameters.push(match field {
            Field::OrderToken => {
                header("shopnode-order-token", "The `order_token` of a guest's order.", false, |text| text)
            }
            Field::CartToken => {
                header("shopnode-cart-token", "The `cart_token` of a guest's cart.", false, |text| text)
            }
            Field::Revision => {
                let about = "The ETag of the record. If the record has changed since, the response is 412.";
                header("If-Match", about, false, |text| text.pattern(Some(IF_MATCH)))
            }
            Field::Signature => {
                header("Stripe-Signature", "Timestamp and signature of the body.", true, |text| text)
            }
            Field::Ticket => {
                header("shopnode-ticket", "The visitor's waiting room `ticket`.", false, |text| text)
            }
        });
    }
    if policy.stateful && !changes {
        let standard = if policy.is_local { "local" } else { "linearizable" };
        let about = format!("The read consistency level (default: {standard}).");
        parameters.push(header("Consistency", &about, false, |text| {
            text.enum_values(Some(["linearizable", "lease", "local"]))
        }));
    }
    parameters
}

fn header(
    name: &str,
    about: &str,
    required: bool,
    schema: impl FnOnce(ObjectBuilder) -> ObjectBuilder,
) -> Parameter {
    ParameterBuilder::new()
        .name(name)
        .parameter_in(ParameterIn::Header)
        .description(Some(about))
        .required(if required { Required::True } else { Required::False })
        .schema(Some(schema(ObjectBuilder::new().schema_type(Type::String))))
        .build()
}

fn security(access: Access) -> Vec<SecurityRequirement> {
    let nobody = SecurityRequirement::default();
    let by = |scope: Scope| {
        vec![
            SecurityRequirement::new(BEARER, Vec::<String>::new()),
            SecurityRequirement::new(OAUTH, [scope.as_str()]),
        ]
    };
    match access {
        Access::Open => vec![nobody],
        Access::Customer => {
            [SESSION, BEARER].map(|name| SecurityRequirement::new(name, Vec::<String>::new())).to_vec()
        }
        Access::Account => {
            let names = [SESSION, BEARER].map(|name| SecurityRequirement::new(name, Vec::<String>::new()));
            names.into_iter().chain([SecurityRequirement::new(OAUTH, [Scope::Account.as_str()])]).collect()
        }
        Access::GuestOr(scope) => std::iter::once(nobody).chain(by(scope)).collect(),
        Access::Member | Access::AnyStaff => {
            [STAFF_SESSION, BEARER].map(|name| SecurityRequirement::new(name, Vec::<String>::new())).to_vec()
        }
        Access::Only(scope) | Access::Staff(scope) => {
            let staff = SecurityRequirement::new(STAFF_SESSION, Vec::<String>::new());
            by(scope).into_iter().chain([staff]).collect()
        }
    }
}

/// Describes what a scope allows.
const fn about(scope: Scope) -> &'static str {
    match scope {
        Scope::CatalogRead => "See the whole catalogue, drafts included",
        Scope::CatalogWrite => "Change the catalogue, import products",
        Scope::StockRead => "See stock, locations and movements",
        Scope::StockWrite => "Change stock and locations",
        Scope::OrdersPlace => "Place orders, and see and cancel one's own",
        Scope::OrdersRead => "`orders:view` and `reports:read`, and export orders and invoices",
        Scope::OrdersWrite => {
            "`orders:ship` and `orders:edit`, with the refunds that these cause, and import orders"
        }
        Scope::PaymentsRead => "`payments:view`, and export payments, gift cards and the books",
        Scope::PaymentsWrite => "Capture, void and refund payments, and issue gift cards",
        Scope::CustomersRead => "See customers: one's own record, or all customers for staff",
        Scope::CustomersWrite => "Change and erase customers: one's own record, or all customers for staff",
        Scope::ClientsWrite => "Create and revoke API clients and keys",
        Scope::EventsRead => "Read the event feed and topics",
        Scope::EventsWrite => "Create topics and publish events to them",
        Scope::SettingsWrite => "See and change the shop's settings",
        Scope::ClusterRead => "See the cluster status",
        Scope::ClusterWrite => "Add, drain and remove nodes, and change cluster settings",
        Scope::BackupsWrite => "Create, list and verify backups",
        Scope::StaffWrite => "See, invite and disable staff members, and change roles",
        Scope::OpenId => "For apps: identify the signed-in user",
        Scope::Profile => "For apps: see the user's name",
        Scope::Email => "For apps: see the user's email address",
        Scope::Address => "For apps: see the customer's postal address",
        Scope::Phone => "For apps: see the customer's phone number",
        Scope::OfflineAccess => "For apps: stay signed in",
        Scope::Account => "For apps: see and change the customer's data, addresses, carts and orders",
        Scope::LogsRead => "Search the logs and traces of all nodes",
        Scope::ThemesWrite => "Push, preview and publish themes of the storefront, except their scripts",
        Scope::SqlRead => "Run SQL queries on the tables that the other scopes allow",
        Scope::OrdersView => "See all orders, with their labels, returns and invoices",
        Scope::OrdersShip => "Ship orders, buy labels, write notes and receive returns",
        Scope::OrdersEdit => "Change and cancel orders, drafts, invoices and returns, unless money goes back",
        Scope::PaymentsView => "See all payments and gift cards",
        Scope::ReportsRead => "See the reports of sales, tax and traffic",
        Scope::AuditRead => "See what staff and API clients have changed",
    }
}
