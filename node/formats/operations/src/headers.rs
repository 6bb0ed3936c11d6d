//! The header fields that only some responses have.

use crate::Header;

pub(crate) const CHALLENGE: Header =
    Header { name: "WWW-Authenticate", about: "The authentication challenge", is_optional: false };

pub(crate) const INVOICES_KEPT_UNTIL: Header = Header {
    name: "Shopnode-Invoices-Kept-Until",
    about: "The last day on which invoices keep the name and address, if there are any",
    is_optional: true,
};
