use serde::{Deserialize, Serialize};

use super::find;
use crate::audit::execute_inner;
use crate::command::Execute;
use crate::ids::JobId;
use crate::import::{Imports, Item, Items, Part, Written};
use crate::version::LARGE_PRODUCTS_SINCE;
use crate::{Code, Command, Ctx, Halt, Outcome, Rejection, catalog, detail, tables};

/// The tables whose records an undo restores. The others that an import writes follow from these.
const RECORDED: [u8; 7] = [
    tables::PRODUCTS,
    tables::CATEGORIES,
    tables::STOCK,
    tables::PAGES,
    tables::REDIRECTS,
    tables::STOREFRONT,
    tables::PAST_ORDERS,
];

/// The most bytes of a record before and after its change that one item has.
const MAX_ITEM_BYTES: usize = 1_000 * 1024;

/// Executes a command of an import, and stores the records that it changes as they were before and after.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Step {
    pub id: JobId,
    pub command: Box<Command>,
    /// For a command that saves products, the revision at which the import has read each. 0 stands for a new product.
    #[serde(with = "storage::Since::<12>")]
    pub revisions: Vec<u64>,
}

impl Step {
    /// A product that has the content already passes, so that the step can be repeated.
    fn check_revisions(&self, ctx: &Ctx<'_, '_>) -> Result<(), Halt> {
        let Command::Catalog(catalog::Command::UpsertProducts(upsert)) = &*self.command else {
            return Ok(());
        };
        for (content, revision) in upsert.products.iter().zip(&self.revisions) {
            let is_as_read = match catalog::product_by_slug(&*ctx.tx, &content.slug)? {
                Some((_, product)) => product.revision == *revision || product.has(content),
                None => *revision == 0,
            };
            if !is_as_read {
                let detail = detail!("the product was changed during the import: import the file again");
                return Err(Rejection::new(Code::Conflict, detail).into());
            }
        }
        Ok(())
    }
}

impl Execute for Step {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let mut import = find(ctx, self.id)?;
        self.check_revisions(ctx)?;
        let outcome = execute_inner(ctx, &self.command)?;
        let changes = ctx.tx.changes().filter(|change| change.before != change.after);
        let written: Vec<Written> = changes
            .filter(|change| RECORDED.contains(&change.prefix))
            .map(|change| Written {
                table: change.prefix,
                key: change.key.to_vec(),
                before: change.before.map(|bytes| bytes.to_vec()),
                after: change.after.map(|bytes| bytes.to_vec()),
            })
            .collect();
        if written.is_empty() {
            return Ok(outcome);
        }
        for mut written in written {
            if ctx.active_version >= LARGE_PRODUCTS_SINCE
                && let (Some(before), Some(after)) = (&mut written.before, &written.after)
                && before.len() + after.len() > MAX_ITEM_BYTES
            {
                let earlier = Item::Piece(std::mem::take(before));
                ctx.tx.put::<Items>(&(self.id, Part::Earlier as u8, import.written), &earlier)?;
            }
            ctx.tx.put::<Items>(&(self.id, Part::Changes as u8, import.written), &Item::Written(written))?;
            import.written = import.written.saturating_add(1);
        }
        import.left = import.written;
        ctx.tx.put::<Imports>(&self.id, &import)?;
        Ok(outcome)
    }
}
