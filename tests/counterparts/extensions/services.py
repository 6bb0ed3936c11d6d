"""Fakes of the parts of Mollie and EasyPost that the example extensions use."""

import copy
import re
import threading
import uuid
from decimal import Decimal

from loopback import FORM, Json, Reply, Request, listen, send

CREATED = "2026-01-31T12:00:00+00:00"


class Service:
    key = ""
    media_type = "application/json"

    def __init__(self) -> None:
        # The next POST to a path with this ending is executed, and its response is lost.
        self.lose: str | None = None
        self.lock = threading.Lock()
        self.url = listen(self.respond, self.media_type)

    def respond(self, request: Request) -> Reply:
        path = request.path.partition("?")[0].strip("/").split("/")
        if path[0] == "public":
            return self.public(path[1])
        if request.headers.get("authorization") != f"Bearer {self.key}":
            return self.error(401, "Unauthorized", "The API key is wrong.")
        with self.lock:
            reply = copy.deepcopy(self.execute(request, path))
            if self.lose and request.method == "POST" and request.path.endswith(self.lose):
                self.lose = None
                raise ConnectionError
            return reply

    def execute(self, request: Request, path: list[str]) -> Reply:
        raise NotImplementedError

    def public(self, name: str) -> Reply:
        raise NotImplementedError

    def error(self, status: int, code: str, message: str) -> Reply:
        raise NotImplementedError


def new_id(prefix: str) -> str:
    return f"{prefix}_{uuid.uuid4().hex[:20]}"


class Mollie(Service):
    """Follows Mollie's OpenAPI document, and its guide "API idempotency". Unlike Mollie, it accepts a local webhook URL."""

    key = "test_" + "k" * 30
    media_type = "application/hal+json"

    def __init__(self) -> None:
        super().__init__()
        self.payments: dict[str, Json] = {}
        self.refunds: dict[str, list[Json]] = {}
        self.keys: dict[str, tuple[bytes, Reply]] = {}
        self.recent_refunds: set[tuple[str, str]] = set()
        self.webhook_statuses: list[int] = []

    def pass_an_hour(self) -> None:
        self.keys.clear()
        self.recent_refunds.clear()

    def execute(self, request: Request, path: list[str]) -> Reply:
        key = request.headers.get("idempotency-key")
        if request.method != "POST" or not key:
            return self.route(request, path)
        if key not in self.keys:
            self.keys[key] = request.body, copy.deepcopy(self.route(request, path))
        body, reply = self.keys[key]
        return reply if body == request.body else self.error(400, "Bad Request", "The idempotency key was used with other parameters.")

    def route(self, request: Request, path: list[str]) -> Reply:
        match request.method, path:
            case "GET", ["v2", "profiles", "me"]:
                contact = {"name": "Tea", "website": self.url, "email": "tea@example.com", "phone": "+493023125000"}
                return 200, self.resource("profile", "pfl_1", "verified") | contact | {"businessCategory": "OTHER_MERCHANDISE"}
            case "POST", ["v2", "payments"]:
                return self.create(request.json)
            case "GET", ["v2", "payments", name] if name in self.payments:
                return 200, self.payments[name]
            case "DELETE", ["v2", "payments", name] if name in self.payments:
                return (200, self.payments[name]) if self.close(name, "canceled") else self.invalid("The payment cannot be canceled.")
            case "POST", ["v2", "payments", name, "refunds"] if name in self.payments:
                return self.refund(self.payments[name], request.json)
            case "GET", ["v2", "payments", name, "refunds"] if name in self.payments:
                links = self.links("self", "documentation") | {"previous": None, "next": None}
                return 200, {"count": len(self.refunds[name]), "_embedded": {"refunds": self.refunds[name]}, "_links": links}
        return self.error(404, "Not Found", "No entity has this ID.")

    def create(self, body: Json) -> Reply:
        if not (self.value(body) and 0 < len(body.get("description", "")) <= 255 and body.get("redirectUrl")):
            return self.invalid("The amount, the description or the redirect URL is invalid.")
        name = new_id("tr")
        payment = body | self.resource("payment", name, "open", "dashboard") | {"sequenceType": "oneoff", "profileId": "pfl_1", "isCancelable": True}
        payment["_links"]["checkout"] = {"href": f"{self.url}/public/{name}", "type": "text/html"}
        self.payments[name], self.refunds[name] = payment, []
        return 201, payment

    def refund(self, payment: Json, body: Json) -> Reply:
        refunds = self.refunds[payment["id"]]
        left = self.value(payment) - sum(map(self.value, refunds))
        if payment["status"] != "paid" or not 0 < self.value(body) <= left or body["amount"]["currency"] != payment["amount"]["currency"]:
            return self.invalid("This amount cannot be refunded.")
        if (recent := (payment["id"], body["amount"]["value"])) in self.recent_refunds:
            return self.error(409, "Conflict", "An identical refund was just requested.")
        self.recent_refunds.add(recent)
        defaults = {"description": "", "metadata": None, "paymentId": payment["id"]}
        refunds.append(defaults | body | self.resource("refund", new_id("re"), "pending", "payment", "documentation"))
        return 201, refunds[-1]

    def public(self, name: str) -> Reply:
        """The buyer pays."""
        with self.lock:
            assert self.close(name, "paid")
        self.notify(name)
        return 200, {}

    def close(self, name: str, status: str) -> bool:
        payment = self.payments[name]
        if payment["status"] != "open":
            return False
        payment["status"] = status
        del payment["_links"]["checkout"], payment["isCancelable"]
        return True

    def notify(self, name: str) -> None:
        self.webhook_statuses.append(send("POST", self.payments[name]["webhookUrl"], f"id={name}".encode(), FORM)[0])

    def value(self, body: Json) -> Decimal:
        """Returns 0 unless the amount is a string with exactly two decimals."""
        value = body.get("amount", {}).get("value")
        return Decimal(value if isinstance(value, str) and re.fullmatch(r"\d+\.\d\d", value) else 0)

    def resource(self, kind: str, name: str, status: str, *links: str) -> Json:
        return {"resource": kind, "id": name, "mode": "test", "status": status, "createdAt": CREATED, "_links": self.links("self", *links)}

    def links(self, *names: str) -> Json:
        return {name: {"href": self.url, "type": "text/html"} for name in names}

    def invalid(self, message: str) -> Reply:
        return self.error(422, "Unprocessable Entity", message)

    def error(self, status: int, code: str, message: str) -> Reply:
        return status, {"status": status, "title": code, "detail": message, "_links": self.links("documentation")}


class EasyPost(Service):
    """Follows the responses that the tests of EasyPost's Python SDK have recorded, and the guide "Shipping Refund"."""

    key = "EZTK" + "k" * 54

    def __init__(self) -> None:
        super().__init__()
        self.shipments: dict[str, Json] = {}

    def bought(self, reference: str) -> list[Json]:
        return [shipment for shipment in self.shipments.values() if shipment["reference"] == reference and shipment["postage_label"]]

    def execute(self, request: Request, path: list[str]) -> Reply:
        body = request.json.get("shipment")
        match request.method, path:
            case "POST", ["beta", "rates"] | ["v2", "shipments"] if not (body and body.get("parcel", {}).get("weight", 0) > 0):
                return self.error(422, "PARAMETER.REQUIRED", "A required parameter is missing.")
            case "POST", ["beta", "rates"]:
                return 200, {"rates": self.rates(body)}
            case "POST", ["v2", "shipments"]:
                name, rates = new_id("shp"), [rate | {"id": new_id("rate")} for rate in self.rates(body)]
                unbought = dict.fromkeys(["reference", "postage_label", "tracking_code", "tracker", "refund_status"])
                messages = [] if rates else [{"carrier": "USPS", "type": "rate_error", "message": "The ZIP code or the weight is invalid."}]
                self.shipments[name] = unbought | body | {"id": name, "object": "Shipment", "mode": "test", "rates": rates, "messages": messages}
                return 201, self.shipments[name]
            case "GET", ["v2", "shipments", name] if name in self.shipments:
                return 200, self.shipments[name]
            case "POST", ["v2", "shipments", name, "buy"] if name in self.shipments:
                return self.buy(self.shipments[name], request.json.get("rate", {}).get("id"))
            case "POST", ["v2", "shipments", name, "refund"] if name in self.shipments:
                shipment = self.shipments[name]
                if not shipment["postage_label"] or shipment["refund_status"] or shipment["tracker"]["status"] != "pre_transit":
                    return self.error(422, "SHIPMENT.REFUND.UNAVAILABLE", "The shipment cannot be refunded.")
                shipment["refund_status"] = "submitted"
                return 200, shipment
        return self.error(404, "NOT_FOUND", "There is no such resource.")

    def rates(self, shipment: Json) -> list[Json]:
        """The price grows by 10 cents for each ounce, up to 70 pounds."""
        ounces, zips = Decimal(str(shipment["parcel"]["weight"])), [shipment[end].get("zip") or "" for end in ("from_address", "to_address")]
        if ounces > 70 * 16 or not all(re.fullmatch(r"\d{5}(-\d{4})?", code) for code in zips):
            return []
        common = {"object": "Rate", "carrier": "USPS", "currency": "USD", "delivery_days": 2}
        return [common | {"service": name, "rate": f"{base + ounces / 10:.2f}"} for name, base in [("GroundAdvantage", 5), ("Priority", 8)]]

    def buy(self, shipment: Json, rate_id: str | None) -> Reply:
        if shipment["postage_label"]:
            return self.error(422, "SHIPMENT.POSTAGE.EXISTS", "The shipment already has postage.")
        rate = next((rate for rate in shipment["rates"] if rate["id"] == rate_id), None)
        if not rate or not all(shipment[end].get(part) for end in ("from_address", "to_address") for part in ("name", "street1", "city", "state")):
            return self.error(422, "SHIPMENT.POSTAGE.FAILURE", "The rate or an address is invalid.")
        shipment["selected_rate"], shipment["tracking_code"] = rate, f"9400{len(self.shipments):018}"
        shipment["postage_label"] = {"id": new_id("pl"), "label_url": f"{self.url}/public/{shipment['id']}"}
        shipment["tracker"] = {"id": new_id("trk"), "status": "pre_transit", "public_url": f"{self.url}/track"}
        return 200, shipment

    def public(self, name: str) -> Reply:
        """The start of a label's file, which is a PNG by default."""
        return 200, b"%PDF-1.4\n%%EOF\n" if self.shipments[name].get("options", {}).get("label_format") == "PDF" else b"\x89PNG"

    def error(self, status: int, code: str, message: str) -> Reply:
        return status, {"error": {"code": code, "message": message, "errors": []}}
