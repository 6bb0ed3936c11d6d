//! The commands of the storefront.

mod add_theme;
mod add_theme_file;
mod delete_article;
mod delete_page;
mod publish_design;
mod publish_theme;
mod put_article;
mod put_page;
mod roll_back_design;
mod roll_back_theme;
mod save_design_draft;
mod set_redirects;
mod set_services;
mod set_texts;
mod update_storefront;

pub use set_redirects::MAX_REDIRECTS_PER_COMMAND;
pub use set_texts::MAX_LANGUAGE_BYTES;

crate::commands! {
    "storefront":
    "update" => update_storefront::UpdateStorefront { adds_data: false, audited: true, restore: Repeat, since: 9, summary: "changed the storefront's settings" },
    "put_page" => put_page::PutPage { adds_data: true, audited: true, restore: Discard, since: 9, summary: "saved a page" },
    "delete_page" => delete_page::DeletePage { adds_data: false, audited: true, restore: Discard, since: 9, summary: "deleted a page" },
    "set_redirects" => set_redirects::SetRedirects { adds_data: true, audited: true, restore: Discard, since: 9, summary: "changed redirects" },
    "add_theme_file" => add_theme_file::AddThemeFile { adds_data: true, audited: false, restore: Discard, since: 9 },
    "add_theme" => add_theme::AddTheme { adds_data: true, audited: true, restore: Discard, since: 9, summary: "uploaded a theme" },
    "publish_theme" => publish_theme::PublishTheme { adds_data: false, audited: true, restore: Discard, since: 9, summary: "switched the theme" },
    "roll_back_theme" => roll_back_theme::RollBackTheme { adds_data: false, audited: true, restore: Discard, since: 9, summary: "switched the theme" },
    "set_texts" => set_texts::SetTexts { adds_data: true, audited: true, restore: Discard, since: 10, summary: "changed the texts of a language" },
    "set_services" => set_services::SetServices { adds_data: false, audited: true, restore: Repeat, since: 10, summary: "changed the third-party services" },
    "save_design_draft" => save_design_draft::SaveDesignDraft { adds_data: false, audited: false, restore: Discard, since: 10 },
    "publish_design" => publish_design::PublishDesign { adds_data: false, audited: true, restore: Discard, since: 10, summary: "changed the live design" },
    "roll_back_design" => roll_back_design::RollBackDesign { adds_data: false, audited: true, restore: Discard, since: 10, summary: "changed the live design" },
    "put_article" => put_article::PutArticle { adds_data: true, audited: true, restore: Discard, since: 10, summary: "saved an article" },
    "delete_article" => delete_article::DeleteArticle { adds_data: false, audited: true, restore: Discard, since: 10, summary: "deleted an article" },
}
