//! Writes the plain text of an email, for email clients without HTML and for people who prefer text.

use super::View;

/// The width of the column with the products, in characters.
const WIDTH: usize = 52;

pub(super) fn write(view: &View) -> String {
    let mut blocks: Vec<Vec<String>> = view.paragraphs.clone();
    if let Some(tracking) = &view.tracking {
        let parcel = format!("Tracking: {} {}", tracking.carrier, tracking.number);
        blocks.push([parcel].into_iter().chain(tracking.url.clone()).collect());
    }
    if !view.lists.is_empty() {
        blocks.push(vec![format!("Order {}", view.number)]);
    }
    for list in &view.lists {
        let mut block = vec![list.heading.to_owned()];
        for line in &list.lines {
            block.push(row(&format!("{} x {} ({})", line.quantity, line.title, line.sku), &line.total));
        }
        block.extend((list.more > 0).then(|| format!("and {} more", list.more)));
        blocks.push(block);
    }
    blocks.push(view.totals.iter().map(|(label, amount)| row(label, amount)).collect());
    if let Some((heading, rows)) = &view.place {
        blocks.push([&[(*heading).to_owned()], rows.as_slice()].concat());
    }
    blocks.push(vec![view.shop.clone()]);
    let blocks = blocks.iter().filter(|block| !block.is_empty()).map(|block| block.join("\n") + "\n");
    blocks.collect::<Vec<_>>().join("\n")
}

/// Returns a row of the table. A label that is too long for its column gets a line of its own.
fn row(label: &str, amount: &str) -> String {
    if amount.is_empty() {
        label.to_owned()
    } else if label.chars().count() > WIDTH {
        format!("{label}\n{:WIDTH$}  {amount:>16}", "")
    } else {
        format!("{label:WIDTH$}  {amount:>16}")
    }
}
