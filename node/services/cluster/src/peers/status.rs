//! Asks a node for its status.
//!
//! ```text
//! question  version u8 = 1 | flags u8 (bit 0: with digests; bits 1 to 7: answers of versions 2 to 8 are understood)
//!           version u8 = 2 | with digests u8 | the newest version of an answer that is understood (from active version 10)
//! answer    version u8 = 2 | the report, as the state's values are written (bincode, positional)
//!                          | of the program: least level, most level, when it was started
//!           version u8 = 3 | as version 2 | whether it charges cards, sends mails, sends text messages, orders certificates
//!           version u8 = 4 | as version 3 | its disks, once it has measured them
//!           version u8 = 5 | as version 4 | when its certificates expire
//!           version u8 = 6 | as version 5 | the condition of its read model
//!           version u8 = 7 | as version 6 | the condition of its backups
//!           version u8 = 8 | as version 7 | its address for Kafka consumers | the condition of its copy in PostgreSQL
//!           version u8 = 9 | as version 8 | the condition of its destination for backups
//!           version u8 = 10 | as version 9 | its health | the files to archive. Only the newest digests have tables
//! ```
//!
//! A node responds in the newest version that the sender understands, and ignores unknown flags. So nodes of different
//! versions can ask each other. The tests below pin the bytes.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard};
use std::time::Duration;

use bytes::Bytes;
use net::{GroupId, NodeId, QuicTransport};
use raft::Host;
use serde::{Deserialize, Serialize};
use shop::cluster::DiskSpace;
use shop::version::NUMBERED_STATUS_SINCE;
use shop::{VERSIONS, VersionRange};
use shopnode_api_types::cluster::{
    BackupCondition, CertificateExpiry, DestinationCondition, MirrorCondition, NodeHealth, ReadModelCondition,
};
use tokio::time::Instant;

use super::{Peers, kind};

const VERSION: u8 = 1;
const NUMBERED: u8 = 2;
const WITH_PROGRAM: u8 = 2;
const WITH_SERVICES: u8 = 3;
const WITH_DISK: u8 = 4;
const WITH_CERTIFICATES: u8 = 5;
const WITH_READ_MODEL: u8 = 6;
const WITH_BACKUP: u8 = 7;
const WITH_MIRROR: u8 = 8;
const WITH_HEALTH: u8 = 10;
const DIGESTS_FLAG: u8 = 1;
const PROGRAM_FLAG: u8 = 2;
const SERVICES_FLAG: u8 = 4;
const DISK_FLAG: u8 = 8;
const CERTIFICATES_FLAG: u8 = 16;
const READ_MODEL_FLAG: u8 = 32;
const BACKUP_FLAG: u8 = 64;
const MIRROR_FLAG: u8 = 128;
/// How long a node may take to report its status.
const DEADLINE: Duration = Duration::from_millis(500);
/// How long a report is reused for later requests.
const FRESH: Duration = Duration::from_secs(1);
/// The number of reasons in a report.
const MAX_REASONS: usize = 8;
/// The number of digests that are sent with their tables. All of them would take many round trips on a link with loss.
const DETAILED_DIGESTS: usize = 3;

/// The part of a node's status that only the node itself knows.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Condition {
    /// The version of its program.
    pub version: String,
    /// The address at which it serves HTTP.
    pub http: String,
    /// Whether it finishes its current work and takes no new work.
    pub draining: bool,
    /// Whether it does background work.
    pub works: bool,
    /// The reasons why it cannot serve; empty when it can.
    pub unready: Vec<String>,
    /// Requests in flight in its gateway, in thousandths of its limit.
    pub load_per_mille: u32,
    /// Reported since version 3.
    #[serde(skip)]
    pub services: ExternalServices,
    /// Reported since version 4. `None` if the node does not report it.
    #[serde(skip)]
    pub disk: Option<DiskSpace>,
    /// Reported since version 5.
    #[serde(skip)]
    pub certificates: CertificateExpiry,
    /// Reported since version 6. `None` if the node does not report it.
    #[serde(skip)]
    pub read_model: Option<ReadModelCondition>,
    /// Reported since version 7. `None` if the node makes no backups by itself.
    #[serde(skip)]
    pub backup: Option<BackupCondition>,
    /// Reported since version 8: the address at which it serves Kafka consumers.
    #[serde(skip)]
    pub kafka: Option<String>,
    /// Reported since version 8. `None` if the node is not configured for it.
    #[serde(skip)]
    pub mirror: Option<MirrorCondition>,
    /// Reported since version 9.
    #[serde(skip)]
    pub backup_destination: Option<DestinationCondition>,
    /// Reported since version 10.
    #[serde(skip)]
    pub health: Option<NodeHealth>,
    /// Reported since version 10, by the node that is archiving.
    #[serde(skip)]
    pub files_to_archive: Option<u64>,
}

/// The outside services that a node is configured for. Other nodes do the work that needs a service which this node
/// lacks.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct ExternalServices {
    pub cards: bool,
    pub mail: bool,
    pub sms: bool,
    /// An ACME authority.
    pub certificates: bool,
}

/// An outside service.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum ExternalService {
    Cards,
    Mail,
    Sms,
    Certificates,
    /// A destination for backups.
    Backup,
    /// A database for the copy.
    Mirror,
}

/// Returns the services that a node lacks, with this report or without one.
pub(super) fn lacking(condition: Option<&Condition>) -> impl Iterator<Item = ExternalService> + use<> {
    let services = condition.map(|condition| condition.services).unwrap_or_default();
    [
        (services.cards, ExternalService::Cards),
        (services.mail, ExternalService::Mail),
        (services.sms, ExternalService::Sms),
        (services.certificates, ExternalService::Certificates),
        (condition.is_some_and(|condition| condition.backup.is_some()), ExternalService::Backup),
        (condition.is_some_and(|condition| condition.mirror.is_some()), ExternalService::Mirror),
    ]
    .into_iter()
    .filter_map(|(has, service)| (!has).then_some(service))
}

impl Default for ExternalServices {
    /// The services of a node that does not report them. It may have all of them, but its program orders no certificates.
    fn default() -> ExternalServices {
        ExternalServices { cards: true, mail: true, sms: true, certificates: false }
    }
}

impl Condition {
    /// Returns whether the node reports that it makes no progress.
    pub fn is_stuck(&self) -> bool {
        self.health.as_ref().is_some_and(|health| health.stuck.is_some())
    }

    /// Returns the condition of a node that has reported nothing yet.
    pub fn starting() -> Condition {
        Condition {
            version: env!("CARGO_PKG_VERSION").to_owned(),
            http: String::new(),
            draining: false,
            works: false,
            unready: vec!["this node is starting".to_owned()],
            load_per_mille: 0,
            services: ExternalServices::default(),
            disk: None,
            certificates: CertificateExpiry::default(),
            read_model: None,
            backup: None,
            backup_destination: None,
            kafka: None,
            mirror: None,
            health: None,
            files_to_archive: None,
        }
    }
}

/// A node's program: the levels that it supports, and its start.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Release {
    pub levels: VersionRange,
    /// When the program started, by the node's own clock.
    pub started_ms: u64,
}

impl Release {
    /// Returns this program.
    pub fn current(started_ms: u64) -> Release {
        Release { levels: VERSIONS, started_ms }
    }
}

impl Default for Release {
    /// Returns the value that a report has until its end was read.
    fn default() -> Release {
        Release::current(0)
    }
}

/// The digests of a node's state at one index.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DigestAt {
    pub index: u64,
    pub overall: u128,
    /// The digest of each table, by the table's prefix.
    pub tables: Vec<(u8, u128)>,
}

/// A node's report about itself. Append-only, with a new version for each change.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Report {
    pub condition: Condition,
    pub term: u64,
    pub leader: Option<NodeId>,
    pub commit_index: u64,
    pub applied_index: u64,
    /// Milliseconds since a follower has heard the leader, or since the leader has heard a majority. `None` before the
    /// first time.
    pub silence_ms: Option<u64>,
    /// The digests at the last checkpoints and now, oldest first. Empty unless requested.
    pub digests: Vec<DigestAt>,
    /// It follows the other fields on the wire.
    #[serde(skip)]
    pub program: Release,
}

impl Report {
    pub(super) fn new(
        host: &Host,
        mut condition: Condition,
        program: Release,
        asked: StatusRequest,
    ) -> Report {
        let status = host.status();
        condition.unready.truncate(MAX_REASONS);
        let mut digests = if asked.with_digests { known_digests(host) } else { Vec::new() };
        if asked.newest >= WITH_HEALTH {
            digests.iter_mut().rev().skip(DETAILED_DIGESTS).for_each(|digest| digest.tables.clear());
        }
        Report {
            condition,
            term: status.term,
            leader: status.leader,
            commit_index: status.commit_index,
            applied_index: status.applied_index,
            silence_ms: host.silence().map(|silence| silence.as_millis() as u64),
            digests,
            program,
        }
    }

    /// Encodes the report in the newest version that the sender understands.
    pub(super) fn encode(&self, asked: StatusRequest) -> Result<Bytes, String> {
        let version = asked.newest.clamp(WITH_PROGRAM, WITH_HEALTH);
        let mut bytes = vec![version];
        bytes.extend(storage::encode(&(self, self.program)).map_err(|fault| fault.to_string())?);
        for part in added_parts(&self.condition).into_iter().take(usize::from(version - WITH_PROGRAM)) {
            bytes.extend(part.map_err(|fault| fault.to_string())?);
        }
        Ok(bytes.into())
    }

    fn decode(body: &[u8]) -> Result<Report, String> {
        type Newest = (Report, Release, ExternalServices, Option<DiskSpace>, CertificateExpiry);
        let known = body.split_first().filter(|(version, _)| (WITH_PROGRAM..=WITH_HEALTH).contains(version));
        let (version, report) = known.ok_or("unknown version of a status report")?;
        // An older report gets the parts that it lacks from a node that has reported nothing.
        let defaults = added_parts(&Condition::starting());
        let mut whole = report.to_vec();
        for part in defaults.into_iter().skip(usize::from(version - WITH_PROGRAM)) {
            whole.extend(part.map_err(|fault| fault.to_string())?);
        }
        let (
            (report, program, services, disk, certificates),
            read_model,
            backup,
            kafka,
            mirror,
            backup_destination,
            health,
            files_to_archive,
        ): (Newest, _, _, _, _, _, _, _) = storage::decode(&whole).map_err(|fault| fault.to_string())?;
        let condition = Condition {
            services,
            disk,
            certificates,
            read_model,
            backup,
            kafka,
            mirror,
            backup_destination,
            health,
            files_to_archive,
            ..report.condition
        };
        Ok(Report { program, condition, ..report })
    }
}

/// Encodes what each version from 3 on adds to a report, in the order on the wire.
fn added_parts(condition: &Condition) -> [Result<Vec<u8>, storage::Fault>; 8] {
    [
        storage::encode(&condition.services),
        storage::encode(&condition.disk),
        storage::encode(&condition.certificates),
        storage::encode(&condition.read_model),
        storage::encode(&condition.backup),
        storage::encode(&(&condition.kafka, &condition.mirror)),
        storage::encode(&condition.backup_destination),
        storage::encode(&(&condition.health, condition.files_to_archive)),
    ]
}

fn known_digests(host: &Host) -> Vec<DigestAt> {
    let mut known = host.digests();
    let view = host.view();
    // Nodes that have just started may share no checkpoint, but may be at the same index now. A state that cannot be
    // read has no digest.
    if let Ok(index) = raft::applied_index(&view)
        && known.last().is_none_or(|(last, _)| *last < index)
    {
        known.push((index, view.digests().clone()));
    }
    drop(view);
    let told = known.into_iter().map(|(index, digests)| DigestAt {
        index,
        overall: digests.overall(),
        tables: digests.tables().map(|(prefix, table)| (prefix, table.sum)).collect(),
    });
    told.collect()
}

/// The content of a status request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct StatusRequest {
    pub with_digests: bool,
    /// The newest version of an answer that the sender understands.
    pub newest: u8,
}

impl StatusRequest {
    /// Returns a request that every release understands.
    pub(super) fn new(with_digests: bool) -> StatusRequest {
        StatusRequest { with_digests, newest: WITH_MIRROR }
    }

    fn encode(self) -> Bytes {
        if self.newest > WITH_MIRROR {
            return Bytes::copy_from_slice(&[NUMBERED, self.with_digests.into(), self.newest]);
        }
        let flag = |set: bool, flag: u8| if set { flag } else { 0 };
        let flags = flag(self.with_digests, DIGESTS_FLAG)
            | PROGRAM_FLAG
            | flag(self.newest >= WITH_SERVICES, SERVICES_FLAG)
            | flag(self.newest >= WITH_DISK, DISK_FLAG)
            | flag(self.newest >= WITH_CERTIFICATES, CERTIFICATES_FLAG)
            | flag(self.newest >= WITH_READ_MODEL, READ_MODEL_FLAG)
            | flag(self.newest >= WITH_BACKUP, BACKUP_FLAG)
            | flag(self.newest >= WITH_MIRROR, MIRROR_FLAG);
        Bytes::copy_from_slice(&[VERSION, flags])
    }

    pub(super) fn decode(body: &[u8]) -> Result<StatusRequest, String> {
        match body {
            [NUMBERED, with_digests, newest] => {
                Ok(StatusRequest { with_digests: *with_digests != 0, newest: *newest })
            }
            [VERSION, flags] => {
                let newest = match flags & (SERVICES_FLAG | DISK_FLAG | CERTIFICATES_FLAG | READ_MODEL_FLAG) {
                    0 => WITH_PROGRAM,
                    SERVICES_FLAG => WITH_SERVICES,
                    _ if flags & MIRROR_FLAG != 0 => WITH_MIRROR,
                    _ if flags & BACKUP_FLAG != 0 => WITH_BACKUP,
                    known if known & READ_MODEL_FLAG != 0 => WITH_READ_MODEL,
                    known if known & CERTIFICATES_FLAG == 0 => WITH_DISK,
                    _ => WITH_CERTIFICATES,
                };
                Ok(StatusRequest { with_digests: flags & DIGESTS_FLAG != 0, newest })
            }
            _ => Err(format!(
                "unsupported status request version {}: this node supports {NUMBERED}",
                body.first().unwrap_or(&0)
            )),
        }
    }
}

/// Returns when the process at `address` that runs as this same node started, by its own clock. Returns `None` if there
/// is no such process.
pub async fn namesake(endpoint: &QuicTransport, address: &str) -> Option<u64> {
    let route = (GroupId::NODE, kind::STATUS);
    let answer = endpoint.call_self_at(address, route, StatusRequest::new(false).encode()).await.ok()?;
    Report::decode(&answer).ok().map(|report| report.program.started_ms)
}

/// The reason why a node did not report its status.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct Unanswered(pub String);

/// The last answers, each with its time.
type Answers = BTreeMap<NodeId, (Instant, Result<Report, Unanswered>)>;

/// The answers of the last minute.
#[derive(Default)]
pub(super) struct Cache(Mutex<Answers>);

impl Cache {
    fn lock(&self) -> MutexGuard<'_, Answers> {
        // Each lock protects one read or one insertion.
        self.0.lock().unwrap_or_else(|poisoned| poisoned.into_inner())
    }
}

impl Peers {
    /// Returns the status of `node` with its digests. An answer of the last second is reused; otherwise the node has
    /// 500 ms to answer.
    ///
    /// # Errors
    /// [`Unanswered`] when the node does not answer. That too is reused for a second.
    pub async fn status(&self, node: NodeId) -> Result<Report, Unanswered> {
        let asked = self.status_request(true);
        if node == self.node() {
            return Ok(self.with_tables(self.0.report(asked)));
        }
        if let Some((at, known)) = self.0.cache.lock().get(&node)
            && at.elapsed() < FRESH
        {
            return known.clone();
        }
        let answer = self.ask(node, asked).await.map(|report| self.with_tables(report));
        let mut cache = self.0.cache.lock();
        // Members come and go, so entries that were not requested for a minute are removed.
        cache.retain(|_, (at, _)| at.elapsed() < FRESH * 60);
        cache.insert(node, (Instant::now(), answer.clone()));
        answer
    }

    /// Returns the status of several nodes, which it asks at the same time.
    pub async fn statuses(
        &self,
        nodes: impl IntoIterator<Item = NodeId>,
    ) -> BTreeMap<NodeId, Result<Report, Unanswered>> {
        let asked = nodes.into_iter().map(|node| async move { (node, self.status(node).await) });
        futures::future::join_all(asked).await.into_iter().collect()
    }

    /// Asks another node for its status, without digests and without the cache.
    pub(crate) async fn brief_status(&self, node: NodeId) -> Result<Report, Unanswered> {
        self.ask(node, self.status_request(false)).await
    }

    fn status_request(&self, with_digests: bool) -> StatusRequest {
        match self.0.host.active_version() >= NUMBERED_STATUS_SINCE {
            true => StatusRequest { with_digests, newest: WITH_HEALTH },
            false => StatusRequest::new(with_digests),
        }
    }

    /// Adds the tables that a report leaves out, wherever this node has the same digest.
    fn with_tables(&self, mut report: Report) -> Report {
        for own in known_digests(&self.0.host) {
            let is_same = |digest: &&mut DigestAt| (digest.index, digest.overall) == (own.index, own.overall);
            if let Some(digest) = report.digests.iter_mut().find(is_same) {
                *digest = own;
            }
        }
        report
    }

    async fn ask(&self, node: NodeId, asked: StatusRequest) -> Result<Report, Unanswered> {
        let answer = self.call(node, kind::STATUS, asked.encode(), Instant::now() + DEADLINE).await;
        let answer = answer.map_err(|error| Unanswered(error.to_string()))?;
        Report::decode(&answer).map_err(Unanswered)
    }
}

#[cfg(test)]
mod tests {
    use shop::cluster::{DiskSpace, Room};
    use shop::{Timestamp, VersionRange};
    use shopnode_api_types::cluster::{
        ArchiveCondition, BackupCondition, CertificateExpiry, DestinationCondition, MirrorCondition,
        NodeHealth, ReadModelCondition, ReadModelState, RoundTrip,
    };

    use super::{Condition, DigestAt, ExternalServices, Release, Report, StatusRequest};

    #[test]
    fn the_bytes_are_pinned_and_fuzzed() {
        let old = |with_digests| StatusRequest { with_digests, newest: 2 };
        assert_eq!(old(true).encode().as_ref(), [1, 3]);
        assert_eq!(StatusRequest::new(true).encode().as_ref(), [1, 255]);
        assert_eq!(StatusRequest::decode(&[1, 2]), Ok(old(false)));
        assert_eq!(StatusRequest::decode(&[1, 6]), Ok(StatusRequest { with_digests: false, newest: 3 }));
        assert_eq!(StatusRequest::decode(&[1, 14]), Ok(StatusRequest { with_digests: false, newest: 4 }));
        assert_eq!(StatusRequest::decode(&[1, 30]), Ok(StatusRequest { with_digests: false, newest: 5 }));
        assert_eq!(StatusRequest::decode(&[1, 62]), Ok(StatusRequest { with_digests: false, newest: 6 }));
        assert_eq!(StatusRequest::decode(&[1, 126]), Ok(StatusRequest { with_digests: false, newest: 7 }));
        assert_eq!(StatusRequest::decode(&[1, 254]), Ok(StatusRequest::new(false)));
        assert_eq!(
            StatusRequest::decode(&[1, 0xc0]),
            Ok(old(false)),
            "flags of newer programs are overlooked"
        );
        assert!(StatusRequest::decode(&[2, 0]).is_err() && StatusRequest::decode(&[]).is_err());

        let report = Report {
            condition: Condition {
                version: "1".into(),
                http: "h".into(),
                draining: true,
                works: false,
                unready: vec!["u".into()],
                load_per_mille: 3,
                services: ExternalServices::default(),
                disk: None,
                certificates: CertificateExpiry::default(),
                read_model: None,
                backup: None,
                backup_destination: None,
                kafka: None,
                mirror: None,
                health: None,
                files_to_archive: None,
            },
            term: 4,
            leader: Some(5),
            commit_index: 6,
            applied_index: 7,
            silence_ms: Some(8),
            digests: vec![DigestAt { index: 9, overall: 10, tables: vec![(0x20, 11)] }],
            program: Release { levels: VersionRange { least: 2, most: 3 }, started_ms: 12 },
        };
        let bytes = report.encode(old(true)).unwrap();
        let expect =
            [2, 1, b'1', 1, b'h', 1, 0, 1, 1, b'u', 3, 4, 1, 5, 6, 7, 1, 8, 1, 9, 10, 1, 0x20, 11, 2, 3, 12];
        assert_eq!(bytes.as_ref(), expect);
        assert_eq!(Report::decode(&bytes), Ok(report.clone()));
        assert!(Report::decode(&[9]).is_err() && Report::decode(&bytes[..9]).is_err());

        let mut report = report;
        report.condition.services =
            ExternalServices { cards: true, mail: false, sms: true, certificates: true };
        let bytes = report.encode(StatusRequest { with_digests: true, newest: 3 }).unwrap();
        assert_eq!(bytes.as_ref(), [&[3][..], &expect[1..], &[1, 0, 1, 1]].concat());
        assert_eq!(Report::decode(&bytes), Ok(report.clone()));

        report.condition.disk = Some(DiskSpace { free_bytes: 13, room: Room::Short, refuses: true });
        let bytes = report.encode(StatusRequest { with_digests: true, newest: 4 }).unwrap();
        assert_eq!(bytes.as_ref(), [&[4][..], &expect[1..], &[1, 0, 1, 1, 1, 13, 2, 1]].concat());
        assert_eq!(Report::decode(&bytes), Ok(report.clone()));

        let https = Some(Timestamp::from_millis(14));
        report.condition.certificates = CertificateExpiry { cluster: None, https };
        let bytes = report.encode(StatusRequest { with_digests: true, newest: 5 }).unwrap();
        assert_eq!(bytes.as_ref(), [&[5][..], &expect[1..], &[1, 0, 1, 1, 1, 13, 2, 1, 0, 1, 14]].concat());
        assert_eq!(Report::decode(&bytes), Ok(report.clone()));

        report.condition.read_model =
            Some(ReadModelCondition { state: ReadModelState::Failed, lag_ms: 15, percent_built: 16 });
        assert_eq!(report.encode(StatusRequest { with_digests: true, newest: 5 }), Ok(bytes.clone()));
        let expect = [&[6][..], &bytes[1..], &[1, 2, 15, 16]].concat();
        let bytes = report.encode(StatusRequest { with_digests: true, newest: 6 }).unwrap();
        assert_eq!(bytes.as_ref(), expect);
        assert_eq!(Report::decode(&bytes), Ok(report.clone()));

        let archive = ArchiveCondition {
            archived_index: 17,
            unsaved_since: Some(Timestamp::from_millis(18)),
            is_behind: true,
            backup_at: None,
            proven_at: Some(Timestamp::from_millis(19)),
            error: Some("e".into()),
            proof_error: None,
        };
        report.condition.backup =
            Some(BackupCondition { destination: Some("d".into()), archive: Some(archive) });
        let expect =
            [&[7][..], &bytes[1..], &[1, 1, 1, b'd', 1, 17, 1, 18, 1, 0, 1, 19, 1, 1, b'e', 0]].concat();
        let bytes = report.encode(StatusRequest { with_digests: true, newest: 7 }).unwrap();
        assert_eq!(bytes.as_ref(), expect);
        assert_eq!(Report::decode(&bytes), Ok(report.clone()));

        let (failing_since, error) = (Some(Timestamp::from_millis(21)), Some("e".into()));
        report.condition.kafka = Some("k".into());
        report.condition.mirror = Some(MirrorCondition { log_index: Some(20), failing_since, error });
        let expect = [&[8][..], &bytes[1..], &[1, 1, b'k', 1, 1, 20, 1, 21, 1, 1, b'e']].concat();
        let bytes = report.encode(StatusRequest::new(true)).unwrap();
        assert_eq!(bytes.as_ref(), expect);
        assert_eq!(Report::decode(&bytes), Ok(report.clone()));

        let asked = StatusRequest { with_digests: true, newest: 9 };
        assert_eq!((asked.encode().as_ref(), StatusRequest::decode(&[2, 1, 9])), (&[2, 1, 9][..], Ok(asked)));
        report.condition.backup_destination = Some(DestinationCondition {
            passphrase_fingerprint: Some("p".into()),
            is_versioned: true,
            other_shop: None,
            other_cluster: Some("c".into()),
            abandoned_timeline: Some("a".into()),
        });
        let expect = [&[9][..], &bytes[1..], &[1, 1, 1, b'p', 1, 0, 1, 1, b'c', 1, 1, b'a']].concat();
        let bytes = report.encode(asked).unwrap();
        assert_eq!(bytes.as_ref(), expect);
        assert_eq!(Report::decode(&bytes), Ok(report.clone()));

        report.condition.files_to_archive = Some(28);
        report.condition.health = Some(NodeHealth {
            stuck: Some("s".into()),
            log_write_ms: Some(22),
            elections_won: 23,
            leaderships_ended: 24,
            crashes: 25,
            round_trips: vec![RoundTrip { node: 26, time_us: 27 }],
        });
        assert_eq!(report.encode(asked), Ok(bytes.clone()));
        let expect = [&[10][..], &bytes[1..], &[1, 1, 1, b's', 1, 22, 23, 24, 25, 1, 26, 27, 1, 28]].concat();
        let bytes = report.encode(StatusRequest { newest: 10, ..asked }).unwrap();
        assert_eq!(bytes.as_ref(), expect);
        assert_eq!(Report::decode(&bytes), Ok(report));
        shopnode_fuzz::fuzz(&[bytes], |bytes| Report::decode(bytes).is_ok());
    }
}
