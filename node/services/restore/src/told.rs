//! Lists what people and systems outside the shop were told or have received after the restored point.

use shop::broker::{CommitKafkaOffsets, KafkaGroups};
use shop::command::AfterRestore;
use shop::order::{self, Order, Orders};
use shop::{
    Actor, Command, Envelope, Event, Money, Timestamp, audit, email, guard, import, invoice, payment,
    pricing, returns, sms, staff, user, webhook,
};
use storage::{Fault, Read, Span, View};

use super::access::Lineage;
use super::holds::{REFUND, WITHDRAWAL};
use super::later::Later;
use super::report::{Section, in_words};

impl Later {
    pub fn note_command(&mut self, envelope: &Envelope) {
        self.note_command_of(envelope.actor, &envelope.command);
    }

    fn note_command_of(&mut self, actor: Actor, command: &Command) {
        match command {
            Command::Import(import::Command::ImportPeople(people)) => {
                people.commands.iter().for_each(|inner| self.note_command_of(actor, inner))
            }
            Command::Webhook(webhook::Command::ReportDeliveries(round)) => self.report.count(
                Section::Systems,
                format!("deliveries to {}", round.id),
                round.deliveries.len(),
            ),
            Command::Pricing(pricing::Command::ReportTaxCall(call)) if call.result.is_ok() => {
                self.report.count(Section::Systems, format!("tax transactions for {}", call.order), 1)
            }
            _ if audit::is_recorded(actor, command)
                && command.properties().restore != AfterRestore::Repeat =>
            {
                self.report.count(Section::Changes, command.properties().summary, 1)
            }
            _ => {}
        }
    }

    /// It names every kind of event, so that a new one needs a decision.
    pub fn note_event(&mut self, event: &Event, at: Timestamp) {
        let report = &mut self.report;
        report.count(Section::Systems, "events in the feed", 1);
        match event {
            Event::Order(event) => _ = self.orders.insert(event.order()),
            Event::Payment(
                payment::Event::DisputeOpened(dispute)
                | payment::Event::DisputeUpdated(dispute)
                | payment::Event::DisputeClosed(dispute),
            ) => {
                self.orders.insert(dispute.order_id);
                let state = if dispute.status.is_open() { "open" } else { "closed" };
                report.note(
                    Section::Disputes,
                    dispute.order_id,
                    format!("{}, {state} at {at}", dispute.amount),
                );
            }
            // It has sent no money, so the order's refunds do not show it.
            Event::Payment(payment::Event::RefundWithheld { order_id, .. }) => {
                self.orders.insert(*order_id);
                self.lost_changes.entry(*order_id).or_default().insert(REFUND);
            }
            Event::Payment(event) => self.orders.extend(event.order()),
            Event::Invoice(invoice::Event::Issued(invoice::Issued {
                number, kind, total, order_id, ..
            })) => {
                self.orders.insert(*order_id);
                report.note(
                    Section::Invoices,
                    number,
                    format!("{} of {total} for {order_id}", kind.as_str()),
                );
            }
            Event::Withdrawal(withdrawal) => {
                let changed = withdrawal.changed();
                let kind = event.describe().kind();
                let order = changed.order_id.map_or("no order".to_owned(), |order| order.to_string());
                self.orders.extend(changed.order_id);
                // One that awaits review does not show in its order.
                if let (shop::withdrawal::Event::Declared(_), Some(id)) = (withdrawal, changed.order_id) {
                    self.lost_changes.entry(id).or_default().insert(WITHDRAWAL);
                }
                let verb = kind.split('.').nth(2).unwrap_or_default();
                report.add(
                    Section::Withdrawals,
                    changed.withdrawal_id,
                    format!("{verb} for {order} at {at}"),
                );
            }
            Event::Return(returns::Event::Changed(returns::Changed {
                return_id,
                order_number,
                status,
                ..
            })) => {
                report.add(Section::Returns, format!("#{order_number} ({return_id})"), status.as_str());
            }
            Event::Notification(email::Event::Sent { order, kind, .. }) => {
                self.orders.insert(*order);
                self.sent.entry(*order).or_default().push(*kind);
                report.add(Section::Messages, order, format!("email \"{}\"", in_words(kind.as_str())));
            }
            Event::Sms(sms::Event::Sent { order, kind, .. }) => {
                self.orders.insert(*order);
                report.add(Section::Messages, order, format!("SMS \"{}\"", in_words(kind.as_str())))
            }
            Event::User(user::Event::CustomerCreated { customer }) => {
                report.note(Section::Accounts, customer, "customer")
            }
            Event::Subscriber(shop::subscriber::Event::Subscribed(id)) => {
                report.note(Section::Accounts, id, "subscriber, who has to sign up again")
            }
            Event::User(user::Event::ClientCreated { client }) => {
                report.note(Section::Accounts, client, "API client")
            }
            Event::User(user::Event::ApiKeyCreated { key, .. }) => {
                report.note(Section::Accounts, key, "API key")
            }
            Event::Staff(
                staff::Event::MemberInvited { member, .. } | staff::Event::MemberJoined { member },
            ) => {
                report.note(Section::Accounts, member, "staff member, who needs a new invitation");
            }
            Event::User(_)
            | Event::Catalog(_)
            | Event::Inventory(_)
            | Event::Broker(_)
            | Event::Notification(_)
            | Event::Cluster(_)
            | Event::Sms(_)
            | Event::Subscriber(_)
            | Event::Staff(_)
            | Event::Grant(_)
            | Event::Passkey(_)
            | Event::Storefront(_)
            | Event::Invoice(_)
            | Event::Return(_) => {}
        }
    }

    /// The rules are only listed, because one that locks everybody out may be the reason for the restore.
    pub fn compare_guard(&mut self, then: &View<'_>, end: &View<'_>) -> Result<(), Fault> {
        let restored = guard::guard(then)?.rules;
        for rule in guard::guard(end)?.rules.iter().filter(|rule| !restored.contains(rule)) {
            self.report.note(
                Section::GuardRules,
                &rule.name,
                format!("its last action was {}", rule.action.as_str()),
            );
        }
        Ok(())
    }

    /// A Kafka client without a committed offset may start at the end, and miss the event that announces the restore.
    pub fn compare_kafka_groups(&mut self, then: &View<'_>, end: &View<'_>) -> Result<(), Fault> {
        let first_discarded = shop::apply::read_counters(then)?.next_seq;
        for record in end.scan::<KafkaGroups>(Span::all()) {
            let (group, last) = record?;
            let known = then.get::<KafkaGroups>(&group)?.unwrap_or_default().offsets;
            let mut offsets = last.offsets;
            offsets.retain(|partition, _| !known.contains_key(partition));
            for (seq, _) in offsets.values_mut() {
                *seq = first_discarded.min(*seq);
            }
            if !offsets.is_empty() {
                self.add(CommitKafkaOffsets { group, offsets });
            }
        }
        Ok(())
    }

    /// It reads all orders, because the log that names the changed ones may have expired.
    pub fn compare_orders(&mut self, then: &View<'_>, end: &View<'_>, lineage: Lineage) -> Result<(), Fault> {
        let named = std::mem::take(&mut self.orders);
        for record in end.scan::<Orders>(Span::all()) {
            let (id, last) = record?;
            let first = then.get::<Orders>(&id)?;
            // Another timeline may differ only because it never had the restored changes.
            let may_be_newer = lineage == Lineage::Same || last.updated_at > self.moment;
            let differs = first.as_ref().is_none_or(|first| may_be_newer && *first != last);
            if !differs && !named.contains(&id) {
                continue;
            }
            self.report.number_order(id, last.number);
            let subject = format!("#{} ({id})", last.number);
            let line = facts(&last);
            if let Some(first) = &first {
                self.compare_contact(id, first, &last, lineage);
                self.compare_progress(id, first, &last);
            }
            match first {
                None if last.captured() > 0 => self.report.note(Section::PaidOrders, subject, line),
                None => self.report.note(Section::UnpaidOrders, subject, line),
                Some(first) => {
                    let changed =
                        (facts(&first) != line).then(|| format!("{line}; restored as {}", facts(&first)));
                    let lost =
                        Vec::from_iter(changed.as_deref().into_iter().chain(lost_correction(&first, &last)));
                    if !lost.is_empty() {
                        self.report.note(Section::ChangedOrders, subject, lost.join("; "));
                    }
                }
            }
        }
        Ok(())
    }
}

/// A corrected email address or phone number is [kept](crate::contacts), and so is not named.
fn lost_correction(first: &Order, last: &Order) -> Option<&'static str> {
    let first = first.personal.as_ref()?.reveal();
    let last = last.personal.as_ref()?.reveal();
    if first.shipping_address != last.shipping_address {
        return Some("its shipping address was corrected, and the old one is back");
    }
    let kept = order::Personal { email: last.email.clone(), phone: last.phone.clone(), ..first.clone() };
    (kept != *last).then_some("its billing address or details were corrected, and the old ones are back")
}

fn facts(order: &Order) -> String {
    let [total, paid, refunded] = [order.totals.total, order.captured(), order.refunding()]
        .map(|amount| Money::new(amount, order.currency));
    let shipped: u32 = order.lines.iter().map(order::Line::shipped).sum();
    format!("{}, total {total}, paid {paid}, refunded {refunded}, shipped {shipped}", order.status.as_str())
}

#[cfg(test)]
mod tests {
    use shop::Command;
    use shop::broker::{CommitKafkaOffsets, KafkaGroup, KafkaGroups, KafkaOffsets};
    use shopnode_base::terms::STORE;

    use super::Later;
    use crate::narrow::tests::{AT, State};

    #[test]
    fn a_later_kafka_group_continues_at_the_restore() {
        let offsets = |seq: u64| KafkaOffsets::from([(("orders".to_owned(), 0), (seq, String::new()))]);
        let group = || KafkaGroup { offsets: offsets(50), updated_at: AT };
        let state = || State::empty().with::<KafkaGroups>("old".into(), group());
        let then = state();
        let end = state().with::<KafkaGroups>("new".into(), group());
        let then = then.0.view().in_scope(STORE);
        let end = end.0.view().in_scope(STORE);
        let mut later = Later::default();
        later.compare_kafka_groups(&then, &end).unwrap();
        let next = shop::apply::read_counters(&then).unwrap().next_seq;
        let expected = Command::from(CommitKafkaOffsets { group: "new".into(), offsets: offsets(next) });
        assert_eq!(later.repeat, [(expected, shop::Timestamp::default())]);
    }
}
