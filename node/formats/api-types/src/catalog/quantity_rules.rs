//! Checks that quantity rules can be met.

use shop::catalog::QuantityRule;
use shop::detail;
use shop::order::MAX_QUANTITY;

use crate::{Checks, item, member};

const MAX_RULES: usize = 20;

pub(super) fn read_rules(checks: &mut Checks, pointer: &str, rules: &mut Vec<QuantityRule>) {
    checks.length(pointer, rules.len(), 0..=MAX_RULES, "rules");
    let is_empty = |rule: &QuantityRule| *rule == QuantityRule::default();
    for (position, rule) in rules.iter().enumerate().take(MAX_RULES).filter(|(_, rule)| !is_empty(rule)) {
        let at = |name| member(&item(pointer, position), name);
        if rules[..position].iter().any(|earlier| earlier.group == rule.group && !is_empty(earlier)) {
            checks
                .fail(at("group"), detail!("an earlier rule is for the same customers: remove one of them"));
        }
        let step = read_quantity(checks, &at("step"), rule.step).unwrap_or(1);
        let [min, max] = [("min_quantity", rule.min_quantity), ("max_quantity", rule.max_quantity)].map(
            |(name, typed)| {
                let quantity = read_quantity(checks, &at(name), typed)?;
                if quantity.is_multiple_of(step) {
                    return Some(quantity);
                }
                let example = quantity.next_multiple_of(step).min(MAX_QUANTITY - MAX_QUANTITY % step);
                checks.fail(
                    at(name),
                    detail!("expected a multiple of {step}, such as {example}", step, example),
                );
                None
            },
        );
        if let Some((min, _)) = min.zip(max).filter(|(min, max)| max < min) {
            checks.fail(at("max_quantity"), detail!("the maximum cannot be below the minimum of {min}", min));
        }
    }
    rules.retain(|rule| !is_empty(rule));
}

/// Returns the quantity if it is in range.
pub(super) fn read_quantity(checks: &mut Checks, pointer: &str, typed: Option<u32>) -> Option<u32> {
    if (1..=MAX_QUANTITY).contains(&typed?) {
        return typed;
    }
    checks.fail(pointer, detail!("expected a quantity from 1 to {most}, or no value", most = MAX_QUANTITY));
    None
}
