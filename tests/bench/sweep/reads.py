"""Lists every read: each GET of the API's document with each value of its filters, and each route of the pages."""

import json
import re
from collections.abc import Iterator
from typing import Any

from harness.load import ROOT

from .files import COMMON_TAG, WORDS

#: Tests keep these files equal to the router.
DOCUMENT = json.loads((ROOT / "node/interfaces/api/openapi.json").read_text())
ROUTE_LISTS = [ROOT / "node/tests/router/storefront/hidden/routes.txt", ROOT / "node/tests/router/console_routes.txt"]
#: A fifth of the products have the first word in their title or description, and about one in a hundred the second.
FREQUENT, RARE = WORDS[19], WORDS[400]

#: The value of a parameter in a path, by the segment before it. Names in braces are those of `FilledShop.samples`.
SEGMENTS = {
    "addresses": "0", "articles": "news", "audit": "{audit}", "blogs": "news", "cart": "{items}", "carts": "{cart}",
    "categories": "collection-1", "clients": "{client}", "collections": "collection-1", "customers": "{customer}", "discount": "CODE1",
    "discounts": "once", "drafts": "{draft}", "errors": "not_found", "fields": "material", "gift-cards": "{gift_card}", "history": "{audit}",
    "imports": "{job}", "invoices": "{invoice}", "jobs": "{job}", "languages": "de", "locations": "{location}", "manual": "orders.md",
    "news": "article-1", "orders": "{order}", "{order}": "{token}", "pages": "page-1", "payments": "{payment}", "policies": "page-1",
    "product-fields": "material", "products": "{product}", "promotions": "once", "returns": "{return}", "staff": "{staff}",
    "subscribers": "{subscriber}", "tagged": "tea", "variants": "{variant}", "withdrawals": "{withdrawal}", "": "old/1",
}
#: The values of a filter, if the document does not list them.
FILTERS = {
    "q": [FREQUENT, RARE, RARE[:4], "nothing"], "email": ["ada@example.org"], "sku": ["BENCH-1"], "vendor": ["Vendor 1"], "tag": [COMMON_TAG],
    "category": ["type-1"], "collection": ["common"], "option": ["Size:L"], "price[gte]": ["5000"], "customer_id": ["{customer}"],
    "country": ["AT"], "currency": ["EUR"], "total[gte]": ["20000&currency=EUR"], "orders": ["{orders}"], "order_id": ["{order}"], "order": ["{order}"],
    "product": ["{wide}"], "location_id": ["{location}"], "page": ["3"], "key": ["erp"], "value": ["1"], "amount": ["1000"], "ending": ["ABCD"],
    "object": ["{product}"], "command": ["catalog.create"], "text": ["nothing"], "method": ["GET"], "path": ["/"], "address": ["127.0.0.1"],
    "created_at[lt]": ["2020-01-01T00:00:00Z"], "updated_at[lt]": ["2020-01-01T00:00:00Z"],
}
LIST = ["", "?sort=price", "?sort=-price&in_stock=true&option=Size:L", "?vendor=Vendor 1", "?price_min=20&price_max=40", "?page=2"]
SEARCHES = [f"?q={words}" for words in (FREQUENT, RARE, RARE[:4], f"{FREQUENT} {RARE}", RARE[:2] + RARE[3] + RARE[2] + RARE[4:], "nothing")]
#: The targets of the routes that need more than `SEGMENTS`.
TARGETS = {
    "/collections/{slug}": [*(f"/collections/{slug}{query}" for slug in ("all", "common", "collection-1") for query in LIST), "/collections/collection-4"],
    "/admin/v1/metadata/products": ["/admin/v1/metadata/products?key=erp&value=1"],
    "/collections/{collection}/products/{slug}": ["/collections/common/products/bench-10"],
    "/products/{slug}": ["/products/bench-1", "/products/wide-1"],
    "/search": [f"/search{query}" for query in SEARCHES],
    "/search/suggest": [f"/search/suggest{query}" for query in SEARCHES],
    "/sitemap-products.xml": ["/sitemap-products.xml?from={product}"],
    "/{*unmatched}": ["/old/1"],
    "/console/search": [f"/console/search{query}" for query in [*SEARCHES, "?q=BENCH-1", "?q=CODE1"]],
    "/console/orders": [f"/console/orders{query}" for query in ("", "?view=to_ship", "?view=unpaid", "?sort=-total", f"?q={FREQUENT}")],
    "/console/orders/print": ["/console/orders/print?orders={orders}"],
    "/console/orders/ship": ["/console/orders/ship?orders={orders}"],
    "/console/products": [f"/console/products{query}" for query in ("", "?out_of_stock=true", "?low_stock=true", "?sort=title", f"?q={FREQUENT}")],
    "/console/products/{id}": ["/console/products/{product}", "/console/products/{wide}"],
    "/console/products/change": ["/console/products/change?ids={products}"],
    "/console/products/delete": ["/console/products/delete?ids={products}"],
    "/console/collections/{slug}": [f"/console/collections/{slug}" for slug in ("common", "collection-1", "collection-4")],
    "/console/customers/guest": ["/console/customers/guest?email={guest}"],
    "/console/customers/privacy": ["/console/customers/privacy?email=ada@example.org"],
    "/console/customers/privacy/export": ["/console/customers/privacy/export?email=ada@example.org"],
    "/console/stock": ["/console/stock", "/console/stock?low=true", f"/console/stock?q={FREQUENT}"],
    "/console/stock/item": ["/console/stock/item?sku=BENCH-1", "/console/stock/item?sku=WIDE-1-1"],
    **{f"/console/{name}": [f"/console/{name}", f"/console/{name}?q={RARE}", f"/console/{name}?q=19"]
       for name in ("collections", "customers", "discounts", "redirects", "subscribers")},
}
#: The routes that are not measured, and why.
LEFT_OUT = {
    r"/(assets|console/assets|console/manual/guide)/|/store/v1/(images|media|downloads)/|/files/": "it sends one file",
    r"/(connections|labels|webhooks|groups|topics|themes?|traces|passkeys|applications|methods|fonts|texts|emails|notifications)/\{": "the shop has no such record",
    r"/carrier-services|/pickup-points|/label-file|/console/labels/|/label$": "it needs a carrier",
    r"/login/provider|/oauth/|/device$": "it needs another party to a sign-in",
    r"/last-restore|/business|/payment-link|/legal-guarantee|^/forms/": "it shows one record, which the shop lacks",
    r"^/subscription/|^/cart/restore": "it needs a link from an email",
    r"^/account/erase$|/settings/.*/(server|credentials|stripe|token|keys)$": "it needs a sign-in of the last minutes, and shows only a form",
    r"^/console/live": "it is a stream of events",
}
#: These responses have all records of a kind, or a record that is larger in the large shop, so their time may grow with their length.
WHOLE = re.compile(r"/exports?\b|/feeds/|/sitemap|format=csv|\{wide\}|/products/wide-|/codes$")
#: These read all orders, log lines or spans of a period, of which the large shop has ten times as many.
OF_A_PERIOD = re.compile(r"/reports/(tax|books|one-stop-shop|sales\?by=product)|/console/books|/(logs|traces)\b")


def routes() -> Iterator[str]:
    """Yields the path of each GET of the API, and of each page. A route that takes only a form is among them."""
    yield from (path for path, methods in DOCUMENT["paths"].items() if "get" in methods)
    for file in ROUTE_LISTS:
        lines = (line for line in file.read_text().splitlines() if not line.startswith("#"))
        yield from (path for line in lines if (path := line.split()[-1]) not in DOCUMENT["paths"])


def reason_to_leave_out(route: str) -> str | None:
    return next((reason for pattern, reason in LEFT_OUT.items() if re.search(pattern, route)), None)


def targets() -> Iterator[str]:
    """Yields each request, with the names of samples in braces. Fails for a route whose parameter has no value here."""
    for route in routes():
        if route in TARGETS:
            yield from TARGETS[route]
        elif not reason_to_leave_out(route):
            yield from (_filled(route) + query for query in _queries(route))


def _filled(route: str) -> str:
    segments = [""]
    for segment in route.split("/")[1:]:
        if segment.startswith("{") and segments[-1] not in SEGMENTS:
            raise RuntimeError(f"the sweep has no value for {segment} in {route}: add one to tests/bench/sweep/reads.py")
        segments.append(SEGMENTS[segments[-1]] if segment.startswith("{") else segment)
    return "/".join(segments)


def _queries(route: str) -> list[str]:
    """Returns the query with the required parameters, and one more for each value of each filter. An export has the filters of its list."""
    parameters = [resolved(parameter) for parameter in DOCUMENT["paths"].get(route, {}).get("get", {}).get("parameters", [])]
    in_query = [parameter for parameter in parameters if parameter["in"] == "query"]
    required = [f"{parameter['name']}={_values(parameter)[0]}" for parameter in in_query if parameter.get("required")]
    optional = [] if "/exports/" in route else [parameter for parameter in in_query if not parameter.get("required")]
    queries = [required, *([*required, f"{parameter['name']}={value}"] for parameter in optional for value in _values(parameter))]
    return [f"?{'&'.join(pairs)}" if pairs else "" for pairs in queries]


def _values(parameter: Any) -> list[str]:
    schema = resolved(parameter["schema"])
    listed: list[str] = schema.get("enum") or schema.get("x-extensible-enum") or []
    return listed or (["true"] if schema.get("type") == "boolean" else FILTERS.get(parameter["name"], []))


def resolved(value: Any) -> Any:
    while "$ref" in value:
        _, _, section, name = value["$ref"].split("/")
        value = DOCUMENT["components"][section][name]
    return value
