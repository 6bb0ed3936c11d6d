//! The commands of the cluster, one file each.

mod add_authority;
mod change_shared_config;
mod create_join_token;
#[cfg(test)]
mod fixtures;
mod raise_active_version;
mod redeem_join_token;
mod register_node;
mod retire_authority;
mod revoke_join_token;
mod rewind_time;
mod set_autopilot;
mod set_node_standing;
mod set_preferred_zones;
mod update_node;

pub use rewind_time::MIN_REWIND_MS;

crate::commands! {
    "cluster":
    "register_node" => register_node::RegisterNode { adds_data: false, audited: false, restore: Discard },
    "create_join_token" => create_join_token::CreateJoinToken { adds_data: false, audited: true, restore: Discard, summary: "changed the cluster" },
    "revoke_join_token" => revoke_join_token::RevokeJoinToken { adds_data: false, audited: true, restore: Discard, summary: "changed the cluster" },
    "redeem_join_token" => redeem_join_token::RedeemJoinToken { adds_data: false, audited: false, restore: Discard },
    "add_authority" => add_authority::AddAuthority { adds_data: false, audited: true, restore: Discard, summary: "changed the cluster" },
    "retire_authority" => retire_authority::RetireAuthority { adds_data: false, audited: true, restore: Discard, summary: "changed the cluster" },
    "update_node" => update_node::UpdateNode { adds_data: false, audited: false, restore: Discard },
    "set_node_standing" => set_node_standing::SetNodeStanding { adds_data: false, audited: true, restore: Discard, summary: "changed the cluster" },
    "set_autopilot" => set_autopilot::SetAutopilot { adds_data: false, audited: true, restore: Discard, summary: "changed the cluster" },
    "raise_active_version" => raise_active_version::RaiseActiveVersion { adds_data: false, audited: true, restore: Discard, summary: "finalized an upgrade" },
    "set_preferred_zones" => set_preferred_zones::SetPreferredZones { adds_data: false, audited: true, restore: Discard, since: 11, summary: "changed the cluster" },
    "change_config" => change_shared_config::ChangeSharedConfig { adds_data: false, audited: true, restore: Discard, since: 11, summary: "changed the cluster" },
    "rewind_time" => rewind_time::RewindTime { adds_data: false, audited: true, restore: Discard, since: 12, summary: "set the time back" },
}
