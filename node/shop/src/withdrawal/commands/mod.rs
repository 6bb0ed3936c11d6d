mod accept;
mod cancel_unshipped;
mod declare;
mod erase;
mod resolve;
mod ship_anyway;
mod trim;

crate::commands! {
    "withdrawal":
    // A consumer's deadline does not wait for disk space.
    "declare" => declare::DeclareWithdrawal { adds_data: false, audited: false, restore: Discard, since: 9 },
    "accept" => accept::AcceptWithdrawal { adds_data: false, audited: true, restore: Discard, since: 9, summary: "decided on a withdrawal" },
    "cancel_unshipped" => cancel_unshipped::CancelWithdrawn { adds_data: false, audited: true, restore: Discard, since: 9, summary: "decided on a withdrawal" },
    "ship_anyway" => ship_anyway::ShipWithdrawn { adds_data: false, audited: true, restore: Discard, since: 9, summary: "decided on a withdrawal" },
    "resolve" => resolve::ResolveWithdrawal { adds_data: false, audited: true, restore: Discard, since: 9, summary: "decided on a withdrawal" },
    "erase" => erase::EraseWithdrawals { adds_data: false, audited: true, restore: Repeat, erases: true, since: 9, summary: "erased withdrawals" },
    "trim" => trim::TrimWithdrawals { adds_data: false, audited: false, restore: Discard, since: 9 },
}

pub use declare::Contract;
