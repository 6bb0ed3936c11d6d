"""A merchant moves in and sets up a webhook endpoint in the console. axe checks each page. A second argument is a folder for screenshots."""

import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from browser import ARGUMENTS, SHOP, launch
from merchant import Merchant, api, faults
from playwright.sync_api import sync_playwright

CREDENTIALS = "YWRhOnNlY3JldA"
CUSTOMERS = "First Name,Last Name,Email,Accepts Email Marketing\nAda,Byron,ada@example.com,yes\n"
ORDERS = """Name,Email,Financial Status,Fulfillment Status,Currency,Subtotal,Shipping,Taxes,Total,Created at,Lineitem quantity,Lineitem name,Lineitem price
#1001,ada@example.com,paid,fulfilled,EUR,20.00,4.90,3.98,24.90,2024-03-01 23:30:00 -0400,2,Sencha <b>,10.00
#1002,ada@example.com,refunded,unfulfilled,EUR,5.00,0.00,0.00,5.00,2024-04-01 09:00:00 -0400,1,Matcha,5.00
"""


class Receiver(BaseHTTPRequestHandler):
    status, count = 503, 0

    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        Receiver.count += Receiver.status == 204 and self.headers["Authorization"] == f"Basic {CREDENTIALS}"
        self.send_response(Receiver.status)
        self.end_headers()

    def log_message(self, *_):
        pass


def until(merchant, is_true):
    for _ in range(240):
        if is_true():
            return
        time.sleep(0.25)
        merchant.page.goto(merchant.page.url)
    raise AssertionError(merchant.page.locator("main").inner_text())


def shows(merchant, text):
    until(merchant, lambda: text in merchant.page.locator("main").inner_text())


def examine(merchant, name):
    for width in (390, 1280):
        merchant.page.set_viewport_size({"width": width, "height": 800})
        found = faults(merchant)
        for folder in ARGUMENTS[1:]:
            merchant.page.screenshot(path=f"{folder}/{name}-{width}.png", full_page=True)
        assert not found, found


def move_in(merchant):
    for kind, text in (("Customers", CUSTOMERS), ("Past orders", ORDERS)):
        merchant.page.goto(f"{SHOP}/console/imports")
        merchant.page.get_by_label("CSV or Excel file").set_input_files({"name": "export.csv", "mimeType": "text/csv", "buffer": text.encode()})
        merchant.send("Show preview", {"The file contains": kind})
        shows(merchant, "Nothing has changed yet.")
        merchant.send("Import this file")
        shows(merchant, "The import is finished.")
    merchant.page.goto(f"{SHOP}/console/orders?q=1001")
    merchant.click("Past orders")
    merchant.sees("2 × Sencha <b>")
    examine(merchant, "past")
    merchant.click("Customer")
    merchant.sees("#1002")
    examine(merchant, "customer")
    merchant.send("Save", {"By email": "No"})
    assert api("GET", "/admin/v1/customers")["data"][0]["internal"]["marketing"] == {"email": False, "sms": None}


def follow(merchant, port):
    merchant.page.goto(f"{SHOP}/console/settings/webhooks")
    merchant.click("Add an endpoint")
    merchant.fill({"URL": f"http://127.0.0.1:{port}/", "Events": "custmer.*", "HTTP header": "X-Key: 1"})
    with merchant.page.expect_navigation():
        merchant.click("Create endpoint")
    merchant.sees("Enter this again.")
    merchant.send("Create endpoint", {"URL": f"http://127.0.0.1:{port}/", "Events": "customer.*", "Description": "ERP",
                                      "HTTP header": f"Authorization: Basic {CREDENTIALS}"})
    secret = merchant.page.locator(".secret code").inner_text()
    assert secret.startswith("whsec_")
    examine(merchant, "endpoints")
    api("POST", "/admin/v1/customers", {"email": "bob@example.com"})
    merchant.click("ERP")
    shows(merchant, "Deliveries are failing.")
    examine(merchant, "endpoint")
    Receiver.status = 204
    until(merchant, lambda: Receiver.count == 1)
    merchant.send("Send again")
    until(merchant, lambda: Receiver.count == 2)
    merchant.click("More actions")
    merchant.click("Send events again")
    merchant.send("Send again", {"All events since": "2020-01-01"})
    until(merchant, lambda: Receiver.count == 5)
    merchant.click("Edit")
    merchant.send("Save", {"Send events to this endpoint": False})
    merchant.sees("Nothing is sent now.")
    assert CREDENTIALS not in merchant.page.content() + str(api("GET", "/admin/v1/webhooks"))
    merchant.click("More actions")
    merchant.click("Remove the header")
    merchant.send("Remove the header")
    assert api("GET", "/admin/v1/webhooks")["data"][0]["header_name"] is None
    merchant.click("More actions")
    merchant.click("Replace the secret")
    merchant.send("Replace the secret")
    assert merchant.page.locator(".secret code").inner_text() != secret
    merchant.click("More actions")
    merchant.click("Delete")
    merchant.send("Delete")
    merchant.sees("No webhooks yet")


with sync_playwright() as playwright:
    server = ThreadingHTTPServer(("127.0.0.1", 0), Receiver)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    owner = Merchant(launch(playwright))
    move_in(owner)
    follow(owner, server.server_port)
