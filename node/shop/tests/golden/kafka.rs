use shop::Timestamp;
use shop::broker::KafkaGroup;

use crate::{check, value};

#[test]
fn kafka() {
    let offsets = [(("orders".into(), 3), (300, "note".into()))].into();
    let group = KafkaGroup { offsets, updated_at: Timestamp::from_millis(1_795_359_600_500) };
    check("kafka", vec![value("KafkaGroup", &group)]);
}
