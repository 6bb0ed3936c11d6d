//! Generates man pages and shell completions from a binary's command line. Both binaries include this file.
//! Their hidden subcommand `documents DIR` calls it, and `packaging/build` runs that.

use std::fs::{File, create_dir_all};
use std::io;
use std::path::Path;

use clap::Command;
use clap_complete::Shell;

/// Writes `DIR/man/NAME[-VERB…].SECTION` and `DIR/completions/{NAME.bash,_NAME,NAME.fish}`.
///
/// # Errors
/// When a file cannot be written.
pub fn write(command: &Command, section: &str, directory: &Path) -> io::Result<()> {
    let mut built = command.clone();
    built.build();
    let pages = directory.join("man");
    create_dir_all(&pages)?;
    write_pages(&built, section, &pages)?;

    let completions = directory.join("completions");
    create_dir_all(&completions)?;
    let name = command.get_name().to_owned();
    for shell in [Shell::Bash, Shell::Zsh, Shell::Fish] {
        clap_complete::generate_to(shell, &mut shown(command), &name, &completions)?;
    }
    Ok(())
}

/// Returns the command without its hidden subcommands. The completion generators do not skip them, and clap
/// cannot remove a subcommand.
fn shown(command: &Command) -> Command {
    let verbs = command.get_subcommands().filter(|verb| !verb.is_hide_set()).cloned();
    Command::new("").args(command.get_arguments().cloned()).subcommands(verbs).disable_help_subcommand(true)
}

fn write_pages(command: &Command, section: &str, directory: &Path) -> io::Result<()> {
    // A built command's display name is also the name of its page: shopctl-order-list.
    let name = command.get_display_name().unwrap_or(command.get_name()).to_owned();
    // No date, so that the page is reproducible.
    let man = clap_mangen::Man::new(command.clone()).title(name.to_uppercase()).section(section).date("");
    man.render(&mut File::create(directory.join(format!("{name}.{section}")))?)?;
    for verb in command.get_subcommands().filter(|verb| !verb.is_hide_set()) {
        write_pages(verb, section, directory)?;
    }
    Ok(())
}
