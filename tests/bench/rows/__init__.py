"""The rows of the table, in their order."""

from harness.bench import Row
from harness.load import EARLIER
from rows import (
    alongside,
    catalogue,
    commits,
    cost,
    elections,
    failover,
    growth,
    idle,
    mechanisms,
    orders,
    overload,
    pricing,
    read_model,
    search_quality,
    senders,
    sign_ins,
    storefront,
    telemetry,
)

ROWS = {
    "orders": Row(orders.orders, orders.PACKAGES),
    "flash": Row(orders.flash, orders.PACKAGES, heading="flash sale"),
    "commits": Row(commits.run, commits.PACKAGES, ("commits",), "raw commits"),
    "catalogue": Row(catalogue.run, catalogue.PACKAGES, heading="catalogue reads"),
    "storefront": Row(storefront.run, storefront.PACKAGES),
    "failover": Row(failover.run, failover.PACKAGES, ("commits",), "fail-over"),
    "elections": Row(elections.run),
    "growth": Row(growth.run),
    "alongside": Row(alongside.run),
    "idle": Row(idle.run),
    "cost": Row(cost.run, programs=("cost",)),
    "mechanisms": Row(mechanisms.run, programs=("commits", "cost")),
    "sign-ins": Row(sign_ins.run),
    "senders": Row(senders.run),
    "overload": Row(overload.run),
    "keeping": Row(telemetry.keeping),
    "search": Row(telemetry.search, heading="log search"),
    "read-model": Row(read_model.run, heading="read model"),
    "priced": Row(pricing.orders, programs=(EARLIER,)),
    "large-cart": Row(pricing.large_cart, programs=("price",), heading="large cart"),
    "search-quality": Row(search_quality.run, heading=search_quality.ROW),
}
