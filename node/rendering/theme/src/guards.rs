//! Guards a merchant's template against the work that MiniJinja does not count.
//!
//! Comparing, printing or dropping a value is one step, whatever its size. A list that holds another one twice doubles in
//! size for free, and a deep one overflows the stack. So two filters of the sandbox are inserted into the source, on the same
//! lines: `_copy` counts each value that is built or stored, and `_in_time` checks the time after each tag. The few
//! constructs that would get around them are rejected.

use minijinja::machinery::{Span, Token, tokenize};

use crate::ThemeError;

/// These limit the compiler's time and recursion.
const MAX_THEME_TOKENS: usize = 200_000;
const MAX_TAG_TOKENS: usize = 500;
const MAX_FILE_ELIFS: usize = 200;
/// A slice refers to its list, so slices of slices form a chain.
const MAX_TAG_COLONS: usize = 4;

/// Returns the source with guards. `theme_tokens` counts the tokens of all files.
pub(crate) fn add(path: &str, source: &str, theme_tokens: &mut usize) -> Result<String, ThemeError> {
    let mut tag = Vec::new();
    let mut insertions = Vec::new();
    let mut elifs = 0;
    // The compiler reports syntax errors.
    for (token, span) in tokenize(source, false, Default::default()).map_while(Result::ok) {
        let reject = |detail: &str| ThemeError::new(path, Some(span.start_line as usize), detail);
        *theme_tokens += 1;
        elifs += usize::from(matches!(token, Token::Ident("elif")));
        if *theme_tokens > MAX_THEME_TOKENS {
            return Err(reject("the theme's templates are too long: remove some"));
        } else if elifs > MAX_FILE_ELIFS {
            return Err(reject("the template has too many `elif` tags: split it"));
        } else if tag.len() > MAX_TAG_TOKENS {
            return Err(reject("the tag is too long: split it with `set`"));
        }
        let in_time = match token {
            Token::TemplateData(_) => continue,
            // The tag's own end closes the added one, and keeps its effect on white space.
            Token::VariableEnd => " }}{{ ''|_in_time ",
            Token::BlockEnd => " %}{% if ''|_in_time %}{% endif ",
            _ => {
                tag.push((token, span));
                continue;
            }
        };
        guard_tag(&tag, &mut insertions)
            .map_err(|(span, detail)| ThemeError::new(path, Some(span.start_line as usize), detail))?;
        insertions.extend(tag.last().map(|(_, last)| (last.end_offset, in_time)));
        tag.clear();
    }
    // The sort is stable, so insertions at one place keep their order.
    insertions.sort_by_key(|(offset, _)| *offset);
    let mut guarded = String::new();
    let mut copied = 0;
    for (offset, text) in insertions {
        guarded.extend([&source[copied..offset as usize], text]);
        copied = offset as usize;
    }
    Ok(guarded + &source[copied..])
}

/// An open bracket.
struct Bracket {
    /// Its position in the tag.
    at: usize,
    /// Whether it starts a value, and is not a call, a subscript or the target of an assignment.
    starts_value: bool,
    is_list_or_object: bool,
}

/// Adds the insertions for one tag, which is given without its end.
fn guard_tag(
    tag: &[(Token<'_>, Span)],
    insertions: &mut Vec<(u32, &'static str)>,
) -> Result<(), (Span, &'static str)> {
    let statement = match tag {
        [(Token::BlockStart, _), (Token::Ident(name), _), ..] => *name,
        _ => "",
    };
    let mut open = Vec::<Bracket>::new();
    let mut colons = 0;
    let mut is_target = matches!(statement, "for" | "set");
    for (at, (token, span)) in tag.iter().enumerate().skip(1) {
        let before = &tag[at - 1].0;
        let reject = |detail| Err((*span, detail));
        let inside = open.last().map(|bracket| (&tag[bracket.at - 1].0, &tag[bracket.at].0));
        match token {
            Token::Tilde => return reject("themes cannot use `~`: write `a|append(b)` instead"),
            Token::Plus => return reject("themes cannot use `+`: write `a|plus(b)` instead"),
            Token::Mul | Token::Pow => return reject("themes cannot use `*`: write `a|times(b)` instead"),
            Token::Ident("changed" | "cycle")
                if matches!(before, Token::Dot) && is_called(&tag[at + 1..]) =>
            {
                return reject(
                    "themes cannot use `loop.changed` or `loop.cycle`: use `loop.previtem` or `loop.index`",
                );
            }
            Token::Ident("as") if statement == "from" => {
                return reject("themes cannot rename with `from`: write `import \"file\" as name` instead");
            }
            Token::Pipe if is_target => {
                return reject("themes cannot filter a `set` block: filter its variable instead");
            }
            Token::Assign if matches!(inside, Some((Token::Ident("default"), _))) => {
                return reject("`default` takes no named arguments");
            }
            Token::Colon if matches!(inside, Some((_, Token::BracketOpen))) => {
                colons += 1;
                if colons > MAX_TAG_COLONS {
                    return reject("the tag has too many slices: split it with `set`");
                }
            }
            Token::Ident("in") if statement == "for" => is_target = false,
            Token::Assign if is_target => {
                is_target = false;
                insertions.push((span.end_offset, "("));
            }
            // These conditions can follow each other without the end of a tag between them.
            Token::Ident("if" | "elif")
                if matches!(statement, "for" | "elif") && !matches!(before, Token::Dot) =>
            {
                insertions.push((span.end_offset, " ''|_in_time or "));
            }
            Token::ParenOpen | Token::BracketOpen | Token::BraceOpen => open.push(Bracket {
                at,
                starts_value: !is_target && !ends_operand(before),
                is_list_or_object: !matches!(token, Token::ParenOpen),
            }),
            Token::Comma => open.last_mut().into_iter().for_each(|bracket| bracket.is_list_or_object = true),
            Token::ParenClose | Token::BracketClose | Token::BraceClose => {
                if let Some(bracket) =
                    open.pop().filter(|bracket| bracket.starts_value && bracket.is_list_or_object)
                {
                    insertions.extend([(tag[bracket.at].1.start_offset, "("), (span.end_offset, "|_copy)")]);
                }
            }
            _ => {}
        }
    }
    if statement == "set" && !is_target {
        insertions.extend(tag.last().map(|(_, last)| (last.end_offset, ")|_copy")));
    }
    Ok(())
}

/// Returns whether the tokens after a name call it. `(a.b)()` is the same as `a.b()`.
fn is_called(rest: &[(Token<'_>, Span)]) -> bool {
    matches!(rest.iter().find(|(token, _)| !matches!(token, Token::ParenClose)), Some((Token::ParenOpen, _)))
}

/// A statement's name counts as an operand. That leaves a list after it unguarded, but no such statement stores its value.
fn ends_operand(token: &Token<'_>) -> bool {
    match token {
        Token::Ident(name) => !["in", "if", "else", "and", "or", "not"].contains(name),
        Token::Str(_) | Token::String(_) | Token::Int(_) | Token::Int128(_) | Token::Float(_) => true,
        Token::ParenClose | Token::BracketClose | Token::BraceClose => true,
        _ => false,
    }
}
