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
    rates: Vec<Rate>,
    canceled_units: i64,
    refunded_units: i64,
    refunded: i64,
}

/// The row of the tax report, the net amount and the tax.
type Rate = (String, i64, i64);

impl Part {
    fn units(&self) -> i64 {
        (self.quantity - self.canceled_units - self.refunded_units).max(0)
    }

    /// Returns what is neither canceled nor refunded by name.
    fn left(&self) -> Vec<Rate> {
        if self.quantity == 0 {
            return shares(&self.rates, self.total - self.refunded);
        }
        if self.canceled_units == self.quantity {
            return Vec::new();
        }
        let up_to = |end| {
            [self.total, self.tax].map(|all| {
                rounded(all, end, self.quantity) - rounded(all, self.canceled_units, self.quantity)
            })
        };
        let [sold, sold_tax] = up_to(self.quantity);
        let [kept, kept_tax] = up_to(self.canceled_units + self.units());
        let total = (sold - self.refunded).max(0);
        let tax = if total == kept { kept_tax } else { rounded(sold_tax, total, sold) };
        vec![(self.rates[0].0.clone(), total - tax, tax)]
    }
}

fn shares(rates: &[Rate], amount: i64) -> Vec<Rate> {
    let totals = Vec::from_iter(rates.iter().map(|(_, net, tax)| net + tax));
    let share = |((row, net, tax), total): (&Rate, i64)| {
        let tax = rounded(*tax, total, net + tax);
        (row.clone(), total - tax, tax)
    };
    rates.iter().zip(divided(amount, &totals)).map(share).collect()
}

fn plus(mut sums: Vec<Rate>, rates: &[Rate], sign: i64) -> Vec<Rate> {
    for (row, net, tax) in rates {
        match sums.iter_mut().find(|sum| sum.0 == *row) {
            Some(sum) => {
                sum.1 += sign * net;
                sum.2 += sign * tax;
            }
            None => sums.push((row.clone(), sign * net, sign * tax)),
        }
    }
    sums
}

fn net_and_tax(rates: &[Rate]) -> (i64, i64) {
    rates.iter().fold((0, 0), |sums, (_, net, tax)| (sums.0 + net, sums.1 + tax))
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
        let total = number(&priced["total"]);
        let tax = number(&priced["tax"]);
        let row = priced["taxes"][0]["tax"].as_u64().map_or(untaxed.clone(), |at| {
            let (row, net, amount) = &mut rest[at as usize];
            *net -= total - tax;
            *amount -= tax;
            row.clone()
        });
        let quantity = number(&line["quantity"]);
        let rates = vec![(row, total - tax, tax)];
        parts.push(Part { quantity, total, tax, rates, ..Part::default() });
    }
    let total = number(&pricing["shipping"]["total"]);
    let tax = number(&pricing["shipping"]["tax"]);
    let rates = if rest.is_empty() { vec![(untaxed, total, 0)] } else { rest };
    parts.push(Part { total, tax, rates, ..Part::default() });
    parts
}

/// Notes what is gone of each part, and returns what remains at each rate. Every order is paid in full or not at all, and no
/// refund fails.
fn take_back(order: &Value, parts: &mut [Part]) -> Vec<Rate> {
    if order["status"] == "canceled" {
        parts.iter_mut().for_each(|part| part.canceled_units = part.quantity);
        return Vec::new();
    }
    let refunds = list(&order["refunds"]);
    for (at, (part, line)) in parts.iter_mut().zip(list(&order["lines"])).enumerate() {
        let later = refunds.iter().filter(|refund| refund["reason"] == "units_canceled");
        let later = later.flat_map(|refund| list(&refund["purpose"]["lines"]));
        part.canceled_units =
            number(&line["canceled"]) - sum(later.filter(|line| line["line"] == at), "quantity");
    }
    let sold = |parts: &[Part]| parts.iter().fold(Vec::new(), |sums, part| plus(sums, &part.left(), 1));
    let mut kept = sum(list(&order["payment_attempts"]), "captured");
    let mut goodwill = Vec::new();
    for refund in refunds {
        for line in list(&refund["purpose"]["lines"]) {
            let part = &mut parts[number(&line["line"]) as usize];
            if refund["reason"] == "units_canceled" {
                part.canceled_units += number(&line["quantity"]);
            } else {
                part.refunded_units += number(&line["quantity"]);
                part.refunded += number(&line["amount"]);
            }
        }
        parts[parts.len() - 1].refunded += number(&refund["purpose"]["shipping"]);
        kept -= number(&refund["amount"]);
        goodwill = spread_goodwill(sold(parts), &goodwill, kept);
    }
    plus(sold(parts), &goodwill, -1)
}

/// Returns the goodwill that lowers what is sold to the money that is kept. Earlier goodwill stays at its rate if it fits.
fn spread_goodwill(sold: Vec<Rate>, earlier: &[Rate], kept: i64) -> Vec<Rate> {
    let mut given = Vec::new();
    for (row, net, tax) in earlier {
        match sold.iter().find(|room| room.0 == *row) {
            Some(room) if *net <= room.1 && *tax <= room.2 => given.push((row.clone(), *net, *tax)),
            Some(room) => given.extend(shares(std::slice::from_ref(room), (net + tax).min(room.1 + room.2))),
            None => {}
        }
    }
    let room = plus(sold, &given, -1);
    let (net, tax) = net_and_tax(&room);
    plus(given, &shares(&room, (net + tax - kept).max(0)), 1)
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
        let rates = take_back(order, &mut parts);

        let (mut net, mut tax) = net_and_tax(&rates);
        let units: i64 = parts.iter().map(Part::units).sum();
        // Without invoices, tax is owed once an order is paid or shipped.
        if sum(list(&order["payment_attempts"]), "captured") > 0 || !list(&order["fulfilments"]).is_empty() {
            for (rate, net, tax) in rates {
                add(&mut by_rate, &row(&rate), &[("net", net), ("tax", tax)]);
            }
            add(&mut by_rate, &row("total"), &[("net", net), ("tax", tax)]);
        }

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
            let (own_net, own_tax) = net_and_tax(&part.left());
            net -= own_net;
            tax -= own_tax;
            let units = part.units();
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
