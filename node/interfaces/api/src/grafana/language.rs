//! Parses the subset of LogQL and PromQL that the node supports. Anything else is rejected with its position.
//!
//! ```text
//! expression = number {"+" number} | aggregate [by] "(" selection ")" [by] | selection
//! selection  = ("count_over_time" | "rate") "(" selector "[" duration "]" ")" | selector
//! selector   = [name] ["{" matchers "}"] {line filter | "|" ("json" | "drop" names | matcher)}
//! ```

use shopnode_app::telemetry::parameters::duration_us;
use shopnode_telemetry::store::{Condition, Test};

use super::MAX_US;

/// The label that has a metric's name.
pub const NAME: &str = "__name__";
const MAX_CONDITIONS: usize = 32;

#[derive(Debug, PartialEq)]
pub enum Expression {
    /// Grafana tests a data source with a sum of ones.
    Constant {
        value: f64,
        is_vector: bool,
    },
    Selection(Selection),
}

#[derive(Debug, Default, PartialEq)]
pub struct Selection {
    pub conditions: Vec<Condition>,
    pub counted: Option<Counted>,
    /// With the labels that stay.
    pub aggregate: Option<(Aggregate, Vec<String>)>,
}

#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Counted {
    pub range_us: u64,
    pub per_second: bool,
}

#[derive(Debug, Clone, Copy, PartialEq)]
pub enum Aggregate {
    Sum,
    Avg,
    Min,
    Max,
}

pub fn parse(text: &str) -> Result<Expression, String> {
    let mut parser = Parser(text);
    let expression = parser.expression().filter(|_| parser.0.trim().is_empty()).ok_or_else(|| {
        let rest: String = parser.0.trim().chars().take(40).collect();
        format!(
            "unsupported syntax at {rest:?}: this node supports selectors, line and label filters, json, count_over_time and rate of \
             log lines, and one of sum, avg, min and max"
        )
    })?;
    if let Expression::Selection(selection) = &expression {
        selection.conditions.iter().try_for_each(|condition| condition.matcher().map(drop))?;
    }
    Ok(expression)
}

/// The text that is left.
#[derive(Clone, Copy)]
struct Parser<'a>(&'a str);

impl<'a> Parser<'a> {
    fn sign(&mut self, sign: &str) -> Option<()> {
        self.0 = self.0.trim_start().strip_prefix(sign)?;
        Some(())
    }

    fn one_of(&mut self, signs: &[&'static str]) -> Option<&'static str> {
        signs.iter().copied().find(|sign| self.sign(sign).is_some())
    }

    /// Takes the next name, number or duration if `read` understands it.
    fn word<T>(&mut self, read: impl FnOnce(&'a str) -> Option<T>) -> Option<T> {
        let rest = self.0.trim_start();
        let end = rest.find(|c: char| !c.is_ascii_alphanumeric() && !"_:.".contains(c)).unwrap_or(rest.len());
        let value = Some(&rest[..end]).filter(|word| !word.is_empty()).and_then(read)?;
        self.0 = &rest[end..];
        Some(value)
    }

    fn keyword(&mut self, keyword: &str) -> bool {
        self.word(|word| (word == keyword).then_some(())).is_some()
    }

    fn quoted(&mut self) -> Option<String> {
        if self.sign("`").is_some() {
            let (text, rest) = self.0.split_once('`')?;
            self.0 = rest;
            return Some(text.to_owned());
        }
        let mut texts = serde_json::Deserializer::from_str(self.0).into_iter::<String>();
        let text = texts.next()?.ok()?;
        self.0 = &self.0[texts.byte_offset()..];
        Some(text)
    }

    fn within<T>(
        &mut self,
        [open, close]: [&str; 2],
        read: impl FnOnce(&mut Self) -> Option<T>,
    ) -> Option<T> {
        self.sign(open)?;
        read(self).filter(|_| self.sign(close).is_some())
    }

    /// Reads items with commas between them; there may be none.
    fn list<T>(&mut self, read: impl Fn(&mut Self) -> Option<T>) -> Option<Vec<T>> {
        let mut items = Vec::new();
        while !self.0.trim_start().starts_with([')', '}']) && items.len() < MAX_CONDITIONS {
            items.push(read(self)?);
            if self.sign(",").is_none() {
                break;
            }
        }
        Some(items)
    }

    fn names(&mut self) -> Option<Vec<String>> {
        self.list(|it| it.word(|name| Some(name.to_owned())))
    }

    fn expression(&mut self) -> Option<Expression> {
        let is_vector = { *self }.keyword("vector");
        if let Some(mut value) = self.number() {
            while self.sign("+").is_some() {
                value += self.number()?;
            }
            return Some(Expression::Constant { value, is_vector });
        }
        let aggregates = [
            ("sum", Aggregate::Sum),
            ("avg", Aggregate::Avg),
            ("min", Aggregate::Min),
            ("max", Aggregate::Max),
        ];
        let Some((_, aggregate)) = aggregates.into_iter().find(|(name, _)| self.keyword(name)) else {
            return self.selection().map(Expression::Selection);
        };
        let before = self.by()?;
        let selection = self.within(["(", ")"], Self::selection)?;
        let after = self.by()?;
        Some(Expression::Selection(Selection {
            aggregate: Some((aggregate, [before, after].concat())),
            ..selection
        }))
    }

    fn number(&mut self) -> Option<f64> {
        let plain =
            |it: &mut Self| it.word(|word| word.parse().ok().filter(|number: &f64| number.is_finite()));
        if self.keyword("vector") { self.within(["(", ")"], plain) } else { plain(self) }
    }

    fn by(&mut self) -> Option<Vec<String>> {
        if self.keyword("by") { self.within(["(", ")"], Self::names) } else { Some(Vec::new()) }
    }

    fn selection(&mut self) -> Option<Selection> {
        let per_second = self.keyword("rate");
        if !per_second && !self.keyword("count_over_time") {
            return self.selector();
        }
        self.within(["(", ")"], |it| {
            let selection = it.selector()?;
            let range_us = it.within(["[", "]"], |it| it.word(duration_us))?.clamp(1, MAX_US);
            Some(Selection { counted: Some(Counted { range_us, per_second }), ..selection })
        })
    }

    fn selector(&mut self) -> Option<Selection> {
        let mut conditions = Vec::from_iter(self.word(|name| Some(Condition::equals(NAME, name))));
        if conditions.is_empty() || self.0.trim_start().starts_with('{') {
            conditions.extend(self.within(["{", "}"], |it| it.list(Self::matcher))?);
        }
        while conditions.len() < MAX_CONDITIONS
            && let Some(sign) = self.one_of(&["|=", "!=", "|~", "!~", "|"])
        {
            if sign != "|" {
                let test = if sign.ends_with('~') { Test::Matches } else { Test::Contains };
                conditions.push(Condition {
                    field: None,
                    test: test(self.quoted()?),
                    is_negated: sign.starts_with('!'),
                });
            } else if self.keyword("drop") {
                // Grafana drops the labels of errors. No line has them.
                self.list(|it| it.word(|name| name.starts_with("__error").then_some(())))?;
            } else if !self.keyword("json") {
                let mut ahead = *self;
                conditions.push(ahead.matcher()?);
                *self = ahead;
            }
        }
        Some(Selection { conditions, ..Selection::default() })
    }

    fn matcher(&mut self) -> Option<Condition> {
        let name = self.word(Some)?;
        let sign = self.one_of(&["=~", "!~", "!=", "==", "=", ">=", "<=", ">", "<"])?;
        let test = match (sign, self.number()) {
            ("=~" | "!~", None) => Test::Matches(format!("^(?s:{})$", self.quoted()?)),
            ("=" | "!=", None) => Test::OneOf(vec![self.quoted()?]),
            ("=" | "==" | "!=", Some(number)) => Test::Between(number, number),
            (">=", Some(number)) => Test::Between(number, f64::MAX),
            (">", Some(number)) => Test::Between(number.next_up(), f64::MAX),
            ("<=", Some(number)) => Test::Between(f64::MIN, number),
            ("<", Some(number)) => Test::Between(f64::MIN, number.next_down()),
            _ => return None,
        };
        Some(Condition { is_negated: sign.starts_with('!'), ..Condition::of(name, test) })
    }
}

#[cfg(test)]
mod tests {
    use super::{Aggregate, Condition, Counted, Expression, Selection, Test, parse};

    #[test]
    fn a_query_is_read_whole() {
        let text = r#"sum by (level) (rate({node=~"1|2", a!="\"x"} |= `b` | json | status >= 500 | drop __error__[1m]))"#;
        let conditions = vec![
            Condition::of("node", Test::Matches("^(?s:1|2)$".into())),
            Condition { is_negated: true, ..Condition::equals("a", "\"x") },
            Condition { field: None, test: Test::Contains("b".into()), is_negated: false },
            Condition::of("status", Test::Between(500.0, f64::MAX)),
        ];
        let counted = Some(Counted { range_us: 60_000_000, per_second: true });
        let aggregate = Some((Aggregate::Sum, vec!["level".to_owned()]));
        assert_eq!(parse(text), Ok(Expression::Selection(Selection { conditions, counted, aggregate })));
        // From its first bracket on, no beginning of it is a query.
        ("sum by (".len()..text.len())
            .for_each(|end| assert!(parse(&text[..end]).is_err(), "{}", &text[..end]));
        assert_eq!(parse("vector(1) + vector(2)"), Ok(Expression::Constant { value: 3.0, is_vector: true }));
    }

    #[test]
    fn what_is_unknown_is_refused_with_its_place() {
        for (text, place) in [
            (r#"{a="b"} | line_format "x""#, "at \"line_format"),
            ("a / b", "at \"/ b\""),
            ("sum without (node) (a)", "at \"without"),
            (r#"{a=~"("}"#, "not a valid regular expression"),
        ] {
            assert!(parse(text).unwrap_err().contains(place), "{text}: {:?}", parse(text));
        }
    }

    #[test]
    fn fuzz_queries() {
        let samples = [
            r#"sum by (level) (rate({node=~"1|2", a!="\"x"} |= `b` | json | status >= 500 | drop __error__[1m]))"#,
            r#"count_over_time({level="warn"} !~ "é.*" [90s])"#,
            "vector(1)+vector(1)",
        ];
        shopnode_fuzz::fuzz(&samples, |bytes| parse(&String::from_utf8_lossy(bytes)).is_ok());
    }
}
