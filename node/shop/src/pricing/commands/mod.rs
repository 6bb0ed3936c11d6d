//! The commands that change the merchant's rules, and those that report what tax services said.

mod add_codes;
mod delete_codes;
mod delete_promotion;
mod put_promotion;
mod put_promotion_if;
mod report_tax_call;
mod report_tax_problem;
mod set_prices;
mod set_shipping;
mod set_tax;

use crate::codes::Code;
use crate::rejection::Rejection;

crate::commands! {
    "pricing":
    "put_promotion" => put_promotion::PutPromotion { adds_data: true, audited: true, restore: Compare, since: 8, summary: "saved a discount" },
    "delete_promotion" => delete_promotion::DeletePromotion { adds_data: false, audited: true, restore: Repeat, since: 8, summary: "deleted a discount" },
    "set_tax" => set_tax::SetTax { adds_data: true, audited: true, restore: Discard, since: 8, summary: "changed the tax settings" },
    "set_shipping" => set_shipping::SetShipping { adds_data: true, audited: true, restore: Discard, since: 8, summary: "changed the shipping settings" },
    "set_prices" => set_prices::SetPrices { adds_data: true, audited: true, restore: Discard, since: 8, summary: "changed prices" },
    "report_tax_call" => report_tax_call::ReportTaxCall { adds_data: false, audited: false, restore: Discard, since: 9 },
    "report_tax_problem" => report_tax_problem::ReportTaxProblem { adds_data: false, audited: false, restore: Discard, since: 9 },
    "put_promotion_if" => put_promotion_if::PutPromotionIf { adds_data: true, audited: true, restore: Compare, since: 9, summary: "saved a discount" },
    "add_codes" => add_codes::AddCodes { adds_data: true, audited: true, restore: Discard, since: 9, summary: "added discount codes" },
    "delete_codes" => delete_codes::DeleteCodes { adds_data: false, audited: true, restore: Repeat, since: 9, summary: "deleted discount codes" },
}

/// Returns a table's next revision. Rejects a change that was made to another one than the current.
fn next_revision(current: Option<u64>, named: Option<u64>) -> Result<Option<u64>, Rejection> {
    let current = current.unwrap_or(0);
    if let Some(named) = named.filter(|named| *named != current) {
        let detail = format!("the table is at revision {current}, not {named}: read it again");
        return Err(Rejection::at(Code::Conflict, "/revision", detail));
    }
    Ok(Some(current + 1))
}
