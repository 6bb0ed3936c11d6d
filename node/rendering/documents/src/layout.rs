//! What a document shows, and where.

mod table;

use shop::invoice::{Buyer, Invoice, Kind};
use shop::user::Address;

use crate::Document;
use crate::cii::Obstacle;
use crate::flow::Column::{Left, Right};
use crate::flow::{Mark, Strip, columns, gap, height, paginate, place, together};
use crate::font::{Fonts, Run, Style, code};
use crate::french::French;
use crate::wording::Wording;

const MM: f32 = 72.0 / 25.4;
const A4: (f32, f32) = (210.0 * MM, 297.0 * MM);
const LETTER: (f32, f32) = (612.0, 792.0);
const LEFT: f32 = 25.0 * MM;
const TOP: f32 = 18.0 * MM;
/// The window of an envelope shows 45 to 90 mm of an A4 page (DIN 5008, form B), and 20 to 105 mm of its width. A #10
/// envelope shows about 51 to 79 mm of a Letter page.
const WINDOW_TOP: f32 = 49.0 * MM;
const WINDOW_WIDTH: f32 = 78.0 * MM;
/// Where the seller, the details and the totals start.
const ASIDE: f32 = 110.0 * MM;
const LEADING: f32 = 13.0;
const SMALL_LEADING: f32 = 10.5;
/// A longer footer is shown once, at the end.
const MAX_FOOTER_LINES: usize = 8;

const INK: [u8; 3] = [0x1a, 0x1a, 0x1e];
const GREY: [u8; 3] = [0x66, 0x68, 0x70];
const HAIRLINE: [u8; 3] = [0xe2, 0xe3, 0xe7];
const BODY: Style = Style { size: 9.0, is_bold: false, color: INK };
const STRONG: Style = Style { is_bold: true, ..BODY };
const LABEL: Style = Style { color: GREY, ..BODY };
const DETAIL: Style = Style { size: 8.0, ..LABEL };
const SMALL: Style = Style { size: 7.5, ..LABEL };

pub struct Layout {
    pub size: (f32, f32),
    pub pages: Vec<Vec<Mark>>,
    pub missing: Vec<char>,
}

struct Sheet<'a> {
    invoice: &'a Invoice,
    fonts: &'a Fonts,
    wording: Wording<'a>,
    size: (f32, f32),
    right: f32,
}

pub fn lay_out(document: &Document, fonts: &Fonts, obstacle: Option<Obstacle>) -> Layout {
    let invoice = &document.invoice;
    let size = if matches!(invoice.seller.address.country.as_str(), "US" | "CA") { LETTER } else { A4 };
    let sheet = Sheet { invoice, fonts, wording: Wording::of(document), size, right: size.0 - 20.0 * MM };
    let (table_head, table) = sheet.table();
    let parts = [sheet.letterhead(), sheet.parties(), sheet.summary(), table, sheet.totals(), sheet.notes()];
    let mut strips = Vec::from_iter(parts.into_iter().flatten());

    let mut footer = sheet.paragraph(&sheet.wording.company(), SMALL);
    footer.extend(sheet.paragraph(invoice.seller.footer.as_deref().unwrap_or_default().trim(), SMALL));
    if footer.len() > MAX_FOOTER_LINES {
        strips.push(gap(LEADING));
        strips.append(&mut footer);
    }
    let missing = fonts.missing();
    strips.extend(sheet.remarks(&missing, obstacle));

    let footer_top = size.1 - 12.0 * MM - height(&footer) - 2.0 * SMALL_LEADING;
    let mut pages = paginate(&strips, &table_head, TOP, footer_top - LEADING);
    let count = pages.len();
    for (at, page) in pages.iter_mut().enumerate() {
        let closing =
            [vec![sheet.rule(LEFT, HAIRLINE), gap(7.0)], footer.clone(), sheet.page_line(at + 1, count)];
        place(page, footer_top, &closing.concat());
        if invoice.is_test {
            place(page, 7.0 * MM, &[sheet.test_mark()]);
        }
    }
    Layout { size, pages, missing }
}

impl Sheet<'_> {
    fn buyer(&self) -> Option<&Buyer> {
        self.invoice.buyer.as_ref().map(|buyer| buyer.reveal())
    }

    fn address(&self, address: &Address) -> String {
        self.wording.address(address).join("\n")
    }

    fn paragraph(&self, text: &str, style: Style) -> Vec<Strip> {
        let leading = if style == SMALL { SMALL_LEADING } else { LEADING };
        columns(leading, [Left(LEFT, self.fonts.wrap(text, style, self.right - LEFT))])
    }

    fn rule(&self, x: f32, color: [u8; 3]) -> Strip {
        Strip { marks: vec![Mark::Area { x, y: 0.0, width: self.right - x, height: 0.5, color }], ..gap(0.5) }
    }

    fn letterhead(&self) -> Vec<Strip> {
        let seller = &self.invoice.seller;
        let width = self.right - ASIDE;
        let mut lines = self.wording.address(&seller.address);
        lines.retain(|line| *line != seller.trading_name);
        lines.push(
            [&seller.email, &seller.phone].into_iter().flatten().cloned().collect::<Vec<_>>().join(" · "),
        );
        let runs = [
            self.fonts.wrap(&seller.trading_name, STRONG, width),
            self.fonts.wrap(&lines.join("\n"), LABEL, width),
        ];
        let mut strips = columns(LEADING, [Left(ASIDE, runs.concat())]);
        let run = self.fonts.fit(self.wording.kind(), Style { size: 20.0, ..STRONG }, WINDOW_WIDTH);
        strips.insert(0, Strip { marks: vec![Mark::Text { x: LEFT, y: 17.5, run }], ..gap(0.0) });
        strips.push(gap((WINDOW_TOP - TOP - height(&strips)).max(6.0)));
        strips
    }

    fn parties(&self) -> Vec<Strip> {
        let mut labels = Vec::new();
        let mut values = Vec::new();
        let value_x = ASIDE + 33.0 * MM;
        for (label, value) in self.details() {
            labels.resize(values.len(), self.fonts.fit("", LABEL, 0.0));
            labels.push(self.fonts.fit(&label, LABEL, value_x - ASIDE - 6.0));
            values.extend(self.fonts.wrap(&value, BODY, self.right - value_x));
        }
        let mut strips =
            columns(LEADING, [Left(LEFT, self.recipient()), Left(ASIDE, labels), Left(value_x, values)]);
        // Nothing else may show in the window.
        strips.push(gap((41.0 * MM - height(&strips)).max(0.0) + 22.0));
        strips
    }

    fn recipient(&self) -> Vec<Run> {
        let Self { fonts, wording, .. } = self;
        let mut runs = vec![fonts.fit(wording.get("bill_to"), SMALL, WINDOW_WIDTH)];
        let Some(buyer) = self.buyer() else {
            let erased = wording.get("erased");
            return [runs, fonts.wrap(erased, LABEL, WINDOW_WIDTH)].concat();
        };
        let mut lines = match &buyer.address {
            Some(address) => wording.address(address),
            None => vec![buyer.email.clone()],
        };
        if let Some(company) = buyer.company.as_ref().filter(|company| !lines.contains(company)) {
            lines.insert(0, company.clone());
        }
        for (at, line) in lines.iter().enumerate() {
            runs.extend(fonts.wrap(line, Style { size: 10.0, is_bold: at == 0, color: INK }, WINDOW_WIDTH));
        }
        runs
    }

    fn details(&self) -> Vec<(String, String)> {
        let Self { invoice, wording, .. } = self;
        let buyer = self.buyer();
        let shipped_to =
            buyer.and_then(|buyer| buyer.shipping_address.as_ref()).map(|address| self.address(address));
        let billed_to = buyer.and_then(|buyer| buyer.address.as_ref()).map(|address| self.address(address));
        let is_to_ship = invoice.kind == Kind::Invoice && shipped_to.is_some();
        let not_shipped = is_to_ship.then(|| wording.get("not_shipped").to_owned());
        let of_order = [
            ("number", Some(invoice.number.clone())),
            ("issued_on", Some(wording.date(invoice.date))),
            ("supplied_on", invoice.supplied_on.map(|day| wording.date(day)).or(not_shipped)),
            ("paid_on", invoice.prepaid_on.map(|day| wording.date(day))),
            ("order", Some(format!("{} · {}", invoice.order_number, wording.date(invoice.ordered_on)))),
            ("purchase_order", buyer.and_then(|buyer| buyer.purchase_order.clone())),
        ];
        let of_buyer = [
            ("your_siren", French::of(invoice).and_then(|french| french.buyer_siren)),
            ("ship_to", shipped_to.filter(|address| Some(address) != billed_to.as_ref())),
        ];
        let row = |(name, value): (&str, Option<String>)| Some((wording.get(name).to_owned(), value?));
        let rows = of_order
            .into_iter()
            .filter_map(row)
            .chain(self.tax_ids())
            .chain(of_buyer.into_iter().filter_map(row));
        rows.filter(|(_, value)| !value.is_empty()).collect()
    }

    fn tax_ids(&self) -> Vec<(String, String)> {
        let seller = &self.invoice.seller;
        let wording = self.wording;
        let row = |name: &str, id: &str, is_sellers| {
            wording
                .national_id(id, is_sellers)
                .unwrap_or_else(|| (wording.get(name).to_owned(), id.to_owned()))
        };
        let mut rows = Vec::from_iter(seller.vat_id.as_deref().map(|id| row("our_vat_id", id, true)));
        let mut local = Vec::new();
        for known in &seller.registrations {
            match wording.national_id(&known.number, true) {
                Some(national) => rows.push(national),
                None => local.push(format!("{} ({})", known.number, known.area)),
            }
        }
        rows.push((wording.get("our_local_id").to_owned(), local.join("\n")));
        rows.extend(seller.tax_number.as_deref().map(|id| row("our_tax_number", id, true)));
        rows.extend(self.buyer().and_then(|buyer| Some(row("your_vat_id", buyer.vat_id.as_deref()?, false))));
        rows
    }

    /// The one sentence that the reader needs, and what follows from it.
    fn summary(&self) -> Vec<Strip> {
        let Self { invoice, wording, .. } = self;
        let total = wording.money(invoice.total().amount);
        let open = wording.money(invoice.open_amount());
        let headline = match (invoice.kind, invoice.due_on.map(|day| wording.date(day))) {
            _ if invoice.is_internal() => total,
            (Kind::CreditNote, _) => wording.say("headline_credited", &[("amount", &total)]),
            _ if invoice.total().amount == 0 => wording.get("headline_free").into(),
            _ if invoice.open_amount() <= 0 && invoice.authorized > 0 => {
                wording.say("headline_charged", &[("amount", &wording.money(invoice.authorized))])
            }
            _ if invoice.open_amount() <= 0 => wording.say("headline_paid", &[("amount", &total)]),
            (_, Some(day)) => wording.say("headline_due_by", &[("amount", &open), ("day", &day)]),
            (_, None) => wording.say("headline_due", &[("amount", &open)]),
        };
        let headline =
            wording.headline_reason().map(|reason| wording.labelled(reason, &headline)).unwrap_or(headline);
        let run = self.fonts.fit(&headline, Style { size: 14.0, ..STRONG }, self.right - LEFT);
        let mut strips = columns(22.0, [Left(LEFT, vec![run])]);
        let (names, originals) = match invoice.kind {
            Kind::Invoice => (["replaces", "replaces_several"], &invoice.replaces),
            Kind::CreditNote => (["corrects", "corrects_several"], &invoice.corrects),
        };
        if !originals.is_empty() {
            let named = originals.iter().map(|earlier| {
                wording.say("document", &[("number", &earlier.number), ("day", &wording.date(earlier.date))])
            });
            let documents = named.collect::<Vec<_>>().join(", ");
            let sentence = wording.say(names[usize::from(originals.len() > 1)], &[("documents", &documents)]);
            strips.extend(self.paragraph(&sentence, BODY));
        }
        strips.extend(self.paragraph(&wording.terms().unwrap_or_default(), BODY));
        strips.push(gap(20.0));
        strips
    }

    /// What the reader should know about the file.
    fn remarks(&self, missing: &[char], obstacle: Option<Obstacle>) -> Vec<Strip> {
        let wording = self.wording;
        let codes = missing.first().map(|c| wording.say("missing_characters", &[("code", &code(*c))]));
        let no_xml = obstacle.map(|obstacle| {
            let name = match obstacle {
                Obstacle::Decimals => "no_xml_decimals",
                Obstacle::Buyer => "no_xml_buyer",
                Obstacle::Rounding => "no_xml_rounding",
            };
            wording.get(name).to_owned()
        });
        let remarks = codes.into_iter().chain(no_xml).collect::<Vec<_>>().join("\n");
        together([vec![gap(LEADING)], self.paragraph(&remarks, SMALL)].concat())
    }

    fn page_line(&self, page: usize, count: usize) -> Vec<Strip> {
        let number = self.wording.say("page", &[("page", &page.to_string()), ("count", &count.to_string())]);
        let [title, number] =
            [self.wording.title(), number].map(|text| vec![self.fonts.fit(&text, SMALL, 110.0 * MM)]);
        columns(SMALL_LEADING, [Left(LEFT, title), Right(self.right, number)])
    }

    fn test_mark(&self) -> Strip {
        let run = self.fonts.fit(
            self.wording.get("test"),
            Style { color: [0x7a, 0x3e, 0x00], ..STRONG },
            self.size.0,
        );
        let band =
            Mark::Area { x: LEFT, y: 0.0, width: self.right - LEFT, height: 20.0, color: [0xff, 0xed, 0xc2] };
        Strip {
            marks: vec![band, Mark::Text { x: (LEFT + self.right - run.width) / 2.0, y: 13.2, run }],
            ..gap(20.0)
        }
    }
}
