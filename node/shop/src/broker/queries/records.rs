//! Reads the broker's records besides the feed.

use storage::{Fault, Read, ReadBytes, Span};

use crate::broker::{
    self, Group, Groups, KafkaGroup, KafkaGroups, MAX_GROUPS, MAX_TOPICS, Offset, Position, Topic, Topics,
};
use crate::pagination::Found;

/// A group's position in each partition, by topic and partition.
pub type Offsets = Vec<((String, u16), Offset)>;

/// Returns all topics, by name: at most [`MAX_TOPICS`].
pub fn topics(read: &dyn ReadBytes) -> Result<Vec<(String, Topic)>, Fault> {
    read.scan::<Topics>(Span::all()).take(MAX_TOPICS).collect()
}

/// Returns a topic.
pub fn topic(read: &dyn ReadBytes, name: &str) -> Result<Option<Topic>, Fault> {
    read.get::<Topics>(&name.to_owned())
}

/// Returns a consumer group.
pub fn group(read: &dyn ReadBytes, name: &str) -> Result<Option<Group>, Fault> {
    read.get::<Groups>(&name.to_owned())
}

/// Returns consumer groups, by name.
pub fn groups(
    read: &dyn ReadBytes,
    after: Option<String>,
    limit: usize,
) -> Result<Found<(String, Group), String>, Fault> {
    let span = after.map_or_else(Span::all, |after| Span::after(&after));
    Found::of(read.scan::<Groups>(span), limit)
}

/// Returns groups of Kafka consumers, by name.
pub fn kafka_groups(
    read: &dyn ReadBytes,
    after: Option<String>,
    limit: usize,
) -> Result<Found<(String, KafkaGroup), String>, Fault> {
    let span = after.map_or_else(Span::all, |after| Span::after(&after));
    Found::of(read.scan::<KafkaGroups>(span), limit)
}

/// Returns the positions of a group, by topic and partition. The limits of those two bound them.
pub fn offsets(read: &dyn ReadBytes, group: &str) -> Result<Offsets, Fault> {
    let span = Span::<broker::Offsets>::prefix(&group.to_owned());
    let rows = read.scan::<broker::Offsets>(span);
    rows.map(|row| row.map(|((_, topic, partition), offset)| ((topic, partition), offset))).collect()
}

/// Returns all members of all groups, by group and name.
pub fn members(read: &dyn ReadBytes) -> Result<Vec<(String, String)>, Fault> {
    let mut members = Vec::new();
    for row in read.scan::<Groups>(Span::all()).take(MAX_GROUPS) {
        let (name, group) = row?;
        members.extend(group.members.into_iter().map(|member| (name.clone(), member)));
    }
    Ok(members)
}

/// Returns the partitions of a topic that a member reads, each with the group's position: 0 if it has
/// committed none.
pub fn assignment(
    read: &dyn ReadBytes,
    (name, group): (&str, &Group),
    member: &str,
    (topic, partitions): (&str, u16),
) -> Result<Vec<Position>, Fault> {
    let mut assigned = Vec::new();
    for partition in (0..partitions).filter(|partition| group.assigns(*partition, member)) {
        let offset = read.get::<broker::Offsets>(&(name.to_owned(), topic.to_owned(), partition))?;
        assigned.push(Position {
            topic: topic.to_owned(),
            partition,
            seq: offset.map_or(0, |offset| offset.seq),
        });
    }
    Ok(assigned)
}
