//! The memory and the file descriptors of a node that outlives all faults stop growing.

use anyhow::{Context, Result, ensure};

/// By how much the median of a run's last third may exceed that of its middle third. Caches fill in the first.
const MAX_GROWTH_PERCENT: u64 = 10;

/// Samples of one process.
#[derive(Debug, Default)]
pub struct Usage {
    memory_mb: Vec<u64>,
    descriptors: Vec<u64>,
}

impl Usage {
    pub fn sample(&mut self, pid: u32) -> Result<()> {
        let status =
            std::fs::read_to_string(format!("/proc/{pid}/status")).context("the spared node has ended")?;
        let resident = status.lines().find_map(|line| line.strip_circumfix("VmRSS:", "kB"));
        self.memory_mb.push(resident.context("the spared node has ended")?.trim().parse::<u64>()? / 1_024);
        self.descriptors.push(std::fs::read_dir(format!("/proc/{pid}/fd"))?.count() as u64);
        Ok(())
    }
}

pub fn check(usage: &Usage) -> Result<()> {
    let series = [("MB of memory", &usage.memory_mb), ("descriptors", &usage.descriptors)];
    for (what, samples) in series {
        let ninths = medians::<9>(samples)?;
        let thirds = medians::<3>(samples)?;
        println!("{what} in each ninth of the faults: {ninths:?}, and in each third: {thirds:?}");
    }
    for (what, samples) in series {
        let [_, middle, last] = medians(samples)?;
        ensure!(
            last * 100 <= middle * (100 + MAX_GROWTH_PERCENT),
            "usage_levels_off: the spared node has grown from {middle} to {last} {what}"
        );
    }
    Ok(())
}

fn medians<const PARTS: usize>(samples: &[u64]) -> Result<[u64; PARTS]> {
    ensure!(samples.len() >= PARTS, "the run is too short to show a node's growth");
    Ok(std::array::from_fn(|part| {
        let mut part = samples[part * samples.len() / PARTS..(part + 1) * samples.len() / PARTS].to_vec();
        part.sort_unstable();
        part[part.len() / 2]
    }))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_leak_fails_and_a_cache_that_fills_does_not() {
        let leak = Vec::from_iter(100..190);
        let cache = Vec::from_iter((100..190).map(|used| used.min(130)));
        for (memory, descriptors, passes) in
            [(&cache, &cache, true), (&leak, &cache, false), (&cache, &leak, false)]
        {
            let usage = Usage { memory_mb: memory.clone(), descriptors: descriptors.clone() };
            assert_eq!(check(&usage).is_ok(), passes);
        }
    }
}
