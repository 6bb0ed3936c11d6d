//! What an email says about the files of its order.

use shop::email::Kind;
use shop::order::downloads::{self, Access};
use shopnode_theme::format;
use storage::Fault;

use super::page::{Page, Row};
use super::{Facts, HIDDEN};

impl Facts<'_> {
    /// Adds the links to each kind of email that can follow from the command with which an order becomes paid, and to
    /// that of their release.
    pub(super) fn add_downloads(&self, page: &mut Page, kind: Kind) -> Result<(), Fault> {
        use Kind::{
            Adjusted, Confirmed, DownloadReleased, Edited, Invoice, PartlyCanceled, PaymentReceived, Shipped,
        };
        if !matches!(
            kind,
            Confirmed
                | PaymentReceived(_)
                | Invoice(_)
                | Edited(_)
                | Adjusted
                | PartlyCanceled
                | Shipped(_)
                | DownloadReleased(_)
        ) {
            return Ok(());
        }
        let texts = &self.frame.texts;
        // The link itself checks the test mode.
        for download in downloads::of_order(self.view, self.order, self.at, true)? {
            if matches!(download.access, Access::Unpaid | Access::PreOrder) {
                let title =
                    self.order.lines[usize::from(download.position)].title.replace(char::is_control, " ");
                let day = download.available_on.map(|day| texts.date(&day.to_string())).unwrap_or_default();
                let name = if download.access == Access::Unpaid { "unpaid" } else { "pre_order" };
                page.paragraphs.push(format!("{title}: {}", texts.say("downloads", name, &[("day", &day)])));
            }
            let Some(base) = self.site.base.filter(|_| download.access.has_links()) else { continue };
            for file in &download.files {
                let path = match self.site.downloads {
                    Some(tokens) => {
                        tokens.download_path(self.id, self.order.link_generation, download.position, file)
                    }
                    None if self.site.lists_unsigned_files => format!("/{HIDDEN}"),
                    None => continue,
                };
                let label = format!("{} ({})", file.1.name, texts.file_size(file.1.bytes));
                page.downloads.push(Row { label, value: format!("{base}{path}") });
            }
        }
        // The waiver holds only if it is confirmed on a durable medium (Directive 2011/83/EU, Article 8(7)).
        if let Some(at) = self.order.withdrawal_waived_at.filter(|_| kind == Confirmed) {
            let time = format::moment(at, self.settings.time_zone.as_deref(), texts);
            let values = [("time", time.as_str()), ("consent", texts.get("downloads", "waiver"))];
            page.paragraphs.push(texts.say("downloads", "waiver_confirmed", &values));
        }
        Ok(())
    }
}
