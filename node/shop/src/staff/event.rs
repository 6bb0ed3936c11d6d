//! What happens to staff members and roles (topic `platform`). Ids and names of roles only, nothing personal.

use serde::{Deserialize, Serialize};

use crate::event::Describe;
use crate::ids::StaffId;

/// Events of this slice. Stored by position: append only.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Event {
    /// Invited for the first time, or again after a reset.
    MemberInvited {
        member: StaffId,
        role: String,
    },
    MemberJoined {
        member: StaffId,
    },
    RoleAssigned {
        member: StaffId,
        role: String,
    },
    MemberDisabled {
        member: StaffId,
    },
    MemberEnabled {
        member: StaffId,
    },
    MemberRemoved {
        member: StaffId,
    },
    RoleUpdated {
        role: String,
    },
    RoleDeleted {
        role: String,
    },
}

impl Describe for Event {
    fn kind(&self) -> String {
        let what = match self {
            Self::MemberInvited { .. } => "staff.invited",
            Self::MemberJoined { .. } => "staff.joined",
            Self::RoleAssigned { .. } => "staff.role_assigned",
            Self::MemberDisabled { .. } => "staff.disabled",
            Self::MemberEnabled { .. } => "staff.enabled",
            Self::MemberRemoved { .. } => "staff.removed",
            Self::RoleUpdated { .. } => "role.updated",
            Self::RoleDeleted { .. } => "role.deleted",
        };
        format!("shopnode.{what}.v1")
    }

    fn topic(&self) -> &str {
        "platform"
    }

    fn key(&self) -> String {
        match self {
            Self::MemberInvited { member, .. }
            | Self::MemberJoined { member }
            | Self::RoleAssigned { member, .. }
            | Self::MemberDisabled { member }
            | Self::MemberEnabled { member }
            | Self::MemberRemoved { member } => member.to_string(),
            Self::RoleUpdated { role } | Self::RoleDeleted { role } => role.clone(),
        }
    }
}
