//! `shopctl product copy-images`: copies images from other hosts into the shop, as a job of the shop.

use std::time::Duration;

use shop::job::JobStatus;
use shopnode_api_types::job::{JobAccepted, JobView};
use shopnode_operations::{self as op, Operation};

use crate::client::Payload;
use crate::context::Context;
use crate::failure::Failure;
use crate::interrupt::Meaning;
use crate::output;
use crate::subcommands::job::{view, watch};

/// Copy the images of all products, collections and pages from other hosts into the shop
///
/// The storefront shows only images that the shop stores. An image that cannot be copied keeps its URL. Exits with 1 if
/// there is one, and lists each with its cause.
#[derive(Debug, clap::Args)]
pub struct CopyImages {
    /// How long to wait for the job, in seconds (0: print the job id and exit immediately)
    #[arg(long, value_name = "SECONDS", default_value_t = 3600, value_parser = clap::value_parser!(u64).range(0..=86_400))]
    wait: u64,
}

impl CopyImages {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        let answer = context.client.change(&op::CopyImages.at([]), Payload::Nothing).await?;
        let JobAccepted { id } = output::read(&answer.body)?;
        if self.wait == 0 {
            return context.changed(&answer, |_: &JobAccepted| {
                (format!("started copying images as job {id}"), Vec::new())
            });
        }
        let later = format!("images are still being copied: `shopctl job get {id}`");
        context.interrupt.means(Meaning::GoesOn(later.clone()));
        let Some(answer) = watch(context, id, "records", Duration::from_secs(self.wait)).await? else {
            return Err(Failure::Failed(format!("the job did not finish within {} s; {later}", self.wait)));
        };
        context.output.answer(&answer.body, |job: &JobView| view::one(job))?;
        let job: JobView = output::read(&answer.body)?;
        if job.status == JobStatus::Failed || job.progress.failed > 0 {
            return Err(Failure::Failed(
                job.detail.as_deref().unwrap_or("not all images were copied").to_owned(),
            ));
        }
        Ok(())
    }
}
