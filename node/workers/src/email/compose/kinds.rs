//! What each kind of email says.

use shop::bill::Balance;
use shop::calendar::Calendar;
use shop::event::Event;
use shop::ids::RefundId;
use shop::ledger::Reason;
use shop::order::{self, Delivery, Status};
use shop::payment::{self, State};
use shopnode_api_types::settings::local_time;
use shopnode_documents::Document;
use shopnode_integrations::email::templates::harmless;
use storage::Fault;

use super::page::{Block, Page, Tracking};
use super::parts::field_lines;
use super::{Facts, money};

const MAX_URL_BYTES: usize = 2_048;

impl Facts<'_> {
    pub(super) fn confirmed(&self, legal: Vec<Block<String>>) -> Result<Page, Fault> {
        let mut lead = self.say("received", &[]);
        if self.deliveries.of_order() == Delivery::Pickup {
            lead = format!("{lead} {}", self.say("pickup_later", &[]));
        }
        let mut page = self.begin("confirmed", self.order.totals.total, lead);
        page.paragraphs.extend(self.paid()?);
        page.paragraphs.extend(self.reserved());
        let lines = self.order.gift_card_lines().filter_map(|(at, _)| self.order.gift_card_address(at));
        for email in std::collections::BTreeSet::from_iter(lines) {
            page.paragraphs.push(self.say("gift_card_goes_to", &[("email", email)]));
        }
        self.ask_for_payment(&mut page);
        page.legal = legal;
        if self.frame.has_guarantee_notice && self.deliveries.of_order() != Delivery::Nothing {
            let heading = self.frame.texts.get("guarantee", "title").to_owned();
            page.legal.push(Block { heading, lines: shopnode_theme::guarantee::lines(&self.frame.texts) });
        }
        self.with_order(page)
    }

    pub(super) fn payment_pending(&self) -> Result<Page, Fault> {
        self.with_order(self.begin("under_way", self.order.totals.total, self.say("under_way", &[])))
    }

    pub(super) fn payment_link(&self) -> Result<Option<Page>, Fault> {
        let Ok(until) = self.order.payable_until() else { return Ok(None) };
        let mut page = self.begin("payment_link", self.order.due(), self.say_deadline("payment_link", until));
        let Some(button) = page.button.as_mut() else { return Ok(None) };
        button.label = self.say_deadline("pay_now", until);
        self.with_order(page).map(Some)
    }

    pub(super) fn reminder(&self) -> Result<Page, Fault> {
        let received = Balance::of(self.order).net_payment;
        let name = if received > 0 { "reminder_part" } else { "reminder" };
        let lead = self.say(name, &[("amount", &self.money(received))]);
        let mut page = self.begin("reminder", self.order.due(), lead);
        let calendar = Calendar::read(self.view)?;
        for part in payment::receivable::unpaid(self.view, &calendar, self.id, self.order)?.iter().rev() {
            let due_at = local_time(part.due_at, self.settings.time_zone.as_deref());
            let day = self.frame.texts.date(&due_at);
            page.paragraphs.push(match &part.invoice_number {
                Some(number) => self.say("reminder_invoice", &[("document", number), ("day", &day)]),
                // The request for payment names the deadline.
                None if self.order.pay_by().is_some() => continue,
                None => self.say("reminder_due", &[("day", &day)]),
            });
        }
        if let Some(reference) = &self.personal.details.purchase_order {
            page.paragraphs.push(self.say("purchase_order", &[("reference", &harmless(reference))]));
        }
        self.ask_for_payment(&mut page);
        self.with_order(page)
    }

    /// The merchant's notice. It links to the console, so that it can be forwarded without the customer's token.
    pub(super) fn new_order(&self) -> Result<Page, Fault> {
        let lead = self.say("notice_customer", &[("email", &self.personal.email)]);
        let mut page = self.begin("new_order", self.order.totals.total, lead);
        let mut add = |name, values: &[(&str, &str)]| page.paragraphs.push(self.say(name, values));
        if self.order.captured() > 0 {
            add("notice_paid", &[("amount", &self.money(self.order.captured()))]);
        }
        match (self.order.open_attempt(), self.order.manual_payment_due()) {
            (Some((_, attempt)), Some(due)) => {
                let title = attempt.offline.as_ref().map(|terms| self.frame.translate(&terms.title));
                let method = title.unwrap_or_else(|| self.say("notice_manual", &[]));
                add("notice_due", &[("amount", &self.money(due.amount)), ("method", &method)]);
            }
            (Some((_, attempt)), None) if attempt.state == State::Authorized => {
                add("notice_authorized", &[("amount", &self.money(attempt.authorized))]);
            }
            _ => {}
        }
        if self.order.awaits_prepayment() {
            add("notice_wait", &[]);
        }
        if let Some(note) = &self.personal.details.note {
            add("notice_note", &[("note", note)]);
        }
        let url = self.site.console.map(|base| format!("{base}/console/orders/{}", self.id));
        page.button = url.map(|url| self.row("open_console", url));
        self.with_order(page)
    }

    pub(super) fn fulfilled(&self, ordinal: u8) -> Result<Option<Page>, Fault> {
        let so_far = self.order.fulfilments.get(..usize::from(ordinal)).unwrap_or_default();
        let Some(fulfilment) = so_far.last().filter(|it| !it.is_canceled()) else { return Ok(None) };
        let delivery = self.deliveries.of_fulfilment(fulfilment);
        let to_come = self.units(|position, line| {
            let fulfilled = so_far.iter().map(|earlier| earlier.units(position)).sum();
            if line.needs_fulfilment() { self.order.priced_units(line).saturating_sub(fulfilled) } else { 0 }
        });
        let parcels = so_far.iter().filter(|it| !it.is_canceled()).count();
        let (partly, share) = match (to_come.iter().all(|units| *units == 0), parcels) {
            (false, _) => ("partly_", "part"),
            (true, 1) => ("", "all"),
            (true, _) => ("", "rest"),
        };
        let event = match delivery {
            Delivery::Shipping => "shipped",
            Delivery::Pickup => "ready",
            Delivery::Nothing => "fulfilled",
        };
        let lead = self.say(&format!("{event}_{share}"), &[]);
        let mut page = self.begin(&format!("{partly}{event}"), self.order.totals.total, lead);
        // A label that is used despite its cancellation ships again with its own number.
        let mut others = self.order.labels.iter().filter(|label| label.fulfilment.is_none());
        if matches!(so_far, [.., before, _] if before.is_canceled()) && others.any(|it| it.tracking.is_some())
        {
            page.paragraphs.push(self.say("shipped_again", &[]));
        }
        self.ask_for_payment(&mut page);
        let [these, others] = [true, false].map(|is_wanted| {
            self.units(|position, _| {
                let goes_so = self.deliveries.of_line(position) == delivery;
                if goes_so == is_wanted { fulfilment.units(position) } else { 0 }
            })
        });
        self.add_list(&mut page, &format!("list_{event}"), &these)?;
        self.add_list(&mut page, "list_unshipped", &others)?;
        self.add_list(&mut page, "list_to_come", &to_come)?;
        let is_link = |url: &String| {
            url.len() <= MAX_URL_BYTES
                && url.starts_with("https://")
                && url.bytes().all(|byte| byte.is_ascii_graphic())
        };
        page.tracking = fulfilment.tracking.as_ref().map(|tracking| Tracking {
            carrier: harmless(&tracking.carrier),
            number: harmless(&tracking.number),
            url: tracking.url.clone().filter(is_link),
        });
        page.place = self.place(delivery);
        Ok(Some(page))
    }

    pub(super) fn refunded(&self, id: RefundId) -> Result<Option<Page>, Fault> {
        let Some(refund) = payment::queries::refund(self.order, id) else { return Ok(None) };
        let (is_sent, sentence) = self.refund(id, refund)?;
        if !self.withheld_earlier()?.is_empty() {
            // The subject of a refund would promise all of the amount.
            return Ok(Some(self.begin("edited", refund.amount, sentence)));
        }
        let mut page = self.begin(if is_sent { "refunded" } else { "to_refund" }, refund.amount, sentence);
        page.paragraphs.push(self.say(money::reason(refund), &[]));
        if let Some(purpose) = &refund.purpose {
            if purpose.shipping > 0 {
                page.paragraphs
                    .push(self.say("refund_shipping", &[("amount", &self.money(purpose.shipping))]));
            }
            let units = self.units(|position, _| {
                purpose.lines.iter().filter(|line| line.line == position).map(|line| line.quantity).sum()
            });
            self.add_list(&mut page, "list_refunded", &units)?;
        }
        Ok(Some(page))
    }

    pub(super) fn canceled(&self) -> Result<Page, Fault> {
        let lead = self.say(if self.is_overdue() { "canceled_overdue" } else { "canceled" }, &[]);
        let mut page = self.begin("canceled", self.order.totals.total, lead);
        page.paragraphs.extend(self.new_refunds()?);
        page.paragraphs.extend(self.not_collected());
        self.add_list(&mut page, "list_canceled", &self.released()?)?;
        Ok(page)
    }

    pub(super) fn partly_canceled(&self) -> Result<Page, Fault> {
        let mut page =
            self.begin("partly_canceled", self.order.totals.total, self.say("partly_canceled", &[]));
        page.paragraphs.extend(self.new_refunds()?);
        page.paragraphs.extend(self.reserved());
        self.ask_for_payment(&mut page);
        self.add_list(&mut page, "list_canceled", &self.released()?)?;
        if matches!(self.order.status, Status::Open | Status::Completed) {
            self.add_bill(&mut page, "list_remaining")?;
        }
        Ok(page)
    }

    pub(super) fn edited(&self, ordinal: u8) -> Result<Option<Page>, Fault> {
        let Some(edit) = self.order.edits.get(usize::from(ordinal).wrapping_sub(1)) else { return Ok(None) };
        let mut page = self.begin("edited", self.order.totals.total, self.say("edited", &[]));
        page.paragraphs.extend(self.new_refunds()?);
        page.paragraphs.extend(self.reserved());
        self.ask_for_payment(&mut page);
        if self.order.awaits_further_payment() {
            self.ask_for_balance(&mut page);
        }
        let added =
            self.units(|position, line| if edit.added.contains(&position) { line.quantity } else { 0 });
        let removed = self.units(|position, _| {
            edit.removed.iter().filter(|units| units.line == position).map(|units| units.quantity).sum()
        });
        self.add_list(&mut page, "list_added", &added)?;
        self.add_list(&mut page, "list_removed", &removed)?;
        if matches!(self.order.status, Status::Open | Status::Completed) {
            self.add_bill(&mut page, "list_remaining")?;
        }
        Ok(Some(page))
    }

    pub(super) fn adjusted(&self) -> Result<Option<Page>, Fault> {
        let found = self.events.iter().find_map(|event| match event {
            Event::Order(order::Event::Adjusted(adjusted)) => Some((adjusted.reason, adjusted.amount.amount)),
            _ => None,
        });
        let Some((reason, amount)) = found else { return Ok(None) };
        let name = if reason == Reason::TaxCorrection { "tax_corrected" } else { "reduced" };
        let mut page = self.begin(name, amount, self.say(name, &[("amount", &self.money(amount))]));
        page.paragraphs.extend(self.new_refunds()?);
        page.paragraphs.extend(self.reserved());
        self.ask_for_payment(&mut page);
        Ok(Some(page))
    }

    /// Names the attached documents. Without a page, they are all that the email is about.
    pub(super) fn with_documents(&self, page: Option<Page>, documents: &[Document]) -> Option<Page> {
        let mut page = page.or_else(|| {
            let last = &documents.last()?.invoice;
            let mut page =
                self.begin(last.kind.as_str(), last.total().amount, self.say(last.kind.as_str(), &[]));
            page.paragraphs.extend(self.new_payment());
            self.ask_for_payment(&mut page);
            Some(page)
        })?;
        page.paragraphs.extend(documents.iter().map(|Document { invoice, .. }| {
            let name = match invoice.title_text() {
                title @ "adjustment_note" => title,
                _ => invoice.kind.as_str(),
            };
            self.say(&format!("{name}_attached"), &[("document", &invoice.number)])
        }));
        Some(page)
    }

    pub(super) fn with_order(&self, mut page: Page) -> Result<Page, Fault> {
        page.paragraphs
            .extend(field_lines(self.personal.checkout_fields(), &|text| self.frame.translate(text)));
        self.add_bill(&mut page, "list_items")?;
        page.place = self.place(self.deliveries.of_order());
        Ok(page)
    }
}
