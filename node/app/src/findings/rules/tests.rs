use std::collections::BTreeMap;

use shop::cluster::{DiskSpace, Room, Standing};
use shop::{Timestamp, VersionRange};
use shopnode_api_types::cluster::{
    ArchiveCondition, BackupCondition, CertificateExpiry, ClockView, ClocksView, ClusterView, DigestView,
    FindingView, MirrorCondition, NodeHealth, NodeRole, NodeState, NodeView, ReadModelCondition,
    ReadModelState,
};
use shopnode_backup::archive::{LostBackup, Review};
use shopnode_cluster::clock_skew::MAX_OFFSET_MS;
use shopnode_cluster::membership::tolerance::failure_tolerance;
use shopnode_telemetry::metrics::Backlog;

use super::backups::{self, Backups, FailedBackup};
use super::{
    CERTIFICATE_LEFT_MS, DAY_MS, DUE_MS, MAX_FAILED, MAX_GROUP_LAG, MAX_PAYMENTS_DUE, MAX_READ_MODEL_LAG_MS,
    Messages, Work, apply, certificates_end, clocks_apart, digest_differs, disk_low, messages, not_ready,
    read_model, unreachable, upgrade, voter_missing, work_waits,
};

const NOW: Timestamp = Timestamp::from_millis(1_800_000_000_000);

fn node(id: u64) -> NodeView {
    NodeView {
        id,
        name: String::new(),
        role: NodeRole::Voter,
        standing: Standing::Active,
        state: NodeState::Alive,
        zone: String::new(),
        http: String::new(),
        cluster: String::new(),
        version: "1".into(),
        levels: Some(VersionRange { least: 1, most: 2 }),
        started_at: None,
        applied_index: 1,
        lag: 0,
        load_per_mille: None,
        unready: Vec::new(),
        disk: None,
        certificates: CertificateExpiry::default(),
        read_model: None,
        kafka: None,
        mirror: None,
        health: None,
        files_to_copy: None,
        files_to_archive: None,
        backup: None,
        backup_destination: None,
        digest: None,
    }
}

fn cluster(nodes: Vec<NodeView>) -> ClusterView {
    ClusterView {
        is_rehearsal: false,
        failure_tolerance: None,
        preferred_zones: Vec::new(),
        floating: Vec::new(),
        name: "s".into(),
        leader: Some(1),
        term: 1,
        commit_index: 1,
        active_version: 2,
        nodes,
    }
}

fn clocks(ahead_ms: &[Option<i64>]) -> ClocksView {
    let clock = |(place, ahead_ms): (usize, &Option<i64>)| ClockView {
        node: place as u64 + 1,
        votes: true,
        time: None,
        ahead_ms: *ahead_ms,
        agreed: None,
        synchronized: None,
        refused: None,
        doubted: None,
        stepped_ms: None,
    };
    ClocksView { shop_time: NOW, leader: Some(1), clocks: ahead_ms.iter().enumerate().map(clock).collect() }
}

/// Checks the codes and nodes of what was found.
fn check(found: impl IntoIterator<Item = FindingView>, expect: &[(&str, Option<u64>)]) {
    let found: Vec<FindingView> = found.into_iter().collect();
    let seen: Vec<_> = found.iter().map(|finding| (finding.code.as_str(), finding.node)).collect();
    assert_eq!(seen, expect, "{found:?}");
    for finding in &found {
        let page = shopnode_api_types::explain::FINDING_CODES.iter().find(|page| page.code == finding.code);
        assert!(page.is_some() && !finding.command.is_empty(), "{finding:?}");
    }
}

#[test]
fn a_healthy_cluster_has_no_findings() {
    let three = || cluster(vec![node(1), node(2), node(3)]);
    check(apply(&three(), &clocks(&[Some(0), Some(9), Some(-9)]), &Work::default(), NOW), &[]);
    let mut removed = three();
    removed.nodes.push(NodeView { standing: Standing::Removed, state: NodeState::Down, ..node(4) });
    check(apply(&removed, &clocks(&[]), &Work::default(), NOW), &[]);
    let mut silent = three();
    silent.nodes[2] = NodeView { state: NodeState::Down, levels: None, ..node(3) };
    let found = apply(&silent, &clocks(&[Some(0), Some(0), None]), &Work::default(), NOW);
    check(found, &[("node_unreachable", Some(3))]);
}

#[test]
fn a_node_that_does_not_answer_or_serve_is_named() {
    for (state, is_found) in [
        (NodeState::Alive, false),
        (NodeState::Draining, false),
        (NodeState::Fenced, false),
        (NodeState::Suspect, true),
        (NodeState::Down, true),
    ] {
        let expect = [("node_unreachable", Some(1))];
        check(unreachable(&NodeView { state, ..node(1) }), &expect[..usize::from(is_found)]);
    }
    check(not_ready(&node(1)), &[]);
    let draining = NodeView { standing: Standing::Draining, unready: vec!["it drains".into()], ..node(1) };
    let found = not_ready(&draining).unwrap();
    assert_eq!((found.cause.as_str(), found.command.as_str()), ("it drains", "shopctl node undrain 1"));
}

#[test]
fn stalls_slow_disks_crashes_and_elections_are_found() {
    let found = |change: fn(&mut NodeHealth)| {
        let mut health =
            NodeHealth { log_write_ms: Some(99), elections_won: 1, crashes: 2, ..NodeHealth::default() };
        change(&mut health);
        let nodes = [1, 2].map(|id| NodeView { health: Some(health.clone()), ..node(id) });
        super::replication::apply(&cluster(nodes.into()))
    };
    check(found(|_| {}), &[]);
    check(
        found(|node| node.stuck = Some("why".into())),
        &[("commits_stalled", Some(1)), ("follower_stuck", Some(2))],
    );
    check(found(|node| node.log_write_ms = Some(100)), &[("disk_slow", Some(1)), ("disk_slow", Some(2))]);
    check(found(|node| node.crashes = 3), &[("crash_loop", Some(1)), ("crash_loop", Some(2))]);
    check(found(|node| node.elections_won = 2), &[("elections_repeated", None)]);
}

/// Each letter is a voter in that zone. A capital one is down.
#[test]
fn zones_decide_which_failures_are_tolerated() {
    for (zones, tolerance, code) in [
        ("a", Some((0, 0)), None),
        ("aaa", Some((1, 0)), None),
        ("aab", Some((1, 0)), Some("majority_in_one_zone")),
        ("abc", Some((1, 1)), None),
        ("abC", Some((0, 0)), None),
        ("aBC", None, None),
        ("aabb", Some((1, 0)), Some("majority_in_one_zone")),
        ("abbcc", Some((2, 1)), None),
        ("bcdef", Some((2, 2)), Some("preferred_zone_empty")),
    ] {
        let nodes = zones.chars().zip(1..).map(|(zone, id)| {
            let state = if zone.is_uppercase() { NodeState::Down } else { NodeState::Alive };
            NodeView { zone: zone.to_lowercase().to_string(), state, ..node(id) }
        });
        let cluster = ClusterView { preferred_zones: vec!["a".into()], ..cluster(nodes.collect()) };
        let found = failure_tolerance(&cluster.nodes).map(|found| (found.machines, found.zones));
        assert_eq!(found, tolerance, "{zones}");
        let lost = tolerance.is_none().then_some(("quorum_lost", None));
        check(super::replication::quorum_lost(&cluster), lost.as_slice());
        check(super::replication::apply(&cluster), code.map(|code| (code, None)).as_slice());
    }
}

#[test]
fn two_voters_are_too_few() {
    check(voter_missing(&cluster(vec![node(1)])), &[]);
    check(voter_missing(&cluster(vec![node(1), node(2)])), &[("voter_missing", None)]);
    check(voter_missing(&cluster(vec![node(1), node(2), node(3)])), &[]);
}

#[test]
fn digests_are_compared_at_one_index() {
    let check_digests = |held: &[(u64, &str)], expect: &[u64]| {
        let digest = |(place, (index, value)): (usize, &(u64, &str))| {
            let digest = DigestView { index: *index, value: (*value).to_owned(), tables: BTreeMap::new() };
            NodeView { digest: Some(digest), ..node(place as u64 + 1) }
        };
        let cluster = cluster(held.iter().enumerate().map(digest).collect());
        let found = cluster.nodes.iter().filter_map(|node| digest_differs(node, &cluster));
        let expect: Vec<_> = expect.iter().map(|node| ("digests_differ", Some(*node))).collect();
        check(found, &expect);
    };
    check_digests(&[(5, "a"), (5, "a"), (5, "a")], &[]);
    check_digests(&[(5, "a"), (5, "b"), (5, "a")], &[2]);
    check_digests(&[(5, "a"), (6, "b"), (5, "a")], &[]);
    check_digests(&[(5, "a"), (5, "b")], &[1, 2]);
}

#[test]
fn a_clock_is_compared_with_the_middle_one() {
    let most = MAX_OFFSET_MS as i64;
    check(clocks_apart(&clocks(&[])), &[]);
    check(clocks_apart(&clocks(&[Some(0), Some(0), Some(most)])), &[]);
    check(clocks_apart(&clocks(&[Some(0), Some(0), Some(most + 1)])), &[("clocks_apart", Some(3))]);
    check(clocks_apart(&clocks(&[Some(-most - 1), None, Some(0), Some(0)])), &[("clocks_apart", Some(1))]);
}

#[test]
fn a_disk_that_fills_up_is_named() {
    let with =
        |room| NodeView { disk: Some(DiskSpace { free_bytes: 5 << 20, room, refuses: false }), ..node(2) };
    check(disk_low(&node(2)), &[]);
    check(disk_low(&with(Room::Enough)), &[]);
    for room in [Room::Low, Room::Short] {
        check(disk_low(&with(room)), &[("disk_low", Some(2))]);
    }
}

#[test]
fn a_certificate_needs_a_week() {
    let at = |left_ms| Some(NOW.plus_millis(left_ms));
    let with = |cluster, https| NodeView { certificates: CertificateExpiry { cluster, https }, ..node(2) };
    let ends = ("certificate_ends", Some(2));
    check(certificates_end(&with(None, None), None, NOW), &[]);
    check(certificates_end(&with(at(CERTIFICATE_LEFT_MS), at(CERTIFICATE_LEFT_MS)), None, NOW), &[]);
    check(certificates_end(&with(at(CERTIFICATE_LEFT_MS), at(CERTIFICATE_LEFT_MS - 1)), None, NOW), &[ends]);
    check(certificates_end(&with(at(0), at(0)), None, NOW), &[ends, ends]);
}

#[test]
fn a_short_lived_certificate_needs_a_quarter_of_its_lifetime() {
    let found = |left_ms, lifetime_ms| {
        let certificates = CertificateExpiry { cluster: None, https: Some(NOW.plus_millis(left_ms)) };
        certificates_end(&NodeView { certificates, ..node(2) }, Some(lifetime_ms), NOW)
    };
    check(found(DAY_MS, 4 * DAY_MS), &[]);
    check(found(DAY_MS - 1, 4 * DAY_MS), &[("certificate_ends", Some(2))]);
    check(found(CERTIFICATE_LEFT_MS, 90 * DAY_MS), &[]);
}

#[test]
fn a_read_model_may_lag_or_rebuild_for_five_minutes() {
    let found = |state, lag_ms| {
        let condition = ReadModelCondition { state, lag_ms, percent_built: 40 };
        read_model(&NodeView { read_model: Some(condition), ..node(2) }, NOW)
    };
    for state in [ReadModelState::Ready, ReadModelState::Rebuilding] {
        check(found(state, MAX_READ_MODEL_LAG_MS), &[]);
        check(found(state, MAX_READ_MODEL_LAG_MS + 1), &[("read_model_behind", Some(2))]);
    }
    check(found(ReadModelState::Failed, 0), &[("read_model_failed", Some(2))]);
    let slow = found(ReadModelState::Rebuilding, DAY_MS).unwrap();
    assert!(slow.cause.contains("40%") && slow.since == Some(NOW.minus_millis(DAY_MS)), "{slow:?}");
}

#[test]
fn backups_on_the_disk_of_the_only_node_are_found() {
    let found = |nodes, shares_disk, age_ms| {
        let backups = Backups { founded: Some(NOW.minus_millis(age_ms)), ..Backups::default() };
        backups::on_the_only_disk(&cluster(nodes), &backups, shares_disk, NOW)
    };
    check(found(vec![node(1)], true, DAY_MS), &[("backup_on_same_disk", None)]);
    check(found(vec![node(1)], true, 0), &[]);
    check(found(vec![node(1)], false, DAY_MS), &[]);
    check(found(vec![node(1), node(2)], true, DAY_MS), &[]);
}

#[test]
fn lost_and_outlived_backups_are_found() {
    check(backups::of_review(&Review::default()), &[]);
    let lost = LostBackup { at: NOW, file: "backups/1".into(), receipt: "receipts/1".into() };
    let found = backups::of_review(&Review { lost: vec![lost; 2], outlived: Some("old".into()) });
    assert!(found[0].cause.contains("delete receipts/1") && found[0].cause.contains("too: 1"), "{found:?}");
    check(found, &[("backup_lost", None), ("backup_past_retention", None)]);
}

#[test]
fn a_shop_without_a_destination_needs_manual_backups() {
    let found = |backups: Backups| backups::apply(&cluster(vec![node(1)]), &backups, NOW);
    let last = |age_ms| Backups { last: Some(NOW.minus_millis(age_ms)), ..Backups::default() };
    check(found(last(2 * DAY_MS)), &[]);
    check(found(last(2 * DAY_MS + 1)), &[("backup_old", None)]);
    let founded = |age_ms| Backups { founded: Some(NOW.minus_millis(age_ms)), ..Backups::default() };
    check(found(founded(DAY_MS / 24)), &[]);
    check(found(founded(DAY_MS / 24 + 1)), &[("backup_off", None)]);
    let failed = Some(FailedBackup { node: 3, at: Some(NOW), why: "no room".into() });
    let failed = found(Backups { failed, ..last(0) });
    assert_eq!(failed[0].since, Some(NOW));
    check(failed, &[("backup_failed", Some(3))]);
}

#[test]
fn the_archive_must_be_current_proven_and_in_one_place() {
    let with = |id, destination: &str, archive| NodeView {
        backup: Some(BackupCondition { destination: Some(destination.into()), archive }),
        started_at: Some(NOW.minus_millis(DAY_MS)),
        ..node(id)
    };
    let never = Backups { founded: Some(NOW.minus_millis(9 * DAY_MS)), ..Backups::default() };
    let found = |destination, archive| {
        backups::apply(&cluster(vec![with(1, destination, None), with(2, "a", archive)]), &never, NOW)
    };
    let current = ArchiveCondition::default;
    check(found("a", Some(current())), &[]);
    check(found("b", Some(current())), &[("backup_directories_differ", None)]);
    check(found("a", None), &[("archive_behind", None)]);
    check(
        found("a", Some(ArchiveCondition { is_behind: true, ..current() })),
        &[("archive_behind", Some(2))],
    );
    let why = Some("no room".to_owned());
    check(
        found("a", Some(ArchiveCondition { error: why.clone(), ..current() })),
        &[("archive_behind", Some(2))],
    );
    check(
        found("a", Some(ArchiveCondition { proof_error: why, ..current() })),
        &[("restore_unproven", Some(2))],
    );
}

#[test]
fn work_may_wait_up_to_a_bound() {
    let backlog = |payments_due, refunds_failed, lag| Backlog {
        payments_due,
        refunds_failed,
        group_lag: BTreeMap::from([("erp".to_owned(), lag)]),
        ..Backlog::default()
    };
    check(work_waits(&backlog(MAX_PAYMENTS_DUE, 0, MAX_GROUP_LAG)), &[]);
    let expect = [("payments_wait", None), ("refund_failed", None), ("group_behind", None)];
    check(work_waits(&backlog(MAX_PAYMENTS_DUE + 1, 1, MAX_GROUP_LAG + 1)), &expect);
    check(work_waits(&Backlog { refunds_to_send: 1, ..Backlog::default() }), &[("refund_to_send", None)]);
    check(
        work_waits(&Backlog { refunds_waiting: vec![1001], ..Backlog::default() }),
        &[("refund_waits", None)],
    );
}

#[test]
fn messages_may_be_late_and_a_few_may_fail() {
    let check_mails = |late_ms, failed: Vec<Timestamp>, expect: &[(&str, Option<u64>)]| {
        let mails = Messages { due: Some(NOW.minus_millis(late_ms)), failed, ..Messages::default() };
        check(messages(&mails, ["mail_waits", "mail_failed"], "notification", NOW), expect);
    };
    check_mails(DUE_MS, vec![NOW; MAX_FAILED], &[]);
    check_mails(DUE_MS + 1, Vec::new(), &[("mail_waits", None)]);
    check_mails(0, vec![NOW; MAX_FAILED + 1], &[("mail_failed", None)]);
    check_mails(0, vec![NOW.minus_millis(DAY_MS); MAX_FAILED + 1], &[]);
}

#[test]
fn emails_that_wait_for_a_mail_server_say_so() {
    for lacks_mail_server in [true, false] {
        let mails = Messages { due: Some(NOW.minus_millis(DUE_MS + 1)), ..Messages::default() };
        let found = super::mails(&Work { mails, lacks_mail_server, ..Work::default() }, NOW);
        assert_eq!(found[0].cause.contains("no mail server"), lacks_mail_server);
        assert_eq!(found[0].command.starts_with("shopctl email connect"), lacks_mail_server);
    }
}

#[test]
fn messages_that_are_refused_again_and_again_are_found() {
    let found = |retried, newest_sent| {
        let mails = Messages { due: Some(NOW), retried, newest_sent, ..Messages::default() };
        messages(&mails, ["mail_waits", "mail_failed"], "notification", NOW)
    };
    let old = NOW.minus_millis(DUE_MS + 1);
    let waits = [("mail_waits", None)];
    check(found(vec![NOW.minus_millis(DUE_MS)], None), &[]);
    check(found(vec![old], None), &waits);
    check(found(vec![old], Some(old.minus_millis(1))), &waits);
    check(found(vec![old; MAX_FAILED], Some(NOW)), &[]);
    check(found(vec![old; MAX_FAILED + 1], Some(NOW)), &waits);
    check(found(vec![NOW.minus_millis(DAY_MS); MAX_FAILED + 1], Some(NOW)), &[]);
}

#[test]
fn a_small_shop_learns_that_its_last_messages_have_all_failed() {
    let found = |newest_failed| {
        let mails = Messages { failed: vec![NOW; 3], newest_failed, ..Messages::default() };
        messages(&mails, ["mail_waits", "mail_failed"], "notification", NOW)
    };
    check(found(2), &[]);
    check(found(3), &[("mail_failed", None)]);
}

#[test]
fn an_upgrade_that_is_not_finished_is_found() {
    let check_versions = |active_version, most: &[u32], expect: &[(&str, Option<u64>)]| {
        let node = |(place, most): (usize, &u32)| NodeView {
            levels: Some(VersionRange { least: 1, most: *most }),
            ..node(place as u64 + 1)
        };
        let nodes = most.iter().enumerate().map(node).collect();
        check(upgrade(&ClusterView { active_version, ..cluster(nodes) }), expect);
    };
    check_versions(2, &[2, 2, 2], &[]);
    check_versions(2, &[3, 2, 3], &[("node_older", Some(2))]);
    check_versions(2, &[3, 3, 3], &[]);
}

#[test]
fn a_copy_that_fails_for_over_a_minute_is_reported() {
    let failing_for = |millis| {
        let failing_since = Some(NOW.minus_millis(millis));
        let error = Some("refused".to_owned());
        let mirror = Some(MirrorCondition { log_index: None, failing_since, error });
        super::mirror_failing(&NodeView { mirror, ..node(2) }, NOW).map(|found| found.code)
    };
    assert_eq!((failing_for(60_000), failing_for(60_001)), (None, Some("mirror_failing".to_owned())));
}
