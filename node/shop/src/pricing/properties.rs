//! What holds for every cart under any rules.

use proptest::collection::vec;
use proptest::prelude::{ProptestConfig, Strategy, any, proptest};
use proptest::test_runner::RngSeed;
use serde_json::{Value, from_value, json};

use super::arithmetic::spread;
use super::promotion::{Candidate, Promotion, PromotionStatus};
use super::{Basket, Checkout, Item, Priced, Rules, price};
use crate::catalog::{Sku, VariantDetails};
use crate::money::{Currency, MAX_AMOUNT_MINOR};
use crate::time::Timestamp;

fn eur(amount: i64) -> Value {
    json!({"amount": amount, "currency": "EUR"})
}

fn chosen(bits: u8, all: &[&str]) -> Value {
    all.iter().enumerate().filter(|(at, _)| bits >> at & 1 == 1).map(|(_, name)| *name).collect()
}

const SKUS: [&str; 5] = ["A", "B", "C", "D", "E"];

fn promotions() -> impl Strategy<Value = Vec<Promotion>> {
    let of = |(at, (kind, size, [goods, rewards, classes])): (usize, (u8, i64, [u8; 3]))| {
        let percent = size.to_string();
        let amounts = [eur(size * size)];
        let mut promotion = match kind {
            0 => json!({"kind": "product_percentage", "percent": percent}),
            1 => json!({"kind": "order_percentage", "percent": percent}),
            2 => json!({"kind": "product_amount", "amounts": amounts}),
            3 => json!({"kind": "order_amount", "amounts": amounts}),
            4 => json!({"kind": "product_price", "amounts": amounts}),
            5 => json!({"kind": "free_shipping", "amounts": amounts}),
            _ => {
                json!({"kind": "buy_x_get_y", "buy": size % 3 + 1, "get": size % 2 + 1, "get_products": {"skus": chosen(rewards, &SKUS)}})
            }
        };
        promotion["name"] = json!(format!("p{at}"));
        promotion["products"] = json!({"skus": chosen(goods, &SKUS)});
        promotion["combines_with"] = chosen(classes | classes >> 3, &["product", "order", "shipping"]);
        from_value(promotion).unwrap()
    };
    vec((0..7u8, 1..=100i64, any::<[u8; 3]>()), 0..7)
        .prop_map(move |all| all.into_iter().enumerate().map(of).collect())
}

/// Unit prices of every size, from 0 on, with quantities.
fn lines() -> impl Strategy<Value = Vec<(i64, u32)>> {
    vec(((0..1i64 << 36, 0..37).prop_map(|(price, shift)| price >> shift), 1..9u32), 1..=5)
}

fn priced(lines: &[(i64, u32)], promotions: &[Promotion], flags: [bool; 4], place: usize) -> Priced {
    let tax = json!({"home": "DE", "prices_include_tax": flags[0], "same_net": flags[1], "round_per_line": flags[2],
        "net_shipping": flags[3], "one_stop_shop": true, "registrations": [{"area": "CA-QC"}]});
    let shipping = json!({"methods": [{"name": "post", "zone": ["*"], "price": eur(490)}]});
    let rules = Rules {
        kept: Default::default(),
        advisers: Vec::new(),
        expects_live_rates: false,
        exchange_rates: Vec::new(),
        is_imported: None,
        collections: Default::default(),
        tax: from_value(tax).unwrap(),
        shipping: from_value(shipping).unwrap(),
        automatic: Vec::new(),
    };
    let skus: [Sku; 5] = SKUS.map(|sku| sku.parse().unwrap());
    let details: [VariantDetails; 3] =
        from_value(json!([{}, {"tax_category": "zero"}, {"needs_shipping": false}])).unwrap();
    let items = lines.iter().enumerate().map(|(at, (unit_price, quantity))| Item {
        sku: &skus[at],
        quantity: *quantity,
        base_price: unit_price - surcharge(at, *unit_price),
        surcharge: surcharge(at, *unit_price),
        details: &details[at % 3],
        is_gift_card: false,
        categories: &[],
        tags: &[],
    });
    let destination = ["DE", "FI", "CA-QC", "NO"][place].parse().unwrap();
    let basket = Basket {
        now: Timestamp::default(),
        active_version: crate::VERSIONS.most,
        currency: Currency::EUR,
        items: items.collect(),
        destination: Some(&destination),
        residence: None,
        group: None,
        exemptions: &[],
        checkout: &Checkout::default(),
    };
    let candidates: Vec<_> =
        promotions.iter().map(|promotion| Candidate { promotion, barred: None }).collect();
    price(&basket, &rules, &candidates).unwrap()
}

/// Every other line has a third of its price in fields.
fn surcharge(position: usize, unit_price: i64) -> i64 {
    if position.is_multiple_of(2) { unit_price / 3 } else { 0 }
}

fn check_sums(Priced { totals, breakdown, .. }: &Priced) {
    for line in &breakdown.lines {
        assert!(
            (0..=line.subtotal).contains(&line.discount) && (0..=line.total).contains(&line.tax),
            "{line:?}"
        );
        assert_eq!(line.total, line.subtotal - line.discount - line.tax_in_prices + line.tax);
        assert_eq!(line.discount, line.discounts.iter().map(|share| share.amount).sum::<i64>());
        assert_eq!(line.tax, line.taxes.iter().map(|share| share.amount).sum::<i64>());
    }
    let shipping = breakdown.shipping.as_ref().unwrap();
    assert!(
        (0..=shipping.price).contains(&shipping.discount) && (0..=shipping.total).contains(&shipping.tax)
    );
    assert_eq!(totals.tax, breakdown.taxes.iter().map(|tax| tax.amount).sum::<i64>());
    assert_eq!(
        totals.discount + shipping.discount,
        breakdown.promotions.iter().map(|result| result.amount).sum::<i64>()
    );
    assert!(breakdown.prices_include_tax || totals.tax_in_prices() == 0);
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(19), ..ProptestConfig::with_cases(300) })]

    #[test]
    fn shares_add_up_and_none_is_above_its_weight(weights in vec(0..MAX_AMOUNT_MINOR, 1..100), part in 1..1_000i64) {
        let amount = weights.iter().sum::<i64>() / part;
        let shares = spread(amount, &weights);
        assert_eq!(shares.iter().sum::<i64>(), amount);
        assert!(shares.iter().zip(&weights).all(|(share, weight)| (0..=*weight).contains(share)));
    }

    #[test]
    fn sums_agree_whatever_the_order_of_promotions(
        lines in lines(), mut promotions in promotions(), flags in any::<[bool; 4]>(), place in 0..4usize,
    ) {
        let first = priced(&lines, &promotions, flags, place);
        check_sums(&first);
        for (at, (line, (unit_price, quantity))) in first.breakdown.lines.iter().zip(&lines).enumerate() {
            assert_eq!((line.subtotal, line.surcharge), (unit_price * i64::from(*quantity), surcharge(at, *unit_price)));
        }
        promotions.reverse();
        assert_eq!(priced(&lines, &promotions, flags, place), first);
    }

    #[test]
    fn promotions_that_apply_together_agree_to_it(lines in lines(), promotions in promotions()) {
        let results = priced(&lines, &promotions, [false; 4], 0).breakdown.promotions;
        let applies = |one: &&Promotion| {
            results.iter().any(|result| result.name == one.name && result.status == PromotionStatus::Applied)
        };
        for one in promotions.iter().filter(applies) {
            let mut others = promotions.iter().filter(applies).filter(|other| *other != one);
            assert!(others.all(|other| one.combines_with.contains(&other.kind.class())));
        }
    }

    #[test]
    fn units_are_worth_the_same_one_by_one_as_at_once(
        lines in lines(), promotions in promotions(), flags in any::<[bool; 4]>(), place in 0..4usize,
    ) {
        for (line, (_, quantity)) in priced(&lines, &promotions, flags, place).breakdown.lines.iter().zip(lines) {
            let mut rest = line.value(quantity, 0, quantity);
            assert_eq!((rest.discount, rest.tax, rest.total), (line.discount, line.tax, line.total));
            for taken in 0..quantity {
                let unit = line.value(1, taken, quantity);
                rest.take(unit);
                assert!(unit.total >= 0 && unit.tax >= 0 && rest.discount >= 0 && rest.total >= 0);
            }
            assert_eq!(rest, crate::order::Totals::default());
        }
    }
}
