//! `robots.txt` (RFC 9309) and the sitemaps (sitemaps.org, protocol 0.9).

use std::fmt::{self, Write};

use axum::response::Response;
use http::{HeaderMap, StatusCode, Uri};
use shop::Timestamp;
use shop::catalog::{Categories, ProductsByStatus, Status};
use shop::derived::Derived;
use shop::ids::ProductId;
use shop::pagination::MAX_LIMIT;
use shop::storefront::Pages;
use shopnode_cluster::replica::changes::PRODUCTS;
use shopnode_gateway::{Call, Problem};
use shopnode_theme::format::{Escaped, encoded};
use storage::{Fault, Read, ReadBytes, Span, View};

use super::blog::{self, Paths};
use super::content;
use super::product::published;
use super::visit::{Dependencies, Visit, no_route, with_media};
use crate::form::parameter;
use crate::response::html;

pub const XML: &str = "application/xml; charset=utf-8";
pub const DECLARATION: &str = "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n";
const NAMESPACE: &str = r#"xmlns="http://www.sitemaps.org/schemas/sitemap/0.9""#;
/// The products in one file. It stays small enough for the cache.
const FILE_PRODUCTS: usize = 500;
/// The other paths in one file. In 20 languages they stay within the protocol's limit.
const FILE_PATHS: usize = 2_000;
/// The protocol's limit for an index, and for the addresses in a file.
const MAX_ENTRIES: usize = 50_000;

/// Displays a text as character data, without the characters that XML 1.0 forbids (section 2.2).
pub struct Xml<'a>(pub &'a str);

impl fmt::Display for Xml<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let is_forbidden = |c: char| c < ' ' && !"\t\n\r".contains(c) || matches!(c, '\u{fffe}' | '\u{ffff}');
        self.0.split(is_forbidden).try_for_each(|part| Escaped(part).fmt(f))
    }
}

/// The paths of the collections that shoppers can open, by slug.
struct CollectionPaths(Paths);

impl Derived for CollectionPaths {
    type Source = Categories;

    fn derive(read: &dyn ReadBytes) -> Result<Self, Fault> {
        let mut paths = Paths::new();
        for entry in read.scan::<Categories>(Span::all()) {
            let (slug, category) = entry?;
            if slug.as_str() != "all" && !shop::replay::is_stand_in(&slug, &category.details) {
                paths.push((format!("/collections/{}", encoded(slug.as_str())), None));
            }
        }
        Ok(Self(paths))
    }
}

/// The paths of the content pages that are not hidden, by slug.
struct PagePaths(Paths);

impl Derived for PagePaths {
    type Source = Pages;

    fn derive(read: &dyn ReadBytes) -> Result<Self, Fault> {
        let mut paths = Paths::new();
        for entry in read.scan::<Pages>(Span::all()) {
            let (slug, page) = entry?;
            if !page.content.hidden {
                paths.push((content::path(&slug), Some(page.updated_at)));
            }
        }
        Ok(Self(paths))
    }
}

/// The first product of each file.
struct FileStarts(Vec<ProductId>);

impl Derived for FileStarts {
    type Source = ProductsByStatus;

    fn derive(read: &dyn ReadBytes) -> Result<Self, Fault> {
        let ids = published_ids(read, ProductId([0; 16]), usize::MAX)?;
        Ok(Self(ids.into_iter().step_by(FILE_PRODUCTS).collect()))
    }
}

pub async fn robots(call: Call, uri: Uri, headers: HeaderMap) -> Result<Response, Problem> {
    let visit = Visit::read(&call.app, &uri, &headers, call.viewer()?.hidden)?;
    if !visit.frame.has_storefront {
        return Err(no_route());
    }
    let mut text = "User-agent: *\n".to_owned();
    if visit.is_open() {
        let roots = visit.frame.languages.iter().map(|language| visit.frame.root_of(*language));
        let own = roots.flat_map(|root| {
            ["/cart", "/checkout", "/discount/", "/orders/", "/search"].map(|path| format!("{root}{path}"))
        });
        // Filters can be combined without end.
        let filtered = ["sort", "category", "option", "vendor", "tag", "in_stock", "price_m"]
            .map(|name| format!("/*collections/*?*{name}"));
        let paths =
            own.chain(filtered).chain(["/account", "/login", "/console", "/admin/"].map(str::to_owned));
        text.extend(paths.map(|path| format!("Disallow: {path}\n")));
        text += &format!("\nSitemap: {}\n", visit.absolute("/sitemap.xml"));
    } else {
        text += "Disallow: /\n";
    }
    Ok(visit
        .cached(with_media(html(StatusCode::OK, text), "text/plain; charset=utf-8"), Dependencies::default()))
}

pub async fn index(visit: Visit, call: Call) -> Result<Response, Problem> {
    let (paths, shows) = other_paths(&visit, &call).await?;
    let mut files = vec!["/sitemap-pages.xml".to_owned()];
    files.extend(
        (2..=paths.len().div_ceil(FILE_PATHS)).map(|number| format!("/sitemap-pages.xml?page={number}")),
    );
    if !visit.hides_products() {
        let app = call.app.clone();
        let starts = call.read(move |view| Ok(app.derived.get::<FileStarts>(view)?)).await?.value;
        files.extend(starts.0.iter().map(|first| format!("/sitemap-products.xml?from={first}")));
    }
    files.truncate(MAX_ENTRIES);
    let entries =
        files.iter().map(|file| format!("<sitemap><loc>{}</loc></sitemap>\n", Xml(&visit.absolute(file))));
    Ok(respond(
        &visit,
        format!("<sitemapindex {NAMESPACE}>\n{}</sitemapindex>\n", entries.collect::<String>()),
        shows,
    ))
}

pub async fn pages(visit: Visit, call: Call, uri: Uri) -> Result<Response, Problem> {
    let number = parameter(&uri, "page").and_then(|text| text.parse::<usize>().ok()).unwrap_or(1);
    let (paths, shows) = other_paths(&visit, &call).await?;
    let file = paths.chunks(FILE_PATHS).nth(number.saturating_sub(1)).ok_or_else(no_route)?;
    let text = file.iter().map(|(path, updated_at)| entries(&visit, path, *updated_at, None)).collect();
    Ok(url_set(&visit, text, shows))
}

/// Returns the paths of all that is not a product.
async fn other_paths(visit: &Visit, call: &Call) -> Result<(Paths, Dependencies), Problem> {
    let visit = visit.clone();
    let read = call.read(move |view| {
        let mut paths: Paths = vec![("/".to_owned(), None)];
        if !visit.hides_products() {
            paths.extend(["/collections", "/collections/all"].map(|path| (path.to_owned(), None)));
            paths.extend_from_slice(&visit.app.derived.get::<CollectionPaths>(view)?.0);
        }
        paths.extend_from_slice(&visit.app.derived.get::<PagePaths>(view)?.0);
        let (articles, shows) = blog::paths(&visit, view)?;
        paths.extend(articles);
        Ok((paths, shows))
    });
    Ok(read.await?.value)
}

pub async fn products(visit: Visit, call: Call, uri: Uri) -> Result<Response, Problem> {
    let from = parameter(&uri, "from").and_then(|id| id.parse().ok()).ok_or_else(no_route)?;
    let ids = call.read(move |view| Ok(published_ids(view, from, FILE_PRODUCTS)?)).await?.value;
    let mut text = String::new();
    for some in ids.chunks(MAX_LIMIT).map(<[ProductId]>::to_vec) {
        let reader = visit.clone();
        text += &call.read(move |view| Ok(product_entries(&reader, view, &some)?)).await?.value;
    }
    Ok(url_set(&visit, text, Dependencies::default()))
}

/// Holds one product at a time, because each can have thousands of variants.
fn product_entries(visit: &Visit, view: &View<'_>, ids: &[ProductId]) -> Result<String, Fault> {
    let mut text = String::new();
    for id in ids {
        let Some(product) = published(view, *id)? else { continue };
        let path = format!("/products/{}", encoded(product.slug.as_str()));
        text += &entries(visit, &path, Some(product.updated_at), product.images.first());
    }
    Ok(text)
}

fn published_ids(read: &dyn ReadBytes, from: ProductId, limit: usize) -> Result<Vec<ProductId>, Fault> {
    let span = Span::<ProductsByStatus>::from(&(Status::Published, from))
        .until(&(Status::Archived, ProductId([0; 16])));
    read.scan(span).take(limit).map(|entry| entry.map(|((_, id), _)| id)).collect()
}

/// Returns the entries of a page, one for each language. The pages themselves name each other.
fn entries(visit: &Visit, path: &str, updated_at: Option<Timestamp>, image: Option<&String>) -> String {
    let mut details = updated_at.map(|time| format!("<lastmod>{time}</lastmod>")).unwrap_or_default();
    if let Some(url) = image {
        _ = write!(
            details,
            "<image:image><image:loc>{}</image:loc></image:image>",
            Xml(&visit.absolute(url))
        );
    }
    let paths = visit.head(path).alternates.into_iter();
    paths
        .map(|(_, path)| format!("<url><loc>{}</loc>{details}</url>\n", Xml(&visit.absolute(&path))))
        .collect()
}

fn url_set(visit: &Visit, entries: String, shows: Dependencies) -> Response {
    let images = r#"xmlns:image="http://www.google.com/schemas/sitemap-image/1.1""#;
    respond(visit, format!("<urlset {NAMESPACE} {images}>\n{entries}</urlset>\n"), shows)
}

fn respond(visit: &Visit, document: String, mut shows: Dependencies) -> Response {
    shows.add(PRODUCTS);
    visit.cached(with_media(html(StatusCode::OK, format!("{DECLARATION}{document}")), XML), shows)
}

#[cfg(test)]
mod tests {
    use shop::catalog::{ProductsByStatus, Status};
    use shop::derived::Derived;
    use shop::ids::ProductId;
    use shop::tables::Present;
    use shop::testing::{Harness, STORE};
    use storage::Scope;

    use super::FileStarts;

    #[test]
    fn each_file_starts_after_500_published_products() {
        let id = |number: u128| ProductId(number.to_be_bytes());
        let harness = Harness::new();
        let mut tx = harness.store.begin();
        tx.set_scope(Scope(STORE));
        for number in 0..=1_001 {
            let status = if number == 0 { Status::Archived } else { Status::Published };
            tx.put::<ProductsByStatus>(&(status, id(number)), &Present).unwrap();
        }
        harness.store.commit(tx).unwrap();
        assert_eq!(FileStarts::derive(&harness.view()).unwrap().0, [1, 501, 1_001].map(id));
    }
}
