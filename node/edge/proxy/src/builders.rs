//! Lets one request build a response while others for the same response wait. So a popular page that has
//! changed is made once, and not hundreds of times.

use std::collections::HashMap;
use std::sync::{Mutex, MutexGuard, PoisonError};

use tokio::sync::watch;

/// The responses that are being built. There are at most as many as requests in flight.
#[derive(Debug, Default)]
pub struct Builders(Mutex<HashMap<Box<str>, watch::Receiver<()>>>);

/// The right to build a response. When it is dropped, the requests that wait go on.
#[derive(Debug)]
pub struct Building<'a> {
    builders: &'a Builders,
    key: Box<str>,
    _ends: watch::Sender<()>,
}

impl Builders {
    /// Returns the right to build the response. If another request builds it, the error ends with that request.
    pub fn begin(&self, key: &str) -> Result<Building<'_>, watch::Receiver<()>> {
        let mut in_flight = self.lock();
        if let Some(ended) = in_flight.get(key) {
            return Err(ended.clone());
        }
        let (_ends, ended) = watch::channel(());
        in_flight.insert(key.into(), ended);
        Ok(Building { builders: self, key: key.into(), _ends })
    }

    fn lock(&self) -> MutexGuard<'_, HashMap<Box<str>, watch::Receiver<()>>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Drop for Building<'_> {
    fn drop(&mut self) {
        self.builders.lock().remove(&self.key);
    }
}

#[cfg(test)]
mod tests {
    use super::Builders;

    #[tokio::test]
    async fn the_others_wait_until_the_builder_ends() {
        let builders = Builders::default();
        let building = builders.begin("/tea").unwrap();
        let mut ended = builders.begin("/tea").unwrap_err();
        assert!(builders.begin("/coffee").is_ok());
        assert!(!ended.has_changed().unwrap());
        drop(building);
        assert!(ended.changed().await.is_err());
        assert!(builders.begin("/tea").is_ok());
    }
}
