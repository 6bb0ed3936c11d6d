//! The context of a verb, and how it reports a change.

use std::io::{self, IsTerminal};

use serde::de::DeserializeOwned;
use serde_json::Value;

use crate::client::{Answer, Client};
use crate::failure::Failure;
use crate::interrupt::Interrupt;
use crate::output::{self, Output};
use crate::table::Table;

/// Makes the sentence and the tables that report a change.
type ChangeView<'a> = dyn Fn(&Value) -> serde_json::Result<(String, Vec<Table>)> + 'a;

/// The shop, the output streams, and the effect of Ctrl-C.
#[derive(Debug)]
pub struct Context {
    pub client: Client,
    pub output: Output,
    pub interrupt: Interrupt,
}

impl Context {
    /// Reports a change: a sentence on stderr, and the changed object on stdout.
    pub fn changed<T: DeserializeOwned>(
        &self,
        answer: &Answer,
        view: impl Fn(&T) -> (String, Vec<Table>),
    ) -> Result<(), Failure> {
        self.report_change(answer, &|response| Ok(view(&output::decode(response)?)))
    }

    /// As [`Context::changed`], for a view that is made of the JSON itself.
    pub fn report_change(&self, answer: &Answer, view: &ChangeView<'_>) -> Result<(), Failure> {
        if self.output.is_json() {
            return self.output.line(&answer.body);
        }
        match output::read(&answer.body).and_then(|response| view(&response).map_err(output::unreadable)) {
            Ok((sentence, tables)) => {
                self.report(answer, &sentence);
                self.output.tables(&tables)
            }
            // The change was made, so the exit code must be that of success.
            Err(unreadable) => {
                self.report(answer, &format!("done, but {unreadable}"));
                self.output.line(&answer.body)
            }
        }
    }

    /// Reports that an object has ended: there may be nothing left to show of it.
    pub fn ended(&self, answer: &Answer, sentence: &str) -> Result<(), Failure> {
        if self.output.is_json() {
            return self.output.line(&answer.body);
        }
        self.report(answer, sentence);
        Ok(())
    }

    /// Warns of a doubt about the next change. At a terminal the user decides. A script is warned and goes
    /// on, because it was written before there was a question.
    pub async fn doubt(&self, doubt: &str, question: &str) -> Result<(), Failure> {
        if !can_ask() {
            self.output.say(&format!("warning: {doubt}"));
            return Ok(());
        }
        self.output.say(&format!("{doubt}\n{question} [y/N]"));
        let (tell, told) = tokio::sync::oneshot::channel();
        // The thread is never joined, so Ctrl-C can end shopctl while it reads.
        std::thread::spawn(move || {
            let mut line = String::new();
            let read = io::stdin().read_line(&mut line);
            tell.send(read.is_ok() && matches!(line.trim(), "y" | "Y" | "yes")).ok();
        });
        if told.await.unwrap_or(false) { Ok(()) } else { Err(Failure::Failed("nothing was changed".into())) }
    }

    fn report(&self, answer: &Answer, sentence: &str) {
        let again = if answer.replayed { " (by an earlier request with the same key)" } else { "" };
        self.output.say(&format!("{sentence}{again}"));
    }
}

/// Returns whether a person can answer a question.
pub fn can_ask() -> bool {
    io::stdin().is_terminal() && io::stderr().is_terminal()
}
