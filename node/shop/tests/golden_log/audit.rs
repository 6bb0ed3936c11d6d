//! Staff and a client change the shop below and above version 8, from which on the audit trail tells of them. Then the trail gets old.

use std::net::IpAddr;

use shop::audit::{Operation, SetRetention, TellOperation, TrimTrail};
use shop::catalog::UpdateCategory;
use shop::cluster::RaiseActiveVersion;
use shop::ids::{ClientId, StaffId};
use shop::lease::{Fence, TakeLease};
use shop::user::{self, CreateCustomer, EraseCustomer, Personal};
use shop::{Actor, Outcome, Private};

use crate::Entry;
use crate::script::{DAY_MILLIS, Player, fill, lines, order, pay, placed, set_up};

pub fn play() -> Vec<Entry> {
    let mut player = Player::new();
    player.sender = Some((Actor::Staff(StaffId([1; 16])), None));
    set_up(&mut player);
    player.refused(SetRetention { days: 400 }, "level_too_low");
    player.ok(RaiseActiveVersion { to: 8, program: "0.8.0".into() });

    player.sender = Some((Actor::Staff(StaffId([1; 16])), Some(IpAddr::from([192, 0, 2, 7]))));
    fill(&mut player);
    let address = IpAddr::from([0x2001, 0xdb8, 0, 0, 0, 0, 0, 1]);
    player.sender = Some((Actor::Client(ClientId([2; 16])), Some(address)));
    let personal = Private(Personal {
        email: "ada@example.com".into(),
        name: Some("Ada".into()),
        phone: None,
        addresses: Vec::new(),
        details: Default::default(),
        internal: Default::default(),
        terms: Default::default(),
    });
    let customer = match player.ok(CreateCustomer { owner: None, personal }) {
        Outcome::User(user::Outcome::Customer { id, .. }) => id,
        other => panic!("{other:?}"),
    };
    let wanted = lines(&[("sencha-1", 1), ("assam-1", 2)]);
    let placed = placed(player.play(order(wanted, Some(customer)), shop::command::Dedupe::Request));
    pay(&mut player, placed);
    player.ok(shop::order::FulfilOrder::new(placed, Vec::new()));
    player.ok(EraseCustomer { id: customer, client: None, orders_after: None });

    player.ok(TakeLease { queue: "retention".into(), holder: 1, after_epoch: 0 });
    let trim = || TrimTrail { fence: Fence { queue: "retention".into(), epoch: 1 } };
    player.refused(SetRetention { days: 89 }, "invalid_value");
    player.ok(SetRetention { days: 100 });
    player.now_ms += 95 * DAY_MILLIS;
    let slug = "pots".parse().expect("a slug");
    player.ok(UpdateCategory { slug, if_revision: None, title: "Pots".into(), details: None });
    player.ok(trim());
    player.now_ms += 10 * DAY_MILLIS;
    player.ok(trim());
    player.ok(SetRetention { days: 200 });
    player.ok(TellOperation { operation: Operation::Promote, node: Some(3) });
    player.into_entries()
}
