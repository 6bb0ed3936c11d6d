//! Writes the steps of a batch. Those for customers and subscribers share log entries.

use std::collections::BTreeMap;

use shop::apply::not_to_be_proposed;
use shop::import::{ImportPeople, MAX_PEOPLE};
use shop::{Command, Rejection};
use shopnode_files::import::Step;
use shopnode_gateway::Problem;

use super::recorder::Recorder;
use crate::jobs::RunningJob;

/// Returns why the shop has rejected steps, by their positions.
pub(super) async fn write_steps(
    job: &RunningJob,
    recorder: &Recorder,
    steps: &[Step],
) -> Result<BTreeMap<usize, Rejection>, Problem> {
    let active_version = job.app.health.active_version();
    let can_share = not_to_be_proposed(&people(steps, &[]), active_version).is_none();
    let mut rejected = BTreeMap::new();
    let mut by_name: BTreeMap<&str, Vec<usize>> = BTreeMap::new();
    for (position, step) in steps.iter().enumerate() {
        if can_share && ImportPeople::takes(&step.command) {
            by_name.entry(step.command.name()).or_default().push(position);
        } else if let Err(rejection) = recorder.write(step.command.clone()).await? {
            rejected.insert(position, rejection);
        }
    }
    let mut left: Vec<&[usize]> = by_name.values().flat_map(|all| all.chunks(MAX_PEOPLE)).rev().collect();
    while let Some(positions) = left.pop() {
        let Err(rejection) = job.submit_once(people(steps, positions)).await? else { continue };
        if let [position] = positions {
            rejected.insert(*position, rejection);
        } else {
            // One rejected row must not keep the others out.
            let (first, second) = positions.split_at(positions.len() / 2);
            left.extend([second, first]);
        }
    }
    Ok(rejected)
}

fn people(steps: &[Step], positions: &[usize]) -> Command {
    let commands = positions.iter().map(|position| steps[*position].command.clone()).collect();
    ImportPeople { commands }.into()
}
