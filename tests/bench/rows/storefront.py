"""Reads a product's page, from the cache and without it, beside nginx with the same bytes."""

import json
import urllib.request
from collections.abc import Callable

from harness import load
from harness.bench import Bench
from harness.case import Case, interleaved
from harness.figures import Figure, Sample
from subjects import nginx
from subjects.nginx import Nginx
from subjects.shop import Shop

PACKAGES = nginx.PACKAGES
ROW, CACHED, UNCACHED, NGINX = "storefront", "shopnode, cached", "shopnode, no cache", "nginx, one file"
PAGE = "/products/shirt-30"
CLIENTS = 64
MIN_OF_NGINX, MAX_UNCACHED_CPU_MS = 0.9, 1
UNLIMITED = {"SHOPNODE_RATE_LIMIT__ENABLED": "false"}
COLOURS = {"Sand": "#d8c8a8", "Moss": "#5b6b4f", "Ink": "#26303f"}


def run(bench: Bench) -> list[Figure]:
    """One product's page in the built-in theme, for a guest, compared with nginx serving the same bytes from a file.

    The product has 12 variants, 3 images and 1.5 kB of HTML as its description. Its page has four related products like it, and a menu of six
    collections. Neither server compresses. The rate limit is off, because all requests come from one address.

    The benchmark fails if the cached page has less than 0.9 of nginx's throughput, or if an uncached one takes 1 ms of CPU time or more.
    """
    with bench.open(Shop, "shop", 1, 0, UNLIMITED) as cached, \
            bench.open(Shop, "shop-no-cache", 1, 0, {**UNLIMITED, "SHOPNODE_CACHE__MEMORY_MB": "0"}) as uncached:
        fill(uncached)
        page = fill(cached)
        with bench.open(Nginx, "nginx", page) as files:
            served = Case(ROW, NGINX, CLIENTS, _get(f"127.0.0.1:{files.port}", "/product.json"), files.roles)
            hit, miss = (Case(ROW, subject, CLIENTS, _get(shop.addresses(), PAGE), shop.roles, NGINX)
                         for subject, shop in [(CACHED, cached), (UNCACHED, uncached)])
            figures = interleaved([hit, miss, served], bench.rounds, bench.seconds)
    share, cpu_ms = hit.paired(served, lambda sample: sample["per_second"]), figures[1]["cpu_s_per_1000"]["node"]
    bench.notes.append(f"{'FAILED: ' if share < MIN_OF_NGINX or cpu_ms >= MAX_UNCACHED_CPU_MS else ''}{ROW}: a cached page of "
                       f"{len(page):,} bytes has {share:.2f} of nginx's throughput, and an uncached one takes {cpu_ms:.2f} ms of CPU time")
    return figures


def fill(shop: Shop) -> bytes:
    """Returns the page."""
    def euros(amount: int) -> dict[str, object]:
        return {"amount": amount, "currency": "EUR"}

    shop.call("PUT", "/admin/v1/tax", {"home": "DE", "prices_include_tax": True})
    shop.call("PATCH", "/admin/v1/storefront", {"access": "open", "languages": ["en", "de"]}, {"If-Match": "*"})
    shop.call("PUT", "/admin/v1/shipping", {"methods": [{"name": "post", "zone": ["DE"], "price": euros(490), "max_days": 3}]})
    for number in range(6):
        shop.call("POST", "/admin/v1/categories", {"title": f"Collection {number}"})
    images = [_upload(shop, width) for width in range(1, 4)]
    description = "<p>Woven from <strong>washed linen</strong>, and cut for everyday wear. It gets softer with each wash.</p>" * 14
    for number in range(48):
        skus = {colour: {size: f"{number}-{colour}-{size}" for size in ["S", "M", "L", "XL"]} for colour in COLOURS}
        variants = [{"sku": sku, "options": {"Colour": colour, "Size": size}, "prices": [euros(4900)]}
                    for colour, sizes in skus.items() for size, sku in sizes.items()]
        shown = {image: list(sizes.values()) for image, sizes in zip(images, skus.values())}
        shop.call("POST", "/admin/v1/products", {
            "title": f"Shirt {number}", "status": "published", "category": f"collection-{number % 6}", "vendor": "Loom",
            "description": description, "options": ["Colour", "Size"], "variants": variants, "images": images,
            "details": {"swatches": COLOURS, "image_variants": shown}})
        for variant in variants:
            shop.call("POST", "/admin/v1/stock/set", {"sku": variant["sku"], "on_hand": 10})
    with urllib.request.urlopen(f"http://{shop.addresses()}{PAGE}", timeout=10) as response:
        page: bytes = response.read()
    if b"Add to cart" not in page:
        raise RuntimeError(f"{PAGE} is not a product's page")
    return page


def _upload(shop: Shop, width: int) -> str:
    headers = {"Authorization": f"Bearer {shop.key}", "Content-Type": "image/gif"}
    request = urllib.request.Request(f"http://{shop.addresses()}/admin/v1/images", b"GIF89a" + bytes([width, 0, 2, 0, 0, 0, 0]) + b";", headers)
    with urllib.request.urlopen(request, timeout=30) as response:
        return str(json.load(response)["url"])


def _get(address: str, path: str) -> Callable[[float], Sample]:
    return lambda seconds: load.run("get", seconds, to=address, path=path, clients=CLIENTS, two_threads=True)
