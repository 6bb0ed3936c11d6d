//! What the reports must show, computed from the API's JSON by the rules of `docs/reports.md`. It shares no code with the node.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use serde_json::Value;

/// Figures by their row and name. Those that are 0 are left out.
pub type Sums = BTreeMap<String, i64>;

pub fn text(value: &Value) -> &str {
    value.as_str().unwrap_or("-")
}

pub fn list(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}

/// Returns a number, or the amount of money.
fn number(value: &Value) -> i64 {
    value.as_i64().or(value["amount"].as_i64()).unwrap_or(0)
}

fn sum<'a>(items: impl IntoIterator<Item = &'a Value>, field: &str) -> i64 {
    items.into_iter().map(|item| number(&item[field])).sum()
}

fn add(sums: &mut Sums, row: &str, figures: &[(&str, i64)]) {
    for (name, value) in figures {
        *sums.entry(format!("{row}: {name}")).or_default() += value;
    }
    sums.retain(|_, sum| *sum != 0);
}

fn rounded(amount: i64, part: i64, whole: i64) -> i64 {
    (2 * amount * part + whole) / (2 * whole).max(1)
}

/// Divides an amount by the largest remainder method.
fn divided(amount: i64, weights: &[i64]) -> Vec<i64> {
    let whole = weights.iter().sum::<i64>().max(1);
    let mut shares: Vec<i64> = weights.iter().map(|weight| amount * weight / whole).collect();
    let mut order: Vec<usize> = (0..weights.len()).collect();
    order.sort_by_key(|at| Reverse(amount * weights[*at] % whole));
    for at in order.into_iter().take((amount - shares.iter().sum::<i64>()) as usize) {
        shares[at] += 1;
    }
    shares
}

/// A line, or shipping.
#[derive(Default)]
struct Part {
    quantity: i64,
    total: i64,
    tax: i64,
    /// The row of the tax report, the net amount and the tax.
    rates: Vec<(String, i64, i64)>,
    /// What was canceled or refunded: in all, by name, and in units.
    gone: i64,
    named: i64,
    units_gone: i64,
}

impl Part {
    /// Returns the net amount and the tax that remain without an amount.
    fn without(&self, gone: i64) -> (i64, i64) {
        let units = (0..=self.quantity).find(|units| rounded(self.total, *units, self.quantity) == gone);
        let (part, whole) = units.map_or((gone, self.total), |units| (units, self.quantity));
        let tax = self.tax - rounded(self.tax, part, whole);
        (self.total - gone - tax, tax)
    }
}

/// Returns the lines and then shipping, as they were placed. No amount of this shop bears two taxes.
fn placed(order: &Value, country: &str) -> Vec<Part> {
    let pricing = &order["pricing"];
    let row = |tax: &Value| format!("{} {} -", text(&tax["area"]), text(&tax["percent"]));
    let mut rest: Vec<_> = list(&pricing["taxes"])
        .iter()
        .map(|tax| (row(tax), number(&tax["net"]), number(&tax["amount"])))
        .collect();
    let untaxed = format!("{country} 0 export");
    let mut parts = Vec::new();
    for (line, priced) in list(&order["lines"]).iter().zip(list(&pricing["lines"])) {
        let (total, tax) = (number(&priced["total"]), number(&priced["tax"]));
        let row = priced["taxes"][0]["tax"].as_u64().map_or(untaxed.clone(), |at| {
            let (row, net, amount) = &mut rest[at as usize];
            (*net, *amount) = (*net - (total - tax), *amount - tax);
            row.clone()
        });
        let (quantity, rates) = (number(&line["quantity"]), vec![(row, total - tax, tax)]);
        parts.push(Part { quantity, total, tax, rates, ..Part::default() });
    }
    let (total, tax) = (number(&pricing["shipping"]["total"]), number(&pricing["shipping"]["tax"]));
    let rates = if rest.is_empty() { vec![(untaxed, total, 0)] } else { rest };
    parts.push(Part { total, tax, rates, ..Part::default() });
    parts
}

/// Notes what is gone of each part. Every order is paid in full or not at all, and no refund fails.
fn take_back(order: &Value, parts: &mut [Part]) {
    let (refunds, captured) = (list(&order["refunds"]), sum(list(&order["payment_attempts"]), "captured"));
    if order["status"] == "canceled" || (captured > 0 && sum(refunds, "amount") == captured) {
        for part in parts {
            (part.gone, part.named, part.units_gone) = (part.total, part.total, part.quantity);
        }
        return;
    }
    let lines_of = |reason: &str, position: usize| -> Vec<&Value> {
        let refunds = refunds.iter().filter(|refund| refund["reason"] == reason);
        refunds
            .flat_map(|refund| list(&refund["purpose"]["lines"]))
            .filter(|line| line["line"] == position)
            .collect()
    };
    for (at, (part, line)) in parts.iter_mut().zip(list(&order["lines"])).enumerate() {
        let canceled = part.total - number(&line["total"]);
        part.gone = canceled - sum(lines_of("units_canceled", at), "amount");
        part.named = canceled + sum(lines_of("requested", at), "amount");
        part.units_gone = number(&line["canceled"]) + sum(lines_of("requested", at), "quantity");
    }
    for purpose in refunds.iter().map(|refund| &refund["purpose"]) {
        let lines =
            list(&purpose["lines"]).iter().map(|line| (number(&line["line"]) as usize, &line["amount"]));
        let mut rest = number(&purpose["goodwill"]);
        for (at, amount) in lines.chain([(parts.len() - 1, &purpose["shipping"])]) {
            let wanted = parts[at].gone + number(amount);
            parts[at].gone = wanted.min(parts[at].total);
            rest += wanted - parts[at].gone;
        }
        let left: Vec<i64> = parts.iter().map(|part| part.total - part.gone).collect();
        parts.iter_mut().zip(divided(rest, &left)).for_each(|(part, share)| part.gone += share);
    }
}

/// Returns the reports of sales and tax, for orders that were all confirmed and refunded on one day.
pub fn of_orders(orders: &[Value], day: &str) -> BTreeMap<&'static str, Sums> {
    let [mut by_day, mut by_product, mut by_country, mut by_promotion, mut by_rate] =
        [(); 5].map(|()| Sums::new());
    for order in orders {
        let country = order["shipping_address"]["country"].as_str();
        let country = country.unwrap_or(text(&order["pricing"]["taxes"][0]["area"]));
        let row = |key: &str| format!("{} {key}", text(&order["currency"]));
        let mut parts = placed(order, country);
        take_back(order, &mut parts);

        let (mut net, mut tax, mut units) = (0, 0, 0);
        for part in &parts {
            let left = part.without(part.gone);
            (net, tax, units) = (net + left.0, tax + left.1, units + part.quantity - part.units_gone);
            let (nets, taxes): (Vec<_>, Vec<_>) = part.rates.iter().map(|(_, net, tax)| (*net, *tax)).unzip();
            let (nets, taxes) =
                (divided(part.total - part.tax - left.0, &nets), divided(part.tax - left.1, &taxes));
            for (at, (rate, net, tax)) in part.rates.iter().enumerate() {
                add(&mut by_rate, &row(rate), &[("net", net - nets[at]), ("tax", tax - taxes[at])]);
            }
        }
        add(&mut by_rate, &row("total"), &[("net", net), ("tax", tax)]);

        let figures = [("orders", 1), ("units", units), ("net", net), ("tax", tax), ("total", net + tax)];
        for sums in [&mut by_day, &mut by_product, &mut by_country, &mut by_promotion] {
            add(sums, &row("total"), &figures);
        }
        add(&mut by_day, &row(day), &figures);
        add(&mut by_country, &row(country), &figures);
        let promotions = list(&order["pricing"]["promotions"]).iter();
        let applied: Vec<_> = promotions.filter(|promotion| promotion["status"] == "applied").collect();
        for promotion in if applied.is_empty() { vec![&Value::Null] } else { applied } {
            add(&mut by_promotion, &row(text(&promotion["name"])), &figures);
        }
        for (line, part) in list(&order["lines"]).iter().zip(&parts) {
            let (own_net, own_tax) = part.without(part.named);
            (net, tax) = (net - own_net, tax - own_tax);
            let units = part.quantity - part.units_gone;
            let figures =
                [("units", units), ("net", own_net), ("tax", own_tax), ("total", own_net + own_tax)];
            add(&mut by_product, &row(text(&line["product_id"])), &figures);
        }
        add(&mut by_product, &row("-"), &[("net", net), ("tax", tax), ("total", net + tax)]);
    }
    [
        ("day", by_day),
        ("product", by_product),
        ("country", by_country),
        ("promotion", by_promotion),
        ("tax", by_rate),
    ]
    .into()
}

/// Returns the report of stock in euros.
pub fn of_stock(products: &[Value], stock: &[Value]) -> Sums {
    let mut sums = Sums::new();
    for variant in products.iter().flat_map(|product| list(&product["variants"])) {
        let units = sum(stock.iter().filter(|row| row["sku"] == variant["sku"]), "on_hand");
        let price = sum(list(&variant["prices"]).iter().filter(|price| price["currency"] == "EUR"), "amount");
        let cost = number(&variant["details"]["cost"]);
        for row in [text(&variant["sku"]), "total"] {
            add(&mut sums, row, &[("units", units), ("at price", units * price), ("at cost", units * cost)]);
        }
        add(&mut sums, "total", &[("without cost", i64::from(cost == 0))]);
    }
    sums
}

/// Returns the same figures of a node's report.
pub fn in_report(name: &str, report: &Value) -> Sums {
    let mut sums = Sums::new();
    let totals =
        if name == "stock" { std::slice::from_ref(&report["totals"]) } else { list(&report["totals"]) };
    for (row, is_total) in
        list(&report["data"]).iter().map(|row| (row, false)).chain(totals.iter().map(|row| (row, true)))
    {
        let key = match name {
            _ if is_total => "total".to_owned(),
            "stock" => text(&row["sku"]).to_owned(),
            "tax" => ["country", "percent", "reason"].map(|field| text(&row[field])).join(" "),
            _ => text(&row["key"]).to_owned(),
        };
        let of = |field: &str| number(&row[field]);
        if name == "stock" {
            let at_cost = of("value_at_cost") + sum(list(&row["value_at_cost"]), "amount");
            add(
                &mut sums,
                &key,
                &[("units", of("units")), ("at price", of("value_at_price")), ("at cost", at_cost)],
            );
            add(&mut sums, &key, &[("without cost", of("skus_without_cost"))]);
        } else {
            let orders = if name == "product" && !is_total { 0 } else { of("orders") };
            let units = of("units") - of("refunded_units");
            let figures = [
                ("orders", orders),
                ("units", units),
                ("net", of("net")),
                ("tax", of("tax")),
                ("total", of("total")),
            ];
            add(&mut sums, &format!("{} {key}", text(&row["currency"])), &figures);
        }
    }
    sums
}
