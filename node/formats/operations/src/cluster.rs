//! The cluster: its nodes, upgrades and join tokens.

use shop::cluster::Autopilot;
use shop::ids::JoinTokenId;
use shop::user::Scope::{ClusterRead, ClusterWrite};
use shopnode_api_types::Empty;
use shopnode_api_types::cache::CacheView;
use shopnode_api_types::cluster::{
    AdoptConfigInput, AuthoritiesView, AuthorityView, ClocksView, ClusterView, ConfigChangeInput, ConfigView,
    FinalizeUpgradeInput, FindingsView, FutureRecordsView, JoinTokenCreated, JoinTokenInput, JoinTokenView,
    JoinTokensQuery, LeaderView, NodeId, NodeView, PreferredZonesInput, PreferredZonesView,
    RetireAuthorityInput, RewindTimeInput, TestAlertResult, TransferInput, UpgradeHoldInput, UpgradeView,
};
use shopnode_api_types::read_model::{ReadModelCheckView, ReadModelRebuildView};

use crate::Policy;
use crate::declare::operations;
use crate::input::{Id, Json, MaybeJson, Named, Query};
use crate::schema::{JSON_LINES, List};

operations! {
    "cluster":

    /// Lists the cluster's certificate authorities (CAs), including retired ones, and the nodes that use each.
    ///
    /// This node queries every other node, with a timeout of half a second and four round trips.
    ListAuthorities: GET "/admin/v1/cluster/authorities", Policy::only(ClusterRead).whole_list(),
        () -> 200 "Certificate authorities, oldest first": AuthoritiesView;

    /// Creates a new certificate authority (CA), which signs all certificates from now on.
    ///
    /// The old CA remains trusted until it is retired. Nodes renew their certificates automatically within 30 seconds.
    /// Existing join tokens pin the old CA and are rejected, so create new ones. The request is rejected while any node is
    /// unreachable: that node would not learn about the new CA, and would not trust the certificates that it signs.
    RotateAuthority: POST "/admin/v1/cluster/authorities", Policy::staff(ClusterWrite).recent(),
        (MaybeJson<Empty>) -> 201 "The new signing CA": AuthorityView;

    /// Permanently retires a certificate authority (CA): nodes no longer trust its certificates.
    ///
    /// The request is rejected while a node still uses this CA, or does not report which CA signed its certificate.
    RetireAuthority: POST "/admin/v1/cluster/authorities/{fingerprint}/retire", Policy::staff(ClusterWrite).recent(),
        (Id<String> = "The CA's fingerprint, from the list", MaybeJson<RetireAuthorityInput>)
        -> 200 "The retired CA": AuthorityView;

    /// Returns the autopilot settings.
    GetAutopilot: GET "/admin/v1/cluster/autopilot", Policy::only(ClusterRead),
        () -> 200 "The settings": Autopilot;

    /// Replaces the autopilot settings.
    PutAutopilot: PUT "/admin/v1/cluster/autopilot", Policy::only(ClusterWrite).recent(),
        (Json<Autopilot>) -> 200 "The updated settings": Autopilot;

    /// Returns statistics about this node's response cache.
    GetCache: GET "/admin/v1/cache", Policy::only(ClusterRead).stateless(),
        () -> 200 "The cache of the responding node": CacheView;

    /// Clears this node's response cache, including cached storefront responses.
    ///
    /// Responses are cached again as they are requested.
    EmptyCache: DELETE "/admin/v1/cache", Policy::only(ClusterWrite).stateless(),
        () -> 204 "The cache is empty";

    /// Returns the clock of every node.
    ///
    /// This node queries each node, with a timeout of one second.
    ListClocks: GET "/admin/v1/cluster/clocks", Policy::only(ClusterRead).stateless(),
        () -> 200 "The current time on each node": ClocksView;

    /// Confirms that a node's clock is correct, and makes that node the leader.
    ///
    /// Use this when the cluster rejects all commands (`clock_ahead`) because the voters' clocks disagree or too few voters
    /// respond, or after the finding `time_doubted`. The confirmation lasts until that node stops.
    /// Orders and invoices keep the dates that they get, so check the clock first.
    ConfirmClock: POST "/admin/v1/cluster/nodes/{id}/confirm-clock", Policy::only(ClusterWrite).recent(),
        (Named<NodeId>, MaybeJson<Empty>) -> 200 "The current time on each node": ClocksView;

    /// Sets the shop's time back to that of the nodes' clocks, after a clock that was ahead.
    ///
    /// Orders and invoices keep their dates. Staff who signed in at the wrong time are signed out. The request is
    /// rejected while the clocks differ, or while a payment, a refund or a label waits for its provider's response.
    RewindTime: POST "/admin/v1/cluster/clocks/rewind", Policy::only(ClusterWrite).recent(),
        (MaybeJson<RewindTimeInput>) -> 200 "The records that are dated in the future": FutureRecordsView;

    /// Returns the orders and invoices that are dated in the future.
    GetFutureRecords: GET "/admin/v1/cluster/clocks/future-records", Policy::only(ClusterRead),
        () -> 200 "The records that are dated in the future": FutureRecordsView;

    /// Lists problems across the cluster that need an operator's attention, each with a command to fix it.
    ///
    /// This node queries every other node, with a timeout of one second and four round trips.
    /// An unreachable node is itself reported as a finding.
    ListFindings: GET "/admin/v1/cluster/findings", Policy::only(ClusterRead).stateless().whole_list(),
        () -> 200 "The findings": FindingsView;

    /// Transfers leadership to another node, and responds once that node is the leader.
    TransferLeader: POST "/admin/v1/cluster/leader/transfer", Policy::only(ClusterWrite).recent(),
        (MaybeJson<TransferInput>) -> 200 "The new leader": LeaderView;

    /// Returns the configuration of all nodes, with the source of each value.
    ///
    /// This node queries every other node, with a timeout of five seconds. Secrets are never returned.
    GetConfig: GET "/admin/v1/cluster/config", Policy::only(ClusterRead),
        () -> 200 "The configuration": ConfigView;

    /// Changes the cluster's configuration, after each reachable node has checked it.
    ///
    /// A node uses the new values from its next start on. Requires the scope `*`.
    ChangeConfig: POST "/admin/v1/cluster/config/changes", Policy::staff(ClusterWrite).recent(),
        (Json<ConfigChangeInput>) -> 200 "The changed configuration": ConfigView;

    /// Stores in the cluster what a node's file and environment set, with the content of its secret files.
    ///
    /// Keys that belong to one machine are left out. Requires the scope `*`.
    AdoptConfig: POST "/admin/v1/cluster/nodes/{id}/adopt-config", Policy::staff(ClusterWrite).recent(),
        (Named<NodeId>, MaybeJson<AdoptConfigInput>) -> 200 "The changed configuration": ConfigView;

    /// Returns the zones in which the leader should be.
    GetPreferredZones: GET "/admin/v1/cluster/leader/preferred-zones", Policy::only(ClusterRead),
        () -> 200 "The zones": PreferredZonesView;

    /// Replaces the zones in which the leader should be.
    ///
    /// Leadership moves to the first of them that has a stable voter.
    PutPreferredZones: PUT "/admin/v1/cluster/leader/preferred-zones", Policy::only(ClusterWrite).recent(),
        (Json<PreferredZonesInput>) -> 200 "The updated zones": PreferredZonesView;

    /// Promotes a learner to voter.
    ///
    /// The learner must be reachable, and its lag must be within the autopilot's limit. While it lacks images or files, the
    /// response is 409 `member_behind`.
    PromoteNode: POST "/admin/v1/cluster/nodes/{id}/promote", Policy::only(ClusterWrite).recent(),
        (Named<NodeId>, MaybeJson<Empty>) -> 200 "The updated node": NodeView;

    /// Demotes a voter to learner.
    ///
    /// The request is rejected if the remaining voters would have no reachable majority. While too few of them have the
    /// node's images and files, the response is 409 `member_behind`.
    DemoteNode: POST "/admin/v1/cluster/nodes/{id}/demote", Policy::only(ClusterWrite).recent(),
        (Named<NodeId>, MaybeJson<Empty>) -> 200 "The updated node": NodeView;

    /// Drains a node: it hands over leadership and background work, and load balancers send it no new requests.
    ///
    /// The node still serves requests and votes. The request is rejected if no other voter would be in service.
    DrainNode: POST "/admin/v1/cluster/nodes/{id}/drain", Policy::only(ClusterWrite).recent(),
        (Named<NodeId>, MaybeJson<Empty>) -> 200 "The updated node": NodeView;

    /// Returns a draining node to service.
    UndrainNode: POST "/admin/v1/cluster/nodes/{id}/undrain", Policy::only(ClusterWrite).recent(),
        (Named<NodeId>, MaybeJson<Empty>) -> 200 "The updated node": NodeView;

    /// Asks a node to compact its state into new, smaller files, regardless of the size of the current ones.
    ///
    /// Nodes compact one at a time. The node's metrics and log show when compaction has finished.
    CompactNode: POST "/admin/v1/cluster/nodes/{id}/compact", Policy::only(ClusterWrite).recent(),
        (Named<NodeId>, MaybeJson<Empty>)
        -> 202 "Compaction was requested; the body is the node's current status": NodeView;

    /// Permanently removes a node.
    ///
    /// The other nodes reject its certificate from now on, and its id is never reused.
    ///
    /// The request is rejected if the remaining voters would have no reachable majority. While the node is running and too
    /// few of them have its images and files, the response is 409 `member_behind`.
    RemoveNode: DELETE "/admin/v1/cluster/nodes/{id}", Policy::only(ClusterWrite).recent(),
        (Named<NodeId>) -> 204 "The node was removed";

    /// Sends a test alert from this node to each of its destinations.
    ///
    /// It needs no quorum. A destination that fails is a finding until something reaches it.
    SendTestAlert: POST "/admin/v1/cluster/alerts/test", Policy::only(ClusterWrite).stateless(),
        () -> 200 "Whether each destination accepted the alert, or why not": TestAlertResult;

    /// Compares every row of this node's read model with the state.
    ///
    /// A check of a large shop takes minutes. The response has one JSON object per line: the progress every second, and
    /// then the result or the error. Closing the connection cancels the check. During a rebuild, the response is 503
    /// `read_model_unavailable`.
    CheckReadModel: POST "/admin/v1/sql/check", Policy::only(ClusterRead).stateless(),
        ()
        -> 200 "One object per line. The last has the status `completed` or `failed`": ReadModelCheckView as JSON_LINES;

    /// Discards this node's read model and builds it again from the state.
    ///
    /// The node keeps selling meanwhile. `GET /admin/v1/cluster` shows the progress.
    RebuildReadModel: POST "/admin/v1/sql/rebuild", Policy::only(ClusterWrite).stateless(),
        () -> 202 "The rebuild starts": ReadModelRebuildView;

    /// Returns the progress of the cluster's upgrade: each node's release, and the next step.
    ///
    /// This node queries every other node.
    GetUpgrade: GET "/admin/v1/cluster/upgrade", Policy::only(ClusterRead).stateless(),
        () -> 200 "The upgrade status": UpgradeView;

    /// Finalizes an upgrade: raises the active version to the newest that every node supports.
    ///
    /// Afterwards, releases that do not support this version can no longer be used. The request is rejected while a node is
    /// too old or unreachable. It has no effect if the active version is already the newest. Unlike the automatic finalization,
    /// it ignores a hold.
    ///
    /// This node first makes a backup, or keeps a copy on its disk if it has no destination. If that takes longer than a request
    /// may, the response is `not_ready`, and the backup goes on: repeat the request.
    FinalizeUpgrade: POST "/admin/v1/cluster/upgrade/finalize", Policy::only(ClusterWrite).recent(),
        (MaybeJson<FinalizeUpgradeInput>) -> 200 "The new upgrade status": UpgradeView;

    /// Holds the automatic finalization of an upgrade, or ends the hold.
    ///
    /// The cluster finalizes an upgrade an hour after all nodes are ready on the new release. A hold keeps the way back open
    /// until it is ended, or until the upgrade is finalized on request.
    PutUpgradeHold: PUT "/admin/v1/cluster/upgrade/hold", Policy::only(ClusterWrite).recent(),
        (Json<UpgradeHoldInput>) -> 200 "The new upgrade status": UpgradeView;

    /// Returns the cluster's status, as this node sees it.
    ///
    /// This node queries every other node. A node that does not respond within half a second and four round trips is reported
    /// as `down`. Digests are for the latest index at which all responding nodes have one.
    GetCluster: GET "/admin/v1/cluster", Policy::only(ClusterRead).stateless(),
        () -> 200 "The leader, indexes and nodes": ClusterView;

    /// Lists the join tokens.
    ///
    /// Used, revoked and expired tokens remain in the list for a week.
    ListJoinTokens: GET "/admin/v1/cluster/tokens", Policy::staff(ClusterRead),
        (Query<JoinTokensQuery>) -> 200 "Join tokens, oldest first": List<JoinTokenView>;

    /// Creates a token that lets one machine join the cluster.
    ///
    /// The token is returned only in this response.
    CreateJoinToken: POST "/admin/v1/cluster/tokens", Policy::staff(ClusterWrite).recent(),
        (Json<JoinTokenInput>) -> 201 "The token": JoinTokenCreated;

    /// Revokes an unused join token immediately.
    RevokeJoinToken: DELETE "/admin/v1/cluster/tokens/{id}", Policy::staff(ClusterWrite).recent(),
        (Id<JoinTokenId>) -> 204 "The token was revoked";
}
