//! The setup checklist. No progress is stored: each step is checked against the state, and `purchase.rs` tries those that a
//! shopper needs.

mod free_shipping;
mod purchase;
mod tax_ids;

use shop::catalog::Slug;
use shop::email::{self, email_settings};
use shop::invoice::{IssueOn, invoicing};
use shop::order::queries::{Filter, list};
use shop::pricing::Area;
use shop::pricing::tax::Tax;
use shop::settings::{Settings, SetupStep, settings};
use shop::storefront::{Access, StorefrontSettings, page, storefront};
use shop::user::Address;
use shop::{Detail, detail};
use shopnode_api_types::cluster::ClusterView;
use shopnode_api_types::country::Country;
use shopnode_api_types::setup::{SetupGap, SetupStatus, SetupStepView, SetupView};
use shopnode_gateway::{App, Call, Problem, ReadResult};
use shopnode_theme::address::AddressFormat;
use storage::{Fault, Read, View};

pub(crate) use self::free_shipping::is_shipping_undecided;
use self::purchase::Purchase;
pub use self::purchase::{Sample, sample};
use crate::findings::{are_on_the_only_disk, has_recent_backup};
use crate::invoices::fonts::missing_in_samples;

/// Checks each step that applies to this shop.
///
/// # Errors
/// As [`Call::read`].
pub async fn check_setup(call: &Call) -> Result<ReadResult<SetupView>, Problem> {
    let app = call.app.clone();
    let cluster = call.app.cluster.view().await;
    let in_samples = sample_invoices(call).await?;
    call.read(move |view| steps(&app, view, &cluster, in_samples)).await
}

fn steps(
    app: &App,
    view: &View<'_>,
    cluster: &ClusterView,
    in_samples: Vec<Gap>,
) -> Result<SetupView, Problem> {
    let settings = settings(view)?;
    let front = storefront(view)?.settings;
    let address = front.identity.address.as_ref();
    let country = Country::of(&settings).or_else(|| Country::read(&address?.country).ok());
    let purchase =
        Purchase::attempt(app, view, &settings, address.filter(|address| missing_part(address).is_none()))?;
    let has_orders = !list(view, Filter::default(), None, 1)?.items.is_empty();
    let all = [
        (SetupStep::Country, own_country(&settings, address.filter(|_| !has_orders))),
        (SetupStep::Address, identity(&settings, address)),
        (SetupStep::TimeZone, time_zone(&settings)),
        (SetupStep::Product, purchase.product()),
        (SetupStep::Shipping, purchase.shipping()),
        (SetupStep::Tax, purchase.tax()),
        (SetupStep::Payments, purchase.payments(view)?),
        (SetupStep::Email, mail(app, view)?),
        (SetupStep::LegalPages, legal_pages(view, country)?),
        (SetupStep::Invoices, invoices(view, address)?.into_iter().chain(in_samples).collect()),
        (SetupStep::Backups, backups(app, view, cluster)?),
        (SetupStep::Order, unless(has_orders, detail!("no order has been placed"))),
        (SetupStep::Open, open(&front, &purchase, view)?),
    ];
    let steps = all.into_iter().filter(|(step, _)| match step {
        SetupStep::LegalPages | SetupStep::Open => app.storefront.is_none(),
        _ => true,
    });
    let steps = steps.map(|(step, gaps)| {
        let status = match (gaps.is_empty(), settings.skipped_setup_steps.contains(&step)) {
            (true, _) => SetupStatus::Done,
            (false, true) => SetupStatus::Skipped,
            (false, false) => SetupStatus::Incomplete,
        };
        let own = || path(step).to_owned();
        let missing =
            gaps.into_iter().map(|gap| SetupGap { detail: gap.detail, path: gap.path.unwrap_or_else(own) });
        SetupStepView { step, status, path: own(), missing: missing.collect() }
    });
    Ok(SetupView { steps: steps.collect() })
}

fn path(step: SetupStep) -> &'static str {
    match step {
        SetupStep::Country | SetupStep::TimeZone => "/console/settings/shop#region",
        SetupStep::Address => "/console/settings/shop",
        SetupStep::Product => "/console/products/new",
        SetupStep::Shipping => "/console/settings/shipping",
        SetupStep::Tax => "/console/settings/tax",
        SetupStep::Payments => "/console/settings/payments",
        SetupStep::Email => "/console/settings/email",
        SetupStep::LegalPages => "/console/pages",
        SetupStep::Invoices => "/console/settings/invoices?suggest=true",
        SetupStep::Backups => "/console/cluster",
        SetupStep::Order => "/console/orders",
        SetupStep::Open => "/console/settings/shop#storefront",
    }
}

struct Gap {
    detail: Detail,
    /// `None`: the step's own page.
    path: Option<String>,
}

fn gap(detail: impl Into<Detail>) -> Vec<Gap> {
    vec![Gap { detail: detail.into(), path: None }]
}

fn gap_at(path: impl Into<String>, detail: impl Into<Detail>) -> Vec<Gap> {
    vec![Gap { detail: detail.into(), path: Some(path.into()) }]
}

fn unless(is_met: bool, detail: &'static str) -> Vec<Gap> {
    if is_met { Vec::new() } else { gap(detail) }
}

/// Returns the field that an address lacks, or has wrong, for shipping and tax in its country.
pub fn missing_part(address: &Address) -> Option<&'static str> {
    let place = Area::of(address);
    let fields = AddressFormat::of(&address.country).fields(&address.country);
    let lacks_code = place.postal_code().is_empty() && fields.contains(&("postal_code", true));
    place.lacks_region().then_some("region").or(lacks_code.then_some("postal_code"))
}

fn own_country(settings: &Settings, address: Option<&Address>) -> Vec<Gap> {
    match (settings.country.as_deref(), address.map(|address| address.country.as_str())) {
        (None, _) => gap(detail!("the shop has no country")),
        (Some(country), Some(found)) if found != country => gap(detail!(
            "your address is in {found}, but the shop has the defaults of {country}",
            found,
            country
        )),
        _ => Vec::new(),
    }
}

fn identity(settings: &Settings, address: Option<&Address>) -> Vec<Gap> {
    match address {
        None => gap(detail!("customers cannot see who sells: the shop has no legal name and address")),
        Some(address) if missing_part(address).is_some() => {
            gap(detail!("the address lacks its state or postal code"))
        }
        Some(_) => {
            unless(settings.store_name != Settings::default().store_name, detail!("the shop has no name"))
        }
    }
}

fn time_zone(settings: &Settings) -> Vec<Gap> {
    let Some(zone) = settings.time_zone.as_deref() else {
        return gap(detail!("reports and invoices count their days in UTC"));
    };
    let is_guess = Country::of(settings).is_some_and(|it| it.has_several_time_zones && it.time_zone == zone);
    if is_guess && !settings.skipped_setup_steps.contains(&SetupStep::TimeZone) {
        return gap(detail!("your country has several time zones, and the shop has assumed {zone}", zone));
    }
    Vec::new()
}

fn mail(app: &App, view: &View<'_>) -> Result<Vec<Gap>, Fault> {
    if !app.sends_email() {
        return Ok(gap(detail!(
            "customers get no confirmation and cannot sign in: the shop has no mail server"
        )));
    }
    if app.connections.configured_sender().is_none()
        && email_settings(view)?.settings.sender.address.is_none()
    {
        return Ok(gap(detail!("the shop has no sender address of its own")));
    }
    let newest = email::queries::list(view, None, None, 1)?.items;
    let has_failed = newest.iter().any(|(_, mail)| matches!(mail.state, email::State::Failed { .. }));
    Ok(unless(!has_failed, detail!("the latest email could not be sent")))
}

fn legal_pages(view: &View<'_>, country: Option<Country>) -> Result<Vec<Gap>, Fault> {
    // Article 5 of Directive 2000/31/EC.
    let needs_notice = country.is_some_and(|country| country.is_in_eea);
    let pages = [
        ("legal-notice", detail!("the legal notice is missing")),
        ("privacy-policy", detail!("the privacy policy is missing")),
        ("terms-of-service", detail!("the terms of service are missing")),
        ("refund-policy", detail!("the refund policy is missing")),
    ];
    let mut gaps = Vec::new();
    for (name, detail) in pages.into_iter().skip(usize::from(!needs_notice)) {
        let Ok(slug) = name.parse::<Slug>() else { continue };
        match page(view, &slug)? {
            None => gaps.extend(gap_at(format!("/console/pages/-/new?policy={name}"), detail)),
            Some(page) if page.content.body.trim().is_empty() => {
                gaps.extend(gap_at(format!("/console/pages/{name}"), detail));
            }
            Some(_) => {}
        }
    }
    Ok(gaps)
}

fn invoices(view: &View<'_>, address: Option<&Address>) -> Result<Vec<Gap>, Fault> {
    let own = invoicing(view)?.settings;
    if own.issue_on == IssueOn::Never {
        return Ok(gap(detail!("the shop issues no invoices")));
    }
    let is_european =
        |it: &&Address| it.country == "GB" || Country::read(&it.country).is_ok_and(|it| it.is_in_eea);
    let Some(address) = address.filter(is_european) else { return tax_ids::gaps(view, &own) };
    let has_entry = own.company.number.is_some() || own.company.register.is_some() || own.footer.is_some();
    let needs_entry = is_company(&address.name);
    let mut gaps = unless(
        has_entry || !needs_entry,
        detail!("your legal name is that of a company, but invoices lack its entry in the business register"),
    );
    gaps.extend(unless(
        own.exemption_note.is_some() || view.get::<Tax>(&())?.is_some(),
        detail!("the shop charges no tax, and its invoices do not say why"),
    ));
    Ok(gaps)
}

async fn sample_invoices(call: &Call) -> Result<Vec<Gap>, Problem> {
    if call.read_records(|view| Ok(invoicing(view)?)).await?.value.settings.issue_on == IssueOn::Never {
        return Ok(Vec::new());
    }
    Ok(match missing_in_samples(call).await {
        Ok(characters) if characters.is_empty() => Vec::new(),
        Ok(characters) => gap_at(
            "/console/settings/fonts",
            detail!(
                "a sample invoice shows codes instead of {characters}: add a font that has them",
                characters
            ),
        ),
        Err(problem) => gap(problem.detail().clone()),
    })
}

/// Returns whether a legal name ends in a common legal form. A sole trader may have no entry in a register.
fn is_company(name: &str) -> bool {
    const FORMS: &str = "ab ag bv eurl gmbh kg limited llp ltd nv plc sa sarl sas sasu sl spa srl ug oo";
    let last = name.split_whitespace().skip(1).last().unwrap_or_default().replace('.', "");
    FORMS.split(' ').any(|form| form.eq_ignore_ascii_case(&last))
}

fn backups(app: &App, view: &View<'_>, cluster: &ClusterView) -> Result<Vec<Gap>, Fault> {
    if are_on_the_only_disk(cluster, app.backups.shares_disk_with_data()) {
        let detail = detail!(
            "the backups are on the same disk as the shop: ask your admin to follow `shopctl explain backup_on_same_disk`"
        );
        return Ok(unless(false, detail));
    }
    if cluster.nodes.iter().all(|node| node.backup.is_none()) {
        let detail =
            detail!("the shop has no recent backup: ask your admin to follow `shopctl explain backup_off`");
        return Ok(unless(has_recent_backup(view, app.clock.now())?, detail));
    }
    let is_current = (cluster.archive()).is_some_and(|(_, archive)| {
        archive.backup_at.is_some() && !archive.is_behind && archive.error.is_none()
    });
    Ok(unless(is_current, detail!("backups are configured, but are not up to date")))
}

fn open(front: &StorefrontSettings, purchase: &Purchase<'_>, view: &View<'_>) -> Result<Vec<Gap>, Fault> {
    Ok(match front.access {
        Access::Off => gap(detail!("the storefront is switched off")),
        Access::Password => gap(detail!("the storefront is behind a password")),
        Access::Open => unless(
            purchase.is_possible(view)?,
            detail!("the storefront is open, but your address, product, shipping or payments are incomplete"),
        ),
    })
}
