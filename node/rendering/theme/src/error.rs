/// A detail can quote a value of any size.
const MAX_DETAIL_CHARS: usize = 300;

/// What is wrong with a theme, and where.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{file}{}: {detail}", line.map(|line| format!(":{line}")).unwrap_or_default())]
pub struct ThemeError {
    pub file: String,
    pub line: Option<usize>,
    pub detail: String,
}

impl ThemeError {
    pub(crate) fn new(file: &str, line: Option<usize>, detail: impl Into<String>) -> Self {
        Self { file: file.to_owned(), line, detail: detail.into().chars().take(MAX_DETAIL_CHARS).collect() }
    }

    /// Describes the innermost cause, because the outer ones only say which template included which.
    pub(crate) fn of(template: &str, mut error: &minijinja::Error) -> Self {
        while let Some(cause) = std::error::Error::source(error).and_then(|cause| cause.downcast_ref()) {
            error = cause;
        }
        let detail = match (error.kind(), error.detail()) {
            (minijinja::ErrorKind::OutOfFuel, _) => {
                "the template takes too many steps: check its loops".to_owned()
            }
            // What the value could not be converted to would only distract.
            (_, Some(detail)) if detail.contains("` is undefined") => {
                let name = detail.split("` is undefined").next().and_then(|start| start.rsplit('`').next());
                format!(
                    "`{}` is undefined: check its spelling, or test it with `is defined`",
                    name.unwrap_or_default()
                )
            }
            (kind, Some(detail)) => format!("{kind}: {detail}"),
            (kind, None) => kind.to_string(),
        };
        Self::new(error.name().unwrap_or(template), error.line(), detail)
    }
}
