//! A shop gets its storefront, which is refused below version 9: settings, collections, pages, redirects and themes.

use shop::catalog::{
    CategoryDetails, Condition, CreateCategory, DeleteCategory, ImageSize, NetContent, RecordImageSize, Slug,
    Unit, UpdateCategory, UpdateProduct,
};
use shop::cluster::RaiseActiveVersion;
use shop::ids::{ApiKeyId, ProductId};
use shop::storefront::{
    Access, AddTheme, AddThemeFile, DeletePage, PageContent, PublishTheme, PutPage, RollBackTheme,
    SetRedirects, StorefrontSettings, Target, UpdateStorefront,
};

use crate::Entry;
use crate::script::{Player, content, fill, set_up};

fn slug(text: &str) -> Slug {
    text.parse().expect("a slug")
}

fn set_access(if_revision: u64, access: Access) -> UpdateStorefront {
    let settings = Box::new(StorefrontSettings { access, ..StorefrontSettings::default() });
    UpdateStorefront { if_revision: Some(if_revision), settings, password: Some([7; 32]) }
}

pub fn play() -> Vec<Entry> {
    let mut player = Player::new();
    set_up(&mut player);
    let (sencha, _) = fill(&mut player);
    player.ok(RaiseActiveVersion { to: 8, program: "0.8.0".into() });
    player.refused(set_access(0, Access::Password), "level_too_low");
    // This slug is not remembered.
    let mut renamed = content("sencha", 1_099);
    renamed.slug = slug("sencha-2");
    player.ok(UpdateProduct { id: sencha, if_revision: 2, content: renamed });
    player.ok(RaiseActiveVersion { to: 9, program: "0.9.0".into() });
    // The audit trail records the changes of a key.
    player.sender = Some((shop::Actor::ApiKey(ApiKeyId([1; 16])), None));
    player.ok(set_access(0, Access::Password));
    player.refused(set_access(0, Access::Open), "precondition_failed");
    player.ok(set_access(1, Access::Open));
    catalogue(&mut player, sencha);
    pages(&mut player);
    themes(&mut player);
    player.into_entries()
}

fn catalogue(player: &mut Player, sencha: ProductId) {
    let mut product = content("sencha", 1_099);
    product.slug = slug("sencha-3");
    product.details.swatches.insert("100 g".into(), "#7b8b6f".into());
    product.variants[0].details.net_content = Some(NetContent { quantity: 100, unit: Unit::G });
    player.ok(UpdateProduct { id: sencha, if_revision: 3, content: product });
    player.ok(RecordImageSize { hash: [7; 32], size: ImageSize { width: 800, height: 1_000 } });
    let inside = |parent: &str| {
        let products = vec![sencha];
        let conditions = vec![Condition::Tag("fresh".into())];
        Box::new(CategoryDetails {
            parent: Some(slug(parent)),
            products,
            conditions,
            ..CategoryDetails::default()
        })
    };
    let update = |name: &str, details| UpdateCategory {
        slug: slug(name),
        if_revision: None,
        title: "New".into(),
        details,
    };
    player.ok(CreateCategory { slug: slug("gifts"), title: "Gifts".into(), details: inside("pots") });
    player.refused(update("pots", Some(inside("gifts"))), "invalid_value");
    player.ok(update("tea", Some(inside("gifts"))));
    player.ok(update("gifts", None));
    player.refused(DeleteCategory { slug: slug("tea"), if_revision: None }, "conflict");
    player.ok(DeleteCategory { slug: slug("pots"), if_revision: Some(2) });
}

fn pages(player: &mut Player) {
    let put = |name: &str, if_revision, title: &str| {
        let content =
            PageContent { title: title.into(), body: "<p>Tea</p>".into(), ..PageContent::default() };
        PutPage { slug: slug(name), if_revision, content }
    };
    player.ok(put("about", Some(0), "About"));
    player.ok(put("about", Some(1), "About us"));
    player.ok(put("help", None, "Help"));
    player.ok(DeletePage { slug: slug("help"), if_revision: Some(1) });
    let target = || Some(Target { url: "/pages/about".into() });
    player.ok(SetRedirects { redirects: vec![("/a".into(), target()), ("/b".into(), target())] });
    player.ok(SetRedirects { redirects: vec![("/a".into(), None)] });
}

fn themes(player: &mut Player) {
    for number in 1..=14_u8 {
        // Not a run of equal bytes, which the audit trail's test takes for a secret.
        let hash = std::array::from_fn(|at| number + at as u8);
        player.ok(AddThemeFile { hash, bytes: vec![number] });
        player.ok(AddTheme { files: [("theme.css".to_owned(), hash)].into() });
        if number <= 2 {
            player.ok(PublishTheme { number: Some(number.into()) });
        }
        player.now_ms += 55_000;
    }
    player.refused(PublishTheme { number: Some(3) }, "not_found");
    player.ok(RollBackTheme { from: Some(2) });
    player.refused(RollBackTheme { from: Some(2) }, "conflict");
}
