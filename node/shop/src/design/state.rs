//! The live design, the draft, and the designs to which a rollback returns.

use serde::{Deserialize, Serialize};
use storage::{Fault, Read, ReadBytes};

use super::Design;
use crate::rejection::check_revision;
use crate::storefront::{Event, StorefrontSettings, StorefrontTable, storefront};
use crate::{Ctx, Halt, table};

table!(
    /// The design that shoppers see: one record, from the first publication on.
    LiveDesign: () => Design,
    audit: Whole(|()| "design".into()), secrets: None, files: Public, personal: None;

    /// One record.
    DesignStateTable: () => DesignState,
    audit: None, secrets: None, files: Public, personal: None;

    /// The designs that were live before, by the revision that replaced them.
    EarlierDesigns: u64 => Design,
    audit: None, secrets: None, files: Public, personal: None;
);

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct DesignState {
    pub draft: Option<Design>,
    /// The keys of [`EarlierDesigns`], the latest last.
    pub earlier: Vec<u64>,
    /// Counts the changes of the draft and of the live design.
    pub revision: u64,
}

storage::versioned!(DesignState, 1);

pub fn design_state(read: &dyn ReadBytes) -> Result<DesignState, Fault> {
    Ok(read.get::<DesignStateTable>(&())?.unwrap_or_default())
}

/// Returns the design that shoppers see. Before the first publication, the storefront's settings are all of it.
pub fn live_design(read: &dyn ReadBytes, storefront: &StorefrontSettings) -> Result<Design, Fault> {
    Ok(read.get::<LiveDesign>(&())?.unwrap_or_else(|| Design::of_storefront(storefront)))
}

/// Returns the state with the next revision, for a command to change and store.
pub(crate) fn next_state(read: &dyn ReadBytes, if_revision: Option<u64>) -> Result<DesignState, Halt> {
    let state = design_state(read)?;
    check_revision(if_revision, state.revision, "the design")?;
    Ok(DesignState { revision: state.revision + 1, ..state })
}

/// Shows a design to shoppers, and returns the one that it replaces.
pub(crate) fn make_live(ctx: &mut Ctx<'_, '_>, design: &Design) -> Result<Design, Fault> {
    let mut storefront = storefront(&*ctx.tx)?;
    let replaced = live_design(&*ctx.tx, &storefront.settings)?;
    design.write_to(&mut storefront.settings);
    storefront.revision += 1;
    storefront.updated_at = ctx.now;
    ctx.tx.put::<LiveDesign>(&(), design)?;
    ctx.tx.put::<StorefrontTable>(&(), &storefront)?;
    ctx.emit(crate::Event::Storefront(Event::Updated { revision: storefront.revision }));
    Ok(replaced)
}

/// Makes a change of the storefront's settings in every design, so that neither a publication nor a rollback undoes it.
pub(crate) fn follow_storefront(
    ctx: &mut Ctx<'_, '_>,
    before: &StorefrontSettings,
    after: &StorefrontSettings,
) -> Result<(), Halt> {
    let before = Design::of_storefront(before);
    let after = Design::of_storefront(after);
    if before == after {
        return Ok(());
    }
    let mut state = next_state(&*ctx.tx, None)?;
    state.draft = state.draft.map(|draft| draft.following(&before, &after));
    if let Some(live) = ctx.tx.get::<LiveDesign>(&())? {
        ctx.tx.put::<LiveDesign>(&(), &live.following(&before, &after))?;
    }
    for key in &state.earlier {
        if let Some(earlier) = ctx.tx.get::<EarlierDesigns>(key)? {
            ctx.tx.put::<EarlierDesigns>(key, &earlier.following(&before, &after))?;
        }
    }
    ctx.tx.put::<DesignStateTable>(&(), &state)?;
    Ok(())
}
