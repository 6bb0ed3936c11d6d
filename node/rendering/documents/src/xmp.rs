//! A PDF's XMP metadata, which declares the embedded invoice as Factur-X demands.

use crate::cii::escaped;

pub const FILE_NAME: &str = "factur-x.xml";
const NAMESPACE: &str = "urn:factur-x:pdfa:CrossIndustryDocument:invoice:1p0#";
/// Name, value and description.
const PROPERTIES: [(&str, &str, &str); 4] = [
    ("DocumentFileName", FILE_NAME, "The name of the embedded XML document"),
    ("DocumentType", "INVOICE", "The type of the hybrid document"),
    ("Version", "1.0", "The version of the standard for the embedded XML document"),
    ("ConformanceLevel", "EN 16931", "The profile of the embedded XML document"),
];
/// The length of an entry in the table of offsets (ISO 32000-1, section 7.5.4).
const ENTRY: usize = 20;

/// Returns the metadata of a PDF/A-3b file. `time` is in UTC, without a zone.
pub fn packet(title: &str, author: &str, time: &str, has_xml: bool) -> Option<String> {
    let title = escaped(title);
    let author = escaped(author);
    let schemas = "<rdf:Description rdf:about=\"\" xmlns:pdfaExtension=\"http://www.aiim.org/pdfa/ns/extension/\" \
         xmlns:pdfaSchema=\"http://www.aiim.org/pdfa/ns/schema#\" xmlns:pdfaProperty=\"http://www.aiim.org/pdfa/ns/property#\">\
         <pdfaExtension:schemas><rdf:Bag></rdf:Bag></pdfaExtension:schemas></rdf:Description></rdf:RDF>";
    let end = if has_xml { extended(schemas)? } else { "</rdf:RDF>".to_owned() };
    Some(format!(
        "<?xpacket begin=\"\u{feff}\" id=\"W5M0MpCehiHzreSzNTczkc9d\"?><x:xmpmeta xmlns:x=\"adobe:ns:meta/\">\
         <rdf:RDF xmlns:rdf=\"http://www.w3.org/1999/02/22-rdf-syntax-ns#\"><rdf:Description rdf:about=\"\" \
         xmlns:dc=\"http://purl.org/dc/elements/1.1/\" xmlns:xmp=\"http://ns.adobe.com/xap/1.0/\" \
         xmlns:pdfaid=\"http://www.aiim.org/pdfa/ns/id/\"><pdfaid:part>3</pdfaid:part><pdfaid:conformance>B</pdfaid:conformance>\
         <dc:title><rdf:Alt><rdf:li xml:lang=\"x-default\">{title}</rdf:li></rdf:Alt></dc:title>\
         <dc:creator><rdf:Seq><rdf:li>{author}</rdf:li></rdf:Seq></dc:creator><xmp:CreatorTool>shopnode</xmp:CreatorTool>\
         <xmp:CreateDate>{time}Z</xmp:CreateDate><xmp:ModifyDate>{time}Z</xmp:ModifyDate></rdf:Description>\
         {end}</x:xmpmeta><?xpacket end=\"r\"?>"
    ))
}

/// Edits a file that krilla wrote, because krilla has no way to add properties.
///
/// Returns `None` if the file does not end as krilla's do: metadata, catalog, one table of offsets, trailer.
pub fn declare_factur_x(pdf: &[u8]) -> Option<Vec<u8>> {
    // Text from the record is escaped in XMP, so it cannot contain what is searched for.
    let packet = last(pdf, "<?xpacket begin")?;
    let start = last(&pdf[..packet], "/Length ")? + "/Length ".len();
    let (length, rest) = leading_number(std::str::from_utf8(&pdf[start..]).ok()?)?;
    let (before, rest) = rest.split_at(rest.find("<?xpacket begin")?);
    let (xmp, rest) = rest.split_at_checked(length)?;
    let (objects, rest) = rest.split_once("\nxref\n")?;
    let (range, rest) = rest.split_once('\n')?;
    let (entries, rest) = rest.split_once("trailer")?;
    let (trailer, rest) = rest.split_once("startxref\n")?;
    let (table, end) = leading_number(rest)?;

    let xmp = extended(xmp)?;
    let growth = xmp.len() - length + xmp.len().to_string().len() - length.to_string().len();
    let mut moved = String::new();
    for entry in entries.as_bytes().chunks(ENTRY) {
        let (offset, rest) = leading_number(std::str::from_utf8(entry).ok()?)?;
        moved += &format!("{:010}{rest}", if offset > start { offset + growth } else { offset });
    }
    let length = xmp.len();
    let table = table + growth;
    let tail = format!(
        "{length}{before}{xmp}{objects}\nxref\n{range}\n{moved}trailer{trailer}startxref\n{table}{end}"
    );
    Some([&pdf[..start], tail.as_bytes()].concat())
}

/// Adds the properties, and the schema without which PDF/A forbids them (ISO 19005-3, section 6.6.2.3).
fn extended(xmp: &str) -> Option<String> {
    const SCHEMAS: &str = "<pdfaExtension:schemas><rdf:Bag>";
    let values = PROPERTIES.map(|(name, value, _)| format!("<fx:{name}>{value}</fx:{name}>")).concat();
    let properties = PROPERTIES.map(|(name, _, description)| {
        format!(
            "<rdf:li rdf:parseType=\"Resource\"><pdfaProperty:name>{name}</pdfaProperty:name>\
             <pdfaProperty:valueType>Text</pdfaProperty:valueType><pdfaProperty:category>external</pdfaProperty:category>\
             <pdfaProperty:description>{description}</pdfaProperty:description></rdf:li>"
        )
    });
    let properties = properties.concat();
    let (start, rest) = xmp.split_once(SCHEMAS)?;
    let (middle, end) = rest.split_once("</rdf:RDF>")?;
    Some(format!(
        "{start}{SCHEMAS}<rdf:li rdf:parseType=\"Resource\"><pdfaSchema:schema>Factur-X PDFA Extension Schema</pdfaSchema:schema>\
         <pdfaSchema:namespaceURI>{NAMESPACE}</pdfaSchema:namespaceURI><pdfaSchema:prefix>fx</pdfaSchema:prefix>\
         <pdfaSchema:property><rdf:Seq>{properties}</rdf:Seq></pdfaSchema:property></rdf:li>{middle}\
         <rdf:Description rdf:about=\"\" xmlns:fx=\"{NAMESPACE}\">{values}</rdf:Description></rdf:RDF>{end}"
    ))
}

fn last(bytes: &[u8], text: &str) -> Option<usize> {
    bytes.windows(text.len()).rposition(|window| window == text.as_bytes())
}

fn leading_number(text: &str) -> Option<(usize, &str)> {
    let (digits, rest) = text.split_at(text.find(|c: char| !c.is_ascii_digit())?);
    Some((digits.parse().ok()?, rest))
}
