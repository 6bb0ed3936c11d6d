//! Tells clients which node to ask for what. Any node can serve any partition, so the choice only spreads the load.

use std::collections::BTreeMap;

use anyhow::Result;
use kafka_protocol::ResponseError;
use kafka_protocol::messages::metadata_response::{
    MetadataResponseBroker, MetadataResponsePartition, MetadataResponseTopic,
};
use kafka_protocol::messages::{
    BrokerId, FindCoordinatorRequest, FindCoordinatorResponse, MetadataRequest, MetadataResponse, TopicName,
};
use shop::broker::queries;

use crate::Broker;
use crate::connection::failed;

/// The number of partitions of each topic.
pub struct Topics(BTreeMap<String, u16>);

impl Topics {
    /// Returns a partition that exists, and the number of its topic's partitions.
    pub fn partition(&self, topic: &str, partition: i32) -> Option<(u16, u16)> {
        let partition = u16::try_from(partition).ok()?;
        let count = *self.0.get(topic)?;
        (partition < count).then_some((partition, count))
    }
}

impl Broker {
    pub fn topics(&self) -> Result<Topics> {
        let topics = self.app.read_now(|view| Ok(queries::topics(view)?)).map_err(failed)?.value;
        Ok(Topics(topics.into_iter().map(|(name, topic)| (name, topic.partitions)).collect()))
    }

    /// Returns the live nodes that have this port open.
    fn brokers(&self) -> Vec<MetadataResponseBroker> {
        let mut addresses = self.members.borrow().kafka.clone();
        if addresses.is_empty() {
            addresses.extend(self.app.connections.config.kafka.advertised().map(|own| (self.app.node, own)));
        }
        let broker = |(node, address): (u64, String)| {
            let (host, port) = address.rsplit_once(':')?;
            let broker = MetadataResponseBroker::default().with_node_id(BrokerId(node.try_into().ok()?));
            Some(
                broker
                    .with_host(host.trim_matches(['[', ']']).to_owned().into())
                    .with_port(port.parse().ok()?),
            )
        };
        addresses.into_iter().filter_map(broker).collect()
    }

    /// Returns the leader, or the first broker if the leader's port is closed. During an election there is none.
    fn coordinator(&self) -> Option<MetadataResponseBroker> {
        let leader = self.replica.host.status().leader?;
        let brokers = self.brokers();
        brokers.iter().find(|broker| broker.node_id.0 as u64 == leader).or(brokers.first()).cloned()
    }

    pub fn is_coordinator(&self) -> bool {
        self.coordinator().is_some_and(|broker| broker.node_id.0 as u64 == self.app.node)
    }

    pub fn find_coordinator(&self, request: &FindCoordinatorRequest) -> FindCoordinatorResponse {
        let response = FindCoordinatorResponse::default().with_error_message(None).with_node_id(BrokerId(-1));
        match self.coordinator() {
            _ if request.key_type != 0 => {
                response.with_error_code(ResponseError::TransactionalIdAuthorizationFailed.code())
            }
            Some(broker) => {
                response.with_node_id(broker.node_id).with_host(broker.host).with_port(broker.port)
            }
            None => response.with_error_code(ResponseError::CoordinatorNotAvailable.code()),
        }
    }

    pub fn metadata(&self, request: MetadataRequest, version: i16) -> Result<MetadataResponse> {
        let Topics(known) = self.topics()?;
        let brokers = self.brokers();
        let mut names: Vec<String> = match request.topics.filter(|asked| version > 0 || !asked.is_empty()) {
            Some(asked) => asked.into_iter().filter_map(|topic| Some(topic.name?.to_string())).collect(),
            None => known.keys().cloned().collect(),
        };
        names.sort_unstable();
        names.dedup();
        let partition = |(index, broker): (u16, &MetadataResponseBroker)| {
            let partition = MetadataResponsePartition::default().with_partition_index(index.into());
            let leader = broker.node_id;
            partition.with_leader_id(leader).with_replica_nodes(vec![leader]).with_isr_nodes(vec![leader])
        };
        let topics = names.into_iter().map(|name| {
            let count = known.get(&name).copied();
            MetadataResponseTopic::default()
                .with_error_code(count.map_or(ResponseError::UnknownTopicOrPartition.code(), |_| 0))
                .with_partitions((0..count.unwrap_or(0)).zip(brokers.iter().cycle()).map(partition).collect())
                .with_name(Some(TopicName(name.into())))
        });
        Ok(MetadataResponse::default()
            .with_cluster_id(Some(self.app.connections.config.cluster.name.clone().into()))
            .with_controller_id(self.coordinator().map_or(BrokerId(-1), |broker| broker.node_id))
            .with_topics(topics.collect())
            .with_brokers(brokers))
    }
}
