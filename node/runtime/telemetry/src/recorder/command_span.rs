//! The spans in which a command is proposed and applied. Every order has them, and nothing stands within them. So they
//! bypass the registry of `tracing`, which costs more than their records do.

use shop::command::Trace;
use tracing::Dispatch;

use super::{Members, Recorder, Traced, current_span, is_among, is_collected};

/// A span with the fields `command` and `index`. It ends when it is dropped.
pub struct CommandSpan {
    name: &'static str,
    command: &'static str,
    index: Option<u64>,
    /// `None`: neither the store nor a collector wants it.
    traced: Option<Traced>,
}

impl CommandSpan {
    /// Begins the span `propose`, within the current span.
    pub fn propose(command: &'static str, parent: Option<&Trace>) -> Self {
        Self { name: "propose", command, index: None, traced: begin(parent) }
    }

    /// Begins the span `apply`. Its parent may be on another node.
    pub fn apply(command: &'static str, parent: Option<&Trace>, index: u64) -> Self {
        let traced = begin(parent).map(|traced| Traced { is_adopted: true, ..traced });
        Self { name: "apply", command, index: Some(index), traced }
    }

    /// Ends the span with the index of the command's entry; `None`: it has failed.
    pub fn end(mut self, index: Option<u64>) {
        self.index = index;
        if let Some(traced) = &mut self.traced {
            traced.has_failed = index.is_none();
        }
    }

    fn record(&mut self, dispatch: &Dispatch) -> Option<()> {
        let recorder = dispatch.downcast_ref::<Recorder>()?;
        let mut traced = self.traced.take()?;
        let is_kept = is_among(traced.trace.trace_id, recorder.settings.keep_ratio);
        traced.is_kept = is_kept;
        let mut fields = Members::new();
        fields.text("command", self.command);
        if let Some(index) = self.index {
            fields.put("index", index);
        }
        // In a trace that is kept anyway, the parent need not hear of it.
        recorder.end(self.name, traced, fields, || if is_kept { None } else { current_span(dispatch) });
        Some(())
    }
}

fn begin(parent: Option<&Trace>) -> Option<Traced> {
    let parent = parent.filter(|parent| is_collected(parent))?;
    Some(Traced::begin(parent.trace_id, parent.flags, Some(parent.span_id), false))
}

impl Drop for CommandSpan {
    fn drop(&mut self) {
        if self.traced.is_some() {
            tracing::dispatcher::get_default(|dispatch| self.record(dispatch));
        }
    }
}
