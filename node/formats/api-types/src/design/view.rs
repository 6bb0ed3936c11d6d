use serde::{Deserialize, Serialize};
use shop::Detail;
use shop::design::{Design, Section, Values};
use utoipa::ToSchema;

use super::{Declarations, Setting};

/// The live design or the draft. Its entity tag is its revision.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct DesignView {
    pub design: Design,
    /// Whether there are changes that are not published.
    pub has_draft: bool,
    /// The number of publications that can be undone.
    pub rollbacks: usize,
    pub warnings: Vec<DesignWarning>,
    /// Counts the changes of both the draft and the live design.
    pub revision: u64,
}

/// Something that shoppers may not see as intended. It prevents neither saving nor publishing.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct DesignWarning {
    /// A JSON Pointer into the design.
    #[schema(example = "/settings/text")]
    pub pointer: String,
    /// `low_contrast`, `incomplete`, `undeclared`, `no_page`, `no_collection`, `not_shown` or `outdated_translation`.
    pub code: String,
    #[schema(value_type = String)]
    pub detail: Detail,
}

impl DesignWarning {
    pub fn new(pointer: String, code: &str, detail: impl Into<Detail>) -> Self {
        Self { pointer, code: code.to_owned(), detail: detail.into() }
    }
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct DesignRevisionInput {
    /// If the design has another revision, the request fails with `precondition_failed`.
    pub if_revision: Option<u64>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct DesignPresetInput {
    #[schema(example = "atelier")]
    pub preset: String,
    /// If the design has another revision, the request fails with `precondition_failed`.
    #[serde(default)]
    pub if_revision: Option<u64>,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct DesignPreviewInput {
    /// The page that the link opens. By default, the home page.
    #[schema(example = "/pages/about")]
    pub path: Option<String>,
}

impl Declarations {
    /// Returns a design as pages show it: with the theme's defaults, and without what the theme does not declare.
    pub fn shown(&self, design: &Design) -> Design {
        let values = |declared: &[Setting], values: &Values| -> Values {
            declared
                .iter()
                .filter_map(|setting| Some((setting.name.clone(), setting.value_in(values)?.clone())))
                .collect()
        };
        let section = |section: &Section| {
            let kind = self.sections.get(&section.kind)?;
            let blocks = section.blocks.iter().take(kind.max_blocks());
            Some(Section {
                kind: section.kind.clone(),
                settings: values(&kind.settings, &section.settings),
                blocks: blocks.map(|block| values(kind.block_settings(), block)).collect(),
            })
        };
        let sections = |all: &[Section]| Vec::from_iter(all.iter().filter_map(section));
        Design {
            settings: values(&self.settings, &design.settings),
            home: sections(&design.home),
            pages: design.pages.iter().map(|(slug, all)| (slug.clone(), sections(all))).collect(),
        }
    }
}
