//! The lines of a document, their sums, and the notes below them.

use shop::catalog::FilledField;
use shop::invoice::{Kind, Line, TaxGroup};
use shop::pricing::Percent;

use super::{ASIDE, BODY, DETAIL, HAIRLINE, INK, LABEL, LEADING, LEFT, SMALL, STRONG, Sheet};
use crate::flow::Column::{Left, Right};
use crate::flow::{Strip, columns, gap, together};
use crate::font::{Run, Style};
use crate::prices::Prices;
use crate::taxes::reason;

const GUTTER: f32 = 16.0;
/// Wider figures are set smaller, which leaves room for the description.
const MAX_FIGURE: f32 = 68.0;

/// The lines of text in the columns for quantity, unit price, discount, tax and amount.
type Figures = [Vec<Run>; 5];

impl Sheet<'_> {
    /// Whether the lines show prices with tax, as the buyer saw them.
    fn shows_gross(&self) -> bool {
        self.invoice.prices_include_tax && self.invoice.lines.iter().any(|line| line.tax != 0)
    }

    /// A shop without tax shows no column and no sums for it.
    fn shows_tax(&self) -> bool {
        self.invoice.groups.iter().any(|group| group.reason.is_some() || !group.taxes.is_empty())
    }

    /// Returns the head, which later pages repeat, and the whole table.
    pub(super) fn table(&self) -> (Vec<Strip>, Vec<Strip>) {
        let Self { invoice, fonts, wording, .. } = self;
        let rows = invoice.lines.iter().map(|line| self.figures(line)).collect::<Vec<_>>();
        let titles = ["quantity", "unit_price", "discount", "tax", "amount"];
        let mut titles = titles.map(|name| vec![fonts.fit(wording.get(name), DETAIL, MAX_FIGURE)]);
        let mut edges = [0.0; 5];
        let mut edge = self.right;
        for (at, title) in titles.iter_mut().enumerate().rev() {
            edges[at] = edge;
            if rows.iter().all(|row| row[at].is_empty()) {
                title.clear();
            } else {
                let runs = rows.iter().flat_map(|row| &row[at]).chain(&*title);
                edge -= runs.map(|run| run.width).fold(0.0, f32::max) + GUTTER;
            }
        }
        let row = |description: Vec<Run>, figures: Figures| {
            let figures = edges.into_iter().zip(figures).map(|(edge, runs)| Right(edge, runs));
            columns(LEADING - 1.0, [Left(LEFT, description)].into_iter().chain(figures))
        };

        let description = fonts.wrap(wording.get("description"), DETAIL, edge - LEFT);
        let mut head = [row(description, titles), vec![gap(4.0), self.rule(LEFT, INK)]].concat();
        head.iter_mut().for_each(|strip| strip.keeps = true);
        let mut table = head.clone();
        for (at, (line, figures)) in invoice.lines.iter().zip(rows).enumerate() {
            let sku = line.sku.as_ref().map_or("", |sku| sku.as_str());
            let detail =
                [line.options.as_str(), sku].into_iter().filter(|part| !part.is_empty()).collect::<Vec<_>>();
            let description = [
                fonts.wrap(&wording.item(line), BODY, edge - LEFT),
                fonts.wrap(&detail.join(" · "), DETAIL, edge - LEFT),
                fonts.wrap(&FilledField::join(invoice.line_fields(at)), DETAIL, edge - LEFT),
            ];
            let strips = [
                vec![gap(6.0)],
                row(description.concat(), figures),
                vec![gap(5.5), self.rule(LEFT, HAIRLINE)],
            ];
            table.extend(
                together(strips.concat()).into_iter().map(|strip| Strip { is_in_table: true, ..strip }),
            );
        }
        // The totals never stand alone on a page.
        if let Some(last) = table.last_mut() {
            last.keeps = true;
        }
        (head, table)
    }

    fn figures(&self, line: &Line) -> Figures {
        let Self { invoice, fonts, wording, .. } = self;
        let net = Prices::without_tax(invoice, line);
        let gross = (self.shows_gross() && line.tax != 0).then(|| Prices::with_tax(line));
        let shown = gross.as_ref().unwrap_or(&net);
        let one = |text: &str| vec![fonts.fit(text, BODY, MAX_FIGURE)];
        // A price with tax has the one without tax below it.
        let both = |write: &dyn Fn(&Prices) -> String| {
            let below = gross.as_ref().map(|_| wording.say("net", &[("amount", &write(&net))]));
            one(&write(shown))
                .into_iter()
                .chain(below.map(|text| fonts.fit(&text, SMALL, MAX_FIGURE)))
                .collect()
        };
        let rates = invoice.groups.get(usize::from(line.group)).filter(|_| self.shows_tax()).map(|group| {
            let rates =
                group.taxes.iter().map(|tax| wording.percent(tax.percent)).collect::<Vec<_>>().join(" + ");
            let rates = if rates.is_empty() { wording.percent(Percent::default()) } else { rates };
            fonts.wrap(&(rates + &self.footnote(group)), BODY, MAX_FIGURE)
        });
        let has_units = line.quantity > 0;
        [
            if has_units { one(&shown.quantity.to_string().replace('-', "\u{2212}")) } else { Vec::new() },
            if has_units { both(&|prices| wording.unit_price(&prices.unit)) } else { Vec::new() },
            if shown.discount != 0 { both(&|prices| wording.money(-prices.discount)) } else { Vec::new() },
            rates.unwrap_or_default(),
            both(&|prices| wording.money(prices.amount)),
        ]
    }

    pub(super) fn totals(&self) -> Vec<Strip> {
        let Self { invoice, wording, .. } = self;
        let mut sums = Vec::new();
        if self.shows_tax() {
            sums.push((wording.get("total_net").to_owned(), invoice.net(), BODY));
            for group in &invoice.groups {
                let base = wording.money(group.net);
                sums.extend(group.taxes.iter().map(|tax| {
                    (
                        wording.say("tax_on", &[("tax", &wording.tax(tax)), ("amount", &base)]),
                        tax.amount,
                        BODY,
                    )
                }));
                if group.taxes.is_empty() {
                    sums.push((
                        wording.say("no_tax_on", &[("amount", &base)]) + &self.footnote(group),
                        0,
                        BODY,
                    ));
                }
            }
        }
        sums.push((wording.get("total").to_owned(), invoice.total().amount, STRONG));
        let is_invoice = invoice.kind == Kind::Invoice;
        for (provider, amount) in &invoice.settled {
            sums.push((
                wording.settled(*provider).to_owned(),
                if is_invoice { -amount } else { *amount },
                LABEL,
            ));
        }
        if invoice.authorized > 0 {
            let label = wording.get("charged");
            sums.push((label.to_owned(), -invoice.authorized, LABEL));
        }
        if is_invoice {
            sums.push((wording.get("due").to_owned(), invoice.open_amount(), STRONG));
        }
        let rows = sums.iter().enumerate().flat_map(|(at, (label, amount, style))| {
            let rule = (at > 0).then(|| self.rule(ASIDE, HAIRLINE));
            rule.into_iter().chain(self.sum(label, *amount, *style))
        });
        together([gap(8.0)].into_iter().chain(rows).collect())
    }

    fn sum(&self, label: &str, amount: i64, style: Style) -> Vec<Strip> {
        let amount = self.fonts.fit(&self.wording.money(amount), style, 1.5 * MAX_FIGURE);
        let label = self.fonts.wrap(label, style, self.right - ASIDE - amount.width - GUTTER);
        [
            vec![gap(3.0)],
            columns(LEADING, [Left(ASIDE, label), Right(self.right, vec![amount])]),
            vec![gap(2.5)],
        ]
        .concat()
    }

    /// Returns the reasons for which no tax is charged, each once.
    fn reasons(&self) -> Vec<String> {
        let mut reasons = Vec::new();
        for reason in self.invoice.groups.iter().filter_map(|group| reason(self.wording, group)) {
            if !reasons.contains(&reason) {
                reasons.push(reason);
            }
        }
        reasons
    }

    /// Returns the sign that leads from a group to its reason.
    fn footnote(&self, group: &TaxGroup) -> String {
        let own = reason(self.wording, group);
        let at = own.and_then(|own| self.reasons().iter().position(|reason| *reason == own));
        at.and_then(|at| self.sign(at)).map(|sign| format!("\u{a0}{sign}")).unwrap_or_default()
    }

    /// A reason that is for the whole document needs no sign.
    fn sign(&self, at: usize) -> Option<char> {
        "¹²³⁴⁵⁶⁷⁸⁹".chars().nth(at).filter(|_| self.invoice.groups.len() > 1)
    }

    pub(super) fn notes(&self) -> Vec<Strip> {
        let notes = self.reasons().into_iter().enumerate().map(|(at, reason)| match self.sign(at) {
            Some(sign) => format!("{sign} {reason}"),
            None => reason,
        });
        let national = self.invoice.notes.iter().map(|note| self.wording.note(*note).to_owned());
        let fields =
            self.buyer().into_iter().flat_map(|buyer| &buyer.checkout_fields).map(FilledField::to_text);
        let notes = Vec::from_iter(notes.chain(self.wording.local_tax()).chain(national).chain(fields));
        let notes = self.paragraph(&notes.join("\n"), BODY);
        if notes.is_empty() { notes } else { together([vec![gap(20.0)], notes].concat()) }
    }
}
