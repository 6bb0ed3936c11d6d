"""The checker finds each kind of violation. A proxy adds the flaws to the fake extension of `shopnode dev`."""

import socket
import time
import uuid
from collections import Counter
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from loopback import Json, Reply, Request, check, listen, run_checker, send, send_signed

# Gets a valid call and its correct response, and returns another response or None.
Flaw = Callable[[Json, Json], Reply | None]
MISSING = 200, {"status": "refused", "code": "not_found", "message": "Unknown."}
RATE = {"name": "fast", "title": "Fast", "price": {"amount": 900, "currency": "EUR"}}
CREATES = ("payment.create", "refund.create", "label.buy")


def sets(kind: str, **fields: Any) -> Flaw:
    def flaw(call: Json, response: Json) -> None:
        if call["type"] == kind and "data" in response:
            response["data"].update({name: value(response["data"]) if callable(value) else value for name, value in fields.items()})

    return flaw


def replies(kind: str, reply: Reply) -> Flaw:
    return lambda call, _: reply if call["type"] == kind else None


def only(part: str) -> Flaw:
    """A smaller manifest makes a shorter run."""
    others = {name: None for name in ("payments", "shipping") if name != part}
    return sets("manifest.get", advice=part == "advice", shipping_rates=part == "advice", **others)


def on_repeat(change: Callable[[Json], Reply | None]) -> Flaw:
    seen: dict[str, Json] = {}
    return lambda call, response: change(response) if call["type"] in CREATES and seen.setdefault(call["data"]["key"], call) is not call else None


def has_no_lock() -> Flaw:
    running: Counter[str] = Counter()

    def flaw(call: Json, response: Json) -> None:
        if call["type"] == "label.buy" and "data" in response:
            running[key := call["data"]["key"]] += 1
            response["data"]["id"] += "-again" if running[key] > 1 else ""
            time.sleep(0.5)
            running[key] -= 1

    return flaw


def needs_capture() -> Flaw:
    captured: set[str] = set()

    def flaw(call: Json, response: Json) -> None:
        if call["type"] == "payment.capture":
            captured.add(call["data"]["id"])
        if (data := response.get("data", {})).get("status") == "paid" and data["id"] not in captured:
            data["status"] = "approved"

    return flaw


def ignores_refusals(call: Json, response: Json) -> Reply | None:
    if call["type"] not in CREATES or response["status"] != "refused":
        return None
    data, is_label = call["data"], call["type"] == "label.buy"
    rest = {"status": "announced"} if is_label else {"status": "succeeded", "amount": data["amount"], "created_at": "2026-01-31T12:00:00Z"}
    return 200, {"status": "done", "data": {"id": "made-up", "key": data["key"], **rest}}


def cases() -> list[tuple[list[Flaw], dict[str, str]]]:
    """Returns flaws, and the checks that must fail, each with a part of its message."""
    payments, shipping, advice = map(only, ("payments", "shipping", "advice"))
    captures = sets("manifest.get", payments=lambda data: data["payments"] | {"shop_captures": True})
    repeats = [f"{name}.{check}" for name in ("payment", "refund", "label") for check in ("repeat", "concurrent")]
    return [
        ([], {}),
        ([captures, needs_capture(), lambda call, sent: (200, {"status": "pending"}) if call["type"] in CREATES and "data" in sent else None], {}),
        ([sets("manifest.get", test_mode="true")], {"manifest": "data.test_mode: expected a boolean"}),
        ([on_repeat(lambda response: response["data"].update(id=uuid.uuid4().hex))], dict.fromkeys(repeats, "one key has two")),
        ([shipping, on_repeat(lambda _: MISSING)], {"label.repeat": "a repeated key was refused", "label.repeat_canceled": "refused"}),
        ([sets("payment.find", refunds=[]), sets("label.document", pdf="JVBERi0x")], {"payment.refunds": "lacks", "label.document": "cut off"}),
        ([shipping, has_no_lock()], {"label.concurrent": "one key has two labels"}),
        ([shipping, replies("label.find", MISSING)], {"label.find": "not found", "label.lost_response": "dropped", "label.disconnect": "not found"}),
        ([payments, sets("payment.get", refunds=[])], {"refund.find": "not found", "refund.lost_response": "dropped"}),
        ([ignores_refusals], {"refund.unpaid": "was refunded", "refund.excess": "more was refunded", "label.refusal": "made-up service"}),
        ([payments, captures, needs_capture(), sets("payment.capture", status="failed", refunds=[])], {"payment.final": "changed its status"}),
        ([payments, needs_capture()], {"payment.pay": "would never capture"}),
        ([payments, captures, sets("payment.find", key="other")], {"payment.pay": "without a capture", "payment.find": "data.key"}),
        (
            [sets("payment.create", amount={"amount": 1998, "currency": "EUR"}), replies("label.buy", (500, {})), sets("checkout.advise", refuse="")],
            {"payment.create": "(1999 minor units), not 19.98 EUR", "label.buy": "200, not 500", "checkout.advise": "data.refuse"},
        ),
        (
            [sets("payment.create", url="http://localhost:1@pay.example/"), replies("service.list", (200, b"<html>"))],
            {"payment.create": "an https URL", "service.list": "a JSON object"},
        ),
        (
            [payments, sets("refund.create", amount={"amount": 1.15, "currency": "EUR"}), replies("payment.find", (200, MISSING[1] | {"code": "x"}))],
            {"refund.create": "data.amount.amount: expected an integer", "payment.find": "code: expected not_found"},
        ),
        (
            [shipping, sets("label.document", pdf="UE5H"), sets("point.get", name="Other"), sets("label.get", cancellation=None, traking={})],
            {"label.document": "a PDF file", "point": "differently", "label.cancel": "does not show", "response.fields": "data.traking"},
        ),
        ([advice, lambda call, _: time.sleep(3) if "cart" in call["data"] else None], {"checkout.advise": "more than 2 seconds"}),
        ([advice, sets("checkout.advise", refusal="x" * 9_000)], {"checkout.advise": "at most 8192 bytes"}),
        ([advice, sets("checkout.advise", rates=lambda _: [RATE | {"name": uuid.uuid4().hex}])], {"advice.rates": "other names"}),
    ]


class Flawed:
    def __init__(self, fake: str, flaws: list[Flaw], trusts: bool = False) -> None:
        self.fake, self.flaws, self.trusts = fake, flaws, trusts
        self.calls: list[str] = []
        self.url = listen(self.respond)

    def respond(self, request: Request) -> Reply:
        call = request.json
        self.calls.append(call.get("type"))
        if self.trusts:
            status, response = send_signed(self.fake, call | {"version": 1, "account": "acme_1", "test_mode": True})
        elif call.get("type") == "payment.capture":
            status, response = send_signed(self.fake, call | {"type": "payment.get"})
        else:
            status, response = send("POST", self.fake, request.body, request.headers)
        return next((reply for flaw in self.flaws if status == 200 and (reply := flaw(call, response))), (status, response))


def run(shopctl: str, fake: str) -> None:
    def finds(flaws: list[Flaw], expected: dict[str, str], trusts: bool = False) -> None:
        results = check(shopctl, Flawed(fake, flaws, trusts).url)
        failed = results["failed"]
        assert all(name in failed and text in failed[name]["problem"] and failed[name]["fix"] for name, text in expected.items()), (expected, failed)
        assert expected or not (failed or results["skipped"]), results

    assert send("PUT", f"{fake}/fake/advice", {"rates": [RATE]})[0] == 200
    with ThreadPoolExecutor(3) as pool:
        list(pool.map(lambda case: finds(*case), cases()))
    forged = [f"signature.{how}" for how in ("missing", "wrong", "body", "stale", "future")]
    forged += [f"{name}.unauthorized" for name in ("payment", "refund", "label", "advice")]
    finds([], dict.fromkeys(forged, "not 401") | {"request.version": "not 400", "payment.mode": "not 409", "label.mode": "not 409"}, trusts=True)

    live = Flawed(fake, [sets("manifest.get", test_mode=False)])
    code, _, errors = run_checker(shopctl, live.url)
    assert (code, live.calls) == (1, ["manifest.get"]) and "not in test mode" in errors, (code, errors, live.calls)
    lying = Flawed(fake, [sets("payment.create", test_mode=False)])
    assert "payment.create" in check(shopctl, lying.url)["failed"] and lying.calls.index("payment.create") == len(lying.calls) - 1, lying.calls
    code, output, _ = run_checker(shopctl, fake)
    assert code == 0 and "skipped  refund: captures and refunds need a paid payment" in output, output
    assert [run_checker(shopctl, fake, secret=secret)[0] for secret in ("whsec_" + "A" * 32, "short")] == [1, 2]
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        assert run_checker(shopctl, f"127.0.0.1:{closed.getsockname()[1]}")[0] == 3
