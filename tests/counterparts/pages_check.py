"""Uses the customers' pages in Chromium. Ada has placed an order as a guest."""

import re

from browser import ADA, Visitor, code_mails, kill_the_leader, launch, mailed
from playwright.sync_api import Browser, expect, sync_playwright


def sign_up(browser: Browser) -> Visitor:
    """Signs up at a desk with the link of the mail, after a mistyped address."""
    ada = Visitor(browser, "en-GB", 1280, True)
    ada.open("/account/sessions")
    assert "/login?next=" in ada.page.url, ada.page.url
    ada.page.get_by_label("Email address").fill("adda@example.com")
    ada.press("Email me a code", "/login/code")
    before = code_mails(ADA)
    ada.page.get_by_label("Email address").fill(ADA)
    ada.press("Send a new code", "/login/code")
    expect(ada.page.get_by_role("status")).to_contain_text("latest")
    code, link = mailed(ADA, before)

    other = Visitor(browser, "en-GB", 1280, True)
    other.page.goto(link)
    other.look()
    expect(other.page.locator("h1")).to_have_text("This browser has not requested a code")
    other.context.close()

    ada.page.get_by_label("Code", exact=True).fill("1")
    ada.press("Sign in", "/login/code")
    expect(ada.page.get_by_label("Code", exact=True)).to_have_accessible_description(re.compile("8 digits"))
    ada.page = ada.tab()
    ada.page.goto(link)
    ada.look()
    expect(ada.page.get_by_label("Code", exact=True)).to_have_value(code)
    assert code not in ada.page.url, "the address keeps the code"
    ada.press("Sign in", "/account")
    expect(ada.page.get_by_text(ADA)).to_be_visible()
    return ada


def sign_in_without_scripts(browser: Browser) -> Visitor:
    """Signs in on a small screen by typing the code."""
    phone = Visitor(browser, "de-DE", 320, False)
    phone.open("/login")
    before = code_mails(ADA)
    phone.page.get_by_label("E-Mail-Adresse").fill(ADA)
    phone.press("Code schicken", "/login/code")
    code, _ = mailed(ADA, before)
    phone.page.get_by_label("Code", exact=True).fill(f"{code[:4]} {code[4:]}")
    phone.press("Anmelden", "/account")
    return phone


def change_addresses(ada: Visitor) -> None:
    ada.open("/account/addresses/new")
    for label, text in {"Name": "Ada", "Street and number": "1 Main St", "City": "Berlin", "Phone": "12"}.items():
        ada.page.get_by_label(label).fill(text)
    ada.page.get_by_label("Country").select_option("Germany")
    ada.press("Save", "/account/addresses/new")
    expect(ada.page.get_by_label("Phone")).to_have_accessible_description(re.compile("valid phone number"))
    expect(ada.page.get_by_label("Country")).to_have_value("DE")
    ada.page.get_by_label("Phone").fill("030 901820")
    ada.press("Save", "/account/addresses")
    ada.page.get_by_role("link", name="Change", exact=True).click()
    ada.page.get_by_label("City").fill("Potsdam")
    ada.press("Save", "/account/addresses")
    expect(ada.page.get_by_text("Potsdam")).to_be_visible()
    ada.press("Remove", "/account/addresses")
    expect(ada.page.get_by_text("Potsdam")).to_have_count(0)


def main() -> None:
    with sync_playwright() as playwright:
        browser = launch(playwright)
        ada = sign_up(browser)
        paths = [link.get_attribute("href") for link in ada.page.locator("nav a").all()]
        assert len(paths) >= 5, paths
        for path in [*paths, "/no-such-page"]:
            ada.open(path)
        kill_the_leader()
        change_addresses(ada)

        ada.open("/account/orders")
        ada.page.locator("#postal_code").fill("10115")
        ada.press("Add to my account", "/account/orders")
        expect(ada.page.get_by_text("9.99")).to_be_visible()

        phone = sign_in_without_scripts(browser)
        small = Visitor(browser, "de-DE", 320, True)
        small.context.add_cookies(phone.context.cookies())
        for path in [*paths, "/account/addresses/new", "/no-such-page"]:
            phone.open(path)
            small.open(path)

        ada.open("/account/sessions")
        ada.press("Sign out", "/account/sessions")
        phone.open("/account")
        assert "/login" in phone.page.url, "the session on the phone has ended"
        ada.open("/account")
        ada.press("Sign out", "/login")
        browser.close()


main()
