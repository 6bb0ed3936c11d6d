mod alone;
mod blobs;
mod clock_skew;
mod failover;
mod forwarding;
mod membership;
mod quarantine;
mod reads;

/// `shopctl explain` has a page for each fault code that a log can contain.
#[test]
fn every_fault_has_a_page() {
    let pages: Vec<&str> = shopnode_api_types::explain::FAULT_CODES.iter().map(|page| page.code).collect();
    let own = ["certificate_expired"];
    let codes: Vec<&str> =
        storage::Fault::CODES.iter().chain(raft::Fault::CODES).copied().chain(own).collect();
    assert_eq!(pages, codes, "one page each, in their order");
}
