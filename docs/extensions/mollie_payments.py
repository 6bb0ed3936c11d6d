#!/usr/bin/env python3
"""Payments and refunds through Mollie's hosted checkout. Besides the variables of server.py, it reads:

    MOLLIE_API_URL      https://api.mollie.com
    MOLLIE_API_KEY      test_... or live_...
    MOLLIE_WEBHOOK_URL  optional: the public URL of this server's /webhook. Without it, the shop misses refunds in Mollie's dashboard
                        until it next refunds that payment

It sends no order lines, so Mollie offers no pay-later methods such as Klarna. It reports no chargebacks.
"""

import hashlib
import os
import re
import uuid
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from decimal import Decimal
from urllib.parse import parse_qs

from mollie import ClientSDK, models
from server import KEY_LIFETIME_SECONDS, Json, Pending, Refused, call_back, load, locked, save, serve

CURRENCIES = ["EUR", "CHF", "GBP", "USD"]  # Each has two decimals.
PAYMENT_STATUS = {"open": "open", "paid": "paid", "failed": "failed", "canceled": "canceled", "expired": "canceled"}
REFUND_STATUS = {"refunded": "succeeded", "failed": "failed", "canceled": "failed"}

API_KEY = os.environ["MOLLIE_API_KEY"]
# The shop retries, so the SDK must not.
mollie = ClientSDK(models.Security(api_key=API_KEY), server_url=os.environ["MOLLIE_API_URL"], retry_config=None, timeout_ms=5_000)


def create_payment(data: Json) -> Json:
    key = data["key"]
    with locked(key):
        if payment_id := load(key):
            return describe(retrieve(payment_id))
        request = models.PaymentRequest(
            amount=to_mollie(data["amount"]),
            description=data["description"],
            redirect_url=data["return_url"],
            webhook_url=os.environ.get("MOLLIE_WEBHOOK_URL"),
            metadata={"key": key, "callback_url": data["callback_url"]},
        )
        # If this response is lost, nobody learns the page's URL, so nobody can pay there.
        with refusals():
            payment = mollie.payments.create(payment_request=request, idempotency_key=as_uuid(key))
        save(key, payment.id)
        return describe(payment)


def find_payment(data: Json) -> Json:
    with locked(data["key"]):
        return describe(retrieve(load(data["key"]) or ""))


def get_payment(data: Json) -> Json:
    return describe(retrieve(data["id"]))


def cancel_payment(data: Json) -> Json:
    payment = retrieve(data["id"])
    # The buyer may have sent a transfer already. The shop watches a payment that stays open.
    if payment.is_cancelable and payment.method != "banktransfer":
        # The buyer may pay at this very moment.
        with suppress(Refused), refusals():
            mollie.payments.cancel(payment_id=data["id"])
    return get_payment(data)


def create_refund(data: Json) -> Json:
    key, payment_id = data["key"], retrieve(data["payment_id"]).id
    with locked(key):
        # Mollie forgets an idempotency key after an hour, but keeps the metadata.
        for refund in list_refunds(payment_id):
            if refund["key"] == key:
                return refund
        request = models.RefundRequest(amount=to_mollie(data["amount"]), description="Refund", metadata={"key": key})
        with refusals():
            return describe_refund(mollie.refunds.create(payment_id=payment_id, refund_request=request, idempotency_key=as_uuid(key)))


def webhook(body: bytes) -> None:
    """Mollie's webhook is unsigned and has only an ID, so everything else comes from Mollie's API."""
    with suppress(Refused):
        metadata = retrieve(parse_qs(body.decode()).get("id", [""])[0]).metadata
        if isinstance(metadata, dict) and metadata.get("callback_url"):
            call_back(metadata["callback_url"], "payment.updated", metadata["key"])


def retrieve(payment_id: str) -> models.PaymentResponse:
    try:
        if re.fullmatch(r"tr_\w+", payment_id):
            return mollie.payments.get(payment_id=payment_id)
    except models.ErrorResponse as error:
        if error.status_code != 404:
            raise
    raise Refused("not_found", "There is no such payment.")


def list_refunds(payment_id: str) -> list[Json]:
    page = mollie.refunds.list(payment_id=payment_id, limit=250)
    if page is None or page.result.links.next:
        raise RuntimeError("the list of refunds is incomplete")
    return [describe_refund(refund) for refund in page.result.embedded.refunds]


@contextmanager
def refusals() -> Iterator[None]:
    try:
        yield
    except models.ErrorResponse as error:
        if error.status_code == 422:
            raise Refused("rejected_by_mollie", error.data.detail) from error
        if error.status_code == 409:
            raise Pending from error
        raise


def describe(payment: models.PaymentResponse) -> Json:
    status = PAYMENT_STATUS.get(payment.status, "processing")
    return {
        "id": payment.id,
        "key": key_in(payment.metadata),
        "status": status,
        "amount": from_mollie(payment.amount),
        "test_mode": payment.mode == "test",
        "url": payment.links.checkout.href if payment.links.checkout else None,
        "refunds": list_refunds(payment.id) if status == "paid" else [],
    }


def describe_refund(refund: models.RefundResponse | models.ListRefundResponse) -> Json:
    status = REFUND_STATUS.get(refund.status, "processing")
    return {"id": refund.id, "key": key_in(refund.metadata), "status": status, "amount": from_mollie(refund.amount), "created_at": refund.created_at}


def key_in(metadata: object) -> str | None:
    return metadata.get("key") if isinstance(metadata, dict) else None


def to_mollie(money: Json) -> models.Amount:
    return models.Amount(currency=money["currency"], value=str(Decimal(money["amount"]).scaleb(-2)))


def from_mollie(amount: models.Amount) -> Json:
    return {"amount": int(Decimal(amount.value).scaleb(2)), "currency": amount.currency}


def as_uuid(key: str) -> str:
    return str(uuid.UUID(bytes=hashlib.sha256(key.encode()).digest()[:16], version=4))


if __name__ == "__main__":
    currencies = [{"currency": currency, "minimum": 1} for currency in CURRENCIES]
    manifest = {
        "version": 1,
        "title": "Mollie",
        "account": mollie.profiles.get_current().id,
        "test_mode": API_KEY.startswith("test_"),
        "payments": {"key_lifetime_seconds": KEY_LIFETIME_SECONDS, "can_cancel": True, "currencies": currencies},
    }
    calls = {
        "payment.create": create_payment,
        "payment.find": find_payment,
        "payment.get": get_payment,
        "payment.cancel": cancel_payment,
        "refund.create": create_refund,
    }
    serve(manifest, calls, webhook)
