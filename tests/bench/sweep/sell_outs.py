"""Counts the page cache's hits while sizes sell out."""

import random

from .shop import CONFIGURATION, FilledShop
from .timing import orders_arrive

LISTS, VIEWS, VIEWS_PER_SELL_OUT = 200, 10_000, 100


def share_of_hits(shop: FilledShop) -> float:
    """Restarts the shop with its cache, and views its first collections at random. Each sell-out is that of a product in one of them."""
    shop.stop(1)
    shop.environment = {name: value for name, value in CONFIGURATION.items() if "CACHE" not in name}
    shop.run(1)
    shop.settle()
    slugs = [f"collection-{number}" for number in shop.share(500)[:LISTS]]
    pick = random.Random(1).choice

    def is_hit(slug: str) -> bool:
        return shop.api.send("GET", f"/collections/{slug}", headers={"Cookie": ""}).headers["Cache-Status"] == "shopnode; hit"

    for slug in slugs:
        is_hit(slug)
    hits = 0
    with orders_arrive(shop):
        for view in range(VIEWS):
            if view % VIEWS_PER_SELL_OUT == 0:
                product = pick(shop.api.call("GET", f"/store/v1/products?collection={pick(slugs)}")["data"])
                # Orders hold units of the first size.
                shop.api.call("POST", "/admin/v1/stock/set", {"sku": pick(product["variants"][1:])["sku"], "on_hand": 0})
            hits += is_hit(pick(slugs))
    return hits / VIEWS
