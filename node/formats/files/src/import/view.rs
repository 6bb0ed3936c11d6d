//! Dry runs and imports in the HTTP API.

use serde::{Deserialize, Serialize};
use shop::Timestamp;
use shop::ids::JobId;
use shop::import::{Import, Part, queries};
use shop::job::{Job, JobKind, JobStatus, Jobs, job};
use shopnode_api_types::audit::name_of;
use shopnode_api_types::job::JobView;
use storage::{Fault, Read, ReadBytes, Span};
use utoipa::{IntoParams, ToSchema};

use super::{ContentKind, Decimal, Hints};
use crate::rule_sheet::DateOrder;
use crate::spreadsheet::Encoding;

/// The largest file that the shop keeps after a dry run. Every node stores it.
pub const MAX_KEPT_BYTES: u64 = 32 << 20;
/// How many later jobs are searched for the one that copies an import's images.
const LATER_JOBS: usize = 50;

/// The query of `POST /admin/v1/imports`.
#[derive(Debug, Clone, Default, Serialize, Deserialize, IntoParams, ToSchema)]
#[serde(deny_unknown_fields, default)]
#[into_params(parameter_in = Query)]
pub struct ImportQuery {
    /// What the file contains. Default: products or stock.
    #[param(inline)]
    pub kind: Option<ContentKind>,
    /// Only validate the file: report errors and how many products would change, without writing anything.
    pub dry_run: bool,
    /// The encoding of the file, such as `windows-1250`. Default: the `charset` of the media type, or else auto-detected.
    #[param(inline)]
    pub encoding: Option<Encoding>,
    /// Preserve the stock of variants that already have a stock count. Use this if the file is older than the latest sales.
    pub keep_stock: bool,
    /// The decimal separator used in the file. Required only if the file is ambiguous, for example about whether
    /// `1.234` is more than a thousand.
    #[param(inline)]
    pub decimal: Option<Decimal>,
    /// How to read a date such as `01/02/2027` in orders or sales. Required only if all of the file's dates are ambiguous.
    #[param(inline)]
    #[schema(inline)]
    pub date_order: Option<DateOrder>,
    /// Whether a job copies the shop's images from other hosts into the shop after the import. Default: true, unless the
    /// storefront's `access` is `off`.
    pub copy_images: Option<bool>,
    /// Keep the file of this dry run for a day, so that `POST /admin/v1/imports/{id}/start` can import it. The file can have
    /// at most 32 MiB.
    pub keep_file: bool,
    /// The name of the file, for the list of imports.
    pub name: Option<String>,
    /// When the file was last saved. The import keeps later edits and stock movements. Default: now.
    pub made_at: Option<Timestamp>,
    /// Let the file replace edits, stock and redirects, delete the variants that it lacks, and overwrite products that it
    /// cannot identify for certain.
    pub overwrite: bool,
}

/// How a file is read. An import that starts from a dry run has the same options.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ImportOptions {
    pub kind: Option<ContentKind>,
    pub hints: Hints,
    pub keep_stock: bool,
    pub copy_images: Option<bool>,
    /// `None`: the file overwrites the shop's changes.
    pub made_at: Option<Timestamp>,
    /// Whether the file is a list of SKUs. Files of products treat its changes as edits.
    pub is_list: bool,
}

impl ImportOptions {
    pub fn of(import: &Import) -> Result<Self, Fault> {
        serde_json::from_str(&import.options)
            .map_err(|error| Fault::corrupt("the options of an import", error.to_string()))
    }
}

/// A dry run or an import.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ImportView {
    /// The id of its job.
    pub id: JobId,
    /// The name of the file.
    pub name: Option<String>,
    /// What the file contains. Null for products, prices and stock.
    pub kind: Option<ContentKind>,
    /// Whether the file has subscribers or a suppression list.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_mailing_list: bool,
    /// The id of the staff member, client or API key that started it.
    pub actor: String,
    pub actor_name: Option<String>,
    pub job: JobView,
    /// Until when a dry run can be started, or an import undone.
    pub expires_at: Timestamp,
    /// Whether the shop has kept the file of this dry run, and no import of it has started.
    pub can_start: bool,
    /// The import that was started from this dry run.
    pub started_as: Option<JobId>,
    pub can_undo: bool,
    /// The latest job that undoes this import.
    pub undo: Option<JobView>,
    /// The latest job that copies images, if this import has started one.
    pub image_copy: Option<JobView>,
}

impl ImportView {
    /// Returns `None` for an import that has expired, and for an undo.
    pub fn of(
        read: &dyn ReadBytes,
        id: JobId,
        import: Import,
        now: Timestamp,
    ) -> Result<Option<Self>, Fault> {
        let own = job(read, id)?.filter(|job| job.kind == JobKind::ProductImport && now < import.expires_at);
        let Some(own) = own else { return Ok(None) };
        let next = match import.next {
            Some(next) => job(read, next)?.map(|job| JobView::of(next, job)),
            None => None,
        };
        let is_open = own.status != JobStatus::Running
            && next.as_ref().is_none_or(|next| next.status == JobStatus::Failed);
        let has_file =
            own.status == JobStatus::Completed && queries::item(read, id, Part::File, 0)?.is_some();
        let kind = ImportOptions::of(&import)?.kind;
        Ok(Some(Self {
            id,
            kind,
            is_mailing_list: kind.is_some_and(ContentKind::is_mailing_list),
            name: import.name,
            actor: import.actor.to_string(),
            actor_name: name_of(read, import.actor)?,
            expires_at: import.expires_at,
            can_start: is_open && has_file,
            started_as: import.next.filter(|_| own.dry_run),
            can_undo: is_open && import.left > 0,
            undo: next.filter(|_| !own.dry_run),
            image_copy: if own.dry_run { None } else { image_copy(read, id, &own)? },
            job: JobView::of(id, own),
        }))
    }
}

fn image_copy(read: &dyn ReadBytes, id: JobId, import: &Job) -> Result<Option<JobView>, Fault> {
    let mut latest = None;
    for row in read.scan(Span::<Jobs>::after(&id)).take(LATER_JOBS) {
        let (id, job) = row?;
        if latest.is_none() && import.finished_at.is_none_or(|finished_at| finished_at < job.created_at) {
            break;
        }
        if job.kind == JobKind::ImageCopy {
            latest = Some(JobView::of(id, job));
        }
    }
    Ok(latest)
}
