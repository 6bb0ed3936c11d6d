//! Bugs that the simulation plants, to prove that it finds them. This is the lowest crate, so all others can use it.
//!
//! Only builds with debug assertions contain them, and only `tests/faults` switches one on.

#[cfg(debug_assertions)]
static BUG: std::sync::OnceLock<String> = std::sync::OnceLock::new();

/// Switches a bug on for the rest of this process.
#[cfg(debug_assertions)]
pub fn plant(name: &str) {
    BUG.get_or_init(|| format!("planted bug {name}"));
}

#[cfg(not(debug_assertions))]
pub fn plant(_: &str) {}

#[cfg(debug_assertions)]
#[doc(hidden)]
pub fn is_on(label: &str) -> bool {
    BUG.get().is_some_and(|planted| planted == label)
}

/// Returns whether the bug with this name is switched on.
#[cfg(debug_assertions)]
#[macro_export]
macro_rules! planted {
    ($name:literal) => {
        $crate::planted::is_on(concat!("planted bug ", $name))
    };
}

/// Is the constant `false` in a release build.
#[cfg(not(debug_assertions))]
#[macro_export]
macro_rules! planted {
    ($name:literal) => {
        false
    };
}
