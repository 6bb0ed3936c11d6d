use shop::calendar::{Date, UtcOffsets};
use shop::ids::{InvoiceId, OrderId};
use shop::invoice::{
    Buyer, Company, Counter, Event, ExchangeRate, Font, Fonts, Invoice, InvoiceSettings, Invoiced, Invoicing,
    IssueOn, Issued, Kind, Line, LineKind, LocalNumber, Missing, MissingRate, Note, NumberKind, Outcome,
    PaymentMeans, Reference, Rendering, Seller, Tax, TaxGroup, Warning,
};
use shop::ledger::{Class, Posting, Reason, Subject};
use shop::payment::Provider;
use shop::payment::offline::BankAccount;
use shop::pricing::tax::TaxReason;
use shop::user::Address;
use shop::{Currency, Money, Private, Timestamp};

use crate::{check, event, part, sixteen, value};

const AT: Timestamp = Timestamp::from_millis(1_795_359_600_500);

fn some(text: &str) -> Option<String> {
    Some(text.to_owned())
}

fn day(day: u8) -> Date {
    Date { year: 2026, month: 11, day }
}

fn credit_note() -> Invoice {
    let address = |name: &str| Address { name: name.into(), country: "DE".into(), ..Address::default() };
    let percent = "19".parse().expect("a rate");
    let area = "DE".parse().expect("an area");
    Invoice {
        kind: Kind::CreditNote,
        number: "CN-2026-000001".into(),
        is_test: false,
        issued_at: AT,
        date: day(22),
        order: OrderId(sixteen(1)),
        order_number: 1001,
        ordered_on: day(1),
        supplied_on: Some(day(3)),
        corrects: vec![Reference {
            id: InvoiceId(sixteen(2)),
            number: "INV-2026-000001".into(),
            date: day(2),
        }],
        language: "de".into(),
        seller: Seller {
            trading_name: "Tea".into(),
            address: address("Tea Ltd"),
            email: some("tea@example.com"),
            phone: some("+49 30 901820"),
            vat_id: some("DE123456788"),
            tax_number: some("12/345/67890"),
            footer: some("Footer"),
            exemption_note: some("Exempt"),
            registrations: Vec::new(),
            company: Company::default(),
            number_kind: None,
        },
        buyer: Some(Private(Buyer {
            email: "ada@example.com".into(),
            company: some("Engines"),
            vat_id: some("FR40303265045"),
            address: Some(address("Ada")),
            shipping_address: Some(address("Charles")),
            purchase_order: None,
            checkout_fields: Vec::new(),
            line_fields: Default::default(),
        })),
        keep_until: Date { year: 2036, month: 12, day: 31 },
        destination: some("DE"),
        currency: Currency::EUR,
        prices_include_tax: true,
        lines: vec![Line {
            kind: LineKind::Item,
            sku: "TEA-1".parse().ok(),
            title: "Sencha".into(),
            options: "100 g".into(),
            quantity: 2,
            unit_price: Some(600),
            discount: 10,
            net: 1000,
            tax: 190,
            group: 0,
        }],
        groups: vec![TaxGroup {
            services: Default::default(),
            reason: Some(TaxReason::Destination),
            net: 1000,
            taxes: vec![Tax { name: "VAT".into(), percent, area, amount: 190 }],
        }],
        settled: vec![(Provider::Stripe, 1100)],
        due_on: Some(day(30)),
        payment_instructions: some("By transfer"),
        authorized: 0,
        payment_means: None,
        replaces: Vec::new(),
        exchange_rate: None,
        prepaid_on: None,
        rendering: Rendering::First,
        texts: Vec::new(),
        notes: Vec::new(),
        fonts: Vec::new(),
        reason: None,
        warnings: Vec::new(),
    }
}

#[test]
fn invoice() {
    let id = InvoiceId(sixteen(2));
    let of = |found| event(shop::Event::Invoice(found));
    let issued = |kind| {
        let order_id = OrderId(sixteen(1));
        let total = Money::new(1190, Currency::EUR);
        of(Event::Issued(Issued { invoice_id: id, order_id, kind, number: "1".into(), total }))
    };
    let settings = InvoiceSettings {
        issue_on: IssueOn::Shipment,
        tax_number: some("12/345/67890"),
        footer: some("Footer"),
        exemption_note: some("Exempt"),
        ..InvoiceSettings::default()
    };
    let class = Class { reason: Some(TaxReason::GiftCard), taxes: vec![1] };
    let ledger = Invoiced {
        services: Vec::new(),
        documents: vec![id],
        replaced: 2,
        by_shipment: true,
        is_test: false,
        whole_lines: 3,
        refunds: 4,
        postings: vec![Posting { subject: Subject::Item(5), class, units: 2, net: 1000, taxes: vec![190] }],
    };
    let account = BankAccount {
        holder: "Tea Ltd".into(),
        iban: "DE02120300000000202051".into(),
        bic: Some("BYLADEM1001".into()),
        ..BankAccount::default()
    };
    let rate = ExchangeRate {
        currency: Currency::EUR,
        tax_currency: "GBP".parse().expect("a currency"),
        rate: "0.85".into(),
        valid_from: "2026-03-01".into(),
    };
    let missing_rate = MissingRate { currency: rate.currency, tax_currency: rate.tax_currency, date: day(2) };
    let with_rates = InvoiceSettings { exchange_rates: vec![rate.clone()], ..InvoiceSettings::default() };
    let mut detailed = Invoice {
        authorized: 90,
        payment_means: Some(PaymentMeans::Online),
        replaces: credit_note().corrects,
        exchange_rate: Some(rate),
        prepaid_on: Some(day(2)),
        rendering: Rendering::Second,
        texts: vec![[7; 32]],
        warnings: vec![
            Warning::MissingRegistrationNumber,
            Warning::MissingExchangeRate,
            Warning::StaleExchangeRate,
        ],
        notes: vec![Note::Goods],
        ..credit_note()
    };
    detailed.seller.registrations =
        vec![LocalNumber { area: "GB".parse().expect("an area"), number: "GB123456789".into() }];
    detailed.seller.company = Company {
        number: some("303265045"),
        register: some("RCS Lyon"),
        legal_form: some("SAS"),
        share_capital: some("1 EUR"),
        registered_office: some("Lyon"),
        directors: some("Ada"),
    };
    detailed.seller.number_kind = Some(NumberKind::Siren);
    let with_rates = InvoiceSettings { company: detailed.seller.company.clone(), ..with_rates };
    detailed.buyer.as_mut().expect("a buyer").0.purchase_order = some("PO-7");
    let font = Font {
        hash: [8; 32],
        name: "Sans".into(),
        bytes: 9,
        pieces: vec![[7; 32]],
        is_active: false,
        is_kept: true,
    };
    let found = vec![
        issued(Kind::Invoice),
        issued(Kind::CreditNote),
        of(Event::SettingsUpdated { revision: 2 }),
        part("outcome invoice.issued", &shop::Outcome::Invoice(Outcome::Issued(vec![id]))),
        value("Invoice", &credit_note()),
        value("InvoiceId", &id),
        value("Invoicing", &Invoicing { settings, since: AT, updated_at: AT.plus_millis(1), revision: 2 }),
        value("Invoiced", &ledger),
        value("Counter of a series", &Counter { next: 124, is_used: true }),
        value("UtcOffsets", &UtcOffsets(vec![(AT, -3_600)])),
        part("moments", &[IssueOn::Never, IssueOn::Payment, IssueOn::Shipment]),
        part("line kinds", &[LineKind::Item, LineKind::Shipping, LineKind::Goodwill]),
        part(
            "payment means",
            &[PaymentMeans::Other, PaymentMeans::Online, PaymentMeans::Cash, PaymentMeans::Transfer(account)],
        ),
        part("line kind of a deduction", &LineKind::Deduction),
        part("number kinds", &[NumberKind::Siren, NumberKind::Kvk, NumberKind::Krs, NumberKind::Rea]),
        part("notes on supplies", &[Note::Goods, Note::Services, Note::GoodsAndServices]),
        part("notes on payment", &[Note::LatePayment, Note::RecoveryCosts, Note::EarlyPayment]),
        part("third rendering", &Rendering::Third),
        part("fourth rendering", &Rendering::Fourth),
        part("warning of a company number", &Warning::MissingCompanyNumber),
        value("Invoice of version 10", &detailed),
        value("Invoice with a reason", &Invoice { reason: Some(Reason::Dispute), ..credit_note() }),
        value("Invoicing with exchange rates", &Invoicing { settings: with_rates, ..Invoicing::default() }),
        value("Invoice with fonts", &Invoice { fonts: vec![font.hash], ..credit_note() }),
        value("Fonts", &Fonts(vec![font])),
        part("subjects", &[Subject::Item(1), Subject::Shipping, Subject::Goodwill]),
        value("Missing", &Missing::Rate(missing_rate)),
        part("missing number of a registration", &Missing::RegistrationNumber),
        part("missing company number", &Missing::CompanyNumber),
    ];
    check("invoice", found);
}
