//! The filters, the order and the page of a list: as the query has them, and as the page offers them.

use http::Uri;
use serde::Serialize;
use shop::catalog::{FieldType, field};
use shop::{Currency, Money};
use shopnode_api_types::catalog::{FacetValue, FieldFacet, MAX_CHOICES, MAX_QUERY_WORDS, SearchQuery};
use shopnode_gateway::visit::page_parameters;
use shopnode_theme::format::encoded;

use super::Listing;
use crate::storefront::fields;
use crate::storefront::offer::Swatch;
use crate::storefront::pager::{PageLink, Pager};
use crate::storefront::summary::is_tax_adjusted;
use crate::storefront::visit::Visit;

pub const PAGE_SIZE: u16 = 24;
const MAX_PAGE: u32 = 10_000;
const MAX_QUERY_CHARS: usize = 200;
const SORTS: [&str; 4] = ["best_selling", "-created_at", "price", "-price"];
const PRICES: [&str; 2] = ["price_min", "price_max"];

/// The parameters that a list understands. Others are dropped, because links from other sites have their own.
pub struct Choices {
    /// The list's path without the language.
    path: String,
    pairs: Vec<(String, String)>,
    currency: Currency,
    page: u32,
}

impl Choices {
    pub fn read(visit: &Visit, path: &str, uri: &Uri) -> Choices {
        let mut choices =
            Choices { path: path.to_owned(), pairs: Vec::new(), currency: visit.frame.currency, page: 1 };
        for (name, value) in page_parameters(uri) {
            // HTML checkers expect this ending where checkboxes share a name.
            let name = name.trim_end_matches("[]").to_owned();
            let mut value: String = value.trim().chars().take(MAX_QUERY_CHARS).collect();
            let is_first = choices.get(&name).is_none();
            let is_known = match name.as_str() {
                "page" => {
                    choices.page = value.parse().unwrap_or(1).clamp(1, MAX_PAGE);
                    false
                }
                "q" => {
                    value = value.split_whitespace().take(MAX_QUERY_WORDS).collect::<Vec<_>>().join(" ");
                    is_first && path == "/search"
                }
                "sort" => is_first && sorts(visit).contains(&value.as_str()),
                "in_stock" => is_first && value == "true",
                "price_min" | "price_max" => is_first && filters_prices(visit),
                "tag" => true,
                "field" => choices.pairs.len() < MAX_CHOICES && is_filter(visit, &value),
                "category" | "vendor" | "option" => {
                    SearchQuery::parse(&[(name.clone(), value.clone())]).is_ok()
                }
                _ => false,
            };
            if is_known && !value.is_empty() && choices.pairs.len() < MAX_CHOICES {
                choices.pairs.push((name, value));
            }
        }
        choices
    }

    pub fn query(&self) -> SearchQuery {
        let others: Vec<_> = self
            .pairs
            .iter()
            .filter(|(name, _)| name != "tag" && !PRICES.contains(&name.as_str()))
            .cloned()
            .collect();
        let (min_price, max_price) = match PRICES.map(|name| self.price(name)) {
            [Some(min), Some(max)] => (Some(min.min(max)), Some(min.max(max))),
            [min, max] => (min, max),
        };
        let page = Some(self.page).filter(|page| *page > 1);
        let tags = self.tags().cloned().collect();
        SearchQuery { min_price, max_price, page, tags, ..SearchQuery::parse(&others).unwrap_or_default() }
    }

    /// Returns whether the list has its own products in its own order.
    pub fn is_plain(&self) -> bool {
        self.pairs.is_empty()
    }

    /// Returns the path and query of this page, without the language.
    pub fn target(&self) -> String {
        self.with(self.page, |_, _| true)
    }

    fn with(&self, page: u32, keep: impl Fn(&str, &str) -> bool) -> String {
        let pairs = self.pairs.iter().filter(|(name, value)| keep(name, value));
        let pairs = pairs.map(|(name, value)| format!("{name}={}", encoded(value)));
        let query = pairs.chain((page > 1).then(|| format!("page={page}"))).collect::<Vec<_>>().join("&");
        if query.is_empty() { self.path.clone() } else { format!("{}?{query}", self.path) }
    }

    fn get(&self, wanted: &str) -> Option<&str> {
        self.pairs.iter().find(|(name, _)| name == wanted).map(|(_, value)| value.as_str())
    }

    fn tags(&self) -> impl Iterator<Item = &String> {
        self.pairs.iter().filter(|(name, _)| name == "tag").map(|(_, value)| value)
    }

    fn price(&self, name: &str) -> Option<i64> {
        minor_units(self.get(name)?, self.currency)
    }
}

fn sorts(visit: &Visit) -> &'static [&'static str] {
    if visit.hides_prices() { &SORTS[..2] } else { &SORTS }
}

/// The search knows no tax, so its amounts would differ from those that a net buyer sees.
fn filters_prices(visit: &Visit) -> bool {
    !visit.hides_prices() && !is_tax_adjusted(visit)
}

/// A link can outlive the filter that it names.
fn is_filter(visit: &Visit, choice: &str) -> bool {
    let key = choice
        .split_once(':')
        .filter(|(_, value)| !value.trim().is_empty())
        .and_then(|(key, _)| key.parse().ok());
    let found = key.and_then(|key| visit.app.read_now(|view| Ok(field(view, &key)?)).ok()?.value);
    found.is_some_and(|field| field.is_public_filter())
}

/// Reads `20`, `19.9` or `19,90`. `1.000` is not read, because it means different amounts in different languages.
fn minor_units(text: &str, currency: Currency) -> Option<i64> {
    let (whole, fraction) = text.split_once(['.', ',']).unwrap_or((text, ""));
    let decimals = currency.exponent() as usize;
    let digits = format!("{whole}{fraction:0<decimals$}");
    digits
        .parse()
        .ok()
        .filter(|_| fraction.len() <= decimals && digits.bytes().all(|byte| byte.is_ascii_digit()))
}

#[derive(Serialize)]
pub struct Filters {
    /// The list's path, for the form.
    action: String,
    /// The list without filters.
    reset: String,
    sort: String,
    sorts: &'static [&'static str],
    groups: Vec<Group>,
    /// The lowest and the highest price. Empty if the products have no prices.
    prices: Vec<PriceField>,
    /// The chosen filters, each with the list that lacks it.
    chips: Vec<Chip>,
    pages: Vec<PageLink>,
    previous: Option<String>,
    next: Option<String>,
}

#[derive(Serialize)]
struct Group {
    name: &'static str,
    title: String,
    is_chosen: bool,
    values: Vec<Value>,
}

#[derive(Serialize)]
struct Value {
    value: String,
    label: String,
    count: u64,
    is_chosen: bool,
    swatch: Option<Swatch>,
}

#[derive(Serialize)]
struct PriceField {
    name: &'static str,
    value: String,
    /// The lowest or highest price of the list, in whole units.
    limit: i64,
    is_wrong: bool,
}

#[derive(Serialize)]
struct Chip {
    label: String,
    url: String,
}

impl Filters {
    pub fn of(visit: &Visit, choices: &Choices, listing: &Listing) -> Filters {
        let link = |page, keep: &dyn Fn(&str, &str) -> bool| visit.frame.link(&choices.with(page, keep));
        let groups = groups(visit, choices, listing);
        let chip = |(name, value): &(String, String)| {
            let label = match name.as_str() {
                "q" | "sort" => return None,
                "price_min" | "price_max" => {
                    let price = visit.frame.texts.money(Money::new(choices.price(name)?, choices.currency));
                    visit.text("list", &format!("{name}_chosen")).replace("{price}", &price)
                }
                // `Yes` or `18 V` says little by itself.
                "field" => groups
                    .iter()
                    .filter(|group| group.name == name)
                    .find_map(|group| {
                        let known = group
                            .values
                            .iter()
                            .find(|known| known.value.to_lowercase() == value.to_lowercase())?;
                        Some(format!("{}: {}", group.title, known.label))
                    })
                    .unwrap_or_else(|| value.clone()),
                _ => {
                    let mut values =
                        groups.iter().filter(|group| group.name == name).flat_map(|group| &group.values);
                    values.find(|known| known.value == *value).map_or(value, |known| &known.label).clone()
                }
            };
            Some(Chip { label, url: link(1, &|other, other_value| (other, other_value) != (name, value)) })
        };
        let unit = 10_i64.pow(choices.currency.exponent());
        let limits =
            listing.facets.price.iter().flat_map(|price| [price.min / unit, (price.max + unit - 1) / unit]);
        let price = |(name, limit)| {
            let typed = choices.get(name);
            let is_wrong = typed.is_some() && choices.price(name).is_none();
            PriceField { name, value: typed.unwrap_or_default().to_owned(), limit, is_wrong }
        };
        let last = listing.count.div_ceil(PAGE_SIZE.into()).min(MAX_PAGE.into()) as u32;
        let pager = Pager::of(choices.page, last, |number| link(number, &|_, _| true));
        Filters {
            action: visit.frame.link(&choices.path),
            reset: link(1, &|name, _| name == "q"),
            sort: choices.get("sort").unwrap_or_default().to_owned(),
            sorts: sorts(visit),
            prices: PRICES.into_iter().zip(limits).filter(|_| filters_prices(visit)).map(price).collect(),
            chips: choices.pairs.iter().filter_map(chip).collect(),
            pages: pager.pages,
            previous: pager.previous,
            next: pager.next,
            groups,
        }
    }
}

/// Returns the facets that can narrow the list.
fn groups(visit: &Visit, choices: &Choices, listing: &Listing) -> Vec<Group> {
    let facets = &listing.facets;
    let label =
        |text: &str| listing.labels.get(text).cloned().unwrap_or_else(|| (visit.frame.translate(text), None));
    let group = |name: &'static str, title: String, values: &[FacetValue]| {
        let value = |facet: &FacetValue| {
            let (label, swatch) =
                if name == "option" { label(&facet.label) } else { (facet.label.clone(), None) };
            Value { value: facet.value.clone(), label, count: facet.count, is_chosen: facet.selected, swatch }
        };
        let is_chosen = values.iter().any(|facet| facet.selected);
        let narrows = values.len() > 1 || name == "in_stock" && facets.sold_out > 0;
        let mut values: Vec<_> = values.iter().collect();
        values.sort_by_key(|facet| size(&facet.label).filter(|_| name == "option"));
        (is_chosen || narrows).then(|| Group {
            name,
            title,
            is_chosen,
            values: values.into_iter().map(value).collect(),
        })
    };
    let in_stock = FacetValue {
        value: "true".to_owned(),
        label: visit.text("product", "in_stock"),
        count: facets.in_stock,
        selected: choices.get("in_stock").is_some(),
    };
    // A collection's page links to its subcollections instead.
    let categories = if choices.path == "/search" || choices.get("category").is_some() {
        &facets.category[..]
    } else {
        &[]
    };
    // Only a link chooses tags. The form has them so that they stay when another filter changes.
    let tags = Vec::from_iter(choices.tags().map(|tag| FacetValue {
        value: tag.clone(),
        label: tag.clone(),
        count: listing.count,
        selected: true,
    }));
    let own = [("tag", &tags[..]), ("in_stock", &[in_stock][..]), ("category", categories)]
        .map(|(name, values)| group(name, visit.text("list", name), values));
    let options = facets.options.iter().map(|option| group("option", label(&option.name).0, &option.values));
    own.into_iter()
        .chain(options)
        .chain(facets.fields.iter().map(|facet| field_group(visit, facet, listing.count)))
        .chain([group("vendor", visit.text("list", "vendor"), &facets.vendor)])
        .flatten()
        .collect()
}

/// One value narrows a list too, unless all of its `count` products have it.
fn field_group(visit: &Visit, FieldFacet { field, values }: &FieldFacet, count: u64) -> Option<Group> {
    let is_chosen = values.iter().any(|facet| facet.selected);
    let mut values = Vec::from_iter(values.iter().map(|facet| Value {
        value: facet.value.clone(),
        label: fields::item_text(visit, field, &facet.label),
        count: facet.count,
        is_chosen: facet.selected,
        swatch: None,
    }));
    if matches!(field.kind, FieldType::Text | FieldType::List) {
        values.sort_by_key(|value| size(&value.label));
    }
    let narrows = values.iter().any(|value| value.count < count);
    (is_chosen || narrows).then(|| Group {
        name: "field",
        title: fields::label(visit, field),
        is_chosen,
        values,
    })
}

/// Returns the place of a value among sizes: clothes sizes in their order, then numbers by their unit.
fn size(value: &str) -> Option<(String, u64)> {
    const SIZES: [&str; 12] =
        ["xxs", "xs", "s", "m", "l", "xl", "xxl", "2xl", "3xl", "small", "medium", "large"];
    let value = value.to_lowercase();
    if let Some(position) = SIZES.iter().position(|size| *size == value) {
        return Some((String::new(), position as u64));
    }
    let unit = value.trim_start_matches(|c: char| c.is_ascii_digit() || c == '.' || c == ',');
    let whole = value.split(|c: char| !c.is_ascii_digit()).next()?.parse().ok()?;
    Some((format!(" {}", unit.trim()), whole))
}

#[cfg(test)]
mod tests {
    use shop::Currency;

    use super::{minor_units, size};

    #[test]
    fn sizes_are_sorted_by_size() {
        let mut values = ["240 g", "XL", "80 g", "S", "Red", "42", "m", "9", "Blue"];
        values.sort_by_key(|value| size(value));
        assert_eq!(values, ["Red", "Blue", "S", "m", "XL", "9", "42", "80 g", "240 g"]);
    }

    #[test]
    fn a_price_is_read_as_it_was_typed_or_not_at_all() {
        let read = |text| minor_units(text, Currency::EUR);
        assert_eq!(["20", "19.9", "19,90", ",5"].map(read), [2_000, 1_990, 1_990, 50].map(Some));
        assert_eq!(["1.000", "1,000.50", "-5", "+5", "ten"].map(read), [None; 5]);
    }
}
