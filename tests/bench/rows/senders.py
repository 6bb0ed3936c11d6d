"""Measures what an order costs by who sends it: a client, a member of staff, or a guest."""

from harness import load
from harness.bench import Bench
from harness.case import Case, interleaved
from harness.figures import Figure, Sample
from subjects.shop import Shop

ROW = "senders"
CLIENT, MEMBER, GUEST = "a client's access token", "a session of staff", "a guest"
#: Members of staff sign in only where the shop has a public address. A guest may place 30 orders a minute.
ENVIRONMENT = {"SHOPNODE_HTTP__PUBLIC_URL": "https://shop.example", "SHOPNODE_RATE_LIMIT__ENABLED": "false"}


def run(bench: Bench) -> list[Figure]:
    """The same three-line orders on one node, sent with a client's access token, with a staff session, and as a guest.

    Rate limits are disabled, because the limit for guests is low.
    """
    with bench.open(Shop, "shop-senders", 1, bench.skus, ENVIRONMENT) as shop:
        session = shop.join_staff()

        def case(subject: str, clients: int) -> Case:
            def operate(seconds: float) -> Sample:
                token = {CLIENT: shop.token(), MEMBER: session, GUEST: None}[subject]
                return load.run("orders", seconds, to=shop.addresses(), token=token, clients=clients, skus=shop.skus)
            return Case(ROW, subject, clients, operate, shop.roles, None if subject == CLIENT else CLIENT)

        cases = [case(subject, clients) for clients in bench.some_clients for subject in (CLIENT, MEMBER, GUEST)]
        return interleaved(cases, bench.rounds, bench.seconds)
