use std::io::Cursor;

use shop::catalog::{Backorder, Content, Status};
use shop::job::JobError;
use shop::money::Currency;

use super::text::{html, plain};
use crate::import::tests::parse;
use crate::import::{FieldSupport, Hints, Survey};

fn places(notes: &[JobError]) -> Vec<String> {
    notes.iter().map(|note| format!("{} {}", note.row, note.column)).collect()
}

fn variants(product: &Content) -> Vec<String> {
    let variants = product.variants.iter();
    variants.map(|variant| format!("{} {}", variant.options.join("/"), variant.prices[0].amount)).collect()
}

#[test]
fn products_keep_their_variations_prices_and_stock() {
    let file = r#"ID,Type,SKU,Name,Published,Short description,Description,Date sale price ends,In stock?,Stock,Backorders allowed?,Weight (lbs),Sale price,Regular price,Categories,Images,Parent,Attribute 1 name,Attribute 1 value(s),Attribute 1 visible,Attribute 1 global,Attribute 2 name,Attribute 2 value(s)
7,variation,,Hood - Red,1,,,,1,4,0,,,45,,https://x.example/r.jpg,id:6,Colour,Red,,1,Size,
6,variable,,Hood &amp; Co,1,Warm,One\nTwo\n\nThree,,1,,0,1.5,,,"Clothing > Hoodies, Salt\, Pepper","https://x.example/1.jpg, https://x.example/2.jpg",,Colour,"Red, Blue",1,1,Size,"S, M"
8,variation,H-RM,Hood - Red M,1,,,,1,3,notify,.5,40,50,,,id:6,Colour,Red,,1,Size,M
9,variation,H-B,Hood - Blue,0,,,,1,,0,,,45,,,id:6,Colour,Blue,,1,Size,S
10,"simple, virtual",CAP,Name,'-1,,,2026-01-01,0,,0,,1,.5,Uncategorized,,,,,,,,
11,simple,CAP-2,Name,1,,,,1,,0,,,2,,,,,,,,,
12,grouped,SET,Set,1,,,,1,,0,,,,,,,,,,,,
13,variation,,Lost,1,,,,1,,0,,,1,,,GONE,Colour,Red,,1,,
14,simple,ODD,Odd,1.5,,,,1,,0,,,2,,,,,,,,,
15,variable,MUG,Mug,1,,,,1,,0,,,,,,,Colour,Red,1,1,Size,S
16,variation,,Mug,1,,,,1,,0,,,3,,,MUG,Color,Red,,1,Size,S
"#;
    let import = parse(file.as_bytes(), Currency::EUR);
    assert_eq!(places(&import.errors), ["8 Type", "9 Parent", "10 Published", "12 Attribute name"]);
    assert_eq!(places(&import.warnings), ["5 Published", "6 Sale price"]);
    let [hood, cap, other] = &import.products[..] else { panic!("{import:#?}") };
    assert_eq!(
        (hood.title.as_str(), hood.description.as_str()),
        ("Hood & Co", "<p>Warm</p><p>One<br>Two</p><p>Three</p>")
    );
    assert_eq!(variants(hood), ["Red/M 4000", "Red/S 4500"]);
    let on_sale = &hood.variants[0];
    let any = &hood.variants[1];
    assert_eq!((on_sale.details.compare_at[0].amount, on_sale.backorder), (5_000, Backorder::Allow));
    assert_eq!([on_sale.details.weight_grams, any.details.weight_grams], [Some(227), Some(680)]);
    assert_eq!(
        (hood.category_title.as_deref(), hood.details.categories.len(), hood.images.len()),
        (Some("Hoodies"), 2, 3)
    );
    assert_eq!(
        (cap.status, variants(cap), cap.variants[0].details.needs_shipping),
        (Status::Draft, vec![" 50".to_owned()], false)
    );
    assert_eq!(
        (cap.slug.as_str(), other.slug.as_str(), other.variants[0].details.tracks_stock),
        ("name", "name-2", false)
    );
    let stock = Vec::from_iter(import.stock.iter().map(|counted| (counted.sku.as_str(), counted.on_hand)));
    assert_eq!(stock, [("H-RM", 3), ("hood-co-Red-S", 4), ("CAP", 0)]);
}

#[test]
fn tax_classes_become_categories() {
    let file =
        "ID,Type,SKU,Name,Tax status,Tax class,Regular price,Parent,Attribute 1 name,Attribute 1 value(s)
1,simple,MUG,Mug,taxable,,1,,,
2,simple,MAP,Map,taxable,zero-rate,1,,,
3,simple,FEE,Fee,none,reduced-rate,1,,,
4,variable,BOOK,Book,taxable,reduced-rate,,,Kind,\"Paper, Boxed\"
5,variation,BOOK-1,Book,taxable,parent,1,BOOK,Kind,Paper
6,variation,BOOK-2,Book,taxable,,1,BOOK,Kind,Boxed
";
    let import = parse(file.as_bytes(), Currency::EUR);
    assert!(import.errors.is_empty(), "{import:#?}");
    let variants = import.products.iter().flat_map(|product| &product.variants);
    let categories = variants.map(|it| it.details.tax_category.as_ref().map_or("", |slug| slug.as_str()));
    assert_eq!(Vec::from_iter(categories), ["", "zero", "exempt", "reduced-rate", ""]);
}

#[test]
fn columns_in_another_language_are_found_by_position() {
    let header = "ID,Typ,Artikelnummer,GTIN,Name,Veröffentlicht,a,b,c,Beschreibung,d,e,f,g,Vorrätig?,Lager,Geringer Bestand,h,i,\
                  Gewicht (g),Länge (cm),Breite (cm),Höhe (cm),j,k,Angebotspreis,Regulärer Preis,Kategorien,l,m,n,o,p,Übergeordnet,q,r,s,t,u,v,\
                  Attribut 1 Name,Attribut 1 Wert(e),Attribut 1 Sichtbar,Attribut 1 Global";
    let parent = [(1, "variable"), (2, "TEE"), (4, "Tee"), (5, "1"), (40, "Menge"), (41, "\"0\\,5 kg\"")];
    let child = [
        (1, "variation"),
        (2, "TEE-1"),
        (15, "7"),
        (19, "500"),
        (26, "\"9,90\""),
        (33, "TEE"),
        (40, "Menge"),
        (41, "\"0\\,5 kg\""),
    ];
    for lacking in [&[][..], &[3], &[3, 16]] {
        let kept = || (0..44).filter(|at| !lacking.contains(at));
        let row = |cells: &[(usize, &str)]| {
            Vec::from_iter(kept().map(|at| cells.iter().find(|cell| cell.0 == at).map_or("", |cell| cell.1)))
                .join(",")
        };
        let names = Vec::from_iter(header.split(',').enumerate());
        let import = parse([row(&names), row(&parent), row(&child)].join("\n").as_bytes(), Currency::EUR);
        assert_eq!(Vec::from_iter(import.products.iter().flat_map(variants)), ["0,5 kg 990"], "{import:#?}");
        assert_eq!(
            (import.products[0].variants[0].details.weight_grams, import.stock[0].on_hand),
            (Some(500), 7)
        );
    }
}

#[test]
fn a_language_without_known_names_is_read_by_position_with_a_warning() {
    let header = format!(
        "{}w (kg),l (cm),b (cm),h (cm),{}d 1,d 1,d 1 URL,a 1,a 1,a 1,a 1",
        "x,".repeat(19),
        "x,".repeat(17)
    );
    let mut row = [""; 47];
    for (at, text) in
        [(1, "simple"), (4, "Tea"), (5, "1"), (20, "12"), (26, "3"), (43, "Leaf"), (44, "Whole")]
    {
        row[at] = text;
    }
    let import = parse(format!("{header}\n{}", row.join(",")).as_bytes(), Currency::EUR);
    assert_eq!(variants(&import.products[0]), [" 300"]);
    assert_eq!(import.products[0].description, "<ul><li>l (cm): 12</li></ul>");
    assert_eq!(places(&import.warnings), ["1 "]);
}

#[test]
fn texts_look_as_they_do_in_wordpress() {
    for (stored, shown) in [
        (r"<ul>\n <li>A\nB</li>\n</ul>\nC<br />\nD", "<ul><li>A<br>B</li></ul><p>C<br>D</p>"),
        (r"<!-- wp:paragraph -->\n<p>A</p>\n<!-- /wp:paragraph -->", "<p>A</p>"),
        (r#"<div\nclass="[&>p]:m [a_b]">A</div>"#, r#"<div class="[&>p]:m [a_b]">A</div>"#),
        (r#"[caption id="1"]A[/caption] [x64] [Größe] 1 < 2 ["#, "<p>A [x64] [Größe] 1 < 2 [</p>"),
        ("[one_half]A[/one_half][one_half]B[/one_half]", "<p>A</p><p>B</p>"),
    ] {
        assert_eq!(html(stored).0, shown);
    }
    assert_eq!(["Caf&eacute;<br>noir", "R&D <5 cm"].map(plain), ["Café noir", "R&D <5 cm"]);
}

#[test]
fn the_file_of_another_system_is_named() {
    for (file, name) in [
        ("sku,store_view_code,attribute_set_code,price\nA,,Default,1\n", "Magento"),
        ("ID,Name,Veröffentlicht,Regulärer Preis\n1,Tee,1,3\n", "WooCommerce"),
        ("Product ID;Active (0/1);Name *\n1;1;Tea\n", "PrestaShop"),
        ("Name,Email,Financial Status,Lineitem name\n#1,,paid,Tea\n", "import it as orders"),
    ] {
        let import = parse(file.as_bytes(), Currency::EUR);
        assert!(import.errors.len() == 1 && import.errors[0].detail.contains(name), "{import:?}");
    }
}

#[test]
fn an_unreadable_flag_puts_nothing_up_for_sale() {
    let file = "Type,SKU,Name,Published,In stock?,Regular price,Parent,Attribute 1 name,Attribute 1 value(s)\n\
                simple,A,Mug,1,outofstock,5,,,\nvariable,B,Cap,1,1,,,Size,S\nvariation,C,Cap,0.5,1,5,B,Size,S\n";
    let import = parse(file.as_bytes(), Currency::EUR);
    assert_eq!(places(&import.errors), ["2 In stock?", "4 Published"]);
    assert!(import.products.is_empty());
}

#[test]
fn a_sale_keeps_the_dates_that_a_spreadsheet_has_rewritten() {
    let header = "Type,Name,Regular price,Sale price,Date sale price starts,Date sale price ends";
    let read =
        |dates: &str| parse(format!("{header}\nsimple,Lamp,50,30,{dates}\n").as_bytes(), Currency::EUR);
    for dates in ["01.02.2027 00:00,28.02.2027 23:59", "2/1/2027,2/28/2027", "2027-02-01T00:00:00,28-Feb-27"]
    {
        let import = read(dates);
        let rule = &import.products[0].variants[0].details.price_rules[0];
        let period = [rule.from, rule.until].map(|time| time.unwrap().to_string());
        assert_eq!(period, ["2027-02-01T00:00:00.000Z", "2027-03-01T00:00:00.000Z"], "{dates}");
    }
    for dates in ["01/02/2027,", "2027-02-01 00:00 +0100,"] {
        assert_eq!(places(&read(dates).warnings), ["2 Sale price"], "{dates}");
    }
}

#[test]
fn a_converted_row_takes_memory_only_for_its_filled_cells() {
    let images = Vec::from_iter((0..20).map(|number| format!("https://x.example/{number}.jpg"))).join(", ");
    let file = format!("Type,SKU,Name,Regular price,Images\nsimple,CAP,Cap,2,\"{images}\"\n");
    let survey = Survey::of(Cursor::new(&file), Hints::default(), FieldSupport::Shown).unwrap();
    let bytes = survey.converted.unwrap().bytes;
    assert!(bytes < 6 * file.len(), "{bytes} bytes for a file of {}", file.len());
}
