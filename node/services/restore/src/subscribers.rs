//! Keeps a restore from emailing people who have unsubscribed or were erased, from losing later consents, and from sending a
//! notice twice.

use shop::subscriber::{EmailKey, EraseSubscriber, Notices, Status, Subscribers, Unsubscribe};
use storage::{Fault, Read, Span, View};

use super::access::{Lineage, each_changed, gone};
use super::later::Later;

impl Later {
    /// The log is not enough: it may have expired, and a change of a customer can end a subscription too.
    pub fn compare_subscribers(
        &mut self,
        then: &View<'_>,
        end: &View<'_>,
        lineage: Lineage,
    ) -> Result<(), Fault> {
        each_changed::<Subscribers>(then, end, |_, _, last| {
            if last.status() == Status::Unsubscribed {
                self.add(Unsubscribe { email: last.email });
            }
        })?;
        each_changed::<Notices>(then, end, |id, _, last| {
            self.notices.extend(last.state.ended_at().map(|_| (id, Some(last))));
        })?;
        if lineage == Lineage::Same {
            self.notices.extend(gone::<Notices>(then, end)?.into_iter().map(|id| (id, None)));
            for id in gone::<Subscribers>(then, end)? {
                // One who has not confirmed goes with their notices.
                if let Some(first) = then.get::<Subscribers>(&id)?.filter(|it| it.status() != Status::Pending)
                {
                    self.add(EraseSubscriber { email: EmailKey::of(first.email.reveal()) });
                }
            }
        }
        if lineage != Lineage::Parallel {
            self.find_sign_ups(end)?;
        }
        Ok(())
    }

    /// Only the newest state counts, so that nobody returns who was erased in it.
    fn find_sign_ups(&mut self, end: &View<'_>) -> Result<(), Fault> {
        self.subscribers.clear();
        for record in end.scan::<Subscribers>(Span::all()) {
            let (id, last) = record?;
            // An import may be the reason for the restore. Without the log, it shows by a missing wording.
            let is_imported = last.consent.wording.is_empty()
                || self.imported_addresses.contains(&EmailKey::of(last.email.reveal()).address);
            if last.confirmed_at > Some(self.moment) && !is_imported {
                self.subscribers.push((id, last));
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use shop::ids::SubscriberId;
    use shop::subscriber::{
        Consent, EmailKey, EraseSubscriber, ImportSubscriber, Source, Subscriber, Subscribers, Unsubscribe,
        queries,
    };
    use shop::{Command, Private};
    use shopnode_base::terms::STORE;

    use super::{Later, Lineage};
    use crate::change;
    use crate::narrow::tests::{AT, State};

    #[test]
    fn a_later_sign_up_keeps_its_id_and_an_import_is_discarded() {
        let later_at = AT.plus_millis(1);
        let record = |name: &str, confirmed_at| Subscriber {
            email: Private(format!("{name}@example.com")),
            consent: Consent {
                requested_at: AT,
                source: Source::Form,
                language: "en".into(),
                wording: "Yes".into(),
                allows_reminders: false,
            },
            confirmed_at,
            unsubscribed_at: None,
        };
        let id = |number: u8| SubscriberId([number; 16]);
        let imported = record("imported", Some(later_at));
        let then = State::empty();
        let end = State::empty()
            .with::<Subscribers>(id(1), record("confirmed", Some(later_at)))
            .with::<Subscribers>(id(2), record("pending", None))
            .with::<Subscribers>(id(3), imported.clone());
        let mut later = Later { moment: AT, ..Later::default() };
        let import =
            ImportSubscriber { email: imported.email, consent: imported.consent, confirmed_at: later_at };
        later.keep(&Command::from(import), later_at);
        for number in [1, 3] {
            let event = shop::subscriber::Event::Subscribed(id(number));
            later.note_event(&shop::Event::Subscriber(event), later_at);
        }
        let view = || then.0.view().in_scope(STORE);
        later.compare_subscribers(&view(), &end.0.view().in_scope(STORE), Lineage::Same).unwrap();
        change(&then.0, |tx| later.carry_over(tx, later_at)).unwrap();
        let find =
            |name: &str| queries::subscriber(&view(), &EmailKey::of(&format!("{name}@example.com"))).unwrap();
        assert_eq!(find("confirmed"), Some((id(1), record("confirmed", Some(later_at)))));
        assert_eq!(find("pending"), None);
        assert_eq!(find("imported"), None);
        let report = later.report.text(9);
        assert_eq!([1, 3].map(|number| report.contains(&id(number).to_string())), [false, true], "{report}");
    }

    #[test]
    fn an_unsubscription_and_an_erasure_are_found_without_the_log() {
        let email = |number: u8| Private(format!("{number}@example.com"));
        let with = |state: State, number, unsubscribed_at| {
            let consent = Consent {
                requested_at: AT,
                source: Source::Form,
                language: "en".into(),
                wording: "Yes".into(),
                allows_reminders: false,
            };
            let record =
                Subscriber { email: email(number), consent, confirmed_at: Some(AT), unsubscribed_at };
            state.with::<Subscribers>(SubscriberId([number; 16]), record)
        };
        let then = (1..=3).fold(State::empty(), |state, number| with(state, number, None));
        let end = with(with(State::empty(), 1, None), 2, Some(AT));
        let mut later = Later::default();
        later
            .compare_access(&then.0.view().in_scope(STORE), &end.0.view().in_scope(STORE), Lineage::Same)
            .unwrap();
        let expected: [Command; 2] = [
            Unsubscribe { email: email(2) }.into(),
            EraseSubscriber { email: EmailKey::of(&email(3).0) }.into(),
        ];
        assert_eq!(Vec::from_iter(later.repeat.into_iter().map(|(command, _)| command)), expected);
    }
}
