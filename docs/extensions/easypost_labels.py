#!/usr/bin/env python3
"""USPS labels and live rates within the United States, through EasyPost. Besides the variables of server.py, it reads:

    EASYPOST_API_URL   https://api.easypost.com/v2
    EASYPOST_API_KEY   a test key (EZTK...) or a production key
    EASYPOST_FROM_ZIP  the ZIP code from which rates are quoted

Parcels are rated by weight alone, because the shop has no dimensions. A cart with an item without a weight gets no rates.
Name your own shipping method `backup`: it is hidden whenever there are live rates.
"""

import base64
import math
import os
import urllib.request
import uuid
from collections.abc import Iterator
from contextlib import contextmanager
from decimal import Decimal
from typing import Any

from easypost.easypost_client import EasyPostClient
from easypost.errors.api.api_error import ApiError
from easypost.errors.api.not_found_error import NotFoundError
from easypost.models.shipment import Shipment
from server import KEY_LIFETIME_SECONDS, Json, Refused, load, locked, save, serve

SERVICES = {"GroundAdvantage": "USPS Ground Advantage", "Priority": "USPS Priority Mail", "Express": "USPS Priority Mail Express"}
PARCEL_STATUS = {
    "in_transit": "in_transit",
    "out_for_delivery": "in_transit",
    "available_for_pickup": "ready_for_pickup",
    "return_to_sender": "returned",
    "delivered": "delivered",
}
# A carrier that bills only scanned labels has nothing to refund.
CANCELLATION = {"submitted": "processing", "refunded": "succeeded", "not_applicable": "succeeded", "rejected": "failed"}
# These look like refusals, but a label may exist.
UNCERTAIN = {"SHIPMENT.POSTAGE.EXISTS", "SHIPMENT.POSTAGE.NO_RESPONSE", "SHIPMENT.POSTAGE.TIMED_OUT", "SHIPMENT.PURCHASE.IN_PROGRESS"}
GRAMS_PER_OUNCE = 28.349523125
MAX_PDF_BYTES = 2 << 20

API_KEY, FROM_ZIP = os.environ["EASYPOST_API_KEY"], os.environ["EASYPOST_FROM_ZIP"]
easypost = EasyPostClient(API_KEY, api_base=os.environ["EASYPOST_API_URL"], timeout=12)


def list_services(data: Json) -> Json:
    is_domestic = data["from_country"] == "US" and data["to_country"] in ("US", None)
    return {"services": [{"code": code, "name": name} for code, name in SERVICES.items() if is_domestic]}


def buy_label(data: Json) -> Json:
    """EasyPost has no idempotency keys, but sells one label for each shipment. So the shipment is stored before it is bought."""
    if data["needs_customs"]:
        raise Refused("customs", "This extension sends no customs declaration.")
    with locked(data["key"]):
        if shipment_id := load(data["key"]):
            shipment = easypost.shipment.retrieve(shipment_id)
        else:
            with refusals():
                shipment = easypost.shipment.create(
                    reference=data["key"],
                    from_address=to_address(data["sender"]["address"]),
                    to_address=to_address(data["recipient"]["address"]),
                    parcel=to_parcel(data["weight_grams"]),
                    options={"label_format": "PDF", "label_size": "4x6"},
                )
            save(data["key"], str(shipment.id))
        if not shipment.postage_label:
            try:
                shipment = buy_postage(shipment, data["service"])
            except Refused as refusal:
                # A restored shop may use the key again, and must not get a label with this shipment's address.
                if not load(f"refused {data['key']}"):
                    save(f"refused {data['key']}", refusal.code)
                raise
        return describe(shipment)


def buy_postage(shipment: Shipment, service: str) -> Shipment:
    rate = by_service(shipment.rates).get(service)
    if not rate:
        raise Refused("no_rate", " ".join(["USPS has no rate for this service.", *(str(note.message) for note in shipment.messages)]))
    with refusals():
        return easypost.shipment.buy(shipment.id, rate=rate)


def find_label(data: Json) -> Json:
    with locked(data["key"]):
        if (shipment_id := load(data["key"])) and (shipment := easypost.shipment.retrieve(shipment_id)).postage_label:
            return describe(shipment)
    if load(f"refused {data['key']}"):
        raise Refused("purchase_failed", "This request was refused earlier. Buy a label again.")
    raise Refused("not_found", "No label was bought with this key.")


def get_label(data: Json) -> Json:
    return describe(retrieve(data["id"]))


def cancel_label(data: Json) -> Json:
    shipment = retrieve(data["id"])
    if shipment.refund_status in (None, "rejected"):
        with refusals():
            shipment = easypost.shipment.refund(shipment.id)
    return describe(shipment)


def get_document(data: Json) -> Json:
    if data["kind"] != "label":
        raise Refused("not_found", "A domestic parcel has no customs form.")
    with urllib.request.urlopen(retrieve(data["id"]).postage_label.label_url, timeout=10) as file:
        return {"pdf": base64.b64encode(file.read(MAX_PDF_BYTES + 1)).decode()}


def advise(data: Json) -> Json:
    cart = data["cart"]
    address, lines = cart["shipping_address"], [line for line in cart["lines"] if line["needs_shipping"]]
    if not (address and address["country"] == "US" and address["postal_code"] and lines and all(line["weight_grams"] for line in lines)):
        return {}
    rates = easypost.beta_rate.retrieve_stateless_rates(
        from_address={"zip": FROM_ZIP, "country": "US"},
        to_address={"zip": address["postal_code"][:5], "country": "US"},
        parcel=to_parcel(sum(line["weight_grams"] * line["quantity"] for line in lines)),
    )
    offered = [describe_rate(rate) for rate in by_service(rates).values() if rate.currency == cart["subtotal"]["currency"]]
    return {"rates": offered, "hidden_shipping_methods": ["backup"] if offered else []}


def retrieve(shipment_id: str) -> Shipment:
    try:
        return easypost.shipment.retrieve(shipment_id)
    except NotFoundError as error:
        raise Refused("not_found", "There is no such label.") from error


@contextmanager
def refusals() -> Iterator[None]:
    try:
        yield
    except ApiError as error:
        if error.http_status in (400, 402, 422) and error.code not in UNCERTAIN:
            raise Refused("rejected_by_easypost", error.message) from error
        raise


def by_service(rates: Any) -> dict[str, Any]:
    """Returns the cheapest rate of each service."""
    dearest_first = sorted(rates or [], key=lambda rate: -Decimal(rate.rate))
    return {rate.service: rate for rate in dearest_first if rate.carrier == "USPS" and rate.service in SERVICES}


def describe(shipment: Shipment) -> Json:
    tracker = shipment.tracker or {}
    return {
        "id": shipment.id,
        "key": shipment.reference,
        "status": PARCEL_STATUS.get(tracker.get("status", ""), "announced"),
        "tracking": {"carrier": "USPS", "number": shipment.tracking_code, "url": tracker.get("public_url")},
        "cancellation": CANCELLATION.get(shipment.refund_status),
    }


def describe_rate(rate: Any) -> Json:
    service, price = rate.service, {"amount": int(Decimal(rate.rate).scaleb(2)), "currency": rate.currency}
    return {"name": f"usps-{service.lower()}", "title": SERVICES[service], "price": price, "max_days": rate.delivery_days, "service": service}


def to_address(address: Json) -> Json:
    renamed = {"street1": address["line1"], "street2": address["line2"], "state": address["region"], "zip": address["postal_code"]}
    return renamed | {name: address.get(name) for name in ("name", "company", "city", "country", "phone")}


def to_parcel(grams: int) -> Json:
    return {"weight": math.ceil(grams / GRAMS_PER_OUNCE * 10) / 10}


if __name__ == "__main__":
    manifest = {
        "version": 1,
        "title": "EasyPost",
        # Only the database knows the keys. If it is lost, the shop sees another account, and does not buy labels again.
        "account": load("account") or save("account", str(uuid.uuid4())),
        "test_mode": API_KEY.startswith("EZTK"),
        "shipping": {"key_lifetime_seconds": KEY_LIFETIME_SECONDS},
        "advice": True,
        "shipping_rates": True,
        "only_rates": True,
    }
    calls = {
        "service.list": list_services,
        "label.buy": buy_label,
        "label.find": find_label,
        "label.get": get_label,
        "label.cancel": cancel_label,
        "label.document": get_document,
        "checkout.advise": advise,
    }
    serve(manifest, calls)
