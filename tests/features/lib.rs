//! Cargo chooses the features of a dependency from the packages that a command selects. So `cargo test -p A` and
//! `cargo test -p B` would each build their own `syn`, `tokio`, and everything above them. This crate depends on all
//! third-party crates of the workspace, and every crate has it as a dev-dependency. They then share one build.
