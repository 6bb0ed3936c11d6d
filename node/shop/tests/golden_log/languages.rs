//! A merchant changes texts, which is refused below version 10. Each invoice names those of its time. Then the shop
//! moves to France, whose invoices for businesses have notes.

use shop::cluster::RaiseActiveVersion;
use shop::command::Dedupe;
use shop::invoice::testing::{address, settings};
use shop::storefront::{GuaranteeNotice, SetTexts, StorefrontSettings, UpdateStorefront};
use shop::user::Address;

use crate::Entry;
use crate::script::{Player, fill, lines, order, pay, placed, set_up};

fn set(language: &str, replace: bool, texts: &[(&str, Option<&str>)]) -> SetTexts {
    let texts = texts.iter().map(|(key, text)| ((*key).to_owned(), text.map(str::to_owned))).collect();
    SetTexts { language: language.into(), replace, texts }
}

/// The buyers' street is personal data, which the audit trail must not have.
fn seller(name: &str, country: &str, postal_code: &str) -> Address {
    Address { line1: "5 Market Square".into(), ..address(name, country, postal_code) }
}

pub fn play() -> Vec<Entry> {
    let mut player = Player::new();
    set_up(&mut player);
    fill(&mut player);
    player.ok(RaiseActiveVersion { to: 8, program: "0.8.0".into() });
    player.ok(RaiseActiveVersion { to: 9, program: "0.9.0".into() });
    let swedish =
        set("sv", true, &[("language.name", Some("Svenska")), ("invoice.invoice", Some("Faktura"))]);
    player.refused(swedish.clone(), "level_too_low");
    player.ok(RaiseActiveVersion { to: 10, program: "0.10.0".into() });
    player.ok(swedish);
    let mut storefront = StorefrontSettings { languages: vec!["sv".into()], ..StorefrontSettings::default() };
    storefront.identity.address = Some(seller("Tea Ltd", "DE", "20095"));
    storefront.identity.vat_id = Some("DE123456788".into());
    player.ok(UpdateStorefront { if_revision: None, settings: Box::new(storefront), password: None });
    player.ok(settings(|_| ()));
    for change in [
        set("en", false, &[("invoice.total", Some("Sum")), ("cart.title", Some("Bag"))]),
        set("sv", false, &[("invoice.invoice", None)]),
        set("en", true, &[]),
    ] {
        player.ok(change);
        let id = placed(player.play(order(lines(&[("sencha-1", 1)]), None), Dedupe::Request));
        pay(&mut player, id);
    }

    let mut storefront =
        StorefrontSettings { guarantee_notice: GuaranteeNotice::On, ..StorefrontSettings::default() };
    storefront.identity.address = Some(seller("Thé SAS", "FR", "69002"));
    storefront.identity.vat_id = Some("FR40303265045".into());
    player.ok(UpdateStorefront { if_revision: None, settings: Box::new(storefront), password: None });
    player.refused(settings(|settings| settings.company.number = Some("303265046".into())), "invalid_value");
    player.ok(settings(|settings| settings.company.register = Some("RCS Lyon".into())));
    let mut by_business = order(lines(&[("sencha-1", 1)]), None);
    by_business.personal.0.details.company = Some("Café SARL".into());
    let id = placed(player.play(by_business, Dedupe::Request));
    pay(&mut player, id);
    player.into_entries()
}
