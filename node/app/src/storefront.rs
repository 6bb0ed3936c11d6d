//! Changes the storefront's settings, its content pages and its redirects.

use serde_json::Value;
use shop::catalog::Slug;
use shop::pricing::tax::Tax;
use shop::settings::{SetupStep, settings};
use shop::storefront::{Access, DeletePage, PageContent, PutPage, Redirects, page, pages, storefront};
use shop::{Code, detail};
use shopnode_api_types::storefront::{
    ContentPageSummary, ContentPageView, ContentQuery, RedirectChanges, RedirectView, RedirectsPatch,
    RedirectsQuery, StorefrontView, patch_storefront, read_page, redirect_text, storefront_images,
};
use shopnode_api_types::{IfMatch, Page};
use shopnode_gateway::{Call, CommandResult, Problem, ReadResult, expected_revision};
use shopnode_sql::lists::Criteria;
use storage::{Direction, Read, View};

use crate::catalog::images::confirm_urls;
use crate::filtered_list::{Paging, filtered_page};
use crate::setup::is_shipping_undecided;

pub fn page_not_found() -> Problem {
    Problem::new(Code::NotFound, "page not found")
}

/// Updates the settings with a merge patch, and returns them. The request must have `If-Match`.
///
/// # Errors
/// `invalid_value`, `conflict` without a decision on tax or shipping, `precondition_failed`, `no_quorum`, and as [`Call::execute`].
pub async fn update_storefront(
    call: &Call,
    patch: Value,
    fingerprint: [u8; 32],
) -> Result<(CommandResult, StorefrontView), Problem> {
    let expected = expected_revision(&call.headers)?;
    let current = call.read_records(|view| Ok(storefront(view)?)).await?.value;
    let keys = &call.app.keys.storefront;
    let sets_access = patch.get("access").is_some();
    let mut command = patch_storefront(&current, patch, |password| keys.hash(password))?;
    if sets_access && command.settings.access != Access::Off && call.app.storefront.is_some() {
        let detail = "your own storefront answers at this address: remove `edge.upstream.addresses` from the \
                      configuration of every node to use the built-in one";
        return Err(Problem::at(Code::InvalidValue, "/access", detail));
    }
    if current.settings.access == Access::Password && command.settings.access != Access::Password {
        call.read_records(check_tax_is_decided).await?;
    }
    if current.settings.access == Access::Password && command.settings.access == Access::Open {
        call.read_records(check_shipping_is_decided).await?;
    }
    if command.settings.languages != current.settings.languages {
        crate::languages::check_offered(call, &command.settings.languages).await?;
    }
    confirm_urls(call, storefront_images(&command.settings)).await?;
    command.if_revision = Some(expected.revision(current.revision));
    // The log keeps the fingerprint. Without a key in it, passwords could be tried against it.
    let done = call.execute(command, keys.hash(&format!("{fingerprint:?}"))).await?;
    let seen = call.read_after(done.index, |view| Ok(StorefrontView::from(storefront(view)?))).await?;
    Ok((done, seen.value))
}

/// Without its password, a shop sells to the public, also through the store API if the storefront is off.
fn check_tax_is_decided(view: &View<'_>) -> Result<(), Problem> {
    if view.contains::<Tax>(&())? || settings(view)?.skipped_setup_steps.contains(&SetupStep::Tax) {
        return Ok(());
    }
    let detail = detail!(
        "the shop cannot open without a decision on tax: set it up or choose to charge none, in the tax settings, or with `shopctl tax set` or `shopctl settings set skipped_setup_steps+=tax`"
    );
    Err(Problem::at(Code::Conflict, "/access", detail))
}

fn check_shipping_is_decided(view: &View<'_>) -> Result<(), Problem> {
    if !is_shipping_undecided(view)? {
        return Ok(());
    }
    let detail = detail!(
        "the shop would ship to every country for free: add a shipping method, which may cost nothing, or skip that step with `shopctl settings set skipped_setup_steps+=shipping`"
    );
    Err(Problem::at(Code::Conflict, "/access", detail))
}

/// Lists the pages, including hidden ones.
///
/// # Errors
/// `invalid_parameter`, and as [`Call::read`].
pub async fn list_pages(
    call: &Call,
    query: &ContentQuery,
) -> Result<ReadResult<Page<ContentPageSummary>>, Problem> {
    let (after, limit) = query.read()?;
    let seen = call.read(move |view| {
        Ok(Page::of(pages(view, after, limit)?, |(slug, page)| ContentPageSummary::of(slug, page)))
    });
    seen.await
}

/// Returns a page, even if it is hidden.
///
/// # Errors
/// `not_found`, and as [`Call::read`].
pub async fn find_page(call: &Call, slug: Slug) -> Result<ReadResult<ContentPageView>, Problem> {
    let seen = call.read_records(move |view| {
        let page = page(view, &slug)?.ok_or_else(page_not_found)?;
        Ok(ContentPageView::of(slug, page))
    });
    seen.await
}

/// Deletes a page. The request must have `If-Match`.
///
/// # Errors
/// `not_found`, `precondition_failed`, and as [`Call::execute`].
pub async fn delete_page(call: &Call, slug: Slug) -> Result<CommandResult, Problem> {
    let expected = expected_revision(&call.headers)?;
    let command = DeletePage { slug, if_revision: None };
    call.execute_if_match(expected, command, call.no_body(), |command, revision| {
        command.if_revision = revision
    })
    .await
}

/// A page after it was saved.
#[derive(Debug)]
pub struct SavedPage {
    pub done: CommandResult,
    pub page: ContentPageView,
    pub is_new: bool,
}

/// Creates or replaces a page. Replacing one needs `expected`.
///
/// # Errors
/// `invalid_value`, `precondition_required`, `precondition_failed`, and as [`Call::execute`].
pub async fn put_page(
    call: &Call,
    slug: Slug,
    content: PageContent,
    expected: Option<IfMatch>,
    fingerprint: [u8; 32],
) -> Result<SavedPage, Problem> {
    let content = read_page(&slug, content)?;
    let current = call.read_records(|view| Ok(page(view, &slug)?)).await?.value;
    let compared = current.as_ref().map(|current| (current.revision, current.content == content));
    let if_revision = revision_to_replace("page", expected, compared)?;
    let done = call.execute(PutPage { slug: slug.clone(), if_revision, content }, fingerprint).await?;
    let seen = call.read_after(done.index, move |view| {
        let saved = page(view, &slug)?.ok_or_else(page_not_found)?;
        Ok(ContentPageView::of(slug, saved))
    });
    Ok(SavedPage { page: seen.await?.value, done, is_new: current.is_none() })
}

/// Returns the revision that a `PUT` expects. `current` is the stored one, and whether it has the content that was sent.
pub(crate) fn revision_to_replace(
    noun: &str,
    expected: Option<IfMatch>,
    current: Option<(u64, bool)>,
) -> Result<Option<u64>, Problem> {
    match (expected, current) {
        (None, None) => Ok(Some(0)),
        // The retry of a request that created the record.
        (None, Some((revision, true))) => Ok(Some(revision)),
        (None, Some(_)) => Err(Problem::new(
            Code::PreconditionRequired,
            format!("the {noun} exists: send its ETag as If-Match"),
        )),
        (Some(_), None) => Err(Problem::new(
            Code::PreconditionFailed,
            format!("the {noun} does not exist: omit If-Match to create it"),
        )),
        (Some(IfMatch::Any), Some(_)) => Ok(None),
        (Some(expected), Some((revision, _))) => Ok(Some(expected.revision(revision))),
    }
}

/// Lists redirects by their old path.
///
/// # Errors
/// `invalid_parameter`, and as [`Call::read`].
pub async fn list_redirects(
    call: &Call,
    query: RedirectsQuery,
) -> Result<ReadResult<Page<RedirectView>>, Problem> {
    let paging = Paging::new(query.cursor.as_ref(), query.limit, Direction::Forward)?;
    let part = query.part();
    let path = query.path();
    let criteria = (!part.is_empty()).then(|| Criteria::Redirects { part: part.clone(), path: path.clone() });
    filtered_page::<Redirects, _>(call, paging, criteria, move |_, from, target| {
        let matches = *from == path || redirect_text(from, &target).contains(&part);
        Ok(matches.then(|| RedirectView { from: from.clone(), to: target.url }))
    })
    .await
}

/// Creates, replaces and deletes redirects, all or none.
///
/// # Errors
/// `invalid_value`, and as [`Call::execute`].
pub async fn update_redirects(
    call: &Call,
    patch: RedirectsPatch,
    fingerprint: [u8; 32],
) -> Result<(CommandResult, RedirectChanges), Problem> {
    let base = call.app.public_base.clone();
    let command = call.read(move |view| Ok(patch.command(view, &base)??)).await?.value;
    let changes = RedirectChanges::of(&command);
    Ok((call.execute(command, fingerprint).await?, changes))
}
