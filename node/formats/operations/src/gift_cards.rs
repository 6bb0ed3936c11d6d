//! Gift cards.

use shop::ids::GiftCardId;
use shop::user::Scope::{OrdersPlace, PaymentsView, PaymentsWrite};
use shopnode_api_types::Empty;
use shopnode_api_types::payment::gift_card::{
    GiftBalanceView, GiftCardInput, GiftCardView, GiftCardsQuery, GiftCodeInput, GiftDetailsInput,
    GiftResendInput, RenewalInput,
};

use crate::declare::operations;
use crate::input::{Id, Json, MaybeJson, Query};
use crate::schema::List;
use crate::{Field, Policy};

operations! {
    "payments":

    /// Issues a gift card. Its code is returned only in this response, and can be emailed.
    ///
    /// A staff member without `staff:write` can issue and renew cards up to a total of `refund_limit_minor` in 24 hours.
    IssueGiftCard: POST "/admin/v1/gift-cards", Policy::only(PaymentsWrite).key_required().recent(),
        (Json<GiftCardInput>) -> 201 "The card with its code": GiftCardView;

    /// Gives a gift card a new code and re-enables it.
    ///
    /// The new code is returned only in this response. The old code becomes invalid.
    RenewGiftCard: POST "/admin/v1/gift-cards/{id}/renew", Policy::only(PaymentsWrite).key_required().recent(),
        (Id<GiftCardId>, MaybeJson<RenewalInput>) -> 200 "The card with its new code": GiftCardView;

    /// Emails a gift card that an order bought again, optionally to a corrected address.
    ///
    /// The card gets a new code, which only the email contains. The old code becomes invalid.
    ResendGiftCard: POST "/admin/v1/gift-cards/{id}/resend", Policy::only(PaymentsWrite).key_required().recent(),
        (Id<GiftCardId>, MaybeJson<GiftResendInput>) -> 200 "The card": GiftCardView;

    /// Lists the gift cards.
    ///
    /// With `ending`, a page can be empty and still have a next page.
    ListGiftCards: GET "/admin/v1/gift-cards", Policy::only(PaymentsView),
        (Query<GiftCardsQuery>) -> 200 "Gift cards": List<GiftCardView>;

    /// Returns a gift card.
    GetGiftCard: GET "/admin/v1/gift-cards/{id}", Policy::only(PaymentsView),
        (Id<GiftCardId>) -> 200 "The card": GiftCardView;

    /// Replaces the customer and the note of a gift card.
    ///
    /// To avoid overwriting another change, send `details_revision` as `If-Match: "rREVISION"`.
    PutGiftCardDetails: PUT "/admin/v1/gift-cards/{id}/details",
        Policy::only(PaymentsWrite).looks_at(&[Field::Revision]),
        (Id<GiftCardId>, Json<GiftDetailsInput>) -> 200 "The card": GiftCardView;

    /// Disables a gift card until it is renewed.
    DisableGiftCard: POST "/admin/v1/gift-cards/{id}/disable", Policy::only(PaymentsWrite),
        (Id<GiftCardId>, MaybeJson<Empty>) -> 200 "The card with its remaining balance": GiftCardView;

    "store":

    /// Returns the balance of a gift card.
    ///
    /// The request is read-only. The code is sent in the body to keep it out of logs.
    GetGiftCardBalance: POST "/store/v1/gift-cards/balance", Policy::guest_or(OrdersPlace),
        (Json<GiftCodeInput>) -> 200 "The balance": GiftBalanceView;
}
