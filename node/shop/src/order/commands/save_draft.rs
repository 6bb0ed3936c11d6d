use serde::{Deserialize, Serialize};
use storage::{Read, Span};

use crate::codes::Code;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::ids::DraftId;
use crate::order::drafts::{self, DraftContent, DraftOrder, Drafts, MAX_DRAFTS};
use crate::outcome::Outcome;
use crate::pricing::tax;
use crate::rejection::{Halt, Rejection};
use crate::{order, user};

/// Creates a draft order, or replaces its content.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SaveDraft {
    /// `None` creates one.
    pub id: Option<DraftId>,
    pub if_revision: Option<u64>,
    pub content: Box<DraftContent>,
}

impl Execute for SaveDraft {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let (id, revision) = match self.id {
            Some(id) => (id, drafts::open(&*ctx.tx, id, self.if_revision)?.revision + 1),
            None if ctx.tx.scan::<Drafts>(Span::all()).nth(MAX_DRAFTS - 1).transpose()?.is_some() => {
                let detail = format!("a shop can have at most {MAX_DRAFTS} drafts: place or delete some");
                return Err(Rejection::new(Code::LimitReached, detail).into());
            }
            None => (DraftId::fresh(&mut ctx.ids), 1),
        };
        if let Some(customer) = self.content.customer
            && user::customer(&*ctx.tx, customer, None)?.is_none_or(|found| found.erased_at.is_some())
        {
            let detail = format!("there is no customer {customer}");
            return Err(Rejection::at(Code::NotFound, "/customer_id", detail).into());
        }
        tax::check_categories(
            &*ctx.tx,
            ctx.active_version,
            self.content.agreement.lines.iter().map(|line| line.tax_category.as_ref()),
            std::iter::empty(),
            |at| format!("/lines/{at}/tax_category"),
        )?;
        let draft = DraftOrder { content: (*self.content).clone(), revision, updated_at: ctx.now };
        ctx.tx.put::<Drafts>(&id, &draft)?;
        Ok(Outcome::Order(order::Outcome::Draft { id, revision }))
    }
}
