//! The global allocator. A request makes some hundred small allocations, and one thread often frees what another has
//! allocated: commands, answers, records. Mimalloc is designed for this (Leijen et al., "Mimalloc: Free List Sharding
//! in Action"). Huge pages are disabled, because they multiply the memory of an idle node. With its feature `no_thp`,
//! mimalloc does that for the whole process before `main`, also where the system's setting is `always`.

#![expect(unsafe_code, reason = "an allocator has no safe form")]

use std::alloc::{GlobalAlloc, Layout, System};
use std::cell::Cell;
use std::ops::Range;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use mimalloc::MiMalloc;

/// Mimalloc, with the C library for buffers.
pub struct Allocator;

/// The sizes that come from the C library. For each class of them, every thread would keep a page of mimalloc's with up
/// to 4 MiB, which no other thread can return (`MI_SMALL_MAX_OBJ_SIZE` and `MI_LARGE_MAX_OBJ_SIZE` in its `config.h`).
/// glibc shares its free memory between sizes, and can return that of all threads. SQLite and libwebp also use it.
const BUFFER_BYTES: Range<usize> = (10 << 10) + 1..512 << 10;

#[inline]
fn is_buffer(size: usize) -> bool {
    BUFFER_BYTES.contains(&size)
}

/// How often free memory is returned. Mimalloc does that only after many allocations, and glibc only at the end of a
/// heap, so each thread would keep the memory of its busiest moment.
const COLLECT_EVERY: Duration = Duration::from_secs(10);

/// The number of periods that have passed.
static PERIOD: AtomicU32 = AtomicU32::new(0);

thread_local! {
    /// The period in which this thread last returned its empty pages.
    static COLLECTED_IN: Cell<u32> = const { Cell::new(0) };
}

/// Stops glibc from keeping twice the largest freed buffer in each of its arenas (mallopt(3), "dynamic mmap
/// threshold"). Call it before other threads start.
pub fn return_large_buffers() {
    // SAFETY: mallopt(3) takes integers and touches no memory of ours.
    #[cfg(target_env = "gnu")]
    unsafe {
        libc::mallopt(libc::M_MMAP_THRESHOLD, 1 << 20);
        libc::mallopt(libc::M_TRIM_THRESHOLD, 1 << 20);
    }
}

/// Starts the thread that returns free memory to the system.
pub fn collect_periodically() -> std::io::Result<()> {
    let collector = std::thread::Builder::new().name("allocator".into()).spawn(|| {
        loop {
            std::thread::sleep(COLLECT_EVERY);
            end_period();
        }
    });
    collector.map(drop)
}

/// Returns glibc's free pages. Only its own thread can return a page of mimalloc's, so each does that with its next
/// allocation.
fn end_period() {
    PERIOD.fetch_add(1, Ordering::Relaxed);
    // SAFETY: any thread may call malloc_trim(3) at any time.
    #[cfg(target_env = "gnu")]
    unsafe {
        libc::malloc_trim(0);
    }
}

#[inline]
fn collect_if_due() {
    let period = PERIOD.load(Ordering::Relaxed);
    if COLLECTED_IN.get() != period {
        COLLECTED_IN.set(period);
        mimalloc::collect(true);
    }
}

// SAFETY: these functions return null or a block of at least this size and alignment, and do not unwind. Any thread may
// free or resize a block. Its size says which allocator it is from, and `realloc` keeps that true.
unsafe impl GlobalAlloc for Allocator {
    #[inline]
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        collect_if_due();
        if is_buffer(layout.size()) {
            unsafe { System.alloc(layout) }
        } else {
            unsafe { MiMalloc.alloc(layout) }
        }
    }

    #[inline]
    unsafe fn alloc_zeroed(&self, layout: Layout) -> *mut u8 {
        if is_buffer(layout.size()) {
            unsafe { System.alloc_zeroed(layout) }
        } else {
            unsafe { MiMalloc.alloc_zeroed(layout) }
        }
    }

    #[inline]
    unsafe fn realloc(&self, block: *mut u8, layout: Layout, size: usize) -> *mut u8 {
        match (is_buffer(layout.size()), is_buffer(size)) {
            (false, false) => unsafe { MiMalloc.realloc(block, layout, size) },
            (true, true) => unsafe { System.realloc(block, layout, size) },
            _ => unsafe {
                let moved = self.alloc(Layout::from_size_align_unchecked(size, layout.align()));
                if !moved.is_null() {
                    moved.copy_from_nonoverlapping(block, size.min(layout.size()));
                    self.dealloc(block, layout);
                }
                moved
            },
        }
    }

    #[inline]
    unsafe fn dealloc(&self, block: *mut u8, layout: Layout) {
        if is_buffer(layout.size()) {
            unsafe { System.dealloc(block, layout) }
        } else {
            unsafe { MiMalloc.dealloc(block, layout) }
        }
    }
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::FileExt;
    use std::sync::Mutex;

    use super::{Allocator, BUFFER_BYTES, GlobalAlloc, Layout, end_period};

    const FILLING: u8 = 9;

    /// Tests take turns, because mimalloc leaves an empty page for later while another thread returns pages.
    static TURN: Mutex<()> = Mutex::new(());

    /// The kernel drops the contents of a page that is returned.
    fn is_still_filled(address: usize) -> bool {
        let mut bytes = [0; 100];
        std::fs::File::open("/proc/self/mem").unwrap().read_exact_at(&mut bytes, address as u64).unwrap();
        bytes == [FILLING; 100]
    }

    /// In earlier releases of mimalloc, `no_thp` only stopped it from asking for them.
    #[test]
    fn the_process_gets_no_huge_pages() {
        let status = std::fs::read_to_string("/proc/self/status").unwrap();
        assert!(status.lines().any(|line| line == "THP_enabled:\t0"), "{status}");
    }

    #[test]
    fn a_thread_returns_its_empty_page_in_the_next_period() {
        let _turn = TURN.lock();
        let [small, buffer] = [3_000, BUFFER_BYTES.start].map(|size| Layout::array::<u8>(size).unwrap());
        // SAFETY: no size is zero, and each block is freed once, with its layout.
        unsafe {
            let block = Allocator.alloc(small);
            block.write_bytes(FILLING, small.size());
            Allocator.dealloc(block, small);
            end_period();
            Allocator.dealloc(Allocator.alloc(buffer), buffer);
            assert!(!is_still_filled(block.addr() + 1_000));
        }
    }

    #[test]
    #[cfg(target_env = "gnu")]
    fn a_free_buffer_between_others_is_returned_at_the_end_of_the_period() {
        let _turn = TURN.lock();
        let layout = Layout::array::<u8>(100_000).unwrap();
        // SAFETY: the size is not zero, and each block is freed once, with its layout.
        unsafe {
            let mut blocks = [(); 3].map(|()| Allocator.alloc(layout));
            blocks.sort_unstable();
            let [below, block, above] = blocks;
            block.write_bytes(FILLING, layout.size());
            Allocator.dealloc(block, layout);
            end_period();
            assert!(!is_still_filled(block.addr() + layout.size() / 2));
            Allocator.dealloc(below, layout);
            Allocator.dealloc(above, layout);
        }
    }

    #[test]
    fn a_resized_block_keeps_its_bytes_and_its_alignment() {
        let _turn = TURN.lock();
        let start = BUFFER_BYTES.start;
        let end = BUFFER_BYTES.end;
        let sizes = [1, start - 1, start, end - 1, end, 2 * end];
        for align in [1, 64, 4_096] {
            for (from, to) in sizes.into_iter().flat_map(|from| sizes.map(|to| (from, to))) {
                let [old, new] = [from, to].map(|size| Layout::from_size_align(size, align).unwrap());
                // SAFETY: no size is zero, only written bytes are read, and the block is freed once, with its layout.
                unsafe {
                    let block = Allocator.alloc(old);
                    block.write_bytes(7, from);
                    let block = Allocator.realloc(block, old, to);
                    assert!(block.addr().is_multiple_of(align), "{old:?} {new:?}");
                    assert!(std::slice::from_raw_parts(block, from.min(to)) == vec![7; from.min(to)]);
                    Allocator.dealloc(block, new);
                }
            }
        }
    }

    #[test]
    fn blocks_have_their_alignment() {
        let _turn = TURN.lock();
        for align in [1, 8, 16, 64, 4_096] {
            for size in [1, 8, 24, 80, 1_400, 100_000] {
                let layout = Layout::from_size_align(size, align).unwrap();
                // SAFETY: the size is not zero, and each block is freed once, with its layout.
                unsafe {
                    for block in
                        [Allocator.alloc(layout), Allocator.alloc_zeroed(layout), Allocator.alloc(layout)]
                    {
                        assert!(!block.is_null() && block.addr().is_multiple_of(align), "{layout:?}");
                        Allocator.dealloc(block, layout);
                    }
                }
            }
        }
    }
}
