use serde::{Deserialize, Serialize};
use storage::{Read, Span};

use crate::broker::{KafkaGroup, KafkaGroups, KafkaOffsets, MAX_GROUPS};
use crate::command::Execute;
use crate::{Code, Ctx, Halt, Outcome, Rejection};

const MAX_PARTITIONS: usize = 1_000;
/// Kafka's default for `offsets.retention.minutes`.
const KEPT_MILLIS: u64 = 7 * 86_400_000;

/// Stores how far a group of Kafka consumers has read. As in Kafka, an offset may go back.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CommitKafkaOffsets {
    pub group: String,
    pub offsets: KafkaOffsets,
}

impl Execute for CommitKafkaOffsets {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let mut offsets = match ctx.tx.get::<KafkaGroups>(&self.group)? {
            Some(group) => group.offsets,
            None => make_room(ctx).map(|()| KafkaOffsets::new())?,
        };
        offsets.extend(self.offsets.clone());
        if offsets.len() > MAX_PARTITIONS {
            let detail =
                format!("a Kafka group can read at most {MAX_PARTITIONS} partitions: use several groups");
            return Err(Rejection::new(Code::LimitReached, detail).into());
        }
        ctx.tx.put::<KafkaGroups>(&self.group, &KafkaGroup { offsets, updated_at: ctx.now })?;
        Ok(Outcome::Done)
    }
}

/// Tools invent a group for each run, so at the limit the longest unused one goes.
fn make_room(ctx: &mut Ctx<'_, '_>) -> Result<(), Halt> {
    let groups =
        ctx.tx.scan::<KafkaGroups>(Span::all()).map(|row| row.map(|(name, group)| (group.updated_at, name)));
    let groups = groups.collect::<Result<Vec<_>, _>>()?;
    match groups.iter().min().filter(|_| groups.len() >= MAX_GROUPS) {
        Some((used_at, name)) if ctx.now.since(*used_at) >= KEPT_MILLIS => {
            _ = ctx.tx.delete::<KafkaGroups>(name)?
        }
        Some(_) => {
            let detail = format!("{MAX_GROUPS} Kafka groups were used within 7 days: use an existing group");
            return Err(Rejection::new(Code::LimitReached, detail).into());
        }
        None => {}
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::{CommitKafkaOffsets, KEPT_MILLIS, KafkaGroups, MAX_GROUPS, Read};
    use crate::testing::Harness;

    #[test]
    fn a_new_group_displaces_only_one_that_is_unused() {
        let mut shop = Harness::new();
        shop.active_version = crate::VERSIONS.most;
        let commit =
            |group: usize| CommitKafkaOffsets { group: group.to_string(), offsets: Default::default() };
        (0..MAX_GROUPS).for_each(|group| drop(shop.ok(commit(group))));
        assert_eq!(shop.refused(commit(MAX_GROUPS)).code.as_str(), "limit_reached");
        shop.pass_millis(KEPT_MILLIS);
        shop.ok(commit(0));
        shop.ok(commit(MAX_GROUPS));
        let has = |group: &str| shop.view().contains::<KafkaGroups>(&group.to_owned()).unwrap();
        assert_eq!([has("0"), has("1"), has("2")], [true, false, true]);
    }
}
