use serde::{Deserialize, Serialize};
use storage::{Fault, Read, Span};

use crate::actor::{Actor, Caller};
use crate::calendar::Calendar;
use crate::command::Execute;
use crate::email::{self, Kind};
use crate::ids::{OrderId, WithdrawalId};
use crate::order::record::{Draft, erased};
use crate::order::{Line, Order, by_number};
use crate::private::Private;
use crate::user::{has_email, is_same_email_at, spellings_at};
use crate::version::{TRUSTED_ADDRESSES_SINCE, WITHDRAWAL_REVIEW_SINCE};
use crate::withdrawal::{
    self, Declaration, Event, Proof, Resolution, Withdrawal, Withdrawals, goods, queries, record,
};
use crate::{Code, Ctx, Halt, Outcome, Rejection};

/// Anybody can name any recipient. So these limit the acknowledgements that the shop emails in an hour: to one address,
/// and to strangers. Further declarations are recorded without an email.
const EMAILS_TO_ONE_ADDRESS: usize = 3;
const EMAILS_TO_STRANGERS: usize = 20;
const HOUR_MILLIS: u64 = 3_600_000;
const MAX_COUNTED: usize = 500;

/// Records a declaration of withdrawal, and queues its acknowledgement and the merchant's notice.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeclareWithdrawal {
    pub declaration: Private<Declaration>,
    pub contract: Contract,
}

/// Append-only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Contract {
    /// The number in what was typed, if there is one. Nothing about the order changes the command's outcome.
    Number(Option<u64>),
    /// An order to which the caller has shown a right.
    Order(OrderId, Caller),
}

impl Execute for DeclareWithdrawal {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let id = WithdrawalId::fresh(&mut ctx.ids);
        let mut declared = self.declaration.reveal().clone();
        let found = self.order(ctx)?;
        if let Some((_, order, Proof::Credentials)) = &found {
            declared.contract = order.number.to_string();
        }
        let has_trusted_address = ctx.active_version >= TRUSTED_ADDRESSES_SINCE
            && match ctx.actor {
                Actor::Customer(customer) if has_email(&*ctx.tx, customer, &declared.email)? => true,
                _ => found.as_ref().is_some_and(|(_, order, _)| order.is_paid_by(&declared.email)),
            };
        let mut new = Withdrawal {
            declaration: Some(Private(declared.clone())),
            order: found.as_ref().map(|(order, _, proof)| (*order, *proof)),
            is_accepted: false,
            keeps: Vec::new(),
            returns: Vec::new(),
            is_acknowledged: false,
            resolved: None,
            has_trusted_address,
        };
        let seq = record::emit(ctx, Event::Declared, id, &new);
        let (to_address, to_strangers) = recent_emails(ctx, &declared.email)?;
        let may_email = if is_stranger(ctx, &new) {
            to_strangers < EMAILS_TO_STRANGERS && to_address < EMAILS_TO_ONE_ADDRESS
        } else {
            matches!(self.contract, Contract::Order(..)) || to_address < EMAILS_TO_ONE_ADDRESS
        };
        if may_email {
            record::acknowledge(ctx, seq, id, &mut new)?;
        }
        // A flood must not hide from the merchant that an order is withdrawn.
        if may_email || (ctx.active_version >= TRUSTED_ADDRESSES_SINCE && is_first_of_order(ctx, &new)?) {
            let order = new.matched().unwrap_or(email::NO_ORDER);
            email::queue_for_merchant(ctx, order, |recipient| Kind::NewWithdrawal(id, recipient))?;
        }
        record::store(ctx, id, Some(&new))?;
        if let Some((order_id, order, _)) = found.filter(|_| new.matched().is_some()) {
            // Staff decide on whatever is not plain.
            let has_gift_cards = order.lines.iter().any(Line::is_gift_card);
            let may_be_waived = order.withdrawal_waived_at.is_some()
                && order.lines.iter().any(|line| line.is_download() && line.ships_from.is_some());
            let may_be_excluded = ctx.active_version >= WITHDRAWAL_REVIEW_SINCE
                && (withdrawal::seems_business(&order)
                    || withdrawal::seems_personalized(&order, &declared.lines)
                    || was_declined(ctx, order_id)?);
            let is_plain = declared.items.is_none()
                && !may_be_excluded
                && !has_gift_cards
                && !may_be_waived
                && !goods::period_seems_over(&Calendar::of(ctx)?, &order, ctx.now);
            match goods::choose(&*ctx.tx, order_id, &order, &declared.lines)? {
                Ok(units) if is_plain => goods::take(ctx, id, new, order_id, units)?,
                _ => _ = Draft::load(ctx, order_id)?.save(ctx)?,
            }
        }
        Ok(Outcome::Withdrawal(withdrawal::Outcome::Declared(id)))
    }
}

impl DeclareWithdrawal {
    fn order(&self, ctx: &Ctx<'_, '_>) -> Result<Option<(OrderId, Order, Proof)>, Halt> {
        let declared = self.declaration.reveal();
        let count = |order| queries::of_order(&*ctx.tx, order).map(|all| all.len());
        match self.contract {
            Contract::Number(None) => Ok(None),
            Contract::Number(Some(number)) => {
                let Some((id, order)) = by_number(&*ctx.tx, number)? else { return Ok(None) };
                let is_buyers = (order.personal.as_ref()).is_some_and(|buyer| {
                    spellings_at(&buyer.reveal().email, ctx.active_version)
                        .iter()
                        .any(|email| email.eq_ignore_ascii_case(&declared.email))
                });
                // Weaker proof cannot use up the room for stronger proof.
                let (proof, room) = if is_buyers { (Proof::Email, 20) } else { (Proof::Number, 10) };
                Ok((count(id)? < room).then_some((id, order, proof)))
            }
            Contract::Order(id, caller) => {
                let order = Draft::load_for(ctx, id, caller)?.order;
                if order.personal.is_none() {
                    return Err(erased(&order).into());
                }
                if count(id)? >= 30 {
                    let detail = "the order has too many withdrawals: contact the shop";
                    return Err(Rejection::new(Code::LimitReached, detail).into());
                }
                let ordered = Vec::from_iter(order.lines.iter().map(|line| line.quantity));
                goods::check_lines(&declared.lines, &ordered)?;
                Ok(Some((id, order, Proof::Credentials)))
            }
        }
    }
}

fn is_stranger(ctx: &Ctx<'_, '_>, withdrawal: &Withdrawal) -> bool {
    if ctx.active_version >= TRUSTED_ADDRESSES_SINCE {
        !withdrawal.has_trusted_address
    } else {
        withdrawal.matched().is_none()
    }
}

fn was_declined(ctx: &Ctx<'_, '_>, order: OrderId) -> Result<bool, Fault> {
    let mut ends =
        queries::of_order(&*ctx.tx, order)?.into_iter().filter_map(|(_, earlier)| earlier.resolved);
    Ok(ends.any(|end| end.resolution == Resolution::Declined))
}

fn is_first_of_order(ctx: &Ctx<'_, '_>, new: &Withdrawal) -> Result<bool, Fault> {
    let Some(order) = new.matched() else { return Ok(false) };
    Ok(queries::of_order(&*ctx.tx, order)?.iter().all(|(_, earlier)| !earlier.is_from_buyer()))
}

/// Counts the acknowledgements of the last hour: those to this address, and those to strangers.
fn recent_emails(ctx: &Ctx<'_, '_>, address: &str) -> Result<(usize, usize), Fault> {
    let first = WithdrawalId::least_at(ctx.now.minus_millis(HOUR_MILLIS));
    let mut to_address = 0;
    let mut to_strangers = 0;
    let mut counted = 0;
    for entry in ctx.tx.scan(Span::<Withdrawals>::from(&first)).take(MAX_COUNTED) {
        let (_, earlier) = entry?;
        counted += 1;
        if earlier.is_acknowledged {
            to_strangers += usize::from(is_stranger(ctx, &earlier));
            to_address += usize::from(
                earlier
                    .declaration
                    .is_some_and(|it| is_same_email_at(&it.reveal().email, address, ctx.active_version)),
            );
        }
    }
    // A flood hides the newest emails from the count.
    Ok((to_address, if counted == MAX_COUNTED { counted } else { to_strangers }))
}
