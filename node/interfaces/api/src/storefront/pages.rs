//! Routes for content pages.

use http::StatusCode;
use http::header::IF_MATCH;
use shop::storefront::page;
use shopnode_api_types::storefront::ContentPageView;
use shopnode_app::storefront::{SavedPage, delete_page, find_page, list_pages, page_not_found, put_page};
use shopnode_cluster::replica::changes::STOREFRONT;
use shopnode_gateway::{Tagged, expected_revision};
use shopnode_operations as op;

use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::ListPages, async |call, query| list_pages(&call, &query).await?.answer());
    api.add(op::GetPage, async |call, slug| {
        let seen = find_page(&call, slug).await?;
        seen.answer_revision(seen.value.revision, &call)
    });
    api.add(op::PutPage, async |call, (slug, body)| {
        let expected =
            call.headers.contains_key(IF_MATCH).then(|| expected_revision(&call.headers)).transpose()?;
        let SavedPage { done, page, is_new } =
            put_page(&call, slug, body.value, expected, body.fingerprint).await?;
        done.answer(if is_new { StatusCode::CREATED } else { StatusCode::OK }, &page)?.tagged(page.revision)
    });
    api.add(op::DeletePage, async |call, slug| Ok(delete_page(&call, slug).await?.no_content()));
    api.add(op::GetStorePage, async |call, slug| {
        let seen = call.read_records(move |view| {
            let page = page(view, &slug)?.filter(|page| !page.content.hidden).ok_or_else(page_not_found)?;
            Ok(ContentPageView::of(slug, page))
        });
        seen.await?.answer_public(&call, STOREFRONT)
    });
}
