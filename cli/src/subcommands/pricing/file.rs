//! Reads and writes rules as spreadsheets.

use std::path::PathBuf;

use shop::Timestamp;
use shopnode_files::rule_sheet::{self, DateOrder, Hints, Row};
use shopnode_files::spreadsheet::Encoding;

use super::past::Past;
use crate::context::Context;
use crate::failure::Failure;
use crate::subcommands::input::{self, word};

const MAX_BYTES: u64 = 64 << 20;

const MAX_NAMED: usize = 10;

arguments! {
    pub struct Sheet {
        /// CSV or .xlsx file with some of the columns that `export` writes (`-` for stdin)
        file: PathBuf,
        /// File encoding, e.g. windows-1250 (default: detected)
        --encoding "NAME": Option<Encoding>,
        /// How to read dates such as 01/02/2027 if the file is ambiguous: day-first or month-first
        --date_order "ORDER": Option<DateOrder> = word,
        /// Import the file even if that removes rules that it lacks, or undoes later changes in the shop
        --overwrite: bool,
    }
}

impl Sheet {
    /// Returns the file's records, to try them out. What it has no column for comes from `stored`.
    pub fn rows<T: Row>(&self, context: &Context, stored: &[T]) -> Result<Vec<T>, Failure> {
        Ok(self.read(context, stored)?.rows.into_iter().map(|(_, row)| row).collect())
    }

    /// Returns the records to import, with the number of each row.
    pub async fn numbered<T: Past>(&self, context: &Context, stored: &[T]) -> Result<Vec<(u32, T)>, Failure> {
        let sheet = self.current(context, stored)?;
        self.check_removal(context, &sheet.shortened, sheet.is_current_export)?;
        self.check_age(context, &sheet, stored).await?;
        Ok(sheet.rows)
    }

    /// Like [`Sheet::numbered`], for a file that replaces all of `stored`.
    pub async fn replacing<T: Past>(
        &self,
        context: &Context,
        stored: &[T],
    ) -> Result<Vec<(u32, T)>, Failure> {
        let sheet = self.current(context, stored)?;
        let removed = [sheet.unlisted.as_slice(), sheet.shortened.as_slice()].concat();
        self.check_removal(context, &removed, sheet.is_current_export)?;
        self.check_age(context, &sheet, stored).await?;
        Ok(sheet.rows)
    }

    /// Refuses a file without a stamp that would undo what has changed since it was saved.
    async fn check_age<T: Past>(
        &self,
        context: &Context,
        sheet: &rule_sheet::Sheet<T>,
        stored: &[T],
    ) -> Result<(), Failure> {
        if sheet.is_export || self.overwrite {
            return Ok(());
        }
        let Some(saved_at) = input::saved_at(&self.file) else { return Ok(()) };
        let rows = Vec::from_iter(sheet.rows.iter().map(|(_, row)| row));
        let changed = rule_sheet::differing(rows.iter().copied(), stored);
        if changed.is_empty() {
            return Ok(());
        }
        let history = match T::at(context, saved_at, stored, &changed).await {
            Err(Failure::Refused(refusal)) if refusal.status == 403 => {
                return self.check_last_change(context, saved_at, T::SCOPE);
            }
            history => history?,
        };
        let keys = rule_sheet::overwritten(&rows, stored, &history);
        if keys.is_empty() {
            return Ok(());
        }
        Err(Failure::Failed(format!(
            "nothing was changed, because the rules for {} may have changed in the shop since {} was saved at {}: \
             edit a new export instead, or pass --overwrite",
            some(&keys),
            self.file.display(),
            context.client.zone().show(saved_at)
        )))
    }

    /// Without the rules' past, any later change of their kind counts.
    fn check_last_change(&self, context: &Context, saved_at: Timestamp, scope: &str) -> Result<(), Failure> {
        match context.client.rules_changed_at() {
            Some(changed_at) if changed_at > saved_at => Err(Failure::Failed(format!(
                "nothing was changed, because the shop's rules have changed since {} was saved at {}: \
                 edit a new export instead, or pass --overwrite",
                self.file.display(),
                context.client.zone().show(saved_at)
            ))),
            Some(_) => Ok(()),
            None => {
                context.output.say(&format!(
                    "warning: the file was not checked against later changes in the shop: that requires the scope {scope}"
                ));
                Ok(())
            }
        }
    }

    /// A row that was deleted from a current export is meant to go. The author of another file may not know of it.
    fn check_removal(
        &self,
        context: &Context,
        keys: &[String],
        is_current_export: bool,
    ) -> Result<(), Failure> {
        if keys.is_empty() {
            return Ok(());
        }
        if !is_current_export && !self.overwrite {
            return Err(Failure::Failed(format!(
                "nothing was changed, because {} would remove rules for {}: edit a new export instead, or pass --overwrite",
                self.file.display(),
                some(keys)
            )));
        }
        context.output.say(&format!("warning: the file removes rules for {}", some(keys)));
        Ok(())
    }

    /// Reads the file, unless it would undo later changes.
    fn current<T: Row>(&self, context: &Context, stored: &[T]) -> Result<rule_sheet::Sheet<T>, Failure> {
        let sheet = self.read(context, stored)?;
        if sheet.is_outdated && !self.overwrite {
            return Err(Failure::Failed(format!(
                "nothing was changed, because the shop's rules are no longer those that {} was exported from: \
                 export them again, or pass --overwrite",
                self.file.display()
            )));
        }
        Ok(sheet)
    }

    fn read<T: Row>(&self, context: &Context, stored: &[T]) -> Result<rule_sheet::Sheet<T>, Failure> {
        let refuse = |reason: &str| Failure::Usage(format!("{}: {reason}", self.file.display()));
        let bytes = input::start(&self.file, MAX_BYTES).map_err(|error| refuse(&error.to_string()))?;
        if bytes.len() as u64 > MAX_BYTES {
            return Err(refuse("the file is larger than 64 MiB: split it"));
        }
        if bytes.starts_with(b"{") {
            return Err(refuse("expected CSV or .xlsx, but this is JSON: export it without `-o json`"));
        }
        let hints =
            Hints { encoding: self.encoding, date_order: self.date_order, zone: context.client.zone() };
        let sheet = rule_sheet::read(&bytes, hints, stored)
            .map_err(|errors| refuse(&format!("nothing was changed\n{}", errors.join("\n"))))?;
        sheet.notes.iter().for_each(|note| context.output.say(note));
        Ok(sheet)
    }
}

/// Lists the first names.
pub fn some(names: &[String]) -> String {
    match names.split_at_checked(MAX_NAMED) {
        Some((first, rest @ [_, ..])) => format!("{} and {} more", first.join(", "), rest.len()),
        _ => names.join(", "),
    }
}

pub fn export<T: Row>(context: &Context, rows: &[T]) -> Result<(), Failure> {
    let text = rule_sheet::write(rows, &context.client.zone())
        .map_err(|error| Failure::Failed(error.to_string()))?;
    context.output.line(text.trim_end_matches('\n'))
}
