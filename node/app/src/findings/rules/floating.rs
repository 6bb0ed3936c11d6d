//! The rules for the floating address.

use shopnode_api_types::cluster::{FindingView, FloatingCondition};

use super::finding;

pub(super) fn apply(nodes: &[FloatingCondition]) -> Vec<FindingView> {
    let holder = nodes.iter().find(|node| node.is_holder);
    let mut findings: Vec<_> = nodes.iter().filter_map(|node| failing(node, holder)).collect();
    if holder.is_none() && !nodes.is_empty() {
        let cause = "no node that responds holds the floating address".to_owned();
        findings.push(finding("floating_address_unassigned", None, cause, "shopctl status"));
    }
    findings
}

fn failing(node: &FloatingCondition, holder: Option<&FloatingCondition>) -> Option<FindingView> {
    let differs = holder.filter(|holder| holder.addresses != node.addresses).map(|holder| {
        format!(
            "floating.addresses is {:?}, but node {} holds {:?}",
            node.addresses, holder.node, holder.addresses
        )
    });
    let cause = format!("on node {}, {}", node.node, node.problem.clone().or(differs)?);
    Some(finding("floating_address_failing", Some(node.node), cause, "systemctl status shopnode-address"))
}

#[cfg(test)]
mod tests {
    use super::{FloatingCondition, apply};

    #[test]
    fn a_missing_holder_and_unfit_successors_are_found() {
        let check = |change: fn(&mut Vec<FloatingCondition>), expect: &[&str]| {
            let node =
                |node| FloatingCondition { node, is_holder: node == 1, ..FloatingCondition::default() };
            let mut nodes = vec![node(1), node(2)];
            change(&mut nodes);
            assert_eq!(apply(&nodes).into_iter().map(|found| found.code).collect::<Vec<_>>(), expect);
        };
        check(|_| {}, &[]);
        check(Vec::clear, &[]);
        check(|nodes| nodes[0].is_holder = false, &["floating_address_unassigned"]);
        check(|nodes| nodes[1].problem = Some("why".into()), &["floating_address_failing"]);
        check(|nodes| nodes[1].addresses.push("192.0.2.9".into()), &["floating_address_failing"]);
    }
}
