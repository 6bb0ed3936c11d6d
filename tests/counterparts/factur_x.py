"""Judges a PDF invoice by the schema and the Schematrons that the `factur-x` package ships, and by veraPDF."""

import io
import subprocess
from pathlib import Path

import facturx
from lxml import etree
from pypdf import PdfReader
from saxonche import PySaxonProcessor

RULES = Path(facturx.__file__).parent / "xsd_and_schematron" / "facturx-en16931"
SCHEMA = etree.XMLSchema(file=str(RULES / "Factur-X_EN16931.xsd"))
# The package can skip the Schematron without an error, so this runs it.
SAXON = PySaxonProcessor(license=False)
SCHEMATRON = SAXON.new_xslt30_processor().compile_stylesheet(stylesheet_file=str(RULES / "FACTUR-X_EN16931.xslt"))
FRENCH_RULES = RULES.parent / "cii-schematron-fr-ctc" / "BR-FR-Flux2-Schematron-CII.xslt"
FRENCH_SCHEMATRON = SAXON.new_xslt30_processor().compile_stylesheet(stylesheet_file=str(FRENCH_RULES))
FX = "{urn:factur-x:pdfa:CrossIndustryDocument:invoice:1p0#}"


def embedded(pdf: bytes) -> str:
    """Returns the XML, which must be attached and declared as Factur-X demands."""
    root = PdfReader(io.BytesIO(pdf), strict=True).root_object
    [file] = [file.get_object() for file in root["/AF"]]
    assert (file["/UF"], file["/AFRelationship"], file["/EF"]["/F"]["/Subtype"]) == ("factur-x.xml", "/Alternative", "/text/xml"), file
    declared = {element.tag.removeprefix(FX): element.text for element in etree.fromstring(root["/Metadata"].get_data()).iter(FX + "*")}
    assert declared == {"DocumentFileName": "factur-x.xml", "DocumentType": "INVOICE", "Version": "1.0", "ConformanceLevel": "EN 16931"}, declared
    return file["/EF"]["/F"].get_data().decode()


def faults(xml: str, *, french: bool = False) -> list[str]:
    """Returns the errors and the warnings by the rules of EN 16931, or by those that France adds between businesses."""
    if not SCHEMA.validate(etree.fromstring(xml.encode())):
        return [str(error) for error in SCHEMA.error_log]
    rules = FRENCH_SCHEMATRON if french else SCHEMATRON
    report = etree.fromstring(rules.transform_to_string(xdm_node=SAXON.parse_xml(xml_text=xml, encoding="UTF-8")).encode())
    assert report.find("{*}fired-rule") is not None, "no rule applied"
    return [" ".join("".join(fault.itertext()).split()) for fault in report.iter("{*}failed-assert", "{*}successful-report")]


def not_pdf_a(verapdf: str, files: list[Path]) -> set[str]:
    """Returns the names of the files that are not PDF/A-3b."""
    run = subprocess.run([verapdf, "--flavour", "3b", "--format", "text", *files], capture_output=True, text=True, timeout=300, check=False)
    passed = {Path(line.split()[1]).name for line in run.stdout.splitlines() if line.startswith("PASS ")}
    assert passed, run.stdout + run.stderr
    return {file.name for file in files} - passed
