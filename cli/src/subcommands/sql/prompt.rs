//! The interactive prompt.

use std::fs::DirBuilder;
use std::os::unix::fs::DirBuilderExt;
use std::path::Path;

use rustyline::error::ReadlineError;
use rustyline::{Behavior, Config, DefaultEditor};

use super::execute;
use crate::context::Context;
use crate::failure::Failure;

const HISTORY_ENTRIES: usize = 1_000;

/// Runs statements until the user quits. The history is kept beside `profiles`, the profile file.
pub async fn prompt(context: &Context, profiles: Option<&Path>) -> Result<(), Failure> {
    let failed =
        |error: &dyn std::fmt::Display| Failure::Failed(format!("cannot read from the terminal: {error}"));
    let mut history = profiles.map(|file| file.with_file_name("sql_history"));
    let mut editor = editor().map_err(|error| failed(&error))?;
    if let Some(file) = &history {
        // The first session has none.
        let _ = editor.load_history(file);
    }
    context.output.say("End a statement with `;`. Enter .help for commands, or .quit to exit.");
    loop {
        // Meanwhile the runtime closes the connection of a canceled query, which stops it at the server.
        let reading = tokio::task::spawn_blocking(move || (read_statement(&mut editor), editor));
        let read;
        (read, editor) = reading.await.map_err(|error| failed(&error))?;
        let input = match read {
            Ok(input) => input,
            Err(ReadlineError::Interrupted) => continue,
            Err(ReadlineError::Eof) => return Ok(()),
            Err(error) => return Err(failed(&error)),
        };
        match input.trim().trim_end_matches(';') {
            "" => continue,
            ".quit" | ".exit" => return Ok(()),
            _ => {}
        }
        if let Err(error) = remember(&mut editor, &input, history.as_deref()) {
            context.output.say(&format!("warning: cannot save the history: {error}"));
            history = None;
        }
        let result = tokio::select! {
            result = execute(context, &input, Vec::new()) => result,
            _ = tokio::signal::ctrl_c() => Err(Failure::Failed("interrupted".into())),
        };
        match result {
            Ok(()) => {}
            Err(failure @ Failure::Stdout(_)) => return Err(failure),
            Err(failure) => context.output.say(failure.render(context.output.format).trim_end()),
        }
    }
}

fn editor() -> rustyline::Result<DefaultEditor> {
    let config = Config::builder().max_history_size(HISTORY_ENTRIES)?.history_ignore_space(true);
    // The prompt is no data, so it must not follow a redirected stdout.
    DefaultEditor::with_config(config.behavior(Behavior::PreferTerm).build())
}

fn remember(editor: &mut DefaultEditor, input: &str, file: Option<&Path>) -> rustyline::Result<()> {
    editor.add_history_entry(input)?;
    let Some(file) = file else { return Ok(()) };
    DirBuilder::new().recursive(true).mode(0o700).create(file.parent().unwrap_or(Path::new(".")))?;
    // rustyline gives the file the mode 0600.
    editor.append_history(file)
}

fn read_statement(editor: &mut DefaultEditor) -> rustyline::Result<String> {
    let mut input = editor.readline("sql> ")?;
    while !is_complete(&input) {
        input = format!("{input}\n{}", editor.readline("...> ")?);
    }
    Ok(input)
}

/// Returns whether the input is empty, a command, or ends with a semicolon outside quotes and comments.
fn is_complete(input: &str) -> bool {
    const SPANS: [(&str, &str); 6] =
        [("--", "\n"), ("/*", "*/"), ("'", "'"), ("\"", "\""), ("`", "`"), ("[", "]")];
    let mut rest = input.trim_start();
    let mut has_ended = false;
    if rest.is_empty() || rest.starts_with('.') {
        return true;
    }
    while let Some(first) = rest.chars().next() {
        let (is_comment, after) = match SPANS.iter().find(|(open, _)| rest.starts_with(open)) {
            Some(&(open, close)) => match rest[open.len()..].split_once(close) {
                Some((_, after)) => (matches!(open, "--" | "/*"), after),
                None => return has_ended && open == "--",
            },
            None => (false, &rest[first.len_utf8()..]),
        };
        has_ended = first == ';' || (has_ended && is_comment);
        rest = after.trim_start();
    }
    has_ended
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt;

    use super::{editor, is_complete, remember};

    #[test]
    fn a_statement_ends_with_a_semicolon_outside_quotes_and_comments() {
        for input in
            ["", " .schema orders", "SELECT 1;", "SELECT 'it''s'\n; -- it's done", "SELECT 1; /* a */ "]
        {
            assert!(is_complete(input), "{input}");
        }
        for input in ["SELECT 1", "SELECT 'a;", "SELECT 1 -- a;", "SELECT 1 /* a;", "SELECT \"a;\""] {
            assert!(!is_complete(input), "{input}");
        }
    }

    #[test]
    fn only_the_owner_can_read_the_history() {
        let home = tempfile::tempdir().unwrap();
        let file = home.path().join("shopctl/sql_history");
        let mut editor = editor().unwrap();
        for input in ["SELECT 1;", " SELECT 'private';"] {
            remember(&mut editor, input, Some(&file)).unwrap();
        }
        let saved = std::fs::read_to_string(&file).unwrap();
        assert!(saved.contains("SELECT 1;") && !saved.contains("private"), "{saved}");
        assert_eq!(std::fs::metadata(&file).unwrap().permissions().mode() & 0o777, 0o600);
    }
}
