//! Probes, jobs, settings, and what the API says about itself.

use serde_json::Value;
use shop::ids::JobId;
use shop::user::Scope::{CatalogRead, SettingsWrite};
use shopnode_api_types::ErrorPage;
use shopnode_api_types::job::{JobView, JobsQuery};
use shopnode_api_types::probe::ProbeView;
use shopnode_api_types::settings::{SettingsInput, SettingsView, TimeZoneView};
use shopnode_api_types::setup::SetupView;

use crate::Policy;
use crate::declare::operations;
use crate::input::{Id, Patch, Query};
use crate::schema::{List, TEXT};

operations! {
    "operations":

    /// Explains an error code.
    ExplainError: GET "/errors/{code}", Policy::open().stateless(),
        (Id<String> = "The `code` of a problem" [example "out_of_stock"])
        -> 200 "The explanation of the code": ErrorPage;

    /// Returns this document.
    Openapi: GET "/openapi.json", Policy::open().stateless(),
        () -> 200 "The OpenAPI 3.1 document of this API": Value;

    /// Checks whether the process is alive.
    ///
    /// Restart a node that does not respond.
    Livez: GET "/livez", Policy::open().stateless(),
        () -> 200 "The process is alive": ProbeView;

    /// Checks whether the node is ready to serve requests.
    ///
    /// While the node is not ready, the response lists the reasons, and load balancers should send requests elsewhere.
    Readyz: GET "/readyz", Policy::open().stateless(),
        () -> 200 "The node is ready": ProbeView;

    /// Returns the metrics of this node.
    ///
    /// Requires a token with the scope `cluster:read`, unless the request comes from a private network and not through a proxy.
    Metrics: GET "/metrics", Policy::open().stateless(),
        () -> 200 "Prometheus text format, version 0.0.4": String as TEXT;

    "jobs":

    /// Lists jobs, newest first.
    ///
    /// Backups are listed only with the scope `backups:write` or `cluster:read`, so a page may have fewer jobs than `limit`.
    ListJobs: GET "/admin/v1/jobs", Policy::only(CatalogRead),
        (Query<JobsQuery>) -> 200 "Jobs": List<JobView>;

    /// Returns a job with its progress.
    GetJob: GET "/admin/v1/jobs/{id}", Policy::only(CatalogRead),
        (Id<JobId>) -> 200 "The job": JobView;

    "settings":

    /// Returns the current settings.
    GetSettings: GET "/admin/v1/settings", Policy::only(SettingsWrite),
        () -> 200 "The settings": SettingsView, 304 "Not modified";

    /// Updates the settings with a JSON merge patch (RFC 7396).
    PatchSettings: PATCH "/admin/v1/settings", Policy::only(SettingsWrite).conditional(),
        (Patch<SettingsInput> = "The fields to update") -> 200 "The updated settings": SettingsView;

    /// Returns the time zone in which the shop's days begin and end.
    ///
    /// Unlike the settings, it needs no scope.
    GetTimeZone: GET "/admin/v1/time-zone", Policy::any_staff(),
        () -> 200 "The time zone": TimeZoneView;

    /// Checks what the shop still lacks for selling.
    ///
    /// Products, shipping, tax and payments are checked with a quote for a guest at the shop's own address.
    GetSetup: GET "/admin/v1/setup", Policy::staff(SettingsWrite),
        () -> 200 "The checklist": SetupView;
}
