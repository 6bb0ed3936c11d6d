//! Runs one thread at a time. A thread runs until it waits, or until it wakes another one.

use std::collections::{BTreeMap, VecDeque};
use std::hash::Hash;
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

use super::{ProcessId, Timer, World, calls, with};

/// The time that passes with each switch. Computing takes none, so a busy shop would otherwise stop the clock.
const SWITCH_TIME: Duration = Duration::from_micros(10);

/// More than this program's thread-local values take, and less than glibc's record of the thread beside them.
const LOCALS_BYTES: usize = 2_048;

pub type ThreadId = usize;

pub struct Thread {
    pub process: ProcessId,
    pub has_ended: bool,
    /// An address among its thread-local values.
    pub locals: usize,
    /// 1 when it is this thread's turn.
    turn: &'static AtomicU32,
    waits_for: Option<Event>,
    timer: Option<(Duration, u64)>,
    has_timed_out: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Event {
    /// An epoll descriptor has events. The kernel knows that.
    Readable(i32),
    Futex(usize),
    End(ThreadId),
}

pub struct Threads {
    pub all: Vec<Thread>,
    pub by_handle: BTreeMap<libc::pthread_t, ThreadId>,
    running: ThreadId,
    ready: Vec<ThreadId>,
    /// Goes before those.
    next: Option<ThreadId>,
    waiting: BTreeMap<Event, VecDeque<ThreadId>>,
    /// The descriptors of the `Readable` events.
    polled: Vec<libc::pollfd>,
}

impl Thread {
    pub fn new(process: ProcessId) -> Thread {
        let turn = Box::leak(Box::default());
        Thread {
            process,
            has_ended: false,
            locals: 0,
            turn,
            waits_for: None,
            timer: None,
            has_timed_out: false,
        }
    }
}

impl Threads {
    pub fn starting_with(first: Thread) -> Threads {
        let (by_handle, waiting) = Default::default();
        Threads {
            all: vec![first],
            by_handle,
            running: 0,
            ready: Vec::new(),
            next: None,
            waiting,
            polled: Vec::new(),
        }
    }

    pub fn running(&mut self) -> &mut Thread {
        &mut self.all[self.running]
    }

    /// Adds a thread to the running process. It must wait for its turn before it does anything.
    pub fn add(&mut self) -> (ThreadId, &'static AtomicU32) {
        let thread = Thread::new(self.running().process);
        let added = (self.all.len(), thread.turn);
        self.ready.push(added.0);
        self.all.push(thread);
        added
    }
}

/// Lets other threads run until the event occurs or the time has passed. Returns whether the time has passed.
pub fn wait(event: Option<Event>, limit: Option<Duration>) -> Option<bool> {
    switch(|world, thread| {
        let until = limit.map(|limit| world.after(limit));
        let timer = until.map(|until| world.set_timer(until, Timer::Wake(thread)));
        let threads = &mut world.threads;
        threads.all[thread].waits_for = event;
        threads.all[thread].timer = timer;
        if let Some(event) = event {
            threads.waiting.entry(event).or_default().push_back(thread);
        }
        if let Some(Event::Readable(fd)) = event {
            threads.polled.push(libc::pollfd { fd, events: libc::POLLIN, revents: 0 });
        }
    })?;
    with(|world| world.threads.running().has_timed_out)
}

/// Wakes up to `count` threads, and returns their number. Sometimes they run before this thread continues.
pub fn wake(address: usize, count: usize) -> Option<usize> {
    let (woken, is_preempted) = with(|world| {
        let woken = world.signal(Event::Futex(address), count);
        let Threads { all, ready, next, .. } = &mut world.threads;
        // parking_lot's futexes are thread-local. Whether it hands a lock straight to their thread depends on the lock's
        // address. If that thread runs at once, it gets the lock either way.
        let owner = ready.iter().position(|thread| all[*thread].locals.abs_diff(address) < LOCALS_BYTES);
        *next = owner.map(|position| ready.remove(position));
        (woken, next.is_some() || woken > 0 && world.random.chance(100))
    })?;
    if is_preempted {
        switch(|world, thread| world.threads.ready.push(thread));
    }
    Some(woken)
}

/// Is the last thing that a thread does.
pub fn end() {
    let next = with(|world| {
        world.threads.running().has_ended = true;
        world.signal(Event::End(world.threads.running), usize::MAX);
        world.choose()
    });
    super::CURRENT.set(None);
    next.into_iter().for_each(give_turn);
}

fn switch(prepare: impl FnOnce(&mut World, ThreadId)) -> Option<()> {
    let (own, next) = with(|world| {
        prepare(world, world.threads.running);
        (world.threads.running().turn, world.choose())
    })?;
    if !std::ptr::eq(own, next) {
        give_turn(next);
        await_turn(own);
    }
    Some(())
}

fn give_turn(turn: &AtomicU32) {
    turn.store(1, Ordering::Release);
    calls::real_futex(turn, libc::FUTEX_WAKE, 1);
}

pub fn await_turn(turn: &AtomicU32) {
    while turn.swap(0, Ordering::Acquire) == 0 {
        calls::real_futex(turn, libc::FUTEX_WAIT, 0);
    }
}

impl World {
    fn signal(&mut self, event: Event, count: usize) -> usize {
        let mut woken = 0;
        while woken < count
            && let Some(thread) =
                self.threads.waiting.get(&event).and_then(|waiting| waiting.front().copied())
        {
            self.make_ready(thread, false);
            // A killed thread must not use up the signal for one that lives.
            woken += usize::from(self.paused_until(thread) != Duration::MAX);
        }
        woken
    }

    fn make_ready(&mut self, id: ThreadId, has_timed_out: bool) {
        let Threads { all, ready, waiting, polled, .. } = &mut self.threads;
        let thread = &mut all[id];
        if let Some(timer) = thread.timer.take() {
            self.timers.remove(&timer);
        }
        if let Some(event) = thread.waits_for.take() {
            let mut others = waiting.remove(&event).unwrap_or_default();
            others.retain(|other| *other != id);
            waiting.extend((!others.is_empty()).then_some((event, others)));
            if let Event::Readable(fd) = event {
                polled.retain(|polled| polled.fd != fd);
            }
        }
        thread.has_timed_out = has_timed_out;
        ready.push(id);
    }

    fn paused_until(&self, thread: ThreadId) -> Duration {
        self.processes[self.threads.all[thread].process].paused_until
    }

    /// Chooses the thread that runs next, and lets time pass until there is one.
    fn choose(&mut self) -> &'static AtomicU32 {
        self.now += SWITCH_TIME;
        loop {
            let Threads { ready, next, .. } = &mut self.threads;
            let thread = match next.take() {
                Some(thread) => thread,
                None if ready.is_empty() => {
                    self.advance();
                    continue;
                }
                None => ready.swap_remove(self.random.below(ready.len() as u64) as usize),
            };
            match self.paused_until(thread) {
                Duration::MAX => {}
                until if until > self.now => _ = self.set_timer(until, Timer::Wake(thread)),
                _ => {
                    (thread, self.now).hash(&mut self.trace);
                    self.threads.running = thread;
                    return self.threads.running().turn;
                }
            }
        }
    }

    fn advance(&mut self) {
        for fd in calls::readable(&mut self.threads.polled) {
            self.signal(Event::Readable(fd), usize::MAX);
        }
        if self.threads.ready.is_empty() {
            let Some(((next, _), _)) = self.timers.first_key_value() else {
                eprintln!("deadlock: every thread waits, and none has a timeout");
                std::process::abort();
            };
            self.now = self.now.max(*next);
        }
        while let Some(due) = self.timers.first_entry().filter(|timer| timer.key().0 <= self.now) {
            match due.remove() {
                Timer::Wake(thread) => self.make_ready(thread, true),
                Timer::Deliver(datagram) => self.deliver(datagram),
            }
        }
    }
}
