use serde::{Deserialize, Serialize};

use crate::command::Execute;
use crate::ids::LabelId;
use crate::label::record::Record;
use crate::{Ctx, Halt, Outcome};

/// Records that staff have dealt with a label. It needs attention again when the carrier reports something else.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AcknowledgeLabel {
    pub label: LabelId,
}

impl Execute for AcknowledgeLabel {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let mut record = Record::load(ctx, self.label)?;
        record.label_mut().needs_attention = false;
        record.save(ctx)
    }
}
