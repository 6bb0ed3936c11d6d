//! Discounts and gift cards.

mod choices;
mod codes;
mod discount;
mod gift_cards;
mod giving;
pub mod sales;

use shopnode_gateway::Routes;
use shopnode_operations as op;

use crate::kit::ConsoleRoutes;

/// `new` is a valid name of a discount, and `-` is none.
const NEW: &str = "/console/discounts/-/new";

pub fn routes(routes: Routes) -> Routes {
    routes
        .get("/console/discounts", discount::list, op::ListPromotions)
        .get(NEW, discount::blank, op::PutPromotion)
        .post(NEW, discount::create, op::PutPromotion)
        .get("/console/discounts/{name}", discount::show, op::GetPromotion)
        .post("/console/discounts/{name}", discount::save, op::PutPromotion)
        .post("/console/discounts/{name}/delete", discount::delete, op::DeletePromotion)
        .get("/console/discounts/{name}/codes", codes::export, op::ExportPromotionCodes)
        .post("/console/discounts/{name}/codes", codes::generate, op::GeneratePromotionCodes)
        .post("/console/discounts/{name}/codes/delete", codes::delete, op::DeletePromotionCodes)
        .get("/console/gift-cards", gift_cards::list, op::ListGiftCards)
        .get("/console/gift-cards/new", giving::blank, op::IssueGiftCard)
        .post("/console/gift-cards/new", giving::issue, op::IssueGiftCard)
        .get("/console/gift-cards/{id}", gift_cards::show, op::GetGiftCard)
        .post("/console/gift-cards/{id}", gift_cards::save, op::PutGiftCardDetails)
        .post("/console/gift-cards/{id}/disable", gift_cards::disable, op::DisableGiftCard)
        .post("/console/gift-cards/{id}/resend", gift_cards::resend, op::ResendGiftCard)
        .get("/console/gift-cards/{id}/renew", giving::renewal, op::RenewGiftCard)
        .post("/console/gift-cards/{id}/renew", giving::renew, op::RenewGiftCard)
}
