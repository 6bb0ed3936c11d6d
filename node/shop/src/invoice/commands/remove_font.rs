use serde::{Deserialize, Serialize};
use storage::{Read, Span};

use crate::command::Execute;
use crate::invoice::{Fonts, FontsTable, Invoices};
use crate::storefront::FileHash;
use crate::{Code, Ctx, Halt, Outcome, Rejection, detail};

/// Stops using a font for new documents. Its file stays if an issued document names it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RemoveFont {
    pub hash: FileHash,
}

impl Execute for RemoveFont {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let mut fonts = Fonts::read(&*ctx.tx)?;
        let Some(font) = fonts.0.iter_mut().find(|font| font.hash == self.hash && font.is_active) else {
            return Err(Rejection::new(Code::NotFound, detail!("invoices do not use this font")).into());
        };
        // A document names all active fonts, so the newest stands for all since this one was added.
        let newest = ctx.tx.scan::<Invoices>(Span::all().reversed()).next().transpose()?;
        font.is_kept |= newest.is_some_and(|(_, invoice)| invoice.fonts.contains(&self.hash));
        font.is_active = false;
        fonts.0.retain(|font| font.is_active || font.is_kept);
        ctx.tx.put::<FontsTable>(&(), &fonts)?;
        Ok(Outcome::Done)
    }
}
