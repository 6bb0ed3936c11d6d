//! `shopctl guard`: the rules by which nodes log, rate-limit and block requests.

use std::net::IpAddr;

use serde_json::{Value, json};
use shop::guard::{GuardAction, GuardHeader, GuardRule};
use shopnode_api_types::guard::{GuardInput, GuardTestQuery, GuardTestView, GuardView, WaitingRoomInput};
use shopnode_operations::{self as op, Operation};

use super::pricing::time;
use super::words::word;
use crate::client::Payload;
use crate::context::Context;
use crate::edit::keep_unknown;
use crate::failure::Failure;
use crate::output;
use crate::table::{Cell, Table};

/// Show, change and test the rules that block or rate-limit requests
#[derive(Debug, clap::Subcommand)]
pub enum Guard {
    /// List the rules, the requests that each rejected on this node in the last hour, and the waiting room
    List,
    /// Add or update a rule. An update keeps the options that are not given
    Add(Add),
    /// Remove a rule
    Remove { name: String },
    /// Open a waiting room that admits a fixed number of visitors per minute to start buying
    Admit {
        /// Visitors per minute, across all nodes
        #[arg(value_name = "COUNT", required_unless_present = "all")]
        per_minute: Option<u32>,
        /// Close the waiting room and admit everyone
        #[arg(long, conflicts_with = "per_minute")]
        all: bool,
        /// Admit nobody before this time, e.g. 2027-03-05T10:00 in the shop's time zone. Visitors queue from 15 minutes
        /// earlier. An empty value removes it
        #[arg(long, value_name = "TIME", conflicts_with = "all")]
        starts_at: Option<String>,
        /// Whether visitors who arrive before the start are admitted in random order (default: unchanged)
        #[arg(long, value_name = "BOOL")]
        random_order: Option<bool>,
        /// Whether a ticket is valid only for the first buyer who orders with it (default: unchanged)
        #[arg(long, value_name = "BOOL")]
        one_buyer_per_ticket: Option<bool>,
    },
    /// Show which rules match a request, without sending it
    Test {
        #[arg(value_name = "METHOD")]
        method: String,
        #[arg(value_name = "PATH")]
        path: String,
        /// Source IP address of the request
        #[arg(long, value_name = "ADDRESS")]
        from: IpAddr,
        /// Request header, e.g. `User-Agent: bot`
        #[arg(long, value_name = "FIELD")]
        header: Option<String>,
    },
}

/// A new rule, or the changes of one.
#[derive(Debug, clap::Args)]
pub struct Add {
    /// Rule name: lowercase letters, digits and -, e.g. price-bots
    name: String,
    /// log, limit or block (default for a new rule: log)
    #[arg(long, value_parser = word::<GuardAction>)]
    action: Option<GuardAction>,
    /// Only requests with this method, e.g. GET
    #[arg(long)]
    method: Option<String>,
    /// Only paths with this prefix
    #[arg(long)]
    path: Option<String>,
    /// Only requests with this header, e.g. `User-Agent: bot`
    #[arg(long, value_name = "FIELD", value_parser = header)]
    header: Option<GuardHeader>,
    /// Only requests from this IP address or range, e.g. 203.0.113.0/24
    #[arg(long, value_name = "RANGE")]
    network: Option<String>,
    /// Only requests from this country, e.g. DE
    #[arg(long, value_name = "CODE")]
    country: Option<String>,
    /// For limit: maximum requests per minute from one IP address
    #[arg(long, value_name = "COUNT")]
    per_minute: Option<u32>,
    /// Save the rule even if it may block staff, payment providers or health checks
    #[arg(long)]
    yes: bool,
}

impl Add {
    /// Returns the rule. `before` is the one that has its name now.
    fn rule(self, before: Option<&GuardRule>) -> GuardRule {
        let known = before.cloned().unwrap_or(GuardRule {
            name: self.name,
            action: GuardAction::Log,
            method: None,
            path: None,
            header: None,
            network: None,
            country: None,
            per_minute: None,
        });
        GuardRule {
            name: known.name,
            action: self.action.unwrap_or(known.action),
            method: self.method.or(known.method),
            path: self.path.or(known.path),
            header: self.header.or(known.header),
            network: self.network.or(known.network),
            country: self.country.or(known.country),
            per_minute: self.per_minute.or(known.per_minute),
        }
    }
}

impl Guard {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        match self {
            Self::List => {
                let answer = context.client.get(&op::GetGuardRules.at([]), &()).await?;
                context.output.answer(&answer.body, |view: &GuardView| {
                    [list(view)].into_iter().chain(waiting_room(context, view)).collect()
                })
            }
            Self::Add(add) => {
                let name = add.name.clone();
                let confirmed = add.yes;
                let sentence = format!("saved the rule {name}");
                change(context, confirmed, &sentence, |rules| {
                    match rules.iter_mut().find(|rule| rule.name == name) {
                        Some(known) => *known = add.rule(Some(&*known)),
                        None => rules.push(add.rule(None)),
                    }
                    Ok(())
                })
                .await
            }
            Self::Remove { name } => {
                change(context, false, &format!("removed the rule {name}"), |rules| {
                    let before = rules.len();
                    rules.retain(|rule| rule.name != name);
                    if rules.len() == before {
                        return Err(Failure::Usage(format!("there is no rule {name}")));
                    }
                    Ok(())
                })
                .await
            }
            Self::Admit { per_minute, all: _, starts_at, random_order, one_buyer_per_ticket } => {
                // The response also names the time zone.
                let before: GuardView =
                    output::read(&context.client.get(&op::GetGuardRules.at([]), &()).await?.body)?;
                let read =
                    |text: String| time(context, "--starts-at", Some(text).filter(|text| !text.is_empty()));
                let starts_at = starts_at.map(read).transpose()?;
                let start = starts_at.unwrap_or(before.starts_at);
                if per_minute.is_some() && random_order == Some(true) && start.is_none() {
                    return Err(Failure::Usage("--random-order needs a start: add --starts-at".into()));
                }
                let from =
                    start.map(|at| format!(" from {}", context.client.zone().show(at))).unwrap_or_default();
                let body = Payload::json(&WaitingRoomInput {
                    admitted_per_minute: per_minute,
                    starts_at,
                    one_buyer_per_ticket,
                    random_order,
                })?;
                let answer = context.client.change(&op::PutWaitingRoom.at([]), body).await?;
                let sentence = match per_minute {
                    Some(count) => format!("the waiting room admits {count} visitors per minute{from}"),
                    None => "the waiting room is closed: everyone is admitted".to_owned(),
                };
                context.ended(&answer, &sentence)
            }
            Self::Test { method, path, from, header } => {
                let query = GuardTestQuery { method, path, address: from.to_string(), header };
                let answer = context.client.get(&op::TestGuardRules.at([]), &query).await?;
                context.output.answer(&answer.body, |view: &GuardTestView| vec![tested(view)])
            }
        }
    }
}

/// Reads the rules, changes them, and sets them if nobody else has changed them meanwhile.
async fn change(
    context: &Context,
    confirmed: bool,
    sentence: &str,
    edit: impl FnOnce(&mut Vec<GuardRule>) -> Result<(), Failure>,
) -> Result<(), Failure> {
    let answer = context.client.get(&op::GetGuardRules.at([]), &()).await?;
    let before: GuardView = output::read(&answer.body)?;
    let mut rules: Vec<GuardRule> = before.rules.into_iter().map(|seen| seen.rule).collect();
    edit(&mut rules)?;
    let received: Value = output::read(&answer.body)?;
    let received = received["rules"].as_array().into_iter().flatten().map(|seen| seen["rule"].clone());
    let mut body = json!(GuardInput { rules, revision: Some(before.revision), confirmed });
    body["rules"] = keep_unknown::<Vec<GuardRule>>(&received.collect(), &body["rules"])?;
    let answer = context.client.write_back(&op::PutGuardRules.at([]), Payload::json(&body)?, &answer).await?;
    context.ended(&answer, sentence)
}

fn header(text: &str) -> Result<GuardHeader, String> {
    let (name, value) = text.split_once(':').ok_or("expected a header such as `User-Agent: bot`")?;
    Ok(GuardHeader { name: name.trim().to_owned(), value: value.trim().to_owned() })
}

fn list(view: &GuardView) -> Table {
    let mut table = Table::new(&["NAME", "ACTION", "REFUSED IN 1 H", "REQUESTS"]);
    for seen in &view.rules {
        let rule = &seen.rule;
        let action = Cell::text(rule.action.as_str());
        table.row(vec![
            Cell::text(&rule.name),
            action,
            Cell::number(seen.refused_last_hour),
            conditions(rule),
        ]);
    }
    table
}

fn waiting_room(context: &Context, view: &GuardView) -> Option<Table> {
    let rows = [
        Some(("admitted a minute", Cell::number(view.admitted_per_minute?))),
        view.starts_at.map(|at| ("starts at", Cell::text(context.client.zone().show(at)))),
        view.random_order.then(|| ("random order", Cell::text("yes"))),
        view.random_order.then(|| ("tickets in the draw", Cell::number(view.entrants))),
        view.one_buyer_per_ticket.then(|| ("one buyer per ticket", Cell::text("yes"))),
    ];
    Some(Table::details(rows.into_iter().flatten()))
}

fn tested(view: &GuardTestView) -> Table {
    let mut table = Table::new(&["NAME", "ACTION", "REQUESTS"]);
    for rule in &view.rules {
        table.row(vec![Cell::text(&rule.name), Cell::text(rule.action.as_str()), conditions(rule)]);
    }
    table
}

fn conditions(rule: &GuardRule) -> Cell {
    let header = rule.header.as_ref().map(|header| format!("{}: {}", header.name, header.value));
    let limit = rule.per_minute.map(|count| format!("above {count} per minute"));
    let parts = [&rule.method, &rule.path, &header, &rule.network, &rule.country, &limit];
    Cell::text(parts.into_iter().flatten().map(String::as_str).collect::<Vec<_>>().join(", "))
}

#[cfg(test)]
mod tests {
    use shop::guard::GuardAction;

    use super::{Add, header};

    #[test]
    fn a_rule_keeps_what_is_not_named() {
        let add = |action, path: Option<&str>| Add {
            name: "bots".into(),
            action,
            method: None,
            path: path.map(Into::into),
            header: None,
            network: None,
            country: None,
            per_minute: None,
            yes: false,
        };
        let first = add(None, Some("/store")).rule(None);
        assert_eq!((first.action, first.path.as_deref()), (GuardAction::Log, Some("/store")));
        let then = add(Some(GuardAction::Block), None).rule(Some(&first));
        assert_eq!((then.action, then.path.as_deref()), (GuardAction::Block, Some("/store")));
    }

    #[test]
    fn a_field_has_a_colon() {
        assert_eq!(header("User-Agent: a: b").unwrap().value, "a: b");
        assert!(header("User-Agent").is_err());
    }
}
