//! Widens a page's content security policies by what its services need.

use std::collections::{BTreeMap, BTreeSet};

use http::HeaderMap;
use http::header::{CONTENT_SECURITY_POLICY, Entry, HeaderValue};
use shop::storefront::{Service, ServiceKind};
use shopnode_gateway::steps::policy_host::path_sources;

use super::Needs;
use crate::assets;

/// The further sources of each directive.
#[derive(Default)]
struct Sources(BTreeMap<&'static str, BTreeSet<String>>);

pub fn widen(public_base: &str, headers: &mut HeaderMap, needs: &Needs<'_>) {
    let mut sources = Sources::default();
    if needs.has_video {
        sources.add("media-src", "", "'self'");
    }
    for service in needs.loads.iter().flat_map(|services| &services.list) {
        sources.add_service(service);
    }
    let Entry::Occupied(mut policies) = headers.entry(CONTENT_SECURITY_POLICY) else { return };
    for policy in policies.iter_mut() {
        let mut text = sources.added_to(policy.to_str().unwrap_or_default());
        if needs.has_banner {
            // The theme's policy limits scripts by their path.
            let banner = path_sources(public_base, &assets::paths()["consent"]);
            text = text.replace("*:*/assets/theme/", &format!("*:*/assets/theme/ {banner}"));
        }
        if let Ok(widened) = HeaderValue::try_from(text) {
            *policy = widened;
        }
    }
}

impl Sources {
    /// Google lists its hosts in "Use Tag Manager with a Content Security Policy".
    fn add_service(&mut self, service: &Service) {
        const DATA: &str = "connect-src img-src";
        let mut hosts = service.hosts.join(" ");
        let https = "https://";
        match service.kind {
            ServiceKind::GoogleAnalytics => {
                self.add("script-src", https, "*.googletagmanager.com");
                self.add("frame-src", https, "*.googletagmanager.com *.doubleclick.net");
                hosts += " *.googletagmanager.com *.google-analytics.com *.google.com *.doubleclick.net pagead2.googlesyndication.com";
            }
            ServiceKind::GoogleAds => {
                let scripts = "*.googletagmanager.com www.googleadservices.com pagead2.googlesyndication.com";
                self.add("script-src connect-src img-src", https, scripts);
                self.add("script-src", https, "googleads.g.doubleclick.net www.google.com");
                self.add("frame-src", https, "*.googletagmanager.com *.doubleclick.net");
                hosts += " google.com *.google.com *.doubleclick.net";
            }
            ServiceKind::Meta => {
                self.add("script-src", https, "connect.facebook.net");
                // The pixel may post a long event as a form into a frame.
                self.add("form-action frame-src", https, "www.facebook.com");
                hosts += " connect.facebook.net www.facebook.com";
            }
            ServiceKind::Custom => {
                hosts.extend([
                    " ",
                    service.script.as_deref().and_then(|url| url.split('/').nth(2)).unwrap_or_default(),
                ]);
                self.add("script-src style-src font-src media-src frame-src form-action", https, &hosts);
                self.add("connect-src", "wss://", &hosts);
                // Widgets bring their styles in their script.
                self.add("style-src", "", "'unsafe-inline'");
            }
        }
        self.add(DATA, https, &hosts);
    }

    /// Spaces separate the directives, and the sources.
    fn add(&mut self, directives: &'static str, scheme: &str, sources: &str) {
        for directive in directives.split(' ') {
            let sources = sources.split_whitespace().map(|source| format!("{scheme}{source}"));
            self.0.entry(directive).or_default().extend(sources);
        }
    }

    fn added_to(&self, policy: &str) -> String {
        let mut directives = Vec::from_iter(policy.split("; ").map(str::to_owned));
        for (name, sources) in &self.0 {
            let sources = String::from_iter(sources.iter().flat_map(|source| [" ", source.as_str()]));
            match directives.iter_mut().find(|directive| directive.split(' ').next() == Some(*name)) {
                Some(directive) => directive.push_str(&sources),
                // A policy without a default does not limit what it does not name.
                None if policy.starts_with("default-src") => directives.push(format!("{name}{sources}")),
                None => {}
            }
        }
        directives.join("; ")
    }
}
