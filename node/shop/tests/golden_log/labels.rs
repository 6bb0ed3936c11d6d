//! From active version 10, labels are bought from a carrier that loses calls, and are canceled and tracked.

use shop::catalog::UpsertProducts;
use shop::cluster::RaiseActiveVersion;
use shop::ids::{LabelId, OrderId};
use shop::inventory::{self, UpdateLocation};
use shop::label::{
    AcknowledgeLabel, Bought, CancelLabel, Cancellation, IN_FLIGHT_MILLIS, Label, ParcelProblem,
    ParcelStatus, Progress, Purchase, RefreshLabel, Report, ReportLabel, RequestLabel, Rules, State, Street,
};
use shop::order::{PlaceOrder, Tracking, queries};
use shop::providers::{Account, Connection, SetConnection};
use shop::{Private, Timestamp};

use crate::Entry;
use crate::script::{DAY_MILLIS, Player, content, fence, fill, lines, order, placed, set_up};

pub fn play() -> Vec<Entry> {
    let (mut player, order) = open();
    without_keys(&mut player, LabelId::of(order, 1));
    with_keys(&mut player, LabelId::of(order, 2));
    never_arrives(&mut player, LabelId::of(order, 3));
    player.into_entries()
}

/// From active version 11, a label keeps the carrier's problem, and follows a cancellation that is queued there.
pub fn play_problems() -> Vec<Entry> {
    let (mut player, order) = open();
    let label = LabelId::of(order, 1);
    connect(&mut player, 0);
    request(&mut player, order);
    absent(&mut player, label);
    report(&mut player, label, Report::Answered(bought(label)));
    assert_eq!(report(&mut player, label, Report::Tracked(Progress::Canceling)).state, State::Bought);
    player.ok(RaiseActiveVersion { to: 11, program: "0.5.0".into() });
    let problem = Some(ParcelProblem::AddressInvalid);
    let stuck = Progress::Parcel { status: ParcelStatus::Announced, at: None, problem };
    assert!(report(&mut player, label, Report::Tracked(stuck)).needs_attention);
    player.ok(AcknowledgeLabel { label });
    assert_eq!(report(&mut player, label, Report::Tracked(Progress::Canceling)).fulfilment, None);
    player.into_entries()
}

fn open() -> (Player, OrderId) {
    let mut player = Player::new();
    set_up(&mut player);
    fill(&mut player);
    for to in [8, 9, 10] {
        player.ok(RaiseActiveVersion { to, program: "0.4.0".into() });
    }
    player.ok(UpsertProducts { products: vec![content("sencha", 0)] });
    let place = PlaceOrder { payment: None, ..order(lines(&[("sencha-1", 3)]), None) };
    let id = inventory::queries::locations(&player.view()).expect("locations").locations[0].id;
    let country = place.personal.reveal().shipping_address.clone().expect("an address").country;
    let name = "Store".into();
    let line1 = "Quay 7".into();
    let city = "Port".into();
    let address = Some(shop::user::Address { name, line1, city, country, ..Default::default() });
    player.ok(UpdateLocation { id, if_revision: 0, name: "Main".into(), address, is_closed: false });
    let order = placed(Ok(player.ok(place)));
    (player, order)
}

/// A carrier that would sell a second label is not asked again while the first call may be in flight.
fn without_keys(player: &mut Player, label: LabelId) {
    connect(player, 0);
    request(player, label.order());
    assert_eq!(absent(player, label).calls.purchases, 1);
    report(player, label, Report::NotSent("rate limit".into()));
    assert_eq!(absent(player, label).calls.purchases, 2);
    report(player, label, Report::Error("timeout".into()));
    assert_eq!(absent(player, label).calls.purchases, 2);
    player.now_ms += IN_FLIGHT_MILLIS;
    assert_eq!(absent(player, label).calls.purchases, 3);
    player.refused(ReportLabel { fence: fence(), label, purchases: 2, report: Report::Spent }, "conflict");
    player.ok(CancelLabel { label, force: false });
    assert_eq!(absent(player, label).state, State::Canceling);
    player.now_ms += IN_FLIGHT_MILLIS;
    assert_eq!(absent(player, label).state, State::Canceled);
}

/// The repetition is refused, but the first call succeeds. The parcel then leaves despite a queued cancellation.
fn with_keys(player: &mut Player, label: LabelId) {
    connect(player, 3_600);
    request(player, label.order());
    absent(player, label);
    assert_eq!(absent(player, label).calls.purchases, 2);
    let refused = Report::Answered(Purchase::Refused(Private("no credit".into())));
    assert_eq!(report(player, label, refused).state, State::Requested);
    report(player, label, Report::Found(Purchase::Pending));
    assert_eq!(report(player, label, Report::Found(bought(label))).fulfilment, Some(1));
    for (result, fulfilment) in
        [(Cancellation::Refused(Private("busy".into())), Some(1)), (Cancellation::Queued, None)]
    {
        player.ok(CancelLabel { label, force: false });
        assert_eq!(report(player, label, Report::Cancellation(result)).fulfilment, fulfilment);
    }
    report(player, label, Report::Tracked(Progress::CancellationFailed));
    let delivered = report(
        player,
        label,
        Report::Tracked(Progress::Parcel { status: ParcelStatus::Delivered, at: None, problem: None }),
    );
    assert_eq!((delivered.state, delivered.fulfilment), (State::Bought, Some(2)));
}

fn never_arrives(player: &mut Player, label: LabelId) {
    request(player, label.order());
    absent(player, label);
    report(player, label, Report::Answered(bought(label)));
    player.now_ms += 45 * DAY_MILLIS;
    let moving =
        Report::Tracked(Progress::Parcel { status: ParcelStatus::InTransit, at: None, problem: None });
    assert_eq!(report(player, label, moving).calls.due_at, None);
    player.ok(RefreshLabel { label });
    assert!(stored(player, label).calls.due_at.is_some());
    assert_eq!(report(player, label, Report::Disconnected).calls.due_at, None);
    player.ok(CancelLabel { label, force: true });
}

fn connect(player: &mut Player, key_lifetime_seconds: u32) {
    let mut connection =
        Connection::new("post".parse().expect("a slug"), "extension", "Post", Account::default());
    connection.shipping = Some(Rules {
        key_lifetime_seconds,
        calls_per_minute: 60,
        needs_house_number: true,
        has_pickup_points: false,
    });
    player.ok(SetConnection { if_revision: None, connection: Box::new(connection) });
}

fn request(player: &mut Player, order: OrderId) {
    player.ok(RequestLabel {
        order,
        connection: "post".parse().ok(),
        service: Some("parcel".into()),
        lines: vec![(0, 1)],
        weight_grams: Some(500),
        street: Some(Private(Street { name: "Main St".into(), house_number: "1a".into() })),
        ignore_pickup_point: false,
        allow_test_label: true,
        batch: Some("morning".into()),
        safeguards: Default::default(),
    });
}

fn bought(label: LabelId) -> Purchase {
    let tracking = Some(Tracking { carrier: "Post".into(), number: "123".into(), url: None });
    Purchase::Bought(Bought { id: label.ordinal().to_string(), tracking })
}

fn stored(player: &Player, label: LabelId) -> Label {
    let order = queries::get(&player.view(), label.order()).expect("no fault").expect("the order");
    order.label(label).expect("the label").clone()
}

fn report(player: &mut Player, label: LabelId, report: Report) -> Label {
    let purchases = stored(player, label).calls.purchases;
    player.ok(ReportLabel { fence: fence(), label, purchases, report });
    stored(player, label)
}

fn absent(player: &mut Player, label: LabelId) -> Label {
    let now = Timestamp::from_millis(player.now_ms);
    report(player, label, Report::Absent(now))
}
