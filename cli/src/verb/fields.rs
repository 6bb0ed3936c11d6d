//! Puts the values of arguments into a request.

use std::path::{Path, PathBuf};

use serde_json::{Value, json};
use shop::calendar::Date;
use shopnode_api_types::pricing::Bound;
use shopnode_operations::{self as op, Operation};

use super::Request;
use super::argument::{self, Argument, Arity, Content, Sent, Setting};
use crate::failure::Failure;
use crate::subcommands::{image_url, input};

impl Request<'_> {
    pub(super) async fn fill(&mut self) -> Result<(), Failure> {
        if let Some((field, value)) = self.call.preset {
            self.set(&[field], constant(value));
        }
        let mut arguments = self.arguments.clone();
        // Options override a patch file, and nothing is uploaded before all files have been read.
        arguments.sort_by_key(|argument| match argument.content() {
            Some(Content::Patch) => 0,
            _ if argument.is_image() => 2,
            _ => 1,
        });
        for argument in arguments {
            let Some(sent) = argument.sent else { continue };
            let mut values = self.values(argument, sent)?;
            if let Some(bound) = argument.bound()
                && let Some(date) = values.first().and_then(|value| text(value).parse::<Date>().ok())
            {
                values = vec![self.bound_of(date, bound).await?];
            }
            match sent.field {
                _ if values.is_empty() => {}
                None => self.ids.extend(values.iter().map(text)),
                Some(field) => self.add(argument, field, values).await?,
            }
        }
        Ok(())
    }

    /// Sets a field, and makes the objects that lead to it.
    pub fn set(&mut self, path: &[&str], value: Value) {
        let mut place = &mut self.fields;
        for name in path {
            if !place.is_object() {
                *place = json!({});
            }
            place = &mut place[*name];
        }
        *place = if self.call.is_clearing && value == "" { Value::Null } else { value };
    }

    /// Removes a field from the top of the request, and returns it.
    pub fn take(&mut self, name: &str) -> Option<Value> {
        self.fields.as_object_mut()?.remove(name)
    }

    /// Returns the text of an argument: as it is sent, or else as it was typed.
    pub fn argument(&self, name: &str) -> Option<String> {
        match self.arguments.iter().find(|argument| argument.name == name)?.sent {
            Some(Sent { field: None, .. }) if self.ids.len() == 1 => self.ids.first().cloned(),
            Some(sent) => (sent.values)(self.matches, name).ok()?.first().map(text),
            None => Some(self.matches.get_raw(name)?.next()?.to_string_lossy().into_owned()),
        }
    }

    fn values(&self, argument: &Argument, sent: Sent) -> Result<Vec<Value>, Failure> {
        if argument.arity == Arity::Flag {
            let value = argument.sends().map_or(Value::Bool(true), constant);
            return Ok(Vec::from_iter(self.is_given(argument.name).then_some(value)));
        }
        let Some(content) = argument.content() else { return (sent.values)(self.matches, argument.name) };
        let Some(file) = argument::optional::<PathBuf>(self.matches, argument.name)? else {
            return Ok(Vec::new());
        };
        Ok(vec![match content {
            Content::Text => input::text(&file)?.into(),
            Content::Html => input::body(&file)?.into(),
            Content::Json => input::json(&file)?,
            Content::Patch => input::object(&file)?,
            Content::Secret(prompt) => input::secret(self.context, &file, prompt)?.into(),
        }])
    }

    /// In `field`, `$name` stands for the value of another argument, and a final `*` for the name of each pair.
    async fn add(&mut self, argument: &Argument, field: &str, mut values: Vec<Value>) -> Result<(), Failure> {
        let name = |part: &str| match part.strip_prefix('$') {
            Some(other) => self.argument(other).unwrap_or_default(),
            None => part.to_owned(),
        };
        let names = Vec::from_iter(field.split('.').filter(|part| !matches!(*part, "" | "*")).map(name));
        let path = Vec::from_iter(names.iter().map(String::as_str));
        if field.ends_with('*') {
            for pair in values {
                let value = self.uploaded(argument, pair[1].clone()).await?;
                self.set(&[&path[..], &[text(&pair[0]).as_str()]].concat(), value);
            }
        } else if argument.arity != Arity::Many {
            let value = self.uploaded(argument, values.pop().unwrap_or_default()).await?;
            self.set(&path, value);
        } else if self.call.route.method.is_safe() {
            self.set(&path, Vec::from_iter(values.iter().map(text)).join(",").into());
        } else {
            self.set(&path, if self.call.is_clearing { filled(values) } else { values.into() });
        }
        Ok(())
    }

    async fn bound_of(&self, date: Date, bound: Bound) -> Result<Value, Failure> {
        let client = &self.context.client;
        // The client notes the zone of each response.
        match client.get(&op::GetTimeZone.at([]), &()).await {
            Ok(_) => {}
            // The shop is older, or the credential is a partner's.
            Err(Failure::Refused(refusal)) if matches!(refusal.status, 403 | 404) => {
                self.context
                    .output
                    .say(&format!("warning: the shop does not name its time zone, so {date} is read in UTC"));
            }
            Err(failure) => return Err(failure),
        }
        Ok(json!(client.zone().bound_of(date, bound)))
    }

    async fn uploaded(&self, argument: &Argument, value: Value) -> Result<Value, Failure> {
        if !argument.is_image() {
            return Ok(value);
        }
        Ok(image_url(self.context, Path::new(""), &text(&value)).await?.into())
    }
}

impl Argument {
    pub(super) fn content(&self) -> Option<Content> {
        self.settings.iter().find_map(|setting| match setting {
            Setting::Reads(content) => Some(*content),
            _ => None,
        })
    }

    pub(super) fn sends(&self) -> Option<&'static str> {
        self.settings.iter().find_map(|setting| match setting {
            Setting::Sends(value) => Some(*value),
            _ => None,
        })
    }

    fn bound(&self) -> Option<Bound> {
        self.settings.iter().find_map(|setting| match setting {
            Setting::Day(bound) => Some(*bound),
            _ => None,
        })
    }

    fn is_image(&self) -> bool {
        self.settings.iter().any(|setting| matches!(setting, Setting::Image))
    }
}

pub(super) fn constant(declared: &str) -> Value {
    serde_json::from_str(declared).unwrap_or_else(|_| declared.into())
}

fn text(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}

/// Trims the items of a list and leaves out the empty ones, so that an empty value makes an empty list.
fn filled(items: Vec<Value>) -> Value {
    let trimmed = |item: Value| item.as_str().map(|text| text.trim().into()).unwrap_or(item);
    items.into_iter().map(trimmed).filter(|item| item != "").collect()
}
