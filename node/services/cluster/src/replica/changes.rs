//! Remembers at which index of the log each part of the catalogue last changed. So a response built earlier is
//! compared with the state without reading the state.
//!
//! The state machine writes here while it applies an entry: before the change is visible, and before anybody is told of
//! it. A response built from the earlier state is then stale.

use std::hash::{DefaultHasher, Hasher};
use std::sync::atomic::{AtomicU64, Ordering};

use shop::catalog::{ProductsByCategory, ProductsByStatus, Sku, Slug, Status, Variant};
use shop::event::Batch;
use shop::{Command, Event, broker, catalog, cluster, inventory, invoice, pricing, storefront};
use storage::{Fault, Txn};

/// The number of indexes: 512 KiB. Tags share them. That can cost a cache miss, and never shows an old price.
const CELLS: usize = 1 << 16;

/// The tag of responses that change with any product.
pub const PRODUCTS: &str = "products";
/// The tag of which products are published.
const PUBLISHED: &str = "published";
/// The tag of everything that shows articles.
pub const ARTICLES: &str = "articles";
/// The tag of every list of categories.
pub const CATEGORIES: &str = "categories";
/// The tag of the shop's settings, tax and shipping, and of the storefront's settings, pages and theme.
pub const STOREFRONT: &str = "storefront";
/// The tag of the shop's settings alone. They decide what is public, so the node adds it to all other tags.
pub const SETTINGS: &str = "settings";
/// The tag of responses that change whenever any SKU sells out or is back in stock.
pub const STOCK: &str = "stock";
/// The tag of responses that change with any movement of stock.
const LEVELS: &str = "levels";
/// The tag of what shows a release or a pre-order, which depends on the waiting room and on when days begin.
pub const RELEASES: &str = "releases";
/// The tag of the stored connection to Stripe.
pub const STRIPE: &str = "stripe";
/// The tag of the connected services.
pub const CONNECTIONS: &str = "connections";

/// Returns the tag of whether one SKU is in stock. A SKU itself may contain spaces.
pub fn stock_tag(sku: &Sku) -> String {
    format!("stock-{:x}", hash(sku.as_str()))
}

fn level_tag(sku: &Sku) -> String {
    format!("level-{:x}", hash(sku.as_str()))
}

/// Returns the tag of which published products name a category, or of which products are published at all.
pub fn published_tag(category: Option<&Slug>) -> String {
    category.map_or_else(|| PUBLISHED.to_owned(), |slug| format!("{PUBLISHED}-{:x}", hash(slug.as_str())))
}

fn hash(text: &str) -> u32 {
    let mut hasher = DefaultHasher::new();
    hasher.write(text.as_bytes());
    hasher.finish() as u32
}

/// Returns the tags of whether these variants are in stock, or one for all stock if there are more than `most`. A variant with a
/// minimum quantity sells out before its last unit, so it follows every movement.
pub fn stock_tags(variants: &[Variant], most: usize) -> impl Iterator<Item = String> {
    fn has_minimum(variant: &Variant) -> bool {
        variant.details.quantity_rules.iter().any(|rule| rule.min_quantity.or(rule.step) > Some(1))
    }
    let is_short = variants.len() <= most;
    let own = variants.iter().filter(move |_| is_short).map(|variant| match has_minimum(variant) {
        true => level_tag(&variant.sku),
        false => stock_tag(&variant.sku),
    });
    let shared = if variants.iter().any(has_minimum) { LEVELS } else { STOCK };
    own.chain((!is_short).then(|| shared.to_owned()))
}

/// The two cells that have a tag's index. The lower one counts, as in a count-min sketch. A list has dozens of tags, and every
/// order changes some others, so with one cell each, lists would often end by chance.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Slot([u16; 2]);

impl Slot {
    pub fn of(tag: &str) -> Slot {
        let hash = hash(tag);
        Slot([hash as u16, (hash >> u16::BITS) as u16])
    }
}

/// The index of the last change of each tag.
#[derive(Debug)]
pub struct Changes {
    last: Box<[AtomicU64]>,
    /// Counts the states that replaced an earlier one.
    states: AtomicU64,
    /// The index of the last command that erased personal data.
    erasure: AtomicU64,
    /// The index of the last command that may have brought work for a worker.
    work: AtomicU64,
}

impl Default for Changes {
    fn default() -> Changes {
        Changes {
            last: (0..CELLS).map(|_| AtomicU64::new(0)).collect(),
            states: AtomicU64::new(0),
            erasure: AtomicU64::new(0),
            work: AtomicU64::new(0),
        }
    }
}

impl Changes {
    /// Records the events of the entry at `index`, before its changes are visible.
    pub fn record(&self, index: u64, batches: &[Batch]) {
        for event in batches.iter().flat_map(|batch| &batch.events) {
            self.work.store(index, Ordering::Release);
            let (thing, list) = match event {
                Event::Catalog(event) => tags(event),
                Event::Inventory(inventory::Event::Out(alert) | inventory::Event::Back(alert)) => {
                    (stock_tag(&alert.sku), STOCK)
                }
                Event::Inventory(inventory::Event::Moved(movement)) => (level_tag(&movement.sku), LEVELS),
                Event::Storefront(
                    storefront::Event::ArticleSaved { .. } | storefront::Event::ArticleDeleted { .. },
                ) => {
                    self.changed(ARTICLES, index);
                    continue;
                }
                Event::Broker(broker::Event::SettingsUpdated { .. }) => (SETTINGS.to_owned(), STOREFRONT),
                Event::Storefront(_) => {
                    self.changed(STOREFRONT, index);
                    continue;
                }
                _ => continue,
            };
            self.changed(&thing, index);
            self.changed(list, index);
        }
    }

    /// Records where the entry at `index` has published or withdrawn products, before that is visible. Its events lack the former
    /// status and categories, but the indexes of products change only with them.
    ///
    /// # Errors
    /// When a key is damaged.
    pub fn record_published(&self, index: u64, batches: &[Batch], tx: &Txn<'_>) -> Result<(), Fault> {
        if !batches.iter().flat_map(|batch| &batch.events).any(|event| matches!(event, Event::Catalog(_))) {
            return Ok(());
        }
        // The keys of earlier entries of the transaction count again. All become visible together.
        if tx.written_keys::<ProductsByStatus>()?.iter().any(|(status, _)| *status == Status::Published) {
            self.changed(PUBLISHED, index);
        }
        for (category, status, _) in tx.written_keys::<ProductsByCategory>()? {
            if status == Status::Published {
                self.changed(&published_tag(Some(&category)), index);
            }
        }
        Ok(())
    }

    /// Records a command that erases personal data, or changes cached responses without an event, before its changes
    /// are visible.
    pub fn record_command(&self, index: u64, command: &Command) {
        if !matches!(command, Command::Cart(_) | Command::Broker(broker::Command::EnterDraw(_))) {
            self.work.store(index, Ordering::Release);
        }
        if command.properties().erases {
            self.erasure.store(index, Ordering::Release);
        }
        // With a mail server, pages link to customers' accounts. A product's page has the sizes of its files. With live
        // rates, the checkout lists all countries.
        if let Command::Pricing(pricing::Command::SetTax(_) | pricing::Command::SetShipping(_))
        | Command::Catalog(catalog::Command::CompleteUpload(_))
        | Command::Broker(
            broker::Command::SetMailServer(_)
            | broker::Command::SetConnection(_)
            | broker::Command::RemoveConnection(_),
        ) = command
        {
            self.changed(STOREFRONT, index);
        }
        if let Command::Broker(broker::Command::SetWaitingRoom(_))
        | Command::Invoice(invoice::Command::SetUtcOffsets(_)) = command
        {
            self.changed(RELEASES, index);
        }
        // What was built at the wrong time shows that time's prices.
        if let Command::Cluster(cluster::Command::RewindTime(_)) = command {
            self.replaced();
            self.changed(STOREFRONT, index);
        }
        if let Command::Broker(broker::Command::SetStripe(_)) = command {
            self.changed(STRIPE, index);
        }
        if let Command::Broker(
            broker::Command::SetConnection(_)
            | broker::Command::RemoveConnection(_)
            | broker::Command::ReportConnection(_),
        ) = command
        {
            self.changed(CONNECTIONS, index);
        }
    }

    /// Records that another state has replaced this one. Nothing that was made before is good any more.
    pub fn replaced(&self) {
        self.states.fetch_add(1, Ordering::Release);
    }

    /// Returns how often another state has replaced this one.
    pub fn states(&self) -> u64 {
        self.states.load(Ordering::Acquire)
    }

    /// Returns the index of the last erasure since the node started; 0 if there was none.
    pub fn last_erasure(&self) -> u64 {
        self.erasure.load(Ordering::Acquire)
    }

    /// Returns the index of the last command that has changed more than a cart.
    pub fn last_work(&self) -> u64 {
        self.work.load(Ordering::Acquire)
    }

    /// Returns the index of the last change of a tag. It is a later one if other tags have changed both its cells.
    pub fn last(&self, slot: Slot) -> u64 {
        let [one, other] = slot.0.map(|cell| self.last[usize::from(cell)].load(Ordering::Acquire));
        one.min(other)
    }

    fn changed(&self, tag: &str, index: u64) {
        for cell in Slot::of(tag).0 {
            self.last[usize::from(cell)].store(index, Ordering::Release);
        }
    }
}

/// Returns the tag of what an event changes, and that of the lists that show it.
fn tags(event: &catalog::Event) -> (String, &'static str) {
    use catalog::Event as Catalog;
    match event {
        Catalog::ProductCreated { product, .. }
        | Catalog::ProductUpdated { product, .. }
        | Catalog::ProductDeleted { product }
        | Catalog::PriceChanged { product, .. } => (product.to_string(), PRODUCTS),
        Catalog::CategoryCreated { category }
        | Catalog::CategoryUpdated { category, .. }
        | Catalog::CategoryDeleted { category } => (category.to_string(), CATEGORIES),
        Catalog::FieldUpdated { .. } | Catalog::FieldDeleted { .. } => (STOREFRONT.to_owned(), PRODUCTS),
    }
}

#[cfg(test)]
mod tests {
    use shop::catalog::{Event as Catalog, Status};
    use shop::event::{Batch, Counters};
    use shop::ids::{ProductId, RequestId};
    use shop::{Actor, Event, Timestamp};

    use super::{CATEGORIES, Changes, PRODUCTS, Slot};

    #[test]
    fn tags_rarely_end_each_other() {
        let changes = Changes::default();
        for number in 0..1_000 {
            changes.changed(&format!("changed-{number}"), 1);
        }
        let ended = (0..2_000).filter(|number| changes.last(Slot::of(&format!("kept-{number}"))) > 0).count();
        assert!(ended < 10, "{ended}");
    }

    #[test]
    fn an_event_changes_its_thing_and_the_lists_that_show_it() {
        let changes = Changes::default();
        let product = ProductId([7; 16]);
        let last = |tag: &str| changes.last(Slot::of(tag));
        let batch = |event| Batch {
            index: 5,
            at: Timestamp::from_millis(1),
            request: RequestId([1; 16]),
            actor: Actor::System,
            trace: None,
            events: vec![Event::Catalog(event)],
            counters: Counters::default(),
            answer: None,
            tracestate: None,
        };
        changes.record(5, &[batch(Catalog::ProductUpdated { product, revision: 2, status: Status::Draft })]);
        assert_eq!((last(&product.to_string()), last(PRODUCTS), last(CATEGORIES)), (5, 5, 0));
        changes.record(6, &[batch(Catalog::CategoryCreated { category: "tea".parse().unwrap() })]);
        assert_eq!((last(&product.to_string()), last(PRODUCTS), last(CATEGORIES)), (5, 5, 6));
        changes.record_command(7, &shop::cart::ResumeCart { cart: shop::ids::CartId([1; 16]) }.into());
        assert_eq!(changes.last_work(), 6);
        assert_eq!(changes.states(), 0);
        changes.replaced();
        assert_eq!(changes.states(), 1);
    }
}
