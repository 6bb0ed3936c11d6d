"""Takes every built-in role through every page and form that the owner has. The API's responses to the same member say what is allowed.

Usage: console_roles_check.py SHOP_URL CATCHER_URL DEV_JSON
"""

import base64
import hmac
import json
import re
import sys
import time
import uuid
from typing import NamedTuple
from urllib.parse import urlencode, urlsplit

from browser import SHOP, TIMEOUT_MS, launch
from console_map import kind, pages
from merchant import Merchant, api
from playwright.sync_api import APIResponse, Playwright, sync_playwright

#: For a part of the console: the API's route that reads the same, and the one that changes it. The first match counts.
PARTS = [
    (r"orders/.*/(refund|adjust|capture|mark-paid|refund-sent)$", "GET orders", "POST payments/{id}/refunds"),
    (r"orders/.*/(cancel|items|contact|fields|invoices|return)$|jobs", "GET orders", "POST orders/{id}/cancel"),
    (r"exports/order", "GET exports/orders", None),
    (r"orders", "GET orders", "POST orders/{id}/fulfilments"),
    (r"labels", "GET labels", "POST labels"),
    (r"returns/.*/receive$", "GET returns", "POST returns/{id}/receive"),
    (r"returns", "GET returns", "POST returns/{id}/approve"),
    (r"withdrawals", "GET withdrawals", "POST withdrawals/{id}/resolve"),
    (r"(exports/)?subscribers", "GET subscribers", "POST unsubscriptions"),
    (r"applications", "GET business-applications", "POST customers/{id}/business-application/approve"),
    (r"notices", "GET notices", None),
    (r"drafts", "GET drafts", "POST drafts"),
    (r"invoices", "GET invoices", None),
    (r"customers/privacy$", "GET privacy/export", "GET privacy/export"),
    (r"(exports/)?customers", "GET customers", "POST customers"),
    (r"(exports/)?(products|collections)|fields|files", "GET products", "POST products"),
    (r"imports", "GET imports", "POST imports"),
    (r"(exports/)?stock|locations|reports/stock", "GET stock", "POST stock/set"),
    (r"discounts", "GET promotions", "PUT promotions/{name}"),
    (r"gift-cards", "GET gift-cards", "POST gift-cards"),
    (r"pages|articles|redirects", "GET pages", "PUT pages/{slug}"),
    (r"menus|theme|languages|translations", "GET storefront", "PATCH storefront"),
    (r"books/one-stop-shop", "GET reports/one-stop-shop", None),
    (r"books", "GET reports/books", None),
    (r"reports", "GET reports/sales", None),
    (r"sql", "GET sql/schema", "POST sql"),
    (r"history", "GET audit", None),
    (r"undo", None, "POST audit/{index}/undo"),
    (r"settings/forms", "PATCH storefront", "PATCH storefront"),
    (r"settings/services/meta", "GET providers/meta", "PUT providers/meta"),
    (r"settings/waiting-room", "GET guard/rules", "PUT guard/waiting-room"),
    (r"settings/staff", "GET staff", "POST staff"),
    (r"settings/shipping/sendcloud", "GET connections", "PUT providers/sendcloud"),
    (r"settings/connections", "GET connections", "POST extensions"),
    (r"settings/webhooks", "GET webhooks", "POST webhooks"),
    (r"settings/clients", "GET clients", "POST clients"),
    (r"settings/payments/paypal", "GET providers/stripe", "PUT providers/paypal"),
    (r"settings/payments/stripe", None, "PATCH providers/stripe"),
    (r"settings/email/server", None, "PUT providers/smtp"),
    (r"settings", "GET settings", "PATCH settings"),
    (r"cluster", "GET cluster", "POST cluster/alerts/test"),
    (r"charts", "GET cluster", None),
    ("restore", "GET backups/last-restore", None),
    (r"logs|traces", "GET logs", None),
]
#: A form may run several commands. For each, the API's route that runs it or one like it.
COMMANDS = [
    (r"inventory\.", "POST stock/set"),
    (r"catalog\.", "POST products"),
    (r"return\.update_settings", "PATCH return-settings"),
    (r"return\.receive", "POST returns/{id}/receive"),
    (r"return\.", "POST returns/{id}/approve"),
    (r"label\.", "POST labels"),
    (r"withdrawal\.", "POST withdrawals/{id}/resolve"),
    (r"storefront\.set_services", "PATCH settings"),
    (r"broker\.set_waiting_room", "PUT guard/waiting-room"),
    (r"user\..*_application", "POST customers/{id}/business-application/approve"),
    (r"subscriber\.", "POST unsubscriptions"),
    (r"meta\.", "PUT providers/meta"),
    (r"broker\..*_connection", "POST extensions"),
    (r"webhook\.", "POST webhooks"),
    (r"import\.", "POST imports"),
    (r"invoice\.issue", "POST orders/{id}/invoices"),
    (r"invoice\.", "PATCH invoice-settings"),
    (r"order\.(.*_draft|request_payment)", "POST drafts"),
    (r"order\.(record_payment|adjust)|payment\.", "POST payments/{id}/refunds"),
    (r"order\.erase|user\..*_customer", "POST customers"),
    (r"order\.(cancel|edit)|notification\.retry", "POST orders/{id}/cancel"),
    (r"order\.", "POST orders/{id}/fulfilments"),
    (r"pricing\.set_(tax|shipping)|.*\.update(_settings)?$|storefront\.(.*_theme|.*_design|set_texts)", "PATCH settings"),
    (r"pricing\.|storefront\.", "PUT promotions/{name}"),
    (r"staff\.", "POST staff"),
    (r"view\.", "GET orders"),
]
EXPORTS = [f"{SHOP}/console/exports/{name}" for name in ("orders", "order-lines", "customers", "products", "stock")]
#: Returns each form once for each of its actions, with some rows ticked and `more` added to its numbers.
FORMS = """more => [...document.querySelectorAll('form[method=post]')].flatMap(form => {
    form.querySelectorAll('.tick input').forEach((box, row) => box.checked = row < 3);
    form.querySelectorAll('.number input').forEach(field => field.value = field.value.replace(/^\\d+/, digits => +digits + more));
    const fields = [...new FormData(form)].filter(([name, value]) => typeof value == 'string' && !['_key', '_revision', '_order'].includes(name));
    const buttons = [...form.querySelectorAll('button:not([type=button])')];
    return buttons.map(button => [new URL(button.getAttribute('formaction') ?? form.getAttribute('action'), location).href,
                                  button.name == '_action' ? button.value : '', fields.concat(button.name ? [[button.name, button.value]] : [])]);
})"""


class Form(NamedTuple):
    url: str
    action: str
    fields: list[tuple[str, str]]


def one_time_code(secret: str) -> str:
    """Returns the current code of an authenticator app (RFC 6238)."""
    digest = hmac.digest(base64.b32decode(secret), (int(time.time()) // 30).to_bytes(8), "sha1")
    return f"{(int.from_bytes(digest[digest[-1] & 15:][:4]) & 0x7FFF_FFFF) % 10**6:06}"


class Member:
    def __init__(self, playwright: Playwright, role: str) -> None:
        self.client, self.faults = playwright.request.new_context(timeout=TIMEOUT_MS), list[str]()
        link, accept = api("POST", "/admin/v1/staff", {"email": f"{role}@example.com", "role": role})["url"], f"{SHOP}/admin/v1/staff/invitation"
        code = one_time_code(self.call("POST", accept, json.dumps({"invitation": link})).json()["totp"]["secret"])
        joined = self.call("PUT", accept, json.dumps({"invitation": link, "password": uuid.uuid4().hex, "code": code}))
        assert joined.ok, joined.text()
        # Unlike a browser, this client sends no secure cookie to loopback by itself.
        self.client = playwright.request.new_context(timeout=TIMEOUT_MS, extra_http_headers={"Cookie": joined.headers["set-cookie"].split(";")[0]})
        self.id = self.call("GET", f"{SHOP}/admin/v1/staff/me").json()["id"]

    def call(self, method: str, url: str, body: str | None = None, media: str = "application/json") -> APIResponse:
        headers = {"Sec-Fetch-Site": "same-origin", "Content-Type": media, "Idempotency-Key": str(uuid.uuid4()), "If-Match": "*"}
        return self.client.fetch(url, method=method, data=body, headers=headers, max_redirects=0)

    def may(self, route: str) -> bool:
        """Asks the API with an invalid body, so that nothing changes."""
        method, path = route.split()
        response = self.call(method, f"{SHOP}/admin/v1/{re.sub('{.*?}', '0', path)}", None if method == "GET" else "[")
        assert response.status not in (401, 405), route
        return response.status != 403

    def compare(self, url: str, response: APIResponse, column: int) -> None:
        path = urlsplit(url).path.removeprefix("/console").lstrip("/")
        if response.status >= 500:
            self.faults.append(f"{url} fails")
        if response.status != 403 and path not in ("", "search", "settings") and not path.startswith("manual/"):
            route = next((part[column] for part in PARTS if re.match(part[0], path)), None)
            if not route or not self.may(route):
                self.faults.append(f"{url} is open, but {route} is not")

    def read(self, urls: list[str], marks: dict[str, str]) -> set[str]:
        """Returns the marks that the pages show."""
        allowed = {mark for mark, path in marks.items() if mark in self.call("GET", SHOP + path).text()}
        shown = set()
        for url in urls:
            response = self.call("GET", url)
            self.compare(url, response, 1)
            found = {mark for mark in marks if mark in response.text().replace(",", "")}
            self.faults += [f"{url} shows {mark}" for mark in found - allowed]
            shown |= found
        return shown

    def send(self, forms: list[Form]) -> set[str]:
        """Returns the commands that the forms have run."""
        since = api("GET", "/admin/v1/audit?limit=1")["data"][0]["index"]
        commands = set()
        for url, _, fields in forms:
            response = self.call("POST", url, urlencode([*map(tuple, fields), ("_key", uuid.uuid4())]), "application/x-www-form-urlencoded")
            self.compare(url, response, 2)
            entries = api("GET", f"/admin/v1/audit?actor={self.id}&limit=20")["data"]
            commands |= {entry["command"] for entry in entries if entry["index"] > since}
        for command in commands:
            route = next((route for pattern, route in COMMANDS if re.match(pattern, command)), None)
            if not route or not self.may(route):
                self.faults.append(f"a form has run {command}, but {route} is not open")
        return commands


def leave_marks() -> tuple[dict[str, str], list[str]]:
    """Stores a value in each kind of record. Returns the API's path that shows each, and the pages of those records."""
    def post(path: str, body: object) -> str:
        return str(api("POST", f"/admin/v1/{path}", body).get("id"))

    euros = {"amount": 500, "currency": "EUR"}
    product = post("products", {"title": "Quokka former-title", "slug": "quokka", "variants": [{"sku": "QUOKKA", "prices": [euros]}]})
    api("PATCH", f"/admin/v1/products/{product}", {"title": "Quokka"})
    change = api("GET", f"/admin/v1/audit?object={product}&limit=1")["data"][0]["index"]
    post("stock/set", {"sku": "QUOKKA", "on_hand": 739146})
    customer = post("customers", {"email": "quokka-customer@example.com", "name": "Quokka"})
    card = post("gift-cards", {"amount": euros, "note": "quokka-card", "customer_id": customer})
    post("staff", {"email": "quokka-staff@example.com", "role": "accountant"})
    post("clients", {"name": "quokka-client", "scopes": ["catalog:read"]})
    api("PUT", "/admin/v1/views/sql/quokka-query", {"query": "SELECT 1"})
    marks = {"former-title": f"audit/{change}", "739146": "stock?sku=QUOKKA", "quokka-customer": f"customers/{customer}",
             "quokka-card": f"gift-cards/{card}", "quokka-staff": "staff", "quokka-client": "clients", "quokka-query": "views/sql"}
    paths = [f"products/{product}", f"customers/{customer}", f"gift-cards/{card}", "search?q=quokka", "products?q=quokka", "stock?q=quokka",
             "stock/item?sku=QUOKKA", f"drafts/new?customer={customer}"]
    return {mark: f"/admin/v1/{path}" for mark, path in marks.items()}, [f"/console/{path}" for path in paths]


def main() -> None:
    routes = api("GET", "/openapi.json")["paths"]
    for method, path in (route.split() for _, *row in PARTS + COMMANDS for route in row if route):
        assert method.lower() in routes[f"/admin/v1/{path}"], path
    marks, marked = leave_marks()
    with sync_playwright() as playwright:
        owner, urls, forms = Merchant(launch(playwright)), [*EXPORTS], {}
        for url in pages(owner, marked):
            urls.append(url)
            for more in (0, 1):
                for form in map(Form._make, owner.page.evaluate(FORMS, more)):
                    if form.url.startswith(f"{SHOP}/console/"):
                        forms.setdefault((kind(form.url), form.action, more), form)
        roles = [role["name"] for role in api("GET", "/admin/v1/roles")["data"]]
        members = {role: Member(playwright, role) for role in roles}
        shown = {role: member.read(urls, marks) for role, member in members.items()}
        assert shown["owner"] == set(marks) and len(roles) == 5, shown
        # What deletes comes last, and so does who may do the most. The owner may send every form.
        ordered = sorted(forms.values(), key=lambda form: bool(re.search("delete|erase|cancel|remove", form.url + form.action)))
        run = {role: members[role].send(ordered) for role in ("accountant", "warehouse", "support", "manager")}
    print(f"{len(urls)} pages, {len(forms)} forms, commands: {run}", file=sys.stderr)
    faults = [f"{role}: {fault}" for role, member in members.items() for fault in member.faults]
    assert not faults, "\n".join(faults)
    assert not run.pop("accountant") and all(len(commands) >= 3 for commands in run.values()), "the forms have not been accepted"


main()
