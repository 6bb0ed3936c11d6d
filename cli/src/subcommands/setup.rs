//! `shopctl setup`.

use shopnode_api_types::setup::SetupView;
use shopnode_operations::{self as op, Operation};

use crate::context::Context;
use crate::failure::Failure;
use crate::table::{Cell, Table};

/// Show what the shop still lacks for selling, and the console's page that fixes it
///
/// To skip a step that the shop does not need: shopctl settings set skipped_setup_steps+=tax
#[derive(Debug, clap::Args)]
pub struct Setup {}

impl Setup {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        let answer = context.client.get(&op::GetSetup.at([]), &()).await?;
        context.output.answer(&answer.body, |setup: &SetupView| {
            let mut table = Table::new(&["STEP", "STATUS", "MISSING", "FIX AT"]);
            for step in &setup.steps {
                let gaps = step.missing.iter().map(Some).chain(step.missing.is_empty().then_some(None));
                for gap in gaps {
                    table.row(vec![
                        Cell::word(&step.step),
                        Cell::word(&step.status),
                        Cell::maybe(gap.map(|gap| &*gap.detail)),
                        Cell::maybe(gap.map(|gap| gap.path.as_str())),
                    ]);
                }
            }
            vec![table]
        })
    }
}
