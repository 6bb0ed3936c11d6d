//! The extractor for a path parameter that is an id or a name. Only admin routes use it, because order numbers can be
//! guessed.

use axum::extract::FromRequestParts;
use http::request::Parts;
use shopnode_app::names::{Nameable, Place, resolve};
use shopnode_gateway::{Call, PathId, Problem};
use utoipa::openapi::path::{Parameter, ParameterBuilder, ParameterIn};
use utoipa::openapi::{Object, Required, Type};

/// The `{id}` of an admin route, given as an id or a name.
pub struct Named<T>(pub T);

impl<S: Send + Sync, T: Nameable> FromRequestParts<S> for Named<T> {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, state: &S) -> Result<Self, Problem> {
        let PathId(reference) = PathId::from_request_parts(parts, state).await?;
        resolve(&Call::from_request_parts(parts, state).await?, reference, Place::Path).await.map(Self)
    }
}

impl<T: Nameable> utoipa::IntoParams for Named<T> {
    fn into_params(_: impl Fn() -> Option<ParameterIn>) -> Vec<Parameter> {
        let parameter = ParameterBuilder::new()
            .name("id")
            .parameter_in(ParameterIn::Path)
            .required(Required::True)
            .description(Some(format!("The id of the {}, or its {}", T::NOUN, T::NAME)))
            .schema(Some(Object::with_type(Type::String)));
        vec![parameter.build()]
    }
}
