"""An owner joins a shop without HTTPS at localhost, on another port than the node's, and signs in again with the passkey.

The argument is the link of the invitation.
"""

from browser import ARGUMENTS, SHOP, Visitor, join_staff_with_passkey, launch
from playwright.sync_api import expect, sync_playwright


def main() -> None:
    with sync_playwright() as playwright:
        owner = Visitor(launch(playwright), "en-US", 1280, True)
        join_staff_with_passkey(owner, ARGUMENTS[0])
        page = owner.page
        page.goto(f"{SHOP}/console")
        expect(page).to_have_url(f"{SHOP}/console")
        owner.context.clear_cookies()
        page.goto(f"{SHOP}/console")
        page.get_by_role("button", name="Sign in with a passkey").click()
        expect(page).to_have_url(f"{SHOP}/console")


main()
