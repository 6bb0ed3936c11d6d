//! The arguments of a verb: their declarations, their form for clap, and their typed values.

use clap::builder::{BoolishValueParser, PossibleValuesParser, TypedValueParser, ValueParser};
use clap::{Arg, ArgAction, ArgGroup, ArgMatches, Command};
use serde::Serialize;
use serde_json::Value;
use shopnode_api_types::pricing::Bound;

use super::Help;
use crate::failure::Failure;

pub type Arguments = &'static [Entry];

/// A list whose absence differs from an empty one.
pub type OptionalList<T> = Option<Vec<T>>;

pub enum Entry {
    One(Argument),
    Shared(Arguments),
}

pub struct Argument {
    pub name: &'static str,
    /// The lines of its doc comment.
    pub help: &'static [&'static str],
    pub is_option: bool,
    /// If it is empty, the help shows the name in capitals.
    pub value_name: &'static str,
    pub arity: Arity,
    pub parser: fn() -> ValueParser,
    pub settings: &'static [Setting],
    pub sent: Option<Sent>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Arity {
    Flag,
    One,
    Optional,
    Many,
}

/// Where an argument goes in the request.
#[derive(Clone, Copy)]
pub struct Sent {
    /// A parameter of the query or a field of the body. Without one, it fills the next parameter of the path.
    pub field: Option<&'static str>,
    pub values: fn(&ArgMatches, &str) -> Result<Vec<Value>, Failure>,
}

/// What stands in brackets after an argument's type. Names are those of other arguments or groups.
#[derive(Clone, Copy)]
pub enum Setting {
    Long(&'static str),
    Short(char),
    Alias(&'static str),
    Heading(&'static str),
    Default(&'static str),
    OneOf(&'static [&'static str]),
    /// Accepts on and off, and the other words for a truth value.
    Switch,
    /// Commas separate the items of a list.
    Commas,
    /// The value may begin with a hyphen.
    Hyphen,
    Negative,
    Required,
    RequiredUnless(&'static str),
    Requires(&'static str),
    Excludes(&'static [&'static str]),
    Group(&'static str),
    /// At least one argument of this group must be given.
    RequiredGroup(&'static str),
    /// Any other setting of clap.
    Other(fn(Arg) -> Arg),
    /// What a flag sends instead of `true`: JSON, or else a word.
    Sends(&'static str),
    /// Names a file, whose content is sent.
    Reads(Content),
    /// Names an image. It is uploaded, and its URL is sent.
    Image,
    /// A date is sent as the start or the end of that day in the shop's time zone.
    Day(Bound),
}

#[derive(Clone, Copy)]
pub enum Content {
    Text,
    /// The body of a page.
    Html,
    Json,
    /// A JSON object, to which the other arguments add.
    Patch,
    /// With the prompt for a terminal.
    Secret(&'static str),
}

impl Sent {
    pub const fn of<T: Serialize + Clone + Send + Sync + 'static>(field: Option<&'static str>) -> Self {
        Self { field, values: json::<T> }
    }
}

/// Returns the arguments in order, with the shared ones in their places.
pub fn flatten(arguments: Arguments) -> Vec<&'static Argument> {
    let own = |entry: &'static Entry| match entry {
        Entry::One(argument) => vec![argument],
        Entry::Shared(shared) => flatten(shared),
    };
    arguments.iter().flat_map(own).collect()
}

pub fn add(mut command: Command, arguments: Arguments) -> Command {
    for argument in flatten(arguments) {
        for setting in argument.settings {
            if let Setting::Group(name) | Setting::RequiredGroup(name) = *setting
                && command.get_groups().all(|group| group.get_id() != name)
            {
                let is_required = matches!(setting, Setting::RequiredGroup(_));
                command = command.group(ArgGroup::new(name).multiple(true).required(is_required));
            }
        }
        command = command.arg(argument.for_clap());
    }
    command
}

impl Argument {
    /// Returns the option as it is typed, if it fills the field at a JSON pointer.
    pub(super) fn option_for(&self, pointer: &str) -> Option<String> {
        let field = self.sent?.field?;
        if pointer.strip_prefix('/')? != field.replace('.', "/") {
            return None;
        }
        let arg = self.for_clap();
        arg.get_long().map(|long| format!("--{long}"))
    }

    fn for_clap(&self) -> Arg {
        // clap takes only static names, and the command line lives as long as the process.
        let value_name: &str = match self.value_name {
            "" => self.name.to_uppercase().leak(),
            given => given,
        };
        let mut arg = Arg::new(self.name).value_name(value_name).value_parser((self.parser)());
        if self.is_option {
            arg = arg.long(&*self.name.replace('_', "-").leak());
        }
        if let Some(Help { summary, whole }) = Help::of(self.help) {
            arg = whole.into_iter().fold(arg.help(summary), Arg::long_help);
        }
        arg = match self.arity {
            Arity::Flag => arg.action(ArgAction::SetTrue),
            Arity::One => arg.action(ArgAction::Set).required(true),
            Arity::Optional => arg.action(ArgAction::Set),
            Arity::Many if self.is_option => arg.action(ArgAction::Append),
            Arity::Many => arg.action(ArgAction::Append).num_args(1..),
        };
        self.settings.iter().fold(arg, |arg, setting| setting.apply(arg))
    }
}

impl Setting {
    fn apply(self, arg: Arg) -> Arg {
        match self {
            Self::Long(name) => arg.long(name),
            Self::Short(letter) => arg.short(letter),
            Self::Alias(name) => arg.alias(name),
            Self::Heading(heading) => arg.help_heading(heading),
            Self::Default(value) => arg.default_value(value).required(false),
            Self::OneOf(words) => arg.value_parser(PossibleValuesParser::new(words)),
            Self::Switch => arg.value_parser(BoolishValueParser::new()).hide_possible_values(true),
            Self::Commas => arg.value_delimiter(','),
            Self::Hyphen => arg.allow_hyphen_values(true),
            Self::Negative => arg.allow_negative_numbers(true),
            Self::Required => arg.required(true),
            Self::RequiredUnless(other) => arg.required_unless_present(other),
            Self::Requires(other) => arg.requires(other),
            Self::Excludes(others) => arg.conflicts_with_all(others),
            Self::Group(name) | Self::RequiredGroup(name) => arg.group(name),
            Self::Other(change) => change(arg),
            Self::Sends(_) | Self::Reads(_) | Self::Image | Self::Day(_) => arg,
        }
    }
}

/// Lets the compiler check that a parser makes the declared type.
pub fn parser<T: Clone + Send + Sync + 'static>(parser: impl TypedValueParser<Value = T>) -> ValueParser {
    ValueParser::new(parser)
}

pub fn list<T: Clone + Send + Sync + 'static>(
    matches: &ArgMatches,
    name: &str,
) -> Result<OptionalList<T>, Failure> {
    let values = matches.try_get_many::<T>(name).map_err(|error| unusable(name, &error))?;
    Ok(values.map(|values| values.cloned().collect()))
}

pub fn optional<T: Clone + Send + Sync + 'static>(
    matches: &ArgMatches,
    name: &str,
) -> Result<Option<T>, Failure> {
    Ok(matches.try_get_one::<T>(name).map_err(|error| unusable(name, &error))?.cloned())
}

pub fn one<T: Clone + Send + Sync + 'static>(matches: &ArgMatches, name: &str) -> Result<T, Failure> {
    optional(matches, name)?.ok_or_else(|| unusable(name, &"it is missing"))
}

fn json<T: Serialize + Clone + Send + Sync + 'static>(
    matches: &ArgMatches,
    name: &str,
) -> Result<Vec<Value>, Failure> {
    let values = list::<T>(matches, name)?.unwrap_or_default();
    values.iter().map(|value| serde_json::to_value(value).map_err(|error| unusable(name, &error))).collect()
}

fn unusable(name: &str, why: &dyn std::fmt::Display) -> Failure {
    Failure::Usage(format!("cannot use the argument {name}: {why}"))
}
