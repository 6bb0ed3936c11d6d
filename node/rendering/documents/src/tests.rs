mod fonts;

use serde_json::json;
use sha2::{Digest, Sha256};
use shop::calendar::Date;
use shop::invoice::{
    Buyer, Company, ExchangeRate, Invoice, Kind, Line, LineKind, LocalNumber, Note, PaymentMeans, Reference,
    Rendering, Seller, Tax, TaxGroup,
};
use shop::payment::Provider;
use shop::payment::offline::BankAccount;
use shop::pricing::Area;
use shop::pricing::tax::TaxReason;
use shop::user::Address;
use shop::{Currency, Private, Timestamp, ids};
use shopnode_languages::{Texts, built_in};

use crate::flow::Mark;
use crate::font::Fonts;
use crate::{Document, Error, Obstacle, file_name, layout};

const DAY: Date = Date { year: 2026, month: 3, day: 9 };
const ISSUED: Timestamp = Timestamp::from_millis(1_773_050_400_000);

fn address(name: &str, line1: &str, code: &str, city: &str, country: &str) -> Address {
    let [name, line1, city, country] = [name, line1, city, country].map(str::to_owned);
    Address { name, line1, city, country, postal_code: Some(code.into()), ..Address::default() }
}

fn item(title: &str, quantity: u32, [price, discount, net, tax]: [i64; 4], group: u16) -> Line {
    let kind = LineKind::Item;
    let title = title.into();
    let options = String::new();
    let unit_price = Some(price);
    Line { kind, sku: None, title, options, quantity, unit_price, discount, net, tax, group }
}

fn other(kind: LineKind, title: &str, net: i64, tax: i64, group: u16) -> Line {
    Line { kind, unit_price: None, ..item(title, 0, [0, 0, net, tax], group) }
}

fn taxed(net: i64, taxes: &[(&str, &str, i64)]) -> TaxGroup {
    let tax = |(name, percent, amount): &(&str, &str, i64)| Tax {
        name: (*name).into(),
        percent: serde_json::from_value((*percent).into()).unwrap(),
        area: Area::default(),
        amount: *amount,
    };
    TaxGroup {
        reason: Some(TaxReason::Destination),
        services: Default::default(),
        net,
        taxes: taxes.iter().map(tax).collect(),
    }
}

/// Gross prices at two rates, 10% off, and shipping that is taxed as the goods are.
fn invoice() -> Invoice {
    let home = address("Ada Lovelace", "Kastanienallee 12", "10435", "Berlin", "DE");
    let coffee = item("Ethiopia Guji coffee", 2, [890, 178, 1497, 105], 0);
    Invoice {
        kind: Kind::Invoice,
        number: "INV-2026-000123".into(),
        is_test: false,
        issued_at: ISSUED,
        date: DAY,
        order: ids::OrderId::least_at(ISSUED),
        order_number: 1042,
        ordered_on: Date { day: 7, ..DAY },
        supplied_on: Some(DAY),
        corrects: Vec::new(),
        language: "en".into(),
        seller: Seller {
            trading_name: "Tern & Field".into(),
            address: address("Tern & Field GmbH", "Torstraße 140", "10119", "Berlin", "DE"),
            email: Some("hello@tern.example".into()),
            phone: Some("+49 30 901820".into()),
            vat_id: Some("DE123456789".into()),
            tax_number: None,
            footer: Some(
                "Tern & Field GmbH · Amtsgericht Charlottenburg HRB 123456 · Director: Mia Kern".into(),
            ),
            exemption_note: None,
            registrations: Vec::new(),
            company: Company::default(),
            number_kind: None,
        },
        buyer: Some(Private(Buyer {
            email: "ada@example.com".into(),
            company: None,
            vat_id: None,
            address: Some(home.clone()),
            shipping_address: Some(home),
            purchase_order: None,
            checkout_fields: Vec::new(),
            line_fields: Default::default(),
        })),
        keep_until: Date { year: 2036, month: 12, day: 31 },
        destination: Some("DE".into()),
        currency: Currency::EUR,
        prices_include_tax: true,
        lines: vec![
            Line { options: "250 g, whole beans".into(), ..coffee },
            item("Stoneware mug", 1, [1490, 149, 1127, 214], 1),
            other(LineKind::Shipping, "Standard delivery", 250, 17, 0),
            other(LineKind::Shipping, "Standard delivery", 187, 36, 1),
        ],
        groups: vec![taxed(1747, &[("VAT", "7", 122)]), taxed(1314, &[("VAT", "19", 250)])],
        settled: vec![(Provider::Stripe, 3433)],
        due_on: None,
        payment_instructions: None,
        authorized: 0,
        payment_means: None,
        replaces: Vec::new(),
        exchange_rate: None,
        prepaid_on: None,
        rendering: Rendering::Second,
        texts: Vec::new(),
        notes: Vec::new(),
        fonts: Vec::new(),
        reason: None,
        warnings: Vec::new(),
    }
}

fn buyer(invoice: &mut Invoice) -> &mut Buyer {
    &mut invoice.buyer.as_mut().unwrap().0
}

/// One line of 100.00 for each reason, to a business in Greece.
fn untaxed(reasons: &[Option<TaxReason>]) -> Invoice {
    let mut invoice = Invoice { settled: Vec::new(), destination: Some("GR".into()), ..invoice() };
    invoice.groups = reasons
        .iter()
        .map(|reason| TaxGroup {
            reason: *reason,
            services: Default::default(),
            net: 10_000,
            taxes: Vec::new(),
        })
        .collect();
    let line =
        |group| Line { unit_price: None, ..item("Чайник «Ёлка»", 3, [0, 0, 10_000, 0], group) };
    invoice.lines = (0..reasons.len() as u16).map(line).collect();
    *buyer(&mut invoice) = Buyer {
        email: "eleni@example.com".into(),
        company: Some("Καφές Α.Ε.".into()),
        vat_id: Some("EL094259216".into()),
        address: Some(address("Ελένη Παπαδοπούλου", "Ερμού 15", "105 63", "Αθήνα", "GR")),
        shipping_address: None,
        purchase_order: None,
        checkout_fields: Vec::new(),
        line_fields: Default::default(),
    };
    invoice
}

/// An unpaid invoice of a company in a country to a business, in its language.
fn national(country: &str, vat_id: &str, company: serde_json::Value) -> Invoice {
    let mut invoice = Invoice {
        language: country.to_lowercase(),
        destination: Some(country.into()),
        settled: vec![(Provider::GiftCard, 1000)],
        due_on: Some(Date { day: 23, ..DAY }),
        ..invoice()
    };
    let seller = &mut invoice.seller;
    seller.address.name = "Tern & Field".into();
    seller.address.country = country.into();
    seller.vat_id = Some(vat_id.into());
    seller.footer = None;
    seller.company = serde_json::from_value(company).unwrap();
    let buyer = buyer(&mut invoice);
    buyer.company = Some("Café Łoś".into());
    buyer.vat_id = Some("FR44732829320".into());
    buyer.address.iter_mut().for_each(|address| address.country = country.into());
    invoice.add_national(true, || Ok::<_, ()>(Note::Goods)).unwrap();
    invoice
}

/// The states that a record can be in.
fn examples() -> Vec<(&'static str, Invoice)> {
    let with = |mut invoice: Invoice, change: &dyn Fn(&mut Invoice)| {
        change(&mut invoice);
        invoice
    };
    let single = |currency: &str, line: Line, taxes: &[(&str, &str, i64)]| Invoice {
        currency: currency.parse().unwrap(),
        groups: vec![taxed(line.net, taxes)],
        lines: vec![line],
        settled: Vec::new(),
        ..invoice()
    };
    let due = with(invoice(), &|invoice| {
        invoice.language = "de-AT".into();
        invoice.is_test = true;
        invoice.supplied_on = None;
        invoice.settled = vec![(Provider::GiftCard, 1000)];
        invoice.due_on = Some(Date { day: 23, ..DAY });
        invoice.payment_instructions = Some("Tern & Field GmbH\nIBAN DE02 1203 0000 0000 2020 51".into());
        buyer(invoice).shipping_address =
            Some(address("Max Kern", "Elbchaussee 3", "22765", "Hamburg", "DE"));
    });
    let credit = with(invoice(), &|invoice| {
        invoice.kind = Kind::CreditNote;
        invoice.number = "CN-2026-000007".into();
        let id = ids::InvoiceId::least_at(ISSUED);
        invoice.corrects = ["INV-2026-000123", "INV-2026-000131"]
            .map(|number| Reference { id, number: number.into(), date: DAY })
            .into();
        invoice.lines = vec![
            item("Stoneware mug", 1, [1490, 0, 1252, 238], 0),
            other(LineKind::Goodwill, "", -252, -48, 0),
        ];
        invoice.groups = vec![taxed(1000, &[("VAT", "19", 190)])];
        invoice.settled = vec![(Provider::Stripe, 1000)];
    });
    let long = with(single("EUR", item("", 1, [119, 0, 100, 19], 0), &[]), &|invoice| {
        let line = invoice.lines.remove(0);
        invoice.lines =
            (1..=100).map(|at| Line { title: format!("Article {at}."), ..line.clone() }).collect();
        invoice.lines[3].title += &"Donaudampfschiff".repeat(12);
        invoice.lines[4].title += &" A title that goes on".repeat(9);
        invoice.groups = vec![taxed(10_000, &[("VAT", "19", 1900)])];
    });
    let hostile = with(invoice(), &|invoice| {
        invoice.lines[0].title = "中 Cafe\u{301} x\u{301} \u{202e}<b>&\u{1}\u{ffff}\r😀".into();
        invoice.lines[1].title = "中".repeat(900);
        invoice.seller.trading_name = "</rdf:RDF> /Length 1 \u{1}\nxref\ntrailer".into();
        invoice.seller.footer = Some("A line\n".repeat(90));
        buyer(invoice).address =
            Some(address(&"中".repeat(200), &"W".repeat(200), "10000", "Prishtinë", "XK"));
    });
    let quebec = single(
        "CAD",
        item("Parka", 1, [10_000, 0, 10_000, 1498], 0),
        &[("GST", "5", 500), ("QST", "9.975", 998)],
    );
    let quebec = with(quebec, &|invoice| {
        invoice.prices_include_tax = false;
        invoice.seller.vat_id = Some("123456789RT0001".into());
        invoice.seller.address = address("Tern Inc.", "1 Rue Peel", "H3C 0L9", "Montréal", "CA");
    });
    let pickup = with(untaxed(&[Some(TaxReason::IntraCommunitySupply)]), &|invoice| {
        invoice.destination = None;
        invoice.supplied_on = None;
        buyer(invoice).address = None;
    });
    let small_business = with(untaxed(&[None]), &|invoice| {
        invoice.seller.vat_id = None;
        invoice.seller.tax_number = Some("37/123/45678".into());
        invoice.seller.exemption_note = Some("Small business under § 19 UStG.".into());
    });
    let mixed = [
        TaxReason::IntraCommunitySupply,
        TaxReason::ReverseCharge,
        TaxReason::GiftCard,
        TaxReason::ExemptGoods,
        TaxReason::ZeroRated,
    ];
    let transfer = with(due.clone(), &|invoice| {
        let account = BankAccount {
            holder: "Tea Ltd".into(),
            iban: "DE02120300000000202051".into(),
            bic: Some("BYLADEM1001".into()),
            ..BankAccount::default()
        };
        invoice.payment_means = Some(PaymentMeans::Transfer(account));
        buyer(invoice).purchase_order = Some("PO-7".into());
    });
    let fee =
        with(credit.clone(), &|invoice| invoice.lines[1] = other(LineKind::Deduction, "Mug", -252, -48, 0));
    let london = with(invoice(), &|invoice| {
        invoice.seller.registrations =
            vec![LocalNumber { area: "GB".parse().expect("an area"), number: "GB123456789".into() }];
        invoice.exchange_rate = Some(ExchangeRate {
            currency: Currency::EUR,
            tax_currency: "GBP".parse().expect("a currency"),
            rate: "0.85".into(),
            valid_from: "2026-03-01".into(),
        });
    });
    let alphabets = with(invoice(), &|invoice| {
        let [face, _] = Fonts::load().unwrap().faces;
        invoice.lines[0].title = ('!'..='\u{ffff}').filter(|c| face.id(*c) != 0).collect();
    });
    let most = 10_000_000_000_000;
    vec![
        ("gross", invoice()),
        ("due", due),
        ("credit", credit),
        ("long", long),
        ("hostile", hostile),
        ("quebec", quebec),
        ("pickup", pickup),
        ("small-business", small_business),
        ("mixed", untaxed(&mixed.map(Some))),
        ("export", untaxed(&[Some(TaxReason::Export)])),
        ("gift-card", untaxed(&[Some(TaxReason::GiftCard)])),
        ("no-tax", untaxed(&[None])),
        ("large", single("CHF", item("Yacht", 1, [most, most / 2, most / 2, 0], 0), &[("VAT", "0", 0)])),
        ("yen", single("JPY", item("Tea", 3, [333, 0, 925, 74], 0), &[("Tax", "8", 74)])),
        ("dinar", single("BHD", item("Dates", 2, [5495, 0, 9991, 999], 0), &[("VAT", "10", 999)])),
        ("rounding", single("JPY", item("Tea", 1, [1081, 0, 999, 82], 0), &[("Tax", "8", 82)])),
        ("transfer", transfer),
        ("authorized", Invoice { settled: Vec::new(), authorized: 3433, ..invoice() }),
        ("fee", fee),
        ("london", london),
        ("alphabets", alphabets),
        (
            "fr",
            national(
                "FR",
                "FR40303265045",
                json!({"legal_form": "SAS", "share_capital": "10 000 €", "register": "RCS Lyon"}),
            ),
        ),
        ("nl", national("NL", "NL123456782B01", json!({"number": "1234 5678"}))),
        (
            "es",
            national(
                "ES",
                "ESB12345674",
                json!({"register": "Registro Mercantil de Madrid", "number": "hoja M-78901"}),
            ),
        ),
        (
            "it",
            national("IT", "IT00743110157", json!({"number": "MI-1234567", "registered_office": "Milano"})),
        ),
        (
            "pl",
            national(
                "PL",
                "PL5260250274",
                json!({"number": "0000123456", "share_capital": "5000 zł", "directors": "Ewa Żak"}),
            ),
        ),
        ("erased", Invoice { buyer: None, ..invoice() }),
    ]
}

fn example(name: &str) -> Invoice {
    examples().into_iter().find(|(known, _)| *known == name).unwrap().1
}

fn document(invoice: &Invoice) -> Document {
    Document::read(&shop::testing::Harness::new().view(), invoice.clone()).unwrap()
}

fn pdf(invoice: &Invoice) -> Result<Vec<u8>, Error> {
    crate::pdf(&document(invoice), &fonts::read)
}

fn xml(invoice: &Invoice) -> Result<String, Error> {
    crate::xml(&document(invoice))
}

/// Returns the texts of each page, with `|` between them.
fn pages(invoice: &Invoice) -> Vec<String> {
    let layout = layout::lay_out(
        &document(invoice),
        &Fonts::load().unwrap(),
        crate::cii::write(&document(invoice)).err(),
    );
    let text = |mark: &Mark| match mark {
        Mark::Text { run, .. } => format!("{}|", run.text.replace('\u{a0}', " ")),
        Mark::Area { .. } => String::new(),
    };
    layout.pages.iter().map(|page| page.iter().map(text).collect()).collect()
}

#[track_caller]
fn assert_has(text: &str, parts: &[&str]) {
    for part in parts {
        assert!(text.contains(part), "{part:?} is not in {text}");
    }
}

/// A new digest means that issued documents change with the next release. Add a `Rendering` instead.
#[test]
fn a_record_always_gives_the_same_bytes() {
    let pinned = [
        (Rendering::First, "gross", "4f79093a8b93d7093bafc3f67b3fba40b755c1651d7b4b0c27c48c390d9592b0"),
        (Rendering::First, "hostile", "4d5af4066633ab152c7683671dfa3a132dae5efcb35a1dc78c7049150496f0b0"),
        (Rendering::Second, "alphabets", "c57257201759c8994f98bb50e995dda2b85c857ecb4dfeeada6b3b92c2b1483d"),
        (Rendering::Second, "gross", "983f53b0f45818dc6fb77c91519f27bf6e39a3c762ed7d7b23ebea18a9604521"),
        (Rendering::Second, "fr", "b755e4c413f44279132db01f59f82ec92fe3c87ab721c127568db857ec90e65a"),
        (Rendering::Second, "nl", "84dc434ab406b9cdb526d845e163377d7f8069eaacf9ed89eff86ec9b7f5c791"),
        (Rendering::Second, "es", "9973896c66b9b277d034c80713dc46ef5801b3382d2cf57fb064970c5d88509c"),
        (Rendering::Second, "it", "cce1717509f55d49a817e1a0a68fded012ca4f5f2abaebfb270bcac3611df33a"),
        (Rendering::Second, "pl", "af4e6d0d4074d31cffacc82fb4c1a3f4e830ed868281c48b5403ce5263a58a19"),
    ];
    let changed = pinned.into_iter().filter_map(|(rendering, name, expected)| {
        let digest = Sha256::digest(pdf(&Invoice { rendering, ..example(name) }).unwrap());
        let digest = digest.iter().map(|byte| format!("{byte:02x}")).collect::<String>();
        (digest != expected).then_some((rendering, name, digest))
    });
    assert_eq!(Vec::from_iter(changed), []);
    assert_eq!(pdf(&example("due")).unwrap(), pdf(&example("due")).unwrap());
}

/// As above, for the tables of `TaxSystem`.
#[test]
fn a_national_document_always_gives_the_same_bytes() {
    let mut hash = Sha256::new();
    for (country, id, language) in [
        ("CA", "123456782RT0001", "fr-CA"),
        ("AU", "51824753556", "en-AU"),
        ("NZ", "123456785", "en-GB"),
        ("CH", "CHE123456788", "de-CH"),
    ] {
        let mut sold =
            Invoice { rendering: Rendering::Third, language: language.into(), ..example("quebec") };
        sold.seller.address = address("Tea Ltd", "Kai 7", "h3z2y7", "Town", country);
        sold.seller.vat_id = Some(id.into());
        sold.groups[0].taxes.iter_mut().for_each(|tax| tax.area = Area::place(country, None, None));
        hash.update(pdf(&sold).unwrap());
        hash.update(pdf(&Invoice { kind: Kind::CreditNote, ..sold }).unwrap());
    }
    assert_eq!(
        String::from_iter(hash.finalize().iter().map(|byte| format!("{byte:02x}"))),
        "a9cafa42f0dcf329e9f7c0c88240f0a8300606e4d04e0023220c0bc8c4d08356"
    );
}

#[test]
fn every_state_renders_and_no_text_leaves_the_page_or_covers_another() {
    for (name, invoice) in examples() {
        let bytes = pdf(&invoice).unwrap();
        if let Some(directory) = std::env::var_os("DOCUMENT_EXAMPLES") {
            std::fs::write(std::path::Path::new(&directory).join(format!("{name}.pdf")), &bytes).unwrap();
        }
        for bytes in [bytes, pdf(&Invoice { rendering: Rendering::First, ..invoice.clone() }).unwrap()] {
            let is_declared = String::from_utf8_lossy(&bytes).contains("<fx:ConformanceLevel>EN 16931<");
            assert_eq!(is_declared, xml(&invoice).is_ok(), "{name}");
        }
        let layout = layout::lay_out(&document(&invoice), &Fonts::load().unwrap(), None);
        assert_eq!(layout.missing.is_empty(), name != "hostile", "{name}");
        assert_fits(name, &layout);
    }
}

fn assert_fits(name: &str, layout: &layout::Layout) {
    for page in &layout.pages {
        let mut taken = Vec::<[f32; 4]>::new();
        for mark in page {
            let Mark::Text { x, y, run } = mark else { continue };
            let [left, top, right, bottom] = [*x, y - run.style.size * 0.75, x + run.width, *y];
            assert!(
                left > 70.0 && right < layout.size.0 - 55.0 && bottom < layout.size.1 - 30.0,
                "{name}: {mark:?}"
            );
            assert!(
                !taken.iter().any(|at| left < at[2] && at[0] < right && top < at[3] && at[1] < bottom),
                "{name}: {mark:?}"
            );
            taken.push([left, top, right, bottom]);
        }
    }
}

#[test]
fn every_built_in_language_fits_the_font_and_the_page() {
    let shown = ["transfer", "credit", "mixed", "london", "fr"].map(example);
    for (language, _) in built_in::languages() {
        let texts = Texts::built_in(language);
        let countries = texts.countries().iter().map(|country| texts.country(&country.code).to_string());
        let is_shown = |key: &str| matches!(key.rsplit_once('.'), Some(("invoice" | "bank" | "format", _)));
        let all = texts.all().filter(|(key, _)| is_shown(key)).map(|(_, text)| text.text.clone());
        for text in all.chain(countries) {
            assert!(crate::font::has(&text), "{language}: {text}");
        }
        for invoice in &shown {
            let invoice =
                Invoice { language: language.tag().into(), prepaid_on: Some(DAY), ..invoice.clone() };
            let layout = layout::lay_out(&document(&invoice), &Fonts::load().unwrap(), None);
            assert!(layout.missing.is_empty(), "{language}: {:?}", layout.missing);
            assert_fits(language.tag(), &layout);
            // A text that is too wide is set smaller.
            for mark in layout.pages.iter().flatten() {
                assert!(
                    !matches!(mark, Mark::Text { run, .. } if run.style.size < 6.5),
                    "{language}: {mark:?}"
                );
            }
        }
    }
}

#[test]
fn a_symbol_that_the_font_lacks_gives_way_to_the_code() {
    let baht = Invoice { language: "de".into(), currency: "THB".parse().unwrap(), ..invoice() };
    assert_has(&pages(&baht)[0], &["34,33 THB"]);
}

#[test]
fn a_document_names_the_register_and_has_the_notes_of_its_country() {
    let french = example("fr");
    let footer = "SAS · Capital social : 10 000 € · RCS Lyon · SIREN 303265045";
    assert_has(&pages(&french)[0], &[footer, "Votre SIREN|732829320", "livraison de biens", "40 €", "néant"]);
    assert_has(
        &xml(&french).unwrap(),
        &[">B1<", ">PMT<", ">B2B<", r#""0002">303265045<"#, r#""0225">732829320<"#],
    );
    let dutch = pages(&example("nl")).concat() + &xml(&example("nl")).unwrap();
    assert_has(&dutch, &["KVK 12345678", r#""0106">12345678<"#]);
    assert!(!dutch.contains("SIREN") && !dutch.contains("PMT"), "{dutch}");

    let overdue = Invoice { due_on: Some(Date { day: 8, ..DAY }), ..french };
    assert!(!xml(&overdue).unwrap().contains("DueDate"));
    assert_has(
        &xml(&Invoice { settled: vec![(Provider::Stripe, 3433)], ..overdue }).unwrap(),
        &[">B2<", "DueDate"],
    );
}

#[test]
fn pages_say_what_the_directive_demands_in_the_language_of_the_record() {
    let check = |name, parts: &[&str]| assert_has(&pages(&example(name)).concat(), parts);
    check(
        "gross",
        &[
            "DE123456789",
            "Date of supply|9 March 2026",
            "€8.3150 net",
            "VAT 7% on €17.47|€1.22",
            "€34.33 paid",
        ],
    );
    check(
        "due",
        &[
            "Testdokument",
            "€ 24,33 fällig bis 23.03.2026",
            "MwSt. 19 % auf € 13,14|€ 2,50",
            "Deutschland",
            "IBAN",
        ],
    );
    check(
        "credit",
        &["Corrects invoices INV-2026-000123 of 9 March 2026, INV-2026-000131", "-€3.00", "€1.90 is set off"],
    );
    check(
        "mixed",
        &[
            "EL094259216",
            "¹ Exempt intra-Community supply (Article 138",
            "² Reverse charge",
            "3|€33.3333|0% ³",
        ],
    );
    check("quebec", &["GST 5% on CA$100.00|CA$5.00", "QST 9.975% on CA$100.00|CA$9.98"]);
    assert_has(
        &pages(&Invoice { lines: vec![other(LineKind::Item, "Mug", 100, 7, 0)], ..invoice() })[0],
        &["Price adjustment: Mug|7%"],
    );
    check("fee", &["Return fee or loss of value: Mug|19%|-€3.00"]);
    check("yen", &["¥308.33 net"]);
    check("small-business", &["37/123/45678", "§ 19 UStG"]);
    for (rendering, language, title) in [
        (Rendering::Second, "fr", "Facture|"),
        (Rendering::Second, "sv", "Invoice|"),
        (Rendering::First, "fr", "Invoice|"),
    ] {
        assert_has(&pages(&Invoice { language: language.into(), rendering, ..invoice() })[0], &[title]);
    }
}

#[test]
fn only_new_xml_says_that_the_goods_have_not_shipped() {
    let marks = |invoice: &Invoice| {
        let xml = xml(invoice).unwrap();
        ["Date of supply: Not yet shipped", "<ram:BillingSpecifiedPeriod>", "<ram:ShipToTradeParty>"]
            .map(|mark| xml.contains(mark))
    };
    let mut early = Invoice { rendering: Rendering::Fourth, supplied_on: None, ..invoice() };
    buyer(&mut early).shipping_address = None;
    assert_eq!(marks(&early), [true; 3]);
    assert_eq!(marks(&Invoice { kind: Kind::CreditNote, ..early.clone() }), [false, true, true]);
    assert_eq!(marks(&Invoice { supplied_on: Some(DAY), ..early.clone() }), [false; 3]);
    assert_eq!(marks(&Invoice { rendering: Rendering::Third, ..early.clone() }), [false; 3]);
    early.seller.address.country = "AT".into();
    assert_eq!(marks(&early), [true, false, false]);
}

#[test]
fn only_new_documents_follow_the_seller_s_tax_system() {
    let mut sold = Invoice { language: "en".into(), ..example("quebec") };
    sold.seller.address.country = "AU".into();
    sold.seller.vat_id = Some("51824753556".into());
    assert_has(&pages(&sold)[0], &["Invoice|", "Our VAT ID", "51824753556"]);
    sold.rendering = Rendering::Third;
    sold.groups[0].taxes[0].name = "Tax".into();
    sold.groups[0].taxes[0].area = Area::place("AU", None, None);
    assert_has(&pages(&sold)[0], &["Tax invoice|", "ABN", "51 824 753 556", "GST 5%"]);
    let returned =
        Invoice { kind: Kind::CreditNote, reason: Some(shop::ledger::Reason::Return), ..sold.clone() };
    assert_has(&pages(&returned)[0], &["Adjustment note|", "Return: "]);
    let refunded = Invoice { reason: Some(shop::ledger::Reason::Refund), ..returned.clone() };
    assert_has(&pages(&refunded)[0], &["Refund: "]);

    let mut swiss = sold.clone();
    swiss.seller.address.country = "CH".into();
    swiss.seller.vat_id = Some("CHE123456788".into());
    assert_has(&pages(&swiss)[0], &["CHE-123.456.788 MWST"]);
    for mut unregistered in [sold, swiss] {
        unregistered.groups[0].reason = None;
        unregistered.groups[0].taxes = Vec::new();
        let page = pages(&unregistered).remove(0);
        assert!(!page.contains("Tax invoice") && !page.contains("MWST"), "{page}");
    }
}

#[test]
fn a_long_table_repeats_its_head_and_loses_nothing() {
    let pages = pages(&example("long"));
    assert!(pages.len() > 2);
    for (at, page) in pages.iter().enumerate() {
        assert_has(
            page,
            &["Description|Qty|Unit price", &format!("Page {} of {}", at + 1, pages.len()), "HRB 123456"],
        );
    }
    let all = pages.concat();
    assert!((1..=100).all(|at| all.matches(&format!("Article {at}.")).count() == 1));
    assert_eq!(all.matches("ff").count() + all.matches("f|f").count(), 12, "an unbroken word is complete");
}

#[test]
fn characters_that_the_font_lacks_are_shown_reported_and_kept_in_the_xml() {
    let invoice = example("hostile");
    assert_eq!(
        crate::missing_characters(&document(&invoice), &fonts::read).unwrap(),
        ['\u{1}', '\r', '\u{301}', '\u{202e}', '中', '\u{ffff}', '😀']
    );
    let shown = pages(&invoice).concat();
    assert_has(
        &shown,
        &["[U+4E2D] Café x[U+0301]", "[U+202E]<b>&[U+0001]", "[U+1F600]", "Characters that the font lacks"],
    );
    assert_eq!(shown.matches("[U+4E2D]").count(), 1101);
    assert_has(
        &xml(&invoice).unwrap(),
        &[">中 Cafe\u{301} x\u{301} \u{202e}&lt;b&gt;&amp;[U+0001][U+FFFF]&#13;😀<"],
    );
    assert_eq!(file_name(&Invoice { number: "../R\"é\n1".into(), ..invoice }), "___R___1.pdf");
}

#[test]
fn what_the_standard_cannot_express_has_no_xml_and_says_so() {
    for (name, obstacle) in
        [("dinar", Obstacle::Decimals), ("erased", Obstacle::Buyer), ("rounding", Obstacle::Rounding)]
    {
        assert!(matches!(xml(&example(name)), Err(Error::NoXml(found)) if found == obstacle), "{name}");
        assert_has(&pages(&example(name))[0], &["This file contains no e-invoice"]);
    }
    assert_has(&pages(&example("dinar"))[0], &["Total|BHD 10.990"]);
}

#[test]
fn an_invoice_says_how_it_is_paid() {
    let fields = ["TypeCode>30<", "IBANID>DE02120300000000202051<", "BICID>BYLADEM1001<", "AssignedID>PO-7<"];
    assert_has(&xml(&example("transfer")).unwrap(), &fields);
    let [bank_code, account_number, country] =
        ["10-88-00", "00012345", "GB"].map(|text| Some(text.to_owned()));
    let account = BankAccount {
        holder: "Tea Ltd".into(),
        bank_code,
        account_number,
        country,
        ..BankAccount::default()
    };
    let national = Invoice { payment_means: Some(PaymentMeans::Transfer(account)), ..example("transfer") };
    let both = pages(&national).concat() + &xml(&national).unwrap();
    assert_has(&both, &["Sort Code: 10-88-00", "Kontonummer: 00012345", "ProprietaryID>10-88-00 00012345<"]);
    let authorized = example("authorized");
    let both = pages(&authorized).concat() + &xml(&authorized).unwrap();
    assert_has(&both, &["€34.33 is charged to your card", "Amount due|€0.00", "DuePayableAmount>0.00<"]);
    assert!(!both.contains("Payment reference") && !both.contains("PaymentReference"), "{both}");
}

#[test]
fn foreign_vat_is_stated_under_the_local_number_and_in_the_local_currency() {
    let invoice = example("london");
    assert_has(&pages(&invoice)[0], &["GB123456789 (GB)", "3.17 (1 EUR = 0.85 GBP)"]);
    assert_has(&xml(&invoice).unwrap(), &[r#""VA">GB123456789<"#, "TaxCurrencyCode>GBP<", r#""GBP">3.17<"#]);
}

#[test]
fn a_payment_on_account_is_dated_once() {
    let prepaid = Invoice { supplied_on: None, prepaid_on: Some(DAY), ..invoice() };
    assert_has(&pages(&prepaid)[0], &["Not yet shipped", "Date of payment"]);
    assert_eq!(xml(&prepaid).unwrap().matches("<ram:TaxPointDate>").count(), 1);
}
