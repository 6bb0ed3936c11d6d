//! Keeps a restore from emailing people who have unsubscribed or were erased, and from sending a notice twice.

use shop::subscriber::{EmailKey, EraseSubscriber, Notices, Status, Subscribers, Unsubscribe};
use storage::{Fault, Read, View};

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
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use shop::ids::SubscriberId;
    use shop::subscriber::{
        Consent, EmailKey, EraseSubscriber, Source, Subscriber, Subscribers, Unsubscribe,
    };
    use shop::{Command, Private};
    use shopnode_base::terms::STORE;

    use super::{Later, Lineage};
    use crate::narrow::tests::{AT, State};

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
