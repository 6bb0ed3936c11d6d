//! One type for all handlers. axum compiles its services again for each type of handler, and a node has hundreds.

use std::sync::Arc;

use axum::extract::Request;
use axum::handler::Handler;
use axum::response::Response;
use axum::routing::MethodRouter;
use futures::future::BoxFuture;

use crate::state::app::App;

type Responding = BoxFuture<'static, Response>;

/// A handler of any type.
#[derive(Clone)]
pub(crate) struct Erased(pub(crate) Arc<dyn Fn(Request, App) -> Responding + Send + Sync>);

impl Erased {
    fn of<T: 'static>(handler: impl Handler<T, App>) -> Self {
        Self(Arc::new(move |request, app| Box::pin(handler.clone().call(request, app))))
    }
}

impl Handler<(), App> for Erased {
    type Future = Responding;

    fn call(self, request: Request, app: App) -> Responding {
        self.0(request, app)
    }
}

/// The handlers of one page, by method.
#[derive(Clone)]
pub struct Methods(pub MethodRouter<App>);

pub fn get<T: 'static>(handler: impl Handler<T, App>) -> Methods {
    Methods(axum::routing::get(Erased::of(handler)))
}

pub fn post<T: 'static>(handler: impl Handler<T, App>) -> Methods {
    Methods(MethodRouter::new()).post(handler)
}

impl Methods {
    #[must_use]
    pub fn post<T: 'static>(self, handler: impl Handler<T, App>) -> Self {
        Self(self.0.post(Erased::of(handler)))
    }
}
