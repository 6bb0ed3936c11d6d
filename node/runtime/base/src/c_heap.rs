//! Makes glibc return free memory. SQLite and libwebp allocate from it, and so does Rust's global allocator for buffers.

#![allow(unsafe_code, reason = "the standard library has no such functions")]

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

/// Returns the free pages within glibc's heaps, which it does only on request.
pub fn trim_heap() {
    // SAFETY: any thread may call malloc_trim(3) at any time.
    #[cfg(target_env = "gnu")]
    unsafe {
        libc::malloc_trim(0);
    }
}
