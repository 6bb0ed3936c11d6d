//! Names devices after their `User-Agent`.

/// Returns the browser and the system that a `User-Agent` names. Each is empty if the shop does not know it. Most browsers name
/// others as well, so the order matters.
pub fn device(user_agent: &str) -> (&'static str, &'static str) {
    let first = |known: &[(&str, &'static str)]| {
        known.iter().find(|(mark, _)| user_agent.contains(mark)).map_or("", |(_, name)| *name)
    };
    let browser = first(&[
        ("Edg", "Edge"),
        ("OPR/", "Opera"),
        ("SamsungBrowser", "Samsung Internet"),
        ("Firefox", "Firefox"),
        ("FxiOS", "Firefox"),
        ("Chrom", "Chrome"),
        ("CriOS", "Chrome"),
        ("Safari", "Safari"),
    ]);
    let system = first(&[
        ("iPhone", "iPhone"),
        ("iPad", "iPad"),
        ("Android", "Android"),
        ("Windows", "Windows"),
        ("Mac OS", "macOS"),
        ("CrOS", "ChromeOS"),
        ("Linux", "Linux"),
    ]);
    (browser, system)
}

#[cfg(test)]
mod tests {
    use super::device;

    #[test]
    fn devices_are_known_by_their_user_agent() {
        let check = |user_agent: &str, expect| assert_eq!(device(user_agent), expect, "{user_agent}");
        check("Mozilla/5.0 (X11; Linux x86_64; rv:140.0) Gecko/20100101 Firefox/140.0", ("Firefox", "Linux"));
        let chrome = "(KHTML, like Gecko) Chrome/140.0.0.0 Safari/537.36";
        check(
            &format!("Mozilla/5.0 (Windows NT 10.0; Win64; x64) AppleWebKit/537.36 {chrome}"),
            ("Chrome", "Windows"),
        );
        check(
            &format!("Mozilla/5.0 (Linux; Android 10; K) AppleWebKit/537.36 {chrome} Edg/140.0"),
            ("Edge", "Android"),
        );
        let iphone = "Mozilla/5.0 (iPhone; CPU iPhone OS 18_0 like Mac OS X) AppleWebKit/605.1.15";
        check(
            &format!("{iphone} (KHTML, like Gecko) Version/18.0 Mobile/15E148 Safari/604.1"),
            ("Safari", "iPhone"),
        );
        check("curl/8.0", ("", ""));
    }
}
