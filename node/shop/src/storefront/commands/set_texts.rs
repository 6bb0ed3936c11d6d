use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use storage::Read;

use crate::command::Execute;
use crate::storefront::{
    Event, FileHash, InvoiceTexts, LanguageTexts, OwnLanguage, OwnLanguagesTable, OwnTexts, is_on_invoices,
    own_languages,
};
use crate::{Code, Ctx, Halt, Outcome, Rejection};

const MAX_LANGUAGES: usize = 50;
/// The keys and texts of one language. One command can replace them all.
pub const MAX_LANGUAGE_BYTES: usize = 230 * 1024;

/// Changes the merchant's own texts of a language. A language that is left without any is removed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SetTexts {
    pub language: String,
    /// Whether the own texts that `texts` does not name are removed.
    pub replace: bool,
    /// `None` removes a text.
    pub texts: BTreeMap<String, Option<String>>,
}

impl Execute for SetTexts {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let before = ctx.tx.get::<LanguageTexts>(&self.language)?.unwrap_or_default().texts;
        let mut texts = if self.replace { BTreeMap::new() } else { before.clone() };
        for (key, text) in &self.texts {
            match text {
                Some(text) => texts.insert(key.clone(), text.clone()),
                None => texts.remove(key),
            };
        }
        if texts == before {
            return Ok(Outcome::Done);
        }
        let mut all = own_languages(&*ctx.tx)?;
        all.0.remove(&self.language);
        if all.0.len() >= MAX_LANGUAGES {
            let detail =
                format!("a shop can have its own texts in at most {MAX_LANGUAGES} languages: remove one");
            return Err(Rejection::new(Code::LimitReached, detail).into());
        }
        if texts.iter().map(|(key, text)| key.len() + text.len()).sum::<usize>() > MAX_LANGUAGE_BYTES {
            let detail = format!("a language can have at most {} KiB of texts", MAX_LANGUAGE_BYTES >> 10);
            return Err(Rejection::new(Code::LimitReached, detail).into());
        }
        if texts.is_empty() {
            ctx.tx.delete::<LanguageTexts>(&self.language)?;
        } else {
            let own = OwnTexts { language: self.language.clone(), texts };
            let mut shown = own.clone();
            shown.texts.retain(|key, _| is_on_invoices(key));
            let invoice_texts = (!shown.texts.is_empty()).then(|| hash(&shown));
            if let Some(hash) = &invoice_texts {
                ctx.tx.put::<InvoiceTexts>(hash, &shown)?;
            }
            ctx.tx.put::<LanguageTexts>(&self.language, &own)?;
            let name = own.texts.get("language.name").cloned();
            all.0.insert(self.language.clone(), OwnLanguage { name, hash: hash(&own), invoice_texts });
        }
        ctx.tx.put::<OwnLanguagesTable>(&(), &all)?;
        ctx.emit(crate::Event::Storefront(Event::LanguageUpdated { language: self.language.clone() }));
        Ok(Outcome::Done)
    }
}

fn hash(own: &OwnTexts) -> FileHash {
    let parts = own.texts.iter().flat_map(|(key, text)| [key, text]).chain([&own.language]);
    let add =
        |hash: Sha256, part: &String| hash.chain_update((part.len() as u64).to_be_bytes()).chain_update(part);
    parts.fold(Sha256::new(), add).finalize().into()
}
