//! The rules of the setting `search_synonyms`.

use std::str::FromStr;

use crate::{Checks, item};

const MAX_RULES: usize = 1_000;
const MAX_RULE_CHARS: usize = 255;
/// The settings are one record, which is read whole.
const MAX_BYTES: usize = 32 << 10;

/// A search for any term in `from` also finds all terms in `to`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SynonymRule {
    pub from: Vec<String>,
    pub to: Vec<String>,
}

/// Reads `sofa, couch` or `mac => macbook, imac`.
impl FromStr for SynonymRule {
    type Err = &'static str;

    fn from_str(rule: &str) -> Result<Self, Self::Err> {
        let rule = rule.replace('→', "=>");
        let sides: Vec<_> = rule.split("=>").collect();
        // Otherwise `sofa, couch = settee` would have the term `couch settee`.
        if sides.iter().any(|side| side.contains(['=', '<', '>', ';', '|'])) {
            return Err("separate terms with commas, or use `=>` for a one-way rule");
        }
        match sides[..] {
            [all] => match terms(all)? {
                all if all.len() < 2 => Err("a rule needs at least two terms, such as `sofa, couch`"),
                all => Ok(Self { from: all.clone(), to: all }),
            },
            [from, to] => Ok(Self { from: terms(from)?, to: terms(to)? }),
            _ => Err("a rule can have only one `=>`"),
        }
    }
}

fn terms(list: &str) -> Result<Vec<String>, &'static str> {
    let term = |term: &str| match term.contains(char::is_alphanumeric) {
        true => Ok(term.trim().to_owned()),
        false => Err("each term needs a letter or a digit"),
    };
    list.split([',', '，', '、']).map(term).collect()
}

pub(crate) fn check_synonyms(rules: &[String], checks: &mut Checks) {
    const POINTER: &str = "/search_synonyms";
    checks.length(POINTER, rules.len(), 0..=MAX_RULES, "rules");
    checks.length(POINTER, rules.iter().map(String::len).sum(), 0..=MAX_BYTES, "bytes");
    for (at, rule) in rules.iter().enumerate().take(MAX_RULES) {
        let pointer = item(POINTER, at);
        checks.line(&pointer, rule, 0..=MAX_RULE_CHARS);
        if let Err(cause) = rule.parse::<SynonymRule>() {
            let shown: String = rule.chars().filter(|letter| !letter.is_control()).take(60).collect();
            checks.fail(pointer, format!("the synonym rule `{shown}` is not valid: {cause}"));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{SynonymRule, check_synonyms};
    use crate::Checks;

    #[test]
    fn a_rule_is_a_set_or_goes_one_way() {
        let read = |rule: &str| {
            let rule: SynonymRule = rule.parse().unwrap();
            format!("{} > {}", rule.from.join("+"), rule.to.join("+"))
        };
        assert_eq!(read(" sofa,day bed "), "sofa+day bed > sofa+day bed");
        assert_eq!(read("mac => macbook, imac"), "mac > macbook+imac");
        assert_eq!(read("沙发、沙發 → sofa"), "沙发+沙發 > sofa");
    }

    #[test]
    fn an_error_names_its_rule() {
        for rule in ["", "sofa", "sofa,", "a, b = c", "a -> b", "a <=> b", "=> b", "a => b => c", "a, ?"] {
            let mut checks = Checks::new();
            check_synonyms(&["tea, chai".into(), rule.into()], &mut checks);
            let errors = checks.finish().unwrap_err().errors;
            assert_eq!((errors.len(), errors[0].pointer.as_str()), (1, "/search_synonyms/1"), "{rule}");
            assert!(errors[0].detail.contains(&format!("`{rule}`")), "{}", errors[0].detail);
        }
    }
}
