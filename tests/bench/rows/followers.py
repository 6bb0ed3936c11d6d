"""Measures what a webhook endpoint, a Kafka consumer and the copy in PostgreSQL cost orders, and how far they fall behind."""

import os
import subprocess
import time
from pathlib import Path

from harness import load, machine, processes
from harness.bench import Bench
from harness.case import Case, interleaved
from harness.figures import Figure, Roles, Sample
from subjects import postgres
from subjects.postgres import Postgres
from subjects.shop import Shop

ROW, ALONE, FOLLOWED = "followers", "shopnode alone", "with all three following"
PACKAGES = {**postgres.PACKAGES, "kcat": "kcat", "nginx": "nginx-light"}
MAX_P99, MAX_BEHIND_S = 1.5, 2.0
CONNECTIONS = 256
#: The digits of ids, whose first ten are the milliseconds of their creation.
DIGITS = "0123456789abcdefghjkmnpqrstvwxyz"


def run(bench: Bench) -> list[Figure]:
    """Order latency on one node while a webhook endpoint (nginx, `order.*`), a Kafka consumer (`kcat`, the topic `orders`) and the copy in PostgreSQL follow.

    Three-line orders arrive at fixed intervals, at half of the rate that the node reaches alone with 64 clients. All followers run on the same
    CPUs as the shop. *Behind* is the highest age of the newest order that a follower has, sampled twice a second. The benchmark fails if p99 is
    more than 1.5 times that of a node alone, or a follower is more than 2 s behind.
    Two cores do not meet that: the followers raise their load from about 55 to about 85 percent, so requests queue for a CPU.
    """
    (kafka,) = machine.free_ports(1)
    with bench.open(Postgres, "postgres", 0, 1) as database, bench.open(Shop, "alone", 1, bench.skus) as alone:
        url = alone.directory / "postgres-url"
        url.touch(0o600)
        url.write_text(f"postgres://postgres@127.0.0.1:{database.servers[0]['port']}/postgres")
        environment = {"SHOPNODE_MIRROR__POSTGRES_FILE": str(url), "SHOPNODE_KAFKA__LISTEN": f"127.0.0.1:{kafka}",
                       "SHOPNODE_WEBHOOKS__ALLOW_NETWORKS": "127.0.0.1"}
        with bench.open(Shop, "followed", 1, bench.skus, environment) as shop, bench.open(Followers, "followers", shop, kafka, database) as followers:
            rate = load.run("orders", bench.seconds, to=alone.addresses(), token=alone.token(), skus=bench.skus, clients=64)["per_second"] / 2
            cases = [Case(ROW, ALONE, 0, lambda seconds: load.finish(_sell(alone, rate, seconds), seconds + 120), alone.roles, None, "p99_ms", False),
                     Case(ROW, FOLLOWED, 0, lambda seconds: followers.watch(rate, seconds), lambda: shop.roles() | followers.roles(), ALONE,
                          "p99_ms", False)]
            figures = interleaved(cases, bench.rounds, bench.seconds)
    figures[0]["further"] = {"orders per second": rate}
    figures[1]["further"] = {f"{name} behind, s": seconds for name, seconds in followers.behind.items()}
    factor = cases[1].paired(cases[0], lambda sample: sample["p99_ms"] or 0)
    if factor > MAX_P99:
        bench.notes.append(f"FAILED: {ROW}: p99 is {factor:.1f} times that of a node alone")
    bench.notes += [f"FAILED: {ROW}: {name} was {seconds:.1f} s behind" for name, seconds in followers.behind.items() if seconds > MAX_BEHIND_S]
    return figures


def _sell(shop: Shop, rate: float, seconds: float) -> subprocess.Popen[str]:
    return load.start("orders", seconds, to=shop.addresses(), token=shop.token(), skus=shop.skus, rate=rate, clients=CONNECTIONS)


class Followers:
    def __init__(self, directory: Path, shop: Shop, kafka: int, database: Postgres) -> None:
        self.directory, self.shop, self.database = directory, shop, database
        self.behind = dict.fromkeys(["webhook", "Kafka", "PostgreSQL"], 0.0)
        directory.mkdir(parents=True)
        (port,) = machine.free_ports(1)
        (directory / "nginx.conf").write_text(
            f"daemon off; master_process off; pid {directory}/pid; events {{}} http {{ log_format id $http_webhook_id; "
            f"access_log {directory}/webhook id buffer=64k flush=50ms; keepalive_requests 1000000; server {{ listen 127.0.0.1:{port}; return 204; }} }}")
        self.nginx = processes.start(["nginx", "-e", "stderr", "-c", directory / "nginx.conf"], directory / "nginx.log")
        processes.until("nginx", lambda: machine.answers(port), 30, self.nginx)
        shop.call("POST", "/admin/v1/webhooks", {"url": f"http://127.0.0.1:{port}/", "events": ["order.*"]})
        settings = directory / "kcat.conf"
        settings.touch(0o600)
        settings.write_text(f"security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.username=key\nsasl.password={shop.key}\n")
        self.kcat = processes.start(["kcat", "-q", "-F", settings, "-b", f"127.0.0.1:{kafka}", "-C", "-t", "orders", "-f", "%k\n"], directory / "Kafka")
        processes.until("the copy", lambda: database.sql("SELECT to_regclass('shop.orders')"))
        # A new psql for each sample would take CPU time from the shop.
        connection = ["-h", "127.0.0.1", "-p", database.servers[0]["port"], "-U", "postgres"]
        (directory / "watch.sql").write_text("SELECT max(id) FROM shop.orders \\watch 0.1\n")
        self.psql = processes.start(["psql", "-XqAt", *connection, "-f", directory / "watch.sql"], directory / "PostgreSQL")

    def close(self) -> None:
        for process in (self.psql, self.kcat, self.nginx):
            processes.stop(process)

    def roles(self) -> Roles:
        return {"nginx": [self.nginx.pid], "kcat": [self.kcat.pid], "PostgreSQL": self.database.roles()["primary"]}

    def watch(self, rate: float, seconds: float) -> Sample:
        selling, began = _sell(self.shop, rate, seconds), time.time()
        while time.time() < began + seconds - 0.5:
            time.sleep(0.5)
            for name, most in self.behind.items():
                now = time.time()
                self.behind[name] = max(most, now - max(began, self._newest(name)))
        return load.finish(selling, seconds + 120)

    def _newest(self, name: str) -> float:
        """Returns when the newest id that a follower has was created."""
        with open(self.directory / name, "rb") as file:
            file.seek(max(0, file.seek(0, os.SEEK_END) - 100))
            last = ["", "", *file.read().decode().split("\n")][-2]
        return sum(DIGITS.index(digit) << 5 * place for place, digit in enumerate(reversed(last[4:14]))) / 1e3
