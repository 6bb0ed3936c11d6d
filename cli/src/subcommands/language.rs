//! `shopctl language`: adds languages, and corrects the texts that shoppers see.

use std::path::{Path, PathBuf};

use shopnode_api_types::Page;
use shopnode_api_types::language::{LanguageFileInput, LanguageSummary, LanguageTextsInput, LanguageView};
use shopnode_operations::{self as op, Operation};

use super::input;
use crate::client::{Answer, Payload};
use crate::context::Context;
use crate::failure::Failure;
use crate::output::{self, clean};
use crate::table::{Cell, Table};

/// Add languages, and correct the texts that shoppers see
#[derive(Debug, clap::Subcommand)]
pub enum Language {
    /// List the languages that the storefront can offer
    List,
    /// Show your own texts in a language, and the keys that lack a translation
    Get {
        /// Language tag, e.g. fr
        tag: String,
        /// Print only the language's file, with all texts
        #[arg(long)]
        file: bool,
    },
    /// Add a language from a file, or replace your own texts in one
    ///
    /// Start from `shopctl language get en --file`. Offer a new language with `shopctl storefront set --languages`.
    Push {
        /// Language tag, e.g. sv
        tag: String,
        /// The language's .toml file (`-` for stdin)
        file: PathBuf,
    },
    /// Add a language from a file, unless the shop has it
    Create {
        /// Language tag, e.g. sv
        tag: String,
        /// The language's .toml file (`-` for stdin)
        file: PathBuf,
    },
    /// Correct single texts
    Set {
        /// Language tag, e.g. fr
        tag: String,
        /// Such as cart.title=Basket. An empty text restores the default
        #[arg(value_name = "KEY=TEXT", required = true, value_parser = input::pair)]
        texts: Vec<(String, String)>,
    },
    /// Delete your own texts in a language, and the language itself unless it is built in
    Delete {
        /// Language tag, e.g. sv
        tag: String,
    },
}

impl Language {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        let client = &context.client;
        match self {
            Self::List => {
                context.output.answer(&client.get(&op::ListLanguages.at([]), &()).await?.body, list)
            }
            Self::Get { tag, file } => {
                let answer = client.get(&op::GetLanguage.at([&tag]), &()).await?;
                if file {
                    context.output.has_no_json();
                    let language: LanguageView = output::read(&answer.body)?;
                    return context.output.line(&Vec::from_iter(language.file.lines().map(clean)).join("\n"));
                }
                context.output.answer(&answer.body, one)
            }
            Self::Create { tag, file } => match client.get(&op::GetLanguage.at([&tag]), &()).await {
                Err(Failure::Refused(problem)) if problem.status == 404 => push(context, &tag, &file).await,
                Err(failure) => Err(failure),
                Ok(_) => Err(Failure::exists("language", tag)),
            },
            Self::Push { tag, file } => push(context, &tag, &file).await,
            Self::Set { tag, texts } => {
                let texts =
                    texts.into_iter().map(|(key, text)| (key, Some(text).filter(|text| !text.is_empty())));
                let body = Payload::json(&LanguageTextsInput { texts: texts.collect() })?;
                saved(context, &client.change(&op::PatchLanguage.at([&tag]), body).await?)
            }
            Self::Delete { tag } => {
                let answer = client.change(&op::DeleteLanguage.at([&tag]), Payload::Nothing).await?;
                context.ended(&answer, &format!("deleted your own texts in {tag}"))
            }
        }
    }
}

async fn push(context: &Context, tag: &str, file: &Path) -> Result<(), Failure> {
    let body = Payload::json(&LanguageFileInput { file: input::text(file)? })?;
    saved(context, &context.client.change(&op::PutLanguage.at([&tag]), body).await?)
}

fn saved(context: &Context, answer: &Answer) -> Result<(), Failure> {
    context.changed(answer, |language: &LanguageView| {
        (format!("saved the texts of {}", language.summary.tag), vec![details(language)])
    })
}

fn yes_or_no(is_so: bool) -> Cell {
    Cell::text(if is_so { "yes" } else { "no" })
}

fn list(page: &Page<LanguageSummary>) -> Vec<Table> {
    let mut table = Table::new(&["TAG", "NAME", "OFFERED", "BUILT IN", "OWN TEXTS"]);
    for LanguageSummary { tag, name, built_in, offered, has_own_texts } in &page.data {
        let flags = [offered, built_in, has_own_texts].map(|flag| yes_or_no(*flag));
        table.row([Cell::text(tag), Cell::text(name)].into_iter().chain(flags).collect());
    }
    vec![table]
}

fn details(language: &LanguageView) -> Table {
    Table::details([
        ("name", Cell::text(&language.summary.name)),
        ("offered", yes_or_no(language.summary.offered)),
        ("own texts", Cell::of(language.texts.len())),
        ("not translated", Cell::of(language.missing.len())),
    ])
}

fn one(language: &LanguageView) -> Vec<Table> {
    let mut texts = Table::new(&["KEY", "OWN TEXT"]);
    let missing = language.missing.iter().map(|key| (key, "(not translated)"));
    for (key, text) in language.texts.iter().map(|(key, text)| (key, text.as_str())).chain(missing) {
        texts.row(vec![Cell::text(key), Cell::text(text)]);
    }
    vec![details(language), texts]
}
