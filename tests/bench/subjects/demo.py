"""Runs the demo shop on one node. `shopnode dev` creates it, and `shopnode run` serves it, with the providers in another process."""

import json
import resource
import urllib.request
from pathlib import Path
from typing import Any

from harness import load, machine, processes
from harness.figures import Roles
from harness.network import LOOPBACK
from subjects.providers import Providers
from subjects.shop import Shop, inherited

PATIENCE_S = 600
#: The node has no deferred work when all series of these metrics are 0.
BACKLOGS = ("shopnode_effects_waiting", "shopnode_queue_lag_events", "shopnode_read_model_lag_seconds")


class Demo(Shop):
    """Up to `products` of its products get `units` of their first variant, which is the one that visitors buy."""

    def __init__(self, directory: Path, providers: Providers, products: int, units: int = 1_000_000, program: str = "shopnode") -> None:
        self.program, self.directory, self.providers = load.TARGET / program, directory, providers
        self.environment, self.nodes = providers.environment(), {}
        #: The number of purchases so far.
        self.sold = 0
        directory.mkdir(parents=True)
        # The load generator inherits the limit, and has a connection for each visitor.
        most_files = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
        resource.setrlimit(resource.RLIMIT_NOFILE, (most_files, most_files))
        self._create()
        providers.control({"webhook_url": f"http://{self.addresses()}/hooks/sandbox"})
        self.run(1)
        #: The SKUs, by the slugs of their products.
        self.products = dict(self._catalogue()[:products])
        for sku in self.products.values():
            level = self.stock(sku)
            self.call("POST", "/admin/v1/stock/set", {"sku": sku, "on_hand": level["on_hand"] - level["available"] + units})
        self.settle()

    def _create(self) -> None:
        home, (http,) = self.directory / "demo", machine.free_ports(1)
        dev = processes.start([self.program, "dev", "--data", home, "--http", f"127.0.0.1:{http}"], self.directory / "dev.log", inherited())
        self.nodes[1] = {"host": LOOPBACK, "http": http, "cluster": 0, "data": home / "node-1", "process": dev}
        file = home / "dev.json"
        processes.until("the demo", lambda: file.exists() and json.loads(file.read_text())["seeding"] == "done", PATIENCE_S, dev, 0.2)
        self.key = json.loads(file.read_text())["admin_token"]
        # The demo's own emails must not reach the mail server that counts.
        self.drain()
        self.stop(1)

    def _catalogue(self) -> list[tuple[str, str]]:
        """Returns the slug and the first SKU of each product but the gift card."""
        pages = [json.loads(self._get("/admin/v1/products?limit=100"))]
        while cursor := pages[-1].get("next_cursor"):
            pages.append(json.loads(self._get(f"/admin/v1/products?limit=100&cursor={cursor}")))
        return sorted((product["slug"], product["variants"][0]["sku"]) for page in pages for product in page["data"]
                      if product["status"] == "published" and product["slug"].startswith(f"{product.get('category')}-"))

    def _get(self, path: str) -> str:
        request = urllib.request.Request(f"http://{self.addresses()}{path}", headers={"Authorization": f"Bearer {self.key}"})
        with urllib.request.urlopen(request, timeout=30) as response:
            return str(response.read().decode())

    def stock(self, sku: str) -> Any:
        level, = json.loads(self._get(f"/admin/v1/stock?sku={sku}"))["data"]
        return level

    def roles(self) -> Roles:
        return {"node": [self.nodes[1]["process"].pid], **self.providers.roles()}

    def storefront(self) -> dict[str, Any]:
        """Returns the load generator's options for this shop."""
        return {"to": self.addresses(), "processor": f"127.0.0.1:{self.providers.sandbox}", "products": ",".join(self.products)}

    def cpu_ms(self) -> float:
        return processes.cpu_seconds(self.nodes[1]["process"].pid) * 1e3

    def drain(self) -> None:
        """Waits until each purchase has its webhooks and its email, and is in the read model."""
        processes.until("the emails and the webhooks", lambda: self.providers.emails()[0] >= self.sold
                        and not self.providers.control()["webhooks"]["waiting"], PATIENCE_S, self.nodes[1]["process"], 0.05)
        processes.until("the deferred work", lambda: not any(
            float(line.split()[-1]) for line in self._get("/metrics").splitlines() if line.startswith(BACKLOGS)), PATIENCE_S, pause=0.2)

    def rest(self, quiet_s: float = processes.REST_S) -> None:
        """Waits until the node is idle, without sending it a request."""
        processes.await_rest([self.nodes[1]["process"].pid], PATIENCE_S, quiet_s)

    def settle(self) -> None:
        self.drain()
        self.rest()

    def check(self) -> None:
        """Stops the node, so that nothing more can come. Fails unless each purchase has one charge, and one email with its invoice."""
        self.stop(1)
        self.providers.check(self.sold)
        if (invoices := self.providers.pdfs()) != self.sold:
            raise RuntimeError(f"{self.sold} purchases have {invoices} emails with a PDF")
