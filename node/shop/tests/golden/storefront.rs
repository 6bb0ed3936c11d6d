use shop::catalog::{
    self, Category, CategoryDetails, CategorySort, Company, Condition, ImageSize, NetContent, ProductDetails,
    Safety, Slug, Translation, Unit, VariantDetails,
};
use shop::ids::ProductId;
use shop::storefront::{
    Access, Event, Font, Identity, ImageFit, ImageRatio, Link, LiveTheme, MenuItem, Menus, Outcome,
    OwnLanguage, OwnLanguages, OwnTexts, Page, PageContent, Section, SectionKind, Storefront,
    StorefrontSettings, SubmenuItem, Target, Theme, ThemeFile,
};
use shop::user::Address;
use shop::{Currency, Money, Timestamp};

use crate::{check, event, part, sixteen, value};

const AT: Timestamp = Timestamp::from_millis(1_795_359_600_500);
const LATER: Timestamp = Timestamp::from_millis(1_795_359_700_000);

fn slug(text: &str) -> Slug {
    text.parse().expect("a slug")
}

fn some(text: &str) -> Option<String> {
    Some(text.to_owned())
}

fn translations() -> std::collections::BTreeMap<String, Translation> {
    [("de".to_owned(), Translation { title: some("Tee"), ..Translation::default() })].into()
}

fn settings() -> StorefrontSettings {
    let link = || Link { title: "Tea".into(), url: "/collections/tea".into() };
    let inner = || SubmenuItem { title: link().title, url: link().url, links: Vec::new() };
    let item = |title: &str| MenuItem { title: title.into(), url: some("/"), links: vec![inner()] };
    let address = Address { name: "Tea Ltd".into(), country: "DE".into(), ..Address::default() };
    StorefrontSettings {
        access: Access::Open,
        languages: vec!["de".into(), "en".into()],
        currencies: vec![Currency::EUR],
        identity: Identity {
            description: some("Fresh tea"),
            logo: some("/logo"),
            icon: some("/icon"),
            accent: some("#24483a"),
            font: Font::Serif,
            address: Some(address),
            email: some("tea@example.com"),
            phone: some("+49 30 901820"),
            vat_id: some("DE123456789"),
        },
        image_ratio: ImageRatio::Landscape,
        image_fit: ImageFit::Fit,
        announcement: some("Free shipping"),
        home: vec![Section {
            kind: SectionKind::Products,
            title: some("New"),
            text: some("This week"),
            image: some("/hero"),
            link: Some(link()),
            collections: vec![slug("tea")],
        }],
        menus: Menus { main: vec![item("Shop")], footer: vec![item("Help")] },
        order_emails: vec!["orders@example.com".into()],
        withdrawal_function: shop::storefront::WithdrawalFunction::On,
        guarantee_notice: shop::storefront::GuaranteeNotice::Off,
        guarantee_images: [].into(),
        forms: Default::default(),
        translations: [("de".to_owned(), [("New".to_owned(), "Neu".to_owned())].into())].into(),
    }
}

#[test]
fn storefront() {
    use SectionKind::{Collections, Hero, Products, Promise, Text};
    let content = PageContent {
        title: "About".into(),
        body: "<p>Us</p>".into(),
        hidden: true,
        seo_title: some("Title"),
        seo_description: some("Description"),
        translations: translations(),
    };
    let with_notice = StorefrontSettings {
        guarantee_notice: shop::storefront::GuaranteeNotice::On,
        guarantee_images: [("de".to_owned(), "/notice".to_owned())].into(),
        ..StorefrontSettings::default()
    };
    let of = |found| event(shop::Event::Storefront(found));
    let found = vec![
        of(Event::Updated { revision: 2 }),
        of(Event::PageSaved { page: slug("about"), revision: 2 }),
        of(Event::PageDeleted { page: slug("about") }),
        of(Event::ThemePublished { theme: Some(3) }),
        part("outcome storefront.theme", &shop::Outcome::Storefront(Outcome::Theme { number: 3 })),
        value(
            "Storefront",
            &Storefront {
                settings: settings(),
                password: Some([7; 32]),
                updated_at: AT,
                revision: 2,
                locked_at: None,
            },
        ),
        value("Page", &Page { content, created_at: AT, updated_at: LATER, revision: 2 }),
        value("Target", &Target { url: "/pages/about".into() }),
        value("Theme", &Theme { files: [("theme.css".to_owned(), [7; 32])].into(), created_at: AT }),
        value("ThemeFile", &ThemeFile { bytes: vec![1, 2], added_at: AT }),
        value("LiveTheme", &LiveTheme { number: Some(3), earlier: vec![None, Some(1)] }),
        part("accesses", &[Access::Off, Access::Password, Access::Open]),
        part("fonts", &[Font::Sans, Font::Serif, Font::System]),
        part("ratios", &[ImageRatio::Portrait, ImageRatio::Square, ImageRatio::Landscape]),
        part("sections", &[Hero, Collections, Products, Text, Promise]),
        value(
            "Storefront with the guarantee notice",
            &Storefront { settings: with_notice, ..Storefront::default() },
        ),
        value("Storefront that is locked", &Storefront { locked_at: Some(AT), ..Storefront::default() }),
    ];
    check("storefront", found);
}

#[test]
fn services() {
    use shop::storefront::ServiceKind::{Custom, GoogleAds, GoogleAnalytics, Meta};
    use shop::storefront::{Purpose, Service, Services};
    let service = Service {
        kind: Custom,
        id: some("1"),
        name: "Chat".into(),
        purpose: Purpose::Analytics,
        script: some("https://a.example/a.js"),
        hosts: vec!["b.example".into()],
    };
    let found = vec![
        value("Services", &Services { list: vec![service], updated_at: AT, revision: 2 }),
        part("service kinds", &[GoogleAnalytics, GoogleAds, Meta, Custom]),
        part("service purposes", &Purpose::ALL),
    ];
    check("services", found);
}

#[test]
fn design() {
    use shop::design::{self, Design, DesignState, SettingValue, Values};
    let values = Values::from([
        ("a".to_owned(), SettingValue::Text("Tea".into())),
        ("b".to_owned(), SettingValue::Number(-2)),
        ("c".to_owned(), SettingValue::Boolean(true)),
        ("d".to_owned(), SettingValue::List(vec!["tea".into()])),
        ("e".to_owned(), SettingValue::Link { title: "Home".into(), url: "/".into() }),
    ]);
    let home = vec![design::Section {
        kind: "quotes".into(),
        settings: Values::new(),
        blocks: vec![values.clone()],
    }];
    let pages = [(slug("about"), vec![design::Section::of_kind("body")])].into();
    let state = DesignState { draft: Some(Design::default()), earlier: vec![2], revision: 3 };
    check(
        "design",
        vec![value("Design", &Design { settings: values, home, pages }), value("DesignState", &state)],
    );
}

#[test]
fn languages() {
    let language = OwnLanguage { name: some("Svenska"), hash: [7; 32], invoice_texts: Some([8; 32]) };
    let texts = [("cart.title".to_owned(), "Varukorg".to_owned())].into();
    let found = vec![
        event(shop::Event::Storefront(Event::LanguageUpdated { language: "sv".into() })),
        value("OwnLanguages", &OwnLanguages([("sv".to_owned(), language)].into())),
        value("OwnTexts", &OwnTexts { language: "sv".into(), texts }),
        value(
            "EditedTexts",
            &shop::storefront::EditedTexts([("Hi!".to_owned(), vec!["Hi".to_owned()])].into()),
        ),
    ];
    check("languages", found);
}

#[test]
fn articles() {
    use shop::storefront::{Article, ArticleContent, ArticleListing};
    let content = ArticleContent {
        title: "Harvest".into(),
        body: "<p>Tea</p>".into(),
        summary: some("Short"),
        image: some("/image"),
        author: some("Ada"),
        tags: vec!["Tea".into()],
        published_at: Some(AT),
        hidden: true,
        seo_title: some("Title"),
        seo_description: some("Description"),
        translations: translations(),
    };
    let of = |found| event(shop::Event::Storefront(found));
    let found = vec![
        of(Event::ArticleSaved { blog: slug("news"), article: slug("harvest"), revision: 2 }),
        of(Event::ArticleDeleted { blog: slug("news"), article: slug("harvest") }),
        value(
            "ArticleListing",
            &ArticleListing { hidden: true, tags: content.tags.clone(), updated_at: LATER },
        ),
        value("Article", &Article { content, created_at: AT, updated_at: LATER, revision: 2 }),
    ];
    check("articles", found);
}

/// What the catalogue got for the storefront.
#[test]
fn collections() {
    use CategorySort::{BestSelling, Manual, Newest, PriceAscending, PriceDescending};
    use Unit::{Cm, Cm2, G, Item, Kg, L, M, M2, Mg, Ml, Mm};
    let details = Box::new(CategoryDetails {
        description: "<p>Tea</p>".into(),
        image: some("/image"),
        parent: Some(slug("drinks")),
        position: -2,
        products: vec![ProductId(sixteen(1))],
        conditions: vec![
            Condition::Tag("a".into()),
            Condition::NotTag("b".into()),
            Condition::Vendor("c".into()),
            Condition::TitleContains("d".into()),
            Condition::Category(slug("e")),
            Condition::PriceBelow(Money::new(900, Currency::EUR)),
            Condition::PriceFrom(Money::new(100, Currency::EUR)),
            Condition::OnSale(true),
            Condition::InStock(false),
        ],
        match_any: true,
        sort: Newest,
        seo_title: some("Title"),
        seo_description: some("Description"),
        translations: translations(),
    });
    let company = |name: &str| {
        Some(Company { name: name.into(), address: "Berlin".into(), contact: "a.example".into() })
    };
    let product = ProductDetails {
        image_variants: [("/image".to_owned(), vec!["TEA-1".parse().expect("a SKU")])].into(),
        swatches: [("Sage".to_owned(), "#7b8b6f".to_owned())].into(),
        safety: Safety {
            manufacturer: company("Maker"),
            responsible_person: company("Importer"),
            warnings: some("Hot"),
        },
        ..ProductDetails::default()
    };
    let variant = VariantDetails {
        net_content: Some(NetContent { quantity: 250, unit: G }),
        ..VariantDetails::default()
    };
    let found = vec![
        event(shop::Event::Catalog(catalog::Event::CategoryDeleted { category: slug("tea") })),
        value(
            "Category with details",
            &Category { title: "Tea".into(), created_at: AT, updated_at: LATER, revision: 2, details },
        ),
        value("ImageSize", &ImageSize { width: 800, height: 1_000 }),
        part("product details", &product),
        part("variant details", &variant),
        part("sorts", &[Manual, BestSelling, Newest, PriceAscending, PriceDescending]),
        part("units", &[Mg, G, Kg, Ml, L, Mm, Cm, M, Cm2, M2, Item]),
    ];
    check("collections", found);
}
