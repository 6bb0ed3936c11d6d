//! The columns that an import does not read, but that change what a row means. `SKU,Price,Customer Group` is no list of public
//! prices, so a row with such a cell is refused.

use csv::StringRecord;
use shop::detail;

use super::{Notes, truth};

/// What the rows of a file state.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Topic {
    /// Prices, in any file.
    Prices,
    /// Prices in a list of SKUs. There, `Region` is a condition. In a product file it may describe a wine.
    PriceList,
    Stock,
    StockList,
    /// Products, pages, collections or menus, by their handles.
    Content,
    Redirects,
    Orders,
    Parcels,
}

#[derive(Debug, PartialEq, Eq)]
struct Rule {
    /// Empty for all files.
    topics: &'static [Topic],
    /// Headers in lower case and with only their letters (`B2B` is `bb`).
    /// A `*` at either end stands for any letters, and `name`, `id` or `code` may follow.
    names: &'static str,
    /// The cells that change nothing, besides an empty one. `true` and `false` stand for all their spellings.
    neutral: &'static [&'static str],
    effect: Effect,
}

#[derive(Debug, PartialEq, Eq)]
enum Effect {
    Error(&'static str),
    Warning(&'static str),
}

const CONDITION: Effect = Effect::Error(detail!(
    "this import sets the price for everyone, from now on: use price rules for a price with a condition, or delete this column"
));
const LOCATION: Effect = Effect::Error(detail!(
    "this stock would go to the default location: import a list with the columns SKU, Location and Stock"
));
const UNSUPPORTED: Effect = Effect::Error(detail!(
    "this cell changes what the row means, and the import cannot apply it: remove the row, or delete the column to import it anyway"
));

const RULES: &[Rule] = &[
    Rule {
        topics: &[Topic::Prices],
        names: "customergroup* customertag* customertype pricegroup pricelist* pricetier pricelevel userrole group \
                validfrom validto validtill validuntil kundengruppe preisgruppe preisliste gültigab gültigbis",
        neutral: &["all", "all groups", "everyone"],
        effect: CONDITION,
    },
    Rule {
        topics: &[Topic::PriceList],
        names: "*customer* *kunde* *client* *klant* groups gruppe händler* groupe grupo gruppo groep bb wholesale trade member members \
                list role segment tier company catalog market country region area areas land *channel store website \
                from to until start* *start *starts end ends* enddate saleend* promoend* valid* expires* \
                datefrom dateto fromdate todate effective* ab von bis",
        neutral: &["all", "all groups", "everyone"],
        effect: CONDITION,
    },
    Rule {
        topics: &[Topic::Prices],
        names: "moq minq* minimumq* fromq* quantityfrom qtyfrom *break tierq* abmenge mindestmenge staffel*",
        neutral: &["0", "1"],
        effect: CONDITION,
    },
    Rule {
        topics: &[Topic::Prices],
        names: "currency pricecurrency währung devise moneda valuta",
        neutral: &[],
        effect: UNSUPPORTED,
    },
    Rule {
        topics: &[Topic::PriceList],
        names: "discount* rabatt* pricetype taxincluded includestax vatincluded",
        neutral: &["0", "0%", "fixed"],
        effect: UNSUPPORTED,
    },
    Rule {
        topics: &[Topic::PriceList, Topic::StockList],
        names: "unit uom unitofmeasure per priceper priceunit einheit preiseinheit mengeneinheit",
        neutral: &["1", "ea", "each", "item", "pc", "pcs", "piece", "unit", "st", "stk", "stück"],
        effect: UNSUPPORTED,
    },
    Rule {
        topics: &[Topic::Stock],
        names: "location inventorylocation warehouse* sourcecode standort lagerort",
        neutral: &["default"],
        effect: LOCATION,
    },
    Rule {
        topics: &[Topic::StockList],
        names: "store branch site depot lager filiale entrepôt almacén magazzino magazijn",
        neutral: &["default"],
        effect: LOCATION,
    },
    Rule {
        topics: &[Topic::Stock],
        names: "*inventoryadjust adjust adjustment* movement* delta relative",
        neutral: &["false", "set", "absolute"],
        effect: UNSUPPORTED,
    },
    Rule {
        topics: &[Topic::StockList],
        names: "mode direction eta expected* arrival* deliverydate lieferdatum",
        neutral: &["set", "absolute"],
        effect: UNSUPPORTED,
    },
    Rule {
        topics: &[],
        names: "*command action operation aktion",
        neutral: &["merge", "replace", "update", "upsert", "set"],
        effect: UNSUPPORTED,
    },
    Rule {
        topics: &[],
        names: "delete deleted remove ignore skip löschen",
        neutral: &["false"],
        effect: UNSUPPORTED,
    },
    Rule {
        topics: &[Topic::Content, Topic::Redirects],
        names: "status visible visibility active enabled online aktiv sichtbar",
        neutral: &["true", "active", "enabled", "public", "publish", "published", "visible", "301"],
        effect: UNSUPPORTED,
    },
    Rule {
        topics: &[Topic::Content, Topic::Redirects],
        names: "hidden draft private disabled archived locale language storeview* sprache regex",
        neutral: &["false"],
        effect: UNSUPPORTED,
    },
    Rule {
        topics: &[Topic::Redirects],
        names: "code statuscode type redirecttype matchtype",
        neutral: &["301", "308", "permanent", "url", "exact"],
        effect: UNSUPPORTED,
    },
    Rule { topics: &[Topic::Orders], names: "test testorder", neutral: &["false"], effect: UNSUPPORTED },
    Rule {
        topics: &[Topic::Parcels],
        names: "*sku artikelnummer quantityshipped shippedq* partial* void* cancel* storn* return isreturn* returnlabel retoure",
        neutral: &["false"],
        effect: UNSUPPORTED,
    },
    Rule {
        topics: &[Topic::Content],
        names: "optionlinkedto",
        neutral: &[],
        effect: Effect::Warning(detail!(
            "Shopify exports this option's values as handles, like size-5, and shoppers see them that way: check the values"
        )),
    },
    Rule {
        topics: &[Topic::Content],
        names: "included*",
        neutral: &["true"],
        effect: Effect::Warning(detail!("markets are not imported: the product is sold wherever you ship")),
    },
];

/// Returns whether a header is among `names`, which are written as in [`Rule::names`].
pub(crate) fn is_among(header: &str, names: &str) -> bool {
    let header = header.to_lowercase().replace(|c: char| !c.is_alphabetic(), "");
    let stem = ["name", "id", "code"].into_iter().find_map(|end| header.strip_suffix(end));
    names.split(' ').any(|name| {
        let letters = name.trim_matches('*');
        match (name.starts_with('*'), name.ends_with('*')) {
            (true, true) => header.contains(letters),
            (true, false) => header.ends_with(letters),
            (false, true) => header.starts_with(letters),
            (false, false) => header == letters || stem == Some(letters),
        }
    })
}

/// The place, the name and the meaning of each such column in one file.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Qualifiers(Vec<(usize, String, Meaning)>);

#[derive(Debug, Clone, PartialEq, Eq)]
enum Meaning {
    Rule(&'static Rule),
    /// It has the name of the column at this place, which is read.
    Duplicate(usize),
}

impl Qualifiers {
    /// `read` has the places of the columns that the import reads.
    pub fn of(header: &[String], read: &[usize], topics: &[Topic]) -> Self {
        let has_location = read.iter().any(|at| is_among(&header[*at], "location"));
        let applies = |rule: &&Rule| {
            let has_topic = rule.topics.is_empty() || rule.topics.iter().any(|it| topics.contains(it));
            has_topic && !(has_location && rule.effect == LOCATION)
        };
        let mut found = Vec::new();
        for (at, name) in header.iter().enumerate() {
            if read.contains(&at) || is_among(name, "meta* *metafields*") {
                continue;
            }
            let original = read.iter().copied().find(|other| header[*other].eq_ignore_ascii_case(name));
            let rule =
                || RULES.iter().filter(applies).find(|rule| is_among(name, rule.names)).map(Meaning::Rule);
            found.extend(original.map(Meaning::Duplicate).or_else(rule).map(|it| (at, name.clone(), it)));
        }
        Self(found)
    }

    pub fn has(&self, name: &str) -> bool {
        self.0.iter().any(|(_, own, _)| own == name)
    }

    /// Notes each cell that changes the row's meaning. No message repeats a cell, which may be personal data.
    pub fn check(&self, record: &StringRecord, line: u32, notes: &mut Notes) {
        let cell = |at: usize| record.get(at).unwrap_or_default().trim();
        let present = self.0.iter().take_while(|(at, ..)| *at < record.len());
        for (at, name, meaning) in present.filter(|(at, ..)| !cell(*at).is_empty()) {
            match meaning {
                Meaning::Duplicate(original) if cell(*original) == cell(*at) => {}
                Meaning::Duplicate(_) => {
                    notes.fail(
                        line,
                        name,
                        detail!("two columns have this meaning and different values: delete one"),
                    );
                }
                Meaning::Rule(rule) if rule.is_neutral(cell(*at)) => {}
                Meaning::Rule(rule) => match rule.effect {
                    Effect::Error(detail) => notes.fail(line, name, detail),
                    Effect::Warning(detail) => notes.warn(line, name, detail),
                },
            }
        }
    }
}

impl Rule {
    fn is_neutral(&self, cell: &str) -> bool {
        let mut spellings = [cell.to_lowercase()].into_iter().chain(truth(cell).map(|it| it.to_string()));
        spellings.any(|text| self.neutral.contains(&text.as_str()))
    }
}
