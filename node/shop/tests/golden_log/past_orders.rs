//! Past orders are added, replaced and deleted, from active version 9 on.

use shop::Private;
use shop::cluster::RaiseActiveVersion;
use shop::ids::PastOrderId;
use shop::past_order::{Buyer, DeletePastOrder, PastOrder, PutPastOrders};

use crate::Entry;
use crate::script::{Player, fill, set_up};

fn put(number: u8, email: Option<&str>) -> PutPastOrders {
    let order: PastOrder = serde_json::from_str(include_str!("../golden/past_order.json")).expect("an order");
    let order = PastOrder { id: PastOrderId([number; 16]), number: format!("#{number}"), ..order };
    let buyer = email.map(|email| Private(Buyer { email: email.into(), name: Some("Ada".into()) }));
    PutPastOrders { orders: vec![(order, buyer)] }
}

pub fn play() -> Vec<Entry> {
    let mut player = Player::new();
    set_up(&mut player);
    fill(&mut player);
    player.ok(RaiseActiveVersion { to: 8, program: "0.2.0".into() });
    player.refused(put(1, None), "level_too_low");
    player.ok(RaiseActiveVersion { to: 9, program: "0.3.0".into() });
    for number in 0..24 {
        player.ok(put(
            number % 16,
            [Some("a@example.com"), Some("b@example.com"), None][usize::from(number % 3)],
        ));
    }
    for number in [9, 9, 1] {
        player.ok(DeletePastOrder { id: PastOrderId([number; 16]) });
    }
    player.into_entries()
}
