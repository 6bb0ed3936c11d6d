//! From version 10, an address has two spellings, and an erasure reaches recipients, views and previews.

use shop::catalog::CreateProduct;
use shop::cluster::RaiseActiveVersion;
use shop::command::Dedupe;
use shop::import::{AddItems, CreateImport, ErasePreview, Item};
use shop::job::{CreateJob, JobKind};
use shop::order::{PlaceOrder, Recipient, Wanted};
use shop::user::{EraseMentions, Mention};
use shop::{Outcome, Private, broker};

use crate::Entry;
use crate::script::{Player, content, customer_with, fill, lines, order, placed, set_up};

const UNICODE: &str = "grace@bücher.example";
const ASCII: &str = "grace@xn--bcher-kva.example";

pub fn play() -> Vec<Entry> {
    let mut player = Player::new();
    set_up(&mut player);
    fill(&mut player);
    player.sender = Some((shop::Actor::System, None));
    player.ok(RaiseActiveVersion { to: 8, program: "0.8.0".into() });
    player.ok(RaiseActiveVersion { to: 9, program: "0.9.0".into() });
    for email in [UNICODE, "bo@bücher.example", "bo@xn--bcher-kva.example"] {
        player.ok(customer_with(email));
    }
    let mut gift = content("gift", 500);
    gift.details.is_gift_card = true;
    player.ok(CreateProduct { content: gift });
    let mut wanted = lines(&[("gift-1", 1)]);
    if let Wanted::Lines { lines, .. } = &mut wanted {
        lines[0].recipient = Some(Private(Recipient { email: Some(UNICODE.into()), ..Recipient::default() }));
    }
    let id = placed(player.play(PlaceOrder { payment: None, ..order(wanted, None) }, Dedupe::Request));
    let view = Mention::View(Private(("orders".into(), "Gone".into())));
    let erase = EraseMentions::new(ASCII, vec![Mention::OrderRecipient(id), view]);
    player.refused(erase.clone(), "level_too_low");

    player.ok(RaiseActiveVersion { to: 10, program: "0.10.0".into() });
    player.refused(customer_with(ASCII), "already_exists");
    player.ok(erase.clone());
    player.ok(erase);

    let job = CreateJob { kind: JobKind::ProductImport, node: 1, dry_run: true, total: 1 };
    let created = player.ok(CreateImport { job, name: None, options: "{}".into(), follows: None });
    let Outcome::Broker(broker::Outcome::Job { id }) = created else { panic!("no job") };
    let add = AddItems { id, items: vec![(0, Item::Piece(UNICODE.into()))] };
    player.ok(add.clone());
    player.ok(ErasePreview { id });
    player.refused(add, "not_found");
    player.into_entries()
}
