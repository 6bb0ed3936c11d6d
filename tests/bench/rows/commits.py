"""Commits commands of 256 bytes, beside puts into etcd: three nodes each, one client program, one protocol."""

from harness import load
from harness.bench import Bench
from harness.case import Case, interleaved
from harness.figures import Figure, Sample
from subjects import etcd
from subjects.commits import Commits
from subjects.etcd import Etcd

PACKAGES = etcd.PACKAGES
ETCD = "etcd, 3 nodes"


def run(bench: Bench) -> list[Figure]:
    """256-byte commands through the replicated log alone, compared with etcd. Both run three nodes.

    The same client sends the same puts (`etcdserverpb.KV/Put`) to each leader, over at most 16 connections. For shopnode, `tests/bench/commits`
    runs the log, storage engine, consensus and QUIC with mutual TLS, with a state machine that stores each command. etcd uses plain HTTP/2
    between peers. Both respond once the put is durable on a majority and applied.
    """
    with bench.open(Commits, "commits-3") as ours, bench.open(Etcd, "etcd-3") as theirs:
        cases = []
        for clients in bench.clients:
            cases.append(_case("shopnode's log, 3 nodes", ours, clients, ETCD))
            cases.append(_case(ETCD, theirs, clients))
        return interleaved(cases, bench.rounds, bench.seconds)


def _case(subject: str, servers: Commits | Etcd, clients: int, beside: str | None = None) -> Case:
    def operate(seconds: float) -> Sample:
        # Both get their requests at the leader, so that no node has to forward them.
        return load.run("put", seconds, to=servers.address(servers.leader()), clients=clients)
    return Case("raw commits", subject, clients, operate, servers.roles, beside)
