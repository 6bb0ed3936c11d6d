//! Configures the S3 client: address, credentials, trusted certificates and deadlines.

use std::time::Duration;

use object_store::aws::{AmazonS3, AmazonS3Builder, Checksum};
use object_store::client::{
    HttpClient, HttpConnector, HttpError, HttpRequest, HttpResponse, HttpService, ReqwestConnector,
};
use object_store::{BackoffConfig, Certificate, ClientOptions, RetryConfig};
use reqwest::header::CONTENT_RANGE;
use reqwest::{StatusCode, Url};
use shopnode_base::config::{BucketUrl, S3};
use shopnode_base::{http_client, pem};

use super::credentials::Credentials;
use super::error::{BucketError, Reason};
use crate::error::BackupError;

/// How long and how often a call is retried.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RetryPolicy {
    /// A client waits for the answer.
    Request,
    /// A background job, which must survive a minute without the server.
    Job,
}

impl RetryPolicy {
    /// Returns the deadline of one step, retries included.
    pub(super) fn limit(self) -> Duration {
        match self {
            RetryPolicy::Request => Duration::from_secs(10),
            RetryPolicy::Job => Duration::from_secs(360),
        }
    }

    /// Returns the deadline of one request, its body included. A job's deadline allows a part of 16 MiB at 140
    /// KiB a second.
    fn exchange(self) -> Duration {
        match self {
            RetryPolicy::Request => Duration::from_secs(8),
            RetryPolicy::Job => Duration::from_secs(120),
        }
    }

    fn connect(self) -> Duration {
        match self {
            RetryPolicy::Request => Duration::from_secs(3),
            RetryPolicy::Job => Duration::from_secs(10),
        }
    }

    fn retries(self) -> RetryConfig {
        let (most_s, max_retries, retry_timeout_s) = match self {
            RetryPolicy::Request => (1, 2, 6),
            // A retried request keeps its signature, which is valid for a quarter of an hour.
            RetryPolicy::Job => (15, 10, 180),
        };
        RetryConfig {
            backoff: BackoffConfig {
                init_backoff: Duration::from_millis(100),
                max_backoff: Duration::from_secs(most_s),
                base: 2.0,
            },
            max_retries,
            retry_timeout: Duration::from_secs(retry_timeout_s),
        }
    }
}

/// Creates the client for one bucket.
pub(super) fn make(
    url: &BucketUrl,
    settings: &S3,
    retry_policy: RetryPolicy,
) -> Result<AmazonS3, BackupError> {
    let file = settings.credentials_file.as_ref();
    let file = file.ok_or(BackupError::NotConfigured("no credentials file for the bucket is set"))?;
    let credentials = Credentials::read(file)?;
    let mut options = ClientOptions::new()
        .with_timeout(retry_policy.exchange())
        .with_connect_timeout(retry_policy.connect())
        .with_pool_idle_timeout(Duration::from_secs(30));
    for certificate in certificates(settings)? {
        options = options.with_root_certificate(certificate);
    }
    let mut builder = AmazonS3Builder::new()
        .with_http_connector(Connector)
        .with_bucket_name(&url.bucket)
        .with_region(&settings.region)
        .with_virtual_hosted_style_request(!settings.path_style)
        .with_access_key_id(credentials.key_id.as_str())
        .with_secret_access_key(credentials.secret.as_str())
        // Objects are deleted one at a time, because not every server has the bulk call.
        .with_disable_bulk_delete(true)
        .with_retry(retry_policy.retries());
    if settings.checksums {
        // A bucket with Object Lock refuses parts without one (Amazon S3 API Reference, "UploadPart").
        builder = builder.with_checksum_algorithm(Checksum::SHA256);
    }
    if let Some(token) = &credentials.session_token {
        builder = builder.with_token(token.as_str());
    }
    if let Some(endpoint) = &settings.endpoint {
        // The backup is signed and encrypted before it is sent. The operator decides whether the connection is
        // encrypted too.
        options = options
            .with_allow_http(endpoint.scheme() == "http")
            .with_no_system_certificates(http_client::goes_without_roots(endpoint.as_str()));
        builder = builder.with_endpoint(address(endpoint, &url.bucket, settings.path_style));
    }
    let made = builder.with_client_options(options).build();
    Ok(made.map_err(|error| BucketError::new("call", url, Reason::of(&error)))?)
}

#[derive(Debug)]
struct Connector;

impl HttpConnector for Connector {
    fn connect(&self, options: &ClientOptions) -> object_store::Result<HttpClient> {
        Ok(HttpClient::new(LenientRanges(ReqwestConnector::default().connect(options)?)))
    }
}

/// `rclone serve s3` sends a range with the status 200 instead of 206. The client still checks that it is the right range.
#[derive(Debug)]
struct LenientRanges(HttpClient);

#[async_trait::async_trait]
impl HttpService for LenientRanges {
    async fn call(&self, request: HttpRequest) -> Result<HttpResponse, HttpError> {
        let mut response = self.0.execute(request).await?;
        if response.status() == StatusCode::OK && response.headers().contains_key(CONTENT_RANGE) {
            *response.status_mut() = StatusCode::PARTIAL_CONTENT;
        }
        Ok(response)
    }
}

/// Returns the endpoint, with the bucket in its host name unless the path style is configured.
fn address(endpoint: &Url, bucket: &str, path_style: bool) -> String {
    let text = endpoint.as_str().trim_end_matches('/');
    match text.split_once("://") {
        Some((scheme, rest)) if !path_style => format!("{scheme}://{bucket}.{rest}"),
        _ => text.to_owned(),
    }
}

fn certificates(settings: &S3) -> Result<Vec<Certificate>, BackupError> {
    let Some(file) = &settings.ca_file else { return Ok(Vec::new()) };
    let text = std::fs::read(file).map_err(BackupError::io("read the certificates in", file))?;
    let unusable =
        |detail: String| BackupError::io("use the certificates in", file)(std::io::Error::other(detail));
    let found =
        Certificate::from_pem_bundle(&pem::tidy(&text)).map_err(|error| unusable(error.to_string()))?;
    if found.is_empty() {
        return Err(unusable("the file contains no PEM certificate".to_owned()));
    }
    Ok(found)
}

#[cfg(test)]
mod tests {
    use super::address;

    #[test]
    fn the_bucket_is_in_the_path_or_in_the_name() {
        let endpoint = "https://minio.example:9000/".parse().unwrap();
        assert_eq!(address(&endpoint, "shop", true), "https://minio.example:9000");
        assert_eq!(address(&endpoint, "shop", false), "https://shop.minio.example:9000");
    }
}
