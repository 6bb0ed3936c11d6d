"""Adds a language to a running cluster. A shopper on a narrow phone then buys, signs in, returns an item and downloads the invoice.

The language is English in Cyrillic letters, and the merchant and the shopper write Greek. So a word in Latin letters has bypassed the
language's file. French and Polish go the same way, to show that nothing is clipped.

Usage: languages_check.py SHOP_URL CATCHER_URL ADMIN_TOKEN
"""

import email
import email.policy
import io
import json
import re
import string
import time
import tomllib
import urllib.request
import uuid
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from browser import ARGUMENTS, SHOP, Visitor, code_mails, fetch, kill_the_leader, launch, mailed
from playwright.sync_api import Browser, expect, sync_playwright
from pypdf import PdfReader

CYRILLIC = "абцдефгхийклмнопярстувшжыз"
PSEUDO = str.maketrans(string.ascii_letters, CYRILLIC + CYRILLIC.upper())
#: The markup in `noscript`, addresses, codes and names, which are the same in every language.
NEUTRAL = re.compile(r"<[^>]+>|https?://\S+|\S+@\S+|\b(PDF|EUR|IBAN|UTC|INV|CN|DE\d+|Deutsch|Français|Polski|Chrome|Linux)\b|DE89[ \d]+")
TEXTS = """() => [document.title, document.body.innerText, ...[...document.querySelectorAll('option, [popover], dialog, details, [hidden], .unseen')]
    .map(it => it.textContent), ...['aria-label', 'placeholder', 'alt', 'title'].flatMap(name =>
    [...document.querySelectorAll(`[${name}]`)].map(it => it.getAttribute(name)))].join('\\n')"""
CLIPPED = """() => [document.documentElement, ...document.querySelectorAll('button, .button, h1, h2, label, .badge, dt, dd, summary')]
    .filter(it => it.checkVisibility() && it.clientWidth > 1 && it.scrollWidth > it.clientWidth + 1).map(it => it.outerHTML.slice(0, 200))"""


def admin(method: str, path: str, body: Any = None) -> Any:
    headers = {"Authorization": f"Bearer {ARGUMENTS[0]}", "Content-Type": "application/json", "Idempotency-Key": str(uuid.uuid4())}
    if method == "PATCH":
        headers["If-Match"] = "*"
    request = urllib.request.Request(f"{SHOP}/admin/v1/{path}", None if body is None else json.dumps(body).encode(), headers, method=method)
    try:
        with urllib.request.urlopen(request, timeout=60) as response:
            return json.loads(response.read() or "null")
    except urllib.error.HTTPError as error:
        raise AssertionError(f"{method} {path}: {error.read().decode()}") from error


def flat(table: dict[str, Any], prefix: str = "") -> Iterator[tuple[str, str]]:
    for name, value in table.items():
        yield from flat(value, f"{prefix}{name}.") if isinstance(value, dict) else [(prefix + name, value)]


def texts_of(tag: str) -> dict[str, str]:
    return dict(flat(tomllib.loads(admin("GET", f"languages/{tag}")["file"])))


def add_pseudo_language() -> None:
    def pseudo(text: str) -> str:
        return "".join(part if part.startswith("{") else part.translate(PSEUDO) for part in re.split(r"(\{\w+\})", text))

    file = "".join(f"{json.dumps(key)} = {json.dumps(pseudo(text))}\n" for key, text in texts_of("en").items())
    assert admin("PUT", "languages/sv", {"file": file})["missing"] == []


def set_up() -> None:
    seller = {"name": "Τσάι", "line1": "Οδός 1", "city": "Βερολίνο", "postal_code": "10115", "country": "DE"}
    transfer = {"id": "transfer", "kind": "prepayment", "title": "Έμβασμα", "account": {"holder": "Τσάι", "iban": "DE89370400440532013000"}}
    admin("PATCH", "settings", {"store_name": "Τσάι", "country": "DE", "time_zone": "UTC", "manual_payments": True, "offline_methods": [transfer]})
    admin("PATCH", "storefront", {"languages": ["de", "sv", "fr", "pl"], "identity": {"address": seller, "vat_id": "DE123456788", "email": "shop@example.com"}})
    admin("PATCH", "storefront", {"forms": {"contact": True, "business_account": True}})
    admin("PUT", "tax", {"home": "DE", "prices_include_tax": True})
    price = {"amount": 123_450, "currency": "EUR"}
    admin("PUT", "shipping", {"methods": [{"name": "post", "title": "Ταχυδρομείο", "zone": ["DE", "AT"], "price": price, "max_days": 3}]})
    admin("PATCH", "invoice-settings", {"issue_on": "payment"})
    admin("PATCH", "return-settings", {"window_days": 30})
    for slug in "12":
        admin("PUT", f"articles/1/{slug}", {"title": "Νέα", "tags": ["Τσάι"]})
    admin("POST", "products", {"title": "Κούπα", "slug": "1", "status": "published", "variants": [{"sku": "1", "prices": [price], "details": {"tracks_stock": False}}]})


class Shopper(Visitor):
    def __init__(self, browser: Browser, tag: str) -> None:
        # The browser's own language must not matter.
        super().__init__(browser, "en-US", 320, True)
        self.tag, self.texts, self.email = tag, texts_of(tag), f"{tag}@example.com"
        self.faults: list[str] = []

    def read(self, text: str, where: str) -> None:
        self.faults += [f"{where} has the unfilled {value}" for value in re.findall(r"\{\w+\}", text)]
        if self.tag == "sv" and (words := re.findall(r"[A-Za-z]{2,}", NEUTRAL.sub(" ", text))):
            self.faults.append(f"{where} has {sorted(set(words))}")

    def look(self) -> None:
        page = self.page
        page.wait_for_load_state()
        assert not self.errors, (page.url, self.errors)
        expect(page.locator("html")).to_have_attribute("lang", self.tag)
        self.read(page.evaluate(TEXTS), page.url)
        self.faults += [f"{page.url} clips {element}" for element in page.evaluate(CLIPPED)]

    def use(self, key: str) -> None:
        """Presses the button or follows the link with this text, and looks at the next page."""
        page, name = self.page, self.texts[key]
        with page.expect_navigation():
            page.get_by_role("button", name=name, exact=True).or_(page.get_by_role("link", name=name, exact=True)).first.click()
        self.look()

    def buy(self) -> str:
        """Returns the path of the order's page."""
        page = self.page
        for path in ["", "/collections", "/collections/all", "/search?q=0", "/0", "/cart", "/withdrawal", "/forms/contact",
                     "/cart/quick-order",
                     "/blogs/1", "/blogs/1/1", "/products/1"]:
            self.open(f"/{self.tag}{path}")
        page.get_by_role("button", name=self.texts["product.add"]).first.click()
        expect(page.get_by_role("dialog")).to_be_visible()
        self.look()
        self.use("cart.checkout")
        typed = {"email": self.email, "name": "Άννα", "line1": "Οδός 2", "postal_code": "1", "city": "Βερολίνο"}
        for name, text in typed.items():
            page.locator(f"main input[name={name}]").fill(text)
        page.locator("input[value='manual:transfer']").check()
        self.use("checkout.order")
        page.locator("main input[name=postal_code]").fill("10115")
        self.use("checkout.order")
        assert f"/{self.tag}/orders/" in page.url, page.inner_text("main")
        return page.url.removeprefix(SHOP)

    def sign_in(self) -> None:
        page, before = self.page, code_mails(self.email)
        self.open(f"/account?language={self.tag}")
        page.locator("main input[name=email]").fill(self.email)
        self.use("customer.login.send")
        page.locator("main input[name=code]").fill(mailed(self.email, before)[0])
        self.use("customer.code.sign_in")
        paths = page.locator("main li a").evaluate_all("links => links.map(link => link.pathname)")
        assert "/account/orders" in paths, paths
        for path in [*paths, "/account/addresses/new"]:
            self.open(path)

    def take_invoice_and_return(self, path: str) -> None:
        page, order = self.page, path.split("/")[3]
        admin("POST", f"orders/{order}/mark-paid", {})
        admin("POST", f"orders/{order}/fulfilments", {})
        self.open(path)
        with page.expect_download() as download:
            page.locator("a[download]").click()
        invoice = PdfReader(io.BytesIO(Path(download.value.path()).read_bytes())).pages[0].extract_text()
        assert self.texts["invoice.invoice"] in invoice and "[U+" not in invoice, invoice
        self.read(invoice, "the invoice")
        self.use("returns.title")
        page.locator("[name=units-0]").select_option("1")
        self.use("returns.request")
        expect(page.locator("main")).to_contain_text(self.texts["return_status.requested.title"])

    def read_emails(self, last_subject: str) -> None:
        deadline = time.monotonic() + 60
        while True:
            mails = [mail for mail in json.loads(fetch("/mail"))["data"] if mail["to"] == [self.email]]
            if any(re.search(re.escape(last_subject).replace(r"\{number\}", r"\d+"), mail["subject"]) for mail in mails):
                break
            assert time.monotonic() < deadline, mails
            time.sleep(0.2)
        for mail in mails:
            message = email.message_from_bytes(fetch(f"/mail/{mail['number']}"), policy=email.policy.default)
            plain, html = message.get_body(("plain",)), message.get_body(("html",))
            assert plain and html, message
            shown = re.sub(r"(?s)<style.*?</style>|<[^>]*>|&\w+;", " ", html.get_content())
            self.read(f"{mail['subject']} {plain.get_content()} {shown}", f"the email {mail['subject']}")


def main() -> None:
    add_pseudo_language()
    set_up()
    kill_the_leader()
    faults = []
    with sync_playwright() as playwright:
        browser = launch(playwright)
        for tag in ["sv", "fr", "pl"]:
            shopper = Shopper(browser, tag)
            order = shopper.buy()
            shopper.sign_in()
            shopper.take_invoice_and_return(order)
            shopper.read_emails(shopper.texts["email.subject_return_requested"])
            faults += shopper.faults
            shopper.context.close()
    assert not faults, "\n".join(faults)


if __name__ == "__main__":
    main()
