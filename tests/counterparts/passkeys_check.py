"""Signs up in Chromium, adds a passkey and signs in with it.

Chromium has a virtual authenticator, which signs at once. The shop's host must be a name, because an IP address has no passkeys. With the link
of an invitation, a member of staff joins with a passkey alone, and signs in.
"""

from browser import ADA, ARGUMENTS, AUTHENTICATOR, SHOP, Visitor, join_staff_with_passkey, kill_the_leader, launch, mailed
from playwright.sync_api import Browser, Page, expect, sync_playwright

[INVITATION] = ARGUMENTS


def sign_up(page: Page) -> None:
    page.goto(f"{SHOP}/login")
    page.get_by_label("Email address").fill(ADA)
    page.get_by_role("button", name="Email me a code").click()
    page.get_by_label("Code", exact=True).fill(mailed(ADA, [])[0])
    page.get_by_role("button", name="Sign in", exact=True).click()
    page.wait_for_url(f"{SHOP}/account")


def sign_out(page: Page) -> None:
    page.goto(f"{SHOP}/account")
    page.get_by_role("button", name="Sign out", exact=True).click()


def join_staff(browser: Browser) -> None:
    member = Visitor(browser, "en-GB", 1280, True)
    join_staff_with_passkey(member, INVITATION)
    page = member.page
    page.goto(f"{SHOP}/console/account")
    page.get_by_role("button", name="Sign out").click()
    page.wait_for_url(f"{SHOP}/console/login")
    page.goto(f"{SHOP}/console/login?next=/console/account/sessions")
    page.get_by_role("button", name="Sign in with a passkey").click()
    page.wait_for_url(f"{SHOP}/console/account/sessions")


def main() -> None:
    with sync_playwright() as playwright:
        browser = launch(playwright)
        ada = Visitor(browser, "en-GB", 1280, True)
        context, page = ada.context, ada.page
        tools = context.new_cdp_session(page)
        tools.send("WebAuthn.enable")
        authenticator = tools.send("WebAuthn.addVirtualAuthenticator", {"options": AUTHENTICATOR})["authenticatorId"]
        sign_up(page)

        page.goto(f"{SHOP}/account/passkeys")
        page.get_by_role("button", name="Add a passkey").click()
        expect(page.locator("main li")).to_have_count(1)
        kept = tools.send("WebAuthn.getCredentials", {"authenticatorId": authenticator})["credentials"]
        assert [passkey["rpId"] for passkey in kept] == ["localhost"], kept
        page.get_by_role("button", name="Add a passkey").click()
        expect(page.get_by_role("alert")).to_contain_text("has a passkey")
        page.get_by_role("link", name="Rename").click()
        page.get_by_label("Name").fill("Key ring")
        page.get_by_role("button", name="Save").click()
        expect(page.locator("main li")).to_contain_text("Key ring")
        ada.look()
        kill_the_leader()

        # Browsers without suggestions beside the email address have a button.
        page.add_init_script("PublicKeyCredential.isConditionalMediationAvailable = async () => false")
        sign_out(page)
        page.wait_for_url(f"{SHOP}/login")
        page.get_by_role("button", name="Sign in with a passkey").click()
        page.wait_for_url(f"{SHOP}/account")

        # The others suggest the passkey, and this authenticator takes it at once. Its counter goes on from the last sign-in.
        kept = tools.send("WebAuthn.getCredentials", {"authenticatorId": authenticator})["credentials"]
        other = ada.tab()
        tools = context.new_cdp_session(other)
        tools.send("WebAuthn.enable")
        authenticator = tools.send("WebAuthn.addVirtualAuthenticator", {"options": AUTHENTICATOR})["authenticatorId"]
        tools.send("WebAuthn.addCredential", {"authenticatorId": authenticator, "credential": kept[0]})
        sign_out(page)
        page.wait_for_url(f"{SHOP}/login")
        other.goto(f"{SHOP}/login?next=/account/passkeys")
        other.wait_for_url(f"{SHOP}/account/passkeys")
        expect(other.locator("main li")).to_contain_text("last used")
        ada.look()
        join_staff(browser)
        browser.close()


main()
