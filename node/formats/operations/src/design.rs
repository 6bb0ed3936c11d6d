//! The storefront's design: the values of the theme's settings, and the sections of pages.

use shop::design::Design;
use shop::user::Scope::SettingsWrite;
use shopnode_api_types::Problem;
use shopnode_api_types::design::{
    Declarations, DesignPresetInput, DesignPreviewInput, DesignRevisionInput, DesignView,
};
use shopnode_api_types::theme::ThemePreview;

use crate::Policy;
use crate::declare::operations;
use crate::input::{Json, MaybeJson, Patch};
use crate::schema::PROBLEM;

operations! {
    "storefront":

    /// Returns the design that shoppers see.
    GetDesign: GET "/admin/v1/design", Policy::only(SettingsWrite),
        () -> 200 "The live design": DesignView;

    /// Returns the settings, sections and presets that the live theme declares.
    GetDesignDeclarations: GET "/admin/v1/design/declarations", Policy::only(SettingsWrite),
        () -> 200 "The declarations": Declarations;

    /// Returns the draft of the design, or the live design if there is no draft.
    GetDesignDraft: GET "/admin/v1/design/draft", Policy::only(SettingsWrite),
        () -> 200 "The draft": DesignView;

    /// Replaces the draft.
    PutDesignDraft: PUT "/admin/v1/design/draft", Policy::only(SettingsWrite).conditional(),
        (Json<Design>) -> 200 "The draft": DesignView;

    /// Updates the draft with a JSON merge patch (RFC 7396).
    PatchDesignDraft: PATCH "/admin/v1/design/draft", Policy::only(SettingsWrite).conditional(),
        (Patch<Design> = "The values to update; null resets one, and a list of sections replaces the whole list")
        -> 200 "The draft": DesignView;

    /// Discards the draft.
    DeleteDesignDraft: DELETE "/admin/v1/design/draft", Policy::only(SettingsWrite).conditional(),
        () -> 204 "The draft was discarded";

    /// Gives the draft the look of a preset. Texts, images, links and sections do not change.
    ApplyDesignPreset: POST "/admin/v1/design/preset", Policy::only(SettingsWrite),
        (Json<DesignPresetInput>) -> 200 "The draft": DesignView, 412 "The design has another revision": Problem as PROBLEM;

    /// Creates a link that shows the shop with the latest draft, for 7 days.
    PreviewDesign: POST "/admin/v1/design/preview", Policy::only(SettingsWrite),
        (MaybeJson<DesignPreviewInput>) -> 200 "The link": ThemePreview;

    /// Makes the draft the design that shoppers see.
    PublishDesign: POST "/admin/v1/design/publish", Policy::only(SettingsWrite),
        (MaybeJson<DesignRevisionInput>)
        -> 200 "The live design": DesignView, 412 "The design has another revision": Problem as PROBLEM;

    /// Undoes the latest publication of a design. The last 10 can be undone.
    ///
    /// The replaced design becomes the draft. If there is a draft already, discard it first.
    RollBackDesign: POST "/admin/v1/design/rollback", Policy::only(SettingsWrite),
        (MaybeJson<DesignRevisionInput>)
        -> 200 "The live design": DesignView, 412 "The design has another revision": Problem as PROBLEM;

    "store":

    /// Returns the live design with the theme's defaults, without the sections of hidden pages.
    GetStoreDesign: GET "/store/v1/design", Policy::open().shows_products().same_for_all(),
        () -> 200 "The design": Design, 304 "Not modified";
}
