use serde::{Deserialize, Serialize};
use storage::{Read, Span};

use crate::broker::{Event, MAX_TOPICS, Outcome, Topic, Topics};
use crate::codes::Code;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::rejection::{Halt, Rejection};

/// Adds a topic: a standard one at set-up, or an operator's own. Rejected with `already_exists` if the name
/// is taken.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CreateTopic {
    pub name: String,
    pub partitions: u16,
    pub retention_days: Option<u32>,
}

impl Execute for CreateTopic {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<crate::Outcome, Halt> {
        if ctx.tx.contains::<Topics>(&self.name)? {
            let detail = format!("topic {} already exists", self.name);
            return Err(Rejection::at(Code::AlreadyExists, "/name", detail).into());
        }
        if ctx.tx.scan::<Topics>(Span::all()).take(MAX_TOPICS).count() >= MAX_TOPICS {
            return Err(Rejection::new(
                Code::LimitReached,
                format!("the limit of {MAX_TOPICS} topics has been reached"),
            )
            .into());
        }
        let topic = Topic {
            partitions: self.partitions.max(1),
            retention_days: self.retention_days,
            created_at: ctx.now,
        };
        ctx.tx.put::<Topics>(&self.name, &topic)?;
        ctx.emit(crate::Event::Broker(Event::TopicCreated { topic: self.name.clone() }));
        Ok(Outcome::Topic { name: self.name.clone(), topic }.into())
    }
}

#[cfg(test)]
mod tests {
    use super::CreateTopic;
    use crate::broker::{MAX_TOPICS, STANDARD_TOPICS};
    use crate::testing::Harness;

    fn topic(name: impl Into<String>) -> CreateTopic {
        CreateTopic { name: name.into(), partitions: 8, retention_days: None }
    }

    #[test]
    fn names_are_unique_and_topics_bounded() {
        let mut harness = Harness::new();
        for name in STANDARD_TOPICS {
            harness.ok(topic(name));
        }
        assert_eq!(harness.refused(topic("orders")).code.as_str(), "already_exists");
        for number in STANDARD_TOPICS.len()..MAX_TOPICS {
            harness.ok(topic(format!("t{number}")));
        }
        assert_eq!(harness.refused(topic("one-more")).code.as_str(), "limit_reached");
    }
}
