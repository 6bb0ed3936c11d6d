//! Finds SKUs that were typed in a different case from the stored SKU.

use storage::{Fault, Read, ReadBytes, Span};

use crate::catalog::{Sku, Skus};
use crate::order::Wanted;
use crate::{Command, cart, order};

/// The maximum number of candidates that may differ only in case. With more, the text is not a typo.
const MAX_BEGINNINGS: usize = 16;

/// Returns the shop's SKU for a typed one: the same one, or else the only one that differs by letter case and
/// width alone.
#[expect(clippy::disallowed_methods, reason = "the node finds the SKU before it proposes the command")]
pub fn sku(read: &dyn ReadBytes, typed: &Sku) -> Result<Option<Sku>, Fault> {
    if read.contains::<Skus>(typed)? {
        return Ok(Some(typed.clone()));
    }
    // There is no index by lower case. So the search tries both cases of each letter after every beginning
    // that exists.
    let mut beginnings = vec![String::new()];
    for letter in super::code(typed.as_str()).chars() {
        let lower: String = letter.to_lowercase().collect();
        let upper: String = letter.to_uppercase().collect();
        let cases = if lower == upper { vec![lower] } else { vec![upper, lower] };
        let mut longer = Vec::new();
        for candidate in
            beginnings.iter().flat_map(|begun| cases.iter().map(move |case| [begun, case.as_str()].concat()))
        {
            if begins(read, &candidate)? {
                longer.push(candidate);
            }
        }
        beginnings = longer;
        if beginnings.is_empty() || beginnings.len() > MAX_BEGINNINGS {
            return Ok(None);
        }
    }
    let mut meant = None;
    for whole in beginnings.iter().filter_map(|whole| whole.parse::<Sku>().ok()) {
        if read.contains::<Skus>(&whole)? && meant.replace(whole).is_some() {
            return Ok(None);
        }
    }
    Ok(meant)
}

/// Returns whether the shop has a SKU with this beginning.
fn begins(read: &dyn ReadBytes, beginning: &str) -> Result<bool, Fault> {
    let next = read.scan(Span::<Skus>::from(&Sku::least_with(beginning))).next().transpose()?;
    Ok(next.is_some_and(|(sku, _)| sku.as_str().starts_with(beginning)))
}

/// Returns whether a command names SKUs that a shopper may have typed. Stock commands come from machines,
/// which send exact SKUs: one that the shop does not have is another article.
pub fn names_skus(command: &Command) -> bool {
    match command {
        Command::Order(order::Command::PlaceOrder(place)) => matches!(place.wanted, Wanted::Lines { .. }),
        Command::Cart(command) => matches!(
            command,
            cart::Command::CreateCart(_) | cart::Command::AddItem(_) | cart::Command::ReplaceItems(_)
        ),
        _ => false,
    }
}

/// Corrects the SKUs of a command that was rejected because of an unknown one. Returns whether the command
/// has changed.
pub fn correct_skus(read: &dyn ReadBytes, command: &mut Command) -> Result<bool, Fault> {
    let mut is_other = false;
    for typed in named(command) {
        if let Some(meant) = sku(read, typed)?.filter(|meant| meant != typed) {
            *typed = meant;
            is_other = true;
        }
    }
    Ok(is_other)
}

fn named(command: &mut Command) -> Vec<&mut Sku> {
    match command {
        Command::Order(order::Command::PlaceOrder(place)) => match &mut place.wanted {
            Wanted::Lines { lines, .. } => lines.iter_mut().map(|line| &mut line.sku).collect(),
            Wanted::Cart { .. } | Wanted::Agreed(_) => Vec::new(),
        },
        Command::Cart(cart::Command::CreateCart(create)) => {
            create.items.iter_mut().map(|line| &mut line.sku).collect()
        }
        Command::Cart(cart::Command::AddItem(add)) => vec![&mut add.item.sku],
        Command::Cart(cart::Command::ReplaceItems(replace)) => {
            replace.items.iter_mut().map(|line| &mut line.sku).collect()
        }
        _ => Vec::new(),
    }
}

#[cfg(test)]
mod tests {
    use super::{correct_skus, names_skus, sku};
    use crate::Command;
    use crate::cart::CreateCart;
    use crate::catalog::Sku;
    use crate::catalog::commands::fixtures::{create, tea};
    use crate::inventory::SetStock;
    use crate::money::Currency;
    use crate::order::LineRequest;
    use crate::testing::Harness;

    fn harness(skus: &[&str]) -> Harness {
        let mut harness = Harness::new();
        harness.active_version = crate::VERSIONS.most;
        for (number, sku) in skus.iter().enumerate() {
            create(&mut harness, tea(&format!("tea-{number}"), sku));
        }
        harness
    }

    #[test]
    fn one_that_differs_by_case_alone_is_meant() {
        let harness = harness(&["TEA-1", "TEA 1", "TEA", "Pot", "POT", "Gr\u{fc}n-5", "pot-2", "Pot-1"]);
        let check = |typed: &str, expect: Option<&str>| {
            let meant = sku(&harness.view(), &typed.parse().unwrap()).unwrap();
            assert_eq!(meant.as_ref().map(Sku::as_str), expect, "{typed}");
        };
        check("TEA-1", Some("TEA-1"));
        check("tea-1", Some("TEA-1"));
        check("Tea 1", Some("TEA 1"));
        check("ＴＥＡ－１", Some("TEA-1"));
        check("GR\u{dc}N-5", Some("Gr\u{fc}n-5"));
        check("POT-1", Some("Pot-1"));
        // Two SKUs match, so none is chosen.
        check("pot", None);
        check("Pot", Some("Pot"));
        for typed in ["tea-", "tea-2", "te", "tea-11", "x"] {
            check(typed, None);
        }
    }

    #[test]
    fn a_command_gets_the_skus_that_are_meant() {
        let harness = harness(&["TEA-1"]);
        let cart = |sku: &str| {
            let items = vec![LineRequest {
                sku: sku.parse().unwrap(),
                quantity: 1,
                recipient: None,
                fields: Default::default(),
            }];
            Command::from(CreateCart { owner: None, currency: Currency::EUR, items })
        };
        for (typed, meant) in [("tea-1", "TEA-1"), ("TEA-1", "TEA-1"), ("tea-2", "tea-2")] {
            let mut command = cart(typed);
            assert_eq!(correct_skus(&harness.view(), &mut command).unwrap(), typed != meant, "{typed}");
            assert_eq!(command, cart(meant));
        }
        let sku: Sku = "tea-1".parse().unwrap();
        let counted = SetStock { sku, location: None, on_hand: 1, if_on_hand: None }.into();
        assert!(!names_skus(&counted), "a machine means what it says");
    }
}
