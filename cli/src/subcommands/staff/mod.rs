//! `shopctl staff`: staff members and their invitations.

mod view;

use std::str::FromStr;

use shop::ids::StaffId;
use shop::private::Private;
use shop::user::normalize_email;
use shopnode_api_types::Page;
use shopnode_api_types::staff::{RoleInput, StaffInput, StaffInvited, StaffQuery, StaffView};
use shopnode_operations::{self as op, Operation};

use crate::client::Payload;
use crate::context::Context;
use crate::failure::Failure;
use crate::output;
use crate::paging::{self, Paging};

/// Invite, list and disable staff members
#[derive(Debug, clap::Subcommand)]
pub enum Staff {
    /// List staff members, including disabled ones
    List {
        #[command(flatten)]
        paging: Paging,
    },
    /// Invite a staff member. The link is printed once, can be used once, and expires after 7 days
    Invite {
        /// Email address. If email is configured, the shop also sends the link there
        email: String,
        /// Role to assign: see `shopctl role list`
        #[arg(long)]
        role: String,
        /// Display name
        #[arg(long)]
        name: Option<String>,
    },
    /// Show a staff member
    Show {
        #[command(flatten)]
        member: Named,
    },
    /// Change a staff member's role, effective immediately
    Role {
        #[command(flatten)]
        member: Named,
        /// The new role: see `shopctl role list`
        role: String,
    },
    /// Disable a staff member, and sign them out everywhere immediately
    Disable {
        #[command(flatten)]
        member: Named,
    },
    /// Let a disabled staff member sign in again
    Enable {
        #[command(flatten)]
        member: Named,
    },
    /// Re-invite a staff member who lost their password or phone. Their old credentials stop working
    Reset {
        #[command(flatten)]
        member: Named,
    },
    /// Remove a staff member and all their personal data
    Remove {
        #[command(flatten)]
        member: Named,
    },
}

/// The member that a verb is about.
#[derive(Debug, clap::Args)]
pub struct Named {
    /// Email address or id (stf_…) of the staff member
    #[arg(value_name = "EMAIL")]
    member: Member,
}

#[derive(Debug, Clone)]
enum Member {
    Id(StaffId),
    Email(String),
}

impl FromStr for Member {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        if text.starts_with(StaffId::PREFIX) {
            return text.parse().map(Self::Id).map_err(|error| format!("{error}"));
        }
        normalize_email(text).map(Self::Email).map_err(|error| error.to_string())
    }
}

impl Named {
    /// Returns the id. An email address is looked up first.
    async fn id(&self, context: &Context) -> Result<String, Failure> {
        let email = match &self.member {
            Member::Id(id) => return Ok(id.to_string()),
            Member::Email(email) => email,
        };
        let query = StaffQuery { email: Some(Private(email.clone())), ..StaffQuery::default() };
        let answer = context.client.get(&op::ListStaff.at([]), &query).await?;
        let found = output::read::<Page<output::Identified>>(&answer.body)?.data.into_iter().next();
        let nobody = || Failure::Failed(format!("no staff member has the email address {email}"));
        found.map(|member| member.id).ok_or_else(nobody)
    }
}

impl Staff {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        match self {
            Self::List { paging } => {
                let query = |limit, cursor| StaffQuery { limit, cursor, email: None };
                paging::list(context, &op::ListStaff.at([]), paging, query, view::list).await
            }
            Self::Invite { email, role, name } => {
                let input = StaffInput { email: Private(email), name: name.map(Private), role };
                let answer = context.client.change(&op::InviteStaff.at([]), Payload::json(&input)?).await?;
                context.changed(&answer, |made: &StaffInvited| {
                    (format!("invited {}; send them the link", made.id), view::invited(made))
                })
            }
            Self::Show { member } => {
                let id = member.id(context).await?;
                let answer = context.client.get(&op::GetStaff.at([&id]), &()).await?;
                context.output.answer(&answer.body, |member: &StaffView| view::one(member))
            }
            Self::Role { member, role } => {
                let id = member.id(context).await?;
                let sentence = format!("{id} has the role {role}");
                let body = Payload::json(&RoleInput { role })?;
                let answer = context.client.change(&op::AssignStaffRole.at([&id]), body).await?;
                context.ended(&answer, &sentence)
            }
            Self::Disable { member } => {
                let id = member.id(context).await?;
                let answer = context.client.change(&op::DisableStaff.at([&id]), Payload::Nothing).await?;
                context.ended(&answer, &format!("disabled {id}"))
            }
            Self::Enable { member } => {
                let id = member.id(context).await?;
                let answer = context.client.change(&op::EnableStaff.at([&id]), Payload::Nothing).await?;
                context.ended(&answer, &format!("enabled {id}"))
            }
            Self::Reset { member } => {
                let id = member.id(context).await?;
                let answer = context.client.change(&op::ResetStaff.at([&id]), Payload::Nothing).await?;
                context.changed(&answer, |made: &StaffInvited| {
                    (format!("invited {} again; send them the link", made.id), view::invited(made))
                })
            }
            Self::Remove { member } => {
                let id = member.id(context).await?;
                let answer = context.client.change(&op::RemoveStaff.at([&id]), Payload::Nothing).await?;
                context.ended(&answer, &format!("removed {id}"))
            }
        }
    }
}
