//! Routes for consumer groups: which member reads which partitions, and the committed position of each partition.
//! Members read the events themselves through the topic's routes.

use axum::response::Response;
use http::StatusCode;
use shop::broker::{LeaveGroup, Outcome, queries};
use shop::{Code, Rejection};
use shopnode_api_types::Page;
use shopnode_api_types::broker::{
    AssignmentView, EpochView, GroupView, GroupsQuery, JoinInput, KafkaGroupView, MembershipView,
    SESSION_SECONDS,
};
use shopnode_base::terms::READ_TIMEOUT;
use shopnode_gateway::{Call, CommandResult, Json, Problem, unexpected};
use shopnode_operations as op;
use storage::View;

use crate::adapter::Api;

pub fn routes(api: &mut Api) {
    api.add(op::ListGroups, list);
    api.add(op::ListKafkaGroups, list_kafka);
    api.add(op::GetGroup, async |call, name| {
        let seen = call.read(move |view| {
            let group = queries::group(view, &name)?.ok_or_else(missing)?;
            Ok(GroupView::of(view, name, group)?)
        });
        seen.await?.answer()
    });
    api.add(op::JoinGroup, |call, (group, body)| join(call, group, body));
    api.add(op::SendHeartbeat, async |call, (group, member, body)| {
        let topics = body.value.topics()?;
        let of = group.clone();
        let by = member.clone();
        let seen = call.read(move |view| assignment(view, &of, &by, &topics)).await?;
        alive(&call, &group, &member).await?;
        seen.answer()
    });
    api.add(op::LeaveGroup, async |call, (group, member)| {
        Ok(call.execute(LeaveGroup { group, member }, call.no_body()).await?.no_content())
    });
    api.add(op::CommitOffsets, async |call, (group, body)| {
        Ok(call.execute(body.value.command(group)?, body.fingerprint).await?.no_content())
    });
    api.add(op::ResetOffset, async |call, (group, body)| {
        let done = call.execute(body.value.reset(group), body.fingerprint).await?;
        done.answer(StatusCode::OK, &EpochView { epoch: epoch(&done)? })
    });
}

fn missing() -> Problem {
    Problem::new(Code::NotFound, "consumer group not found")
}

async fn list(call: Call, query: GroupsQuery) -> Result<Response, Problem> {
    let (after, limit) = query.read()?;
    let seen = call.read(move |view| {
        let found =
            queries::groups(view, after, limit)?.try_map(|(name, group)| GroupView::of(view, name, group))?;
        Ok(Page::of(found, |view| view))
    });
    seen.await?.answer()
}

async fn list_kafka(call: Call, query: GroupsQuery) -> Result<Response, Problem> {
    let (after, limit) = query.read()?;
    let seen = call.read(move |view| {
        let found = queries::kafka_groups(view, after, limit)?;
        Ok(Page::of(found.try_map(|(name, group)| KafkaGroupView::of(view, name, group))?, |view| view))
    });
    seen.await?.answer()
}

async fn join(call: Call, group: String, body: Json<JoinInput>) -> Result<Response, Problem> {
    let member = body.value.member.clone();
    let done = call.execute(body.value.command(group.clone())?, body.fingerprint).await?;
    let epoch = epoch(&done)?;
    // A consumer that was a member before may have a session that is about to end. The membership holds without this
    // heartbeat: the consumer sends its own before the session ends.
    if let Err(unheard) = alive(&call, &group, &member).await {
        tracing::debug!(problem = ?unheard, "the leader did not receive a consumer's heartbeat");
    }
    let place = format!("/admin/v1/groups/{group}");
    done.created(&place, &MembershipView { group, member, epoch, session_seconds: SESSION_SECONDS })
}

fn epoch(done: &CommandResult) -> Result<u64, Problem> {
    match &done.outcome {
        shop::Outcome::Broker(Outcome::Membership { epoch }) => Ok(*epoch),
        other => Err(unexpected(other)),
    }
}

async fn alive(call: &Call, group: &str, member: &str) -> Result<(), Problem> {
    let deadline = call.deadline.min(std::time::Instant::now() + READ_TIMEOUT);
    Ok(call.app.cluster.heartbeat(group, member, deadline).await?)
}

fn assignment(
    view: &View<'_>,
    name: &str,
    member: &str,
    topics: &[String],
) -> Result<AssignmentView, Problem> {
    let group = queries::group(view, name)?.ok_or_else(missing)?;
    if !group.has(member) {
        return Err(Problem::new(Code::NotFound, "group member not found: rejoin the group"));
    }
    let mut positions = Vec::new();
    for topic in topics {
        let found = queries::topic(view, topic)?;
        let partitions = found.map(|topic| topic.partitions).ok_or_else(|| {
            // Not `not_found`, which means that the membership has ended: joining again would not help here.
            Rejection::at(Code::InvalidValue, "/topics", format!("topic {topic} does not exist"))
        })?;
        positions.extend(queries::assignment(view, (name, &group), member, (topic, partitions))?);
    }
    Ok(AssignmentView::of(group.epoch, positions))
}
