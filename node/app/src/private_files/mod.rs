//! Private files, which buyers download: lists them, finds their variants, and deletes them.

pub mod replicate;
pub mod upload;

use shop::catalog::{DeleteFile, PrivateFile, PrivateFiles, Skus, Slug, private_file};
use shop::order::{Orders, downloads};
use shop::pagination::{Found, MAX_LIMIT};
use shop::{Code, detail};
use shopnode_api_types::private_file::{FileVariant, PrivateFileView};
use shopnode_api_types::{Cursor, Page, PageQuery};
use shopnode_gateway::{App, Call, CommandResult, Problem, ReadResult};
use storage::{Read, Span};

/// Reading all orders takes seconds, in which a rush of new ones could expire a single view.
const ORDERS_PER_READ: usize = 500;
/// A shop with more orders than this many steps read is assumed to have a buyer of the file.
const MAX_ORDER_READS: usize = 200;

/// Lists the files whose key or name contains `text`.
pub async fn list_files(
    call: &Call,
    query: PageQuery,
    text: &str,
) -> Result<ReadResult<Page<PrivateFileView>>, Problem> {
    let after: Option<Slug> = query.cursor.as_ref().map(Cursor::key).transpose()?;
    let limit = query.limit.unwrap_or_default().get();
    let text = text.trim().to_lowercase();
    let read = call.read(move |view| {
        let all = view.scan::<PrivateFiles>(after.as_ref().map_or_else(Span::all, Span::after));
        let matches = all.filter(|record| match record {
            Ok((key, file)) => key.as_str().contains(&text) || file.name.to_lowercase().contains(&text),
            Err(_) => true,
        });
        Ok(Page::of(Found::of(matches, limit)?, |(key, file)| PrivateFileView::of(key, file)))
    });
    read.await
}

/// # Errors
/// `not_found`.
pub async fn find_file(call: &Call, key: &Slug) -> Result<ReadResult<PrivateFile>, Problem> {
    let missing = || Problem::new(Code::NotFound, format!("there is no file {key}"));
    call.read_records(|view| private_file(view, key)?.ok_or_else(missing)).await
}

/// As [`find_file`], with the file's variants.
pub async fn describe_file(call: &Call, key: Slug) -> Result<ReadResult<PrivateFileView>, Problem> {
    let ReadResult { value: file, index } = find_file(call, &key).await?;
    let mut variants = variants_with(&call.app, &key).await?;
    let variants_capped = Some(variants.len() > MAX_LIMIT);
    variants.truncate(MAX_LIMIT);
    let value =
        PrivateFileView { variants: Some(variants), variants_capped, ..PrivateFileView::of(key, file) };
    Ok(ReadResult { value, index })
}

/// # Errors
/// `not_found`, and `conflict` while a variant has the file, or while a buyer has it and `revoke_access` is not set.
pub async fn delete_file(call: &Call, key: Slug, revoke_access: bool) -> Result<CommandResult, Problem> {
    call.linearizable().catch_up().await?;
    if let Some(variant) = variants_with(&call.app, &key).await?.first() {
        let detail =
            detail!("the variant {sku} has this file: remove it there first", sku = variant.sku.as_str());
        return Err(Problem::new(Code::Conflict, detail));
    }
    if !revoke_access && may_have_buyer(&call.app, &key).await? {
        let detail = detail!("buyers may still download this file: keep it, or confirm that they lose it");
        return Err(Problem::at(Code::Conflict, "/revoke_access", detail));
    }
    call.execute(DeleteFile { key }, call.no_body()).await
}

/// Returns whether an order may still give access to the file.
async fn may_have_buyer(app: &App, key: &Slug) -> Result<bool, Problem> {
    let now = app.clock.now();
    let is_trial = app.is_trial();
    let mut after = None;
    for _ in 0..MAX_ORDER_READS {
        let key = key.clone();
        let read = app.read_local(move |view| {
            let mut last = None;
            for record in
                view.scan::<Orders>(after.as_ref().map_or_else(Span::all, Span::after)).take(ORDERS_PER_READ)
            {
                let (id, order) = record?;
                let mut bought = downloads::of_order(view, &order, now, is_trial)?;
                bought.retain(|download| download.access.has_links());
                if bought.iter().flat_map(|download| &download.files).any(|(file, _)| *file == key) {
                    return Ok((true, None));
                }
                last = Some(id);
            }
            Ok((false, last))
        });
        let (has_buyer, last) = read.await?.value;
        if last.is_none() {
            return Ok(has_buyer);
        }
        after = last;
    }
    Ok(true)
}

async fn variants_with(app: &App, key: &Slug) -> Result<Vec<FileVariant>, Problem> {
    Ok(variants_of_each(app, std::slice::from_ref(key)).await?.pop().unwrap_or_default())
}

/// Returns the variants that have each of these files, in the order of the keys. Each list ends at one more than [`MAX_LIMIT`].
pub(crate) async fn variants_of_each(app: &App, keys: &[Slug]) -> Result<Vec<Vec<FileVariant>>, Problem> {
    let keys = keys.to_vec();
    let read = app.read_local(move |view| {
        let mut lists = vec![Vec::<FileVariant>::new(); keys.len()];
        for entry in view.scan::<Skus>(Span::all()) {
            let (sku, record) = entry?;
            for (key, variants) in keys.iter().zip(&mut lists) {
                if variants.len() <= MAX_LIMIT && record.details.downloads.contains(key) {
                    let title = record.title.clone();
                    variants.push(FileVariant { product_id: record.product, title, sku: sku.clone() });
                }
            }
            if lists.iter().all(|variants| variants.len() > MAX_LIMIT) {
                break;
            }
        }
        Ok(lists)
    });
    Ok(read.await?.value)
}
