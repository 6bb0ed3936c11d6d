use serde::{Deserialize, Serialize};
use storage::Read;

use crate::catalog::{Event, Field, FieldDefinition, Fields, MAX_FIELDS, Outcome, fields};
use crate::command::Execute;
use crate::rejection::check_revision;
use crate::{Code, Ctx, Halt, Rejection, detail};

/// Creates or replaces the definition of a custom field.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PutField {
    /// The revision that it replaces; `None` creates the field.
    pub replaces: Option<u64>,
    pub definition: FieldDefinition,
}

impl Execute for PutField {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<crate::Outcome, Halt> {
        let key = &self.definition.key;
        let all = fields(ctx.tx)?;
        let revision = ctx.tx.get::<Fields>(key)?.map_or(0, |field| field.revision);
        if self.replaces.is_none() && revision > 0 {
            let detail = detail!("another custom field has the key {key}: choose a different one", key);
            return Err(Rejection::at(Code::AlreadyExists, "/key", detail).into());
        }
        check_revision(self.replaces, revision, format_args!("custom field {key}"))?;
        if revision == 0 && all.len() >= MAX_FIELDS {
            let detail = detail!("a shop can have {most} custom fields: delete one first", most = MAX_FIELDS);
            return Err(Rejection::new(Code::LimitReached, detail).into());
        }
        let mut field = Field { definition: self.definition.clone(), revision: revision + 1 };
        if field.definition.position == 0 {
            // The gap lets a merchant move another field in between.
            field.definition.position = all.last().map_or(0, |last| last.position).saturating_add(10);
        }
        ctx.tx.put::<Fields>(key, &field)?;
        ctx.emit(crate::Event::Catalog(Event::FieldUpdated { key: key.clone(), revision: field.revision }));
        Ok(Outcome::Field(field).into())
    }
}
