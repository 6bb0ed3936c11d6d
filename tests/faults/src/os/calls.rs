//! The functions of the C library that the simulation replaces, by their manual pages in sections 2 and 3. The linker
//! prefers these definitions to the library's.

#![allow(unsafe_code, reason = "each function has the contract of the C function whose name it takes")]

use std::ffi::{CStr, c_char, c_int, c_long, c_uint, c_void};
use std::ptr::null_mut;
use std::slice::{from_raw_parts, from_raw_parts_mut};
use std::sync::OnceLock;
use std::sync::atomic::{AtomicPtr, AtomicU32, Ordering};
use std::time::Duration;

use libc::{clockid_t, pthread_t, sockaddr_in, socklen_t, timespec};

use super::threads::{self, Event, ThreadId};
use super::{CURRENT, entropy, with};

/// Defines functions, and the module `real` with the library's. A body returns `None` to call that one.
macro_rules! replace {
    ($(fn $name:ident($($argument:ident: $type:ty),*) -> $result:ty $body:block)*) => {
        mod real {
            use super::*;
            $(pub unsafe fn $name($($argument: $type),*) -> $result {
                static FOUND: AtomicPtr<c_void> = AtomicPtr::new(null_mut());
                // SAFETY: the name ends in a zero, and the library's function has this signature.
                unsafe {
                    if FOUND.load(Ordering::Relaxed).is_null() {
                        let name = concat!(stringify!($name), "\0").as_ptr().cast();
                        FOUND.store(libc::dlsym(libc::RTLD_NEXT, name), Ordering::Relaxed);
                    }
                    let found = FOUND.load(Ordering::Relaxed);
                    std::mem::transmute::<*mut c_void, extern "C" fn($($type),*) -> $result>(found)($($argument),*)
                }
            })*
        }
        $(#[unsafe(no_mangle)]
        unsafe extern "C" fn $name($($argument: $type),*) -> $result {
            // SAFETY: the caller passes valid pointers, as the C function requires.
            unsafe {
                let simulated = CURRENT.get().and_then(|_| $body);
                simulated.unwrap_or_else(|| real::$name($($argument),*))
            }
        })*
    };
}

type Main = extern "C" fn(*mut c_void) -> *mut c_void;

replace! {
    fn clock_gettime(clock: clockid_t, time: *mut timespec) -> c_int {
        let now = with(|world| world.read_clock(matches!(clock, libc::CLOCK_REALTIME | libc::CLOCK_REALTIME_COARSE)))?;
        // Simulated time passes while threads wait, so none of it is CPU time.
        let now = if clock == libc::CLOCK_PROCESS_CPUTIME_ID { Duration::ZERO } else { now };
        *time = timespec { tv_sec: now.as_secs() as i64, tv_nsec: now.subsec_nanos().into() };
        Some(0)
    }

    fn gettimeofday(time: *mut libc::timeval, zone: *mut c_void) -> c_int {
        let now = with(|world| world.read_clock(true))?;
        *time = libc::timeval { tv_sec: now.as_secs() as i64, tv_usec: now.subsec_micros().into() };
        Some(0)
    }

    fn adjtimex(state: *mut libc::timex) -> c_int {
        let now = with(|world| world.read_clock(true))?;
        let is_right = with(|world| world.machines[world.machine()].offset_ms == 0)?;
        (*state).time.tv_sec = now.as_secs() as i64;
        (*state).maxerror = if is_right { 0 } else { 16_000_000 };
        Some(0)
    }

    fn clock_nanosleep(clock: clockid_t, flags: c_int, time: *const timespec, left: *mut timespec) -> c_int {
        threads::wait(None, limit(time, flags == libc::TIMER_ABSTIME)).map(|_| 0)
    }

    fn nanosleep(time: *const timespec, left: *mut timespec) -> c_int {
        threads::wait(None, limit(time, false)).map(|_| 0)
    }

    // A thread that spins may wait for one that sleeps, so time must pass.
    fn sched_yield() -> c_int {
        threads::wait(None, Some(Duration::from_micros(50))).map(|_| 0)
    }

    // Variadic in C. On x86-64 and AArch64, Linux passes these arguments in the same way.
    fn syscall(number: c_long, a: usize, b: usize, c: usize, d: usize, e: usize, f: usize) -> c_long {
        match number {
            libc::SYS_futex => futex(a as *mut u32, b as c_int, c as u32, d as *const timespec),
            libc::SYS_getrandom => Some(getrandom(a as *mut u8, b, 0) as c_long),
            _ => None,
        }
    }

    fn getrandom(bytes: *mut u8, length: usize, flags: c_uint) -> isize {
        entropy::fill(if length == 0 { &mut [] } else { from_raw_parts_mut(bytes, length) }).map(|()| length as isize)
    }

    fn getpid() -> libc::pid_t {
        Some(1)
    }

    fn pthread_create(handle: *mut pthread_t, attributes: *const c_void, main: Main, argument: *mut c_void) -> c_int {
        let (thread, turn) = with(|world| world.threads.add())?;
        let start = Box::into_raw(Box::new(Start { thread, turn, main, argument }));
        assert_eq!(real::pthread_create(handle, attributes, begin, start.cast()), 0, "cannot start a thread");
        with(|world| world.threads.by_handle.insert(*handle, thread)).map(|_| 0)
    }

    fn pthread_join(handle: pthread_t, result: *mut c_void) -> c_int {
        let is_alive = |thread: &ThreadId| with(|world| !world.threads.all[*thread].has_ended) == Some(true);
        let thread = with(|world| world.threads.by_handle.get(&handle).copied())?.filter(is_alive)?;
        threads::wait(Some(Event::End(thread)), None).and(None)
    }

    // All databases in a process share sled's pool, so its threads must survive every node.
    fn pthread_setname_np(handle: pthread_t, name: *const c_char) -> c_int {
        let is_shared = CStr::from_ptr(name).to_bytes().starts_with(b"sled-io");
        is_shared.then(|| with(|world| world.threads.running().process = 0)).and(None)
    }

    fn epoll_wait(fd: c_int, events: *mut c_void, most: c_int, limit_ms: c_int) -> c_int {
        let found = real::epoll_wait(fd, events, most, 0);
        if found != 0 || limit_ms == 0 {
            return Some(found);
        }
        threads::wait(Some(Event::Readable(fd)), limit_ms.try_into().ok().map(Duration::from_millis));
        Some(real::epoll_wait(fd, events, most, 0))
    }

    fn fsync(fd: c_int) -> c_int {
        threads::wait(None, with(|world| world.sync_time(fd))).and(None)
    }

    fn fdatasync(fd: c_int) -> c_int {
        Some(fsync(fd))
    }

    fn socket(family: c_int, kind: c_int, protocol: c_int) -> c_int {
        if family != libc::AF_INET {
            return Some(outcome(Err(libc::EAFNOSUPPORT)));
        }
        let fd = libc::eventfd(0, libc::EFD_NONBLOCK);
        with(|world| _ = world.add_socket(fd, kind & 0xf == libc::SOCK_STREAM)).map(|()| fd)
    }

    fn bind(fd: c_int, address: *const sockaddr_in, length: socklen_t) -> c_int {
        with(|world| world.bind(fd, port(address)).map(|_| 0)).map(outcome)
    }

    fn listen(fd: c_int, backlog: c_int) -> c_int {
        Some(0)
    }

    fn connect(fd: c_int, address: *const sockaddr_in, length: socklen_t) -> c_int {
        with(|world| world.connect(fd, port(address)).map(|()| 0)).map(outcome)
    }

    fn accept4(fd: c_int, address: *mut sockaddr_in, length: *mut socklen_t, flags: c_int) -> c_int {
        let accepted = with(|world| world.socket(fd)?.backlog.pop_front())?;
        accepted.map(|accepted| getpeername(accepted, address, length));
        Some(outcome(accepted.ok_or(libc::EAGAIN)))
    }

    fn getsockname(fd: c_int, address: *mut sockaddr_in, length: *mut socklen_t) -> c_int {
        Some(tell(with(|world| Some(world.socket(fd)?.port))??, address, length))
    }

    fn getpeername(fd: c_int, address: *mut sockaddr_in, length: *mut socklen_t) -> c_int {
        Some(tell(with(|world| world.socket(fd)?.peer)??, address, length))
    }

    // Without the options of UDP, each call sends one datagram.
    fn setsockopt(fd: c_int, level: c_int, name: c_int, value: *const c_void, length: socklen_t) -> c_int {
        Some(outcome(if level == libc::SOL_UDP { Err(libc::ENOPROTOOPT) } else { Ok(0) }))
    }

    fn getsockopt(fd: c_int, level: c_int, name: c_int, value: *mut u8, length: *mut socklen_t) -> c_int {
        value.write_bytes(0, *length as usize);
        Some(0)
    }

    fn sendmsg(fd: c_int, message: *const libc::msghdr, flags: c_int) -> isize {
        let message = message.as_ref().filter(|message| !message.msg_name.is_null())?;
        let bytes = from_raw_parts((*message.msg_iov).iov_base.cast::<u8>(), (*message.msg_iov).iov_len);
        let from = with(|world| Some(world.socket(fd)?.port))??;
        with(|world| world.send(from, port(message.msg_name.cast()), bytes.to_vec())).map(|()| bytes.len() as isize)
    }

    fn recvmmsg(fd: c_int, first: *mut libc::mmsghdr, most: c_uint, flags: c_int, limit: *mut timespec) -> c_int {
        let Some(datagram) = with(|world| world.socket(fd)?.inbox.pop_front())? else {
            return Some(outcome(Err(libc::EAGAIN)));
        };
        let libc::mmsghdr { msg_hdr: message, msg_len } = &mut *first;
        let length = datagram.bytes.len().min((*message.msg_iov).iov_len);
        (*message.msg_iov).iov_base.cast::<u8>().copy_from(datagram.bytes.as_ptr(), length);
        *msg_len = length as c_uint;
        message.msg_controllen = 0;
        message.msg_flags = 0;
        tell(datagram.from, message.msg_name.cast(), &mut message.msg_namelen);
        Some(1)
    }

    fn close(fd: c_int) -> c_int {
        with(|world| world.close_socket(fd)).and(None)
    }
}

struct Start {
    thread: ThreadId,
    turn: &'static AtomicU32,
    main: Main,
    argument: *mut c_void,
}

/// Runs a new thread. It keeps its turn through the destructors of its thread-local values, which may take locks.
extern "C" fn begin(start: *mut c_void) -> *mut c_void {
    /// glibc calls destructors in at most this many rounds (pthread_key_create(3)).
    const ROUNDS: usize = 4;
    static KEY: OnceLock<libc::pthread_key_t> = OnceLock::new();
    extern "C" fn count_down(rounds_left: *mut c_void) {
        match (rounds_left.addr(), KEY.get()) {
            // SAFETY: the key exists, and its value is only a number.
            (2.., Some(key)) => {
                _ = unsafe { libc::pthread_setspecific(*key, rounds_left.wrapping_byte_sub(1)) }
            }
            _ => threads::end(),
        }
    }
    // SAFETY: `pthread_create` has passed this box.
    let start = unsafe { Box::from_raw(start.cast::<Start>()) };
    threads::await_turn(start.turn);
    CURRENT.set(Some(start.thread));
    with(|world| world.threads.running().locals = CURRENT.with(|local| local.as_ptr().addr()));
    let create = || {
        let mut key = 0;
        // SAFETY: the pointer is valid.
        unsafe { libc::pthread_key_create(&mut key, Some(count_down)) };
        key
    };
    // SAFETY: as above.
    unsafe { libc::pthread_setspecific(*KEY.get_or_init(create), std::ptr::without_provenance(ROUNDS)) };
    (start.main)(start.argument)
}

unsafe fn futex(word: *mut u32, operation: c_int, value: u32, time: *const timespec) -> Option<c_long> {
    let event = Event::Futex(word.addr());
    let operation = operation & libc::FUTEX_CMD_MASK;
    if operation == libc::FUTEX_WAKE {
        return threads::wake(word.addr(), value as usize).map(|woken| woken as c_long);
    }
    assert!(matches!(operation, libc::FUTEX_WAIT | libc::FUTEX_WAIT_BITSET), "futex operation {operation}");

    // SAFETY: both pointers are the caller's.
    let (found, limit) = unsafe { (*word, limit(time, operation == libc::FUTEX_WAIT_BITSET)) };
    let result = match found == value {
        true if threads::wait(Some(event), limit)? => Err(libc::ETIMEDOUT),
        true => Ok(0),
        false => Err(libc::EAGAIN),
    };
    Some(outcome(result).into())
}

/// Returns the length of a wait. An absolute time is one of the monotonic clock.
unsafe fn limit(time: *const timespec, is_absolute: bool) -> Option<Duration> {
    // SAFETY: the caller's pointer is valid or null.
    let time = unsafe { time.as_ref() }.map(|time| Duration::new(time.tv_sec as u64, time.tv_nsec as u32))?;
    Some(if is_absolute { time.saturating_sub(with(|world| world.read_clock(false))?) } else { time })
}

/// Returns the value, or sets `errno` and returns -1.
fn outcome(result: Result<c_int, c_int>) -> c_int {
    result.unwrap_or_else(|error| {
        // SAFETY: each thread has this location.
        unsafe { *libc::__errno_location() = error };
        -1
    })
}

unsafe fn port(address: *const sockaddr_in) -> u16 {
    // SAFETY: the caller's pointer is valid, and all sockets are IPv4.
    u16::from_be(unsafe { (*address).sin_port })
}

/// Writes the loopback address with this port.
unsafe fn tell(port: u16, address: *mut sockaddr_in, length: *mut socklen_t) -> c_int {
    let sin_family = libc::AF_INET as u16;
    let sin_addr = libc::in_addr { s_addr: libc::INADDR_LOOPBACK.to_be() };
    // SAFETY: the caller's pointers are valid.
    unsafe {
        *address = sockaddr_in { sin_family, sin_port: port.to_be(), sin_addr, sin_zero: [0; 8] };
        *length = size_of::<sockaddr_in>() as socklen_t;
    }
    0
}

pub fn real_futex(word: &AtomicU32, operation: c_int, value: usize) {
    let operation = (operation | libc::FUTEX_PRIVATE_FLAG) as usize;
    // SAFETY: the word is valid, and there is no timeout.
    unsafe { real::syscall(libc::SYS_futex, word.as_ptr().expose_provenance(), operation, value, 0, 0, 0) };
}

pub fn readable(polled: &mut [libc::pollfd]) -> Vec<c_int> {
    // SAFETY: the pointer and the length are those of a slice.
    match unsafe { libc::poll(polled.as_mut_ptr(), polled.len() as libc::nfds_t, 0) } {
        0 => Vec::new(),
        _ => polled.iter().filter(|polled| polled.revents != 0).map(|polled| polled.fd).collect(),
    }
}

/// Makes an eventfd readable once more.
pub fn notify(fd: c_int) {
    // SAFETY: it takes integers.
    unsafe { libc::eventfd_write(fd, 1) };
}

pub fn hang_up(fd: c_int) {
    // SAFETY: it takes integers.
    unsafe { libc::shutdown(fd, libc::SHUT_RDWR) };
}

/// Turns `fd` into one end of a connection, and returns the other end.
pub fn pair_with(fd: c_int) -> Result<c_int, c_int> {
    let mut ends = [0; 2];
    // SAFETY: the array has two descriptors, which nobody else knows yet.
    unsafe {
        if libc::socketpair(libc::AF_UNIX, libc::SOCK_STREAM | libc::SOCK_NONBLOCK, 0, ends.as_mut_ptr()) != 0
        {
            return Err(libc::EMFILE);
        }
        libc::dup2(ends[0], fd);
        real::close(ends[0]);
    }
    Ok(ends[1])
}

pub fn end_with_parent() {
    // SAFETY: it takes integers.
    unsafe { libc::prctl(libc::PR_SET_PDEATHSIG, libc::SIGKILL) };
}

/// Keeps this thread, and all that it starts, on one of its processors. A switch between two of them is slow.
pub fn pin(position: usize) {
    // SAFETY: the set is initialised, and has the given size.
    unsafe {
        let mut set: libc::cpu_set_t = std::mem::zeroed();
        libc::sched_getaffinity(0, size_of_val(&set), &mut set);
        let allowed: Vec<usize> =
            (0..libc::CPU_SETSIZE as usize).filter(|cpu| libc::CPU_ISSET(*cpu, &set)).collect();
        libc::CPU_ZERO(&mut set);
        libc::CPU_SET(allowed[position % allowed.len()], &mut set);
        libc::sched_setaffinity(0, size_of_val(&set), &set);
    }
}
