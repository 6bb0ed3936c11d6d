"""Signs in with an outside provider in Chromium.

The first time the shop mails a code. After that the provider's word is enough. With the link of an invitation, a member of staff joins with
the same provider, and signs in.
"""

from browser import ADA, ARGUMENTS, SHOP, kill_the_leader, launch, mailed
from playwright.sync_api import Page, expect, sync_playwright

[INVITATION] = ARGUMENTS


def visit_provider(page: Page) -> None:
    page.goto(f"{SHOP}/login?next=/account/orders")
    page.get_by_role("link", name="Sign in with Example").click()
    sign_in_there(page, "ada")


def sign_in_there(page: Page, name: str) -> None:
    page.get_by_placeholder("Enter any login").fill(name)
    page.get_by_placeholder("and password").fill("any")
    page.get_by_role("button", name="Sign-in").click()
    page.get_by_role("button", name="Continue").click()


def join_staff(page: Page) -> None:
    page.goto(INVITATION)
    page.get_by_role("button", name="Continue").click()
    page.get_by_role("link", name="Join with Example").click()
    sign_in_there(page, "grace")
    expect(page.locator("main li")).to_have_count(10)


def sign_in_staff(page: Page, name: str) -> None:
    page.goto(f"{SHOP}/console/login?next=/console/account/sessions")
    page.get_by_role("link", name="Sign in with Example").click()
    sign_in_there(page, name)


def main() -> None:
    with sync_playwright() as playwright:
        browser = launch(playwright)
        first = browser.new_context(locale="en-GB").new_page()
        visit_provider(first)
        expect(first.get_by_role("status")).to_contain_text("Example")
        expect(first.get_by_label("Email address")).to_have_value("ada@example.com")
        first.get_by_role("button", name="Email me a code").click()
        first.get_by_label("Code", exact=True).fill(mailed(ADA, [])[0])
        first.get_by_role("button", name="Sign in", exact=True).click()
        first.wait_for_url(f"{SHOP}/account/orders")

        kill_the_leader()
        # Another browser needs no code.
        second = browser.new_context(locale="en-GB").new_page()
        visit_provider(second)
        second.wait_for_url(f"{SHOP}/account/orders")
        second.goto(f"{SHOP}/account/passkeys")
        second.locator("form[action='/account/unlink'] button").click()
        expect(second.locator("form[action='/account/unlink']")).to_have_count(0)

        join_staff(browser.new_context(locale="en-GB").new_page())
        member = browser.new_context(locale="en-GB").new_page()
        sign_in_staff(member, "grace")
        member.wait_for_url(f"{SHOP}/console/account/sessions")
        stranger = browser.new_context(locale="en-GB").new_page()
        sign_in_staff(stranger, "ada")
        expect(stranger.get_by_role("alert")).to_contain_text("This account is not linked to a staff member")
        browser.close()


main()
