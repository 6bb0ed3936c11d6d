//! Keeps the transport in step with the replicated records. The node rejects removed nodes as soon as it applies their
//! removal. It follows changes of addresses and CAs, publishes its own address, renews its certificate, and saves the
//! cluster's configuration. Commits and a timer wake it, and a pass can be repeated at any time.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use anyhow::Result;
use net::{Identity, NodeKey, QuicTransport, Transport, validity_of};
use shop::Actor;
use shop::cluster::{self, NodeInfo, NodeRecord, UpdateNode};
use shopnode_base::node_info::own_record;
use shopnode_base::peers_file::PeersFile;
use shopnode_base::terms::STORE;
use shopnode_cluster::enrolment::authorities::{node_validity, signing_authority};
use shopnode_cluster::enrolment::credentials::Credentials;
use shopnode_cluster::enrolment::renewal::CertificateStatus;

use crate::node::Node;

/// The time between two passes when no commit wakes the task.
const CHECK_EVERY: Duration = Duration::from_secs(5);

/// The task of one node.
pub struct RecordReconciler {
    node: Arc<Node>,
    endpoint: Arc<QuicTransport>,
    credentials: Credentials,
    file: PeersFile,
    /// The addresses that the transport has now, so that a pass applies only changes.
    addresses: BTreeMap<u64, String>,
}

/// The replicated records at one moment.
struct Records {
    nodes: Vec<(u64, NodeRecord)>,
    /// Certificates of the trusted authorities, and of all known ones.
    trusted: Vec<Vec<u8>>,
    known: Vec<Vec<u8>>,
}

impl RecordReconciler {
    pub fn new(node: Arc<Node>) -> RecordReconciler {
        let credentials = Credentials::within(&node.directory.secrets());
        let file = PeersFile::within(node.directory.root());
        let endpoint = node.endpoint.clone();
        RecordReconciler { node, endpoint, credentials, file, addresses: BTreeMap::new() }
    }

    /// Runs until it is aborted.
    pub async fn run(mut self) {
        // The node holds a sender, so the channel never closes.
        let mut changes = self.node.replica.cluster_changed.subscribe();
        loop {
            if let Err(error) = self.pass().await
                && self.endpoint.removed_by().is_none()
            {
                tracing::warn!(
                    error = format!("{error:#}"),
                    "cannot apply the replicated records to this node"
                );
            }
            tokio::select! {
                () = tokio::time::sleep(CHECK_EVERY) => {}
                Ok(()) = changes.changed() => {}
            }
        }
    }

    async fn pass(&mut self) -> Result<()> {
        let node = self.node.clone();
        let records = tokio::task::spawn_blocking(move || {
            node.copy_shared_config();
            read(&node)
        });
        let records = records.await??;
        self.follow_nodes(&records);
        self.follow_authorities(&records)?;
        self.renew()?;
        self.announce(&records).await
    }

    /// Rejects removed nodes, and updates the addresses of the others.
    fn follow_nodes(&mut self, records: &Records) {
        let own = self.node.identity.node;
        let mut changed = false;
        for (id, record) in &records.nodes {
            if !record.is_member() {
                changed |= self.addresses.remove(id).is_some();
                self.endpoint.refuse(*id);
            } else if *id != own && self.addresses.get(id) != Some(&record.cluster) {
                self.endpoint.add_peer_address(*id, &record.cluster);
                self.addresses.insert(*id, record.cluster.clone());
                changed = true;
            }
        }
        // A node that was removed while it was off never receives the entry about it. Its peers tell it.
        let told_by = self.endpoint.removed_by();
        let is_recorded = records.nodes.iter().any(|(id, record)| *id == own && !record.is_member());
        if (is_recorded || told_by.is_some()) && !self.node.is_removed.swap(true, Ordering::Relaxed) {
            tracing::error!(
                told_by,
                "this node was removed from the cluster: stop it, and join again as a new node"
            );
        }
        // The file is written only after a change, so a node without records keeps the addresses that it joined with.
        if changed && let Err(error) = self.file.write(&self.addresses) {
            tracing::warn!(%error, "cannot store the peers' addresses");
        }
    }

    /// Trusts the authorities that the records trust. While the log is replayed, the records may be older than this
    /// node's certificate. They then only add authorities.
    fn follow_authorities(&mut self, records: &Records) -> Result<()> {
        let identity = self.endpoint.identity();
        let now: Vec<Vec<u8>> = identity.authorities().iter().map(|authority| authority.to_vec()).collect();
        if records.trusted.is_empty() {
            return Ok(());
        }
        let mut wanted = records.trusted.clone();
        // Authorities that the records do not know yet are newer than the records.
        wanted.extend(now.iter().filter(|authority| !records.known.contains(authority)).cloned());
        if wanted.len() == now.len() && wanted.iter().all(|authority| now.contains(authority)) {
            return Ok(());
        }
        let certificate = identity.certificate().to_vec();
        let key = identity.key_der().to_vec();
        self.use_identity(Identity::from_der(identity.cluster(), wanted, certificate, key)?)
    }

    /// Renews the certificate when [`CertificateStatus::is_due`] says so.
    fn renew(&mut self) -> Result<()> {
        let identity = self.endpoint.identity();
        let view = self.node.replica.store.view().in_scope(STORE);
        let Some((cluster, authority)) = signing_authority(&view, &self.node.seal)? else { return Ok(()) };
        let added_at = cluster::trusted_authorities(&view)?.pop().map(|(_, record)| record.added_at);
        drop(view);
        let status = CertificateStatus {
            validity: validity_of(identity.certificate())?,
            is_of_signer: identity.is_issued_by(authority.certificate()),
            is_signer_trusted: identity.authorities().contains(authority.certificate()),
            signer_added_ms: added_at.map_or(0, |at| at.millis()),
        };
        if !status.is_due(self.node.clock.now_ms()) {
            return Ok(());
        }
        let key = NodeKey::from_der(identity.key_der())?;
        let fresh = authority.issue_for_key(identity.node(), &key, node_validity(&self.node.clock))?;
        let trusted = identity.authorities().iter().map(|authority| authority.to_vec()).collect();
        let certificate = fresh.certificate().to_vec();
        let key = fresh.key_der().to_vec();
        self.use_identity(Identity::from_der(cluster, trusted, certificate, key)?)?;
        tracing::info!("certificate renewed");
        Ok(())
    }

    /// Stores the identity before the transport uses it. After a crash, the transport starts from the files.
    fn use_identity(&self, identity: Identity) -> Result<()> {
        self.credentials.keep(&identity)?;
        Ok(self.endpoint.renew(identity)?)
    }

    /// Updates this node's own record if its address or version has changed.
    async fn announce(&self, records: &Records) -> Result<()> {
        let own = self.node.identity.node;
        let Some((_, record)) = records.nodes.iter().find(|(id, _)| *id == own) else { return Ok(()) };
        let info = own_record(&self.node.config, &self.node.cluster_address());
        if !record.is_member() || says(record, &info) {
            return Ok(());
        }
        let NodeInfo { name, zone, cluster, http, version } = info;
        let update = UpdateNode {
            id: own,
            name: (!name.is_empty()).then_some(name),
            zone: Some(zone),
            cluster: Some(cluster),
            http: Some(http),
            version: Some(version),
        };
        let reply = self.node.replica.proposer.run(Actor::System, update.into()).await;
        match reply.map(|reply| reply.result) {
            Ok(Ok(_)) => {}
            Ok(Err(rejection)) => {
                tracing::warn!(code = %rejection.code, "the cluster rejected this node's record")
            }
            Err(error) => tracing::debug!(%error, "cannot publish this node's address yet"),
        }
        Ok(())
    }
}

fn says(record: &NodeRecord, info: &NodeInfo) -> bool {
    (info.name.is_empty() || record.name == info.name)
        && (&record.zone, &record.cluster, &record.http) == (&info.zone, &info.cluster, &info.http)
        && record.version == info.version
}

fn read(node: &Node) -> Result<Records> {
    let view = node.replica.store.view().in_scope(STORE);
    let authorities = cluster::authorities(&view)?;
    let certificate = |(_, authority): &([u8; 32], cluster::Authority)| authority.certificate_der.clone();
    Ok(Records {
        nodes: cluster::nodes(&view)?,
        trusted: authorities
            .iter()
            .filter(|(_, authority)| authority.retired_at.is_none())
            .map(certificate)
            .collect(),
        known: authorities.iter().map(certificate).collect(),
    })
}
