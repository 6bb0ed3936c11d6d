//! Finds out whether a restore cannot see what happened after its point, and so could keep nothing of it.

use anyhow::Result;
use shopnode_backup::Passphrase;
use shopnode_backup::archive::Plan;

use super::with_code;

pub const REVIVED: &str = "keys, sessions and passwords that were revoked later work again, erased data is back, and \
                           spent gift cards and canceled orders count again";

/// Why later changes are unknown, and how a restore could know them.
pub struct Unknown {
    pub cause: String,
    pub remedy: &'static str,
}

impl Unknown {
    pub fn alone() -> Unknown {
        Unknown {
            cause: "the shop's archive does not lie beside this backup".to_owned(),
            remedy: "restore from the directory or prefix that contains `archive`, or put the file there",
        }
    }

    pub fn of(plan: &Plan, passphrase: &Passphrase) -> Result<Option<Unknown>> {
        if let Some(source) = plan.locked_backup(passphrase) {
            return Ok(Some(Unknown {
                cause: format!("the passphrase does not open the later backup {source}"),
                remedy: "add the newest passphrase with a further --passphrase-file",
            }));
        }
        if plan.has_archive().map_err(with_code)? {
            return Ok(None);
        }
        if plan.has_later_archive().map_err(with_code)? {
            return Ok(Some(Unknown {
                cause: "the archive no longer has this backup's timeline, and the later ones do not show what was deleted before they began".to_owned(),
                remedy: "restore from the archive instead",
            }));
        }
        if !plan.is_beside_archive().map_err(with_code)? {
            return Ok(Some(Unknown::alone()));
        }
        Ok(Some(Unknown {
            cause: "the archive beside this backup has neither its timeline nor a later one of the same shop"
                .to_owned(),
            remedy: "put the file into the destination to which this shop wrote last",
        }))
    }
}
