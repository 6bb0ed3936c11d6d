//! The pages for staff: signing in, here or at the company's provider, accepting an invitation, and a member's own account.

mod account;
mod confirm;
mod held;
mod invitation;
mod login;
mod outside;
mod passkeys;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use qrcode::QrCode;
use qrcode::render::svg;
use serde::Serialize;
use shop::Code;
use shopnode_api_types::staff::TotpView;
use shopnode_gateway::{Problem, Routes};

pub use self::held::StaffForms;

/// Where a member goes on who has only signed in.
const HOME: &str = "/console";
const ACCOUNT: &str = "/console/account";
/// The width of a QR code, in pixels. Phones read it from a screen at arm's length.
const QR_PIXELS: u32 = 240;

pub fn routes(routes: Routes) -> Routes {
    let routes = login::routes(routes);
    let routes = confirm::routes(routes);
    let routes = invitation::routes(routes);
    let routes = outside::routes(routes);
    let routes = passkeys::routes(routes);
    account::routes(routes)
}

/// A secret for an authenticator app, as a page shows it.
#[derive(Serialize)]
struct App {
    /// The address of the QR code's image, which contains the image itself.
    qr: String,
    /// The secret in groups of four letters, for people who type it.
    secret: String,
    /// Opens the app on the same phone.
    link: String,
}

impl App {
    fn of(totp: &TotpView) -> Result<Self, Problem> {
        let link = totp.url.reveal();
        let code = QrCode::new(link).map_err(|error| {
            tracing::error!(%error, "a QR code could not be generated");
            Problem::new(Code::Internal, "the QR code could not be generated")
        })?;
        let image = code.render::<svg::Color<'_>>().min_dimensions(QR_PIXELS, QR_PIXELS).build();
        let mut secret = String::new();
        for (place, letter) in totp.secret.reveal().chars().enumerate() {
            if place > 0 && place.is_multiple_of(4) {
                secret.push(' ');
            }
            secret.push(letter);
        }
        Ok(Self {
            qr: format!("data:image/svg+xml;base64,{}", STANDARD.encode(image)),
            secret,
            link: link.clone(),
        })
    }
}

/// Returns a problem with the names that the forms have for its fields. The texts for `code` are those of mailed codes.
fn named(problem: Problem) -> Problem {
    problem.renamed("/code", "/factor").renamed("/invitation", "/code")
}
