//! The HTTP gateway of the node. `pipeline.rs` shows the path of a request: through `steps/` to the handler of its
//! route in `api`.
//!
//! The gateway owns connections, limits, authentication, authorization, problems, idempotency keys and the freshness
//! of reads. It never decides about an order, a price or stock; `shop` does. It keeps no state that a restart must
//! preserve.

pub mod cache;
pub mod connection;
pub mod consent;
mod handler;
mod pipeline;
pub mod state;
pub mod steps;

#[cfg(any(test, feature = "testing"))]
pub mod testing;
pub mod traffic;
pub mod upstream;
mod viewer;
pub mod visit;

pub use cache::{SURROGATE_KEY, ValidUntil};
pub use connection::listener::Listener;
pub use connection::serve::serve;
pub use connection::tls::{CertificateError, CertificateWatch, IssuedCertificate, Tls};
pub use handler::body::{Json, MaybeJson, Raw, Upload, media_type};
pub use handler::call::Call;
pub use handler::conditional::{expected_revision, optional_revision, tagged};
pub use handler::cookies;
pub use handler::erased::{Methods, get, post};
pub use handler::file_body::{FileBody, UploadTurn};
pub use handler::pieces::{read_pieces, send_private_file};
pub use handler::problem::{OwnErrorBody, PROBLEM_JSON, Problem};
pub use handler::query::{PathId, PathIds, Query, form_pairs, form_text, parse_id};
pub use handler::range::ranged;
pub use handler::reader::{Reader, Wishes, is_page};
pub use handler::reading::Reading;
pub use handler::response::{CommandResult, INDEX, ReadResult, Tagged, json, unexpected, url_value};
pub use handler::stream::{BodyWriter, File, download, streamed};
pub use pipeline::Pipeline;
pub use shopnode_operations::{Access, Field, Media, Policy};
pub use state::app::{App, Resources};
pub use state::private_files::PrivateFileStore;
pub use steps::authenticate::{has_staff_pass, signed_in_customer, signed_in_member};
pub use steps::authorize::{RECENT_S, recent_sign_in, recent_staff, unauthenticated};
pub use steps::balance::{Balance, ForPeers, serve_peers};
pub use steps::closed_shop::storefront_access;
pub use steps::console_host::is_console_host;
pub use steps::guard::{Countries, Guard};
pub use steps::hygiene::ClientAddress;
pub use steps::limits::MAX_CONCURRENT_REQUESTS;
pub use steps::observe::REQUEST_ID;
pub use steps::rate_limit::exchange as exchange_limits;
pub use steps::route::{Routes, refuse_unknown};
pub use steps::verify;
pub use steps::waiting_room::{
    Place as WaitingPlace, orders_need_ticket, place as place_in_waiting_room, ticket_for_order,
};
pub use upstream::UpstreamProxy;
pub use viewer::Viewer;
