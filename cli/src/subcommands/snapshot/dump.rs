//! `shopctl dump`.

use std::collections::{BTreeMap, BTreeSet};
use std::io::ErrorKind;

use serde_json::json;

use super::directory::{self, Directory};
use super::dumped::Dumped;
use super::media;
use super::remote::{Remote, found};
use super::resources::RESOURCES;
use crate::context::Context;
use crate::failure::Failure;
use crate::verb::Verb;

/// Lists the files that `dump` wrote, which are the only ones that it removes.
const MANIFEST: &str = ".shopctl-files";

pub const DUMP: Verb = verb! {
    /// Write the shop's set-up to a directory, to keep it in git
    ///
    /// It has the settings, tax, shipping, price rules, promotions, collections, pages and the design, with their images. It
    /// has no products, credentials or customers. `shopctl apply` brings a shop to this state.
    "dump" => workflow(Dump)
};

arguments! {
    struct Dump {
        ..directory: Directory,
    }
}

impl Dump {
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        let earlier = self.earlier_files().map_err(Failure::Usage)?;
        let mut remote = Remote::connect(&context.client).await?;
        let mut texts = BTreeMap::new();
        let mut urls = BTreeSet::new();
        for resource in RESOURCES {
            for name in remote.names(resource).await? {
                let record = remote.get(resource, &name).await?.record;
                if !record.is_null() {
                    urls.extend(media::urls(&record));
                    texts.extend(directory::files(resource, &name, record));
                }
            }
        }
        // This marks the directory, so that an interrupted run can be repeated.
        self.write_manifest(&earlier).map_err(Failure::Failed)?;
        let mut files = BTreeSet::from_iter(texts.keys().cloned());
        for url in urls {
            let Some((name, bytes)) = found(media::download(&context.client, &url).await)? else {
                context.output.say(&format!("warning: the set-up uses {url}, which the shop does not have"));
                continue;
            };
            let file = format!("{}/{name}", directory::MEDIA);
            self.directory.write(&file, &bytes).map_err(Failure::Failed)?;
            files.insert(file);
        }
        self.copy_edited(context, &earlier, &texts).map_err(Failure::Failed)?;
        for (file, text) in &texts {
            self.directory.write(file, text.as_bytes()).map_err(Failure::Failed)?;
        }
        let removed = Vec::from_iter(earlier.difference(&files));
        for file in &removed {
            match std::fs::remove_file(self.directory.path(file).map_err(Failure::Failed)?) {
                Ok(()) => context.output.say(&format!("removed {file}")),
                Err(error) if error.kind() == ErrorKind::NotFound => {}
                Err(error) => return Err(Failure::Failed(format!("cannot remove {file}: {error}"))),
            }
        }
        self.write_manifest(&files).map_err(Failure::Failed)?;
        Dumped::write(&self.directory, &texts).map_err(Failure::Failed)?;
        if context.output.is_json() {
            return context.output.line(&json!({"written": files, "removed": removed}).to_string());
        }
        context.output.say(&format!("wrote {} files to {}", files.len(), self.directory.root.display()));
        Ok(())
    }

    /// Copies each file with edits that the shop lacks, before it is overwritten or removed.
    fn copy_edited(
        &self,
        context: &Context,
        earlier: &BTreeSet<String>,
        texts: &BTreeMap<String, String>,
    ) -> Result<(), String> {
        let dumped = Dumped::read(&self.directory);
        for file in BTreeSet::from_iter(earlier.iter().chain(texts.keys())) {
            if file.starts_with(directory::MEDIA) || !self.directory.path(file)?.exists() {
                continue;
            }
            let bytes = self.directory.bytes(file)?;
            let text = String::from_utf8_lossy(&bytes).replace("\r\n", "\n");
            if texts.get(file) != Some(&text) && !dumped.has(file, &text) {
                self.directory.write(&format!("{file}~"), &bytes)?;
                context.output.say(&format!(
                    "{file} was edited and differs from the shop: your version is now in {file}~"
                ));
            }
        }
        Ok(())
    }

    fn earlier_files(&self) -> Result<BTreeSet<String>, String> {
        let known = directory::top_level_names();
        if self.directory.path(MANIFEST)?.exists() {
            let is_known =
                |file: &&str| known.iter().any(|name| file.split('/').next() == Some(name.as_str()));
            return Ok(self.directory.text(MANIFEST)?.lines().filter(is_known).map(str::to_owned).collect());
        }
        match self.directory.list("")?.iter().find(|name| known.contains(name)) {
            Some(name) => Err(format!(
                "{} has {name}, but no {MANIFEST} from an earlier dump: choose another directory",
                self.directory.root.display()
            )),
            None => Ok(BTreeSet::new()),
        }
    }

    fn write_manifest(&self, files: &BTreeSet<String>) -> Result<(), String> {
        let lines = String::from_iter(files.iter().flat_map(|file| [file.as_str(), "\n"]));
        self.directory.write(MANIFEST, lines.as_bytes())
    }
}
