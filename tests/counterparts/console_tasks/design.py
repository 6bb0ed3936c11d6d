"""The theme editor and the blog."""

import uuid

from merchant import Merchant, api, task
from playwright.sync_api import expect


@task(4)
def add_a_section_to_the_home_page(merchant: Merchant) -> None:
    page, before = merchant.page, api("GET", "/admin/v1/design")["design"]
    merchant.click("Theme")
    merchant.click("Add a section")
    merchant.click("Promise", page.locator("#panel-add"))
    heading = page.get_by_role("textbox", name="Heading", exact=True)
    expect(page.locator("iframe").first.content_frame.get_by_text("Your heading", exact=True)).to_be_visible()
    page.get_by_role("textbox", name="Text", exact=True).clear()
    heading.clear()
    # The shop stores the text without its last space. The field keeps that, and the focus.
    heading.press_sequentially("Packed by ")
    expect(page.locator("iframe").first.content_frame.get_by_text("Packed by", exact=True)).to_be_in_viewport()
    page.keyboard.type("hand")
    assert api("GET", "/admin/v1/design")["design"] == before
    merchant.click("Publish")
    merchant.sees("Shoppers now see this design.")
    added = {"kind": "promise", "settings": {"title": "Packed by hand"}, "blocks": []}
    after = api("GET", "/admin/v1/design")["design"]
    assert after == {**before, "home": [*before["home"], added]}, (before, after)
    api("POST", "/admin/v1/design/rollback", {})
    api("DELETE", "/admin/v1/design/draft")


@task(4)
def write_an_article(merchant: Merchant) -> None:
    title = uuid.uuid4().hex
    merchant.click("Content")
    merchant.click("Blog")
    merchant.click("Write an article")
    merchant.send("Save", {"Title": title, "Blog": "Field notes", "Tags": "Tea, Travel"})
    assert api("GET", f"/store/v1/articles/field-notes/{title}")["content"]["tags"] == ["Tea", "Travel"]
