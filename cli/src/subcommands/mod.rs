//! The nouns of the command line, each with its verbs.

mod alert;
mod api;
mod article;
mod audit;
mod authority;
mod autopilot;
mod backup;
mod books;
mod cache;
mod category;
mod client;
mod clock;
mod config;
mod connection;
mod customer;
mod design;
mod doctor;
mod draft;
mod email;
mod explain;
mod export;
pub mod extension;
mod extension_check;
mod field;
mod file;
mod gift_card;
mod group;
mod guard;
mod import;
mod input;
mod invoice;
mod job;
mod label;
mod language;
mod leader;
mod location;
mod login;
mod lookup;
mod media;
mod member;
mod meta;
mod node;
mod notification;
mod order;
mod page;
mod payment;
mod paypal;
mod pricing;
mod product;
mod profile;
mod read_model;
mod redirect;
mod report;
mod returns;
mod role;
mod saved_view;
mod search;
mod sendcloud;
mod service;
mod settings;
mod setup;
mod signing_key;
mod sms;
mod snapshot;
pub mod sql;
mod staff;
mod status;
mod stock;
mod storefront;
mod stripe;
mod subscriber;
mod telemetry;
mod theme;
mod token;
mod topic;
mod upgrade;
mod webhook;
mod withdrawal;
mod words;

use std::path::PathBuf;

use crate::context::Context;
use crate::failure::Failure;

/// What a command is about.
#[derive(Debug, clap::Subcommand)]
pub enum Noun {
    Status(status::Status),
    Search(search::Search),
    #[command(subcommand)]
    Product(product::Product),
    #[command(subcommand, visible_alias = "collection")]
    Category(category::Category),
    #[command(subcommand)]
    Field(field::Field),
    #[command(subcommand)]
    File(file::File),
    #[command(subcommand)]
    Storefront(storefront::Storefront),
    #[command(subcommand)]
    Design(design::Design),
    #[command(subcommand)]
    Page(page::Page),
    #[command(subcommand)]
    Article(article::Article),
    #[command(subcommand)]
    Language(language::Language),
    #[command(subcommand)]
    Redirect(redirect::Redirect),
    #[command(subcommand)]
    Service(service::Service),
    #[command(subcommand)]
    Stock(stock::Stock),
    #[command(subcommand)]
    Location(location::Location),
    #[command(subcommand)]
    Price(pricing::Price),
    #[command(subcommand)]
    Promotion(pricing::Promotion),
    #[command(subcommand)]
    Tax(pricing::Tax),
    #[command(subcommand)]
    Shipping(pricing::Shipping),
    #[command(subcommand)]
    Order(order::Order),
    #[command(subcommand)]
    Draft(draft::Draft),
    #[command(subcommand)]
    Label(label::Label),
    #[command(subcommand)]
    Withdrawal(withdrawal::Withdrawal),
    #[command(subcommand)]
    Return(Box<returns::Return>),
    #[command(subcommand)]
    Customer(customer::Customer),
    #[command(subcommand)]
    Subscriber(subscriber::Subscriber),
    #[command(subcommand)]
    Payment(payment::Payment),
    #[command(subcommand)]
    Invoice(invoice::Invoice),
    #[command(subcommand)]
    GiftCard(gift_card::GiftCard),
    #[command(subcommand)]
    Report(report::Report),
    #[command(subcommand)]
    Books(books::Books),
    #[command(subcommand)]
    Notification(notification::Notification),
    #[command(subcommand)]
    Sms(sms::Sms),
    #[command(subcommand)]
    Settings(settings::Settings),
    Setup(setup::Setup),
    Dump(snapshot::Dump),
    Diff(snapshot::Diff),
    Apply(snapshot::Apply),
    Api(api::Api),
    #[command(subcommand)]
    Stripe(stripe::Stripe),
    #[command(subcommand)]
    Paypal(paypal::Paypal),
    #[command(subcommand)]
    Meta(meta::Meta),
    #[command(subcommand)]
    Sendcloud(sendcloud::Sendcloud),
    #[command(subcommand)]
    Email(email::Email),
    #[command(subcommand)]
    Theme(theme::Theme),
    #[command(subcommand)]
    Client(client::Client),
    #[command(subcommand)]
    SigningKey(signing_key::SigningKey),
    #[command(subcommand)]
    Staff(staff::Staff),
    #[command(subcommand)]
    Role(role::Role),
    #[command(subcommand)]
    Token(token::Token),
    #[command(subcommand)]
    Authority(authority::Authority),
    #[command(subcommand)]
    Topic(topic::Topic),
    #[command(subcommand)]
    Group(group::Group),
    #[command(subcommand)]
    Webhook(webhook::Webhook),
    #[command(subcommand)]
    Connection(connection::Connection),
    #[command(subcommand)]
    Extension(extension::Extension),
    #[command(subcommand)]
    Member(member::Member),
    #[command(subcommand)]
    Node(node::Node),
    #[command(subcommand)]
    Leader(leader::Leader),
    Config(config::Config),
    #[command(subcommand)]
    Autopilot(autopilot::Autopilot),
    #[command(subcommand)]
    Clock(clock::Clock),
    #[command(subcommand)]
    Upgrade(upgrade::Upgrade),
    Audit(audit::Audit),
    Sql(sql::Sql),
    #[command(subcommand)]
    View(saved_view::View),
    #[command(subcommand)]
    Import(import::Import),
    #[command(subcommand)]
    Export(export::Export),
    #[command(subcommand)]
    Backup(backup::Backup),
    #[command(subcommand)]
    Job(job::Job),
    #[command(subcommand)]
    Cache(cache::Cache),
    Explain(explain::Explain),
    #[command(subcommand)]
    Profile(profile::Profile),
    #[command(subcommand)]
    Guard(guard::Guard),
    Login(login::Login),
    Logout(login::Logout),
    Doctor(doctor::Doctor),
    #[command(subcommand)]
    Alert(alert::Alert),
    Logs(telemetry::Logs),
    Trace(telemetry::Trace),
    Top(telemetry::Top),
    /// Write man pages and shell completions to a directory, for packaging
    #[command(hide = true)]
    Documents {
        #[arg(value_name = "DIR")]
        directory: PathBuf,
    },
}

impl Noun {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        match self {
            Self::Status(verb) => verb.run(context).await,
            Self::Search(verb) => verb.run(context).await,
            Self::Product(verb) => verb.run(context).await,
            Self::Field(verb) => verb.run(context).await,
            Self::File(verb) => verb.run(context).await,
            Self::Category(verb) => verb.run(context).await,
            Self::Design(verb) => verb.run(context).await,
            Self::Storefront(verb) => verb.run(context).await,
            Self::Article(verb) => verb.run(context).await,
            Self::Page(verb) => verb.run(context).await,
            Self::Language(verb) => verb.run(context).await,
            Self::Redirect(verb) => verb.run(context).await,
            Self::Service(verb) => verb.run(context).await,
            Self::Stock(verb) => verb.run(context).await,
            Self::Location(verb) => verb.run(context).await,
            Self::Price(verb) => verb.run(context).await,
            Self::GiftCard(verb) => verb.run(context).await,
            Self::Promotion(verb) => verb.run(context).await,
            Self::Tax(verb) => verb.run(context).await,
            Self::Shipping(verb) => verb.run(context).await,
            Self::Order(verb) => verb.run(context).await,
            Self::Draft(verb) => verb.run(context).await,
            Self::Label(verb) => verb.run(context).await,
            Self::Withdrawal(verb) => verb.run(context).await,
            Self::Subscriber(verb) => verb.run(context).await,
            Self::Return(verb) => verb.run(context).await,
            Self::Customer(verb) => verb.run(context).await,
            Self::Payment(verb) => verb.run(context).await,
            Self::Invoice(verb) => verb.run(context).await,
            Self::Report(verb) => verb.run(context).await,
            Self::Books(verb) => verb.run(context).await,
            Self::Notification(verb) => verb.run(context).await,
            Self::Sms(verb) => verb.run(context).await,
            Self::Settings(verb) => verb.run(context).await,
            Self::Setup(verb) => verb.run(context).await,
            Self::Dump(verb) => verb.run(context).await,
            Self::Diff(verb) => verb.run(context).await,
            Self::Apply(verb) => verb.run(context).await,
            Self::Api(verb) => verb.run(context).await,
            Self::Stripe(verb) => verb.run(context).await,
            Self::Paypal(verb) => verb.run(context).await,
            Self::Sendcloud(verb) => verb.run(context).await,
            Self::Meta(verb) => verb.run(context).await,
            Self::Email(verb) => verb.run(context).await,
            Self::Theme(verb) => verb.run(context).await,
            Self::Client(verb) => verb.run(context).await,
            Self::SigningKey(verb) => verb.run(context).await,
            Self::Staff(verb) => verb.run(context).await,
            Self::Role(verb) => verb.run(context).await,
            Self::Token(verb) => verb.run(context).await,
            Self::Authority(verb) => verb.run(context).await,
            Self::Topic(verb) => verb.run(context).await,
            Self::Group(verb) => verb.run(context).await,
            Self::Webhook(verb) => verb.run(context).await,
            Self::Connection(verb) => verb.run(context).await,
            Self::Extension(verb) => verb.run(context).await,
            Self::Member(verb) => verb.run(context).await,
            Self::Node(verb) => verb.run(context).await,
            Self::Config(config) => config.run(context).await,
            Self::Leader(verb) => verb.run(context).await,
            Self::Autopilot(verb) => verb.run(context).await,
            Self::Clock(verb) => verb.run(context).await,
            Self::Upgrade(verb) => verb.run(context).await,
            Self::Audit(verb) => verb.run(context).await,
            Self::Sql(verb) => verb.run(context).await,
            Self::View(verb) => verb.run(context).await,
            Self::Export(verb) => verb.run(context).await,
            Self::Backup(verb) => verb.run(context).await,
            Self::Guard(verb) => verb.run(context).await,
            Self::Import(verb) => verb.run(context).await,
            Self::Job(verb) => verb.run(context).await,
            Self::Cache(verb) => verb.run(context).await,
            Self::Alert(verb) => verb.run(context).await,
            Self::Doctor(verb) => verb.run(context).await,
            Self::Logs(verb) => verb.run(context).await,
            Self::Trace(verb) => verb.run(context).await,
            Self::Top(verb) => verb.run(context).await,
            // These verbs need no shop, so `main` has already run them.
            Self::Explain(_)
            | Self::Profile(_)
            | Self::Login(_)
            | Self::Logout(_)
            | Self::Documents { .. } => Ok(()),
        }
    }
}
