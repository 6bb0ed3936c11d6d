"""Makes the files that the sweep imports. Words follow Zipf's law, and the same arguments give the same file."""

import csv
import io
import itertools
import random
from collections.abc import Iterable, Sequence

SYLLABLES = [consonant + vowel for consonant in "bdfgklmnprstvz" for vowel in "aeiou"]
WORDS = random.Random(0).sample(["".join(parts) for parts in itertools.product(SYLLABLES, repeat=3)], 20_000)
CUMULATIVE_WEIGHTS = list(itertools.accumulate(1 / rank for rank in range(1, len(WORDS) + 1)))
SIZES = ["S", "M", "L"]
ON_HAND = 1_000_000
#: The header and the trailer of a GIF.
IMAGE = b"GIF89a" + bytes([1, 0, 2, 0, 0, 0, 0]) + b";"
#: Every tenth product has this tag.
COMMON_TAG = "common"
PRODUCT_COLUMNS = ["Handle", "Title", "Body (HTML)", "Vendor", "Type", "Tags", "Status", "Image Src", "Option1 Name", "Option1 Value",
                   "Variant SKU", "Variant Price", "Variant Inventory Tracker", "Variant Inventory Qty"]


def table(columns: Sequence[str], rows: Iterable[Sequence[object]]) -> bytes:
    text = io.StringIO()
    csv.writer(text).writerows([columns, *rows])
    return text.getvalue().encode()


def words(source: random.Random, count: int) -> str:
    return " ".join(source.choices(WORDS, cum_weights=CUMULATIVE_WEIGHTS, k=count))


def products(numbers: range, tags: int, image: str, prefix: str = "bench") -> bytes:
    """Each product has three sizes. The first is the SKU that the load generator orders. One product in a hundred lacks the last."""
    rows: list[list[object]] = []
    for number in numbers:
        source = random.Random(number)
        tagged = [f"tag-{source.randrange(tags)}" for _ in range(3)] + ([COMMON_TAG] if number % 10 == 0 else [])
        own = [words(source, 4).title(), f"<p>{words(source, 40)}</p>", f"Vendor {number % 200}", f"Type {number % 20}", ", ".join(tagged),
               "active", image, "Size"]
        price = f"{source.randrange(100, 10_000) / 100:.2f}"
        for place, size in enumerate(SIZES):
            sku = f"{prefix.upper()}-{number}" + (f"-{size}" if place else "")
            on_hand = 0 if size == SIZES[-1] and number % 100 == 0 else ON_HAND
            rows.append([f"{prefix}-{number}", *([""] * len(own) if place else own), size, sku, price, "shopify", on_hand])
    return table(PRODUCT_COLUMNS, rows)


def collections(numbers: range, product_count: int) -> bytes:
    """Four collections in five follow a tag, and the fifth has 20 picked products."""
    rows: list[list[object]] = []
    for number in numbers:
        source = random.Random(number)
        own = [f"collection-{number}", f"{words(source, 2).title()} {number}"]
        if number % 5 == 4:
            rows += [[*own, "", "", "", f"bench-{picked}"] for picked in source.sample(range(product_count), 20)]
        else:
            rows.append([*own, "Tag", "Equals", f"tag-{number - number // 5}", ""])
    return table(["Handle", "Title", "Rule: Product Column", "Rule: Relation", "Rule: Condition", "Product: Handle"], rows)


def customers(numbers: range, prefix: str = "customer") -> bytes:
    def row(number: int) -> list[object]:
        first, last, street, city = words(random.Random(number), 4).title().split()
        return [first, last, f"{prefix}-{number}@example.com", f"{street} {number % 200 + 1}", city, "DE", 30_000 + number % 5_000]
    return table(["First Name", "Last Name", "Email", "Default Address Address1", "Default Address City", "Default Address Country Code",
                  "Default Address Zip"], map(row, numbers))


def subscribers(numbers: range, prefix: str = "reader") -> bytes:
    return table(["email", "status"], ([f"{prefix}-{number}@example.com", "subscribed"] for number in numbers))


def redirects(numbers: range, prefix: str = "old") -> bytes:
    return table(["Redirect from", "Redirect to"], ([f"/{prefix}/{number}", f"/products/bench-{number % 20}"] for number in numbers))


def pages(numbers: range) -> bytes:
    return table(["Handle", "Title", "Body HTML"],
                 ([f"page-{number}", f"Page {number}", f"<p>{words(random.Random(number), 300)}</p>"] for number in numbers))


def prices(skus: Iterable[str], price: str) -> bytes:
    return table(["SKU", "Price"], ([sku, price] for sku in skus))
