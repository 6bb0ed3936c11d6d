"""Ways to pay, the mail server, and the words in emails."""

import email
import email.policy
import json
import uuid
from pathlib import Path

from browser import ARGUMENTS, fetch
from merchant import Merchant, api, task
from playwright.sync_api import expect

SECRETS = Path(ARGUMENTS[0]).parent / "secrets"
STRIPE, SMTP = "/admin/v1/providers/stripe", "/admin/v1/providers/smtp"
LOGO = Path(__file__).parents[3] / "docs" / "storefront.jpg"


def received(to: str) -> email.message.EmailMessage:
    (number,) = [mail["number"] for mail in json.loads(fetch("/mail"))["data"] if mail["to"] == [to]]
    return email.message_from_bytes(fetch(f"/mail/{number}"), policy=email.policy.default)


def new_address() -> str:
    return f"{uuid.uuid4().hex}@example.com"


@task(4)
def t07_connect_cards_and_the_mail_sender(merchant: Merchant) -> None:
    key, password, to = (SECRETS / "sandbox-key").read_text().strip(), uuid.uuid4().hex, new_address()
    api("PATCH", "/admin/v1/email", {"sender": None})
    merchant.start()
    try:
        merchant.click("Settings")
        merchant.click("Payments")
        merchant.send("Connect Stripe", {"Secret key": key, "Webhook signing secret": "whsec_1"})
        merchant.sees("The configuration file has a mail server")
        merchant.send("Save server", {"Server": "localhost", "User name": "shop", "Password": password, "Send from": "tea@example.com"})
        assert password not in merchant.page.content()
        stripe, server = api("GET", STRIPE), api("GET", SMTP)
        assert stripe["account"]["id"] == "acct_sandbox" and stripe["has_webhook_secret"], stripe
        assert (server["host"], server["port"], server["has_password"]) == ("localhost", 587, True), server
        assert api("POST", "/admin/v1/email/test", {"to": to})["is_sent"]
        assert received(to)["From"] == "tea@example.com"
    finally:
        # The other tasks pay in the sandbox.
        api("DELETE", STRIPE)
        api("DELETE", SMTP)


@task(4)
def t07_add_bank_details_for_transfers(merchant: Merchant) -> None:
    before, holder = api("GET", "/admin/v1/settings").get("offline_methods", []), uuid.uuid4().hex
    merchant.click("Settings")
    merchant.click("Payments")
    merchant.click("Add bank transfer")
    merchant.send("Save", {"Account holder": holder, "IBAN": "de02 1203 0000 0000 2020 51"})
    *others, added = api("GET", "/admin/v1/settings")["offline_methods"]
    api("PATCH", "/admin/v1/settings", {"offline_methods": before})
    assert others == before and (added["kind"], added["title"]) == ("prepayment", "Bank transfer"), added
    assert added["account"] == {"holder": holder, "iban": "DE02120300000000202051", "bic": None}, added


@task(4)
def t07_send_a_test_email(merchant: Merchant) -> None:
    to = new_address()
    merchant.click("Settings")
    merchant.click("Email")
    merchant.click("Send a test email")
    merchant.send("Send", {"Recipient": to, "Which email": "Order shipped"})
    merchant.sees(f"accepted the email to {to}")
    assert received(to)["Subject"].endswith("order 1001 shipped")


@task(4)
def t08_put_logo_and_own_words_into_emails(merchant: Merchant) -> None:
    logo, words = api("GET", "/admin/v1/storefront")["identity"]["logo"], uuid.uuid4().hex
    merchant.click("Settings")
    merchant.click("Email")
    merchant.click("Order confirmation")
    merchant.fill({"Message": f"Enjoy <{words}>, {{name}}!", "Upload a logo": LOGO})
    expect(merchant.page.locator("#preview")).to_contain_text(f"Enjoy <{words}>, Ada Lovelace!")
    merchant.send("Save")
    uploaded, html = api("GET", "/admin/v1/storefront")["identity"]["logo"], api("POST", "/admin/v1/email/preview", {})["html"]
    api("PATCH", "/admin/v1/storefront", {"identity": {"logo": logo}})
    api("PATCH", "/admin/v1/email", {"texts": None})
    assert uploaded != logo and uploaded.rsplit("/", 1)[1] in html and f"Enjoy &lt;{words}&gt;, Ada Lovelace!" in html, html
