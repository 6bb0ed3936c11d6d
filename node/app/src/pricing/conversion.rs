//! Finds what has no price in a currency, and adds the missing prices at an exchange rate.

use std::cmp::Reverse;
use std::sync::Arc;
use std::time::Instant;

use futures::stream::{self, StreamExt, TryStreamExt};
use shop::catalog::{self, Product, Status, UpdateProduct};
use shop::derived::Derived;
use shop::ids::ProductId;
use shop::pagination::{Found, MAX_LIMIT};
use shop::pricing::PutPromotionIf;
use shop::pricing::promotion::{Promotion, Promotions};
use shop::pricing::shipping::{Shipping, ShippingTable};
use shop::settings::{Settings, UpdateSettings, settings};
use shop::user::Scope;
use shop::{Command, Currency, Money, Timestamp};
use shopnode_api_types::Cursor;
use shopnode_api_types::pricing::{
    Conversion, ConversionInput, ConversionView, MissingPricesView, UnpricedProduct, UnpricedRule,
    has_currency, put_promotion, set_shipping, unpriced_methods,
};
use shopnode_gateway::{Call, Problem, ReadResult};
use shopnode_sql::Lane;
use shopnode_sql::lists::{Unpriced, unpriced};
use storage::{Fault, Read, ReadBytes, Span};

const MAX_COUNTED_PAGES: usize = 200;
const MAX_LISTED_PRODUCTS: usize = 10;
/// One write to the log serves many commands.
const MAX_IN_FLIGHT: usize = 16;

struct Rules {
    settings: Settings,
    shipping: ShippingTable,
    promotions: Arc<WithAmounts>,
}

/// The promotions with amounts or minimum subtotals. No other one depends on a currency.
struct WithAmounts(Vec<Promotion>);

impl Derived for WithAmounts {
    type Source = Promotions;

    fn derive(read: &dyn ReadBytes) -> Result<Self, Fault> {
        let mut all = Vec::new();
        for entry in read.scan::<Promotions>(Span::all()) {
            all.extend(Some(entry?.1).filter(|it| !it.amounts.is_empty() || !it.min_subtotals.is_empty()));
        }
        Ok(Self(all))
    }
}

impl WithAmounts {
    fn not_ended(&self, now: Timestamp) -> impl Iterator<Item = &Promotion> {
        self.0.iter().filter(move |it| it.until.is_none_or(|until| now < until))
    }
}

async fn rules(call: &Call) -> Result<ReadResult<Rules>, Problem> {
    call.require(Scope::CatalogWrite)?;
    let app = call.app.clone();
    let read = call.read(move |view| {
        Ok(Rules {
            settings: settings(view)?,
            shipping: view.get::<Shipping>(&())?.unwrap_or_default(),
            promotions: app.derived.get(view)?,
        })
    });
    read.await
}

/// Reads one page, so that the whole catalogue is never in memory.
async fn products(
    call: &Call,
    after: Option<ProductId>,
) -> Result<Found<(ProductId, Product), ProductId>, Problem> {
    let read = call
        .app
        .read_local(move |view| Ok(catalog::products(view, &catalog::Filter::default(), after, MAX_LIMIT)?));
    let mut found = read.await?.value;
    found.items.retain(|(_, product)| product.status != Status::Archived);
    Ok(found)
}

/// Returns what shoppers cannot use in a currency, by default the shop's.
///
/// # Errors
/// `forbidden`, and as [`Call::read`].
pub async fn find_missing_prices(
    call: &Call,
    currency: Option<Currency>,
) -> Result<ReadResult<MissingPricesView>, Problem> {
    let ReadResult { value: Rules { settings, shipping, promotions }, index } = rules(call).await?;
    let currency = currency.unwrap_or(settings.currency);
    let indexed = call.try_query(Lane::Quick, move |db| unpriced(db, currency, MAX_LISTED_PRODUCTS)).await?;
    let index = indexed.as_ref().map_or(index, |found| found.index.min(index));
    let (found, count_capped) = match indexed {
        Some(found) => (found.value, false),
        None => scan_unpriced(call, currency).await?,
    };
    let mut others = found.priced_in;
    let mut lacks = |amounts: &[Money]| {
        let is_missing = !has_currency(amounts, currency);
        for money in amounts.iter().filter(|_| is_missing) {
            *others.entry(money.currency).or_default() += 1;
        }
        is_missing
    };
    let mut shipping_methods = Vec::<UnpricedRule>::new();
    for method in unpriced_methods(&shipping, currency) {
        if lacks(&[method.price]) && shipping_methods.iter().all(|known| known.name != method.name) {
            shipping_methods.push(UnpricedRule { name: method.name.clone(), title: method.title.clone() });
        }
    }
    let payment_methods = (settings.offline_methods.into_iter())
        .filter(|method| method.max_total.is_some_and(|most| lacks(&[most])))
        .map(|method| UnpricedRule { name: method.id, title: Some(method.title) })
        .collect();
    let promotions = (promotions.not_ended(call.app.clock.now()))
        .filter(|it| [&it.amounts, &it.min_subtotals].into_iter().any(|all| !all.is_empty() && lacks(all)))
        .map(|it| UnpricedRule { name: it.name.clone(), title: it.title.clone() })
        .collect();
    let mut priced_in = Vec::from_iter(others.keys().copied());
    priced_in.sort_by_key(|currency| Reverse(others.get(currency).copied()));
    let value = MissingPricesView {
        currency,
        product_count: found.count,
        count_capped,
        products: found.first,
        shipping_methods,
        payment_methods,
        promotions,
        priced_in,
    };
    Ok(ReadResult { value, index })
}

/// As [`unpriced`], from the state, because a conversion can leave the read model far behind. Also returns whether it has
/// stopped before the last product.
async fn scan_unpriced(call: &Call, currency: Currency) -> Result<(Unpriced, bool), Problem> {
    let mut found = Unpriced::default();
    let mut after = None;
    for _ in 0..MAX_COUNTED_PAGES {
        let page = products(call, after).await?;
        for (id, product) in page.items {
            let mut is_unpriced = false;
            for variant in product.variants.iter().filter(|variant| !has_currency(&variant.prices, currency))
            {
                is_unpriced = true;
                for price in &variant.prices {
                    *found.priced_in.entry(price.currency).or_default() += 1;
                }
            }
            if is_unpriced {
                found.count += 1;
                found.first.push(UnpricedProduct { id, title: product.title });
            }
        }
        found.first.truncate(MAX_LISTED_PRODUCTS);
        after = page.next;
        if after.is_none() {
            break;
        }
    }
    Ok((found, after.is_some()))
}

/// Adds the missing prices, for up to half of the request's time. It is safe to repeat. What the shop refuses, such as a
/// product that was edited meanwhile, stays missing.
///
/// # Errors
/// `forbidden`, `invalid_value`, and the errors after which a change's outcome is unknown.
pub async fn convert_prices(call: &Call, input: &ConversionInput) -> Result<ConversionView, Problem> {
    let conversion = input.conversion()?;
    let started = Instant::now();
    let budget = call.deadline.saturating_duration_since(started) / 2;
    let mut after: Option<ProductId> = input.cursor.as_ref().map(Cursor::key).transpose()?;
    let commands = rule_commands(rules(call).await?.value, &conversion, call.app.clock.now())?;
    execute_all(call, commands).await?;
    let mut product_count = 0;
    loop {
        let found = products(call, after).await?;
        let commands = found.items.into_iter().filter_map(|(id, product)| {
            let content = conversion.product(product.content(), call.app.health.shop_time())?;
            Some(Command::from(UpdateProduct { id, if_revision: product.revision, content }))
        });
        let commands = Vec::from_iter(commands);
        product_count += execute_all(call, commands).await?;
        after = found.next;
        if after.is_none() || started.elapsed() >= budget {
            return Ok(ConversionView { product_count, next_cursor: after.as_ref().map(Cursor::at) });
        }
    }
}

fn rule_commands(rules: Rules, conversion: &Conversion, now: Timestamp) -> Result<Vec<Command>, Problem> {
    let mut commands = Vec::<Command>::new();
    if let Some(table) = conversion.shipping(rules.shipping) {
        commands.extend(set_shipping(table).ok().map(Command::from));
    }
    let mut settings = rules.settings.clone();
    for most in settings.offline_methods.iter_mut().filter_map(|method| method.max_total.as_mut()) {
        // A method has one maximum, so it can only move to the shop's own currency.
        *most =
            conversion.money(*most).filter(|new| new.currency == rules.settings.currency).unwrap_or(*most);
    }
    if settings != rules.settings {
        commands.push(UpdateSettings { if_revision: Some(settings.revision), settings }.into());
    }
    for promotion in rules.promotions.not_ended(now) {
        let revision = promotion.revision()?;
        let put = conversion.promotion(promotion.clone()).and_then(|promotion| put_promotion(promotion).ok());
        commands.extend(put.map(|put| Command::from(PutPromotionIf { revision, put })));
    }
    Ok(commands)
}

/// Returns how many were accepted, once this node has applied them.
async fn execute_all(call: &Call, commands: Vec<Command>) -> Result<u64, Problem> {
    let executed = stream::iter(commands).map(|command| execute(call.clone(), command));
    let indexes: Vec<Option<u64>> = executed.buffer_unordered(MAX_IN_FLIGHT).try_collect().await?;
    if let Some(last) = indexes.iter().flatten().max().copied() {
        call.read_after(last, |_| Ok(())).await?;
    }
    Ok(indexes.iter().flatten().count() as u64)
}

async fn execute(call: Call, command: Command) -> Result<Option<u64>, Problem> {
    match call.execute_further(command).await {
        Ok(done) => Ok(Some(done.index)),
        Err(problem) if problem.status().is_server_error() => Err(problem),
        Err(_) => Ok(None),
    }
}
