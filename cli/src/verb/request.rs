//! Runs a call: makes its request from the arguments, sends it, and prints the response.

use std::path::PathBuf;

use clap::ArgMatches;
use clap::parser::ValueSource;
use serde_json::{Value, json};
use shopnode_operations::Target;

use super::argument::{self, Argument, Arguments};
use super::call::{Body, Call, Condition, Kind, Message};
use super::{layout, template};
use crate::client::{Answer, Payload};
use crate::context::{Context, can_ask};
use crate::failure::Failure;
use crate::output::{self, clean};
use crate::paging;
use crate::subcommands::{export, lookup};

/// A call with the values of its arguments. The code after `via` may change it before it is sent.
pub struct Request<'a> {
    pub context: &'a Context,
    pub matches: &'a ArgMatches,
    /// The parameters of the path, in order.
    pub ids: Vec<String>,
    /// The query of a `GET`, or else the body.
    pub fields: Value,
    /// A body that takes the place of the fields.
    pub payload: Option<Payload>,
    /// The revision that the resource must still have.
    pub revision: Option<u64>,
    /// The revision of the order about which the user was asked.
    confirmed: Option<u64>,
    pub call: Call,
    pub(super) arguments: Vec<&'static Argument>,
}

impl<'a> Request<'a> {
    pub(super) async fn new(
        context: &'a Context,
        call: Call,
        arguments: Arguments,
        matches: &'a ArgMatches,
    ) -> Result<Self, Failure> {
        let mut request = Self {
            context,
            matches,
            ids: Vec::new(),
            fields: json!({}),
            payload: None,
            revision: None,
            confirmed: None,
            call,
            arguments: argument::flatten(arguments),
        };
        while let Some((condition, other)) = request.call.alternative
            && request.meets(condition)
        {
            request.call = *other;
        }
        request.fill().await?;
        Ok(request)
    }

    /// Sends the request, and prints what the call declares.
    pub async fn finish(&self) -> Result<(), Failure> {
        let context = self.context;
        match self.call.kind {
            Kind::List(table) => paging::list(self, table).await,
            Kind::Lookup => {
                lookup::show(context, &self.target()?, &argument::one::<String>(self.matches, "name")?).await
            }
            Kind::Download => {
                let file: PathBuf = argument::one(self.matches, "file")?;
                export::download(context, &file, &self.target()?, &self.fields).await
            }
            Kind::Read | Kind::Query | Kind::Change => self.report(&self.send().await?),
        }
    }

    pub async fn send(&self) -> Result<Answer, Failure> {
        self.send_to(&self.target()?).await
    }

    /// Sends the request to another operation that takes the same, such as a preview.
    pub async fn send_to(&self, target: &Target) -> Result<Answer, Failure> {
        let client = &self.context.client;
        let answer = match self.call.kind {
            Kind::Query => client.query(target, &self.fields).await,
            Kind::Change if self.call.has_if_match || self.revision.is_some() => {
                client.change_if(target, self.body()?, self.revision).await
            }
            Kind::Change => match self.confirmed {
                Some(revision) => client.change_confirmed(target, self.body()?, revision).await,
                None => client.change(target, self.body()?).await,
            },
            _ => client.get(target, &self.fields).await,
        };
        answer.map_err(|failure| self.with_options(failure))
    }

    /// As [`Context::doubt`], about an order at this revision. If it changes while the user decides, the request is refused.
    pub async fn confirm(&mut self, doubt: &str, question: &str, revision: u64) -> Result<(), Failure> {
        // An older shop's preview has no revision.
        self.confirmed = Some(revision).filter(|revision| *revision > 0 && can_ask());
        self.context.doubt(doubt, question).await
    }

    /// Names the option beside each field of a refusal.
    fn with_options(&self, mut failure: Failure) -> Failure {
        if let Failure::Refused(refusal) = &mut failure
            && let Some(problem) = &mut refusal.problem
        {
            for place in &mut problem.errors {
                if let Some(option) = self.arguments.iter().find_map(|it| it.option_for(&place.pointer)) {
                    place.pointer = format!("{} ({option})", place.pointer);
                }
            }
        }
        failure
    }

    /// Prints a response as the call declares.
    pub fn report(&self, answer: &Answer) -> Result<(), Failure> {
        let output = &self.context.output;
        let fill = |text: &str, response: &Value| template::fill(text, response, &|name| self.argument(name));
        match self.call.message {
            Message::None => output.show(&answer.body, &|response| layout::tables(self.call.view, response)),
            Message::Says(text) if self.call.view.is_empty() && template::fields(text).next().is_none() => {
                self.context.ended(answer, &fill(text, &Value::Null).map_err(output::unreadable)?)
            }
            Message::Says(text) => self.report_with(answer, &|response| fill(text, response)),
            Message::SaysWith(sentence) => self.report_with(answer, &sentence),
            Message::Notes(text) => {
                output.say(text);
                Ok(())
            }
            Message::Prints(_) if output.is_json() => output.line(&answer.body),
            Message::Prints(text) => {
                let text = fill(text, &output::read(&answer.body)?).map_err(output::unreadable)?;
                text.lines().try_for_each(|line| output.line(&clean(line)))
            }
        }
    }

    /// Reports a change with the declared tables, and a sentence that depends on more than the response.
    pub fn report_with(
        &self,
        answer: &Answer,
        sentence: &dyn Fn(&Value) -> serde_json::Result<String>,
    ) -> Result<(), Failure> {
        let view = |response: &Value| Ok((sentence(response)?, layout::tables(self.call.view, response)?));
        self.context.report_change(answer, &view)
    }

    /// As [`Request::report_with`], for a template.
    pub fn report_as(&self, answer: &Answer, sentence: &str) -> Result<(), Failure> {
        self.report_with(answer, &|response| template::fill(sentence, response, &|name| self.argument(name)))
    }

    pub fn target(&self) -> Result<Target, Failure> {
        let path = self.call.route.path;
        let mut ids = self.ids.iter().cloned();
        let segment = |part: &str| if part.starts_with('{') { ids.next() } else { Some(part.to_owned()) };
        let segments = path.split('/').skip(1).map(segment).collect::<Option<_>>();
        let segments = segments.ok_or_else(|| Failure::Usage(format!("{path} needs another id")))?;
        Ok(Target { method: self.call.route.method.clone(), segments })
    }

    /// Returns the first parameter of the path.
    pub fn id(&self) -> &str {
        self.ids.first().map_or("", String::as_str)
    }

    /// Returns whether the command line has this argument.
    pub fn is_given(&self, name: &str) -> bool {
        self.arguments.iter().any(|argument| argument.name == name)
            && self.matches.value_source(name) == Some(ValueSource::CommandLine)
    }

    pub fn is_empty(&self) -> bool {
        self.fields.as_object().is_some_and(serde_json::Map::is_empty)
    }

    pub fn require_change(&self) -> Result<(), Failure> {
        if self.is_empty() {
            return Err(Failure::Usage("nothing to change: --help lists the options".into()));
        }
        Ok(())
    }

    fn body(&self) -> Result<Payload, Failure> {
        if let Some(payload) = &self.payload {
            return Ok(payload.clone());
        }
        match self.call.body {
            Body::Refused => self.require_change()?,
            Body::Nothing if self.is_empty() => return Ok(Payload::Nothing),
            Body::AsDeclared if self.is_empty() && self.field_names().next().is_none() => {
                return Ok(Payload::Nothing);
            }
            _ => {}
        }
        Payload::json(&self.fields)
    }

    fn meets(&self, condition: Condition) -> bool {
        match condition {
            Condition::Given(name) => self.is_given(name),
            Condition::NoFields => !self.field_names().any(|name| self.is_given(name)),
        }
    }

    /// Returns the names of the arguments that are sent as fields.
    fn field_names(&self) -> impl Iterator<Item = &'static str> {
        self.arguments.iter().filter_map(|argument| argument.sent?.field.and(Some(argument.name)))
    }
}
