//! The other names of verbs, so that users can guess them.
//!
//! A synonym never does more than its word says. So `create` never stands for a `set` that would overwrite, and
//! `delete` never for `cancel`, which refunds.

use clap::{Arg, Command};

/// Under every noun that has only one of the two, they mean the same.
const PAIRS: [[&str; 2]; 3] = [["get", "show"], ["create", "add"], ["delete", "remove"]];

/// A noun, one of its verbs, and the standard verb that means the same.
const STANDARD: [(&str, &str, &str); 14] = [
    ("client", "revoke", "delete"),
    ("customer", "erase", "delete"),
    ("file", "upload", "set"),
    ("gift-card", "issue", "create"),
    ("guard", "add", "set"),
    ("guard", "list", "get"),
    ("settings", "show", "list"),
    ("shipping", "show", "list"),
    ("staff", "invite", "create"),
    ("staff", "role", "set"),
    ("tax", "show", "list"),
    ("token", "revoke", "delete"),
    ("upgrade", "status", "get"),
    ("view", "save", "set"),
];

/// Adds the synonyms to all verbs below `command`.
pub fn add(command: Command) -> Command {
    let noun = command.get_name().to_owned();
    let taken = Vec::from_iter(command.get_subcommands().map(|verb| verb.get_name().to_owned()));
    command.mut_subcommands(|verb| {
        let mut names = names_of(&noun, &verb);
        names.retain(|name| !taken.iter().any(|other| other == name));
        add(verb).visible_aliases(names)
    })
}

fn names_of(noun: &str, verb: &Command) -> Vec<&'static str> {
    let name = verb.get_name();
    let standard = STANDARD.iter().find(|(of, own, _)| *of == noun && *own == name).map(|(.., word)| *word);
    let pairs =
        PAIRS.into_iter().filter(|pair| pair.iter().any(|word| *word == name || Some(*word) == standard));
    let mut names = Vec::from_iter(pairs.flatten());
    let unpaired = standard.filter(|word| !names.contains(word));
    names.extend(unpaired);
    // Somebody who types `tax remove` to see its usage must not lose all rates.
    if names.contains(&"delete") && !verb.get_arguments().any(Arg::is_required_set) {
        return Vec::new();
    }
    names
}

#[cfg(test)]
mod tests {
    use super::*;

    fn resolve<'a>(root: &'a Command, line: &str) -> Option<&'a str> {
        line.split(' ').try_fold(root, |command, word| command.find_subcommand(word)).map(Command::get_name)
    }

    fn check_pairs(noun: &Command) {
        for pair in PAIRS {
            let [first, second] = pair.map(|word| noun.find_subcommand(word).is_some());
            let deletes_all = noun.get_name() == "tax" && pair[0] == "delete";
            assert!(first == second || deletes_all, "{} {pair:?}", noun.get_name());
        }
        noun.get_subcommands().for_each(check_pairs);
    }

    #[test]
    fn the_standard_verbs_and_their_synonyms_exist() {
        let root = crate::command();
        check_pairs(&root);
        for (noun, verb, standard) in STANDARD {
            assert_eq!(resolve(&root, &format!("{noun} {standard}")), Some(verb), "{noun}");
        }
        for noun in
            "product category field page article promotion customer staff client webhook extension".split(' ')
        {
            for verb in ["list", "get", "create", "set", "delete"] {
                assert!(resolve(&root, &format!("{noun} {verb}")).is_some(), "{noun} {verb}");
            }
        }
    }

    #[test]
    fn a_guess_does_no_more_than_it_says() {
        let root = crate::command();
        assert_eq!(resolve(&root, "category remove"), Some("remove"));
        assert_eq!(resolve(&root, "page add"), Some("create"));
        for guess in ["tax remove", "order delete", "stock add", "label create", "file add", "stripe remove"]
        {
            assert_eq!(resolve(&root, guess), None, "{guess}");
        }
    }
}
