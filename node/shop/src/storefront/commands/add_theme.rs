use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use storage::{Fault, Read, Span};

use crate::command::Execute;
use crate::storefront::{self, FileHash, Theme, ThemeFiles, Themes, live_theme, themes};
use crate::{Code, Ctx, Halt, Outcome, Rejection};

/// The number of newest themes that are kept although they were never live.
const KEPT_DRAFTS: usize = 10;
/// How long a file is kept that no theme has. Another push may be about to use it.
const UNUSED_FILE_MILLIS: u64 = 10 * 60 * 1_000;
const MAX_DELETED_FILES: usize = 500;

/// Adds a theme without publishing it, and deletes old drafts and their files. The new theme has the highest number.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AddTheme {
    pub files: BTreeMap<String, FileHash>,
}

impl Execute for AddTheme {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        for (path, hash) in &self.files {
            if !ctx.tx.contains::<ThemeFiles>(hash)? {
                let detail = format!("the file {path} is missing: push the theme again");
                return Err(Rejection::new(Code::Conflict, detail).into());
            }
        }
        let mut all = themes(&*ctx.tx)?;
        let number = all.last().map_or(1, |(last, _)| last + 1);
        let theme = Theme { files: self.files.clone(), created_at: ctx.now };
        ctx.tx.put::<Themes>(&number, &theme)?;
        all.push((number, theme));
        trim(ctx, &all)?;
        Ok(Outcome::Storefront(storefront::Outcome::Theme { number }))
    }
}

fn trim(ctx: &mut Ctx<'_, '_>, all: &[(u32, Theme)]) -> Result<(), Fault> {
    let live = live_theme(&*ctx.tx)?;
    let mut used = BTreeSet::new();
    for (age, (number, theme)) in all.iter().rev().enumerate() {
        if age < KEPT_DRAFTS || live.number == Some(*number) || live.earlier.contains(&Some(*number)) {
            used.extend(theme.files.values().copied());
        } else {
            ctx.tx.delete::<Themes>(number)?;
        }
    }
    let mut unused = Vec::new();
    for file in ctx.tx.scan::<ThemeFiles>(Span::all()) {
        let (hash, file) = file?;
        if !used.contains(&hash) && ctx.now.since(file.added_at) >= UNUSED_FILE_MILLIS {
            unused.push(hash);
        }
    }
    unused.iter().take(MAX_DELETED_FILES).try_for_each(|hash| ctx.tx.delete::<ThemeFiles>(hash).map(drop))
}
