//! W3C Trace Context, level 1: reads `traceparent` from clients and commands, and writes it for outside
//! services.

use http::{HeaderMap, HeaderValue};
use shop::command::Trace;

use super::current_trace;
use super::tracestate::cached;

/// Reads a `traceparent`. An unreadable one counts as absent: the standard says to begin a new trace.
pub fn parse_traceparent(text: &str) -> Option<Trace> {
    let mut parts = text.trim().split('-');
    let version = hex::<1>(parts.next()?)?[0];
    let trace_id = hex::<16>(parts.next()?)?;
    let span_id = hex::<8>(parts.next()?)?;
    let flags = hex::<1>(parts.next()?)?[0];
    // Version 0 has exactly four parts; a later one may have more behind them; 255 is forbidden.
    let shape = match version {
        0 => parts.next().is_none(),
        255 => false,
        _ => true,
    };
    let valid = shape && trace_id != [0; 16] && span_id != [0; 8];
    valid.then_some(Trace { trace_id, span_id, flags })
}

/// Returns the `traceparent` for a call in this trace.
pub fn format_traceparent(trace: &Trace) -> String {
    let trace_id = u128::from_be_bytes(trace.trace_id);
    let span_id = u64::from_be_bytes(trace.span_id);
    format!("00-{trace_id:032x}-{span_id:016x}-{:02x}", trace.flags)
}

/// Returns `traceparent` and `tracestate` for a call of an outside service: of the given trace, or else of the current span.
pub fn trace_fields(traceparent: Option<&str>) -> HeaderMap {
    let Some(trace) = traceparent.and_then(parse_traceparent).or_else(current_trace) else {
        return HeaderMap::new();
    };
    let parent = format_traceparent(&trace);
    let state = cached(&trace.trace_id);
    let mut fields = HeaderMap::new();
    for (name, text) in [("traceparent", Some(parent.as_str())), ("tracestate", state.as_deref())] {
        if let Some(value) = text.and_then(|text| HeaderValue::from_str(text).ok()) {
            fields.insert(name, value);
        }
    }
    fields
}

/// Reads exactly `N` bytes in lower-case hexadecimal, as the standard demands.
fn hex<const N: usize>(text: &str) -> Option<[u8; N]> {
    let digits = text.as_bytes();
    if digits.len() != 2 * N || digits.iter().any(u8::is_ascii_uppercase) {
        return None;
    }
    let mut bytes = [0; N];
    for (byte, pair) in bytes.iter_mut().zip(digits.as_chunks::<2>().0) {
        let digit = |at: usize| char::from(*pair.get(at)?).to_digit(16);
        *byte = (digit(0)? * 16 + digit(1)?) as u8;
    }
    Some(bytes)
}

#[cfg(test)]
mod tests {
    use super::{format_traceparent, parse_traceparent};

    const EXAMPLE: &str = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01";

    #[test]
    fn what_was_read_is_written_again() {
        let trace = parse_traceparent(EXAMPLE).unwrap();
        assert_eq!(trace.flags, 1);
        assert_eq!(trace.trace_id[0], 0x4b);
        assert_eq!(trace.span_id[7], 0xb7);
        assert_eq!(format_traceparent(&trace), EXAMPLE);
        // A later version may append parts.
        let later = format!("01{}-what-comes", &EXAMPLE[2..]);
        assert_eq!(parse_traceparent(&later), Some(trace));
    }

    #[test]
    fn an_invalid_traceparent_begins_a_new_trace() {
        for text in [
            "",
            "00",
            "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7",
            "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01-more",
            "ff-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01",
            "00-00000000000000000000000000000000-00f067aa0ba902b7-01",
            "00-4bf92f3577b34da6a3ce929d0e0e4736-0000000000000000-01",
            "00-4BF92F3577B34DA6A3CE929D0E0E4736-00f067aa0ba902b7-01",
            "00-4bf92f3577b34da6a3ce929d0e0e473-00f067aa0ba902b7-01",
            "00-zbf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01",
            "00-äbf92f3577b34da6a3ce929d0e0e473-00f067aa0ba902b7-01",
        ] {
            assert_eq!(parse_traceparent(text), None, "{text}");
        }
    }
}
