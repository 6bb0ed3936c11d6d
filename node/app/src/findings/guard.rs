//! Finds guard rules that an earlier release accepted, but that protect nothing.

use shop::guard::guard;
use shopnode_api_types::cluster::FindingView;
use shopnode_api_types::guard::unmet_condition;
use storage::{Fault, View};

use super::rules::finding;

pub fn find(view: &View<'_>) -> Result<Vec<FindingView>, Fault> {
    let findings = guard(view)?.rules.into_iter().filter_map(|rule| {
        let cause = format!("guard rule {}: {}", rule.name, unmet_condition(&rule)?.cause);
        Some(finding("guard_rule_ineffective", None, cause, format!("shopctl guard remove {}", rule.name)))
    });
    Ok(findings.collect())
}
