//! Finds the valid name that is most similar to a mistyped one.

/// The least Jaro-Winkler similarity of a suggestion. A less similar one would mislead more than it helps.
const SIMILAR_ENOUGH: f64 = 0.75;

/// Returns the candidate most similar to `name`, or `None` when none is similar enough.
///
/// Jaro-Winkler similarity tolerates swapped letters and favours a common beginning, which fits typing errors.
pub fn nearest<'a>(name: &str, candidates: impl IntoIterator<Item = &'a str>) -> Option<&'a str> {
    // Names are compared without regard to case.
    let name = name.to_lowercase();
    candidates
        .into_iter()
        .map(|candidate| (strsim::jaro_winkler(&name, &candidate.to_lowercase()), candidate))
        .filter(|(similarity, _)| *similarity >= SIMILAR_ENOUGH)
        .max_by(|(left, _), (right, _)| left.total_cmp(right))
        .map(|(_, candidate)| candidate)
}

#[cfg(test)]
mod tests {
    use super::nearest;

    const NAMES: [&str; 4] = ["http.listen", "http.body_limit_bytes", "cluster.listen", "mail.from"];

    fn check(name: &str, expect: Option<&str>) {
        assert_eq!(nearest(name, NAMES), expect, "{name}");
    }

    #[test]
    fn finds_what_was_meant_and_nothing_else() {
        check("htpp.listen", Some("http.listen"));
        check("http.lisen", Some("http.listen"));
        check("http.body_limit", Some("http.body_limit_bytes"));
        check("cluster.lsiten", Some("cluster.listen"));
        check("zzz", None);
        check("", None);
    }
}
