//! The query parameters of an operation: those that it declares, and those that follow from the API's conventions.

use http::Method;
use shop::pagination::MAX_LIMIT;
use utoipa::openapi::path::{Parameter, ParameterBuilder, ParameterIn};
use utoipa::openapi::{ObjectBuilder, Required, Type};

use crate::input::InputKind;
use crate::{Description, Route};

/// The conventional spelling of a filter that was released under another name.
#[derive(Debug, Clone, Copy)]
pub struct Alias {
    pub name: &'static str,
    /// The name that the handler reads.
    pub declared: &'static str,
    /// If the declared filter is a flag: the value that stands for `true`.
    pub value: Option<&'static str>,
}

const ALIASES: [Alias; 8] = [
    Alias { name: "created_at[gte]", declared: "since", value: None },
    Alias { name: "created_at[lt]", declared: "until", value: None },
    Alias { name: "date[gte]", declared: "from", value: None },
    Alias { name: "date[lte]", declared: "to", value: None },
    Alias { name: "status", declared: "state", value: None },
    Alias { name: "status", declared: "open", value: Some("open") },
    Alias { name: "status", declared: "failed", value: Some("failed") },
    Alias { name: "status", declared: "unsubscribed", value: Some("unsubscribed") },
];

/// Returns all query parameters that an operation accepts.
pub fn query_parameters(route: Route, description: &Description) -> Vec<Parameter> {
    let mut parameters = declared(description);
    let aliases = Vec::from_iter(parameters.iter().filter_map(|it| Some(Alias::of(route, it)?.describe(it))));
    parameters.extend(aliases);
    if route.policy.is_whole_list {
        let limit = ObjectBuilder::new().schema_type(Type::Integer).minimum(Some(1)).maximum(Some(MAX_LIMIT));
        parameters.push(optional(
            "limit",
            "The maximum number of items. By default, all are returned.",
            limit,
        ));
        parameters.push(optional("cursor", "The `next_cursor` of the previous page.", text()));
    }
    parameters
}

/// Returns the aliases that an operation accepts.
pub fn aliases(route: Route, description: &Description) -> Vec<Alias> {
    declared(description).iter().filter_map(|parameter| Alias::of(route, parameter)).collect()
}

impl Alias {
    fn of(route: Route, declared: &Parameter) -> Option<Self> {
        let has_filters = route.method == Method::GET && route.path.starts_with("/admin/");
        ALIASES.into_iter().find(|alias| has_filters && alias.declared == declared.name)
    }

    fn describe(self, declared: &Parameter) -> Parameter {
        if let Some(value) = self.value {
            let about = format!("The same as `{}=true`.", self.declared);
            return optional(self.name, &about, text().enum_values(Some([value])));
        }
        let about = format!("The same as `{}`.", self.declared);
        ParameterBuilder::from(declared.clone()).name(self.name).description(Some(about)).build()
    }
}

fn declared(description: &Description) -> Vec<Parameter> {
    let parameters = description.inputs.iter().flat_map(|input| match input.kind {
        InputKind::Query(list) => list(),
        _ => Vec::new(),
    });
    parameters.collect()
}

fn text() -> ObjectBuilder {
    ObjectBuilder::new().schema_type(Type::String)
}

fn optional(name: &str, about: &str, schema: ObjectBuilder) -> Parameter {
    let parameter = ParameterBuilder::new().name(name).parameter_in(ParameterIn::Query);
    parameter.required(Required::False).description(Some(about)).schema(Some(schema)).build()
}
