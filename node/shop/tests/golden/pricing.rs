//! The rules of prices, and what the second form of records adds. `pricing.json` has a value in each member.

use serde::de::DeserializeOwned;
use serde_json::Value;
use shop::catalog::{ProductDetails, VariantDetails};
use shop::ids::OrderId;
use shop::lease::Fence;
use shop::pricing::history::PriceHistory;
use shop::pricing::promotion::codes::CodeCount;
use shop::pricing::promotion::uses::Uses;
use shop::pricing::promotion::{Guests, Promotion, PromotionKind, PromotionName, PromotionStatus};
use shop::pricing::shipping::{ShippingBasis, ShippingCharge, ShippingMethod, ShippingTable};
use shop::pricing::tax::problems::{TaxProblem, TaxProblemKind};
use shop::pricing::tax::transactions::{Share, TaxCall, TaxCallError, TaxRecord, TaxRequest};
use shop::pricing::tax::{ExternalTax, ShippingTax, TaxProvider, TaxReason, TaxTable, VatResult};
use shop::pricing::{
    AddCodes, Area, Breakdown, Checkout, DeleteCodes, DeletePromotion, PutPromotion, PutPromotionIf,
    ReportTaxCall, ReportTaxProblem, RulesStamp, SetPrices, SetShipping, SetTax,
};
use shop::user::{Address, CustomerTerms};
use shop::{Currency, Money, Timestamp};

use crate::variants::variants;
use crate::{Golden, check, command, part, value};

pub fn example<T: DeserializeOwned>(pointer: &str) -> T {
    let all: Value = serde_json::from_str(include_str!("pricing.json")).expect("JSON");
    T::deserialize(all.pointer(pointer).expect("an example")).expect("its type")
}

/// Pins the position of each variant of an enum.
fn positions<T: DeserializeOwned>(name: &str) -> Vec<Golden> {
    (0u8..)
        .zip(variants::<T>(None))
        .map(|(position, variant)| part(&format!("{name} {variant}"), &position))
        .collect()
}

fn tax_transactions() -> Vec<Golden> {
    let at = Timestamp::from_millis(1);
    let later = Timestamp::from_millis(2);
    let kind = TaxProblemKind::ViesBlocked;
    let error = TaxCallError { detail: "e".into(), is_refusal: true, is_stored: false };
    let shares = vec![Share { total: 3, tax: 4, is_gross: true }];
    let request = TaxRequest::Reverse { sale: "s".into(), currency: Currency::EUR, shares };
    let fence = Fence { queue: "tax".into(), epoch: 1 };
    let mut found = vec![
        command(ReportTaxCall { fence, order: OrderId([2; 16]), number: 3, failures: 4, result: Err(error) }),
        command(ReportTaxProblem { kind, detail: "e".into() }),
        value(
            "TaxRecord",
            &TaxRecord { sale: Some("s".into()), reversals: vec![("r".into(), vec![1])], calls: 2 },
        ),
        value(
            "TaxCall",
            &TaxCall {
                number: 5,
                request,
                created_at: at,
                due_at: later,
                failures: 6,
                spent_keys: 7,
                last_error: Some("e".into()),
            },
        ),
        value(
            "TaxProblem",
            &TaxProblem { kind, since: at, last_at: later, count: 3, detail: "e".into(), orders: vec![4] },
        ),
        part("TaxRequest Commit", &TaxRequest::Commit { calculation: "c".into() }),
        part("TaxRequest Cancel", &TaxRequest::Cancel { transaction: "t".into() }),
    ];
    found.extend(positions::<TaxProblemKind>("TaxProblemKind"));
    found
}

#[test]
fn pricing() {
    let at = Timestamp::from_millis(1);
    let name = "/promotion/name";
    let outside = ExternalTax {
        id: "1".into(),
        question: [2; 32],
        lines: vec![3],
        shipping: 4,
        taxes: example("/breakdown/taxes"),
        shipping_excess: 0,
    };
    let with_fee = ExternalTax { shipping_excess: 5, ..outside.clone() };
    let checkout = Checkout {
        waives_withdrawal: false,
        advice: Vec::new(),
        point_service: None,
        codes: vec!["A".into()],
        ticket: None,
        shipping_method: example(name),
        vat_check: example("/breakdown/vat_check"),
        outside_tax: Some(outside),
    };
    let mut found = vec![
        command(PutPromotion { promotion: example("/promotion") }),
        command(DeletePromotion { name: example(name) }),
        command(SetTax { table: example("/tax") }),
        command(SetShipping { table: example("/shipping") }),
        command(SetPrices {
            variants: vec![(example("/promotion/code"), example("/variant/price_rules"))],
            list: example(name),
        }),
        value::<Promotion>("Promotion", &example("/promotion")),
        value::<TaxTable>("TaxTable", &example("/tax")),
        value::<ShippingTable>("ShippingTable", &example("/shipping")),
        value("PromotionName", &PromotionName(example(name))),
        value("Uses", &Uses { held: 1, used: 2 }),
        value("RulesStamp", &RulesStamp { index: 2, at }),
        value("PriceHistory", &PriceHistory { since: at, ended: vec![(at, Money::new(2, Currency::EUR))] }),
        part("Checkout", &checkout),
        part::<Breakdown>("Breakdown", &example("/breakdown")),
        part::<ProductDetails>("ProductDetails", &example("/product")),
        part::<VariantDetails>("VariantDetails", &example("/variant")),
        part::<CustomerTerms>("CustomerTerms", &example("/terms")),
        part::<Address>("Address", &example("/address")),
        part::<Area>("Area range", &"DE/25980-25999".parse().expect("an area")),
        part::<Area>("Area sector", &"GB/PA6 7".parse().expect("an area")),
        value("Promotion guests", &Promotion { guests: Some(Guests::Refused), ..example("/promotion") }),
        part(
            "ShippingMethod pickup_address",
            &ShippingMethod { pickup_address: Some("p".into()), ..example("/shipping/methods/0") },
        ),
        part(
            "ShippingCharge pickup_address",
            &ShippingCharge { pickup_address: Some("p".into()), ..example("/breakdown/shipping") },
        ),
    ];
    found.extend(positions::<Guests>("Guests"));
    found.extend(positions::<PromotionKind>("PromotionKind"));
    found.extend(positions::<PromotionStatus>("PromotionStatus"));
    found.extend(positions::<ShippingBasis>("ShippingBasis"));
    found.extend(positions::<ShippingTax>("ShippingTax"));
    found.extend(positions::<TaxProvider>("TaxProvider"));
    found.extend(positions::<TaxReason>("TaxReason"));
    found.extend(positions::<VatResult>("VatResult"));
    found.push(part("OutsideTax with a fee", &with_fee));
    found.extend(tax_transactions());
    let narrow = Promotion {
        excluded: example("/promotion/products"),
        shipping_methods: vec![example(name)],
        single_use_codes: true,
        ..example("/promotion")
    };
    found.extend([
        value("Promotion narrow", &narrow),
        value("CodeCount", &CodeCount(2)),
        command(PutPromotionIf {
            revision: narrow.revision().expect("bytes"),
            put: PutPromotion { promotion: narrow },
        }),
        command(AddCodes { name: example(name), codes: vec!["A".into()] }),
        command(DeleteCodes { name: example(name) }),
    ]);
    check("pricing", found);
}
