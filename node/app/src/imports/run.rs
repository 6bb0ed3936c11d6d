//! Runs an import: for each batch the products, then their stock, then a progress report through the log.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Display;
use std::io;
use std::sync::Arc;
use std::time::{Duration, Instant};

use futures::StreamExt;
use shop::apply::not_to_be_proposed;
use shop::catalog::{self, Change, Content, Outcome, PutField, Sku, Slug, UpsertProducts, VariantContent};
use shop::ids::ProductId;
use shop::inventory::SetStock;
use shop::job::{JobError, MAX_JOB_ERRORS, Progress};
use shop::pricing::shipping::ShippingTable;
use shop::rejection::At;
use shop::{Code, Command, Detail, Halt, Rejection, detail};
use shopnode_api_types::catalog::HasImages;
use shopnode_api_types::change::{FileAge, LaterWrites};
use shopnode_api_types::pricing::ShopZone;
use shopnode_base::terms::Consistency;
use shopnode_files::import::{Counted, Edits, Found, Inventory, Listed, Notes, Place, Places, Survey};
use shopnode_gateway::Problem;
use shopnode_gateway::state::spool::About;
use storage::{BlobHash, Decoded, Fault, View};

use super::edits;
use super::effects::ProductEffects;
use super::fields::field_support;
use super::images::copy_after;
use super::merge::{self, Compared, Matched, Merged, Revisions};
use super::read::{Batch, batches};
use super::recorder::Recorder;
use super::summary::{Source, Summary};
use crate::catalog::images::{image_not_found, missing_images};
use crate::jobs::{JobResult, RunningJob};

/// The number of commands in flight that set stock: one fsync serves many.
const MAX_STOCK_COMMANDS_IN_FLIGHT: usize = 32;
/// How long the import waits for the latest state of the shop.
const LATEST_WITHIN: Duration = Duration::from_secs(10);
/// How often the import asks the nodes for the images of a batch, and the pause between two tries.
const ASK_FOR_IMAGES: u32 = 30;
const ASK_AGAIN: Duration = Duration::from_millis(500);

/// The work of an import job.
#[derive(Debug, Clone)]
pub(super) struct Work {
    pub about: About,
    /// `None` until the file was surveyed again.
    pub survey: Option<Arc<Survey>>,
    pub dry_run: bool,
    /// The progress before this node stopped.
    pub before: Progress,
}

/// Imports the file of the job.
pub(super) async fn run(job: RunningJob, work: Work) -> JobResult {
    let errors = if work.dry_run { 0 } else { work.before.failed };
    let mut run = Run {
        recorder: Recorder::new(job.clone(), work.about.is_recorded, errors),
        job,
        dry_run: work.dry_run,
        progress: Progress::default(),
        unreported: Vec::new(),
        places: BTreeMap::new(),
        revisions: Revisions::new(),
        refused: BTreeSet::new(),
        gave_up: BTreeSet::new(),
        claimed: BTreeSet::new(),
        later: None,
        deleted_categories: None,
        has_foreign_images: false,
        summary: Summary::default(),
    };
    run.all(work).await.unwrap_or_else(|problem| {
        tracing::error!(code = problem.code().as_str(), "import failed");
        Err(detail!("{code}: upload the file again to continue", code = problem.code().as_str()))
    })
}

struct Run {
    job: RunningJob,
    recorder: Recorder,
    dry_run: bool,
    progress: Progress,
    /// Errors that no report contains yet.
    unreported: Vec<JobError>,
    /// The positions of the batch's products in the file.
    places: BTreeMap<Slug, Places>,
    revisions: Revisions,
    /// Products of the batch that the shop rejected. Their SKUs may belong to other products, whose stock this file
    /// must not set.
    refused: BTreeSet<Slug>,
    /// Products that a dry run has found to give up SKUs. Later products of the file may take these.
    gave_up: BTreeSet<ProductId>,
    /// Products of the shop that a handle of the file has taken, although it would get another slug today.
    claimed: BTreeSet<Slug>,
    /// `None` until the first batch needs it.
    later: Option<LaterWrites>,
    /// The categories that the import must not create again. They are read once.
    deleted_categories: Option<Arc<BTreeSet<Slug>>>,
    has_foreign_images: bool,
    summary: Summary,
}

impl Run {
    async fn all(&mut self, work: Work) -> Result<JobResult, Problem> {
        let file = || self.job.app.spool.open(self.job.id).map_err(unreadable);
        let survey = match work.survey {
            Some(survey) => survey,
            None => {
                let file = file()?;
                let hints = work.about.hints;
                let support = field_support(&self.job.app)?;
                let looked = tokio::task::spawn_blocking(move || Survey::of(file, hints, support)).await;
                Arc::new(looked.map_err(io::Error::other).and_then(|survey| survey).map_err(unreadable)?)
            }
        };
        self.progress.total = survey.items;
        let zone = self.job.app.read_local(|view| Ok(shop::settings::settings(view)?.time_zone)).await?.value;
        let zone = zone.as_deref().and_then(ShopZone::named).unwrap_or_default();
        let mut batches = batches(file()?, Arc::clone(&survey), work.about.currency, zone);
        self.create_fields(&survey).await?;
        let mut done = 0;
        // A dry run checks the whole file again, and reports what it has already reported only once.
        let before = if self.dry_run { Progress::default() } else { work.before };
        let about = work.about;
        while let Some(batch) = batches.recv().await {
            let batch = batch.map_err(unreadable)?;
            done += batch.items;
            self.summary.refused += batch.refused;
            if before.done > 0 && done <= before.done {
                self.summary.note(&batch.notes);
                self.summary.count(
                    batch.products.iter().flat_map(|found| &found.stock).map(|counted| counted.on_hand),
                );
                self.note_images(&batch.products);
                self.progress = before;
                continue;
            }
            self.batch(batch, &survey, &about).await?;
            self.progress.done = done;
            if done >= survey.items {
                self.unreported.extend(self.summary.repeated.take());
            }
            self.report().await?;
        }
        self.unreported.extend(survey.errors.iter().cloned());
        self.progress.failed += survey.errors.len() as u32;
        if done == 0 && self.progress.failed > 0 {
            // A file without products counts as one item, so that its errors can be reported.
            self.progress.total = 1;
            self.progress.done = 1;
            self.report().await?;
            let why = if !survey.errors.is_empty() {
                detail!("the file cannot be read: nothing was imported")
            } else if survey.is_from_woocommerce() {
                detail!("every product has an error: nothing was imported")
            } else {
                detail!("the file contains no products")
            };
            let causes = [Detail::from(why)].into_iter().chain(survey.read_as().cloned());
            return Ok(Err(Detail::list(causes).unwrap_or_default()));
        }
        if about.keep_file {
            self.recorder.keep(self.job.app.spool.open(self.job.id).map_err(unreadable)?).await?;
        }
        if self.has_foreign_images {
            self.summary.images = copy_after(&self.job, about.copy_images, self.dry_run).await?;
        }
        let source = Source { read_as: survey.read_as(), is_list: survey.is_list(), unused: survey.unused() };
        Ok(Ok(self.summary.words(self.dry_run, source)))
    }

    /// Defines the custom fields that the file needs. An undo leaves them, because other products may use them by then.
    async fn create_fields(&mut self, survey: &Survey) -> Result<(), Problem> {
        if !survey.errors.is_empty() {
            return Ok(());
        }
        for definition in self.job.app.read_now(|view| Ok(survey.missing_fields(view)?))?.value {
            let command = PutField { replaces: None, definition: definition.clone() };
            // If the field is still missing after this, each of its cells says so.
            if self.dry_run || self.job.submit(command).await?.is_ok() {
                self.summary.fields.push(definition);
            }
        }
        Ok(())
    }

    async fn batch(&mut self, batch: Batch, survey: &Arc<Survey>, about: &About) -> Result<(), Problem> {
        self.places.clear();
        self.refused.clear();
        // Warnings come first, because only the job keeps them.
        self.note(batch.notes);
        self.unreported.extend(batch.errors);
        // The import keeps all changes that staff have made until now. The shop rejects a product that changes between
        // this read and the write.
        let deadline = Instant::now() + LATEST_WITHIN;
        // Without a majority, the import cannot write either.
        let _ = self.job.app.core.barrier(Consistency::Linearizable, None, deadline).await;
        if !batch.inventories.is_empty() {
            return self.inventories(batch.inventories, survey, about).await;
        }
        if !batch.listed.is_empty() {
            return self.list(batch.listed, survey, about).await;
        }
        let mut products = Vec::with_capacity(batch.products.len());
        let mut stock = Vec::new();
        for Found { content, stock: counted, places, .. } in self.merge(batch.products, survey, about).await?
        {
            stock.extend(
                counted
                    .into_iter()
                    .map(|counted| (content.slug.clone(), (places.of_units(counted.variant), counted))),
            );
            self.places.insert(content.slug.clone(), places);
            products.push(content);
        }
        let products = self.without_undoing(products, survey, about).await?;
        let products = self.with_their_images(products).await?;
        let (products, effects) = self.with_effects(products).await?;
        if self.dry_run {
            self.preview(products.clone()).await?;
            let products =
                products.into_iter().filter(|content| !self.refused.contains(&content.slug)).collect();
            self.recorder.preview(vec![UpsertProducts { products }.into()]).await?;
        } else {
            for chunk in UpsertProducts::chunks(products) {
                self.products(chunk).await?;
            }
        }
        self.note_effects(effects);
        stock.retain(|(slug, _)| !self.refused.contains(slug));
        self.summary.refused += self.refused.len() as u32;
        let stock = stock.into_iter().map(|(_, counted)| counted).collect();
        self.count(stock, survey, about).await.map(drop)
    }

    /// Sets the stock of a batch of an inventory export.
    async fn inventories(
        &mut self,
        batch: Vec<Inventory>,
        survey: &Survey,
        about: &About,
    ) -> Result<(), Problem> {
        let mut claimed = std::mem::take(&mut self.claimed);
        let listed = batch.len();
        let look = move |view: &View<'_>| Ok((merge::inventories(view, &batch, &mut claimed)?, claimed));
        let (Matched { products, notes, unknown_locations }, claimed) =
            self.job.app.read_local(look).await?.value;
        self.claimed = claimed;
        self.note(notes);
        self.summary.add_unknown_locations(unknown_locations);
        let found = products.len() as u32;
        let mut stock = Vec::new();
        self.summary.refused += listed as u32 - found;
        let mut owners = BTreeMap::new();
        for (slug, counts, places) in products {
            for counted in counts {
                let place = places.of_units(counted.variant);
                owners.insert(place.0, slug.clone());
                stock.push((place, counted));
            }
        }
        let rows = self.count(stock, survey, about).await?;
        let changed = rows.iter().filter_map(|row| owners.get(row)).collect::<BTreeSet<_>>().len() as u32;
        self.progress.updated += changed;
        self.progress.unchanged += found - changed;
        Ok(())
    }

    /// Imports a batch of a list of SKUs. Its progress counts rows, because a product may have rows in several batches.
    async fn list(&mut self, rows: Vec<Listed>, survey: &Arc<Survey>, about: &About) -> Result<(), Problem> {
        let file = Arc::clone(survey);
        let listed = rows.len() as u32;
        let look = move |view: &View<'_>| {
            let found = file.edits(view, &rows)?;
            let revisions = merge::revisions(view, found.products.iter().map(|(content, _)| content))?;
            Ok((found, revisions))
        };
        let (found, revisions) = self.job.app.read_local(look).await?.value;
        let Edits { products, repriced, stock, accepted, notes } = found;
        self.revisions = revisions;
        self.note(notes);
        self.summary.refused += listed - accepted;
        let before = self.progress;
        let mut contents = Vec::new();
        for (content, places) in products {
            self.places.insert(content.slug.clone(), places);
            contents.push(content);
        }
        let contents = self.without_undoing(contents, survey, about).await?;
        let (contents, effects) = self.with_effects(contents).await?;
        if self.dry_run {
            self.recorder.preview(vec![UpsertProducts { products: contents }.into()]).await?;
        } else {
            for chunk in UpsertProducts::chunks(contents) {
                self.products(chunk).await?;
            }
        }
        self.note_effects(effects);
        let mut changed = self.count(stock, survey, about).await?;
        changed.extend(repriced.iter().filter(|(_, slug)| !self.refused.contains(slug)).map(|(row, _)| *row));
        let changed = changed.len() as u32;
        let failed = self.progress.failed - before.failed;
        self.progress.updated = before.updated + changed;
        self.progress.unchanged = before.unchanged + accepted.saturating_sub(changed + failed);
        Ok(())
    }

    /// Sets the stock that differs from the shop's. Returns the rows with such stock.
    async fn count(
        &mut self,
        stock: Vec<(Place, Counted)>,
        survey: &Survey,
        about: &About,
    ) -> Result<BTreeSet<u32>, Problem> {
        let about = *about;
        let is_list = survey.is_list();
        let look = move |view: &View<'_>| Ok(merge::stock(view, &about, is_list, stock)?);
        let Compared { mut commands, outdated, mut notes } = self.job.app.read_local(look).await?.value;
        if about.refuses_stock {
            for ((row, column), SetStock { sku, .. }) in std::mem::take(&mut commands) {
                let advice = "use credentials that have it, or remove the quantity";
                notes.fail(
                    row,
                    column,
                    format!("{sku}: setting stock requires the scope stock:write: {advice}"),
                );
            }
        }
        self.note(notes);
        self.summary.outdated += outdated;
        self.summary.count(commands.iter().map(|(_, command)| command.on_hand));
        let rows = commands.iter().map(|((row, _), _)| *row).collect();
        if self.dry_run {
            let commands = commands.into_iter().map(|(_, command)| Command::from(command)).collect();
            self.recorder.preview(commands).await?;
        } else {
            self.stock(commands).await?;
        }
        Ok(rows)
    }

    /// Rejects the products that would undo an edit in the shop. Stamps have decided that already.
    async fn without_undoing(
        &mut self,
        products: Vec<Content>,
        survey: &Survey,
        about: &About,
    ) -> Result<Vec<Content>, Problem> {
        let Some(made_at) = about.made_at.filter(|_| !survey.has_stamps() && !products.is_empty()) else {
            return Ok(products);
        };
        // A feed may repeat its prices every night.
        let age = FileAge { made_at, may_be_older: !survey.is_list() };
        let needs_trail = self.later.is_none() && !survey.is_list();
        let mut later = self.later.take().unwrap_or_default();
        let look = move |view: &View<'_>| {
            if needs_trail {
                later.add_products(view, made_at)?;
            }
            later.begin_batch();
            let mut checked = Vec::new();
            for content in products {
                let cause = edits::check_product(view, &content, age, &mut later)?;
                checked.push((content, cause));
            }
            Ok((checked, later))
        };
        let (checked, later) = self.job.app.read_local(look).await?.value;
        self.later = Some(later);
        let mut kept = Vec::new();
        for (content, cause) in checked {
            match cause {
                Some(cause) => self.refuse(content.slug, &Rejection::new(Code::Conflict, cause)),
                None => kept.push(content),
            }
        }
        Ok(kept)
    }

    /// Compares products with the shop's, before they are written.
    async fn with_effects(
        &self,
        products: Vec<Content>,
    ) -> Result<(Vec<Content>, Vec<ProductEffects>), Problem> {
        let look = move |view: &View<'_>| {
            let effects: Result<Vec<_>, Fault> =
                products.iter().map(|it| ProductEffects::of(view, it)).collect();
            Ok((products, effects?))
        };
        Ok(self.job.app.read_local(look).await?.value)
    }

    fn note_effects(&mut self, effects: Vec<ProductEffects>) {
        for product in effects.into_iter().filter(|product| !self.refused.contains(&product.slug)) {
            self.summary.effects.add(product);
        }
    }

    fn note_images(&mut self, products: &[Found]) {
        self.has_foreign_images = self.has_foreign_images
            || products.iter().any(|found| !found.content.foreign_images().is_empty());
    }

    fn note(&mut self, notes: Notes) {
        let warnings = self.summary.note(&notes);
        self.progress.failed += notes.error_count;
        self.unreported.extend(notes.errors);
        self.unreported.extend(warnings);
    }

    /// Merges the products with the shop's state, and notes errors and warnings.
    async fn merge(
        &mut self,
        products: Vec<Found>,
        survey: &Arc<Survey>,
        about: &About,
    ) -> Result<Vec<Found>, Problem> {
        let is_from_woocommerce = survey.is_from_woocommerce();
        let advice = if is_from_woocommerce {
            detail!("export all columns")
        } else {
            detail!("import the inventory export")
        };
        let survey = Arc::clone(survey);
        let about = *about;
        let mut claimed = std::mem::take(&mut self.claimed);
        let fields = self.summary.fields.clone();
        if let Some(made_at) = about.made_at
            && self.deleted_categories.is_none()
        {
            let look = move |view: &View<'_>| Ok(LaterWrites::deleted_categories(view, made_at)?);
            self.deleted_categories = Some(Arc::new(self.job.app.read_local(look).await?.value));
        }
        let deleted = self.deleted_categories.clone().unwrap_or_default();
        let look = move |view: &View<'_>| {
            Ok((merge::products(view, &survey, &about, products, &fields, &deleted, &mut claimed)?, claimed))
        };
        let (merged, claimed) = self.job.app.read_local(look).await?.value;
        let Merged { products, refused, mut notes, uncounted, categories, skipped, revisions } = merged;
        self.revisions = revisions;
        self.summary.refused += skipped;
        self.claimed = claimed;
        if !self.dry_run {
            for category in categories {
                // If the category is still missing after this, its products are rejected with that reason.
                let _ = self.recorder.write(category).await?;
            }
        }
        for (found, rejection) in refused {
            self.places.insert(found.content.slug.clone(), found.places);
            self.refuse(found.content.slug, &rejection);
        }
        // A whole file may lack quantities, so one warning stands for all.
        if let Some((row, column)) = uncounted.first().filter(|_| self.summary.uncounted == 0) {
            let detail = detail!(
                "new variants without a quantity, like this one, are out of stock: {advice}",
                advice = Detail::from(advice)
            );
            notes.warn(*row, if is_from_woocommerce { "Stock" } else { column }, detail);
        }
        self.summary.uncounted += uncounted.len();
        self.note(notes);
        self.note_images(&products);
        Ok(products)
    }

    /// Counts the products that the import would change, and notes those that the shop would reject.
    async fn preview(&mut self, products: Vec<Content>) -> Result<(), Problem> {
        let mut gave_up = std::mem::take(&mut self.gave_up);
        let version = self.job.app.health.active_version();
        let seen = self.job.app.read_local(move |view| {
            let mut counts = (0, 0, 0);
            let mut taken = Vec::new();
            let mut rejected = Vec::new();
            let mut shipping = Decoded::default();
            for content in &products {
                let found = catalog::product_by_slug(view, &content.slug)?;
                let before = found.as_ref().map(|(_, product)| product);
                if let Some(rejection) = rejection_of(view, &mut shipping, before, content, version)? {
                    rejected.push((content.slug.clone(), rejection));
                    continue;
                }
                let id = found.as_ref().map(|(id, _)| *id);
                let others =
                    taken_skus(view, content, |holder| Some(holder) == id || gave_up.contains(&holder))?;
                if !others.is_empty() {
                    taken.push((content.slug.clone(), others));
                    continue;
                }
                match found {
                    None => counts.0 += 1,
                    Some((_, product)) if product.has(content) => counts.2 += 1,
                    Some((id, product)) => {
                        counts.1 += 1;
                        let kept: BTreeSet<&Sku> = content.variants.iter().map(|kept| &kept.sku).collect();
                        if !product.variants.iter().all(|variant| kept.contains(&variant.sku)) {
                            gave_up.insert(id);
                        }
                    }
                }
            }
            Ok((counts, taken, rejected, gave_up))
        });
        let ((created, updated, unchanged), taken, rejected, gave_up) = seen.await?.value;
        for (slug, rejection) in rejected {
            self.refuse(slug, &rejection);
        }
        self.gave_up = gave_up;
        self.progress.created += created;
        self.progress.updated += updated;
        self.progress.unchanged += unchanged;
        self.progress.failed += taken.len() as u32;
        for (slug, others) in taken {
            let places = self.places.get(&slug).cloned().unwrap_or_default();
            let told =
                others.into_iter().map(|(variant, detail)| error(&slug, places.of_sku(variant), &detail));
            self.unreported.extend(told.take(MAX_JOB_ERRORS));
            self.refused.insert(slug);
        }
        Ok(())
    }

    /// Rejects products that name a missing image of this shop. A majority of the voters stores the images of the
    /// others.
    async fn with_their_images(&mut self, products: Vec<Content>) -> Result<Vec<Content>, Problem> {
        let named: BTreeSet<BlobHash> =
            products.iter().flat_map(|product| product.own_images().map(|(_, hash)| hash)).collect();
        if named.is_empty() {
            return Ok(products);
        }
        let named: Vec<BlobHash> = named.into_iter().collect();
        let mut tries = 1;
        // Within this time, a node that restarts is back.
        let missing = loop {
            match missing_images(&self.job.app, named.clone()).await {
                Err(_) if tries < ASK_FOR_IMAGES => tokio::time::sleep(ASK_AGAIN).await,
                answer => break answer?,
            }
            tries += 1;
        };
        let mut kept = Vec::with_capacity(products.len());
        for product in products {
            let lacks = product.own_images().find(|(_, hash)| missing.contains(hash)).map(|(at, _)| at);
            match lacks {
                Some(at) => {
                    let At { pointer, code, detail } = image_not_found(at);
                    self.refuse(product.slug, &Rejection::at(code, pointer, detail));
                }
                None => kept.push(product),
            }
        }
        Ok(kept)
    }

    /// Writes one chunk. A chunk that the shop rejects is split into halves.
    async fn products(&mut self, chunk: UpsertProducts) -> Result<(), Problem> {
        let mut left = vec![chunk];
        while let Some(chunk) = left.pop() {
            let revision = |content: &Content| self.revisions.get(&content.slug).copied().unwrap_or_default();
            let revisions = chunk.products.iter().map(revision).collect();
            let refused = match self.recorder.write_as_read(chunk.clone().into(), revisions).await? {
                Ok(shop::Outcome::Catalog(Outcome::Upserted { products })) => {
                    let of = |change| products.iter().filter(|upserted| upserted.change == change).count();
                    self.progress.created += of(Change::Created) as u32;
                    self.progress.updated += of(Change::Updated) as u32;
                    self.progress.unchanged += of(Change::Unchanged) as u32;
                    continue;
                }
                Ok(other) => return Err(shopnode_gateway::unexpected(&other)),
                Err(rejection) => rejection,
            };
            match (chunk.products.first().map(|product| product.slug.clone()), chunk.halves()) {
                // One rejected product must not keep the chunk's other products out.
                (_, Some((first, second))) => left.extend([second, first]),
                (Some(slug), None) => self.refuse(slug, &refused),
                (None, None) => {}
            }
        }
        Ok(())
    }

    async fn stock(&mut self, commands: Vec<(Place, SetStock)>) -> Result<(), Problem> {
        let (places, commands): (Vec<Place>, Vec<SetStock>) = commands.into_iter().unzip();
        let this = &*self;
        let results: Vec<_> = futures::stream::iter(commands)
            .map(|command| async move { (command.sku.clone(), this.recorder.write(command).await) })
            .buffered(MAX_STOCK_COMMANDS_IN_FLIGHT)
            .collect()
            .await;
        for (place, (sku, result)) in places.into_iter().zip(results) {
            if let Err(rejection) = result? {
                self.unreported.push(error(&sku, place, &rejection.detail));
                self.progress.failed += 1;
            }
        }
        Ok(())
    }

    fn refuse(&mut self, slug: Slug, rejection: &Rejection) {
        self.progress.failed += 1;
        let place = self.places.get(&slug).map_or((0, ""), |places| places.of(rejection));
        self.unreported.push(error(&slug, place, &rejection.detail));
        self.refused.insert(slug);
    }

    /// Reports the progress after a batch. The shop takes a report without new progress for a repeated one, so errors
    /// wait until some item is done.
    async fn report(&mut self) -> Result<(), Problem> {
        if self.progress.done == 0 {
            return Ok(());
        }
        self.recorder.errors(&self.unreported).await?;
        // The job keeps no more errors than this.
        self.unreported.truncate(MAX_JOB_ERRORS);
        self.job.report(self.progress, std::mem::take(&mut self.unreported)).await
    }
}

/// Returns why the shop would reject a product, whatever the other products are.
fn rejection_of(
    view: &View<'_>,
    shipping: &mut Decoded<ShippingTable>,
    before: Option<&catalog::Product>,
    content: &Content,
    version: u32,
) -> Result<Option<Rejection>, Fault> {
    match catalog::check_product(view, shipping, before, content, "", version) {
        Ok(()) => Ok(not_to_be_proposed(
            &Command::from(UpsertProducts { products: vec![content.clone()] }),
            version,
        )),
        Err(Halt::Rejected(rejection)) => Ok(Some(rejection)),
        Err(Halt::Fault(fault)) => Err(fault),
    }
}

fn unreadable(error: io::Error) -> Problem {
    tracing::error!(%error, "failed to read an import file");
    Problem::new(Code::StorageFault, "the file cannot be read")
}

/// Returns the variants whose SKU belongs to another product, with the shop's error text.
fn taken_skus(
    view: &View<'_>,
    content: &Content,
    may_have: impl Fn(ProductId) -> bool,
) -> Result<Vec<(usize, Detail)>, storage::Fault> {
    let mut taken = Vec::new();
    for (variant, VariantContent { sku, .. }) in content.variants.iter().enumerate() {
        if let Some(record) = catalog::sku(view, sku)?
            && !may_have(record.product)
        {
            taken.push((
                variant,
                detail!(
                    "SKU {sku} is a variant of product {product}",
                    sku,
                    product = record.product.to_string()
                ),
            ));
        }
    }
    Ok(taken)
}

fn error(what: &impl Display, (row, column): (u32, &str), cause: &Detail) -> JobError {
    let detail = detail!("{subject}: {cause}", subject = what.to_string(), cause);
    JobError { row, column: column.to_owned(), detail }
}
