//! Colours as people type them.

/// Returns a colour as `#rrggbb`. It reads three or six hexadecimal digits with or without `#`, and `rgb(36, 72, 58)`.
pub(crate) fn colour(typed: &str) -> Option<String> {
    let typed = typed.trim().to_ascii_lowercase();
    if let Some(numbers) = typed.strip_circumfix("rgb(", ')') {
        let numbers = numbers.split([',', ' ']).filter(|number| !number.is_empty());
        let numbers: Vec<u8> = numbers.map(|number| number.parse().ok()).collect::<Option<_>>()?;
        let [red, green, blue] = numbers[..] else { return None };
        return Some(format!("#{red:02x}{green:02x}{blue:02x}"));
    }
    let digits = typed.trim_prefix('#');
    match digits.len() {
        _ if !digits.bytes().all(|digit| digit.is_ascii_hexdigit()) => None,
        3 => Some(std::iter::once('#').chain(digits.chars().flat_map(|digit| [digit; 2])).collect()),
        6 => Some(format!("#{digits}")),
        _ => None,
    }
}
