//! Lists, saves and deletes promotions, and manages their single-use codes.

use shop::Code;
use shop::catalog::Slug;
use shop::pricing::promotion::codes::{self, MAX_CODES_PER_COMMAND, MAX_PER_PROMOTION};
use shop::pricing::promotion::uses::{self, Uses};
use shop::pricing::promotion::{Promotion, Promotions, by_code};
use shop::pricing::{DeleteCodes, DeletePromotion, PutPromotionIf};
use shopnode_api_types::pricing::{
    CodesInput, GeneratedCodes, PromotionView, PromotionsQuery, promotion_text, put_promotion,
};
use shopnode_api_types::{IfMatch, Page};
use shopnode_gateway::{Call, CommandResult, Problem, ReadResult};
use shopnode_sql::lists::Criteria;
use storage::{Direction, Read};

use crate::filtered_list::{Paging, filtered_page};
use crate::request::derived_secret;

/// Lists promotions by name.
///
/// # Errors
/// `invalid_parameter`, and as [`Call::read`].
pub async fn list_promotions(
    call: &Call,
    query: PromotionsQuery,
) -> Result<ReadResult<Page<PromotionView>>, Problem> {
    let paging = Paging::new(query.cursor.as_ref(), query.limit, Direction::Forward)?;
    let now = call.app.health.shop_time();
    let part = query.part();
    let state = query.state;
    let mut owner = None;
    if !part.is_empty() {
        owner = call.read_records(|view| Ok(by_code(view, &part)?)).await?.value.map(|found| found.name);
    }
    let is_filtered = !part.is_empty() || state.is_some();
    let criteria =
        is_filtered.then(|| Criteria::Promotions { part: part.clone(), owner: owner.clone(), state, now });
    filtered_page::<Promotions, _>(call, paging, criteria, move |view, name, promotion| {
        if owner.as_ref() != Some(name) && !promotion_text(&promotion).contains(&part) {
            return Ok(None);
        }
        let found = PromotionView::of(view, promotion, now)?;
        Ok(state.is_none_or(|state| state == found.state).then_some(found))
    })
    .await
}

/// # Errors
/// `not_found`, and as [`Call::read`].
pub async fn find_promotion(call: &Call, name: &Slug) -> Result<ReadResult<PromotionView>, Problem> {
    let seen = call.read_records(|view| {
        let missing = || Problem::new(Code::NotFound, format!("promotion {name} not found"));
        let promotion = view.get::<Promotions>(name)?.ok_or_else(missing)?;
        Ok(PromotionView::of(view, promotion, call.app.health.shop_time())?)
    });
    seen.await
}

/// Creates or replaces a promotion. One that does not exist has revision 0.
///
/// # Errors
/// `invalid_value`, `already_exists`, `precondition_failed`, and as [`Call::execute`].
pub async fn save_promotion(
    call: &Call,
    promotion: Promotion,
    expected: IfMatch,
    fingerprint: [u8; 32],
) -> Result<CommandResult, Problem> {
    let name = promotion.name.clone();
    let put = put_promotion(promotion)?;
    check_name_is_unused(call, &name).await?;
    if matches!(expected, IfMatch::Any) {
        return call.execute(put, fingerprint).await;
    }
    let with = |command: &mut PutPromotionIf, revision: Option<u64>| command.revision = revision.unwrap_or(0);
    call.execute_if_match(expected, PutPromotionIf { revision: 0, put }, fingerprint, with).await
}

/// Orders count their uses under the promotion's name, so a new one would inherit those of its deleted namesake.
async fn check_name_is_unused(call: &Call, name: &Slug) -> Result<(), Problem> {
    let is_used = call.read_records(|view| {
        Ok(!view.contains::<Promotions>(name)? && uses::of(view, name)? != Uses::default())
    });
    if !is_used.await?.value {
        return Ok(());
    }
    let detail = format!("orders have used a deleted promotion named {name}: choose another name");
    Err(Problem::at(Code::AlreadyExists, "/name", detail))
}

/// Deletes a promotion with its single-use codes.
///
/// # Errors
/// `not_found`, and as [`Call::execute`].
pub async fn delete_promotion(call: &Call, name: Slug) -> Result<CommandResult, Problem> {
    for _ in 0..commands_to_delete(call, &name).await? {
        call.execute_before(DeleteCodes { name: name.clone() }).await?;
    }
    call.execute(DeletePromotion { name }, call.no_body()).await
}

/// Deletes all single-use codes of a promotion.
///
/// # Errors
/// `not_found`, and as [`Call::execute`].
pub async fn delete_codes(call: &Call, name: Slug) -> Result<CommandResult, Problem> {
    find_promotion(call, &name).await?;
    for _ in 1..commands_to_delete(call, &name).await? {
        call.execute_before(DeleteCodes { name: name.clone() }).await?;
    }
    call.execute(DeleteCodes { name }, call.no_body()).await
}

async fn commands_to_delete(call: &Call, name: &Slug) -> Result<u64, Problem> {
    Ok(call
        .read_records(|view| Ok(codes::count(view, name)?))
        .await?
        .value
        .div_ceil(MAX_CODES_PER_COMMAND as u64))
}

/// Generates single-use codes. A repeated request gets the same ones.
///
/// # Errors
/// `invalid_value`, `not_found`, `conflict`, `limit_reached`, and as [`Call::execute`].
pub async fn generate_codes(
    call: &Call,
    name: Slug,
    input: &CodesInput,
    fingerprint: [u8; 32],
) -> Result<(CommandResult, GeneratedCodes), Problem> {
    let command = input.command(name, &derived_secret(call, fingerprint)?)?;
    let codes = command.codes.clone();
    Ok((call.execute(command, fingerprint).await?, GeneratedCodes { codes }))
}

/// Returns all single-use codes of a promotion as CSV. A code has no character that needs quotes.
///
/// # Errors
/// `not_found`, and as [`Call::read`].
pub async fn codes_csv(call: &Call, name: &Slug) -> Result<ReadResult<String>, Problem> {
    find_promotion(call, name).await?;
    let name = name.clone();
    let read = call.app.read_local(move |view| {
        let mut csv = String::from("code,status\r\n");
        for code in &codes::list(view, &name, None, MAX_PER_PROMOTION as usize)? {
            let status = match uses::of_code(view, &name, code)? {
                Uses { used: 1.., .. } => "used",
                Uses { held: 1.., .. } => "held",
                Uses { .. } => "unused",
            };
            csv.extend([code.as_str(), ",", status, "\r\n"]);
        }
        Ok(csv)
    });
    read.await
}
