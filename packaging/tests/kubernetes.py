"""The example for Kubernetes without Kubernetes: what its parts promise each other. image.py runs its pods."""

import sys

import yaml

# Longer than `http.drain_timeout_ms` may be.
MAX_DRAIN_S = 60


def check(manifest):
    """The parts agree with each other."""
    by_kind = {(item["kind"], item["metadata"]["name"]): item for item in manifest}
    budget = by_kind["PodDisruptionBudget", "shopnode"]["spec"]
    service = by_kind["Service", "shopnode"]["spec"]
    nodes = by_kind["Service", "shopnode-nodes"]["spec"]
    pods = by_kind["StatefulSet", "shopnode"]["spec"]
    template = pods["template"]
    labels = template["metadata"]["labels"]
    for selector in (budget["selector"]["matchLabels"], pods["selector"]["matchLabels"], service["selector"], nodes["selector"]):
        assert selector.items() <= labels.items(), selector
    # One at a time, and never the majority: for who drains machines and for updates.
    assert pods["replicas"] % 2 == 1 and budget["maxUnavailable"] <= (pods["replicas"] - 1) // 2
    assert pods["updateStrategy"]["type"] == "RollingUpdate" and pods["minReadySeconds"] > 0
    assert pods["podManagementPolicy"] == "Parallel", "after a power cut no pod is ready before a second one is there"
    assert pods["serviceName"] == "shopnode-nodes" and nodes["clusterIP"] == "None" and nodes["publishNotReadyAddresses"]
    spec = template["spec"]
    [node] = spec["containers"]
    variables = {variable["name"]: variable.get("value") for variable in node["env"]}
    assert spec["terminationGracePeriodSeconds"] >= MAX_DRAIN_S + int(variables["SHOPNODE_HTTP__STOP_DELAY_MS"]) / 1000
    # A node without a quorum is not ready, and is no reason to kill it.
    paths = {kind: node[f"{kind}Probe"]["httpGet"]["path"] for kind in ("startup", "liveness", "readiness")}
    assert paths == {"startup": "/livez", "liveness": "/livez", "readiness": "/readyz"}, paths
    assert "command" not in node, "the image's own command creates or joins the shop"
    [tokens] = [volume for volume in spec["volumes"] if volume["name"] == "tokens"]
    assert tokens["secret"]["optional"], "a pod with a volume starts without the Secret"


if __name__ == "__main__":
    with open(sys.argv[1]) as file:
        check([item for item in yaml.safe_load_all(file) if item])
    print("the parts agree")
