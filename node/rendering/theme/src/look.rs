//! The rules that the shop appends to the style sheet for a design's settings.

use sha2::{Digest, Sha256};
use shop::design::{SHARED_SETTINGS, SettingValue, Values};
use shopnode_api_types::design::{Setting, SettingType, find_setting};

use crate::Accent;

/// Returns what the paths of assets have besides the accent colour to name these settings. It is the same in every theme.
pub fn look_hash(settings: &Values) -> Option<String> {
    let own = Vec::from_iter(settings.iter().filter(|(name, _)| !SHARED_SETTINGS.contains(&name.as_str())));
    if own.is_empty() {
        return None;
    }
    let hash = Sha256::digest(serde_json::to_vec(&own).ok()?);
    Some(hash.iter().take(8).map(|byte| format!("{byte:02x}")).collect())
}

pub(crate) fn colour(declared: &[Setting], values: &Values, name: &str) -> Option<Accent> {
    Accent::parse(find_setting(declared, name)?.value_in(values)?.text()?)
}

/// No value needs escaping, because [`Setting::value_in`] returns only colours, options and the URLs of uploads for these types.
pub(crate) fn rules(declared: &[Setting], values: &Values, accent: Accent) -> String {
    let mut faces = String::new();
    let mut variables = String::new();
    for setting in declared {
        let name = format!("set-{}", setting.name.replace('_', "-"));
        let value = match (setting.kind, setting.value_in(values)) {
            _ if setting.name == "accent" => accent.to_string(),
            (SettingType::Colour, Some(SettingValue::Text(colour))) => colour.clone(),
            (SettingType::Number, Some(SettingValue::Number(number))) => number.to_string(),
            (SettingType::Font, Some(SettingValue::Text(url))) if url.starts_with('/') => {
                faces += &format!("@font-face{{font-family:{name};src:url({url});font-display:swap}}\n");
                format!("{name},system-ui,sans-serif")
            }
            (SettingType::Font, Some(SettingValue::Text(option))) => format!("var(--font-{option})"),
            _ => continue,
        };
        variables += &format!("--{name}:{value};");
    }
    let [light, dark] = [["background", "surface"], ["dark_background", "dark_surface"]]
        .map(|names| Vec::from_iter(names.iter().filter_map(|name| colour(declared, values, name))));
    // A shop that has only the storefront's settings keeps its colours.
    let in_dark = if look_hash(values).is_some() { accent.inverted_if_black() } else { accent };
    format!("{faces}:root{{{variables}}}\n{}", accent.rules(&light, in_dark, &dark))
}
