//! `shopctl article`: lists, shows, writes and deletes the articles of blogs.

use std::path::{Path, PathBuf};

use serde_json::{Value, json};
use shop::catalog::Slug;
use shopnode_api_types::merge_patch;
use shopnode_api_types::storefront::{ArticleStatus, ArticleSummary, ArticleView, ArticlesQuery};
use shopnode_operations::{self as op, Operation};

use super::input::{self, Patch};
use super::product::image_url;
use crate::client::Payload;
use crate::context::Context;
use crate::failure::Failure;
use crate::output::{self, clean};
use crate::paging::{self, Paging};
use crate::table::{Cell, Table};

/// Write the articles of the storefront's blogs
#[derive(Debug, clap::Subcommand)]
pub enum Article {
    /// List articles, newest first
    List {
        /// Only the articles of this blog
        #[arg(long, value_name = "SLUG")]
        blog: Option<Slug>,
        /// Only the articles with this tag
        #[arg(long)]
        tag: Option<String>,
        #[command(flatten)]
        paging: Paging,
    },
    /// Show one article
    Get {
        #[command(flatten)]
        name: Name,
        /// Print only the article's HTML
        #[arg(long)]
        body: bool,
    },
    /// Create an article
    Create(Box<Set>),
    /// Create an article, or change parts of it. An empty value resets a part
    Set(Box<Set>),
    /// Delete an article
    Delete(Name),
}

#[derive(Debug, clap::Args)]
pub struct Name {
    /// Blog slug, e.g. news
    blog: Slug,
    /// Article slug, e.g. first-harvest
    slug: Slug,
}

#[derive(Debug, clap::Args)]
pub struct Set {
    #[command(flatten)]
    name: Name,
    /// Title. A new article needs one
    #[arg(long)]
    title: Option<String>,
    /// An .html or .txt file with the article's text (`-` for stdin)
    #[arg(long, value_name = "FILE")]
    body: Option<PathBuf>,
    /// Plain text for lists of articles
    #[arg(long, value_name = "TEXT")]
    summary: Option<String>,
    /// Image file to upload, or the URL of an uploaded image
    #[arg(long, value_name = "FILE")]
    image: Option<String>,
    /// The author's name
    #[arg(long, value_name = "NAME")]
    author: Option<String>,
    /// Tags, e.g. tea,travel
    #[arg(long, value_name = "LIST", value_delimiter = ',')]
    tags: Option<Vec<String>>,
    /// When shoppers first see the article, e.g. 2027-03-01T09:00:00+01:00
    #[arg(long, value_name = "TIME")]
    published_at: Option<String>,
    /// Whether the storefront hides the article
    #[arg(long, value_name = "BOOL")]
    hidden: Option<bool>,
    /// Title for search engines
    #[arg(long, value_name = "TEXT")]
    seo_title: Option<String>,
    /// Description for search engines
    #[arg(long, value_name = "TEXT")]
    seo_description: Option<String>,
    /// Set the texts of the translation into this language, e.g. de
    #[arg(long, value_name = "TAG", conflicts_with_all = ["image", "author", "tags", "published_at", "hidden"])]
    language: Option<String>,
}

impl Article {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        match self {
            Self::List { blog, tag, paging } => {
                let query =
                    |limit, cursor| ArticlesQuery { blog: blog.clone(), tag: tag.clone(), limit, cursor };
                paging::list(context, &op::ListArticles.at([]), paging, query, list).await
            }
            Self::Get { name: Name { blog, slug }, body } => {
                let answer = context.client.get(&op::GetArticle.at([&blog, &slug]), &()).await?;
                if !body {
                    return context.output.answer(&answer.body, one);
                }
                context.output.has_no_json();
                let html = output::read::<ArticleView>(&answer.body)?.content.body;
                context.output.line(&html.split('\t').map(clean).collect::<Vec<_>>().join("\t"))
            }
            Self::Create(set) => set.run(context, true).await,
            Self::Set(set) => set.run(context, false).await,
            Self::Delete(Name { blog, slug }) => {
                let target = op::DeleteArticle.at([&blog, &slug]);
                let answer = context.client.change_if(&target, Payload::Nothing, None).await?;
                context.ended(&answer, &format!("deleted the article {blog}/{slug}"))
            }
        }
    }
}

impl Set {
    async fn run(self, context: &Context, must_be_new: bool) -> Result<(), Failure> {
        let mut patch = Patch::of(None)?;
        let (within, body, summary) = match &self.language {
            Some(language) => {
                (vec!["translations", language.as_str()], "description", vec!["texts", "summary"])
            }
            None => (Vec::new(), "body", vec!["summary"]),
        };
        for (name, text) in [
            ("title", self.title),
            (body, self.body.as_deref().map(input::body).transpose()?),
            ("seo_title", self.seo_title),
            ("seo_description", self.seo_description),
            ("author", self.author),
            ("published_at", self.published_at),
        ] {
            patch.set(&[&within[..], &[name]].concat(), text);
        }
        patch.set(&[within, summary].concat(), self.summary);
        patch.set(&["tags"], input::items(self.tags));
        patch.set(&["hidden"], self.hidden);
        if let Some(image) = &self.image {
            patch.set(&["image"], Some(image_url(context, Path::new(""), image).await?));
        }
        let patch = patch.finish()?;
        let Name { blog, slug } = self.name;
        let target = op::PutArticle.at([&blog, &slug]);
        let (verb, answer) = match context.client.get(&op::GetArticle.at([&blog, &slug]), &()).await {
            Ok(_) if must_be_new => return Err(Failure::exists("article", &slug)),
            Ok(answer) => {
                let article: ArticleView = output::read(&answer.body)?;
                let received: Value = output::read(&answer.body)?;
                let content = Payload::json(&merge_patch(received["content"].clone(), patch))?;
                ("updated", context.client.change_if(&target, content, Some(article.revision)).await?)
            }
            Err(Failure::Refused(refusal)) if refusal.status == 404 => (
                "created",
                context.client.change(&target, Payload::json(&merge_patch(json!({}), patch))?).await?,
            ),
            Err(failure) => return Err(failure),
        };
        context.changed(&answer, |saved: &ArticleView| {
            (format!("{verb} the article {}", saved.path), one(saved))
        })
    }
}

fn list(articles: &[ArticleSummary]) -> Table {
    let mut table = Table::new(&["BLOG", "SLUG", "TITLE", "STATUS", "PUBLISHED"]);
    for article in articles {
        let status = match article.status {
            ArticleStatus::Hidden => "hidden",
            ArticleStatus::Scheduled => "scheduled",
            ArticleStatus::Visible => "visible",
        };
        let published = article.published_at.map_or_else(|| Cell::text(""), Cell::time);
        table.row(vec![
            Cell::of(&article.blog),
            Cell::of(&article.slug),
            Cell::text(&article.title),
            Cell::text(status),
            published,
        ]);
    }
    table
}

fn one(ArticleView { path, content, updated_at, .. }: &ArticleView) -> Vec<Table> {
    let languages = Vec::from_iter(content.translations.keys().map(String::as_str));
    vec![Table::details([
        ("path", Cell::text(path)),
        ("title", Cell::text(&content.title)),
        ("author", Cell::text(content.author.as_deref().unwrap_or_default())),
        ("tags", Cell::text(content.tags.join(", "))),
        ("hidden", Cell::text(if content.hidden { "yes" } else { "no" })),
        ("published", content.published_at.map_or_else(|| Cell::text(""), Cell::time)),
        ("translations", Cell::text(languages.join(", "))),
        ("changed", Cell::time(*updated_at)),
    ])]
}
