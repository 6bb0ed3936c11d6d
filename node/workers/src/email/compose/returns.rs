//! What the emails about a return say.

use shop::ids::{RefundId, ReturnId};
use shop::order::{Line, Orders};
use shop::payment::{Destination, queries};
use shop::returns::{self, Return, Status, texts};
use shopnode_integrations::email::templates::one_line;
use storage::{Fault, Read};

use super::Facts;
use super::page::{Block, Page};

impl Facts<'_> {
    pub(super) fn returned(&self, ordinal: u8, status: Status) -> Result<Option<Page>, Fault> {
        let id = ReturnId::of(self.id, ordinal);
        let Ok(one) = self.order.find_return(id) else { return Ok(None) };
        let event = format!("return_{}", status.as_str());
        let number = returns::number(self.order.number, id);
        let is_withdrawal = status == Status::Approved && one.withdrawn_at.is_some();
        let lead = self.say(if is_withdrawal { "return_withdrawn" } else { &event }, &[("return", &number)]);
        let mut page = self.begin(&event, 0, lead);
        if let Some(message) = texts::get(self.view, id)?.message(status) {
            page.paragraphs.extend(paragraphs(message.reveal()));
        }
        match status {
            Status::Approved => self.add_instructions(&mut page, &number)?,
            Status::Closed => page.paragraphs.extend(self.settlement(one)?),
            _ => {}
        }
        let has_arrived = matches!(status, Status::Received | Status::Closed);
        let units = |count: fn(&returns::Line) -> u32| {
            self.units(|position, _| one.lines.iter().filter(|line| line.line == position).map(count).sum())
        };
        if has_arrived {
            self.add_list(&mut page, "list_received", &units(|line| line.received))?;
            self.add_list(
                &mut page,
                "list_missing",
                &units(|line| line.quantity.saturating_sub(line.received)),
            )?;
        } else {
            // Nobody can send a download back.
            let listed = |position, line: &Line| {
                if status == Status::Approved && line.is_download() { 0 } else { announced(one, position) }
            };
            self.add_list(&mut page, "list_returned", &self.units(listed))?;
        }
        Ok(Some(page))
    }

    /// The merchant's notice.
    pub(super) fn new_return(&self, ordinal: u8) -> Result<Option<Page>, Fault> {
        let id = ReturnId::of(self.id, ordinal);
        let Ok(one) = self.order.find_return(id) else { return Ok(None) };
        let mut page =
            self.begin("new_return", 0, self.say("new_return", &[("email", &self.personal.email)]));
        let notes = std::collections::BTreeSet::from_iter(texts::get(self.view, id)?.notes.into_iter().map(
            |(_, note)| {
                if self.order.is_paid_with_money() { note.0 } else { super::links::without_links(&note.0) }
            },
        ));
        page.paragraphs.extend(notes.iter().map(|note| self.say("notice_note", &[("note", note)])));
        page.button =
            self.site.console.map(|base| self.row("open_console", format!("{base}/console/returns/{id}")));
        self.add_list(&mut page, "list_returned", &self.units(|position, _| announced(one, position)))?;
        Ok(Some(page))
    }

    fn add_instructions(&self, page: &mut Page, number: &str) -> Result<(), Fault> {
        let settings = returns::settings(self.view)?.settings;
        page.paragraphs.push(self.say("return_send", &[("return", number)]));
        page.paragraphs.extend(paragraphs(&self.frame.translate(&settings.instructions.unwrap_or_default())));
        let lines =
            settings.address.map_or_else(|| self.frame.address.clone(), |address| paragraphs(&address));
        page.place = (!lines.is_empty()).then(|| Block { heading: self.say("return_address", &[]), lines });
        Ok(())
    }

    /// Says where the value of a closed return went.
    fn settlement(&self, one: &Return) -> Result<Vec<String>, Fault> {
        let Some(settlement) = &one.settlement else { return Ok(Vec::new()) };
        let about =
            |name, amount: i64| (amount > 0).then(|| self.say(name, &[("amount", &self.money(amount))]));
        let mut sentences = Vec::new();
        let mut on_card = 0;
        let mut exchanged = 0;
        let mut shipping = 0;
        for id in settlement.refunds.clone().map(|at| RefundId::of(self.id, at + 1)) {
            let Some(refund) = queries::refund(self.order, id) else { continue };
            shipping += refund.purpose.as_ref().map_or(0, |purpose| purpose.shipping);
            match refund.destination.filter(|_| !self.order.has_passed_back(refund)) {
                None if refund.amount == 0 || refund.is_replaced() => {}
                None | Some(Destination::Transfer) => sentences.push(self.refund(id, refund)?.1),
                Some(Destination::GiftCard(_)) => on_card += refund.amount,
                Some(Destination::Order(_)) => exchanged += refund.amount,
            }
        }
        sentences.extend(self.withheld()?);
        sentences.extend(self.lowered());
        let paid_for = settlement.exchange.filter(|_| exchanged > 0);
        if let Some(new) = paid_for.map(|id| self.view.get::<Orders>(&id)).transpose()?.flatten() {
            let amount = self.money(exchanged);
            let new = new.number.to_string();
            sentences.push(self.say("return_exchanged", &[("amount", &amount), ("new", &new)]));
        }
        let amounts = [
            ("return_on_gift_card", on_card),
            ("return_credited", settlement.credit.total()),
            ("refund_shipping", shipping),
            ("return_deducted", settlement.deduction),
        ];
        sentences.extend(amounts.into_iter().filter_map(|(name, amount)| about(name, amount)));
        Ok(sentences)
    }
}

fn announced(one: &Return, position: u16) -> u32 {
    one.lines.iter().filter(|line| line.line == position).map(|line| line.quantity).sum()
}

fn paragraphs(text: &str) -> Vec<String> {
    text.lines().map(one_line).filter(|line| !line.is_empty()).collect()
}
