//! `shopctl theme`: pulls, previews, pushes and publishes the storefront's theme.

mod directory;

use std::path::PathBuf;
use std::time::Duration;

use shopnode_api_types::Page;
use shopnode_api_types::theme::{ThemeFilesView, ThemeInput, ThemePreview, ThemeView};
use shopnode_operations::{self as op, Operation, Target};

use self::directory::{Directory, Files};
use crate::client::{Answer, Payload};
use crate::context::Context;
use crate::failure::Failure;
use crate::interrupt::Meaning;
use crate::output::{clean, read};
use crate::subcommands::lookup::Lookup;
use crate::table::{Cell, Table};

const BUILT_IN: &str = "built-in";
const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// Change the templates, texts and styles of the storefront and its emails
#[derive(Debug, clap::Subcommand)]
pub enum Theme {
    /// List the themes, newest first
    List,
    Get(Lookup),
    /// Copy the live theme into a directory, with all built-in files and examples
    Pull {
        #[arg(value_name = "DIR", default_value = "theme")]
        directory: PathBuf,
        /// Pull this theme instead of the live one: a number, or built-in
        #[arg(long, value_name = "NUMBER", value_parser = number)]
        theme: Option<u32>,
        /// Overwrite files that you have changed
        #[arg(long)]
        force: bool,
    },
    /// Push a draft whenever a file changes, and print one link that always shows the newest
    Dev {
        #[arg(value_name = "DIR", default_value = "theme")]
        directory: PathBuf,
    },
    /// Check a directory, store it as a new theme, and print a preview link
    Push {
        #[arg(value_name = "DIR", default_value = "theme")]
        directory: PathBuf,
        /// Publish the theme instead of printing a link
        #[arg(long)]
        publish: bool,
    },
    /// Make a theme the one that shoppers see
    Publish {
        /// The theme's number, or built-in
        #[arg(value_parser = number)]
        number: u32,
    },
    /// Go back to the theme that was live before
    Rollback,
}

impl Theme {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        match self {
            Self::Get(lookup) => lookup.run(context, &op::ListThemes.at([])).await,
            Self::List => {
                context.output.answer(&context.client.get(&op::ListThemes.at([]), &()).await?.body, table)
            }
            Self::Pull { directory, theme, force } => {
                pull(context, &Directory(directory), theme, force).await
            }
            Self::Dev { directory } => develop(context, &Directory(directory)).await,
            Self::Push { directory, publish } => {
                let (answer, number) = push(context, Directory(directory).read()?).await?;
                if publish {
                    return change_live(context, &op::PublishTheme.at([&number])).await;
                }
                context.output.say(&format!("to publish it, run `shopctl theme publish {number}`"));
                print_preview(context, &number.to_string(), &answer).await
            }
            Self::Publish { number } => change_live(context, &op::PublishTheme.at([&number])).await,
            Self::Rollback => {
                let number = live(context).await?;
                change_live(context, &op::RollBackTheme.at([&number])).await
            }
        }
    }
}

async fn pull(
    context: &Context,
    directory: &Directory,
    theme: Option<u32>,
    force: bool,
) -> Result<(), Failure> {
    let number = match theme {
        Some(number) => number,
        None => live(context).await?,
    };
    let built_in = files(context, 0).await?;
    let own = if number == 0 { Files::new() } else { files(context, number).await?.files };
    for path in directory.write(built_in, own, force)? {
        context.output.say(&format!("warning: kept your version of {path}; --force overwrites it"));
    }
    context.output.say(&format!("pulled {} into {}", name(number), directory.0.display()));
    Ok(())
}

/// Runs until Ctrl-C. Only the developer can mend a file, so its error is printed once, and the next change is awaited.
async fn develop(context: &Context, directory: &Directory) -> Result<(), Failure> {
    let mut seen = None;
    let mut has_link = false;
    directory.read()?;
    loop {
        let found = directory.read().map_err(|failure| failure.to_string());
        if seen.as_ref() != Some(&found) {
            seen = Some(found.clone());
            let pushed = match found {
                Ok(files) => push(context, files).await,
                Err(detail) => Err(Failure::Failed(detail)),
            };
            match pushed {
                Ok((answer, _)) if !has_link => {
                    print_preview(context, "newest", &answer).await?;
                    has_link = true;
                }
                Ok(_) => {}
                Err(Failure::Failed(detail)) => context.output.say(&detail),
                Err(Failure::Refused(refusal))
                    if matches!(refusal.status, 413 | 422) || refusal.status == 403 && has_link =>
                {
                    context.output.say(&refusal.problem.map_or(refusal.body, |problem| problem.detail));
                }
                Err(failure)
                    if has_link && (failure.may_pass() || matches!(failure, Failure::Unknown { .. })) =>
                {
                    context.output.say(&format!("not pushed: {failure}; save a change to try again"));
                }
                Err(failure) => return Err(failure),
            }
        }
        context.interrupt.means(Meaning::End);
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

async fn push(context: &Context, files: Files) -> Result<(Answer, u32), Failure> {
    let answer = context.client.change(&op::PushTheme.at([]), Payload::json(&ThemeInput { files })?).await?;
    let view: ThemeView = read(&answer.body)?;
    context.output.say(&format!("pushed {}; its own files: {}", name(view.number), view.paths.len()));
    Ok((answer, view.number))
}

/// Prints the link, or for scripts the pushed theme with the link as `preview`.
async fn print_preview(context: &Context, theme: &str, pushed: &Answer) -> Result<(), Failure> {
    let target = op::PreviewTheme.at([&theme]);
    let link: ThemePreview = match context.client.change(&target, Payload::Nothing).await {
        // The theme is stored, and a shop with pages of its own still uses its emails.
        Err(Failure::Refused(refusal)) if refusal.status == 409 => {
            context.output.say(&format!("warning: {refusal}"));
            return if context.output.is_json() { context.output.line(&pushed.body) } else { Ok(()) };
        }
        answer => read(&answer?.body)?,
    };
    if !context.output.is_json() {
        return context.output.line(&clean(&link.url));
    }
    let mut both: serde_json::Map<String, serde_json::Value> = read(&pushed.body)?;
    both.insert("preview".into(), serde_json::json!(link));
    context.output.line(&serde_json::Value::Object(both).to_string())
}

async fn change_live(context: &Context, target: &Target) -> Result<(), Failure> {
    let answer = context.client.change(target, Payload::Nothing).await?;
    context.changed(&answer, |view: &ThemeView| (format!("{} is live", name(view.number)), Vec::new()))
}

async fn files(context: &Context, number: u32) -> Result<ThemeFilesView, Failure> {
    read(&context.client.get(&op::GetTheme.at([&number]), &()).await?.body)
}

async fn live(context: &Context) -> Result<u32, Failure> {
    let themes: Page<ThemeView> = read(&context.client.get(&op::ListThemes.at([]), &()).await?.body)?;
    Ok(themes.data.iter().find(|theme| theme.live).map_or(0, |theme| theme.number))
}

fn number(text: &str) -> Result<u32, &'static str> {
    if text == BUILT_IN { Ok(0) } else { text.parse().map_err(|_| "expected a theme's number, or built-in") }
}

fn name(number: u32) -> String {
    if number == 0 { "the built-in theme".into() } else { format!("theme {number}") }
}

fn table(themes: &Page<ThemeView>) -> Vec<Table> {
    let mut table = Table::new(&["THEME", "LIVE", "OWN FILES", "PUSHED"]);
    for theme in &themes.data {
        table.row(vec![
            if theme.number == 0 { Cell::text(BUILT_IN) } else { Cell::of(theme.number) },
            Cell::text(if theme.live { "yes" } else { "" }),
            Cell::number(theme.paths.len()),
            theme.created_at.map_or_else(|| Cell::text(""), Cell::time),
        ]);
    }
    vec![table]
}
