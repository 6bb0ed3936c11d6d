//! Asks Stripe Tax for the tax of a cart. Source: <https://docs.stripe.com/api/tax/calculations>.

use serde_json::Value;
use shop::pricing::Area;
use shop::pricing::tax::{ExternalTax, TaxLine, TaxRequest, Taxable};
use shop::{Currency, Money};

use super::Stripe;
use super::client::{Answer, path_id};
use super::tax_items::{items, tax_of_lines};
use super::units::{from_stripe, to_stripe};
use crate::payment::CallError;
use crate::tax::TaxError;

const CALCULATIONS: &str = "/v1/tax/calculations";
/// Stripe's tax code for what is never taxed.
const NOT_TAXABLE: &str = "txcd_00000000";
/// The reference of the line that stands for shipping when all goods are free.
pub(super) const DELIVERY_LINE: &str = "delivery";

impl Stripe {
    /// Returns whether an address has what Stripe needs at least. Source: <https://docs.stripe.com/tax/customer-locations>.
    pub fn can_locate(place: &Area) -> bool {
        match place.country() {
            "US" | "XI" | "IC" | "EA" => !place.postal_code().is_empty(),
            "CA" => !place.postal_code().is_empty() || !place.region().is_empty(),
            _ => true,
        }
    }

    /// Returns the tax, or why there is none.
    pub async fn tax(&self, question: &TaxRequest) -> Result<ExternalTax, TaxError> {
        let unusable = |why: &str| TaxError::Unavailable(why.to_owned());
        if are_goods_free(question) && question.shipping.amount == 0 {
            let id = String::new();
            let lines = vec![0; question.lines.len()];
            let taxes = Vec::new();
            return Ok(ExternalTax {
                id,
                question: question.hash(),
                lines,
                shipping: 0,
                taxes,
                shipping_excess: 0,
            });
        }
        let form = form(question).ok_or_else(|| unusable("Stripe cannot express an amount"))?;
        let calculation = json(self.client.ask(CALCULATIONS, &form).await)?;
        let id = path_id(calculation["id"].as_str().unwrap_or_default())
            .map_err(|_| unusable("the calculation has no id"))?;
        let all = vec![("limit", "100".to_owned())];
        let lines = json(self.client.get(&format!("{CALCULATIONS}/{id}/line_items"), &all, None).await)?;
        let incomplete = || unusable("the response is incomplete, or its sums do not agree");
        let tax = read(question, id, &calculation, &lines).ok_or_else(incomplete)?;
        if tax.lines.len() < question.lines.len() {
            let detail =
                "an order of more than 100 lines has goods whose tax rate depends on their price: split it";
            return Err(TaxError::Refused(detail.to_owned()));
        }
        Some(tax).filter(|tax| tax.answers(question)).ok_or_else(incomplete)
    }
}

fn are_goods_free(question: &TaxRequest) -> bool {
    question.lines.iter().all(|line| line.amount == 0)
}

fn form(question: &TaxRequest) -> Option<Vec<(String, String)>> {
    let TaxRequest { currency, place, lines, shipping, is_delivered } = question;
    let mut form = vec![("currency".to_owned(), currency.as_str().to_ascii_lowercase())];
    let mut add = |object: &str, name: &str, value: &str| {
        if !value.is_empty() {
            form.push((format!("{object}[{name}]"), value.to_owned()));
        }
    };
    add("customer_details", "address_source", "shipping");
    // An area has no punctuation, and ZIP+4 needs its hyphen.
    let postal_code = match place.postal_code().split_at_checked(5) {
        Some((zip, four)) if place.country() == "US" && four.len() == 4 => format!("{zip}-{four}"),
        _ => place.postal_code().to_owned(),
    };
    // Stripe takes the codes of ISO 3166-1, and finds these territories by their postal codes.
    let country = match place.country() {
        "XI" => "GB",
        "IC" | "EA" => "ES",
        other => other,
    };
    for (name, value) in [("country", country), ("state", place.region()), ("postal_code", &postal_code)] {
        add("customer_details[address]", name, value);
    }
    // Stripe takes at least one item.
    let mut items = Vec::from_iter(items(lines).into_iter().map(|item| (item.reference, item.sum)));
    let mut taxables = Vec::new();
    if items.is_empty() {
        let category = shipping.category.as_ref().or(lines.first()?.category.as_ref()).cloned();
        items.push((DELIVERY_LINE.to_owned(), Taxable { category, ..shipping.clone() }));
    } else if shipping.amount > 0 || *is_delivered {
        // A price of 0 cannot include the retail delivery fee.
        let is_gross = shipping.is_gross && shipping.amount > 0;
        taxables.push(("shipping_cost".to_owned(), Taxable { is_gross, ..shipping.clone() }));
    }
    for (position, (reference, line)) in items.into_iter().enumerate() {
        let object = format!("line_items[{position}]");
        add(&object, "reference", &reference);
        add(&object, "quantity", &line.quantity.to_string());
        taxables.push((object, line));
    }
    for (object, taxable) in taxables {
        add(&object, "amount", &to_stripe(Money::new(taxable.amount, *currency))?.to_string());
        add(&object, "tax_behavior", if taxable.is_gross { "inclusive" } else { "exclusive" });
        match taxable.category.as_ref().map(|category| category.as_str()) {
            Some("zero" | "exempt") => add(&object, "tax_code", NOT_TAXABLE),
            Some(code) if code.starts_with("txcd_") => add(&object, "tax_code", code),
            Some(_) | None => {}
        }
    }
    Some(form)
}

fn json(answer: Result<Answer, CallError>) -> Result<Value, TaxError> {
    let answer = answer.map_err(|error| TaxError::Unavailable(error.to_string()))?;
    let body: Value = serde_json::from_slice(&answer.body).unwrap_or_default();
    let is_about_address = body["error"]["code"] == "customer_tax_location_invalid"
        || body["error"]["param"].as_str().is_some_and(|name| name.starts_with("customer_details[address]"));
    match answer.status {
        200 => Ok(body),
        429 => Err(TaxError::Busy),
        400 if is_about_address => Err(TaxError::Address),
        // 424 is a failure of a service that Stripe depends on.
        status @ 400..500 if !matches!(status, 408 | 424) => Err(TaxError::Refused(describe(status, &body))),
        status => Err(TaxError::Unavailable(describe(status, &body))),
    }
}

/// Describes an error without its message, which may quote the address.
pub(super) fn describe(status: u16, body: &Value) -> String {
    let parts = ["code", "param"].into_iter().filter_map(|name| body["error"][name].as_str());
    parts.fold(format!("status {status}"), |text, part| format!("{text}, {part:.64}"))
}

/// Returns a line of a calculation or a transaction.
pub(super) fn line_item<'a>(lines: &'a Value, reference: &str) -> Option<&'a Value> {
    lines["data"].as_array()?.iter().find(|line| line["reference"] == reference)
}

/// The result has no lines if the tax of a shared item cannot be divided among them.
fn read(question: &TaxRequest, id: &str, calculation: &Value, lines: &Value) -> Option<ExternalTax> {
    let tax_of = |object: &Value| from_stripe(object["amount_tax"].as_i64()?, question.currency);
    let items = items(&question.lines);
    let of_items = items.iter().map(|item| {
        tax_of(line_item(lines, &item.reference)?).filter(|tax| (0..=item.sum.amount).contains(tax))
    });
    let of_items: Vec<i64> = of_items.collect::<Option<_>>()?;
    let shipping =
        tax_of(line_item(lines, DELIVERY_LINE).unwrap_or(&calculation["shipping_cost"])).unwrap_or(0);
    let within_price = shipping.min(question.shipping.amount);
    let taxes = calculation["tax_breakdown"].as_array()?.iter().filter(|tax| tax["amount"] != 0);
    Some(ExternalTax {
        id: id.to_owned(),
        question: question.hash(),
        lines: tax_of_lines(&question.lines, &items, &of_items).unwrap_or_default(),
        shipping: within_price,
        taxes: taxes.map(|tax| tax_line(tax, question.currency)).collect::<Option<_>>()?,
        shipping_excess: shipping - within_price,
    })
}

fn tax_line(tax: &Value, currency: Currency) -> Option<TaxLine> {
    let detail = |name: &str| tax["tax_rate_details"][name].as_str().filter(|text| text.len() <= 40);
    Some(TaxLine {
        name: detail("tax_type").unwrap_or("tax").replace('_', " "),
        percent: detail("percentage_decimal")?.parse().ok()?,
        area: Area::place(shop::input::country(detail("country")?)?, detail("state"), None),
        net: from_stripe(tax["taxable_amount"].as_i64()?, currency)?,
        amount: from_stripe(tax["amount"].as_i64()?, currency)?,
    })
}

#[cfg(test)]
mod tests {
    use shop::Currency;
    use shop::pricing::tax::{TaxRequest, Taxable};

    #[test]
    fn a_territory_without_an_iso_code_is_sent_under_its_country() {
        for (place, country) in [("XI/BT1 1AA", "GB"), ("IC/35001", "ES"), ("JE/JE3 8DB", "JE")] {
            let line = Taxable { amount: 100, quantity: 1, is_gross: false, category: None };
            let question = TaxRequest {
                currency: Currency::EUR,
                place: place.parse().unwrap(),
                lines: vec![line.clone()],
                shipping: line,
                is_delivered: true,
            };
            let field = ("customer_details[address][country]".to_owned(), country.to_owned());
            assert!(super::form(&question).unwrap().contains(&field), "{place}");
        }
    }
}
