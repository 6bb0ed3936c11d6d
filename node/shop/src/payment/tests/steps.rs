//! Steps of several orders in one command.

use super::ordered;
use crate::broker::Events;
use crate::codes::Code;
use crate::command::{Command, Trace};
use crate::ids::PaymentId;
use crate::order::Status;
use crate::order::testing::{Desk, fence, report};
use crate::outcome::Outcome;
use crate::payment::{
    self, Call, MAX_RECORDED_STEPS, MarkSending, Observe, Operation, PaymentStatus, Provider, RecordSteps,
    RecordedStep, Source, TracedStep,
};
use storage::Read;

fn traced(number: u8, step: RecordedStep) -> TracedStep {
    assert_eq!(step.name(), Command::from(step.clone()).name());
    let trace = Some(Trace { trace_id: [number; 16], span_id: [number; 8], flags: 1 });
    TracedStep { trace, tracestate: None, step }
}

fn sending(payment: PaymentId, sequence: u16) -> RecordedStep {
    let call = Call { payment, operation: Operation::Authorize, sequence };
    RecordedStep::Sending(MarkSending { fence: fence(), call })
}

fn captured(payment: PaymentId) -> RecordedStep {
    let report = report(payment, PaymentStatus::Captured, 1998);
    let fence = Some(fence());
    let provider = Provider::Sandbox;
    let source = Source::Answer;
    RecordedStep::Observed(Box::new(Observe { fence, provider, source, report }))
}

#[test]
fn each_step_has_its_own_result_events_and_trace() {
    let mut desk = Desk::new();
    let [(paid, first), (refused, second), (sent, third)] = [(); 3].map(|()| ordered(&mut desk));
    let steps = vec![
        traced(1, sending(first, 1)),
        traced(2, sending(second, 7)),
        traced(1, captured(first)),
        traced(3, sending(third, 1)),
    ];
    assert_eq!(desk.harness.refused(RecordSteps { steps: steps.clone() }).code, Code::LevelTooLow);
    desk.harness.active_version = 9;
    let too_many = RecordSteps { steps: vec![steps[0].clone(); MAX_RECORDED_STEPS + 1] };
    assert_eq!(desk.harness.refused(too_many).code, Code::CommandTooLarge);

    let untouched = desk.order(refused);
    let Outcome::Payment(payment::Outcome::Steps(results)) = desk.harness.ok(RecordSteps { steps }) else {
        panic!("no results");
    };
    let codes: Vec<_> = results.iter().map(|result| result.as_ref().err().map(|error| error.code)).collect();
    assert_eq!(codes, [None, Some(Code::Conflict), None, None]);
    assert_eq!((desk.order(paid).status, desk.order(refused)), (Status::Open, untouched));
    let traces = |order| -> Vec<u8> {
        let history = desk.order(order).history;
        let batches = history.iter().map(|seq| desk.harness.view().get::<Events>(seq).unwrap().unwrap());
        batches.filter_map(|batch| batch.trace).map(|trace| trace.trace_id[0]).collect()
    };
    assert_eq!((traces(paid), traces(sent)), (vec![1, 1], vec![3]));
}
