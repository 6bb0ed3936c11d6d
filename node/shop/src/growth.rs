//! Decides which commands the shop rejects while the nodes' disks are nearly full.

use crate::Command;
use crate::audit::Command as Audit;
use crate::broker::Command as Broker;
use crate::cart::Command as Cart;
use crate::catalog::Command as Catalog;
use crate::certificate::Command as Certificate;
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
    /// Returns whether the command adds data that can wait for free space. The other commands free space, or
    /// finish work that has begun. The leader asks this before it proposes a command; apply never does.
    pub fn adds_data(&self) -> bool {
        match self {
            Self::User(
                User::CreateCustomer(_)
                | User::UpdateCustomer(_)
                | User::CreateClient(_)
                | User::CreateApiKey(_)
                | User::RequestSignInCode(_)
                | User::SignIn(_)
                | User::ChangeEmail(_)
                | User::LinkAccount(_)
                | User::SignInWithAccount(_),
            )
            | Self::Catalog(
                Catalog::CreateProduct(_)
                | Catalog::UpdateProduct(_)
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
            | Self::Cart(
                Cart::CreateCart(_) | Cart::AddItem(_) | Cart::ChangeItem(_) | Cart::ReplaceItems(_),
            )
            | Self::Order(Order::PlaceOrder(_))
            | Self::Payment(Payment::IssueGiftCard(_))
            | Self::Broker(Broker::CreateTopic(_) | Broker::PublishEvent(_) | Broker::CreateJob(_))
            | Self::Passkey(Passkey::AddPasskey(_) | Passkey::SignInWithPasskey(_)) => true,

            // Without a signing key no client gets a token, not even to free space.
            Self::User(
                User::EraseCustomer(_)
                | User::RevokeClient(_)
                | User::RevokeApiKey(_)
                | User::AddSigningKey(_)
                | User::RetireSigningKey(_)
                | User::RemoveSigningKey(_)
                | User::ReportAccountMails(_)
                | User::EndSessions(_)
                | User::UndoEmailChange(_)
                | User::TrimAccounts(_)
                | User::UnlinkAccount(_),
            )
            | Self::Catalog(Catalog::DeleteProduct(_))
            | Self::Cart(Cart::RemoveItem(_) | Cart::TrimCarts(_))
            | Self::Order(
                Order::CancelOrder(_)
                | Order::CancelUnits(_)
                | Order::FulfilOrder(_)
                | Order::DeliverFulfilment(_)
                | Order::ExpireOrder(_)
                | Order::EraseOrders(_)
                | Order::ClaimOrder(_)
                | Order::IndexGuestOrders(_)
                | Order::ClaimByPostalCode(_),
            ) => false,
            // Another attempt pays an order that is already stored.
            Self::Payment(
                Payment::OpenAttempt(_)
                | Payment::RequestCapture(_)
                | Payment::RequestVoid(_)
                | Payment::RequestRefund(_)
                | Payment::MarkPaid(_)
                | Payment::MarkRefundSent(_)
                | Payment::ResolveUnmatched(_)
                | Payment::MarkSending(_)
                | Payment::Observe(_)
                | Payment::ObserveDispute(_)
                | Payment::ReportNoAnswer(_)
                | Payment::ReportRefused(_)
                | Payment::ReportAbsent(_)
                | Payment::ReportKeptError(_)
                | Payment::IndexStates(_)
                | Payment::IndexFailedRefunds(_)
                | Payment::GiveBackWithinLimit(_)
                | Payment::DisableGiftCard(_)
                | Payment::RenewGiftCard(_)
                | Payment::RefundOrder(_),
            ) => false,
            // Consumers continue to read, and a shorter retention frees space.
            Self::Broker(
                Broker::AcquireLease(_)
                | Broker::TakeLease(_)
                | Broker::JoinGroup(_)
                | Broker::LeaveGroup(_)
                | Broker::CommitOffsets(_)
                | Broker::ResetOffset(_)
                | Broker::UpdateSettings(_)
                | Broker::ReportJob(_)
                | Broker::FinishJob(_)
                | Broker::TrimEvents(_)
                | Broker::TrimReplies(_)
                | Broker::TrimRepliesByEpoch(_)
                | Broker::SetGuardRules(_)
                | Broker::SetWaitingRoom(_),
            ) => false,
            // These messages report events that have already happened.
            Self::Notification(
                Notification::Enqueue(_)
                | Notification::Report(_)
                | Notification::TrimNotifications(_)
                | Notification::RetryNotification(_)
                | Notification::IndexStatuses(_)
                | Notification::SetMailedFindings(_),
            )
            | Self::Sms(
                Sms::EnqueueMessages(_)
                | Sms::BeginMessages(_)
                | Sms::ReportMessages(_)
                | Sms::RetryMessage(_)
                | Sms::TrimMessages(_),
            ) => false,
            // A node with a larger disk is a way out.
            Self::Cluster(
                Cluster::RegisterNode(_)
                | Cluster::CreateJoinToken(_)
                | Cluster::RevokeJoinToken(_)
                | Cluster::RedeemJoinToken(_)
                | Cluster::AddAuthority(_)
                | Cluster::RetireAuthority(_)
                | Cluster::UpdateNode(_)
                | Cluster::SetNodeStanding(_)
                | Cluster::SetAutopilot(_)
                | Cluster::RaiseActiveVersion(_),
            ) => false,
            Self::Staff(Staff::InviteMember(_) | Staff::PutRole(_) | Staff::LinkAccount(_)) => true,
            // Staff have to sign in to make room.
            Self::Staff(
                Staff::ResetMember(_)
                | Staff::AcceptInvitation(_)
                | Staff::SignIn(_)
                | Staff::EndSessions(_)
                | Staff::ChangeCredentials(_)
                | Staff::AssignRole(_)
                | Staff::SetStanding(_)
                | Staff::RemoveMember(_)
                | Staff::DeleteRole(_)
                | Staff::SetRefundLimit(_)
                | Staff::AcceptWithoutPassword(_)
                | Staff::SignInWithoutPassword(_)
                | Staff::UnlinkAccount(_),
            ) => false,
            Self::Grant(Grant::CreateApp(_) | Grant::SetApp(_)) => true,
            // Without them no staff member could sign in to free space.
            Self::Grant(
                Grant::OpenGrant(_)
                | Grant::RotateGrant(_)
                | Grant::EndGrant(_)
                | Grant::ForgetApp(_)
                | Grant::RequestDevice(_)
                | Grant::AnswerDevice(_)
                | Grant::RedeemDevice(_)
                | Grant::AddIdTokenKey(_)
                | Grant::RetireIdTokenKey(_),
            ) => false,
            // A shorter retention frees space. What has happened is told in any case.
            Self::Audit(Audit::SetRetention(_) | Audit::TrimTrail(_) | Audit::TellOperation(_)) => false,
            // Without a certificate no client reaches the shop. Each command replaces a record.
            Self::Certificate(
                Certificate::BeginOrder(_)
                | Certificate::SaveAccount(_)
                | Certificate::OpenChallenges(_)
                | Certificate::SaveCertificate(_)
                | Certificate::KeepRequest(_),
            ) => false,
            Self::Passkey(Passkey::RenamePasskey(_) | Passkey::RemovePasskey(_)) => false,
            Self::Pricing(
                Pricing::PutPromotion(_)
                | Pricing::SetTax(_)
                | Pricing::SetShipping(_)
                | Pricing::SetPrices(_),
            )
            | Self::Order(Order::UpdateDetails(_)) => true,
            Self::Pricing(
                Pricing::DeletePromotion(_) | Pricing::ReportTaxCall(_) | Pricing::ReportTaxProblem(_),
            ) => false,
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::Command;
    use crate::broker::{AcquireLease, CreateTopic, Fence, TrimEvents};

    #[test]
    fn what_adds_data_can_wait() {
        let check = |command: Command, expect| assert_eq!(command.adds_data(), expect, "{}", command.name());
        check(CreateTopic { name: "t".into(), partitions: 1, retention_days: None }.into(), true);
        check(AcquireLease { queue: "mail".into(), holder: 1 }.into(), false);
        let fence = Fence { queue: "retention".into(), epoch: 1 };
        check(TrimEvents { fence, below: 9 }.into(), false);
    }
}
