//! Images in the sizes that storefronts request.

use prometheus::{Error, IntCounterVec, IntGauge};

use super::Register;

#[derive(Debug)]
pub struct ImageMetrics {
    scaled: IntCounterVec,
    kept: IntGauge,
}

/// What became of an image that had to be scaled.
#[derive(Debug, Clone, Copy)]
pub enum ScaledOutcome {
    Scaled,
    /// The uploaded file is sent: it is small, damaged, or of a kind that is not scaled.
    AsUploaded,
    /// Too many others had to be scaled.
    Busy,
}

impl ScaledOutcome {
    const ALL: [Self; 3] = [Self::Scaled, Self::AsUploaded, Self::Busy];

    const fn label(self) -> &'static str {
        match self {
            Self::Scaled => "scaled",
            Self::AsUploaded => "as_uploaded",
            Self::Busy => "busy",
        }
    }
}

impl ImageMetrics {
    pub(super) fn new(register: &Register) -> Result<ImageMetrics, Error> {
        let scaled = register.counters(
            "images_scaled_total",
            "Images that this node had to scale for a request, by outcome.",
            &["outcome"],
        )?;
        for outcome in ScaledOutcome::ALL {
            scaled.with_label_values(&[outcome.label()]);
        }
        let kept = register.gauge(
            "scaled_images_size_bytes",
            "Bytes of scaled images cached on this node; at most storage.scaled_images_mb.",
        )?;
        Ok(ImageMetrics { scaled, kept })
    }

    /// Counts an image that had to be scaled.
    pub fn scaled(&self, outcome: ScaledOutcome) {
        self.scaled.with_label_values(&[outcome.label()]).inc();
    }

    pub fn kept(&self, bytes: u64) {
        self.kept.set(bytes as i64);
    }
}
