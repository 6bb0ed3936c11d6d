//! Consumers and strangers declare withdrawals, which is refused below version 9, and staff decide on them.

use shop::actor::Caller;
use shop::cluster::RaiseActiveVersion;
use shop::command::Dedupe;
use shop::ids::WithdrawalId;
use shop::inventory::SetStock;
use shop::order::{EraseOrders, FulfilOrder};
use shop::withdrawal::{
    self, AcceptWithdrawal, CancelWithdrawn, Contract, Declaration, DeclareWithdrawal, EraseWithdrawals,
    Resolution, ResolveWithdrawal, ShipWithdrawn, TrimWithdrawals,
};
use shop::{Outcome, Private};

use crate::Entry;
use crate::script::{Player, fence, fill, lines, order, pay, placed, set_up};

fn declaration(contract: Contract, email: &str) -> DeclareWithdrawal {
    let declaration = Declaration { name: "Ada".into(), email: email.into(), ..Declaration::default() };
    DeclareWithdrawal { declaration: Private(declaration), contract }
}

fn declare(player: &mut Player, contract: Contract, email: &str) -> WithdrawalId {
    match player.ok(declaration(contract, email)) {
        Outcome::Withdrawal(withdrawal::Outcome::Declared(id)) => id,
        other => panic!("{other:?}"),
    }
}

pub fn play() -> Vec<Entry> {
    let mut player = Player::new();
    set_up(&mut player);
    fill(&mut player);
    player.ok(RaiseActiveVersion { to: 8, program: "0.8.0".into() });
    player.refused(declaration(Contract::Number(None), "ada@example.com"), "level_too_low");
    player.ok(RaiseActiveVersion { to: 9, program: "0.9.0".into() });
    let sku = "assam-1".parse().expect("a SKU");
    player.ok(SetStock { sku, location: None, on_hand: 6, if_on_hand: None });
    let [first, second, third] = [(); 3].map(|()| {
        let id = placed(player.play(order(lines(&[("sencha-1", 1), ("assam-1", 2)]), None), Dedupe::Request));
        pay(&mut player, id);
        id
    });

    player.ok(FulfilOrder::new(first, vec![(0, 1)]));
    let id = declare(&mut player, Contract::Number(Some(1001)), "ada@example.com");
    player.refused(FulfilOrder::new(first, vec![]), "conflict");
    player.ok(CancelWithdrawn { id });

    let id = declare(&mut player, Contract::Order(second, Caller::Shopper(None)), "ada@example.com");
    player.ok(ShipWithdrawn { id });

    let id = declare(&mut player, Contract::Number(Some(1003)), "eve@example.com");
    player.refused(CancelWithdrawn { id }, "conflict");
    player.ok(AcceptWithdrawal { id, order: third, lines: vec![] });
    player.ok(CancelWithdrawn { id });
    player.ok(EraseOrders { orders: vec![third] });

    let ids = Vec::from_iter((0..4).map(|_| declare(&mut player, Contract::Number(None), "eve@example.com")));
    player.ok(ResolveWithdrawal {
        id: ids[0],
        resolution: Resolution::Dismissed,
        note: Some(Private("Spam".into())),
    });
    player.ok(EraseWithdrawals { ids });
    player.ok(TrimWithdrawals { fence: fence() });
    player.into_entries()
}
