//! Decides which commands are audited.

use crate::Command;
use crate::audit::Command as Audit;
use crate::broker::Command as Broker;
use crate::catalog::Command as Catalog;
use crate::cluster::Command as Cluster;
use crate::grant::Command as Grant;
use crate::inventory::Command as Inventory;
use crate::notification::Command as Notification;
use crate::order::Command as Order;
use crate::passkey::Command as Passkey;
use crate::payment::Command as Payment;
use crate::pricing::Command as Pricing;
use crate::sms::Command as Sms;
use crate::staff::Command as Staff;
use crate::user::Command as User;

impl Command {
    /// Returns whether the trail tells of the command if staff or an API client sends it. What apply computes
    /// depends on the answer: a changed answer needs a new active version.
    pub fn is_audited(&self) -> bool {
        match self {
            Self::User(
                User::CreateCustomer(_)
                | User::UpdateCustomer(_)
                | User::EraseCustomer(_)
                | User::CreateClient(_)
                | User::RevokeClient(_)
                | User::CreateApiKey(_)
                | User::RevokeApiKey(_)
                | User::AddSigningKey(_)
                | User::RetireSigningKey(_)
                | User::RemoveSigningKey(_)
                | User::EndSessions(_),
            )
            | Self::Catalog(
                Catalog::CreateProduct(_)
                | Catalog::UpdateProduct(_)
                | Catalog::DeleteProduct(_)
                | Catalog::UpsertProducts(_)
                | Catalog::CreateCategory(_)
                | Catalog::UpdateCategory(_),
            )
            | Self::Inventory(
                Inventory::CreateLocation(_)
                | Inventory::SetStock(_)
                | Inventory::AdjustStock(_)
                | Inventory::TransferStock(_)
                | Inventory::SetThresholds(_),
            )
            | Self::Order(
                Order::CancelOrder(_)
                | Order::CancelUnits(_)
                | Order::FulfilOrder(_)
                | Order::DeliverFulfilment(_)
                | Order::EraseOrders(_)
                | Order::UpdateDetails(_),
            )
            | Self::Pricing(
                Pricing::PutPromotion(_)
                | Pricing::DeletePromotion(_)
                | Pricing::SetTax(_)
                | Pricing::SetShipping(_)
                | Pricing::SetPrices(_),
            )
            | Self::Payment(
                Payment::RequestCapture(_)
                | Payment::RequestVoid(_)
                | Payment::RequestRefund(_)
                | Payment::MarkPaid(_)
                | Payment::MarkRefundSent(_)
                | Payment::ResolveUnmatched(_)
                | Payment::GiveBackWithinLimit(_)
                | Payment::IssueGiftCard(_)
                | Payment::DisableGiftCard(_)
                | Payment::RenewGiftCard(_)
                | Payment::RefundOrder(_),
            )
            | Self::Broker(
                Broker::CreateTopic(_)
                | Broker::ResetOffset(_)
                | Broker::UpdateSettings(_)
                | Broker::CreateJob(_)
                | Broker::SetGuardRules(_)
                | Broker::SetWaitingRoom(_),
            )
            | Self::Notification(Notification::RetryNotification(_))
            | Self::Sms(Sms::RetryMessage(_))
            | Self::Cluster(
                Cluster::CreateJoinToken(_)
                | Cluster::RevokeJoinToken(_)
                | Cluster::AddAuthority(_)
                | Cluster::RetireAuthority(_)
                | Cluster::SetNodeStanding(_)
                | Cluster::SetAutopilot(_)
                | Cluster::RaiseActiveVersion(_),
            )
            | Self::Staff(
                Staff::InviteMember(_)
                | Staff::ResetMember(_)
                | Staff::EndSessions(_)
                | Staff::ChangeCredentials(_)
                | Staff::AssignRole(_)
                | Staff::SetStanding(_)
                | Staff::RemoveMember(_)
                | Staff::PutRole(_)
                | Staff::DeleteRole(_)
                | Staff::SetRefundLimit(_)
                | Staff::LinkAccount(_)
                | Staff::UnlinkAccount(_),
            )
            | Self::Grant(
                Grant::CreateApp(_) | Grant::SetApp(_) | Grant::AddIdTokenKey(_) | Grant::RetireIdTokenKey(_),
            )
            | Self::Passkey(Passkey::AddPasskey(_) | Passkey::RenamePasskey(_) | Passkey::RemovePasskey(_))
            | Self::Audit(Audit::SetRetention(_) | Audit::TellOperation(_)) => true,

            // Storefronts send these for shoppers, thousands an hour. The order's own history tells of them.
            Self::Cart(_) | Self::Order(Order::PlaceOrder(_)) | Self::Payment(Payment::OpenAttempt(_)) => {
                false
            }
            // People sign in by themselves, for apps too, and customers manage their own account and orders.
            Self::User(
                User::RequestSignInCode(_)
                | User::SignIn(_)
                | User::ChangeEmail(_)
                | User::UndoEmailChange(_)
                | User::LinkAccount(_)
                | User::UnlinkAccount(_)
                | User::SignInWithAccount(_),
            )
            | Self::Order(Order::ClaimOrder(_) | Order::ClaimByPostalCode(_))
            | Self::Staff(
                Staff::AcceptInvitation(_)
                | Staff::SignIn(_)
                | Staff::AcceptWithoutPassword(_)
                | Staff::SignInWithoutPassword(_),
            )
            | Self::Passkey(Passkey::SignInWithPasskey(_))
            | Self::Grant(
                Grant::OpenGrant(_)
                | Grant::RotateGrant(_)
                | Grant::EndGrant(_)
                | Grant::ForgetApp(_)
                | Grant::RequestDevice(_)
                | Grant::AnswerDevice(_)
                | Grant::RedeemDevice(_),
            ) => false,
            // Consumers read and publish all the time. The feed names the actor of each event.
            Self::Broker(
                Broker::PublishEvent(_)
                | Broker::JoinGroup(_)
                | Broker::LeaveGroup(_)
                | Broker::CommitOffsets(_),
            ) => false,
            // Workers and providers report work. Staff started it by another command, which is in the trail.
            Self::User(User::ReportAccountMails(_) | User::TrimAccounts(_))
            | Self::Order(Order::ExpireOrder(_) | Order::IndexGuestOrders(_))
            | Self::Payment(
                Payment::MarkSending(_)
                | Payment::Observe(_)
                | Payment::ObserveDispute(_)
                | Payment::ReportNoAnswer(_)
                | Payment::ReportRefused(_)
                | Payment::ReportAbsent(_)
                | Payment::ReportKeptError(_)
                | Payment::IndexStates(_)
                | Payment::IndexFailedRefunds(_),
            )
            | Self::Broker(
                Broker::AcquireLease(_)
                | Broker::TakeLease(_)
                | Broker::ReportJob(_)
                | Broker::FinishJob(_)
                | Broker::TrimEvents(_)
                | Broker::TrimReplies(_)
                | Broker::TrimRepliesByEpoch(_),
            )
            | Self::Notification(
                Notification::Enqueue(_)
                | Notification::Report(_)
                | Notification::TrimNotifications(_)
                | Notification::IndexStatuses(_)
                | Notification::SetMailedFindings(_),
            )
            | Self::Sms(
                Sms::EnqueueMessages(_)
                | Sms::BeginMessages(_)
                | Sms::ReportMessages(_)
                | Sms::TrimMessages(_),
            )
            | Self::Pricing(Pricing::ReportTaxCall(_) | Pricing::ReportTaxProblem(_))
            | Self::Certificate(_)
            | Self::Audit(Audit::TrimTrail(_)) => false,
            // Nodes say who they are.
            Self::Cluster(
                Cluster::RegisterNode(_) | Cluster::RedeemJoinToken(_) | Cluster::UpdateNode(_),
            ) => false,
        }
    }
}
