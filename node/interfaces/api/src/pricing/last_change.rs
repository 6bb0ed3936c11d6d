//! The time of the last change in the routes for rules.

use axum::response::Response;
use http::HeaderValue;
use shop::Timestamp;
use shop::audit::queries::last_change;
use shop::derived::Derived;
use shop::pricing::RulesChanged;
use shopnode_api_types::pricing::RULES_CHANGED_AT;
use shopnode_gateway::{Call, Problem};
use storage::{Fault, ReadBytes};

/// The trail has these under their promotion. They change no rule, so [`RulesChanged`] does not tell of them.
const CODE_COMMANDS: [&str; 2] = ["pricing.add_codes", "pricing.delete_codes"];

#[derive(Clone, Copy)]
pub(super) enum RuleKind {
    Promotions,
    Shipping,
    Tax,
}

/// A time after which no promotion has changed. Finding it reads the trail's index for every promotion, but it holds until
/// the next change of the rules.
struct PromotionsChangedAt(Timestamp);

impl Derived for PromotionsChangedAt {
    /// The digest of the promotions would not do: it returns to its earlier value when a new one is deleted.
    type Source = RulesChanged;

    fn derive(read: &dyn ReadBytes) -> Result<Self, Fault> {
        last_change(read, "promotions/", &CODE_COMMANDS).map(Self)
    }
}

/// Adds `Shopnode-Rules-Changed-At` to the response to a read.
pub(super) async fn with_last_change(
    call: &Call,
    kind: RuleKind,
    mut response: Response,
) -> Result<Response, Problem> {
    let app = call.app.clone();
    let changed_at = call.app.read_local(move |view| {
        Ok(match kind {
            RuleKind::Promotions => app.derived.get::<PromotionsChangedAt>(view)?.0,
            RuleKind::Shipping => last_change(view, "shipping", &[])?,
            RuleKind::Tax => last_change(view, "tax", &[])?,
        })
    });
    let at = changed_at.await?.value;
    if let Ok(at) = HeaderValue::from_str(&at.to_string()) {
        response.headers_mut().insert(RULES_CHANGED_AT, at);
    }
    Ok(response)
}
