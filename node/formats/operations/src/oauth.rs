//! OAuth 2 and OpenID Connect.

use shop::user::Scope::{ClientsWrite, OpenId};
use shopnode_api_types::Problem;
use shopnode_api_types::oauth::{
    DeviceAuthorizationRequest, DeviceAuthorizationView, IntrospectionView, JwksView, MetadataView,
    RevokedView, SigningKeyInput, SigningKeyView, TokenErrorView, TokenQuestion, TokenRequest, TokenView,
    UserInfoView,
};

use crate::declare::operations;
use crate::headers::CHALLENGE;
use crate::input::{Id, Json, Raw};
use crate::policy::OAUTH_BYTES;
use crate::schema::{FORM, List, PROBLEM};
use crate::{Media, Policy};

operations! {
    "auth":

    /// Starts sign-in on a device without a browser.
    DeviceAuthorization: POST "/oauth/device_authorization",
        Policy::open().stateless().reads(Media::Form, Some(OAUTH_BYTES)),
        (Raw<DeviceAuthorizationRequest> as FORM)
        -> 200 "The codes": DeviceAuthorizationView,
           400 "The request is invalid": TokenErrorView | Problem as PROBLEM,
           401 "The client is unknown or revoked, or the secret is incorrect": TokenErrorView [CHALLENGE];

    /// Returns the public keys that verify access tokens and ID tokens.
    Jwks: GET "/.well-known/jwks.json", Policy::open().stateless(),
        () -> 200 "A JSON Web Key Set": JwksView;

    /// Returns the metadata of the authorization server (RFC 8414).
    OauthMetadata: GET "/.well-known/oauth-authorization-server", Policy::open().stateless(),
        () -> 200 "The metadata": MetadataView;

    /// Returns the authorization server metadata at the OpenID Connect Discovery location.
    OpenidConfiguration: GET "/.well-known/openid-configuration", Policy::open().stateless(),
        () -> 200 "The metadata": MetadataView;

    /// Revokes the grant of a refresh token or access token, including all tokens of that grant.
    ///
    /// The request also succeeds for an unknown token.
    RevokeToken: POST "/oauth/revoke", Policy::open().stateless().reads(Media::Form, Some(OAUTH_BYTES)),
        (Raw<TokenQuestion> as FORM)
        -> 200 "The token is no longer valid": RevokedView,
           400 "The request is invalid": TokenErrorView | Problem as PROBLEM,
           401 "The client is unknown or revoked, or the secret is incorrect": TokenErrorView [CHALLENGE];

    /// Returns whether a token is active.
    ///
    /// A client can introspect its own tokens. The shop's own clients can introspect all tokens.
    IntrospectToken: POST "/oauth/introspect", Policy::open().stateless().reads(Media::Form, Some(OAUTH_BYTES)),
        (Raw<TokenQuestion> as FORM)
        -> 200 "Whether the token is active, and its subject": IntrospectionView,
           400 "The request is invalid": TokenErrorView | Problem as PROBLEM,
           401 "The client is unknown or revoked, or the secret is incorrect": TokenErrorView [CHALLENGE];

    /// Issues an access token.
    ///
    /// The client sends its id and secret in the form or with HTTP Basic authentication.
    Token: POST "/oauth/token", Policy::open().stateless().reads(Media::Form, Some(OAUTH_BYTES)),
        (Raw<TokenRequest> as FORM)
        -> 200 "An access token (RFC 9068)": TokenView,
           400 "The request is invalid, or requests scopes that the client does not have": TokenErrorView | Problem as PROBLEM,
           401 "The client is unknown or revoked, or the secret is incorrect": TokenErrorView [CHALLENGE];

    /// Returns the claims about the user that the app may read.
    Userinfo: GET "/oauth/userinfo", Policy::only(OpenId).local().stateless(),
        () -> 200 "The claims": UserInfoView;

    /// Returns the claims about the user that the app may read, like GET.
    ///
    /// The token can also be sent as the form parameter `access_token` (RFC 6750, section 2.2).
    UserinfoByPost: POST "/oauth/userinfo", Policy::only(OpenId).local().stateless(),
        () -> 200 "The claims": UserInfoView;

    "clients":

    /// Lists the token signing keys, in one page.
    ListSigningKeys: GET "/admin/v1/signing-keys", Policy::staff(ClientsWrite).whole_list(),
        () -> 200 "Keys": List<SigningKeyView>;

    /// Rotates a signing key.
    ///
    /// A new key for access tokens is used immediately, and the previous key is retired. A new key for ID tokens is used
    /// after 10 minutes, so that apps can fetch it first; the key in use until then is retired at the next rotation.
    RotateSigningKey: POST "/admin/v1/signing-keys", Policy::staff(ClientsWrite).recent(),
        (Json<SigningKeyInput>) -> 201 "All keys after the rotation": List<SigningKeyView>;

    /// Deletes a signing key that may be compromised.
    ///
    /// Tokens that it signed are rejected immediately, so clients and apps must request new ones.
    RetireSigningKey: DELETE "/admin/v1/signing-keys/{id}", Policy::staff(ClientsWrite).recent(),
        (Id<String>) -> 204 "The key was deleted";

    /// Ends all links and sessions, for example after a backup has leaked.
    ///
    /// This ends the tokens of all orders, downloads, carts and previews, the sessions of customers and staff, and the refresh
    /// tokens of apps. The seal key of an earlier backup cannot make new ones. API keys, access tokens and links that unsubscribe
    /// stay valid.
    EndLinksAndSessions: DELETE "/admin/v1/links-and-sessions", Policy::staff(ClientsWrite).recent(),
        () -> 204 "All links and sessions have ended";
}
