//! Invoices and credit notes.

use shop::ids::{InvoiceId, OrderId};
use shop::invoice::MAX_FONT_BYTES;
use shop::user::Scope::{OrdersEdit, OrdersPlace, OrdersRead, OrdersView, SettingsWrite};
use shopnode_api_types::invoice::{InvoiceSettingsView, InvoiceView, InvoicesQuery, IssueInvoiceInput};
use shopnode_api_types::invoice_font::InvoiceFontView;
use shopnode_api_types::private_file::PrivateFileBytes;
use shopnode_api_types::{Empty, Problem};
use storage::BlobHash;

use crate::declare::operations;
use crate::input::{Id, MaybeJson, Named, Patch, Query, Unread};
use crate::schema::{BYTES, List, PDF, PROBLEM, XML, ZIP};
use crate::{Field, Media, Policy};

operations! {
    "invoices":

    /// Lists invoices and credit notes, newest first.
    ///
    /// With `kind`, a page can be short or empty and still have a next page.
    ListInvoices: GET "/admin/v1/invoices", Policy::only(OrdersView),
        (Query<InvoicesQuery>) -> 200 "Invoices and credit notes": List<InvoiceView>;

    /// Returns an invoice or a credit note.
    GetInvoice: GET "/admin/v1/invoices/{id}", Policy::only(OrdersView),
        (Named<InvoiceId>) -> 200 "The document": InvoiceView;

    /// Returns an invoice or a credit note as PDF/A-3 with embedded Factur-X data.
    GetInvoicePdf: GET "/admin/v1/invoices/{id}/pdf", Policy::only(OrdersView).download(),
        (Named<InvoiceId>) -> 200 "The file": String as PDF;

    /// Returns an invoice or a credit note as a Cross Industry Invoice (EN 16931).
    GetInvoiceXml: GET "/admin/v1/invoices/{id}/xml", Policy::only(OrdersView).download(),
        (Named<InvoiceId>)
        -> 200 "The file": String as XML, 409 "EN 16931 cannot express this document": Problem as PROBLEM;

    /// Exports up to 50,000 invoices and credit notes as a ZIP archive of PDFs.
    ///
    /// It accepts the filters of the list, without `limit` and `cursor`, and requires `customers:read`. The archive has the folders
    /// `invoices`, `credit-notes` and `test`.
    ExportInvoices: GET "/admin/v1/exports/invoices", Policy::only(OrdersRead).download(),
        (Query<InvoicesQuery>) -> 200 "The file": String as ZIP;

    /// Invoices all of an order now, or replaces its invoices, and emails the customer.
    ///
    /// Use it for an order from before invoices were switched on, for a buyer who pays against an invoice, or with `replace` after
    /// correcting the billing address.
    IssueInvoice: POST "/admin/v1/orders/{id}/invoices", Policy::only(OrdersEdit).key_required(),
        (Named<OrderId>, MaybeJson<IssueInvoiceInput>) -> 201 "The new documents, oldest first": List<InvoiceView>;

    /// Emails an invoice or a credit note to the address that its order has now.
    ResendInvoice: POST "/admin/v1/invoices/{id}/resend", Policy::only(OrdersEdit).key_required(),
        (Named<InvoiceId>, MaybeJson<Empty>) -> 204 "The email is queued";

    /// Returns the settings of invoices, and the next numbers.
    GetInvoiceSettings: GET "/admin/v1/invoice-settings", Policy::only(SettingsWrite),
        () -> 200 "The settings": InvoiceSettingsView;

    /// Updates the settings of invoices with a JSON merge patch (RFC 7396).
    ///
    /// Documents that are issued do not change.
    PatchInvoiceSettings: PATCH "/admin/v1/invoice-settings", Policy::only(SettingsWrite).conditional(),
        (Patch<InvoiceSettingsView> = "The fields to update; null resets a field")
        -> 200 "The updated settings": InvoiceSettingsView;

    /// Returns the PDF of an invoice for an invented order. It uses up no number.
    GetSampleInvoice: GET "/admin/v1/invoice-settings/sample", Policy::only(SettingsWrite).download(),
        () -> 200 "The file": String as PDF, 409 "The seller's details are incomplete": Problem as PROBLEM;

    /// Lists the fallback fonts of new invoices, in the order in which they are tried.
    ListInvoiceFonts: GET "/admin/v1/invoice-fonts", Policy::only(SettingsWrite).whole_list(),
        () -> 200 "The fonts": List<InvoiceFontView>;

    /// Adds a fallback font for new invoices.
    AddInvoiceFont: POST "/admin/v1/invoice-fonts", Policy::only(SettingsWrite).reads(Media::Any, Some(MAX_FONT_BYTES)),
        (Unread<PrivateFileBytes> as BYTES = "A TrueType or OpenType file of at most 32 MB")
        -> 201 "The font, even if it was already added": InvoiceFontView;

    /// Stops using a font for new invoices. Issued documents keep it.
    RemoveInvoiceFont: DELETE "/admin/v1/invoice-fonts/{id}", Policy::only(SettingsWrite),
        (Id<BlobHash, String> = "The SHA-256 of the file") -> 204 "The font was removed";

    "store":

    /// Lists the invoices and credit notes of one of the caller's own orders in one page, oldest first.
    ListOwnInvoices: GET "/store/v1/orders/{id}/invoices",
        Policy::guest_or(OrdersPlace).looks_at(&[Field::OrderToken]).whole_list(),
        (Id<OrderId>) -> 200 "The documents. An erased order has none": List<InvoiceView>;

    /// Returns an invoice or a credit note of one of the caller's own orders as PDF.
    GetOwnInvoicePdf: GET "/store/v1/orders/{id}/invoices/{invoice_id}/pdf",
        Policy::guest_or(OrdersPlace).looks_at(&[Field::OrderToken]).download(),
        (Id<OrderId>, Id<InvoiceId>) -> 200 "The file": String as PDF;
}
