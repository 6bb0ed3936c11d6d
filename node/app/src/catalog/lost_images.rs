//! Looks for products and pages whose images, videos or fonts no node has. That reads the whole catalogue, so it runs in the
//! background, and the findings show its last result.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::{Duration, Instant};

use serde::Serialize;
use serde_json::{Value, json};
use shop::catalog::{Categories, Product, Products, image_in};
use shop::design::{Design, LiveDesign};
use shop::storefront::{Articles, Pages, StorefrontTable};
use shop::tables;
use shop::tables::rules::Public;
use shopnode_api_types::media::MediaName;
use shopnode_base::throttle::rest_after;
use shopnode_gateway::{App, Problem};
use storage::{BlobHash, BlobStore, Read, Span, Table};

use crate::media::StoredMedia;

const EVERY: Duration = Duration::from_secs(10);
/// How many times as long as a search the pause after it is.
const PAUSE_FACTOR: u32 = 25;
/// The search rests after this many records, to leave the CPU to buyers.
const RECORDS_PER_READ: usize = 100;

/// Blobs, by the product or page that shows them.
type Found = BTreeMap<String, BTreeSet<BlobHash>>;
/// Returns the blobs of interest in the content of a product or a page.
type Pick = Arc<dyn Fn(&Value) -> Vec<BlobHash> + Send + Sync>;
/// The names of products or pages, each with its content.
type Places = Vec<(String, Value)>;

/// Runs until it is dropped.
pub async fn watch(app: App) {
    let store = app.images.blobs();
    let mut verified = None;
    let mut complete_at = None;
    let mut due = Instant::now();
    loop {
        tokio::time::sleep(EVERY).await;
        if app.files.settings.scrub_every_hours > 0 {
            verified = store.list(verified, 1).pop();
            if let Some(hash) = verified {
                // Reading replaces a damaged image. If that fails, the search finds the image missing.
                let _ = app.images.find(hash).await;
            }
        }
        let records = tables::digests(&app.core.store().digest(), |table| table.has_public_files);
        let state = Some((records, store.count()));
        let began = Instant::now();
        if state == complete_at || began < due {
            continue;
        }
        match search(&app).await {
            Ok(has_all) => complete_at = state.filter(|_| has_all),
            Err(problem) => tracing::debug!(detail = %problem.detail(), "the search for lost images failed"),
        }
        due = began + began.elapsed() * PAUSE_FACTOR;
    }
}

/// Notes what is lost for the findings. Returns whether this node itself has all that the shop shows.
pub async fn search(app: &App) -> Result<bool, Problem> {
    let store = app.images.blobs().clone();
    let mut lacking = places_with(app, Arc::new(move |content: &Value| lacking_in(content, &store))).await?;
    let has_all = lacking.is_empty();
    let hashes = lacking.values().flatten().copied().collect();
    let lost = app.images.lost(hashes).await?;
    lacking.values_mut().for_each(|hashes| hashes.retain(|hash| lost.contains(hash)));
    lacking.retain(|_, hashes| !hashes.is_empty());
    app.files.missing().images = lacking;
    Ok(has_all)
}

/// Returns the products and pages in whose content `pick` finds something.
pub(super) async fn places_with(app: &App, pick: Pick) -> Result<Found, Problem> {
    let mut found = Found::new();
    for table in Public::ALL {
        match table {
            Public::Products => scan::<Products>(app, &pick, &mut found, |_, it| of_product(it)).await?,
            Public::Categories => {
                scan::<Categories>(app, &pick, &mut found, |slug, it| place(format!("category {slug}"), it))
                    .await?
            }
            Public::Pages => {
                scan::<Pages>(app, &pick, &mut found, |slug, it| place(format!("page {slug}"), it)).await?
            }
            Public::Articles => {
                scan::<Articles>(app, &pick, &mut found, |(blog, slug), it| {
                    place(format!("article {blog}/{slug}"), it)
                })
                .await?
            }
            Public::StorefrontTable => {
                scan::<StorefrontTable>(app, &pick, &mut found, |(), it| place("storefront".into(), it))
                    .await?
            }
            Public::LiveDesign => scan::<LiveDesign>(app, &pick, &mut found, |(), it| of_design(it)).await?,
            // Visitors do not see these.
            Public::Skus | Public::ImageSizes | Public::DesignStateTable | Public::EarlierDesigns => {}
            // It is unknown whether anything still uses these.
            Public::ThemeFiles | Public::Redirects => {}
        }
    }
    Ok(found)
}

fn place(name: String, content: &impl Serialize) -> Places {
    vec![(name, json!(content))]
}

fn of_product(Product { slug, images, description, details, .. }: &Product) -> Places {
    let texts = (description, &details.translations, &details.fields, &details.field_translations);
    place(format!("product {slug}"), &(images, &details.swatches, texts))
}

fn of_design(design: &Design) -> Places {
    let pages = design.pages.iter().flat_map(|(slug, sections)| place(format!("page {slug}"), sections));
    let shared = [place("storefront".into(), &design.settings), place("home page".into(), &design.home)];
    pages.chain(shared.concat()).collect()
}

async fn scan<T: Table<Key: Send>>(
    app: &App,
    pick: &Pick,
    all: &mut Found,
    places: fn(&T::Key, &T::Value) -> Places,
) -> Result<(), Problem> {
    let mut after: Option<T::Key> = None;
    loop {
        let pick = Arc::clone(pick);
        let began = Instant::now();
        let read = app.read_local(move |view| {
            let records = view.scan::<T>(after.as_ref().map_or_else(Span::all, Span::after));
            let records = records.take(RECORDS_PER_READ).collect::<Result<Vec<_>, _>>()?;
            let found = records.iter().flat_map(|(key, record)| places(key, record));
            let found = Vec::from_iter(found.map(|(place, content)| (place, pick(&content))));
            Ok((found, records.into_iter().nth(RECORDS_PER_READ - 1).map(|(key, _)| key)))
        });
        let (found, last) = read.await?.value;
        for (place, hashes) in found.into_iter().filter(|(_, hashes)| !hashes.is_empty()) {
            all.entry(place).or_default().extend(hashes);
        }
        if last.is_none() {
            return Ok(());
        }
        after = last;
        tokio::time::sleep(rest_after(began.elapsed())).await;
    }
}

/// Finds this shop's URLs as whole values, and within HTML or Markdown.
fn lacking_in(content: &Value, store: &BlobStore) -> Vec<BlobHash> {
    let mut hashes = Vec::new();
    for word in content.to_string().split(['"', '\'', '\\', '(', ')', '?', ' ']) {
        hashes.extend(image_in(word).and_then(Result::ok));
        hashes.extend(MediaName::in_url(word).into_iter().flat_map(|name| StoredMedia::blobs(store, name)));
    }
    hashes.retain(|hash| !store.contains(*hash));
    hashes
}
