//! Routes for the event feed: all events without gaps, in commit order.

use shop::broker::{Outcome, queries};
use shopnode_api_types::broker::{FeedView, Published};
use shopnode_base::terms::STORE;
use shopnode_gateway::unexpected;
use shopnode_operations as op;

use super::topics::missing;
use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::ListEvents, async |call, query| {
        let (filter, after, limit) = query.read(None)?;
        let seen =
            call.read(move |view| Ok(FeedView::of(STORE.0, &queries::feed(view, &filter, after, limit)?)));
        seen.await?.answer()
    });
    api.add(op::ListTopicEvents, async |call, (name, query)| {
        let seen = call.read(move |view| {
            let topic = queries::topic(view, &name)?.ok_or_else(missing)?;
            let (filter, after, limit) = query.read(Some((&name, topic.partitions)))?;
            Ok(FeedView::of(STORE.0, &queries::feed(view, &filter, after, limit)?))
        });
        seen.await?.answer()
    });
    api.add(op::PublishEvent, async |call, (name, body)| {
        let done = call.execute(body.value.command(name.clone())?, body.fingerprint).await?;
        match &done.outcome {
            shop::Outcome::Broker(Outcome::Published { seq }) => {
                let place = format!("/admin/v1/topics/{name}/events?after={}", seq.saturating_sub(1));
                done.created(&place, &Published { seq: *seq })
            }
            other => Err(unexpected(other)),
        }
    });
}
