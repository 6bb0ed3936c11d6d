mod add_font;
mod erase_buyers;
mod issue;
mod issue_waiting;
mod remove_font;
mod set_utc_offsets;
mod update_settings;

crate::commands! {
    "invoice":
    "update_settings" => update_settings::UpdateInvoiceSettings { adds_data: false, audited: true, restore: Discard, since: 9, summary: "changed the invoice settings" },
    "set_utc_offsets" => set_utc_offsets::SetUtcOffsets { adds_data: false, audited: false, restore: Discard, since: 9 },
    "issue" => issue::IssueInvoice { adds_data: true, audited: true, restore: Discard, since: 9, summary: "issued an invoice" },
    "erase_buyers" => erase_buyers::EraseBuyers { adds_data: false, audited: false, restore: Repeat, erases: true, since: 9, summary: "erased buyers from invoices" },
    "add_font" => add_font::AddFont { adds_data: true, audited: true, restore: Discard, since: 11, summary: "added a font for invoices" },
    "remove_font" => remove_font::RemoveFont { adds_data: false, audited: true, restore: Discard, since: 11, summary: "removed a font from invoices" },
    "issue_waiting" => issue_waiting::IssueWaitingInvoices { adds_data: true, audited: false, restore: Discard, since: 12 },
}
