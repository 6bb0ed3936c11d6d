//! The contract as an OpenAPI 3.1 document. The shop sends the calls, so they are its `webhooks`.

use serde_json::{Map, Value, json};
use utoipa::ToSchema;
use utoipa::openapi::{RefOr, Schema};

use crate::manifest::GetManifest;
use crate::{Call, Callback, VERSION};

pub fn document() -> Value {
    let mut document = Document::default();
    crate::describe_calls(&mut document);
    let callback = json!({"{$request.body#/data/callback_url}": {"post": {
        "requestBody": {"required": true, "content": content(document.refer::<Callback>())},
        "responses": {"2XX": {"description": "The shop has received the callback."}},
    }}});
    let mut schemas = json!({
        "Pending": object(json!({"status": constant("pending")})),
    });
    for (name, schema) in document.schemas {
        schemas[name] = json!(schema);
    }
    // The shop may add fields to what it sends.
    schemas["Address"]["additionalProperties"] = json!(true);
    let mut webhooks = Map::new();
    for call in document.calls {
        let data = &schemas[&call.name];
        let mut operation = call.operation(&data["description"]);
        if data["properties"]["callback_url"].is_object() {
            operation["callbacks"] = json!({"updated": callback});
        }
        webhooks.insert(call.kind.to_owned(), json!({"post": operation}));
    }
    let mut document = json!({
        "openapi": "3.1.0",
        "info": {
            "title": "shopnode extensions",
            "version": VERSION.to_string(),
            "description": "Every call is a POST to the extension's one URL. Ignore fields that you do not know.",
        },
        "security": [{"signature": []}],
        "paths": {},
        "webhooks": webhooks,
        "components": {
            "schemas": schemas,
            "securitySchemes": {"signature": {
                "type": "apiKey",
                "in": "header",
                "name": "webhook-signature",
                "description": "A signature by Standard Webhooks 1.0 of `webhook-id`, `webhook-timestamp` and the body.",
            }},
        },
    });
    document.sort_all_objects();
    document
}

#[derive(Default)]
pub(crate) struct Document {
    schemas: Vec<(String, RefOr<Schema>)>,
    calls: Vec<Described>,
}

struct Described {
    kind: &'static str,
    name: String,
    input: Value,
    output: Value,
    deadline_seconds: u64,
    max_bytes: usize,
    refusals: Option<&'static [&'static str]>,
    may_be_pending: bool,
}

impl Document {
    pub(crate) fn add<C: Call<Output: ToSchema> + ToSchema>(&mut self) {
        let call = Described {
            kind: C::TYPE,
            name: C::name().into_owned(),
            input: self.refer::<C>(),
            output: self.refer::<C::Output>(),
            deadline_seconds: C::DEADLINE.as_secs(),
            max_bytes: C::MAX_RESPONSE_BYTES,
            refusals: C::REFUSALS,
            may_be_pending: C::MAY_BE_PENDING,
        };
        self.calls.push(call);
    }

    fn refer<T: ToSchema>(&mut self) -> Value {
        T::schemas(&mut self.schemas);
        self.schemas.push((T::name().into_owned(), T::schema()));
        reference(&T::name())
    }
}

impl Described {
    fn operation(&self, description: &Value) -> Value {
        let version = json!({"type": "integer", "const": VERSION});
        let mut request = json!({"version": version, "type": constant(self.kind), "data": self.input});
        if self.kind != GetManifest::TYPE {
            request["account"] = json!({"type": "string"});
            request["test_mode"] = json!({"type": "boolean"});
        }
        let code = match self.refusals {
            Some([]) => None,
            Some(codes) => Some(json!({"type": "string", "enum": codes})),
            None => Some(json!({"type": "string", "pattern": "^[a-z0-9_]{1,64}$"})),
        };
        let message = json!({"type": "string", "minLength": 1});
        let mut responses = vec![object(json!({"status": constant("done"), "data": self.output}))];
        responses.extend(
            code.map(|code| object(json!({"status": constant("refused"), "code": code, "message": message}))),
        );
        responses.extend(self.may_be_pending.then(|| reference("Pending")));
        let limits =
            format!("The result, within {} seconds and {} KiB.", self.deadline_seconds, self.max_bytes >> 10);
        json!({
            "operationId": self.name,
            "description": description,
            "requestBody": {"required": true, "content": content(object(request))},
            "responses": {
                "200": {"description": limits, "content": content(json!({"oneOf": responses}))},
                "401": {"description": "The signature is wrong or stale. Nothing was done."},
                "409": {"description": "`account` or `test_mode` differs from the manifest. Nothing was done."},
                "default": {"description": "The outcome is unknown."},
            },
        })
    }
}

/// Returns the schema of an object that has all these properties.
fn object(properties: Value) -> Value {
    let mut required = Vec::from_iter(properties.as_object().into_iter().flat_map(Map::keys));
    required.sort();
    json!({"type": "object", "required": required, "properties": properties})
}

fn constant(text: &str) -> Value {
    json!({"type": "string", "const": text})
}

fn reference(name: &str) -> Value {
    json!({"$ref": format!("#/components/schemas/{name}")})
}

fn content(schema: Value) -> Value {
    json!({"application/json": {"schema": schema}})
}
