//! Decides which lines and spans are recorded.
//!
//! The filter is a layer of its own. One that is attached to another layer looks a span up whenever it is entered or
//! left, which is at every poll of a request.

use tracing::span::{Attributes, Id, Record};
use tracing::subscriber::Interest;
use tracing::{Level, Metadata, Subscriber};
use tracing_subscriber::EnvFilter;
use tracing_subscriber::filter::{LevelFilter, ParseError};
use tracing_subscriber::layer::{Context, Layer};

/// The crates of this workspace besides `shopnode*`. Their spans carry request and trace ids; spans of libraries would only cost
/// time.
const OURS: [&str; 4] = ["shop", "raft", "net", "storage"];

/// Passes what the directives select, and our spans. Otherwise a filter of `warn` would remove the ids from warnings.
pub(super) struct LogFilter {
    directives: EnvFilter,
    /// Whether a directive selects by span, as `[payment]=debug` does. To follow spans, all threads share a lock.
    follows_spans: bool,
}

impl LogFilter {
    pub fn parse(directives: &str) -> Result<LogFilter, ParseError> {
        let follows_spans = directives.contains('[');
        Ok(LogFilter { directives: EnvFilter::builder().parse(directives)?, follows_spans })
    }
}

fn is_our_span(metadata: &Metadata<'_>) -> bool {
    let is_ours = |root: &str| root.starts_with("shopnode") || OURS.contains(&root);
    metadata.is_span()
        && *metadata.level() <= Level::INFO
        && metadata.target().split("::").next().is_some_and(is_ours)
}

impl<S: Subscriber> Layer<S> for LogFilter {
    fn register_callsite(&self, metadata: &'static Metadata<'static>) -> Interest {
        // The directives must learn of our spans too, because they may name one.
        let interest = Layer::<S>::register_callsite(&self.directives, metadata);
        if is_our_span(metadata) { Interest::always() } else { interest }
    }

    fn enabled(&self, metadata: &Metadata<'_>, context: Context<'_, S>) -> bool {
        is_our_span(metadata) || self.directives.enabled(metadata, context)
    }

    /// Without this, each record of the crate `log`, which the storage engine uses often, would be examined before it
    /// is dropped.
    fn max_level_hint(&self) -> Option<LevelFilter> {
        self.directives.max_level_hint().map(|level| level.max(LevelFilter::INFO))
    }

    fn on_new_span(&self, attributes: &Attributes<'_>, id: &Id, context: Context<'_, S>) {
        if self.follows_spans {
            self.directives.on_new_span(attributes, id, context);
        }
    }

    fn on_record(&self, id: &Id, values: &Record<'_>, context: Context<'_, S>) {
        if self.follows_spans {
            self.directives.on_record(id, values, context);
        }
    }

    fn on_enter(&self, id: &Id, context: Context<'_, S>) {
        if self.follows_spans {
            self.directives.on_enter(id, context);
        }
    }

    fn on_exit(&self, id: &Id, context: Context<'_, S>) {
        if self.follows_spans {
            self.directives.on_exit(id, context);
        }
    }

    fn on_close(&self, id: Id, context: Context<'_, S>) {
        if self.follows_spans {
            self.directives.on_close(id, context);
        }
    }
}
