use std::collections::BTreeMap;

use shop::catalog::{self, CategoryDetails, CategorySort, Condition, Slug, UpdateCategory};
use shop::ids::ProductId;
use shop::input::{line, refused};
use shop::money::Money;
use shop::{Command, Detail, detail};
use shopnode_api_types::catalog::{CategoryInput, HasImages};
use storage::{Fault, View};

use super::table::{
    BODY, COMMAND, Column, HANDLE, Item, PUBLISHED, Row, SEO_DESCRIPTION, SEO_TITLE, TITLE, columns,
};
use super::{ContentFile, Plan, Shop};
use crate::import::{Notes, Numbers, own, truth};
use crate::stamp::Verdict;

columns! {
    HANDLE,
    TITLE,
    COMMAND,
    BODY,
    PUBLISHED,
    SEO_TITLE,
    SEO_DESCRIPTION,
    IMAGE = "Image Src",
    SORT = "Sort Order",
    MATCH = "Must Match",
    FIELD = "Rule: Product Column",
    RELATION = "Rule: Relation",
    VALUE = "Rule: Condition",
    PRODUCT = "Product: Handle",
    POSITION = "Product: Position",
    PARENT = "Shopnode Parent",
    RANK = "Shopnode Position",
    TRANSLATIONS = "Shopnode Translations",
    pub(super) STAMP = "Shopnode Export Stamp",
}
/// The columns that hold for a whole collection.
const SHARED: &[Column] =
    &[TITLE, BODY, PUBLISHED, SEO_TITLE, SEO_DESCRIPTION, IMAGE, SORT, MATCH, PARENT, RANK, TRANSLATIONS];
/// Ends the search for ancestors in a file whose parents form a loop.
const MAX_DEPTH: usize = 32;
const FIELDS: [(&str, Column); 8] = [
    ("/details/translations", TRANSLATIONS),
    ("/title", TITLE),
    ("/details/description", BODY),
    ("/details/image", IMAGE),
    ("/details/conditions", VALUE),
    ("/details/products", PRODUCT),
    ("/details/seo_title", SEO_TITLE),
    ("/details/seo_description", SEO_DESCRIPTION),
];

/// A collection can only be created after its parent.
pub(super) fn sort_parents_first(file: &mut ContentFile) {
    let mut items = std::mem::take(&mut file.items);
    let slug = |item: &Item, column: Column| item.rows().find_map(|row| file.slug(row, column));
    let parents =
        BTreeMap::from_iter(items.iter().filter_map(|item| slug(item, HANDLE).zip(slug(item, PARENT))));
    items.sort_by_cached_key(|item| {
        std::iter::successors(slug(item, PARENT), |parent| parents.get(parent).cloned())
            .take(MAX_DEPTH)
            .count()
    });
    file.items = items;
}

pub(super) fn plan(
    file: &ContentFile,
    view: &View<'_>,
    shop: &Shop,
    item: &Item,
    plan: &mut Plan,
) -> Result<(), Fault> {
    let errors = plan.notes.error_count;
    let row = &file.shared(item, SHARED, &mut plan.notes);
    let Some(slug) = file.slug(row, HANDLE) else {
        plan.notes.fail(row.line, file.name(HANDLE), "each row needs a handle");
        return Ok(());
    };
    match (file.text(row, PUBLISHED), truth(file.text(row, PUBLISHED))) {
        ("", _) | (_, Some(true)) => {}
        (_, Some(false)) => {
            plan.notes.warn(
                row.line,
                file.name(PUBLISHED),
                detail!("{slug} is skipped, because a collection cannot be hidden", slug),
            );
            return Ok(());
        }
        (_, None) => plan.notes.fail(row.line, file.name(PUBLISHED), detail!("expected TRUE or FALSE")),
    }
    let known = catalog::category(view, &slug)?;
    if !file.check_command(row, known.is_some(), &mut plan.notes) {
        return Ok(());
    }
    let if_revision = known.as_ref().map(|known| known.revision);
    let known = known.map(|known| (known.title, *known.details));
    let (mut title, mut details) = known.clone().unwrap_or_default();
    if !file.text(row, TITLE).is_empty() && file.differs(row, TITLE, &title) {
        title = line(file.text(row, TITLE));
    }
    // An export fills these cells in a collection's first row. Without that row, an empty cell does not mean "remove this".
    let filled: &[Column] = if file.is_own() { &[TITLE, SORT] } else { &[TITLE] };
    let blank = filled.iter().find(|column| file.has(column) && file.text(row, column).is_empty());
    if let Some(column) = blank.filter(|_| known.is_some()) {
        let detail = detail!(
            "this cell is empty, as if the collection's first row was deleted, so the collection keeps the values of its empty cells"
        );
        plan.notes.warn(row.line, file.name(column), detail);
    }
    read_details(file, row, blank.is_none(), &mut details, &mut plan.notes);
    let rules: Vec<_> = item
        .rows()
        .filter(|row| [FIELD, RELATION, VALUE].iter().any(|column| !file.text(row, column).is_empty()))
        .collect();
    // Matrixify's export of a collection with rules also lists the products that match them now.
    if file.has(PRODUCT) && (rules.is_empty() || file.is_own()) {
        details.products = products(file, view, item, &mut plan.notes)?;
    }
    if file.has(FIELD) {
        details.conditions.clear();
    }
    for rule in rules {
        match condition(file, shop, rule) {
            Ok(condition) if details.conditions.contains(&condition) => {}
            Ok(condition) => details.conditions.push(condition),
            Err(detail) => plan.notes.fail(rule.line, file.name(VALUE), detail),
        }
        // The check below reports the excess.
        details.conditions.truncate(100);
    }
    // The order of rules means nothing, so sorting the rows changes nothing.
    if let Some((_, known)) = &known {
        details
            .conditions
            .sort_by_key(|rule| known.conditions.iter().position(|it| it == rule).unwrap_or(usize::MAX));
    }
    match (CategoryInput { title, slug: Some(slug.to_string()), details }).command() {
        Ok(_) if plan.notes.error_count > errors => {}
        Ok(create) => {
            let said = (create.title.clone(), (*create.details).clone());
            let stamp = item.rows().map(|row| file.text(row, STAMP)).find(|stamp| !stamp.is_empty());
            let verdict = Verdict::of(view, slug.as_str(), stamp.unwrap_or_default(), known.as_ref(), &said)?;
            if !plan.admits(verdict, row.line, file.name(STAMP)) {
                return Ok(());
            }
            plan.has_foreign_images |= !create.details.foreign_images().is_empty();
            if let Some((_, old)) = &known
                && (create.details.products.len() < old.products.len()
                    || create.details.conditions.len() < old.conditions.len())
            {
                plan.reduced.push(slug.clone());
            }
            let command: Command = match if_revision {
                None => create.into(),
                Some(_) => {
                    UpdateCategory { slug, if_revision, title: create.title, details: Some(create.details) }
                        .into()
                }
            };
            plan.add(row.line, known, said, command);
        }
        Err(rejection) => file.refuse(row, rejection, &FIELDS, &mut plan.notes),
    }
    Ok(())
}

/// Returns the words of a cell in lower case. Files have `Best Selling`, `best-selling` and `BEST_SELLING`.
fn words(file: &ContentFile, row: &Row, column: Column) -> String {
    file.text(row, column).to_lowercase().replace(['-', '_'], " ")
}

/// With `clears`, an empty cell removes its value.
fn read_details(
    file: &ContentFile,
    row: &Row,
    clears: bool,
    details: &mut CategoryDetails,
    notes: &mut Notes,
) {
    for &column in SHARED {
        let text = file.text(row, column);
        if !file.has(column) || (text.is_empty() && !clears) {
            continue;
        }
        let mut fail = |detail: Detail| notes.fail(row.line, file.name(column), detail);
        match column {
            BODY if file.differs(row, BODY, &details.description) => {
                text.clone_into(&mut details.description)
            }
            IMAGE => file.set(&mut details.image, row, column),
            SEO_TITLE => file.set(&mut details.seo_title, row, column),
            SEO_DESCRIPTION => file.set(&mut details.seo_description, row, column),
            PARENT => details.parent = file.slug(row, column),
            RANK if text.is_empty() => details.position = 0,
            RANK => match crate::import::units(text, None).ok().and_then(|number| number.try_into().ok()) {
                Some(position) => details.position = position,
                None => fail(refused(text, "expected a whole number")),
            },
            TRANSLATIONS if text.is_empty() => details.translations.clear(),
            TRANSLATIONS => details.translations = own::json(text).map_err(fail).unwrap_or_default(),
            _ => {}
        }
    }
    match words(file, row, SORT).as_str() {
        "" => {}
        "manual" => details.sort = CategorySort::Manual,
        "best selling" => details.sort = CategorySort::BestSelling,
        "created desc" | "created descending" => details.sort = CategorySort::Newest,
        "price" | "price asc" | "price ascending" => details.sort = CategorySort::PriceAscending,
        "price desc" | "price descending" => details.sort = CategorySort::PriceDescending,
        _ => {
            let detail = "this order is ignored: use Manual, Best Selling, Created Descending, Price or Price Descending";
            notes.warn(row.line, file.name(SORT), refused(file.text(row, SORT), detail));
        }
    }
    match words(file, row, MATCH).as_str() {
        "" => {}
        "all" | "all conditions" => details.match_any = false,
        "any" | "any condition" => details.match_any = true,
        _ => notes.fail(row.line, file.name(MATCH), "expected `all conditions` or `any condition`"),
    }
}

fn products(
    file: &ContentFile,
    view: &View<'_>,
    item: &Item,
    notes: &mut Notes,
) -> Result<Vec<ProductId>, Fault> {
    let mut products = Vec::new();
    for row in file.sorted(item, POSITION) {
        let Some(slug) = file.slug(row, PRODUCT) else { continue };
        match catalog::product_id(view, &slug)? {
            Some(id) => products.push(id),
            None => notes.warn(
                row.line,
                file.name(PRODUCT),
                detail!("there is no product {slug}: import it, then this file again", slug),
            ),
        }
    }
    Ok(products)
}

/// A rule that the shop cannot express is an error, because the collection would have other products without it.
fn condition(file: &ContentFile, shop: &Shop, row: &Row) -> Result<Condition, Detail> {
    let field = words(file, row, FIELD);
    let relation = words(file, row, RELATION);
    let value = file.text(row, VALUE);
    let price = || own::cost(value, Numbers { currency: shop.currency, decimal: file.decimal });
    let condition = match (field.trim_start_matches("variant "), relation.as_str()) {
        ("tag", "equals") => Some(Condition::Tag(value.to_owned())),
        ("tag", "not equals") => Some(Condition::NotTag(value.to_owned())),
        ("vendor", "equals") => Some(Condition::Vendor(value.to_owned())),
        ("title", "contains") if field == "title" => Some(Condition::TitleContains(value.to_owned())),
        ("type", "equals") => value.parse().ok().or_else(|| Slug::derive(value)).map(Condition::Category),
        ("price", "less than") => Some(Condition::PriceBelow(price()?)),
        ("price", "at least") => Some(Condition::PriceFrom(price()?)),
        ("price", "greater than") => {
            Some(Condition::PriceFrom(price().map(|it| Money::new(it.amount + 1, it.currency))?))
        }
        ("compare at price", "is not empty") => Some(Condition::OnSale(true)),
        ("compare at price", "is empty") => Some(Condition::OnSale(false)),
        ("compare at price", "greater than") if price().is_ok_and(|price| price.amount == 0) => {
            Some(Condition::OnSale(true))
        }
        ("inventory", "greater than") if value == "0" => Some(Condition::InStock(true)),
        ("inventory", "less than") if value == "1" => Some(Condition::InStock(false)),
        _ => None,
    };
    let rule = || format!("{} {} {value}", file.text(row, FIELD), file.text(row, RELATION));
    condition.ok_or_else(|| {
        refused(&rule(), "collections have no such rule: tag these products, and use `Tag Equals`")
    })
}
