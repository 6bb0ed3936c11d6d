//! Checks that everything on disk has golden bytes: every event and outcome, and every table's value. `golden_log`
//! checks the commands.

use std::collections::BTreeSet;
use std::fs;
use std::path::PathBuf;

use serde::de::DeserializeOwned;
use shop::{
    audit, broker, cart, catalog, certificate, cluster, email, inventory, metadata, oauth, order, passkey,
    payment, pricing, sms, staff, storefront, tables, user,
};
use storage::Table;

use crate::variants::variants;

/// Returns every golden line: its name, and the bytes in hexadecimal.
fn lines() -> Vec<(String, String)> {
    let folder = PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("tests/golden");
    let files = fs::read_dir(folder).expect("the folder is there").map(|file| file.expect("a file").path());
    // The recorded logs have no names.
    let is_of_lines = |path: &PathBuf| {
        let name = path.file_name().and_then(|name| name.to_str()).unwrap_or_default();
        name.ends_with(".txt") && !name.starts_with("log")
    };
    let texts = files.filter(is_of_lines).map(|path| fs::read_to_string(path).expect("a text"));
    let lines = texts.flat_map(|text| text.lines().map(str::to_owned).collect::<Vec<_>>());
    lines
        .filter_map(|line| line.rsplit_once(' ').map(|(name, hex)| (name.to_owned(), hex.to_owned())))
        .collect()
}

/// Checks that there is a line `word …` for every variant of every slice's enum in `T`. The first two bytes
/// of the line are the variant's positions.
fn check<T: DeserializeOwned>(word: &str) {
    let lines = lines();
    let slices = variants::<T>(None);
    assert!(slices.len() > 5, "{word}: the slices are not found");
    let mut found = 0;
    for (slice, slice_name) in (0..).zip(slices) {
        for (position, variant) in variants::<T>(Some(slice)).iter().enumerate() {
            let begins = format!("{slice:02x}{position:02x}");
            let is_it = |(name, hex): &(String, String)| {
                name.starts_with(&format!("{word} ")) && hex.starts_with(&begins)
            };
            assert!(lines.iter().any(is_it), "add golden bytes of the {word} {slice_name}::{variant}");
            found += 1;
        }
    }
    assert!(found > slices.len(), "{word}: the slices' variants are not found");
}

#[test]
fn every_event_has_golden_bytes() {
    check::<shop::Event>("event");
}

#[test]
fn every_outcome_has_golden_bytes() {
    check::<shop::Outcome>("outcome");
}

/// The reason of a stock movement decides the type of its event.
#[test]
fn every_reason_of_a_movement_has_golden_bytes() {
    let names: BTreeSet<String> = lines().into_iter().map(|(name, _)| name).collect();
    for reason in variants::<inventory::Reason>(None) {
        let wanted = format!("reason {reason}");
        assert!(names.contains(&wanted), "add golden bytes of `{wanted}`");
    }
}

macro_rules! tables {
    ($($table:ty,)*) => {
        vec![$((<$table>::PREFIX, <$table>::NAME, std::any::type_name::<<$table as Table>::Value>()),)*]
    };
}

#[test]
fn every_table_s_value_has_golden_bytes() {
    let tables = tables![
        broker::Events,
        shop::idempotency::Replies,
        shop::idempotency::RepliesByEpoch,
        broker::Topics,
        broker::Groups,
        broker::Offsets,
        broker::KafkaGroups,
        shop::past_order::PastOrders,
        shop::past_order::PastOrdersByNumber,
        shop::past_order::PastOrdersByCustomer,
        shop::webhook::Endpoints,
        shop::webhook::Progresses,
        shop::webhook::Deliveries,
        shop::settings::SettingsTable,
        shop::lease::Leases,
        shop::label::LabelWork,
        shop::label::LabelsByTime,
        shop::job::Jobs,
        user::Clients,
        user::ApiKeys,
        user::Customers,
        user::CustomersByEmail,
        user::CustomersByPhone,
        user::application::Applications,
        user::application::ApplicationsByStatus,
        user::CustomersByOwner,
        user::SigningKeys,
        user::SignInCodes,
        user::SignInCodesByAddress,
        user::AccountMails,
        user::Sessions,
        user::SessionsByCustomer,
        user::UnprovenCustomers,
        user::EmailChanges,
        user::EmailChangesByCustomer,
        catalog::Products,
        catalog::ProductsBySlug,
        catalog::ProductsByStatus,
        catalog::ProductsByCategory,
        catalog::Skus,
        catalog::Categories,
        catalog::OldSlugs,
        catalog::Fields,
        catalog::DeletedFields,
        catalog::PrivateFiles,
        catalog::FileUploads,
        catalog::sku_history::SkuHistories,
        catalog::ImageSizes,
        storefront::StorefrontTable,
        storefront::ServicesTable,
        storefront::Pages,
        storefront::Articles,
        storefront::ArticlesByTime,
        storefront::Redirects,
        storefront::Themes,
        storefront::ThemeFiles,
        storefront::LiveThemeTable,
        shop::design::LiveDesign,
        shop::design::DesignStateTable,
        shop::design::EarlierDesigns,
        storefront::OwnLanguagesTable,
        storefront::LanguageTexts,
        storefront::InvoiceTexts,
        inventory::Locations,
        inventory::Stock,
        cart::Carts,
        cart::CartPrices,
        cart::CartCustomers,
        cart::CartCheckouts,
        cart::CartsByEmail,
        cart::CustomerCarts,
        order::Orders,
        order::OrdersByStatus,
        order::OrdersByCustomer,
        payment::PaymentWork,
        payment::UnmatchedObjects,
        payment::ResolvedObjects,
        payment::PaymentsByState,
        payment::StatesIndexed,
        payment::FailedRefunds,
        payment::FailedRefundsIndexed,
        payment::RefundsToSend,
        email::Notifications,
        email::NotificationsDue,
        email::Cursor,
        email::NotificationsByStatus,
        email::StatusesIndexed,
        cluster::Nodes,
        cluster::JoinTokens,
        cluster::Authorities,
        cluster::ClusterSettingsTable,
        cluster::Raises,
        sms::Messages,
        sms::MessagesDue,
        sms::MessagesByStatus,
        sms::Cursor,
        staff::Members,
        staff::MembersByEmail,
        staff::Invitations,
        staff::Roles,
        staff::Sessions,
        staff::SessionsByMember,
        staff::SettingsTable,
        oauth::Apps,
        oauth::Grants,
        oauth::GrantsByPerson,
        oauth::Consents,
        oauth::DeviceRequests,
        oauth::DeviceRequestsByCode,
        oauth::IdTokenKeys,
        audit::Trail,
        audit::Changes,
        audit::TrailBySubject,
        audit::RetentionTable,
        shop::import::Imports,
        shop::import::Items,
        shop::import::ImportsByExpiry,
        certificate::Accounts,
        certificate::Certificates,
        certificate::PendingChallenges,
        certificate::Tries,
        passkey::Passkeys,
        passkey::PasskeysByCredential,
        passkey::UsedAssertions,
        user::OutsideAccounts,
        user::OutsideAccountsByCustomer,
        staff::StaffAccounts,
        staff::StaffAccountsByMember,
        oauth::MisuseNotices,
        order::GuestOrders,
        order::GuestOrdersIndexed,
        order::LedgersOpened,
        order::drafts::Drafts,
        order::drafts::PlacedDrafts,
        certificate::RequestedCertificate,
        shop::guard::GuardTable,
        shop::guard::UsedTickets,
        shop::providers::StripeTable,
        shop::providers::health::StripeHealthTable,
        shop::providers::ConnectionTable,
        shop::providers::MailServerTable,
        shop::meta::MetaAccountTable,
        shop::meta::Purchases,
        shop::meta::PurchasesDue,
        shop::meta::PurchasesByStatus,
        email::EmailSettingsTable,
        email::MailedFindingsTable,
        email::PaymentReminders,
        email::SentBeforeRestore,
        shop::restore::LastRestore,
        shop::restore::Reconciliations,
        pricing::RulesChanged,
        pricing::promotion::Promotions,
        pricing::promotion::PromotionsByCode,
        pricing::promotion::AutomaticPromotions,
        pricing::promotion::uses::PromotionUses,
        pricing::promotion::codes::SingleUseCodes,
        pricing::promotion::codes::CodeCounts,
        pricing::tax::Tax,
        pricing::tax::transactions::TaxRecords,
        pricing::tax::transactions::TaxCalls,
        pricing::tax::problems::TaxProblems,
        pricing::shipping::Shipping,
        pricing::history::PriceHistories,
        metadata::ByMetadata,
        payment::gift_card::GiftCards,
        payment::gift_card::GiftCardsByCode,
        payment::gift_card_details::GiftCardDetails,
        payment::gift_card_details::GiftCardsByCustomer,
        payment::gift_card_limit::IssuedByMember,
        order::gift_cards::GiftCardsToIssue,
        order::guest_holds::GuestHolds,
        order::customer_units::CustomerUnits,
        shop::cart::CartRecipients,
        payment::PaymentDeadlines,
        payment::OpenDisputes,
        payment::DisputeLosses,
        payment::gift_card_history::GiftCardHistory,
        shop::views::Views,
        shop::invoice::Invoices,
        shop::invoice::InvoicesByNumber,
        shop::invoice::Ledgers,
        shop::invoice::InvoicingTable,
        shop::invoice::Counters,
        shop::invoice::InvoicesToErase,
        shop::calendar::UtcOffsetsTable,
        shop::returns::queries::ReturnLists,
        shop::returns::texts::ReturnTexts,
        shop::returns::ReturnSettingsTable,
        shop::withdrawal::Withdrawals,
        shop::withdrawal::WithdrawalQueues,
        shop::withdrawal::OrderWithdrawals,
        shop::subscriber::Subscribers,
        shop::subscriber::SubscribersByEmail,
        shop::subscriber::Notices,
        shop::subscriber::NoticeQueues,
        shop::subscriber::NoticesByEmail,
        shop::subscriber::StockWaitlist,
        shop::subscriber::FormCounts,
        order::notes::OrderNotes,
    ];
    let lines = lines();
    let has_line = |value: &str| {
        let wanted = format!("value {value}");
        lines.iter().any(|(name, _)| *name == wanted || name.starts_with(&format!("{wanted} ")))
    };
    for (_, table, value) in &tables {
        let value = value.rsplit("::").next().unwrap_or_default();
        assert!(has_line(value), "add golden bytes of `value {value}`, which {table} has");
    }
    let listed: BTreeSet<u8> = tables.iter().map(|(prefix, _, _)| *prefix).collect();
    let known: BTreeSet<u8> = tables::ALL.iter().copied().collect();
    assert_eq!((tables.len(), tables::ALL.len()), (listed.len(), known.len()), "a prefix is one table's own");
    assert_eq!(listed, known, "list the new table here, and add golden bytes of its value");
}
