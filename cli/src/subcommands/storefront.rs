//! `shopctl storefront`: shows and changes the storefront's settings, and opens or closes it.

use std::path::{Path, PathBuf};

use clap::builder::BoolishValueParser;
use serde_json::{Value, json};
use shop::storefront::{Access, MenuItem};
use shopnode_api_types::storefront::{StorefrontView, storefront_password};
use shopnode_files::import::ContentKind;
use shopnode_operations::{self as op, Operation};

use super::input::{self, Patch, items};
use super::product::{ImportContent, image_url};
use crate::client::Payload;
use crate::context::Context;
use crate::failure::Failure;
use crate::table::{Cell, Table};

/// Open or close the storefront, and change its logo, colour, menus and home page
#[derive(Debug, clap::Subcommand)]
pub enum Storefront {
    /// Show the storefront's settings
    Show,
    /// Change one or more settings, all or none. An empty value resets a setting
    Set(Box<Set>),
    /// Open the storefront to everybody
    Open,
    /// Show the storefront only to staff, and to visitors who know the password
    Close {
        /// Switch the storefront off instead: `/` leads to the customer's account
        #[arg(long)]
        off: bool,
    },
    /// Change the password of a closed storefront. It is read from the terminal or from stdin
    Password {
        /// Generate a password, and print it
        #[arg(long, conflicts_with = "remove")]
        generate: bool,
        /// Remove the password, so that only staff see a closed storefront
        #[arg(long)]
        remove: bool,
    },
    /// Replace the main menu and the footer by those in a file with Matrixify's columns
    ImportMenus(ImportContent),
    /// Upload a video or a font, and print its URL
    Upload {
        /// MP4 or WebM file of at most 50 MiB, or WOFF2, WOFF, TTF or OTF file of at most 5 MiB
        file: PathBuf,
    },
}

#[derive(Debug, clap::Args)]
pub struct Set {
    /// Image file to upload as the logo, or the URL of an uploaded image
    #[arg(long, value_name = "FILE")]
    logo: Option<String>,
    /// Square image file for the browser's tab, or the URL of an uploaded image
    #[arg(long, value_name = "FILE")]
    icon: Option<String>,
    /// Colour of buttons and links, e.g. '#24483a'
    #[arg(long, value_name = "COLOUR")]
    accent: Option<String>,
    /// sans, serif or system
    #[arg(long)]
    font: Option<String>,
    /// One or two sentences about the shop
    #[arg(long, value_name = "TEXT")]
    description: Option<String>,
    /// One line of text above every page
    #[arg(long, value_name = "TEXT")]
    announcement: Option<String>,
    /// Email address that shoppers can write to
    #[arg(long, value_name = "ADDRESS")]
    email: Option<String>,
    /// Offer the newsletter in its form and in the checkout
    #[arg(long, value_name = "on|off", value_parser = BoolishValueParser::new(), hide_possible_values = true)]
    newsletter: Option<bool>,
    /// Offer an email when a sold-out variant is back
    #[arg(long, value_name = "on|off", value_parser = BoolishValueParser::new(), hide_possible_values = true)]
    back_in_stock: Option<bool>,
    /// Remind subscribers who agree to it of an abandoned checkout
    #[arg(long, value_name = "on|off", value_parser = BoolishValueParser::new(), hide_possible_values = true)]
    checkout_reminder: Option<bool>,
    /// Offer the contact form, which writes to --email
    #[arg(long, value_name = "on|off", value_parser = BoolishValueParser::new(), hide_possible_values = true)]
    contact: Option<bool>,
    /// Let customers apply for a business account
    #[arg(long, value_name = "on|off", value_parser = BoolishValueParser::new(), hide_possible_values = true)]
    business_account: Option<bool>,
    /// Phone number that shoppers can call
    #[arg(long, value_name = "NUMBER")]
    phone: Option<String>,
    /// The seller's VAT ID
    #[arg(long, value_name = "ID")]
    vat_id: Option<String>,
    /// Part of the seller's legal address: name, line1, line2, postal_code, city, region or country. Repeat for each
    #[arg(long, value_name = "FIELD=VALUE", value_parser = input::pair)]
    address: Vec<(String, String)>,
    /// Languages, the default first, e.g. de,en
    #[arg(long, value_name = "LIST", value_delimiter = ',')]
    languages: Option<Vec<String>>,
    /// Currencies that shoppers can choose besides the shop's own, e.g. CHF,GBP
    #[arg(long, value_name = "LIST", value_delimiter = ',')]
    currencies: Option<Vec<String>>,
    /// Email addresses that are notified of each new order
    #[arg(long, value_name = "LIST", value_delimiter = ',')]
    order_emails: Option<Vec<String>>,
    /// Shape of product images: portrait, square or landscape
    #[arg(long, value_name = "SHAPE")]
    image_ratio: Option<String>,
    /// Whether images of another shape are cropped (fill) or shown whole (fit)
    #[arg(long, value_name = "MODE")]
    image_fit: Option<String>,
    /// Whether the checkout and the confirmation show the EU's notice on the legal guarantee
    #[arg(long, value_name = "SWITCH", value_parser = ["on", "off"])]
    guarantee_notice: Option<String>,
    /// The European Commission's image of that notice in a language, e.g. fr=notice.png. Repeat for each
    #[arg(long, value_name = "LANGUAGE=FILE", value_parser = input::pair)]
    guarantee_image: Vec<(String, String)>,
    /// JSON file with the menus `main` and `footer`
    #[arg(long, value_name = "FILE")]
    menus: Option<PathBuf>,
    /// JSON file with the list of the home page's sections. An `image` can name a file next to it
    #[arg(long, value_name = "FILE")]
    home: Option<PathBuf>,
    /// JSON merge patch of any settings, such as edited output of `show -o json` (`-` for stdin)
    #[arg(long)]
    file: Option<PathBuf>,
}

impl Storefront {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        let (patch, sentence) = match self {
            Self::ImportMenus(verb) => return verb.run(context, ContentKind::Menus).await,
            Self::Upload { file } => return super::media::upload(context, &file).await,
            Self::Show => {
                let answer = context.client.get(&op::GetStorefront.at([]), &()).await?;
                return context.output.answer(&answer.body, tables);
            }
            Self::Set(set) => (set.patch(context).await?, "updated the storefront"),
            Self::Open => (json!({"access": "open"}), "opened the storefront"),
            Self::Close { off: true } => (json!({"access": "off"}), "switched the storefront off"),
            Self::Close { off: false } => (json!({"access": "password"}), "closed the storefront"),
            Self::Password { generate: true, .. } => {
                let password = storefront_password(rand::random());
                let shown = json!({ "password": password });
                context.client.change_if(&op::PatchStorefront.at([]), Payload::json(&shown)?, None).await?;
                context.output.say("changed the storefront's password; it is shown only once");
                return context.output.line(&if context.output.is_json() {
                    shown.to_string()
                } else {
                    password
                });
            }
            Self::Password { remove: true, .. } => {
                (json!({"password": null}), "removed the storefront's password")
            }
            Self::Password { .. } => {
                let password = input::secret(context, Path::new("-"), "New password (8 to 128 characters)")?;
                (json!({"password": password}), "changed the storefront's password")
            }
        };
        let answer =
            context.client.change_if(&op::PatchStorefront.at([]), Payload::json(&patch)?, None).await?;
        context.changed(&answer, |view: &StorefrontView| (sentence.to_owned(), tables(view)))
    }
}

impl Set {
    async fn patch(self, context: &Context) -> Result<Value, Failure> {
        let mut patch = Patch::of(self.file.as_deref())?;
        if let Some(fields) = patch.0.as_object_mut() {
            fields.retain(|name, _| !["has_password", "updated_at", "revision"].contains(&name.as_str()));
        }
        patch.set(&["identity", "accent"], self.accent);
        patch.set(&["identity", "font"], self.font);
        patch.set(&["identity", "description"], self.description);
        patch.set(&["identity", "email"], self.email);
        patch.set(&["identity", "phone"], self.phone);
        patch.set(&["identity", "vat_id"], self.vat_id);
        for (field, value) in self.address {
            patch.set(&["identity", "address", &field], Some(value));
        }
        patch.set(&["forms", "newsletter"], self.newsletter);
        patch.set(&["forms", "back_in_stock"], self.back_in_stock);
        patch.set(&["forms", "checkout_reminder"], self.checkout_reminder);
        patch.set(&["forms", "contact"], self.contact);
        patch.set(&["forms", "business_account"], self.business_account);
        patch.set(&["announcement"], self.announcement);
        patch.set(&["languages"], items(self.languages));
        patch.set(&["currencies"], items(self.currencies));
        patch.set(&["order_emails"], items(self.order_emails));
        patch.set(&["image_ratio"], self.image_ratio);
        patch.set(&["image_fit"], self.image_fit);
        patch.set(&["guarantee_notice"], self.guarantee_notice);
        for (language, image) in self.guarantee_image {
            patch.set(
                &["guarantee_images", &language],
                Some(image_url(context, Path::new(""), &image).await?),
            );
        }
        patch.set(&["menus"], self.menus.as_deref().map(input::json).transpose()?);
        if let Some(file) = self.home {
            patch.set(&["home"], Some(sections(context, &file).await?));
        }
        for (name, image) in [("logo", self.logo), ("icon", self.icon)] {
            if let Some(image) = image {
                patch.set(&["identity", name], Some(image_url(context, Path::new(""), &image).await?));
            }
        }
        patch.finish()
    }
}

/// Reads the home page's sections, and uploads their images.
async fn sections(context: &Context, file: &Path) -> Result<Value, Failure> {
    let mut sections = input::json(file)?;
    let directory = file.parent().unwrap_or(Path::new(""));
    for section in sections.as_array_mut().into_iter().flatten() {
        if let Some(Value::String(image)) = section.get_mut("image") {
            *image = image_url(context, directory, image).await?;
        }
    }
    Ok(sections)
}

fn tables(view: &StorefrontView) -> Vec<Table> {
    let switch = |is_on: bool| Cell::text(if is_on { "on" } else { "off" });
    let list = |items: Vec<String>| Cell::maybe(Some(items.join(", ")).filter(|text| !text.is_empty()));
    let menu = |items: &[MenuItem]| list(items.iter().map(|item| item.title.clone()).collect());
    let identity = &view.identity;
    let access = match view.access {
        Access::Password if !view.has_password => Cell::text("password (none is set, so only staff)"),
        access => Cell::word(&access),
    };
    let address = identity
        .address
        .iter()
        .flat_map(|address| [&address.name, &address.line1, &address.city, &address.country]);
    vec![Table::details([
        ("access", access),
        ("languages", list(view.languages.clone())),
        ("currencies", list(view.currencies.iter().map(ToString::to_string).collect())),
        ("description", Cell::maybe(identity.description.as_ref())),
        ("announcement", Cell::maybe(view.announcement.as_ref())),
        ("logo", Cell::maybe(identity.logo.as_ref())),
        ("icon", Cell::maybe(identity.icon.as_ref())),
        ("accent", Cell::maybe(identity.accent.as_ref())),
        ("font", Cell::word(&identity.font)),
        ("image ratio", Cell::word(&view.image_ratio)),
        ("image fit", Cell::word(&view.image_fit)),
        ("address", list(address.cloned().collect())),
        ("email", Cell::maybe(identity.email.as_ref())),
        ("phone", Cell::maybe(identity.phone.as_ref())),
        ("VAT ID", Cell::maybe(identity.vat_id.as_ref())),
        ("guarantee notice", Cell::word(&view.guarantee_notice)),
        ("guarantee images", list(view.guarantee_images.keys().cloned().collect())),
        ("newsletter", switch(view.forms.newsletter)),
        ("back in stock", switch(view.forms.back_in_stock)),
        ("checkout reminder", switch(view.forms.checkout_reminder)),
        ("contact form", switch(view.forms.contact)),
        ("business account", switch(view.forms.business_account)),
        ("order emails", list(view.order_emails.clone())),
        ("home sections", Cell::of(view.home.len())),
        ("main menu", menu(&view.menus.main)),
        ("footer", menu(&view.menus.footer)),
    ])]
}
