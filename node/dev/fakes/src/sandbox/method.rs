//! The cards of the sandbox.

/// The behaviour of a card when it is charged. The names of Stripe's own test cards work too.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Method {
    /// The card pays.
    Ok,
    /// The card's bank refuses.
    Declined,
    /// The card's holder must confirm the payment on a page first.
    ThreeDs,
    /// The card pays, and the response comes late.
    Slow,
    /// The card pays, and the response never comes.
    DropResponse,
}

impl Method {
    pub(super) fn parse(name: &str) -> Option<Method> {
        Some(match name {
            "card_ok" | "pm_card_visa" => Method::Ok,
            "card_declined" | "pm_card_visa_chargeDeclined" => Method::Declined,
            "card_3ds" | "pm_card_authenticationRequired" => Method::ThreeDs,
            "card_slow" => Method::Slow,
            "card_drop_response" => Method::DropResponse,
            _ => return None,
        })
    }

    pub(super) fn as_str(self) -> &'static str {
        match self {
            Method::Ok => "card_ok",
            Method::Declined => "card_declined",
            Method::ThreeDs => "card_3ds",
            Method::Slow => "card_slow",
            Method::DropResponse => "card_drop_response",
        }
    }
}
