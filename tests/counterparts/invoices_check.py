"""Places orders in an empty shop, and judges the PDF of each invoice and credit note.

Arguments: the shop's URL, its admin key, the port on which the shop expects VIES, and optionally the path of `verapdf`.
"""

import datetime
import http.server
import io
import json
import re
import sys
import tempfile
import threading
import urllib.error
import urllib.request
import uuid
from decimal import Decimal
from pathlib import Path
from typing import Any

import factur_x
from pypdf import PdfReader

SHOP, KEY, VIES_PORT, *VERAPDF = sys.argv[1:]
BERLIN = {"name": "Ada Lovelace", "line1": "Kastanienallee 12", "postal_code": "10435", "city": "Berlin", "country": "DE"}
ATHENS = {"name": "Ελένη Παπαδοπούλου", "line1": "Ερμού 15", "postal_code": "105 63", "city": "Αθήνα", "country": "GR"}
BELGRADE = {"name": "Ђорђе Петровић", "line1": "Кнез Михаилова 5", "postal_code": "11000", "city": "Београд", "country": "RS"}
LONDON = {"name": "Ada Lovelace", "line1": "12 St James Square", "postal_code": "SW1Y 4JH", "city": "London", "country": "GB"}
LYON = {"name": "Émilie du Châtelet", "line1": "3 rue Mercière", "postal_code": "69002", "city": "Lyon", "country": "FR"}
BUSINESS = {"shipping_address": ATHENS, "details": {"vat_id": "EL094259216"}}
RATES = [{"area": "DE", "name": "VAT", "percent": "19"}, {"area": "DE", "category": "food", "name": "VAT", "percent": "7"}]
ABROAD = [{"area": area, "category": category, "name": "VAT", "percent": percent}
          for area, category, percent in [("GB", None, "20"), ("GB", "food", "0"), ("FR", None, "20"), ("FR", "food", "5.5")]]
pdfs: list[bytes] = []


class Vies(http.server.BaseHTTPRequestHandler):
    """Finds every VAT id valid."""

    def do_POST(self) -> None:
        self.rfile.read(int(self.headers["Content-Length"]))
        self.send_response(200)
        self.end_headers()
        self.wfile.write(b'{"valid": true, "requestIdentifier": "WAPI1"}')


def send(method: str, path: str, body: object = None) -> bytes:
    headers = {"Authorization": f"Bearer {KEY}", "Content-Type": "application/json"}
    headers |= {"POST": {"Idempotency-Key": str(uuid.uuid4())}, "GET": {}}.get(method, {"If-Match": "*"})
    request = urllib.request.Request(SHOP + path, None if body is None else json.dumps(body).encode(), headers, method=method)
    try:
        with urllib.request.urlopen(request, timeout=60) as response:
            return response.read()
    except urllib.error.HTTPError as error:
        raise AssertionError(f"{method} {path}: {error.read().decode()}") from error


def admin(method: str, path: str, body: object = None) -> Any:
    return json.loads(send(method, f"/admin/v1/{path}", body) or "null")


def eur(amount: int) -> dict[str, object]:
    return {"amount": amount, "currency": "EUR"}


def sell(sku: str, title: str, price: int, **details: object) -> None:
    variant = {"sku": sku, "prices": [eur(price)], "details": {"tracks_stock": False, **details}}
    admin("POST", "products", {"title": title, "status": "published", "variants": [variant]})


def place(items: dict[str, int], **changes: object) -> str:
    """Places an order that is paid, and returns its id."""
    body = {"currency": "EUR", "email": "ada@example.com", "shipping_address": BERLIN, "payment": {"provider": "manual"}, **changes}
    body.setdefault("lines", [{"sku": sku, "quantity": quantity} for sku, quantity in items.items()])
    order = json.loads(send("POST", "/store/v1/orders", body))["id"]
    if "payment" not in changes:
        admin("POST", f"orders/{order}/mark-paid", {})
    return order


def check(order: str, kind: str, total: str, categories: str, *words: str) -> str:
    """Judges the order's latest document, and returns its XML."""
    latest = admin("GET", f"invoices?order_id={order}&sort=created_at")["data"][-1]
    pdf = send("GET", f"/admin/v1/invoices/{latest['id']}/pdf")
    xml = factur_x.embedded(pdf)
    assert (faults := factur_x.faults(xml)) == [], (latest["number"], faults)
    assert f"<ram:TypeCode>{kind}<" in xml and f"<ram:GrandTotalAmount>{total}<" in xml, xml
    assert set(re.findall(r"<ram:CategoryCode>(\w+)", xml)) == set(categories.split()), xml
    assert xml.encode() == send("GET", f"/admin/v1/invoices/{latest['id']}/xml")
    text = " ".join(word for page in PdfReader(io.BytesIO(pdf)).pages for word in page.extract_text().split())
    for wanted in (latest["number"], f"€{Decimal(total):,}", *words):
        assert wanted in text, (wanted, text)
    pdfs.append(pdf)
    return xml


def check_french(order: str, kind: str, total: str, categories: str, process: str, *words: str) -> None:
    xml = check(order, kind, total, categories, *words)
    assert (faults := factur_x.faults(xml, french=True)) == [], faults
    assert f"<ram:ID>{process}<" in xml, xml


threading.Thread(target=http.server.HTTPServer(("127.0.0.1", int(VIES_PORT)), Vies).serve_forever, daemon=True).start()
admin("POST", "locations", {"name": "Warehouse"})
admin("PATCH", "settings", {"manual_payments": True, "manual_payments_for": "everyone"})
seller = {**BERLIN, "name": "Tern & Field GmbH", "line1": "Torstraße 140"}
admin("PATCH", "storefront", {"access": "open", "identity": {"address": seller, "vat_id": "DE123456789"}})
admin("PATCH", "invoice-settings", {"issue_on": "payment", "footer": "Amtsgericht Charlottenburg HRB 123456"})
admin("PUT", "tax", {"home": "DE", "prices_include_tax": True, "rates": RATES})
admin("PUT", "shipping", {"methods": [{"name": "post", "zone": ["*"], "price": eur(490)}]})
admin("PUT", "promotions/ten", {"name": "ten", "kind": "order_percentage", "percent": "10", "code": "TEN"})
sell("COFFEE", "Coffee", 890, tax_category="food")
sell("MUG", "Mug", 1490)
sell("KETTLE", "Чайник «Ёлка» 中", 11_900)
sell("COURSE", "Course", 11_900, needs_shipping=False)
admin("POST", "products", {"title": "Gift card", "status": "published", "details": {"is_gift_card": True},
                           "variants": [{"sku": "GIFT", "prices": [eur(5000)]}]})
many = [{"sku": f"PIN-{at}", "options": {"Motif": str(at)}, "prices": [eur(199)], "details": {"tracks_stock": False}} for at in range(100)]
admin("POST", "products", {"title": "Pin", "status": "published", "variants": many})

# Gross prices, two rates and a discount; then credit notes for a line, for shipping and for nothing in particular.
mixed = place({"COFFEE": 2, "MUG": 1}, codes=["TEN"])
valid = check(mixed, "380", "34.33", "S", "VAT 7% on €17.47", "VAT 19% on €13.14")
assert any("BR-CO-15" in fault for fault in factur_x.faults(valid.replace("GrandTotalAmount>34.33", "GrandTotalAmount>34.34")))
admin("POST", f"orders/{mixed}/fulfilments", {})
refunds = [({"lines": [{"line": 1, "quantity": 1}]}, "13.41"), ({"shipping": eur(490)}, "4.90"), ({"amount": eur(300)}, "3.00")]
for refund, total in refunds:
    admin("POST", f"orders/{mixed}/refunds", refund)
    assert "<ram:InvoiceReferencedDocument>" in check(mixed, "381", total, "S", "Corrects invoice INV-")

check(place({"COURSE": 1}, **BUSINESS), "380", "100.00", "AE", "Reverse charge", "EL094259216", ATHENS["name"])
net = check(place({"MUG": 100}, codes=["TEN"], **BUSINESS), "380", "1131.01", "K", "€12.5210", "€125.21", "€1,126.89")
assert "<ram:ChargeAmount>12.5210<" in net and "<ram:ActualAmount>125.21<" in net, net
check(place({"MUG": 1, "GIFT": 1}), "380", "69.80", "S E", "multi-purpose voucher")
check(place({"GIFT": 1}), "380", "50.00", "O")
card = admin("POST", "gift-cards", {"amount": eur(5000)})
check(place({"MUG": 1}, payment={"provider": "gift_card", "method": card["code"]}), "380", "19.80", "S", "Paid by gift card")
check(place({pin["sku"]: 1 for pin in many}), "380", "203.90", "S", "PIN-99", "Page 2 of")

admin("PUT", "tax", {"home": "DE", "prices_include_tax": False, "rates": RATES})
check(place({"MUG": 3}, codes=["TEN"]), "380", "53.70", "S", "VAT 19% on €45.13")
check(place({"MUG": 1}, **BUSINESS), "380", "19.80", "K", "Article 138", "DE123456789", "EL094259216")
exported = check(place({"KETTLE": 1}, shipping_address=BELGRADE), "380", "123.90", "G", "Article 146", BELGRADE["name"], "«Ёлка» [U+4E2D]")
assert "Чайник «Ёлка» 中" in exported

# UK VAT on an invoice that is paid by transfer; then a return with a fee, and a replacement.
admin("PUT", "tax", {"home": "DE", "prices_include_tax": False, "rates": RATES + ABROAD, "registrations": [{"area": "GB", "number": "GB123456789"}]})
month = datetime.datetime.now(datetime.UTC).strftime("%Y-%m-01")
admin("PATCH", "invoice-settings", {"exchange_rates": [{"currency": "EUR", "tax_currency": "GBP", "rate": "0.85", "valid_from": month}]})
account = {"holder": "Tern & Field GmbH", "iban": "DE02120300000000202051", "bic": "BYLADEM1001"}
admin("PATCH", "settings", {"offline_methods": [{"id": "invoice", "kind": "invoice", "title": "Invoice", "account": account}]})
british = place({"MUG": 2}, shipping_address=LONDON, details={"purchase_order": "PO-7"}, payment={"provider": "manual", "method": "invoice"})
admin("POST", f"orders/{british}/fulfilments", {})
assert "<ram:IBANID>" in check(british, "380", "41.64", "S", "GB123456789", "5.90 (1 EUR = 0.85 GBP)", "PO-7", "due by")
admin("POST", f"orders/{british}/mark-paid", {})
admin("POST", f"orders/{british}/returns", {"lines": [{"line": 0, "quantity": 1}], "receive": {"restock": False}, "refund": {"deduction": eur(600)}})
check(british, "381", "11.88", "S", "Return fee", "1.68 (1 EUR = 0.85 GBP)")
admin("POST", f"orders/{british}/invoices", {"replace": True})
check(british, "380", "29.76", "S", "Return fee", "Replaces invoice INV-")

# A French seller. Its invoices for businesses also follow France's rules, which the German ones do not.
assert any("BR-FR-05" in fault for fault in factur_x.faults(valid, french=True))
admin("PATCH", "storefront", {"identity": {"address": {**LYON, "name": "Tern & Field"}, "vat_id": "FR40303265045"}})
admin("PATCH", "invoice-settings", {"footer": None, "company": {"register": "RCS Lyon", "legal_form": "SAS", "share_capital": "10 000 €"}})
admin("PUT", "tax", {"home": "FR", "prices_include_tax": True, "rates": ABROAD})
cafe = {"shipping_address": LYON, "details": {"vat_id": "FR44732829320", "company": "Café du Rhône"}}
bought = place({"MUG": 3}, codes=["TEN"], **cafe)
check_french(bought, "380", "45.13", "S", "B2", "SIREN 303265045", "732829320", "recovery costs")
admin("POST", f"orders/{bought}/refunds", {"amount": eur(300)})
check_french(bought, "381", "3.00", "S", "B1")
on_account = place({"MUG": 1, "COURSE": 1}, payment={"provider": "manual", "method": "invoice"}, **cafe)
admin("POST", f"orders/{on_account}/invoices", {})
check_french(on_account, "380", "138.80", "S", "M1", "due by")
check_french(place({"COURSE": 1}, **BUSINESS), "380", "99.17", "AE", "S2")
assert "PMT" not in check(place({"MUG": 1}, shipping_address=LYON), "380", "19.80", "S", "SIREN 303265045")

# What the buyer has entered, also in a script that the font lacks.
field = {"key": "text", "label": "Engraving", "type": "textarea"}
admin("PATCH", "products/mug", {"details": {"line_fields": [{**field, "surcharge": [eur(500)]}]}})
admin("PATCH", "settings", {"checkout_fields": [{**field, "label": "Gate"}]})
engraved = place({}, lines=[{"sku": "MUG", "quantity": 1, "fields": {"text": "Ада\n愛"}}], checkout_fields={"text": "North"}, **cafe)
check_french(engraved, "380", "24.80", "S", "B2", "Engraving: Ада", "[U+611B]", "Gate: North")

for verapdf in VERAPDF:
    with tempfile.TemporaryDirectory() as directory:
        # PDF/A forbids properties that no schema describes.
        files = {f"{at}.pdf": pdf for at, pdf in enumerate(pdfs)} | {"wrong.pdf": pdfs[0].replace(b"fx:Version", b"fx:Edition")}
        for name, pdf in files.items():
            Path(directory, name).write_bytes(pdf)
        assert (failed := factur_x.not_pdf_a(verapdf, [Path(directory, name) for name in files])) == {"wrong.pdf"}, failed
