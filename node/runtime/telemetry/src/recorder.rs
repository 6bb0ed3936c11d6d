//! Turns the spans and events of `tracing` into traces and log lines, for standard error, the store and collectors.
//!
//! A span belongs to a trace if it was [adopted](adopt), or stands within one that was. The trace id decides whether the
//! store keeps a trace, so all nodes decide alike. The spans of other traces wait in the adopted span. They are kept if
//! one of them has failed, or if that span was slow.

mod command_span;

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use serde_json::{Map, Value};
use shop::Timestamp;
use shop::command::Trace;
use tracing::span::{Attributes, Id, Record};
use tracing::{Dispatch, Event, Level, Span};
use tracing_subscriber::layer::Context;
use tracing_subscriber::registry::{LookupSpan, SpanRef};
use tracing_subscriber::{Layer, Registry};

pub use self::command_span::CommandSpan;
use shopnode_base::clock::wall_us;
use shopnode_base::config::Telemetry;

use super::export::Exporters;
use super::json::Members;
use super::store::{Kind, Store};

/// The most spans that wait for the end of one request.
const MAX_WAITING: usize = 256;

/// Whether this process has a store.
static KEEPS: AtomicBool = AtomicBool::new(false);

/// Writes a line of JSON to standard error.
pub(super) type WriteLine = Box<dyn Fn(&[u8]) + Send + Sync>;

pub(super) struct Recorder {
    settings: Telemetry,
    /// `None`: another layer writes the lines, as text.
    write_line: Option<WriteLine>,
    store: Option<Arc<Store>>,
    exporters: Arc<Exporters>,
}

/// A span that has not ended.
struct Open {
    fields: Members,
    traced: Option<Traced>,
}

/// The place of a span in its trace.
pub(super) struct Traced {
    /// With the span's own id.
    pub trace: Trace,
    pub parent: Option<[u8; 8]>,
    pub start_us: u64,
    pub is_adopted: bool,
    pub has_failed: bool,
    /// Whether the store keeps the span, however it ends.
    is_kept: bool,
    /// Ended spans within this one, with their starts.
    waiting: Vec<(u64, Members)>,
}

impl Traced {
    fn begin(trace_id: [u8; 16], flags: u8, parent: Option<[u8; 8]>, is_kept: bool) -> Traced {
        let trace = Trace { trace_id, span_id: rand::random::<u64>().max(1).to_be_bytes(), flags };
        let (is_adopted, has_failed, waiting) = Default::default();
        Traced { trace, parent, start_us: wall_us(), is_adopted, has_failed, is_kept, waiting }
    }

    fn child(&self) -> Traced {
        Traced::begin(self.trace.trace_id, self.trace.flags, Some(self.trace.span_id), self.is_kept)
    }
}

/// Returns whether a trace is among a share of all. The last 7 bytes of its id are random (W3C Trace Context, level 2,
/// section 3.2.2.3).
fn is_among(trace_id: [u8; 16], share: f64) -> bool {
    const ALL: u64 = 1 << 56;
    (u128::from_be_bytes(trace_id) as u64 % ALL) < (share * ALL as f64) as u64
}

fn with_traced<T>(span: &SpanRef<'_, Registry>, then: impl FnOnce(&mut Traced) -> T) -> Option<T> {
    span.extensions_mut().get_mut::<Open>()?.traced.as_mut().map(then)
}

impl Recorder {
    pub fn new(
        settings: &Telemetry,
        write_line: Option<WriteLine>,
        store: Option<Arc<Store>>,
        exporters: Arc<Exporters>,
    ) -> Recorder {
        KEEPS.fetch_or(store.is_some(), Ordering::Relaxed);
        Recorder { settings: settings.clone(), write_line, store, exporters }
    }

    fn adopted(&self, parent: Option<&Trace>) -> Traced {
        let trace_id = parent.map_or_else(|| rand::random::<u128>().max(1).to_be_bytes(), |it| it.trace_id);
        let is_exported = self.exporters.takes_spans() && is_among(trace_id, self.settings.sample_ratio);
        let flags = parent.map_or(u8::from(is_exported), |parent| parent.flags);
        let is_kept = is_among(trace_id, self.settings.keep_ratio);
        Traced { is_adopted: true, ..Traced::begin(trace_id, flags, parent.map(|it| it.span_id), is_kept) }
    }

    /// Exports and keeps a span that has ended. `parent` finds the span of this node in which it stands.
    fn end<'a>(
        &self,
        name: &'static str,
        mut traced: Traced,
        mut fields: Members,
        parent: impl FnOnce() -> Option<SpanRef<'a, Registry>>,
    ) {
        if traced.trace.is_sampled() {
            self.exporters.span(name, &traced, &fields);
        }
        let Some(store) = &self.store else { return };
        let duration_us = wall_us().saturating_sub(traced.start_us);
        let is_slow = duration_us >= self.settings.slow_ms * 1_000;
        let is_kept = traced.is_kept || traced.has_failed || is_slow;
        if traced.is_adopted && !is_kept {
            return;
        }
        fields.text("span", name);
        fields.put("duration_us", duration_us);
        fields.hex("trace_id", &traced.trace.trace_id);
        fields.hex("span_id", &traced.trace.span_id);
        if let Some(parent) = &traced.parent {
            fields.hex("parent_id", parent);
        }
        if traced.has_failed {
            fields.put("failed", true);
        }
        if is_kept {
            store.append(Kind::Spans, traced.start_us, &fields.0);
            for (start_us, fields) in traced.waiting.drain(..) {
                store.append(Kind::Spans, start_us, &fields.0);
            }
        } else {
            traced.waiting.push((traced.start_us, fields));
        }
        if let Some(parent) = (!traced.is_adopted).then(parent).flatten() {
            with_traced(&parent, |parent| {
                parent.is_kept |= is_kept;
                let room = MAX_WAITING.saturating_sub(parent.waiting.len());
                parent.waiting.extend(traced.waiting.into_iter().take(room));
            });
        }
    }
}

impl Layer<Registry> for Recorder {
    fn on_new_span(&self, attributes: &Attributes<'_>, id: &Id, context: Context<'_, Registry>) {
        let Some(span) = context.span(id) else { return };
        let mut fields = Members::new();
        attributes.record(&mut fields);
        let traced = span.parent().and_then(|parent| with_traced(&parent, |parent| parent.child()));
        span.extensions_mut().insert(Open { fields, traced });
    }

    fn on_record(&self, id: &Id, values: &Record<'_>, context: Context<'_, Registry>) {
        let Some(span) = context.span(id) else { return };
        if let Some(open) = span.extensions_mut().get_mut::<Open>() {
            values.record(&mut open.fields);
        }
    }

    fn on_close(&self, id: Id, context: Context<'_, Registry>) {
        let Some(span) = context.span(&id) else { return };
        let open = span.extensions_mut().remove::<Open>();
        let Some(Open { fields, traced: Some(traced) }) = open else { return };
        self.end(span.name(), traced, fields, || span.parent());
    }

    fn on_event(&self, event: &Event<'_>, context: Context<'_, Registry>) {
        let time_us = wall_us();
        let level = *event.metadata().level();
        let mut members = Members::new();
        let mut trace = None;
        // The outermost span first: inner spans, and last the event itself, have the more precise values.
        for span in context.event_scope(event).into_iter().flat_map(|scope| scope.from_root()) {
            if let Some(open) = span.extensions().get::<Open>() {
                members.0.extend_from_slice(&open.fields.0);
                trace = open.traced.as_ref().map(|traced| traced.trace);
            }
            members.put("span", span.name());
        }
        if let Some(trace) = &trace {
            members.hex("trace_id", &trace.trace_id);
        }
        members.put("target", &*crate::target::of_module(event.metadata().target()));
        event.record(&mut members);
        members.put("level", level.as_str());
        let mut line = members.to_map();
        bridged(&mut line);
        if let Some(store) = &self.store {
            store.append_object(Kind::Logs, time_us, &line);
        }
        self.exporters.line(time_us, level, trace.as_ref(), &line);
        if let Some(write_line) = &self.write_line {
            line.insert("timestamp".into(), Timestamp::from_millis(time_us / 1_000).to_string().into());
            write_line(format!("{}\n", Value::Object(line)).as_bytes());
        }
        if level == Level::ERROR
            && let Some(span) = context.event_span(event)
        {
            with_traced(&span, |traced| traced.has_failed = true);
        }
    }
}

/// Cleans up records of the `log` crate: it moves their target into the usual field, and removes details about
/// the source.
fn bridged(line: &mut Map<String, Value>) {
    if let Some(target) = line.remove("log.target") {
        line.insert("target".into(), target);
        for detail in ["log.module_path", "log.file", "log.line"] {
            line.remove(detail);
        }
    }
}

/// Makes `span` continue `parent`, or begin a trace of its own.
///
/// Call it before the span is entered. Logs in text form show the trace id if the span has an empty field `trace_id`.
pub fn adopt(span: &Span, parent: Option<&Trace>) {
    span.with_subscriber(|(id, dispatch)| {
        let recorder = dispatch.downcast_ref::<Recorder>()?;
        let traced = recorder.adopted(parent);
        if recorder.write_line.is_none() {
            span.record("trace_id", traced.trace.id_text());
        }
        dispatch.downcast_ref::<Registry>()?.span(id)?.extensions_mut().get_mut::<Open>()?.traced =
            Some(traced);
        Some(())
    });
}

/// Returns the span of a step within a trace, if the store or a collector may want it.
pub fn if_collected(trace: Option<&Trace>, span: impl FnOnce() -> Span) -> Span {
    if trace.is_some_and(is_collected) { span() } else { Span::none() }
}

fn is_collected(trace: &Trace) -> bool {
    trace.is_sampled() || KEEPS.load(Ordering::Relaxed)
}

/// Returns the trace of the current span, for commands and for calls of outside services.
pub fn current_trace() -> Option<Trace> {
    tracing::dispatcher::get_default(|dispatch| with_traced(&current_span(dispatch)?, |traced| traced.trace))
}

/// Unlike [`Span::current`], this makes no handle, which the registry would have to count and release.
fn current_span(dispatch: &Dispatch) -> Option<SpanRef<'_, Registry>> {
    dispatch.downcast_ref::<Registry>()?.span(dispatch.current_span().id()?)
}

/// Notes that the work of a span has failed. The store then keeps it, with the spans around it on this node.
pub fn mark_failed(span: &Span) {
    of_span(span, |traced| traced.has_failed = true);
}

/// Notes that a span is worth keeping only if it fails or is slow, such as that of a probe.
pub fn mark_routine(span: &Span) {
    of_span(span, |traced| traced.is_kept = false);
}

fn of_span<T>(span: &Span, then: impl FnOnce(&mut Traced) -> T) -> Option<T> {
    span.with_subscriber(|(id, dispatch)| with_traced(&dispatch.downcast_ref::<Registry>()?.span(id)?, then))?
}
