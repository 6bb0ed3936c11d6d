//! `shopctl storefront`: shows and changes the storefront's settings, and opens or closes it.

use std::path::{Path, PathBuf};

use serde_json::{Value, json};
use shop::storefront::Access;
use shop::user::Address;
use shopnode_api_types::storefront::{StorefrontView, storefront_password};
use shopnode_operations as op;

use super::input::{self, pair};
use super::media;
use super::product::{CONTENT_FILE, image_url, import_file};
use crate::failure::Failure;
use crate::table::Cell;
use crate::verb::argument::Content;
use crate::verb::{Call, Layout, Request, Verb};

pub const NOUN: Verb = noun! {
    /// Open or close the storefront, and change its logo, colour, menus and home page
    "storefront":

    /// Show the storefront's settings
    "show" => read(op::GetStorefront).shows(&[SETTINGS]);
    /// Change one or more settings, all or none. An empty value resets a setting
    "set"(
        /// Image file to upload as the logo, or the URL of an uploaded image
        --logo "FILE": Option<String> [Image] => "identity.logo",
        /// Square image file for the browser's tab, or the URL of an uploaded image
        --icon "FILE": Option<String> [Image] => "identity.icon",
        /// Colour of buttons and links, e.g. '#24483a'
        --accent "COLOUR": Option<String> => "identity.accent",
        /// sans, serif or system
        --font: Option<String> => "identity.font",
        /// One or two sentences about the shop
        --description "TEXT": Option<String> => "identity.description",
        /// One line of text above every page
        --announcement "TEXT": Option<String> => "announcement",
        /// Email address that shoppers can write to
        --email "ADDRESS": Option<String> => "identity.email",
        /// Offer the newsletter in its form and in the checkout
        --newsletter "on|off": Option<bool> [Switch] => "forms.newsletter",
        /// Offer an email when a sold-out variant is back
        --back_in_stock "on|off": Option<bool> [Switch] => "forms.back_in_stock",
        /// Remind subscribers who agree to it of an abandoned checkout
        --checkout_reminder "on|off": Option<bool> [Switch] => "forms.checkout_reminder",
        /// Offer the contact form, which writes to --email
        --contact "on|off": Option<bool> [Switch] => "forms.contact",
        /// Let customers apply for a business account
        --business_account "on|off": Option<bool> [Switch] => "forms.business_account",
        /// Phone number that shoppers can call
        --phone "NUMBER": Option<String> => "identity.phone",
        /// The seller's VAT ID
        --vat_id "ID": Option<String> => "identity.vat_id",
        /// Part of the seller's legal address: name, line1, line2, postal_code, city, region or country. Repeat for each
        --address "FIELD=VALUE": Vec<(String, String)> = pair => "identity.address.*",
        /// Languages, the default first, e.g. de,en
        --languages "LIST": Vec<String> [Commas] => "languages",
        /// Currencies that shoppers can choose besides the shop's own, e.g. CHF,GBP
        --currencies "LIST": Vec<String> [Commas] => "currencies",
        /// Email addresses that are notified of each new order
        --order_emails "LIST": Vec<String> [Commas] => "order_emails",
        /// Shape of product images: portrait, square or landscape
        --image_ratio "SHAPE": Option<String> => "image_ratio",
        /// Whether images of another shape are cropped (fill) or shown whole (fit)
        --image_fit "MODE": Option<String> => "image_fit",
        /// Whether the checkout and the confirmation show the EU's notice on the legal guarantee
        --guarantee_notice "SWITCH": Option<String> [OneOf(&["on", "off"])] => "guarantee_notice",
        /// The European Commission's image of that notice in a language, e.g. fr=notice.png. Repeat for each
        --guarantee_image "LANGUAGE=FILE": Vec<(String, String)> [Image] = pair => "guarantee_images.*",
        /// JSON file with the menus `main` and `footer`
        --menus "FILE": Option<PathBuf> [Reads(Content::Json)] => "menus",
        /// JSON file with the list of the home page's sections. An `image` can name a file next to it
        --home "FILE": Option<PathBuf> [Reads(Content::Json)] => "home",
        /// JSON merge patch of any settings, such as edited output of `show -o json` (`-` for stdin)
        --file: Option<PathBuf> [Reads(Content::Patch)] => body,
    ) => patch(op::PatchStorefront).says("updated the storefront").shows(&[SETTINGS]) via set(home);
    /// Open the storefront to everybody
    "open" => patch(op::PatchStorefront)
        .with("access", "open")
        .says_with(typed!(opened))
        .shows(&[SETTINGS]);
    /// Show the storefront only to staff, and to visitors who know the password
    "close"(
        /// Switch the storefront off instead: `/` leads to the customer's account
        --off: bool,
    ) => patch(op::PatchStorefront)
        .with("access", "password")
        .says("closed the storefront")
        .shows(&[SETTINGS])
        .when("off", &SWITCH_OFF);
    /// Change the password of a closed storefront. It is read from the terminal or from stdin
    "password"(
        /// Generate a password, and print it
        --generate: bool [Excludes(&["remove"])],
        /// Remove the password, so that only staff see a closed storefront
        --remove: bool [Sends("null")] => "password",
    ) => change(op::PatchStorefront).if_match().says("changed the storefront's password").shows(&[SETTINGS])
        via set_password(generate, remove);
    /// Replace the main menu and the footer by those in a file with Matrixify's columns
    "import-menus"(..CONTENT_FILE) => change(op::ImportProducts).with("kind", "menus")
        via import_file("items");
    ..media::UPLOAD;
};

const SWITCH_OFF: Call = Call::patch(op::PatchStorefront)
    .with("access", "off")
    .says("switched the storefront off")
    .shows(&[SETTINGS]);

const SETTINGS: Layout = details! {
    "access": with("", typed!(access)),
    "languages": list("languages").optional() | dash(),
    "currencies": list("currencies").optional() | dash(),
    "description": text("identity.description") | dash(),
    "announcement": text("announcement") | dash(),
    "logo": text("identity.logo") | dash(),
    "icon": text("identity.icon") | dash(),
    "accent": text("identity.accent") | dash(),
    "font": word("identity.font"),
    "image ratio": word("image_ratio"),
    "image fit": word("image_fit"),
    "address": with("identity.address", typed!(address)) | dash(),
    "email": text("identity.email") | dash(),
    "phone": text("identity.phone") | dash(),
    "VAT ID": text("identity.vat_id") | dash(),
    "guarantee notice": word("guarantee_notice"),
    "guarantee images": keys("guarantee_images").optional() | dash(),
    "newsletter": choice("forms.newsletter", "on", "off"),
    "back in stock": choice("forms.back_in_stock", "on", "off"),
    "checkout reminder": choice("forms.checkout_reminder", "on", "off"),
    "contact form": choice("forms.contact", "on", "off"),
    "business account": choice("forms.business_account", "on", "off"),
    "order emails": list("order_emails").optional() | dash(),
    "home sections": count("home").optional(),
    "main menu": list("menus.main").optional().item("{title}") | dash(),
    "footer": list("menus.footer").optional().item("{title}") | dash(),
};

fn address(Address { name, line1, city, country, .. }: &Address) -> Cell {
    Cell::text(format!("{name}, {line1}, {city}, {country}"))
}

fn access(view: &StorefrontView) -> Cell {
    match view.access {
        Access::Open if view.is_rehearsal => Cell::text("closed (a rehearsal is never open)"),
        Access::Password if !view.has_password => Cell::text("password (none is set, so only staff)"),
        access => Cell::word(&access),
    }
}

fn opened(view: &StorefrontView) -> String {
    let sentence = if view.is_rehearsal {
        "the storefront stays closed, because this shop is a rehearsal: let testers in with `shopctl storefront password`"
    } else {
        "opened the storefront"
    };
    sentence.to_owned()
}

async fn set(mut request: Request<'_>, home: Option<PathBuf>) -> Result<(), Failure> {
    // A file may be the output of `show`.
    for read_only in ["has_password", "is_rehearsal", "updated_at", "revision"] {
        request.take(read_only);
    }
    if let Some(file) = home {
        let directory = file.parent().unwrap_or(Path::new(""));
        for section in request.fields["home"].as_array_mut().into_iter().flatten() {
            if let Some(Value::String(image)) = section.get_mut("image") {
                *image = image_url(request.context, directory, image).await?;
            }
        }
    }
    request.finish().await
}

async fn set_password(mut request: Request<'_>, generate: bool, remove: bool) -> Result<(), Failure> {
    let context = request.context;
    if remove {
        return request.report_as(&request.send().await?, "removed the storefront's password");
    }
    if !generate {
        let password = input::secret(context, Path::new("-"), "New password (8 to 128 characters)")?;
        request.set(&["password"], password.into());
        return request.finish().await;
    }
    let password = storefront_password(rand::random());
    request.set(&["password"], json!(password));
    request.send().await?;
    context.output.say("changed the storefront's password; it is shown only once");
    context.output.line(&if context.output.is_json() { request.fields.to_string() } else { password })
}

#[cfg(test)]
mod tests {
    use super::{Access, StorefrontView, opened};

    #[test]
    fn a_rehearsal_is_not_called_open() {
        let view = |is_rehearsal| StorefrontView { access: Access::Open, is_rehearsal, ..Default::default() };
        assert_eq!(opened(&view(false)), "opened the storefront");
        assert!(opened(&view(true)).contains("stays closed"));
    }
}
