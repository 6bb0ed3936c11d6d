//! One machine's disk in memory. It knows which changes are durable.
//!
//! It promises only what POSIX does: `fsync` of a file makes its content durable, and `fsync` of a directory its
//! names. Common file systems promise more.

use std::collections::{BTreeMap, BTreeSet};
use std::ffi::{OsStr, OsString};

use fuser::Errno;
use net::sim::Random;
use serde::{Deserialize, Serialize};

/// The unit that a device writes completely or not at all.
const SECTOR: usize = 512;
pub const CAPACITY: u64 = 64 << 30;
pub const ROOT: Id = 0;

pub type Id = usize;

/// The changes that survive a power cut although they were not synced.
#[derive(Debug, Clone, Copy, Serialize, Deserialize)]
pub enum Survivors {
    None,
    /// The first changes of each file. The last of them is torn.
    First,
    /// Any sectors, because the device has reordered them.
    Scattered,
}

/// The operations that fail with `EIO`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Failing {
    Reads,
    Writes,
    /// As on Linux, the data stays readable and never becomes durable (Rebello et al., "Can Applications Recover
    /// from fsync Failures?", 2020).
    Syncs,
}

#[derive(Debug, Default)]
pub struct Inode {
    pub mode: u16,
    pub is_directory: bool,
    /// SQLite's shared memory. The kernel writes it at any time, so no fault may depend on it.
    pub is_mapped: bool,
    pub content: Vec<u8>,
    pub names: BTreeMap<OsString, Id>,
    durable_content: Vec<u8>,
    durable_names: BTreeMap<OsString, Id>,
    unsynced: Vec<Change>,
}

#[derive(Debug)]
enum Change {
    Write(usize, Vec<u8>),
    Length(usize),
}

/// Names that change together: the directory, the name, and its new inode.
type Renaming = Vec<(Id, OsString, Option<Id>)>;

#[derive(Debug)]
pub struct Disk {
    inodes: Vec<Inode>,
    unsynced_names: Vec<Renaming>,
    pub free_bytes: u64,
    pub failing: Option<Failing>,
    /// The number of changes after which the power fails. From then on, every operation does.
    pub changes_left: Option<u64>,
    /// The operations that a fault has made fail.
    pub refused: u64,
}

impl Disk {
    pub fn new() -> Disk {
        let inodes = vec![Inode { mode: 0o700, is_directory: true, ..Inode::default() }];
        Disk {
            inodes,
            unsynced_names: Vec::new(),
            free_bytes: CAPACITY,
            failing: None,
            changes_left: None,
            refused: 0,
        }
    }

    pub fn inode(&mut self, id: Id) -> &mut Inode {
        &mut self.inodes[id]
    }

    pub fn find(&self, directory: Id, name: &OsStr) -> Result<Id, Errno> {
        self.inodes[directory].names.get(name).copied().ok_or(Errno::ENOENT)
    }

    fn admit(&mut self, id: Id, operation: Failing, new_bytes: usize) -> Result<(), Errno> {
        if self.inodes[id].is_mapped {
            return Ok(());
        }
        let error = if self.changes_left == Some(0) || self.failing == Some(operation) {
            Errno::EIO
        } else if self.free_bytes < new_bytes as u64 {
            Errno::ENOSPC
        } else {
            self.changes_left = self.changes_left.map(|left| left - u64::from(operation != Failing::Reads));
            self.free_bytes -= new_bytes as u64;
            return Ok(());
        };
        self.refused += 1;
        Err(error)
    }

    pub fn read(&mut self, id: Id, at: usize, length: usize) -> Result<&[u8], Errno> {
        self.admit(id, Failing::Reads, 0)?;
        let content = &self.inodes[id].content;
        Ok(&content[at.min(content.len())..(at + length).min(content.len())])
    }

    pub fn write(&mut self, id: Id, at: usize, bytes: &[u8]) -> Result<(), Errno> {
        let growth = (at + bytes.len()).saturating_sub(self.inodes[id].content.len());
        self.admit(id, Failing::Writes, growth.min(bytes.len()))?;
        self.inodes[id].change(Change::Write(at, bytes.to_vec()));
        Ok(())
    }

    pub fn set_length(&mut self, id: Id, length: usize) -> Result<(), Errno> {
        self.admit(id, Failing::Writes, 0)?;
        self.inodes[id].change(Change::Length(length));
        Ok(())
    }

    pub fn create(
        &mut self,
        directory: Id,
        name: &OsStr,
        mode: u16,
        is_directory: bool,
    ) -> Result<Id, Errno> {
        self.admit(directory, Failing::Writes, 1)?;
        let id = self.inodes.len();
        let is_mapped = name.as_encoded_bytes().ends_with(b"-shm");
        self.inodes.push(Inode { mode, is_directory, is_mapped, ..Inode::default() });
        self.change_names(vec![(directory, name.to_owned(), Some(id))]);
        Ok(id)
    }

    pub fn remove(&mut self, directory: Id, name: &OsStr) -> Result<(), Errno> {
        self.check_removable(directory, name)?;
        self.change_names(vec![(directory, name.to_owned(), None)]);
        Ok(())
    }

    pub fn rename(&mut self, from: (Id, &OsStr), to: (Id, &OsStr)) -> Result<(), Errno> {
        let id = self.find(from.0, from.1)?;
        self.check_removable(to.0, to.1)?;
        self.change_names(vec![(from.0, from.1.to_owned(), None), (to.0, to.1.to_owned(), Some(id))]);
        Ok(())
    }

    fn check_removable(&mut self, directory: Id, name: &OsStr) -> Result<(), Errno> {
        if self.find(directory, name).is_ok_and(|id| !self.inodes[id].names.is_empty()) {
            return Err(Errno::ENOTEMPTY);
        }
        self.admit(directory, Failing::Writes, 0)
    }

    fn change_names(&mut self, renaming: Renaming) {
        for (directory, name, id) in &renaming {
            set(&mut self.inodes[*directory].names, name.clone(), *id);
        }
        self.unsynced_names.push(renaming);
    }

    fn keep_names(&mut self, renaming: Renaming) {
        for (directory, name, id) in renaming {
            set(&mut self.inodes[directory].durable_names, name, id);
        }
    }

    pub fn sync(&mut self, id: Id) -> Result<(), Errno> {
        if let Err(error) = self.admit(id, Failing::Syncs, 0) {
            if self.changes_left != Some(0) {
                self.inodes[id].unsynced.clear();
            }
            return Err(error);
        }
        let inode = &mut self.inodes[id];
        inode.unsynced.drain(..).for_each(|change| change.apply(&mut inode.durable_content));
        // A move needs the earlier changes of its other directory too.
        let mut directories = BTreeSet::from([id]);
        let mut due = Vec::new();
        for position in (0..self.unsynced_names.len()).rev() {
            if self.unsynced_names[position].iter().any(|(directory, ..)| directories.contains(directory)) {
                let renaming = self.unsynced_names.remove(position);
                directories.extend(renaming.iter().map(|(directory, ..)| directory));
                due.push(renaming);
            }
        }
        due.into_iter().rev().for_each(|renaming| self.keep_names(renaming));
        Ok(())
    }

    /// Leaves what a machine finds after a power cut. Returns the number of changes that were not durable.
    pub fn lose_power(&mut self, survivors: Survivors, random: &mut Random) -> usize {
        let names = std::mem::take(&mut self.unsynced_names);
        let mut unsynced = names.len();
        let kept = if let Survivors::None = survivors { 0 } else { random.below(unsynced as u64 + 1) };
        names.into_iter().take(kept as usize).for_each(|renaming| self.keep_names(renaming));
        self.inodes.iter_mut().for_each(|inode| inode.names = inode.durable_names.clone());
        let reachable: BTreeSet<Id> = self.walk().into_iter().map(|(_, id)| id).collect();
        for (id, inode) in self.inodes.iter_mut().enumerate() {
            if !reachable.contains(&id) || inode.is_mapped {
                *inode = Inode { mode: inode.mode, is_mapped: inode.is_mapped, ..Inode::default() };
            }
            unsynced += inode.unsynced.len();
            for change in survivors.of(std::mem::take(&mut inode.unsynced), random) {
                change.apply(&mut inode.durable_content);
            }
            inode.content.clone_from(&inode.durable_content);
        }
        self.changes_left = None;
        unsynced
    }

    /// Flips one bit in a file whose path contains `part`, and says which. Zeros are mostly unused space, so it
    /// chooses among the sectors that have other bytes.
    pub fn flip(&mut self, part: &str, random: &mut Random) -> Option<String> {
        let is_used = |sector: &[u8]| *sector != [0; SECTOR][..sector.len()];
        let mut files = self.walk();
        files.retain(|(path, id)| {
            let inode = &self.inodes[*id];
            path.contains(part) && !inode.is_mapped && inode.content.chunks(SECTOR).any(is_used)
        });
        let (path, id) = files.get(random.below(files.len() as u64) as usize)?;
        let inode = &mut self.inodes[*id];
        let sectors = inode.content.chunks(SECTOR).enumerate().filter(|(_, sector)| is_used(sector));
        let sectors: Vec<_> = sectors.map(|(number, sector)| (number * SECTOR, sector.len())).collect();
        let (start, length) = sectors[random.below(sectors.len() as u64) as usize];
        let at = start + random.below(length as u64) as usize;
        let bit = random.below(8);
        for content in [&mut inode.content, &mut inode.durable_content] {
            content.get_mut(at).into_iter().for_each(|byte| *byte ^= 1 << bit);
        }
        Some(format!("bit {bit} of byte {at} of {path}"))
    }

    fn walk(&self) -> Vec<(String, Id)> {
        let mut found = vec![(String::new(), ROOT)];
        let mut next = 0;
        while let Some((path, id)) = found.get(next).cloned() {
            found.extend(
                self.inodes[id].names.iter().map(|(name, id)| (format!("{path}/{}", name.display()), *id)),
            );
            next += 1;
        }
        found
    }
}

impl Inode {
    fn change(&mut self, change: Change) {
        change.apply(&mut self.content);
        self.unsynced.push(change);
    }
}

impl Change {
    fn apply(&self, content: &mut Vec<u8>) {
        let end = match self {
            Change::Write(at, bytes) => at + bytes.len(),
            Change::Length(length) => *length,
        };
        // `resize` is slow without optimisation.
        content.extend_from_slice(&vec![0; end.saturating_sub(content.len())]);
        match self {
            Change::Write(at, bytes) => content[*at..end].copy_from_slice(bytes),
            Change::Length(_) => content.truncate(end),
        }
    }

    fn into_sectors(self) -> Vec<Change> {
        let Change::Write(at, bytes) = self else { return vec![self] };
        let (first, rest) = bytes.split_at((SECTOR - at % SECTOR).min(bytes.len()));
        let rest = rest
            .chunks(SECTOR)
            .enumerate()
            .map(|(number, sector)| (at + first.len() + number * SECTOR, sector));
        [(at, first)].into_iter().chain(rest).map(|(at, sector)| Change::Write(at, sector.to_vec())).collect()
    }
}

impl Survivors {
    fn of(self, mut changes: Vec<Change>, random: &mut Random) -> Vec<Change> {
        match self {
            _ if changes.is_empty() => changes,
            Survivors::None => Vec::new(),
            Survivors::First => {
                changes.truncate(random.between(1, changes.len() as u64) as usize);
                let mut torn = changes.pop().map(Change::into_sectors).unwrap_or_default();
                torn.truncate(random.below(torn.len() as u64 + 1) as usize);
                changes.into_iter().chain(torn).collect()
            }
            Survivors::Scattered => {
                changes.into_iter().flat_map(Change::into_sectors).filter(|_| random.chance(500)).collect()
            }
        }
    }
}

fn set(names: &mut BTreeMap<OsString, Id>, name: OsString, id: Option<Id>) {
    match id {
        Some(id) => names.insert(name, id),
        None => names.remove(&name),
    };
}

#[cfg(test)]
mod tests {
    use super::*;

    fn with_file() -> (Disk, Id) {
        let mut disk = Disk::new();
        let file = disk.create(ROOT, "a".as_ref(), 0o600, false).unwrap();
        disk.write(file, 0, &[1; 4 * SECTOR]).unwrap();
        disk.sync(file).unwrap();
        (disk, file)
    }

    #[test]
    fn a_name_needs_the_sync_of_its_directory() {
        for is_synced in [false, true] {
            let (mut disk, _) = with_file();
            if is_synced {
                disk.sync(ROOT).unwrap();
            }
            disk.lose_power(Survivors::None, &mut Random::new(0));
            assert_eq!(disk.find(ROOT, "a".as_ref()).is_ok(), is_synced);
        }
    }

    #[test]
    fn a_write_is_lost_torn_or_scattered() {
        let outcomes = |survivors| -> BTreeSet<Vec<u8>> {
            let outcome = |seed| {
                let (mut disk, file) = with_file();
                disk.sync(ROOT).unwrap();
                disk.write(file, 0, &[2; 4 * SECTOR]).unwrap();
                disk.lose_power(survivors, &mut Random::new(seed));
                disk.inode(file).content.iter().copied().step_by(SECTOR).collect()
            };
            (0..200).map(outcome).collect()
        };
        assert_eq!(outcomes(Survivors::None), BTreeSet::from([vec![1; 4]]));
        assert_eq!((outcomes(Survivors::First).len(), outcomes(Survivors::Scattered).len()), (5, 16));
    }

    #[test]
    fn a_later_sync_does_not_repair_a_failed_one() {
        let (mut disk, file) = with_file();
        disk.sync(ROOT).unwrap();
        disk.write(file, 0, &[2]).unwrap();
        disk.failing = Some(Failing::Syncs);
        assert_eq!(disk.sync(file), Err(Errno::EIO));
        disk.failing = None;
        disk.sync(file).unwrap();
        assert_eq!(disk.read(file, 0, 1), Ok(&[2][..]));
        disk.lose_power(Survivors::First, &mut Random::new(0));
        assert_eq!(disk.read(file, 0, 1), Ok(&[1][..]));
    }
}
