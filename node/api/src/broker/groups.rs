//! Routes for consumer groups: which member reads which partitions, and the committed position of each partition.
//! Members read the events themselves through the topic's routes.

use axum::response::Response;
use http::StatusCode;
use shop::broker::{LeaveGroup, Outcome, queries};
use shop::user::Scope;
use shop::{Code, Rejection};
use shopnode_api_types::Page;
use shopnode_api_types::broker::{
    AssignmentView, CommitInput, EpochView, GroupView, GroupsQuery, HeartbeatInput, JoinInput,
    MembershipView, PositionInput, SESSION_SECONDS,
};
use shopnode_base::terms::READ_TIMEOUT;
use shopnode_gateway::{
    Call, CommandResult, Json, PathId, PathIds, Policy, Problem, Query, Routes, routes, unexpected,
};
use storage::View;

/// Members need only the scope to read events. Resetting a position needs the scope to write them.
pub fn routes(routes: Routes) -> Routes {
    routes
        .add(routes!(list), Policy::only(Scope::EventsRead))
        .add(routes!(get), Policy::only(Scope::EventsRead))
        .add(routes!(join), Policy::only(Scope::EventsRead))
        .add(routes!(heartbeat), Policy::only(Scope::EventsRead))
        .add(routes!(leave), Policy::only(Scope::EventsRead))
        .add(routes!(commit), Policy::only(Scope::EventsRead))
        .add(routes!(reset), Policy::only(Scope::EventsWrite))
}

fn missing() -> Problem {
    Problem::new(Code::NotFound, "consumer group not found")
}

/// Lists the consumer groups with their positions and lag.
#[utoipa::path(
    get, path = "/admin/v1/groups", tag = "events", operation_id = "list_groups",
    params(GroupsQuery),
    responses((status = 200, description = "Groups", body = Page<GroupView>))
)]
async fn list(call: Call, Query(query): Query<GroupsQuery>) -> Result<Response, Problem> {
    let (after, limit) = query.read()?;
    let seen = call.read(move |view| {
        let last = queries::last_seq(view)?;
        let found = queries::groups(view, after, limit)?.try_map(|(name, group)| {
            let offsets = queries::offsets(view, &name)?;
            Ok(GroupView::of(name, group, offsets, last))
        })?;
        Ok(Page::of(found, |view| view))
    });
    seen.await?.answer()
}

/// Returns a consumer group: its members, and for each committed partition its owner, position and lag.
#[utoipa::path(
    get, path = "/admin/v1/groups/{group}", tag = "events", operation_id = "get_group",
    params(("group" = String, Path)),
    responses((status = 200, description = "The group", body = GroupView))
)]
async fn get(call: Call, PathId(name): PathId<String>) -> Result<Response, Problem> {
    let seen = call.read(move |view| {
        let group = queries::group(view, &name)?.ok_or_else(missing)?;
        let offsets = queries::offsets(view, &name)?;
        Ok(GroupView::of(name, group, offsets, queries::last_seq(view)?))
    });
    seen.await?.answer()
}

/// Adds a consumer to a group, and creates the group if it does not exist.
///
/// Starts a new epoch. Each member receives its new partitions with its next heartbeat.
#[utoipa::path(
    post, path = "/admin/v1/groups/{group}/members", tag = "events", operation_id = "join_group",
    params(("group" = String, Path)),
    request_body = JoinInput,
    responses((status = 201, description = "The membership", body = MembershipView))
)]
async fn join(call: Call, PathId(group): PathId<String>, body: Json<JoinInput>) -> Result<Response, Problem> {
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

/// Keeps a member's session alive and returns its assigned partitions.
///
/// A 404 response means that the consumer is no longer a member and must rejoin the group.
#[utoipa::path(
    post, path = "/admin/v1/groups/{group}/members/{member}/heartbeat", tag = "events", operation_id = "send_heartbeat",
    params(("group" = String, Path), ("member" = String, Path)),
    request_body = HeartbeatInput,
    responses((status = 200, description = "The partitions assigned to the member", body = AssignmentView))
)]
async fn heartbeat(
    call: Call,
    PathIds(group, member): PathIds<String, String>,
    body: Json<HeartbeatInput>,
) -> Result<Response, Problem> {
    let topics = body.value.topics()?;
    let (of, by) = (group.clone(), member.clone());
    let seen = call.read(move |view| assignment(view, &of, &by, &topics)).await?;
    alive(&call, &group, &member).await?;
    seen.answer()
}

/// Removes a member from a group.
///
/// Its partitions are reassigned to the other members with their next heartbeat.
#[utoipa::path(
    delete, path = "/admin/v1/groups/{group}/members/{member}", tag = "events", operation_id = "leave_group",
    params(("group" = String, Path), ("member" = String, Path)),
    responses((status = 204, description = "The member was removed"))
)]
async fn leave(call: Call, PathIds(group, member): PathIds<String, String>) -> Result<Response, Problem> {
    Ok(call.execute(LeaveGroup { group, member }, call.no_body()).await?.no_content())
}

/// Commits the positions up to which partitions have been processed.
///
/// A 409 `stale_epoch` response means that the membership has changed since the last heartbeat. In that case no
/// position is committed.
#[utoipa::path(
    post, path = "/admin/v1/groups/{group}/offsets", tag = "events", operation_id = "commit_offsets",
    params(("group" = String, Path)),
    request_body = CommitInput,
    responses((status = 204, description = "The positions were committed"))
)]
async fn commit(
    call: Call,
    PathId(group): PathId<String>,
    body: Json<CommitInput>,
) -> Result<Response, Problem> {
    Ok(call.execute(body.value.command(group)?, body.fingerprint).await?.no_content())
}

/// Resets a partition's position and starts a new epoch.
///
/// The position can move backwards, to replay events.
#[utoipa::path(
    post, path = "/admin/v1/groups/{group}/offsets/reset", tag = "events", operation_id = "reset_offset",
    params(("group" = String, Path)),
    request_body = PositionInput,
    responses((status = 200, description = "The new epoch", body = EpochView))
)]
async fn reset(
    call: Call,
    PathId(group): PathId<String>,
    body: Json<PositionInput>,
) -> Result<Response, Problem> {
    let done = call.execute(body.value.reset(group), body.fingerprint).await?;
    done.answer(StatusCode::OK, &EpochView { epoch: epoch(&done)? })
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
