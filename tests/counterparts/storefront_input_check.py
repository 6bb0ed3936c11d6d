"""Shoppers type and click while responses arrive, and buy in the oldest supported browsers.

Usage: storefront_input_check.py SHOP_URL CATCHER_URL DEV_JSON [ENGINE]
"""

from browser import ARGUMENTS, SHOP
from engines import PHONE, Browser, Css, Key, launch, until
from merchant import api
from old_browser import OldBrowser
from relay import Relay

# As in docs/browsers.md.
OLDEST = OldBrowser(safari=15.4, samsunginternet_android=20, firefox=115, chrome=109)
# The page has had the time to show a response when this counts it.
COUNT_RESPONSES = """window.responses = 0;
    const { text } = Response.prototype;
    Response.prototype.text = function () { return text.call(this).finally(() => setTimeout(() => window.responses++)); };"""
# The page gives up on a very long press, and a busy machine makes every press long.
SLOW_CLOCK = """const now = performance.now.bind(performance), start = now();
    performance.now = () => start + (now() - start) / 30;"""
# As browsers do it: the fields that the page has, by their `autocomplete`, and each with its events.
AUTOFILL = """for (const field of document.querySelectorAll('[autocomplete^=shipping]')) {
    const value = arguments[0][field.getAttribute('autocomplete').split(' ')[1]];
    if (!value || !field.checkVisibility()) continue;
    field.value = value;
    for (const type of ['input', 'change']) field.dispatchEvent(new Event(type, { bubbles: true }));
}"""


def set_up() -> None:
    def euros(amount: int) -> dict[str, object]:
        return {"amount": amount, "currency": "EUR"}

    api("PUT", "/admin/v1/tax", {"home": "DE", "prices_include_tax": True})
    api("PUT", "/admin/v1/shipping", {"methods": [
        {"name": "post", "title": "Post", "zone": ["DE", "FR", "IT"], "price": euros(500)},
        {"name": "courier", "title": "Courier", "zone": ["FR"], "price": euros(900)},
        {"name": "air", "title": "Air mail", "zone": ["US"], "price": euros(1900)},
        {"name": "counter", "title": "At the counter", "pickup_at": "DE", "price": euros(0)},
    ]})
    api("PUT", "/admin/v1/promotions/ten", {"name": "ten", "code": "TEN", "kind": "product_percentage", "percent": "10"})
    transfer = {"id": "transfer", "kind": "prepayment", "title": "Bank transfer", "account": {"holder": "Shop", "iban": "DE89370400440532013000"}}
    api("PATCH", "/admin/v1/settings", {"manual_payments": True, "offline_methods": [transfer]})
    variants = [{"sku": f"CAP-{size}", "options": {"Size": size}, "prices": [euros(2000)], "backorder": "allow"} for size in "SM"]
    api("POST", "/admin/v1/products", {"title": "Cap", "status": "published", "options": ["Size"], "variants": variants})


def value(browser: Browser, name: str) -> str:
    return str(browser.run("return document.querySelector('main form').elements[arguments[0]].value", name))


def style(browser: Browser, selector: str, name: str) -> str:
    return str(browser.run("return getComputedStyle(document.querySelector(arguments[0]))[arguments[1]]", selector, name))


def pointer(browser: Browser, *actions: dict[str, object]) -> None:
    browser.session.send("actions", {"actions": [{"type": "pointer", "id": "mouse", "parameters": {"pointerType": "mouse"}, "actions": actions}]})


def choose_country(browser: Browser, country: str) -> None:
    browser.run("document.getElementById('country').focus()")
    browser.type({"FR": Key.HOME, "US": Key.END}[country])
    assert value(browser, "country") == country


def a_response_during_a_press_loses_no_click(browser: Browser, relay: Relay) -> None:
    browser.run(COUNT_RESPONSES + SLOW_CLOCK)
    assert value(browser, "payment") != "manual:transfer"
    with relay.holding():
        # France has a further shipping method, which moves the payment methods down.
        choose_country(browser, "FR")
        browser.fill("Postal code", "75001")
        x, y = browser.point(Css("label:has([value='manual:transfer'])"))
        pointer(browser, {"type": "pointerMove", "x": x, "y": y}, {"type": "pointerDown", "button": 0})
    browser.wait("responses")
    pointer(browser, {"type": "pointerUp", "button": 0})
    browser.sees("Courier")
    assert value(browser, "payment") == "manual:transfer"


def a_response_during_typing_keeps_the_text_and_the_caret(browser: Browser, relay: Relay) -> None:
    # The United States have these fields in another order.
    for country, method, label, before, after, expected in [
        ("US", "Air mail", "City", "New k" + Key.LEFT, "Yor", "New York"),
        ("FR", "Courier", "Postal code", "75", "012", "75012"),
    ]:
        with relay.holding():
            choose_country(browser, country)
            browser.fill(label, before)
        browser.sees(method)
        browser.type(after)
        assert (typed := browser.run("return document.activeElement.value")) == expected, typed


def autofill_of_another_country_keeps_the_state(browser: Browser, _: Relay) -> None:
    browser.run(AUTOFILL, {"country": "US", "postal-code": "94103", "address-level2": "San Francisco", "address-level1": "California",
                           "address-line2": "Apt 4"})
    browser.sees("Air mail")
    assert [value(browser, name) for name in ("city", "region", "postal_code", "line2")] == ["San Francisco", "CA", "94103", "Apt 4"]
    browser.point(Css("#line2"))


def a_state_does_not_follow_to_another_country(browser: Browser, _: Relay) -> None:
    browser.run("document.getElementById('country').focus()")
    browser.type(Key.UP)
    browser.sees("Province")
    assert [value(browser, name) for name in ("country", "region")] == ["IT", ""]


def the_next_change_does_not_undo_a_code(browser: Browser, relay: Relay) -> None:
    with relay.holding():
        browser.fill("Discount code", "TEN" + Key.ENTER)
        choose_country(browser, "US")
    browser.sees("Air mail")
    browser.sees("TEN", ".summary .tools")


def a_response_does_not_fold_away_the_field_in_use(browser: Browser, relay: Relay) -> None:
    with relay.holding():
        browser.click(Css("[name=delivery][value=pickup]"))
        browser.fill("Street and number", "Haupt")
    browser.sees("At the counter")
    browser.type("weg 1")
    assert value(browser, "line1") == "Hauptweg 1"
    browser.click(Css("[name=delivery][value=shipping]"))
    browser.sees("Delivery address")


def a_closed_cart_stays_closed(browser: Browser, relay: Relay) -> None:
    browser.open(relay.url)
    browser.click(Css("[data-open-cart]"))
    more = browser.point("Increase the quantity of Cap")
    with relay.holding():
        browser.click_at(*more)
        browser.click("Close")
    browser.sees("2", "[data-units]")
    assert not browser.run("return document.querySelector('dialog').open")


def buy_in_an_old_browser(browser: Browser, relay: Relay) -> None:
    browser.open(relay.url)
    assert browser.run("return !HTMLFormElement.prototype.requestSubmit && !HTMLElement.prototype.showPopover && !window.Array.prototype.toSorted")
    browser.follow(Css("#menu li a"))
    browser.point(Css("#sort"))
    browser.follow("Cap")
    browser.click("M")
    assert style(browser, ".option :checked", "opacity") == "1", "nothing shows the chosen size"
    browser.click("Add to cart")
    browser.click("Increase the quantity of Cap")
    browser.sees("€40.00", "dialog")
    browser.fill(Css("[name=quantity]"), "3" + Key.TAB)
    browser.sees("€60.00", "dialog")
    browser.follow("Check out")
    # WebKit's `HTMLFormElement::submitImplicitly` used to skip buttons that are not rendered.
    assert style(browser, "[form=checkout]", "display") != "none", "Enter would press “Back to cart”"
    assert style(browser, "#email", "borderTopStyle") == "solid", "the fields are invisible"
    assert style(browser, "#place-order", "backgroundColor").startswith("rgb("), "the button is transparent"
    for label, text in {"Email address": "old@example.com", "Full name": "Ada", "Street and number": "Weg 1", "Postal code": "10115", "City": "Berlin"}.items():
        browser.fill(label, text)
    browser.click("Order with obligation to pay")
    browser.follow(Css("button[value=pay]"))
    browser.sees("Thank you for your order")
    (order,) = until("the paid order", lambda: [order for order in api("GET", "/admin/v1/orders")["data"] if order["payment_status"] == "paid"])
    assert [(line["sku"], line["quantity"]) for line in order["lines"]] == [("CAP-M", 3)], order


# Each continues in the page that the one before has left.
STEPS = [
    a_response_does_not_fold_away_the_field_in_use,
    a_response_during_a_press_loses_no_click,
    a_response_during_typing_keeps_the_text_and_the_caret,
    autofill_of_another_country_keeps_the_state,
    a_state_does_not_follow_to_another_country,
    the_next_change_does_not_undo_a_code,
    a_closed_cart_stays_closed,
]


def main() -> None:
    set_up()
    with launch((ARGUMENTS[1:] or ["webkit"])[0], PHONE) as browser:
        buy_in_an_old_browser(browser, Relay(SHOP, OLDEST))
        relay = Relay(SHOP)
        browser.open(f"{relay.url}/cart/CAP-S:1")
        for step in STEPS:
            step(browser, relay)


if __name__ == "__main__":
    main()
