//! Looks up in a node's OpenAPI document which fields a record can have.

use serde_json::{Value, json};
use shopnode_api_types::{item, member};

use super::json::{items, members};
use super::resources::{Kind, Resource};

/// Ends a cycle of references.
const MAX_ALTERNATIVES: usize = 100;

pub struct Document(pub Value);

impl Document {
    /// Returns the schema of a resource's files, unless the node is too old to have the resource.
    pub fn schema(&self, resource: &Resource) -> Option<Value> {
        let route = resource.create.unwrap_or(resource.write);
        let operation = &self.0["paths"][route.path][route.method.as_str().to_lowercase()];
        let (_, body) = members(&operation["requestBody"]["content"]).next()?;
        Some(match resource.kind {
            Kind::Prices => {
                json!({"additionalProperties": {"items": {"$ref": "#/components/schemas/PriceRule"}}})
            }
            _ => body["schema"].clone(),
        })
    }

    /// Returns the fields of a response that a request accepts.
    pub fn writable(&self, resource: &Resource, response: &Value) -> Value {
        let schema = self.schema(resource).unwrap_or_default();
        let forms = self.alternatives(&schema);
        let writable = members(response).filter(|(name, _)| field(&forms, name).is_some());
        writable.map(|(name, value)| (name.clone(), value.clone())).collect()
    }

    /// Reports the fields and the enum values that the node does not know.
    pub fn check(&self, schema: &Value, value: &Value, pointer: &str, errors: &mut Vec<String>) {
        let forms = self.alternatives(schema);
        if value.is_string() && forms.iter().all(|form| form["enum"].is_array()) {
            let known = Vec::from_iter(forms.iter().flat_map(|form| items(&form["enum"])));
            if !known.contains(&value) {
                errors.push(format!("{pointer}: expected one of {}", json!(known)));
            }
        }
        if let Some(schema) = forms.iter().find_map(|form| form.get("items")) {
            for (index, value) in items(value).iter().enumerate() {
                self.check(schema, value, &item(pointer, index), errors);
            }
        }
        for (name, value) in members(value) {
            let pointer = member(pointer, name);
            if let Some(schema) = field(&forms, name) {
                self.check(schema, value, &pointer, errors);
                continue;
            }
            let known = forms.iter().flat_map(|form| members(&form["properties"])).map(|(known, _)| known);
            match known.map(|known| (strsim::damerau_levenshtein(known, name), known)).min() {
                Some((0, _)) => errors.push(format!("{pointer}: remove this field: it is read-only")),
                Some((1..=3, known)) => {
                    errors.push(format!("{pointer}: unknown field; did you mean `{known}`?"))
                }
                Some(_) => errors.push(format!("{pointer}: the shop does not know this field")),
                // The schema does not describe the fields.
                None => {}
            }
        }
    }

    /// Resolves references and combinations, and leaves out `null`.
    fn alternatives<'a>(&'a self, schema: &'a Value) -> Vec<&'a Value> {
        let mut waiting = vec![schema];
        let mut forms = Vec::new();
        for _ in 0..MAX_ALTERNATIVES {
            let Some(schema) = waiting.pop() else { break };
            if let Some(reference) = schema["$ref"].as_str() {
                waiting.extend(self.0.pointer(reference.trim_start_matches('#')));
            } else if let Some(parts) = ["oneOf", "anyOf", "allOf"].iter().find_map(|word| schema.get(word)) {
                waiting.extend(items(parts));
            } else if schema["type"] != "null" {
                forms.push(schema);
            }
        }
        forms
    }
}

/// Returns the schema of a writable field, or of a map's values.
fn field<'a>(forms: &[&'a Value], name: &str) -> Option<&'a Value> {
    let mut schemas =
        forms.iter().copied().flat_map(|form| [&form["properties"][name], &form["additionalProperties"]]);
    schemas.find(|schema| schema.is_object() && schema["readOnly"] != true)
}

#[cfg(test)]
mod tests {
    use super::super::resources::RESOURCES;
    use super::*;

    #[test]
    fn the_node_decides_which_fields_exist() {
        let schema = json!({"properties": {"newer": {"enum": ["on"]}, "revision": {"readOnly": true}}});
        let patch =
            json!({"requestBody": {"content": {"application/json": {"schema": {"$ref": "#/input"}}}}});
        let document = Document(json!({"input": schema, "paths": {"/admin/v1/settings": {"patch": patch}}}));
        let response = json!({"newer": "on", "revision": 1, "updated_at": "today"});
        assert_eq!(document.writable(&RESOURCES[0], &response), json!({"newer": "on"}));
        let mut errors = Vec::new();
        document.check(&schema, &json!({"never": 1, "newer": "no"}), "", &mut errors);
        assert_eq!(
            errors,
            ["/never: unknown field; did you mean `newer`?", r#"/newer: expected one of ["on"]"#]
        );
    }
}
