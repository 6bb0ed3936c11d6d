"""Shoppers buy while nodes fail. All machines are network namespaces of this test. Needs root.

  python3 packaging/tests/failover.py DIRECTORY_OF_THE_BINARIES [SCENARIO...]
"""

import contextlib
import http.client
import json
import signal
import subprocess
import sys
import tempfile
import threading
import time
import uuid
from collections.abc import Callable, Iterator, Mapping
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import NamedTuple

sys.dont_write_bytecode = True
sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "tests" / "bench"))

from harness import load, processes
from harness.bench import Bench
from harness.network import Switch
from harness.processes import until
from subjects.floating import PORT, FloatingShop, holders, is_ready

ADDRESSES = (FloatingShop.ADDRESS, FloatingShop.ADDRESS_V6)
STOCK = 100_000
ORDER = json.dumps({
    "currency": "EUR", "email": "ada@example.com", "payment": {"provider": "manual"}, "lines": [{"sku": "TEA", "quantity": 1}],
    "shipping_address": {"name": "Ada", "line1": "1 Main St", "city": "Berlin", "postal_code": "10115", "country": "DE"}})


class Response(NamedTuple):
    #: 0 if there was no response.
    status: int
    headers: http.client.HTTPMessage
    text: str


def send(address: str, path: str, body: str | None = None, headers: Mapping[str, str] | None = None, timeout: float = 10) -> Response:
    with contextlib.closing(http.client.HTTPConnection(address, PORT, timeout=timeout)) as connection:
        try:
            connection.request("GET" if body is None else "POST", path, body, headers or {})
            response = connection.getresponse()
            return Response(response.status, response.headers, response.read().decode())
        except (OSError, http.client.HTTPException) as error:
            return Response(0, http.client.HTTPMessage(), repr(error))


def retry(expect: int, address: str, path: str, body: str | None = None, headers: Mapping[str, str] | None = None) -> Response:
    def attempt() -> Response | None:
        response = send(address, path, body, headers, timeout=1.5)
        assert response.status in (expect, 0, 503), (response, response.headers.items())
        return response if response.status == expect else None
    return until(f"{path} at {address}", attempt, pause=0.1)


def shopctl(shop: FloatingShop, *arguments: str, at: str = FloatingShop.ADDRESS, check: bool = True) -> str:
    ran = subprocess.run([load.TARGET / "shopctl", "--server", f"http://{at}:{PORT}", *arguments], env={"SHOPCTL_TOKEN": shop.key},
                         capture_output=True, text=True, timeout=300, check=False)
    assert not (check and ran.returncode), ran.stderr
    return ran.stdout + ran.stderr


class Trade:
    """Fills carts and places orders, and remembers those that were acknowledged."""

    def __init__(self, shop: FloatingShop) -> None:
        self.shop = shop
        self.carts: list[str] = []
        self.orders: list[str] = []
        variant = {"sku": "TEA", "prices": [{"amount": 999, "currency": "EUR"}]}
        self.product = shop.call("POST", "/admin/v1/products", {"title": "Sencha", "slug": "tea", "status": "published", "variants": [variant]})["id"]
        shop.call("POST", "/admin/v1/stock/set", {"sku": "TEA", "on_hand": STOCK})
        shopctl(shop, "storefront", "open", at=shop.hosts[0].address)
        self.token = shop.token()

    def buy(self, address: str) -> None:
        form = {"Content-Type": "application/x-www-form-urlencoded", "Sec-Fetch-Site": "same-origin"}
        added = retry(303, address, "/cart/add", f"product={self.product}", form)
        self.carts.append("; ".join(cookie.partition(";")[0] for cookie in added.headers.get_all("Set-Cookie", [])))
        headers = {"Content-Type": "application/json", "Idempotency-Key": uuid.uuid4().hex, "Authorization": f"Bearer {self.token}"}
        self.orders.append(json.loads(retry(201, address, "/store/v1/orders", ORDER, headers).text)["id"])

    def verify(self, address: str) -> None:
        assert "/checkout" not in retry(200, address, "/cart").text
        for cookies in self.carts:
            assert "/checkout" in retry(200, address, "/cart", headers={"Cookie": cookies}).text
        for order in self.orders:
            self.shop.call("GET", f"/admin/v1/orders/{order}")
        assert self.shop.call("GET", "/admin/v1/stock?sku=TEA")["data"][0]["available"] == STOCK - len(self.orders)
        print(f"all {len(self.carts)} carts and {len(self.orders)} orders are there")


@contextlib.contextmanager
def repeating(action: Callable[[], None], pause: float) -> Iterator[None]:
    ended = threading.Event()

    def repeat() -> None:
        while not ended.wait(pause):
            action()
    with ThreadPoolExecutor() as pool:
        task = pool.submit(repeat)
        try:
            yield
        finally:
            ended.set()
            task.result()


def never_two_holders(switch: Switch, directory: Path) -> contextlib.AbstractContextManager[None]:
    # /proc shows a namespace's addresses through any of its processes.
    pids = [processes.start([*host.prefix, "sleep", "900"], directory / "sleep.log").pid for host in switch.hosts]

    def holding() -> set[int]:
        entries = {"fib_trie": FloatingShop.ADDRESS, "if_inet6": "fd80" + "100".zfill(28)}
        return {pid for pid in pids for name, entry in entries.items() if entry in Path(f"/proc/{pid}/net/{name}").read_text()}

    def check() -> None:
        # The address can move during a single pass.
        assert len(holding() & holding()) <= 1, "two machines have the address"
    until("a holder", holding)
    return repeating(check, 0.02)


@contextlib.contextmanager
def cut(shop: FloatingShop, number: int, others: set[int]) -> Iterator[None]:
    addresses = ", ".join(shop.hosts[other - 1].address for other in others)
    nft = [*shop.hosts[number - 1].prefix, "nft"]
    chains = [f"chain {hook}s {{ type filter hook {hook} priority 0; ip {end} {{ {addresses} }} drop; }};"
              for hook, end in (("input", "saddr"), ("output", "daddr"))]
    subprocess.run([*nft, f"table ip cut {{ {' '.join(chains)} }}"], check=True, timeout=30)
    yield
    subprocess.run([*nft, "delete table ip cut"], check=True, timeout=30)


@contextlib.contextmanager
def fault(name: str, shop: FloatingShop, switch: Switch, number: int) -> Iterator[None]:
    what, _, how = name.partition(" ")
    node = shop.nodes[number]
    victims = {"node": [node["process"]], "service": [shop.services[number]], "machine": [node["process"], shop.services[number]]}[what]
    with contextlib.ExitStack() as undo:
        if how == "unplugged":
            switch.plug(node["host"], False)
            undo.callback(switch.plug, node["host"], True)
        elif how == "cut off":
            undo.enter_context(cut(shop, number, set(shop.nodes) - {number}))
        elif how == "drained":
            shopctl(shop, "node", "drain", str(number))
            undo.callback(shopctl, shop, "node", "undrain", str(number))
        elif how == "frozen":
            for victim in victims:
                victim.send_signal(signal.SIGSTOP)
                undo.callback(victim.send_signal, signal.SIGCONT)
        else:
            undo.callback(shop.run_service if what == "service" else shop.run, number)
            for victim in victims:
                victim.send_signal({"killed": signal.SIGKILL, "stopped": signal.SIGTERM}[how])
                undo.callback(victim.wait, 60)
        yield


def holder(shop: FloatingShop, other_than: int = 0) -> int:
    return until("a holder that serves", lambda: (found := set(holders(shop)) - {other_than}) and all(map(is_ready, ADDRESSES)) and found.pop())


def upgrade(shop: FloatingShop) -> None:
    """Restarts each machine's programs when `shopctl upgrade` asks for it, as the package does."""
    asked = shop.directory / "upgrade"
    asked.mkdir()
    # Servers end with the thread that started them, so this one must do it.
    with ThreadPoolExecutor() as pool:
        upgrading = pool.submit(shopctl, shop, "upgrade", "all", "--after-drain", f": >{asked}/$SHOPNODE_NODE")
        while not upgrading.done():
            for file in asked.iterdir():
                file.unlink()
                shop.stop(int(file.name))
                processes.stop(shop.services[int(file.name)])
                shop.run(int(file.name))
            time.sleep(0.1)
        upgrading.result()


def moves(bench: Bench, switch: Switch) -> None:
    with bench.open(FloatingShop, "shop", switch.hosts, 3, {"SHOPNODE_RATE_LIMIT__ENABLED": "false"}) as shop:
        trade = Trade(shop)
        for peer in ("10.80.0.254", "fd80::101"):
            route = subprocess.check_output([*shop.hosts[holder(shop) - 1].prefix, "ip", "route", "get", peer], text=True, timeout=30)
            assert not set(route.split()) & set(ADDRESSES), route
        with never_two_holders(switch, bench.directory), repeating(lambda: trade.buy(ADDRESSES[len(trade.orders) % 2]), 0.1):
            for name in ("node killed", "node frozen", "service killed", "service frozen", "machine killed", "machine frozen",
                         "machine unplugged", "machine cut off", "node drained", "service stopped", "node stopped"):
                until("all nodes to be eligible", lambda: "(2 on standby)" in shopctl(shop, "status", check=False), pause=0.2)
                before = holder(shop)
                began = time.monotonic()
                with fault(name, shop, switch, before):
                    print(f"{name}: from node {before} to node {holder(shop, before)} in {time.monotonic() - began:.1f} s", flush=True)
                    for address in ADDRESSES:
                        trade.buy(address)
                    if name == "service killed":
                        assert "floating_address_failing" in shopctl(shop, "doctor", check=False)
            upgrade(shop)
            first, second = set(shop.nodes) - {holder(shop)}
            with fault("node killed", shop, switch, first), fault("node frozen", shop, switch, second):
                until("no holder without a quorum", lambda: not holders(shop))
        trade.verify(shop.ADDRESS)


def two_nodes(bench: Bench, switch: Switch) -> None:
    """One node, then a voter and a learner, with a command that fails on demand."""
    runs = bench.directory / "runs"
    broken = bench.directory / "broken"
    command = f"/bin/sh,-c,echo $FLOATING_ADDRESSES >>{runs}; test ! -e {broken}"
    with bench.open(FloatingShop, "shop", switch.hosts, 1, {"SHOPNODE_FLOATING__COMMAND": command}) as shop, \
            never_two_holders(switch, bench.directory):
        until("the command", lambda: runs.exists() and runs.read_text().split() == list(ADDRESSES))
        shop.join()
        broken.touch()
        with fault("service stopped", shop, switch, holder(shop)):
            holder(shop, other_than=1)
            until("a finding", lambda: "floating.command has failed" in shopctl(shop, "doctor", check=False), pause=0.2)
            broken.unlink()
            until("another attempt", lambda: "floating.command has failed" not in shopctl(shop, "doctor", check=False), pause=0.2)
            # The only possible holder keeps the address, or nobody could undrain it.
            with fault("node drained", shop, switch, 2):
                time.sleep(2)
                assert holders(shop) == [2]
        upgrade(shop)
        holder(shop)


def cut_off(bench: Bench, switch: Switch) -> None:
    limits = {"SHOPNODE_RATE_LIMIT__WRITE__BURST": "10", "SHOPNODE_RATE_LIMIT__WRITE__PER_MINUTE": "10"}
    with bench.open(FloatingShop, "shop", switch.hosts, 3, limits) as shop:
        trade = Trade(shop)
        address = shop.hosts[2].address
        trade.buy(address)
        shopctl(shop, "leader", "transfer", "--to", "1")
        with cut(shop, 3, {1}):
            until("the relay", lambda: send(address, "/products/tea").headers["Shopnode-Node"] == "2", pause=0.2)
            assert send(address, "/readyz").status == 503
            trade.buy(address)
            trade.verify(address)
            shopctl(shop, "guard", "add", "client", "--network", Switch.CLIENTS, "--path", "/search")
            shopctl(shop, "guard", "add", "client", "--action", "block")
            until("the guard", lambda: send(address, "/search", headers={"X-Forwarded-For": "10.80.0.77"}).status == 403, pause=0.2)
            assert send("fd80::3", "/search").status == 200
            assert 429 in [send("fd80::3", "/cart/add", "").status for _ in range(30)]
        with cut(shop, 3, {1, 2}):
            until("the cart to fail", lambda: send(address, "/cart", headers={"Cookie": trade.carts[0]}).status == 503, pause=0.2)
            assert "Sencha" in send(address, "/products/tea").text
        shop.environment = {**shop.environment, "SHOPNODE_BALANCE__REFUSE_WHEN_CUT_OFF": "true"}
        shop.stop(3)
        shop.run(3)
        with cut(shop, 3, {1, 2}):
            until("a refusal", lambda: "ConnectionRefusedError" in send(address, "/livez").text, pause=0.2)
        trade.verify(address)


def main() -> None:
    load.TARGET = Path(sys.argv[1]).resolve()
    scenarios = {scenario.__name__: scenario for scenario in (moves, two_nodes, cut_off)}
    for name in sys.argv[2:] or scenarios:
        print(f"-- {name}", flush=True)
        with tempfile.TemporaryDirectory() as directory, contextlib.closing(Switch(Path(directory))) as switch:
            try:
                scenarios[name](Bench(Path(directory)), switch)
            finally:
                processes.stop_all()


if __name__ == "__main__":
    main()
