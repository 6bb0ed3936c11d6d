//! The storefront. Its templates are the theme's (`node/rendering/theme`), and its paths are Shopify's.
//!
//! Pages that are the same for every visitor are cached until a commit changes what they show. Their content has nothing of
//! the visitor but the language and the currency. The cart, the checkout and an order's page are never cached, nor is any page of a
//! customer in a group.

mod aliases;
mod assets;
mod bill;
mod blog;
mod card;
mod cart;
mod cart_edit;
mod cart_links;
mod checkout;
mod content;
pub(crate) mod downloads;
mod draft_preview;
mod entrance;
mod feed;
mod fields;
mod forms;
mod free_shipping;
mod guarantee;
mod home;
mod line_fields;
mod list;
mod matching;
mod offer;
mod order;
mod pager;
mod payment;
mod product;
mod quantities;
mod quick_order;
mod release;
mod retrofit;
mod returns;
mod reuse;
mod sections;
mod sitemap;
mod structured;
mod summary;
mod tags;
mod visit;
mod wholesale;
mod withdrawal;

use shopnode_gateway::{Media, Methods, Policy, Routes, get, post};

pub use cart::{with_cart_units, with_units};
pub use quick_order::PATH as QUICK_ORDER;
pub use visit::{AccountFrame, order_link};

pub fn routes(routes: Routes) -> Routes {
    let public = public();
    routes
        .page("/robots.txt", &[], get(sitemap::robots), public)
        .page("/cookie-consent", &[], post(tags::choose), Policy::open().form())
        .page("/sitemap.xml", &[], get(sitemap::index), public)
        .page("/sitemap-pages.xml", &["page"], get(sitemap::pages), public)
        .page("/sitemap-products.xml", &[], get(sitemap::products), public)
        .page("/assets/theme/{version}/{*name}", &[], get(assets::show), public)
        .storefront(translated, content::unmatched)
}

/// Links from other sites bring parameters of their own.
fn public() -> Policy {
    Policy::open().takes_any_query().same_for_all()
}

/// The pages that each language has.
fn translated(routes: Routes) -> Routes {
    let public = public();
    let personal = Policy::open().takes_any_query().linearizable().form();
    let pages: [(&str, Methods, Policy); _] = [
        ("/", get(home::show), public),
        ("/collections", get(home::collections), public),
        ("/collections/{slug}", get(list::collection), public),
        ("/collections/{collection}/products/{slug}", get(product::in_collection), public),
        ("/products/{slug}", get(product::show), public),
        ("/search", get(list::search), public),
        ("/search/suggest", get(list::suggest), public),
        ("/pages/{slug}", get(content::show), public),
        ("/blogs/{blog}", get(blog::show), public),
        ("/blogs/{blog}/{article}", get(blog::show_article), public),
        ("/blogs/{blog}/tagged/{tag}", get(blog::tagged), public),
        ("/policies/{slug}", get(content::show), public),
        ("/legal-guarantee", get(guarantee::show), public),
        ("/legal-guarantee/qr.svg", get(guarantee::qr_code), public),
        ("/feeds/google.xml", get(feed::show), Policy::open().takes_any_query()),
        ("/cart", get(cart::show), personal),
        ("/cart/add", get(cart_edit::show).post(cart::add), personal),
        ("/cart/change", post(cart::change), personal),
        (
            QUICK_ORDER,
            get(quick_order::show).post(quick_order::fill),
            personal.reads(Media::Form, Some(quick_order::FORM_BYTES)),
        ),
        ("/cart/order", get(cart::to_unpaid_order), personal),
        (tags::purchase::PATH, get(tags::purchase::show), personal),
        ("/cart/{items}", get(cart_links::permalink), personal),
        ("/discount/{code}", get(cart_links::discount), personal),
        ("/checkout", get(checkout::show).post(checkout::place), personal),
        ("/checkout/update", get(checkout::show).post(checkout::update), personal),
        ("/checkout/save", post(checkout::save), personal),
        ("/orders/{id}/{token}", get(order::show), personal),
        ("/orders/{id}/{token}/pay", get(order::continue_payment).post(order::pay), personal),
        ("/orders/{id}/{token}/change-payment", post(order::change_payment), personal),
        ("/orders/{id}/{token}/invoices/{invoice}", get(order::invoice), personal),
        ("/orders/{id}/{token}/cancel", post(order::cancel), personal),
        ("/orders/{id}/{token}/reorder", post(cart_links::reorder), personal),
        ("/orders/{id}/{token}/return", get(returns::show).post(returns::request), personal),
        ("/orders/{id}/{token}/cancel-return", post(returns::cancel), personal),
        (
            "/orders/{id}/{token}/withdrawal",
            get(withdrawal::show_for_order).post(withdrawal::confirm_for_order),
            personal,
        ),
        ("/withdrawal", get(withdrawal::show).post(withdrawal::confirm), personal),
        ("/localization", post(cart::change_currency), personal),
        ("/password", get(entrance::show).post(entrance::enter), personal),
        ("/preview/end", get(entrance::end_preview), personal),
    ];
    pages.into_iter().fold(forms::routes(routes, personal), |routes, (path, handler, policy)| {
        routes.page(path, &[], handler, policy)
    })
}
