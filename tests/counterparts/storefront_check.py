"""Buys in the storefront of three nodes with Chromium: with scripts, without them, and by keyboard alone.

Usage: storefront_check.py SHOP_URL CATCHER_URL ADMIN_TOKEN SANDBOX_URL
"""

import email
import email.policy
import json
import re
import struct
import time
import urllib.request
import uuid
import zlib
from typing import Any

from browser import ARGUMENTS, SHOP, Visitor, fetch, kill_the_leader, launch, violations
from playwright.sync_api import Browser, Locator, Page, expect, sync_playwright

TOKEN, SANDBOX = ARGUMENTS
ORDER_BUTTON = "Order with obligation to pay"
# With the code, a shopper types six fields.
ADDRESS = {"Full name": "Ada Lovelace", "Street and number": "Weg 1", "Postal code": "10115", "City": "Berlin"}


def admin(method: str, path: str, body: Any = None, media: str = "application/json") -> Any:
    headers = {"Authorization": f"Bearer {TOKEN}", "Content-Type": media, "Idempotency-Key": str(uuid.uuid4())}
    if method == "PATCH":
        headers["If-Match"] = "*"
    data = body if body is None or isinstance(body, bytes) else json.dumps(body).encode()
    with urllib.request.urlopen(urllib.request.Request(f"{SHOP}/admin/v1/{path}", data, headers, method=method), timeout=30) as response:
        return json.loads(response.read() or "null")


def control_sandbox(settings: dict[str, Any]) -> None:
    request = urllib.request.Request(f"{SANDBOX}/sandbox/control", json.dumps(settings).encode(), {"Content-Type": "application/json"})
    urllib.request.urlopen(request, timeout=30).close()


def upload(colour: str) -> str:
    def chunk(kind: bytes, data: bytes) -> bytes:
        return struct.pack(">I", len(data)) + kind + data + struct.pack(">I", zlib.crc32(kind + data))
    pixels = zlib.compress((b"\0" + bytes.fromhex(colour) * 40) * 50)
    png = b"\x89PNG\r\n\x1a\n" + chunk(b"IHDR", struct.pack(">IIBBBBB", 40, 50, 8, 2, 0, 0, 0)) + chunk(b"IDAT", pixels) + chunk(b"IEND", b"")
    return str(admin("POST", "images", png, "image/png")["url"])


def euros(amount: int) -> dict[str, Any]:
    return {"amount": amount, "currency": "EUR"}


def set_up() -> None:
    admin("PUT", "tax", {"home": "DE", "prices_include_tax": True})
    methods = [{"name": "post", "title": "Post", "zone": ["DE", "US"], "price": euros(500), "min_days": 2, "max_days": 3},
               {"name": "express", "title": "Express", "zone": ["DE", "US"], "price": euros(900), "max_days": 1}]
    admin("PUT", "shipping", {"methods": methods})
    admin("PUT", "promotions/ten", {"name": "ten", "code": "TEN", "kind": "product_percentage", "percent": "10"})
    transfer = {"id": "transfer", "kind": "prepayment", "title": "Bank transfer", "account": {"holder": "Shop", "iban": "DE89370400440532013000"}}
    admin("PATCH", "settings", {"manual_payments": True, "offline_methods": [transfer]})
    red, blue = upload("aa3322"), upload("2233aa")
    for title, vendor in [("Linen shirt", "Loom"), ("Wool shirt", "Fleece")]:
        variants = [{"sku": f"{vendor}-{colour}-{size}", "options": {"Colour": colour, "Size": size}, "prices": [euros(price)],
                     "backorder": "refuse" if (colour, size) == ("Blue", "S") else "allow"}
                    for colour, price in [("Red", 2000), ("Blue", 3000)] for size in "SM"]
        images = {url: [f"{vendor}-{colour}-{size}" for size in "SM"] for url, colour in [(red, "Red"), (blue, "Blue")]}
        admin("POST", "products", {"title": title, "vendor": vendor, "status": "published", "options": ["Colour", "Size"], "variants": variants,
                                   "images": [red, blue], "details": {"swatches": {"Red": "#aa3322", "Blue": "#2233aa"}, "image_variants": images,
                                                                      "image_texts": {red: "In red", blue: "In blue"}}})
    admin("POST", "products", {"title": "Gift card", "status": "published", "details": {"is_gift_card": True},
                               "variants": [{"sku": "GIFT", "prices": [euros(10_000)]}]})


def mailed(to: str, subject: str) -> str:
    """Waits for an email with these words in its subject, and returns its plain text."""
    deadline = time.monotonic() + 60
    while not (mails := [mail for mail in json.loads(fetch("/mail"))["data"] if mail["to"] == [to] and subject in mail["subject"]]):
        assert time.monotonic() < deadline, f"no email about {subject} for {to}"
        time.sleep(0.2)
    message = email.message_from_bytes(fetch(f"/mail/{mails[0]['number']}"), policy=email.policy.default)
    body = message.get_body(("plain",))
    assert body, message
    return str(body.get_content())


class Shopper(Visitor):
    """Uses a pointer."""

    def __init__(self, browser: Browser, name: str, width: int, with_scripts: bool) -> None:
        super().__init__(browser, "en", width, with_scripts)
        self.email, self.is_narrow = f"{name}@example.com", width < 1100
        self.foreign: list[str] = []
        self.context.on("request", self.watch)
        # Animations would let axe measure colours on their way.
        self.page.emulate_media(reduced_motion="reduce")

    def watch(self, request: Any) -> None:
        if not request.url.startswith((SHOP, "data:")) and not request.is_navigation_request() and request.frame.url.startswith(SHOP):
            self.foreign.append(request.url)

    def use(self, control: Locator) -> None:
        control.click()

    def choose(self, control: Locator) -> None:
        control.click()

    def type(self, field: Locator, text: str) -> None:
        field.fill(text)

    def button(self, name: str) -> Locator:
        return self.page.get_by_role("button", name=name, exact=True)

    def arrive(self, heading: str) -> None:
        expect(self.page.get_by_role("heading", level=1)).to_have_text(heading)
        self.page.wait_for_load_state()
        self.look()
        assert not self.foreign, self.foreign

    def find_shirt(self) -> None:
        page = self.page
        self.open("/")
        if self.is_narrow:
            self.use(page.get_by_role("link", name="Search"))
            self.arrive("Search")
        self.type(page.get_by_role("searchbox"), "shrit")
        if self.with_scripts:
            expect(page.locator("[data-suggestions] a")).to_have_count(2)
            self.look()
        page.keyboard.press("Enter")
        self.arrive("Results for “shrit”")
        if self.is_narrow:
            self.use(self.button("Filter and sort"))
            self.look()
        self.choose(page.get_by_role("checkbox", name="Loom"))
        if self.is_narrow or not self.with_scripts:
            self.use(self.button("Show products"))
        page.wait_for_url(re.compile("vendor(%5B%5D)?=Loom"))
        expect(page.locator(".card")).to_have_count(1)
        self.use(page.get_by_role("link", name="Linen shirt"))
        self.arrive("Linen shirt")

    def fill_cart(self) -> None:
        page = self.page
        # Looking at a page turns scripts on for a moment, which hides `noscript`.
        page.reload()
        self.choose(page.get_by_role("radio", name="Blue"))
        if not self.with_scripts:
            self.use(page.locator("noscript button"))
            page.wait_for_url(re.compile("option1=Blue"))
        expect(page.get_by_role("img", name="In blue")).to_be_visible()
        expect(page.get_by_role("img", name="In red")).to_be_hidden()
        expect(page.get_by_role("radio", name="S (Sold out)")).to_have_count(1)
        self.choose(page.get_by_role("radio", name="M", exact=True))
        expect(page.locator(".prices")).to_have_text("€30.00")
        self.use(self.button("Add to cart"))
        self.use(self.button("Increase the quantity of Linen shirt"))
        expect(page.locator(".total")).to_contain_text("€65.00")
        if self.with_scripts:
            expect(page.get_by_role("dialog")).to_be_visible()
            expect(page.locator("[data-units]")).to_have_text("2")
        self.look()
        self.use(page.get_by_role("link", name="Check out"))
        self.arrive("Checkout")

    def fill_form(self) -> None:
        page = self.page
        self.type(page.get_by_label("Email address"), self.email)
        for label, text in ADDRESS.items():
            self.type(page.get_by_label(label).first, text)
        self.type(page.get_by_label("Discount code"), "ten")
        page.keyboard.press("Enter")
        expect(page.locator(".total")).to_contain_text("€59.00")

    def leave_for_provider(self, outcome: str) -> None:
        button = self.page.locator(f"button[value={outcome}]")
        expect(button).to_be_visible()
        # A key press does not wait for the next page, which would interrupt a later navigation.
        with self.page.expect_navigation():
            self.use(button)

    def confirm(self) -> None:
        """Waits for the confirmation, and opens its link in a browser without cookies."""
        text = mailed(self.email, "confirmed")
        link = re.search(r"http\S+/orders/\S+", text)
        assert link, text
        # An order's page that waited for the payment reloads itself, which would interrupt the next navigation.
        if self.with_scripts:
            expect(self.page.get_by_role("heading", level=1)).to_have_text("Thank you for your order")
        self.context.clear_cookies()
        self.page.goto(link[0])
        self.arrive("Thank you for your order")
        expect(self.page.locator("main")).to_contain_text("Ada Lovelace")

    def orders(self) -> list[Any]:
        return [order for order in admin("GET", "orders?limit=100")["data"] if order["email"] == self.email]

    def has_paid_once(self, total: int) -> None:
        self.confirm()
        (order,) = self.orders()
        assert (order["payment_status"], order["total"]) == ("paid", euros(total)), order


class Typist(Shopper):
    """Reaches every control with Tab, and never uses a pointer."""

    def reach(self, control: Locator, is_radio: bool = False) -> None:
        expect(control).to_have_count(1)
        is_reached = "(control, isRadio) => isRadio ? document.activeElement.name === control.name : document.activeElement === control"
        for _ in range(120):
            if control.evaluate(is_reached, is_radio):
                return
            self.page.keyboard.press("Tab")
        raise AssertionError(f"Tab does not reach {control}")

    def use(self, control: Locator) -> None:
        self.reach(control)
        self.page.keyboard.press("Enter")

    def choose(self, control: Locator) -> None:
        self.reach(control, control.get_attribute("type") == "radio")
        self.page.keyboard.press("Space")
        if control.get_attribute("type") == "radio" and not control.is_checked():
            self.page.keyboard.press("ArrowRight")
        expect(control).to_be_checked()

    def type(self, field: Locator, text: str) -> None:
        self.reach(field)
        self.page.keyboard.type(text)


def buy(shopper: Shopper) -> None:
    shopper.find_shirt()
    shopper.fill_cart()
    shopper.fill_form()
    shopper.use(shopper.button(ORDER_BUTTON))
    shopper.leave_for_provider("pay")
    shopper.has_paid_once(5900)


def stumble(shopper: Shopper) -> None:
    """Everything goes wrong on the way, and there is still one order."""
    page = shopper.page
    shopper.open("/products/linen-shirt")
    shopper.fill_cart()
    page.get_by_label("Full name").first.fill("Ada")
    page.get_by_label("Country").first.select_option("US")
    expect(page.get_by_label("State", exact=True)).to_be_visible()
    shopper.button(ORDER_BUTTON).click()
    expect(page.get_by_role("alert").get_by_role("link")).to_have_count(5)
    expect(page.get_by_label("Full name").first).to_have_value("Ada")
    shopper.look()
    page.get_by_label("Country").first.select_option("DE")
    expect(page.get_by_label("State", exact=True)).to_have_count(0)
    shopper.fill_form()
    page.get_by_role("radio", name="Express").click()
    expect(page.locator(".total")).to_contain_text("€63.00")
    first, shopper.page = page, shopper.tab()
    shopper.open("/checkout")
    expect(shopper.page.get_by_label("Full name").first).to_have_value("Ada Lovelace")
    expect(shopper.page.locator(".total")).to_contain_text("€63.00")
    second, shopper.page = shopper.page, first

    kill_the_leader()
    shopper.button(ORDER_BUTTON).dblclick()
    expect(page.locator("button[value=pay]")).to_be_visible()
    second.get_by_role("button", name=ORDER_BUTTON).click()
    expect(second.locator("button[value=pay]")).to_be_visible()
    assert second.url == page.url
    shopper.leave_for_provider("decline")
    page.goto(f"{SHOP}/checkout")
    shopper.arrive("Your order is waiting for payment")
    shopper.button("Choose another payment method").click()
    shopper.button("Pay €63.00").click()
    control_sandbox({"clearing": {"settle_after_s": None}})
    shopper.leave_for_provider("fail_later")
    shopper.arrive("Thank you. Your payment is on its way")
    control_sandbox({"settle_clearing": True})
    until_reloaded(page, "Your payment did not go through")
    shopper.button("Pay €63.00").click()
    shopper.leave_for_provider("pay")
    shopper.has_paid_once(6300)


def give_and_spend(shopper: Shopper) -> None:
    """Buys a gift card for a friend, and pays with the code in the friend's email."""
    page = shopper.page

    def check_out() -> None:
        page.get_by_role("link", name="Check out").click()
        page.get_by_label("Email address").fill(shopper.email)
        for label, text in ADDRESS.items():
            page.get_by_label(label).first.fill(text)

    shopper.open("/products/gift-card")
    page.get_by_label("Recipient’s email address").fill("friend@example.com")
    page.get_by_label("Message").fill("<b>Enjoy</b>")
    shopper.button("Add to cart").click()
    shopper.arrive("Cart")
    expect(page.locator("main")).to_contain_text("<b>Enjoy</b>")
    check_out()
    shopper.button(ORDER_BUTTON).click()
    shopper.leave_for_provider("pay")
    text = mailed("friend@example.com", "gift card")
    code = re.search(r"TEST(-\w{4}){4}", text)
    assert code and "Ada Lovelace has sent you" in text and "<b>Enjoy</b>" in text, text

    shopper.open("/products/linen-shirt?option1=Blue&option2=M")
    shopper.button("Add to cart").click()
    check_out()
    page.get_by_label("Discount code").fill(code[0])
    page.keyboard.press("Enter")
    expect(page.locator(".total").last).to_contain_text("€0.00")
    shopper.button(ORDER_BUTTON).click()
    shopper.arrive("Thank you for your order")
    (card,) = admin("GET", "gift-cards")["data"]
    assert card["balance"] == euros(6500) and admin("GET", f"orders/{card['bought_in']}")["status"] == "completed", card


def until_reloaded(page: Page, heading: str) -> None:
    deadline = time.monotonic() + 60
    while page.locator("h1").inner_text() != heading:
        assert time.monotonic() < deadline, f"the page never says: {heading}"
        time.sleep(0.5)
        page.reload()


def go_back_and_transfer(shopper: Shopper) -> None:
    page = shopper.page
    shopper.open("/products/linen-shirt")
    shopper.fill_cart()
    shopper.fill_form()
    shopper.button(ORDER_BUTTON).click()
    expect(page.locator("button[value=pay]")).to_be_visible()
    page.go_back()
    shopper.arrive("Your order is waiting for payment")
    shopper.open("/cart")
    page.get_by_role("link", name="Check out").click()
    page.wait_for_url("**/checkout")
    with page.expect_response("**/checkout/save"):
        page.locator("#line1").fill("Still typing 1")
    page.reload()
    expect(page.locator("#line1")).to_have_value("Still typing 1")
    shopper.button("Back to cart").click()
    shopper.arrive("Cart")
    # All five clicks come before the first response.
    five_times = "(button) => { for (let count = 0; count < 5; count++) button.click(); }"
    shopper.button("Increase the quantity of Linen shirt").evaluate(five_times)
    expect(page.locator(".total")).to_contain_text("€194.00")
    shopper.button("Decrease the quantity of Linen shirt").evaluate(five_times)
    page.get_by_role("link", name="Check out").click()
    shopper.arrive("Checkout")
    expect(page.locator(".total")).to_contain_text("€59.00")
    page.get_by_role("radio", name="Bank transfer").click()
    shopper.button(ORDER_BUTTON).click()
    shopper.arrive("Thank you for your order")
    expect(page.get_by_role("img", name="QR code")).to_be_visible()
    assert sorted(order["status"] for order in shopper.orders()) == ["canceled", "open"]


def return_and_withdraw(shopper: Shopper) -> None:
    page = shopper.page
    (order,) = shopper.orders()
    admin("POST", "stock/set", {"sku": order["lines"][0]["sku"], "on_hand": 100})
    admin("POST", f"orders/{order['id']}/fulfilments", {})
    page.reload()
    page.get_by_role("link", name="Return items").click()
    shopper.arrive("Return items")
    page.get_by_label("Reason for returning").select_option(label="Too small")
    shopper.button("Request return").click()
    shopper.arrive("Your order is on its way")
    mailed(shopper.email, "return requested")
    page.get_by_role("contentinfo").get_by_role("link", name="Withdraw from contract here").click()
    shopper.arrive("Withdraw from contract")
    for label, text in [("Full name", "Ada Lovelace"), ("Order number", f"#{order['number']}"), ("Email address", shopper.email)]:
        page.get_by_label(label).fill(text)
    shopper.button("Confirm withdrawal").click()
    shopper.arrive("We have received your withdrawal")
    assert "I withdraw from the contract for the whole order." in mailed(shopper.email, "received your withdrawal")
    # The withdrawal approves the requested return, and opens another for the remaining units. Either email can be the newest.
    instructions = mailed(shopper.email, "how to return")
    approved = [one["number"] for one in admin("GET", "returns?status=open")["data"] if one["status"] == "approved"]
    assert f"{order['number']}-R1" in approved and any(number in instructions for number in approved), (approved, instructions)


def zoom_and_add(shopper: Shopper) -> None:
    page = shopper.page
    admin("POST", "product-fields", {"key": "material", "label": "Material", "is_public": True})
    admin("PATCH", "products/wool-shirt", {"details": {"fields": {"material": "Merino"}}})
    admin("POST", "products", {"title": "Socks", "status": "published", "variants": [{"sku": "SOCKS", "prices": [euros(500)], "backorder": "allow"}]})
    admin("PATCH", "design/draft", {"settings": {"quantity": True, "quick_add": True}})
    admin("POST", "design/publish")
    shopper.open("/products/wool-shirt?option2=M")
    page.evaluate("window.added = []; document.addEventListener('shop:added', (event) => added.push(event.detail))")
    expect(page.get_by_role("row", name="Material Merino")).to_be_visible()
    link, image = page.get_by_role("link", name="Enlarge image"), page.get_by_role("dialog").get_by_role("img")
    link.press("Enter")
    expect(image).to_have_attribute("alt", "In red")
    shopper.button("Enlarge image").press("Enter")
    assert image.evaluate("image => image.width > 2 * innerWidth")
    assert not (found := violations(page)), found
    page.keyboard.press("Escape")
    expect(link).to_be_focused()
    shopper.button("Increase the quantity of Wool shirt").click()
    for button in ["Add to cart", "Add to cart Socks"]:
        shopper.button(button).click()
        page.get_by_role("dialog").get_by_role("button", name="Close").click()
    assert page.evaluate("added") == [{"sku": "Fleece-Red-M", "quantity": 2}, {"sku": "SOCKS", "quantity": 1}]
    expect(page.locator("[data-units]").first).to_have_text("3")
    choose_packs(shopper)
    admin("PATCH", "design/draft", {"settings": {"quantity": False, "quick_add": False}})
    admin("POST", "design/publish")


def choose_packs(visitor: Visitor) -> None:
    page = visitor.page
    variants = [{"sku": f"PEG-{size}", "options": {"Size": size}, "prices": [euros(100)], "backorder": "allow", "details": {"quantity_rules": rules}}
                for size, rules in [("S", [{"min_quantity": 12, "step": 6}]), ("M", [])]]
    admin("POST", "products", {"title": "Pegs", "status": "published", "variants": variants})
    page.goto(f"{SHOP}/products/pegs")
    for size, hint, stepped in [("S", "Sold in multiples of 6. Minimum: 12.", "18"), ("M", "", "19")]:
        page.get_by_role("radio", name=size, exact=True).check()
        page.get_by_role("button", name="Increase the quantity of Pegs").click()
        expect(page.locator("[data-quantity-hint]")).to_have_text(hint)
        expect(page.locator("#quantity")).to_have_value(stepped)


def no_form_reaches_the_console(visitor: Visitor) -> None:
    visitor.page.goto(SHOP)
    blocked = visitor.page.evaluate("""() => new Promise((resolve) => {
        addEventListener("securitypolicyviolation", (event) => resolve(event.violatedDirective));
        const form = Object.assign(document.createElement("form"), {method: "post", action: "/console/login"});
        document.body.append(form);
        form.submit();
    })""")
    assert blocked == "form-action", blocked


def main() -> None:
    set_up()
    with sync_playwright() as playwright:
        browser = launch(playwright)
        phone = Shopper(browser, "phone", 320, with_scripts=True)
        buy(phone)
        return_and_withdraw(phone)
        plain = Shopper(browser, "plain", 320, with_scripts=False)
        buy(plain)
        give_and_spend(plain)
        buy(Typist(browser, "keyboard", 1440, with_scripts=True))
        go_back_and_transfer(Shopper(browser, "back", 390, with_scripts=True))
        zoom_and_add(Shopper(browser, "zoom", 390, with_scripts=True))
        no_form_reaches_the_console(Visitor(browser, "en", 1440, with_scripts=True))
        stumble(Shopper(browser, "unlucky", 1440, with_scripts=True))


main()
