//! A compiled theme.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, LazyLock};

use minijinja::value::{Serde, Value};
use minijinja::{Environment, context};
use serde::Serialize;
use sha2::{Digest, Sha256};
use shop::design::{BODY, Values};
use shopnode_api_types::design::Declarations;
use shopnode_languages::{Language, Texts};

use crate::files::{BUILT_IN, EXAMPLES, Kind, MAX_FILE_BYTES, MAX_FILES, MAX_THEME_BYTES};
use crate::samples::Sample;
use crate::sandbox::Source;
use crate::texts::Locales;
use crate::{Accent, Frame, Prepared, ThemeError, declarations, look, sandbox, warnings};

/// The style sheet of every page. The shop appends the built-in [`STYLE_PARTS`], the design's variables and [`CUSTOM_STYLES`].
pub(crate) const STYLES: &str = "assets/shop.css";
const STYLE_PARTS: &str = "assets/shop/";
/// It would override the colours of a style sheet that has no need of it.
const COLOUR_FALLBACK: &str = "assets/shop/without-light-dark.css";
const CUSTOM_STYLES: &str = "assets/custom.css";
/// The parsers of templates and of TOML are recursive, and their own limits allow more than a usual stack holds.
const COMPILER_STACK_BYTES: usize = 128 << 20;

static BUILT_IN_THEME: LazyLock<Arc<Theme>> = LazyLock::new(|| {
    Arc::new(Theme::compile(0, BTreeMap::new()).unwrap_or_else(|error| {
        tracing::error!(%error, "the built-in theme is invalid");
        Theme {
            number: 0,
            environment: Environment::empty(),
            locales: Locales::default(),
            assets: BTreeMap::new(),
            version: String::new(),
            declarations: Declarations::default(),
            files_without_design: BTreeSet::new(),
            own_sections: BTreeSet::new(),
            files_without_fields: Vec::new(),
            lacks_waiver: false,
            lacks_pickup_points: false,
            lacks_pager: false,
        }
    }))
});

#[derive(Debug)]
pub struct Theme {
    /// 0 for the built-in theme.
    pub number: u32,
    environment: Environment<'static>,
    locales: Locales,
    /// The media type and content of each asset, by path.
    assets: BTreeMap<String, (&'static str, Cow<'static, [u8]>)>,
    /// A hash of the assets and declarations. It is part of the URLs of assets, so browsers can keep them.
    pub version: String,
    pub declarations: Declarations,
    pub(crate) files_without_design: BTreeSet<&'static str>,
    /// The kinds for which the theme has a file of its own.
    own_sections: BTreeSet<String>,
    /// The theme's own pages on which shoppers cannot fill in line fields or checkout fields.
    pub files_without_fields: Vec<&'static str>,
    /// Whether the theme has its own checkout without the box for downloads.
    pub lacks_waiver: bool,
    /// Whether it has its own checkout without the list of pickup points.
    pub lacks_pickup_points: bool,
    /// Whether it has its own list of collections without links to further pages.
    pub lacks_pager: bool,
}

/// Returns whether the theme has its own copy of a page, and neither that nor one of the theme's parts mentions `value`.
fn lacks(own: &BTreeMap<String, Vec<u8>>, page: &str, value: &str) -> bool {
    let mut files = own.iter().filter(|(path, _)| *path == page || path.starts_with("parts/"));
    own.contains_key(page) && !files.any(|(_, bytes)| String::from_utf8_lossy(bytes).contains(value))
}

fn files_without_fields(own: &BTreeMap<String, Vec<u8>>) -> Vec<&'static str> {
    let pages = [("pages/product.html", "page.line_fields"), ("pages/checkout.html", "page.checkout_fields")];
    pages.into_iter().filter(|(page, value)| lacks(own, page, value)).map(|(page, _)| page).collect()
}

impl Theme {
    pub fn built_in() -> Arc<Theme> {
        BUILT_IN_THEME.clone()
    }

    /// Compiles the built-in theme with these files added or replaced. Texts are merged, so a theme needs only those that it
    /// changes.
    ///
    /// # Errors
    /// The first file that is invalid.
    pub fn compile(number: u32, own: BTreeMap<String, Vec<u8>>) -> Result<Theme, ThemeError> {
        check_sizes(&own)?;
        let thread = std::thread::Builder::new().name("theme".into()).stack_size(COMPILER_STACK_BYTES);
        let compiled =
            thread.spawn(move || Theme::compile_here(number, own)).ok().and_then(|thread| thread.join().ok());
        compiled.unwrap_or_else(|| Err(ThemeError::new("theme", None, "the compiler stopped unexpectedly")))
    }

    fn compile_here(number: u32, own: BTreeMap<String, Vec<u8>>) -> Result<Theme, ThemeError> {
        let built_in = BUILT_IN.iter().map(|(path, bytes)| ((*path).to_owned(), Cow::Borrowed(*bytes)));
        let mut templates = BTreeMap::new();
        let mut assets = BTreeMap::new();
        let mut locales = Locales::default();
        let mut declared = Vec::new();
        let files_without_design = warnings::files_without_design(|path| own.get(path).map(Vec::as_slice));
        let files_without_fields = files_without_fields(&own);
        let lacks_pickup_points = lacks(&own, "pages/checkout.html", "pickup_points");
        let lacks_pager = lacks(&own, "pages/collections.html", "page.pager");
        let lacks_waiver = lacks(&own, "pages/checkout.html", "waiver");
        let kind_of = |path: &String| Some(path.strip_prefix("sections/")?.rsplit_once('.')?.0.to_owned());
        let own_sections = BTreeSet::from_iter(own.keys().filter_map(kind_of));
        for (path, bytes) in built_in.chain(own.into_iter().map(|(path, bytes)| (path, Cow::Owned(bytes)))) {
            match Kind::of(&path)? {
                Kind::Template => {
                    let is_built_in = matches!(bytes, Cow::Borrowed(_));
                    templates
                        .insert(path.clone(), Source { text: text(&path, &bytes)?.to_owned(), is_built_in });
                }
                Kind::Texts => locales.add(&path, text(&path, &bytes)?)?,
                Kind::Declarations => {
                    let text = text(&path, &bytes)?.to_owned();
                    let is_own = matches!(bytes, Cow::Owned(_));
                    declared.push(declarations::File { path, text, is_own });
                }
                Kind::Asset(media) if path.ends_with(".css") && matches!(bytes, Cow::Borrowed(_)) => {
                    let rules = without_comments(text(&path, &bytes)?);
                    assets.insert(path, (media, Cow::Owned(rules.into_bytes())));
                }
                Kind::Asset(media) => _ = assets.insert(path, (media, bytes)),
            }
        }
        let hash = assets
            .iter()
            .fold(Sha256::new_with_prefix(env!("CARGO_PKG_VERSION")), |hash, (path, (_, bytes))| {
                hash.chain_update(path).chain_update(bytes)
            });
        let hash = declared.iter().fold(hash, |hash, file| hash.chain_update(&file.text));
        let declarations = declarations::read(declared)?;
        for kind in &own_sections {
            let [html, toml] = ["html", "toml"].map(|extension| format!("sections/{kind}.{extension}"));
            if !templates.contains_key(&html) {
                return Err(ThemeError::new(&toml, None, format!("the section has no template: add {html}")));
            }
            if !declarations.sections.contains_key(kind) {
                return Err(ThemeError::new(
                    &html,
                    None,
                    format!("the section is not declared: add {toml} with a `label`"),
                ));
            }
        }
        Ok(Theme {
            number,
            environment: sandbox::compile(templates)?,
            locales,
            assets,
            declarations,
            files_without_design,
            own_sections,
            files_without_fields,
            lacks_waiver,
            lacks_pickup_points,
            lacks_pager,
            version: hash.finalize().iter().take(6).map(|byte| format!("{byte:02x}")).collect(),
        })
    }

    /// Renders every template with each of its examples, in English and in German.
    ///
    /// # Errors
    /// The first template that fails.
    pub fn try_examples(&self) -> Result<(), ThemeError> {
        self.examples(|_, _| ())
    }

    pub(crate) fn examples(&self, mut rendered: impl FnMut(&str, String)) -> Result<(), ThemeError> {
        let read = |wanted: &str| -> Result<Vec<serde_json::Value>, ThemeError> {
            let bytes =
                EXAMPLES.iter().find(|(path, _)| *path == wanted).map_or(&b"[]"[..], |(_, bytes)| bytes);
            serde_json::from_slice(bytes)
                .map_err(|error| ThemeError::new(wanted, Some(error.line()), error.to_string()))
        };
        let mut shops = read("shop.json")?;
        let home = read("pages/home.html.json")?;
        let samples = [Sample::Empty, Sample::Filled(&home)];
        for (shop, sample) in shops.iter_mut().zip(samples.iter().cycle()) {
            shop["settings"] = sample.values(&self.declarations.settings).into();
        }
        let shops = Vec::from_iter(shops.iter().map(|shop| (shop, Prepared::of(shop))));
        let mut render = |template: &str, page: &serde_json::Value| -> Result<(), ThemeError> {
            for (shop, prepared) in &shops {
                let language = shop["language"].as_str().and_then(Language::closest);
                let texts = Texts::built_in(language.unwrap_or_default());
                let values = self.values(&texts, "/assets/theme/example".to_owned(), prepared, page);
                rendered(template, sandbox::render(&self.environment, template, &texts, values)?);
            }
            Ok(())
        };
        for (template, _) in BUILT_IN {
            for mut page in read(&format!("{template}.json"))? {
                crate::samples::complete_sections(&mut page, &self.declarations);
                render(template, &page)?;
            }
        }
        // A theme need not suit the built-in sections that its shop does not use.
        let kinds = self
            .declarations
            .sections
            .iter()
            .filter(|(name, _)| self.number == 0 || self.own_sections.contains(*name));
        let content = read("pages/page.html.json")?;
        for (name, kind) in kinds {
            let mut page = if name == BODY { &content } else { &home }.first().cloned().unwrap_or_default();
            page["sections"] = samples.iter().map(|sample| sample.section(name, kind)).collect();
            render("parts/sections.html", &page)?;
        }
        Ok(())
    }

    /// Renders a template. If a merchant's theme fails with this content, the built-in theme takes its place.
    ///
    /// # Errors
    /// When the built-in theme fails: a fault of this program.
    pub fn render(&self, template: &str, frame: &Frame, page: &impl Serialize) -> Result<String, ThemeError> {
        self.render_strictly(template, frame, page).or_else(|error| {
            if self.number == 0 {
                return Err(error);
            }
            tracing::warn!(theme = self.number, %error, "a template failed: the built-in theme is used instead");
            BUILT_IN_THEME.render_strictly(template, frame, page)
        })
    }

    /// # Errors
    /// When the template fails.
    pub fn render_strictly(
        &self,
        template: &str,
        frame: &Frame,
        page: &impl Serialize,
    ) -> Result<String, ThemeError> {
        let shop = frame.prepared.0.clone().unwrap_or_else(|| Prepared::of(frame));
        let values = self.values(&frame.texts, self.assets_path(frame), &shop, page);
        sandbox::render(&self.environment, template, &frame.texts, values)
    }

    /// Returns a text of `t` by its section and name.
    pub fn text(&self, texts: &Arc<Texts>, section: &str, name: &str) -> Option<String> {
        let text = self.locales.value(texts).get_attr(section).ok()?.get_attr(name).ok()?;
        text.as_str().map(str::to_owned)
    }

    /// Returns the media type and content of a file in `assets/`.
    pub fn asset(&self, name: &str, accent: Accent, settings: &Values) -> Option<(&'static str, Vec<u8>)> {
        let path = format!("assets/{name}");
        let (media, bytes) = self.assets.get(&path)?;
        let mut bytes = bytes.to_vec();
        if path == STYLES {
            let parts = BUILT_IN.iter().filter(|(path, _)| path.starts_with(STYLE_PARTS));
            let has_light_dark = String::from_utf8_lossy(&bytes).contains("light-dark(");
            let parts = parts.filter(|(path, _)| has_light_dark || *path != COLOUR_FALLBACK);
            for (_, part) in parts.filter_map(|(path, _)| self.assets.get(*path)) {
                bytes.extend_from_slice(part);
            }
            bytes.extend(look::rules(&self.declarations.settings, settings, accent).as_bytes());
            bytes.extend(self.assets.get(CUSTOM_STYLES).map_or(&[][..], |(_, custom)| custom));
        }
        Some((media, bytes))
    }

    /// Returns the value `assets` of templates.
    pub fn assets_path(&self, frame: &Frame) -> String {
        let (dash, look) = frame.look.as_deref().map_or(("", ""), |look| ("-", look));
        format!(
            "/assets/theme/{}-{}-{}{dash}{look}",
            self.number,
            self.version,
            &frame.colour.to_string()[1..]
        )
    }

    fn values(&self, texts: &Arc<Texts>, assets: String, shop: &Prepared, page: &impl Serialize) -> Value {
        context! { shop => Value::from(Serde(shop)), page => Value::from(Serde(page)), t => self.locales.value(texts), assets }
    }
}

/// Shoppers need not download the comments of a built-in style sheet. Each has a line of its own.
fn without_comments(styles: &str) -> String {
    let is_comment = |line: &str| line.starts_with("/*") && line.find("*/") == Some(line.len() - 2);
    styles.split_inclusive('\n').filter(|line| !is_comment(line.trim())).collect()
}

fn check_sizes(files: &BTreeMap<String, Vec<u8>>) -> Result<(), ThemeError> {
    let mut total = 0;
    for (position, (path, bytes)) in files.iter().enumerate() {
        total += bytes.len();
        let detail = if bytes.len() > MAX_FILE_BYTES {
            format!(
                "a file can have at most {} KiB: upload large images to the shop instead",
                MAX_FILE_BYTES >> 10
            )
        } else if position == MAX_FILES || total > MAX_THEME_BYTES {
            format!("a theme can have at most {MAX_FILES} files and {} MiB of its own", MAX_THEME_BYTES >> 20)
        } else {
            continue;
        };
        return Err(ThemeError::new(path, None, detail));
    }
    Ok(())
}

/// Returns a file as text, without the byte order mark that some editors write.
fn text<'a>(path: &str, bytes: &'a [u8]) -> Result<&'a str, ThemeError> {
    let text = str::from_utf8(bytes).map_err(|error| {
        ThemeError::new(
            path,
            Some(line_at(bytes, error.valid_up_to())),
            "the file is not UTF-8: save it in that encoding",
        )
    });
    Ok(text?.trim_start_matches('\u{feff}'))
}

pub(crate) fn line_at(bytes: &[u8], offset: usize) -> usize {
    1 + bytes.iter().take(offset).filter(|byte| **byte == b'\n').count()
}
