//! Accounts at the company's OpenID provider, with which members sign in.
//!
//! As for customers, the state keeps issuer and subject as one SHA-256 (OpenID Connect Core 1.0, section
//! 5.7). A member gets an account by accepting an invitation with it, or by adding it while signed in. An
//! email address never connects the two.

use storage::{Fault, Read, ReadBytes, Span, Txn};

use crate::codes::Code;
use crate::ctx::Ctx;
use crate::ids::StaffId;
use crate::rejection::{Halt, Rejection};
use crate::table;
use crate::user::{MAX_OUTSIDE_ACCOUNTS, OutsideAccount};

table!(
    /// Members by the account's hash.
    StaffAccounts: [u8; 32] => StaffId,
    audit: None, secrets: Delete, files: None, personal: Index;

    /// The accounts of each member.
    StaffAccountsByMember: (StaffId, [u8; 32]) => OutsideAccount,
    audit: None, secrets: Delete, files: None, personal: Exempt("removed with the staff member");
);

/// Returns the accounts of a member: at most [`MAX_OUTSIDE_ACCOUNTS`].
pub fn accounts_of(read: &dyn ReadBytes, member: StaffId) -> Result<Vec<([u8; 32], OutsideAccount)>, Fault> {
    let found = read.scan(Span::<StaffAccountsByMember>::prefix(&member)).take(MAX_OUTSIDE_ACCOUNTS);
    found.map(|record| record.map(|((_, hash), account)| (hash, account))).collect()
}

/// Gives an account to a member. An account is never taken from another member: it may be their last way to sign in.
pub(super) fn link(
    ctx: &mut Ctx<'_, '_>,
    member: StaffId,
    account: [u8; 32],
    issuer: &str,
) -> Result<(), Halt> {
    match ctx.tx.get::<StaffAccounts>(&account)? {
        Some(owner) if owner == member => return Ok(()),
        Some(_) => {
            let detail = "this account is already linked to another staff member";
            return Err(Rejection::new(Code::AlreadyExists, detail).into());
        }
        None => {}
    }
    if accounts_of(&*ctx.tx, member)?.len() >= MAX_OUTSIDE_ACCOUNTS {
        let detail = format!("a staff member can have at most {MAX_OUTSIDE_ACCOUNTS} linked accounts");
        return Err(Rejection::new(Code::LimitReached, detail).into());
    }
    let record = OutsideAccount { issuer: issuer.to_owned(), linked_at: ctx.now };
    ctx.tx.insert::<StaffAccountsByMember>(&(member, account), &record)?;
    ctx.tx.insert::<StaffAccounts>(&account, &member)?;
    Ok(())
}

pub(super) fn unlink(tx: &mut Txn<'_>, member: StaffId, account: [u8; 32]) -> Result<(), Fault> {
    if tx.delete::<StaffAccountsByMember>(&(member, account))? {
        tx.delete::<StaffAccounts>(&account)?;
    }
    Ok(())
}

/// Removes all accounts of a member.
pub(super) fn unlink_all(tx: &mut Txn<'_>, member: StaffId) -> Result<(), Fault> {
    for (account, _) in accounts_of(tx, member)? {
        unlink(tx, member, account)?;
    }
    Ok(())
}
