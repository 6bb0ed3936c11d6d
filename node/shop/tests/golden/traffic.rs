use shop::traffic::TrafficDay;

use crate::{check, value};

#[test]
fn traffic() {
    let day = TrafficDay([("news\temail\tspring".to_owned(), [400, 30, 2, 1])].into());
    check("traffic", vec![value("TrafficDay", &day)]);
}
