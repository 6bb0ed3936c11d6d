//! The first page, the examples and `shopctl help`.

use clap::{Arg, ArgMatches, Command};

const FIRST_PAGE: &str = include_str!("first_page.txt");
/// One command on each line. A process test runs them in this order against a new shop.
const EXAMPLES: &str = include_str!("examples.txt");

pub fn add(root: Command) -> Command {
    // clap's own `help` would appear under every noun, with a man page for each.
    let help = Command::new("help")
        .about("Explain a command")
        .arg(Arg::new("command").value_name("COMMAND").num_args(1..).help("Such as `order refund`"));
    root.override_help(FIRST_PAGE).subcommand(help).mut_subcommands(|noun| with_examples(noun, "shopctl"))
}

/// Returns the command line with `--help` that a `shopctl help …` stands for.
pub fn requested(matches: &ArgMatches) -> Option<Vec<&str>> {
    let words = matches.subcommand_matches("help")?.get_many::<String>("command").into_iter().flatten();
    let words = words.map(String::as_str).filter(|word| !word.starts_with('-'));
    Some(["shopctl"].into_iter().chain(words).chain(["--help"]).collect())
}

/// A noun's page has the examples of all its verbs.
fn with_examples(command: Command, parent: &str) -> Command {
    let path = format!("{parent} {}", command.get_name());
    let prefix = format!("{path} ");
    let examples = Vec::from_iter(EXAMPLES.lines().filter(|line| *line == path || line.starts_with(&prefix)));
    if examples.is_empty() {
        return command;
    }
    command
        .after_help(format!("Examples:\n  {}", examples.join("\n  ")))
        .mut_subcommands(|verb| with_examples(verb, &path))
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn the_first_page_has_every_noun_and_option_on_one_screen() {
        let root = crate::command();
        let groups =
            FIRST_PAGE.lines().skip_while(|line| *line != "Nouns:").take_while(|line| !line.is_empty());
        let mut listed = Vec::from_iter(groups.flat_map(|line| line.split_whitespace().skip(1)));
        let mut nouns =
            Vec::from_iter(root.get_subcommands().filter(|noun| !noun.is_hide_set()).map(Command::get_name));
        listed.sort_unstable();
        nouns.sort_unstable();
        assert_eq!(listed, nouns);
        for option in root.get_arguments().filter_map(Arg::get_long) {
            assert!(FIRST_PAGE.contains(&format!("--{option} ")), "{option}");
        }
        assert!(FIRST_PAGE.lines().count() <= 32);
        assert!(FIRST_PAGE.lines().all(|line| line.len() <= 80));
    }

    #[test]
    fn each_example_is_in_the_help_of_its_command() {
        let root = crate::command();
        let mut pages = BTreeSet::new();
        for example in EXAMPLES.lines() {
            let mut words = example.split(' ').skip(1);
            let mut command = &root;
            while let Some(verb) = words.next().and_then(|word| command.find_subcommand(word)) {
                command = verb;
            }
            let page = command.clone().term_width(100).render_help().to_string();
            assert!(page.contains(example), "{example}\n{page}");
            pages.insert(page);
        }
        assert!(pages.len() >= 40, "{}", pages.len());
    }
}
