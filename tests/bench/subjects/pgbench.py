"""The scripts for pgbench, by name. `:skus` is the number of SKUs."""

_DRAWN = r"""
\set key random(1, 9000000000000000000)
\set customer random(1, 1000000)
"""
# Three numbers in ascending order. Two of them are equal once in some thousand orders, which saves PostgreSQL
# a line.
_THREE = _DRAWN + r"""\set one random(1, :skus)
\set two random(1, :skus)
\set three random(1, :skus)
\set low least(:one, :two, :three)
\set high greatest(:one, :two, :three)
\set middle :one + :two + :three - :low - :high
"""

SCRIPTS = {
    "orders": _THREE + """
SELECT place_order('key-' || :key::bigint, :customer::int, ARRAY[:low, :middle, :high]::int[]);
""",
    "flash": _DRAWN + """
SELECT place_order('key-' || :key::bigint, :customer::int, ARRAY[7]::int[]);
""",
}
