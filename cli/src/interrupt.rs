//! The effect of Ctrl-C at the moment.

use std::cell::RefCell;
use std::rc::Rc;

use crate::failure::Failure;

/// The effect of Ctrl-C, which depends on what is in progress.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Meaning {
    /// Nothing is lost: shopctl stops.
    Stop,
    /// A change was sent (with this key), and its response has not arrived yet.
    InDoubt(Option<String>),
    /// Ctrl-C is the normal end of this verb.
    End,
    /// Work continues at the server; the text names it.
    GoesOn(String),
}

/// The current effect, shared by the sender of requests and the signal handler.
#[derive(Debug, Clone)]
pub struct Interrupt(Rc<RefCell<Meaning>>);

impl Default for Interrupt {
    fn default() -> Self {
        Self(Rc::new(RefCell::new(Meaning::Stop)))
    }
}

impl Interrupt {
    pub fn means(&self, meaning: Meaning) {
        *self.0.borrow_mut() = meaning;
    }

    /// Returns how the verb ends if Ctrl-C comes now.
    pub fn end(&self) -> Result<(), Failure> {
        match self.0.borrow().clone() {
            Meaning::End => Ok(()),
            Meaning::Stop => Err(Failure::Failed("interrupted".into())),
            Meaning::GoesOn(what) => Err(Failure::Failed(format!("interrupted; {what}"))),
            Meaning::InDoubt(key) => {
                Err(Failure::Unknown { key, reason: "interrupted before the response arrived".into() })
            }
        }
    }
}
