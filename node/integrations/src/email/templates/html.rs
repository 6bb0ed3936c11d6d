//! Writes the HTML of a mail: one table with inline styles. It loads nothing from elsewhere.

use super::View;

pub(super) fn write(view: &View) -> String {
    let mut html = format!(
        "<!doctype html>\n<html lang=\"en\">\n<head><meta charset=\"utf-8\">\n\
         <meta name=\"viewport\" content=\"width=device-width,initial-scale=1\">\n<title>{}</title></head>\n\
         <body style=\"font-family:sans-serif;line-height:1.4;color:#222;max-width:36em;overflow-wrap:anywhere\">\n",
        escape(&view.subject),
    );
    for paragraph in &view.paragraphs {
        html.push_str(&format!("<p>{}</p>\n", lines(paragraph)));
    }
    if let Some(tracking) = &view.tracking {
        let parcel = format!("{} {}", escape(&tracking.carrier), escape(&tracking.number));
        let parcel = match &tracking.url {
            Some(url) => format!("<a href=\"{}\">{parcel}</a>", escape(url)),
            None => parcel,
        };
        html.push_str(&format!("<p>Tracking: {parcel}</p>\n"));
    }
    if !view.lists.is_empty() {
        html.push_str(&table(view));
    }
    if let Some((heading, rows)) = &view.place {
        html.push_str(&format!("<p><strong>{heading}</strong><br>\n{}</p>\n", lines(rows)));
    }
    html.push_str(&format!("<p>{}</p>\n</body>\n</html>\n", escape(&view.shop)));
    html
}

fn table(view: &View) -> String {
    let mut html = format!(
        "<h1 style=\"font-size:1.2em;margin-bottom:0\">Order {}</h1>\n\
         <table style=\"border-collapse:collapse;width:100%\">\n",
        escape(&view.number)
    );
    for list in &view.lists {
        let style = "text-align:left;padding:12px 0 2px";
        html.push_str(&format!("<tr><th colspan=\"2\" style=\"{style}\">{}</th></tr>\n", list.heading));
        for line in &list.lines {
            let bought = format!("{} &times; {} ({})", line.quantity, escape(&line.title), escape(&line.sku));
            html.push_str(&row(&bought, &escape(&line.total)));
        }
        if list.more > 0 {
            html.push_str(&row(&format!("and {} more", list.more), ""));
        }
    }
    for (label, amount) in &view.totals {
        html.push_str(&row(&format!("<strong>{label}</strong>"), &escape(amount)));
    }
    html + "</table>\n"
}

fn row(label: &str, amount: &str) -> String {
    format!(
        "<tr><td style=\"padding:2px 16px 2px 0\">{label}</td>\n\
         <td style=\"text-align:right;white-space:nowrap\">{amount}</td></tr>\n"
    )
}

fn lines(lines: &[String]) -> String {
    lines.iter().map(|line| escape(line)).collect::<Vec<_>>().join("<br>\n")
}

/// Escapes a value for text, and for attributes in double or single quotes.
fn escape(text: &str) -> String {
    let mut escaped = String::with_capacity(text.len());
    for c in text.chars() {
        match c {
            '&' => escaped.push_str("&amp;"),
            '<' => escaped.push_str("&lt;"),
            '>' => escaped.push_str("&gt;"),
            '"' => escaped.push_str("&quot;"),
            '\'' => escaped.push_str("&#39;"),
            _ => escaped.push(c),
        }
    }
    escaped
}
