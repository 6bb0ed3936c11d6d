//! Serves the disks to the kernel.
//!
//! An inode number has the machine, the disk's generation and the file. After a remount, old numbers fail.

use std::ffi::OsStr;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, SystemTime};

use fuser::{
    Errno, FileAttr, FileHandle, FileType, FopenFlags, Generation, INodeNo, LockOwner, Mode, OpenFlags,
    Owner, RenameFlags, ReplyAttr, ReplyCreate, ReplyData, ReplyDirectory, ReplyEmpty, ReplyEntry, ReplyOpen,
    ReplyStatfs, ReplyWrite, Request, SecurityContext, SetAttr, WriteFlags,
};
use net::sim::Random;

use super::model::{CAPACITY, Disk, Id, ROOT};
use super::{CONTROL, Command, Effect};
use crate::platform::MACHINES;

const CONTROL_INODE: INodeNo = INodeNo(2);
const CACHED: Duration = Duration::from_secs(3_600);

#[derive(Clone)]
pub struct FileSystem(Arc<Mutex<State>>);

struct State {
    mounts: Vec<Mount>,
    random: Random,
    created: SystemTime,
    /// The effect of the last command.
    effect: Vec<u8>,
}

struct Mount {
    disk: Disk,
    generation: u32,
    sync_time: Duration,
}

/// Answers a request with the value, or with its error.
macro_rules! answer {
    ($reply:ident, $result:expr, $value:pat => $ok:expr) => {
        match $result {
            Ok($value) => $ok,
            Err(error) => $reply.error(error),
        }
    };
}

impl FileSystem {
    pub fn new(seed: u64, created: SystemTime) -> FileSystem {
        let mounts =
            (0..=MACHINES).map(|_| Mount { disk: Disk::new(), generation: 0, sync_time: Duration::ZERO });
        let state =
            State { mounts: mounts.collect(), random: Random::new(seed), created, effect: Vec::new() };
        FileSystem(Arc::new(Mutex::new(state)))
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn on<T>(
        &self,
        inode: INodeNo,
        work: impl FnOnce(&mut Disk, Id) -> Result<T, Errno>,
    ) -> Result<T, Errno> {
        work(&mut self.state().mount(inode)?.disk, id_of(inode))
    }

    /// Returns the attributes of the file that `find` returns on the disk of `inode`.
    fn attributes(
        &self,
        inode: INodeNo,
        find: impl FnOnce(&mut Disk, Id) -> Result<Id, Errno>,
    ) -> Result<FileAttr, Errno> {
        let special = self.special(inode);
        self.on(inode, |disk, id| {
            let found = find(disk, id)?;
            let file = disk.inode(found);
            let size = file.content.len() as u64;
            let kind = kind(file.is_directory);
            Ok(FileAttr {
                ino: beside(inode, found),
                size,
                blocks: size.div_ceil(512),
                kind,
                perm: file.mode,
                ..special
            })
        })
    }

    /// Returns the attributes of the mount point or the control file.
    fn special(&self, ino: INodeNo) -> FileAttr {
        let time = self.state().created;
        let kind = kind(ino != CONTROL_INODE);
        let atime = time;
        let mtime = time;
        let ctime = time;
        let crtime = time;
        FileAttr {
            ino,
            size: 0,
            blocks: 0,
            atime,
            mtime,
            ctime,
            crtime,
            kind,
            perm: 0o700,
            nlink: 1,
            uid: 0,
            gid: 0,
            rdev: 0,
            blksize: 4096,
            flags: 0,
        }
    }

    /// Reads and writes bypass the page cache, except those of a mapped file.
    fn open_flags(&self, inode: INodeNo) -> FopenFlags {
        match self.on(inode, |disk, id| Ok(disk.inode(id).is_mapped)) {
            Ok(true) => FopenFlags::empty(),
            _ => FopenFlags::FOPEN_DIRECT_IO,
        }
    }

    fn sync(&self, inode: INodeNo, reply: ReplyEmpty) {
        let time = self.state().mount(inode).map_or(Duration::ZERO, |mount| {
            mount.disk.refused += u64::from(!mount.sync_time.is_zero());
            mount.sync_time
        });
        let files = self.clone();
        let sync = move || answer!(reply, files.on(inode, Disk::sync), () => reply.ok());
        if time.is_zero() {
            return sync();
        }
        std::thread::spawn(move || {
            std::thread::sleep(time);
            sync();
        });
    }
}

impl State {
    fn mount(&mut self, inode: INodeNo) -> Result<&mut Mount, Errno> {
        let mount = self.mounts.get_mut(((inode.0 >> 56) as usize).wrapping_sub(1));
        mount.filter(|mount| u64::from(mount.generation) == inode.0 >> 32 & 0xff_ffff).ok_or(Errno::EIO)
    }

    fn execute(&mut self, request: &[u8]) -> serde_json::Result<()> {
        let (machine, command): (usize, Command) = serde_json::from_slice(request)?;
        let Mount { disk, generation, sync_time } = &mut self.mounts[machine];
        let mut effect = Effect::default();
        *generation +=
            u32::from(matches!(command, Command::Remount | Command::LosePower(_) | Command::Replace));
        match command {
            Command::Remount => {}
            Command::LosePower(survivors) => {
                effect.count = disk.lose_power(survivors, &mut self.random) as u64
            }
            Command::LosePowerAfter { changes } => disk.changes_left = Some(changes),
            Command::Flip(part) => effect.flipped = disk.flip(&part, &mut self.random),
            Command::Fail(operations) => disk.failing = Some(operations),
            Command::SetFree { bytes } => disk.free_bytes = bytes,
            Command::SetSyncTime(time) => *sync_time = time,
            Command::Repair => {
                disk.failing = None;
                disk.free_bytes = CAPACITY;
                *sync_time = Duration::ZERO;
                effect.count = std::mem::take(&mut disk.refused);
            }
            Command::Replace => *disk = Disk::new(),
        }
        self.effect = serde_json::to_vec(&effect)?;
        Ok(())
    }
}

fn id_of(inode: INodeNo) -> Id {
    inode.0 as u32 as Id
}

/// Returns the number of another file on the same disk.
fn beside(inode: INodeNo, id: Id) -> INodeNo {
    INodeNo(inode.0 >> 32 << 32 | id as u64)
}

fn kind(is_directory: bool) -> FileType {
    if is_directory { FileType::Directory } else { FileType::RegularFile }
}

fn permissions(mode: Mode, umask: Mode) -> u16 {
    mode.difference(umask).bits() & 0o777
}

impl fuser::Filesystem for FileSystem {
    fn lookup(&self, _: &Request, parent: INodeNo, name: &OsStr, reply: ReplyEntry) {
        if parent != INodeNo::ROOT {
            let found = self.attributes(parent, |disk, id| disk.find(id, name));
            return answer!(reply, found, found => reply.entry(&CACHED, &found, Generation(0)));
        }
        let found = match (0..=MACHINES).find(|machine| name == machine.to_string().as_str()) {
            Some(machine) => {
                let generation = u64::from(self.state().mounts[machine].generation);
                self.attributes(INodeNo((machine as u64 + 1) << 56 | generation << 32), |_, _| Ok(ROOT))
            }
            None if name == CONTROL => Ok(self.special(CONTROL_INODE)),
            None => Err(Errno::ENOENT),
        };
        // Never cached, so that the kernel notices a remount.
        answer!(reply, found, found => reply.entry(&Duration::ZERO, &found, Generation(0)));
    }

    fn getattr(&self, _: &Request, inode: INodeNo, _: Option<FileHandle>, reply: ReplyAttr) {
        let is_special = [INodeNo::ROOT, CONTROL_INODE].contains(&inode);
        let found = if is_special { Ok(self.special(inode)) } else { self.attributes(inode, |_, id| Ok(id)) };
        answer!(reply, found, found => reply.attr(&CACHED, &found));
    }

    fn setattr(
        &self,
        _: &Request,
        inode: INodeNo,
        SetAttr { mode, size, .. }: SetAttr,
        _: Option<FileHandle>,
        _: bool,
        reply: ReplyAttr,
    ) {
        let changed = self.attributes(inode, |disk, id| {
            mode.into_iter().for_each(|mode| disk.inode(id).mode = permissions(mode, Mode::empty()));
            size.map_or(Ok(()), |size| disk.set_length(id, size as usize)).map(|()| id)
        });
        answer!(reply, changed, changed => reply.attr(&CACHED, &changed));
    }

    fn mkdir(
        &self,
        _: &Request,
        parent: INodeNo,
        name: &OsStr,
        mode: Mode,
        umask: Mode,
        _: Owner,
        _: &[SecurityContext<'_>],
        reply: ReplyEntry,
    ) {
        let created =
            self.attributes(parent, |disk, id| disk.create(id, name, permissions(mode, umask), true));
        answer!(reply, created, created => reply.entry(&CACHED, &created, Generation(0)));
    }

    fn create(
        &self,
        _: &Request,
        parent: INodeNo,
        name: &OsStr,
        mode: Mode,
        umask: Mode,
        _: OpenFlags,
        _: bool,
        _: Owner,
        _: &[SecurityContext<'_>],
        reply: ReplyCreate,
    ) {
        let created =
            self.attributes(parent, |disk, id| disk.create(id, name, permissions(mode, umask), false));
        answer!(reply, created, file => reply.created(&CACHED, &file, Generation(0), FileHandle(0), self.open_flags(file.ino)));
    }

    fn unlink(&self, _: &Request, parent: INodeNo, name: &OsStr, reply: ReplyEmpty) {
        answer!(reply, self.on(parent, |disk, id| disk.remove(id, name)), () => reply.ok());
    }

    fn rmdir(&self, request: &Request, parent: INodeNo, name: &OsStr, reply: ReplyEmpty) {
        self.unlink(request, parent, name, reply);
    }

    fn rename(
        &self,
        _: &Request,
        parent: INodeNo,
        name: &OsStr,
        new_parent: INodeNo,
        new_name: &OsStr,
        _: RenameFlags,
        _: Option<Owner>,
        reply: ReplyEmpty,
    ) {
        let renamed = self.on(parent, |disk, id| disk.rename((id, name), (id_of(new_parent), new_name)));
        answer!(reply, renamed, () => reply.ok());
    }

    fn open(&self, _: &Request, inode: INodeNo, _: OpenFlags, _: bool, reply: ReplyOpen) {
        reply.opened(FileHandle(0), self.open_flags(inode));
    }

    fn read(
        &self,
        _: &Request,
        inode: INodeNo,
        _: FileHandle,
        at: u64,
        length: u32,
        _: OpenFlags,
        _: Option<LockOwner>,
        reply: ReplyData,
    ) {
        let mut state = self.state();
        let read = match inode {
            CONTROL_INODE => Ok(&state.effect[..]),
            _ => state
                .mount(inode)
                .and_then(|mount| mount.disk.read(id_of(inode), at as usize, length as usize)),
        };
        answer!(reply, read, bytes => reply.data(bytes));
    }

    fn write(
        &self,
        _: &Request,
        inode: INodeNo,
        _: FileHandle,
        at: u64,
        bytes: &[u8],
        _: WriteFlags,
        _: OpenFlags,
        _: Option<LockOwner>,
        reply: ReplyWrite,
    ) {
        let written = match inode {
            CONTROL_INODE => self.state().execute(bytes).map_err(|_| Errno::EINVAL),
            _ => self.on(inode, |disk, id| disk.write(id, at as usize, bytes)),
        };
        answer!(reply, written, () => reply.written(bytes.len() as u32));
    }

    fn fsync(&self, _: &Request, inode: INodeNo, _: FileHandle, _: bool, reply: ReplyEmpty) {
        self.sync(inode, reply);
    }

    fn fsyncdir(&self, _: &Request, inode: INodeNo, _: FileHandle, _: bool, reply: ReplyEmpty) {
        self.sync(inode, reply);
    }

    /// The offset is a file's id, because positions change while a reader removes files.
    fn readdir(&self, _: &Request, inode: INodeNo, _: FileHandle, after: u64, mut reply: ReplyDirectory) {
        let listed = self.on(inode, |disk, id| {
            let mut names: Vec<_> =
                disk.inode(id).names.iter().map(|(name, id)| (*id, name.clone())).collect();
            names.sort();
            let mut due = names.into_iter().filter(|(id, _)| *id as u64 > after);
            Ok(due.any(|(id, name)| {
                reply.add(beside(inode, id), id as u64, kind(disk.inode(id).is_directory), name)
            }))
        });
        answer!(reply, listed, _ => reply.ok());
    }

    fn statfs(&self, _: &Request, inode: INodeNo, reply: ReplyStatfs) {
        let free = self.on(inode, |disk, _| Ok(disk.free_bytes)).unwrap_or(CAPACITY) / 4096;
        reply.statfs(CAPACITY / 4096, free, free, 0, 0, 4096, 255, 4096);
    }
}
