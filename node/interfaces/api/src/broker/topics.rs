//! Routes for topics.

use shop::Code;
use shop::broker::{Outcome, queries};
use shopnode_api_types::Page;
use shopnode_api_types::broker::TopicView;
use shopnode_gateway::{Problem, unexpected};
use shopnode_operations as op;

use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::ListTopics, async |call, ()| {
        let seen = call.read(|view| {
            let topics = queries::topics(view)?;
            let data = topics.iter().map(|(name, topic)| TopicView::of(name, topic)).collect();
            Ok(Page { data, next_cursor: None })
        });
        seen.await?.answer()
    });
    api.add(op::CreateTopic, async |call, body| {
        let done = call.execute(body.value.command()?, body.fingerprint).await?;
        match &done.outcome {
            shop::Outcome::Broker(Outcome::Topic { name, topic }) => {
                done.created(&format!("/admin/v1/topics/{name}/events"), &TopicView::of(name, topic))
            }
            other => Err(unexpected(other)),
        }
    });
}

pub(super) fn missing() -> Problem {
    Problem::new(Code::NotFound, "topic not found")
}
