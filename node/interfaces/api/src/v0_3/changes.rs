//! What 0.4.0 added that the document of 0.3.0 forbids, by the names of the schemas.

use std::collections::HashMap;

use serde_json::Value;
use shopnode_operations::schema::{AddSchema, Schemas};
use utoipa::openapi::schema::{AdditionalProperties, ArrayItems};
use utoipa::openapi::{self, RefOr};

/// 0.3.0 requires a street, which a buyer who collects the order need not give.
pub(super) const NO_STREET: &str = "-";
const MAX_DRAFT_LINES: usize = 100;

fn later_fields(schema: &str) -> &'static [&'static str] {
    match schema {
        "BankAccount" => &["account_number", "bank_code", "country"],
        "BuyerDetails" => &["purchase_order"],
        "DraftInput" => &["checkout_fields", "overrides_quantity_rules"],
        "DraftLine" | "LineInput" => &["fields"],
        "ProductDetails" => &[
            "available_from",
            "field_translations",
            "fields",
            "line_fields",
            "max_per_customer",
            "ships_from",
        ],
        "ShippingMethod" => &["pickup_address", "service"],
        "VariantDetails" => &["downloads", "quantity_rules"],
        _ => &[],
    }
}

/// Returns the value of 0.3.0 that stands for a later one.
fn nearest_value(schema: &str, value: &str) -> Option<&'static str> {
    Some(match (schema, value) {
        ("DisputeStatus", "appeal_needs_response") => "needs_response",
        ("DisputeStatus", "appeal_under_review") => "under_review",
        ("InvoiceLineKind", "deduction") => "goodwill",
        ("ItemProblemCode", "sold_out" | "fewer_left" | "price_changed") => return None,
        // Each of the others prevents the order, and its `detail` says why.
        ("ItemProblemCode", _) => "not_sold_any_more",
        ("JobKind", "test_restore") => "backup_verification",
        // With `stripe`, a client might look the payment up there.
        ("Provider", "connected") => "manual",
        ("RefundReason", "price_reduction" | "tax_correction") => "other",
        _ => return None,
    })
}

/// Today's schema of a body.
pub(super) struct Schema {
    root: RefOr<openapi::Schema>,
    named: HashMap<String, RefOr<openapi::Schema>>,
}

impl Schema {
    pub(super) fn of(add: AddSchema) -> Self {
        let mut named = Schemas::new();
        Self { root: add(&mut named), named: named.into_iter().collect() }
    }

    /// Makes a body fit the document of 0.3.0.
    pub(super) fn downgrade(&self, body: &mut Value) {
        self.walk(&self.root, body, &|schema, value| {
            if let Some(nearest) = value.as_str().and_then(|text| nearest_value(schema, text)) {
                *value = nearest.into();
            }
            let Some(fields) = value.as_object_mut() else { return };
            fields.retain(|name, _| !later_fields(schema).contains(&name.as_str()));
            if schema == "DraftInput"
                && let Some(Value::Array(lines)) = fields.get_mut("lines")
            {
                lines.truncate(MAX_DRAFT_LINES);
            }
            if schema == "Address" && fields.get("line1").is_some_and(|street| street == "") {
                fields.insert("line1".into(), NO_STREET.into());
            }
        });
    }

    /// Lets `"details": null` in a merge patch clear only the fields of 0.3.0.
    pub(super) fn narrow_nulls(&self, patch: &mut Value) {
        self.walk(&self.root, patch, &|schema, value| {
            if value.is_null()
                && matches!(schema, "BuyerDetails" | "ProductDetails" | "VariantDetails")
                && let Some(RefOr::T(openapi::Schema::Object(object))) = self.named.get(schema)
            {
                let known =
                    object.properties.keys().filter(|name| !later_fields(schema).contains(&name.as_str()));
                *value = known.map(|name| (name.clone(), Value::Null)).collect();
            }
        });
    }

    /// Visits each part of `value` that has a named schema.
    fn walk(&self, schema: &RefOr<openapi::Schema>, value: &mut Value, visit: &dyn Fn(&str, &mut Value)) {
        use openapi::Schema::{AllOf, AnyOf, Array, Object, OneOf};
        match schema {
            RefOr::Ref(reference) => {
                let name = reference.ref_location.rsplit('/').next().unwrap_or_default();
                visit(name, value);
                if let Some(schema) = self.named.get(name) {
                    self.walk(schema, value, visit);
                }
            }
            RefOr::T(Object(object)) => {
                let other = match object.additional_properties.as_deref() {
                    Some(AdditionalProperties::RefOr(schema)) => Some(schema),
                    _ => None,
                };
                for (name, field) in value.as_object_mut().into_iter().flatten() {
                    if let Some(schema) = object.properties.get(name).or(other) {
                        self.walk(schema, field, visit);
                    }
                }
            }
            RefOr::T(Array(array)) => {
                if let (ArrayItems::RefOrSchema(schema), Some(items)) = (&array.items, value.as_array_mut()) {
                    items.iter_mut().for_each(|item| self.walk(schema, item, visit));
                }
            }
            RefOr::T(
                AllOf(openapi::AllOf { items, .. })
                | AnyOf(openapi::schema::AnyOf { items, .. })
                | OneOf(openapi::OneOf { items, .. }),
            ) => items.iter().for_each(|schema| self.walk(schema, value, visit)),
            RefOr::T(_) => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};
    use shopnode_api_types::order::OrderView;
    use shopnode_operations::schema::Described;

    use super::{Schema, nearest_value};

    fn schemas(commit: &str) -> Value {
        let path = format!("{}/../../../tests/released/{commit}/openapi.json", env!("CARGO_MANIFEST_DIR"));
        serde_json::from_slice::<Value>(&std::fs::read(path).unwrap()).unwrap()["components"]["schemas"]
            .take()
    }

    #[test]
    fn a_pickup_gets_a_street_and_the_merchants_own_data_stays() {
        let metadata = json!({"provider": "connected", "purchase_order": "7", "line1": ""});
        let mut order = json!({"shipping_address": {"line1": ""}, "details": {"purchase_order": "7", "metadata": metadata}});
        Schema::of(<OrderView as Described>::add).downgrade(&mut order);
        assert_eq!(order, json!({"shipping_address": {"line1": "-"}, "details": {"metadata": metadata}}));
    }

    #[test]
    fn each_later_value_becomes_one_of_0_3_and_the_others_stay() {
        let (before, after) = (schemas("cf063a29"), schemas("fd7638ad"));
        let mut replaced = 0;
        for (name, schema) in before.as_object().unwrap() {
            let Some(known) = schema["enum"].as_array() else { continue };
            for value in after[name]["enum"].as_array().unwrap() {
                let shown = nearest_value(name, value.as_str().unwrap()).map_or(value.clone(), Value::from);
                assert!(known.contains(&shown), "{name} {value}");
                assert_eq!(shown == *value, known.contains(value), "{name} {value}");
                replaced += usize::from(shown != *value);
            }
        }
        assert_eq!(replaced, 14);
    }
}
