"""Runs the container image with runc, as the examples for Compose and Kubernetes configure it.

    image.py ARCHIVE DOCKER_COMPOSE

Run it in a network namespace of its own: the containers share its loopback interface, and reach nothing else.
"""

import json
import os
import re
import shutil
import signal
import ssl
import subprocess
import sys
import tempfile
import time
import urllib.request
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from pathlib import Path

import yaml

EXAMPLES = Path(__file__).resolve().parent.parent / "examples"
USER = 10001
PATIENCE_S = 120
DOMAIN = "shop.example"
# The service's first address is that of the pod that joins.
HOSTS = f"""127.0.0.1 localhost {DOMAIN}
127.0.0.11 shopnode-1.shopnode-nodes shopnode-nodes
127.0.0.10 shopnode-0.shopnode-nodes shopnode-nodes
"""
TRUST_STORE = "/etc/ssl/certs/ca-certificates.crt"


def run(*command: str | Path) -> str:
    done = subprocess.run(command, capture_output=True, text=True, check=False, timeout=PATIENCE_S)
    assert done.returncode == 0, f"{command}: {done.stdout}{done.stderr}"
    return done.stdout


def until(what: str, is_there: Callable[[], bool]) -> None:
    deadline = time.monotonic() + PATIENCE_S
    while not is_there():
        assert time.monotonic() < deadline, f"waited in vain for {what}"
        time.sleep(0.2)


def get(url: str, trust: Path | None = None) -> str:
    """Returns the body, or nothing if the request fails."""
    handlers = [urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=ssl.create_default_context(cafile=trust))]
    try:
        with urllib.request.build_opener(*handlers).open(url, timeout=10) as response:
            return str(response.read().decode())
    except OSError:
        return ""


@dataclass(frozen=True)
class Container:
    runc: list[str]
    name: str
    process: subprocess.Popen[bytes]
    log: Path

    def exec(self, *command: str) -> str:
        return run(*self.runc, "exec", self.name, *command)

    def succeeds(self, *command: str) -> bool:
        assert self.process.poll() is None, f"{self.name} has ended"
        return subprocess.run([*self.runc, "exec", self.name, *command], capture_output=True, check=False, timeout=PATIENCE_S).returncode == 0

    def until_logged(self, text: str) -> None:
        until(f"{self.name} to log {text!r}", lambda: text in self.log.read_text() or self.process.poll() is not None)
        assert text in self.log.read_text(), f"{self.name} has ended"

    def stop(self) -> int:
        run(*self.runc, "kill", self.name, "TERM")
        return self.process.wait(PATIENCE_S)


class Image:
    def __init__(self, archive: str, home: Path) -> None:
        self.home = home
        (home / "layout").mkdir()
        run("tar", "-xf", archive, "-C", home / "layout")
        run("umoci", "unpack", "--image", f"{home}/layout:{run('umoci', 'ls', '--layout', home / 'layout').strip()}", home / "bundle")
        self.root = home / "bundle/rootfs"
        (home / "hosts").write_text(HOSTS)

    @contextmanager
    def start(self, name: str, environment: dict[str, str], mounts: dict[str, Path], verb: str = "start") -> Iterator[Container]:
        """Runs the image's own command as its own user, on a read-only root and without capabilities."""
        config = json.loads((self.home / "bundle/config.json").read_text())
        config |= {"hostname": name, "root": {"path": str(self.root), "readonly": True}}
        config["process"] |= {"terminal": False, "capabilities": {}, "rlimits": []}
        assert config["process"]["args"][-2:] == ["container", "start"]
        config["process"]["args"][-1] = verb
        config["process"]["env"] += [f"{key}={value}" for key, value in environment.items()]
        config["linux"]["namespaces"].remove({"type": "network"})
        assert [mount["destination"] for mount in config["mounts"] if not re.match("/(dev|proc|sys)", mount["destination"])] == ["/data"]
        config["mounts"] = [mount for mount in config["mounts"] if mount["destination"] != "/data"] + [
            {"destination": path, "type": "bind", "source": str(source), "options": ["bind", "rw" if path == "/data" else "ro"]}
            for path, source in (mounts | {"/etc/hosts": self.home / "hosts"}).items()
        ]
        bundle = Path(tempfile.mkdtemp(dir=self.home))
        (bundle / "config.json").write_text(json.dumps(config))
        # The ID also names the container's cgroup, which other runs of this test can see.
        runc, name = ["runc", "--root", str(self.home / "runc")], f"{name}-{bundle.name}"
        with (bundle / "log").open("wb") as log:
            process = subprocess.Popen([*runc, "run", "--bundle", bundle, name], stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        try:
            yield Container(runc, name, process, bundle / "log")
        except BaseException:
            print(f"-- the log of {name}\n{(bundle / 'log').read_text()[-4000:]}", file=sys.stderr)
            raise
        finally:
            if process.poll() is None:
                run(*runc, "kill", name, "KILL")
            process.wait(PATIENCE_S)


@contextmanager
def pebble(home: Path) -> Iterator[tuple[Path, Path]]:
    """Runs an ACME server. Yields the certificate of its API, and the root of the certificates that it issues."""
    api, key, root, settings = (home / name for name in ("api.pem", "api.key", "root.pem", "pebble.json"))
    run("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-out", api, "-keyout", key,
        "-subj", "/CN=pebble", "-addext", "subjectAltName=IP:127.0.0.1", "-addext", "basicConstraints=CA:FALSE")
    addresses = {"listenAddress": "127.0.0.1:14000", "managementListenAddress": "127.0.0.1:15000", "httpPort": 80, "tlsPort": 443}
    settings.write_text(json.dumps({"pebble": addresses | {"certificate": str(api), "privateKey": str(key)}}))
    dns = ["pebble-challtestsrv", "-dns01=127.0.0.1:8053", "-management=127.0.0.1:8055", "-http01=", "-https01=", "-tlsalpn01=", "-defaultIPv6="]
    with ExitStack() as stack:
        for command in (dns, ["pebble", "-config", str(settings), "-dnsserver", "127.0.0.1:8053"]):
            environment = os.environ | {"PEBBLE_VA_NOSLEEP": "1", "PEBBLE_WFE_NONCEREJECT": "0"}
            server = subprocess.Popen(command, env=environment, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
            stack.enter_context(server)
            stack.callback(server.kill)
        until("pebble", lambda: root.write_text(get("https://127.0.0.1:15000/roots/0", api)) > 0)
        yield api, root


def compose(image: Image, docker_compose: str) -> None:
    """The example's own steps lead to a shop with HTTPS, and no secret is logged."""
    project = image.home / "project"
    project.mkdir()
    example = Path(shutil.copy(EXAMPLES / "compose.yaml", project))
    (project / ".env").write_text("".join(re.findall(r"(?m)^#   (SHOPNODE_.*\n)", example.read_text())))
    service = json.loads(run(docker_compose, "--file", example, "config", "--format", "json"))["services"]["shop"]
    assert {80, 443} <= {port["target"] for port in service["ports"]}
    for key, value in service["sysctls"].items():
        assert key.startswith("net."), "only these belong to the test's namespace"
        Path("/proc/sys", key.replace(".", "/")).write_text(value)
    health = service["healthcheck"]["test"][1:]
    # Docker fills a new volume from the image.
    volume = project / "volume"
    run("cp", "-a", image.root / "data", volume)

    with pebble(project) as (api, root):
        public = (image.root / TRUST_STORE[1:]).read_text()
        assert "ISRG Root X1" in [value for ca in ssl.create_default_context(cadata=public).get_ca_certs() for ((_, value),) in ca["subject"]]
        (project / "trusted.pem").write_text(public + api.read_text() + root.read_text())
        mounts = {service["volumes"][0]["target"]: volume, TRUST_STORE: project / "trusted.pem"}
        environment = service["environment"] | {"SHOPNODE_HTTP__TLS__ACME__DIRECTORY_URL": "https://127.0.0.1:14000/dir"}
        with image.start("shop", environment, mounts, "create") as creation:
            assert creation.process.wait(PATIENCE_S) == 0
        with image.start("shop", environment, mounts) as shop:
            until("the health check", lambda: shop.succeeds(*health))
            assert shop.exec("id", "-u") == f"{USER}\n"
            welcome = shop.exec("cat", "/data/welcome.txt")
            [(page, secret)] = re.findall(rf"(https://{DOMAIN}/\S+)#c=(\S+)", welcome)
            until("the certificate", lambda: shop.succeeds("shopctl", "status"))
            assert "<html" in run("curl", "-sSf", "--noproxy", "*", "--cacert", root, "--resolve", f"{DOMAIN}:443:127.0.0.1", page)
            assert "ada@example.com" in shop.exec("shopctl", "staff", "list")
            assert "USD" in shop.exec("shopctl", "settings", "show")
            key = shop.exec("cat", "/data/admin.key").strip()
            assert shop.stop() == 0
            logs = creation.log.read_text() + shop.log.read_text()
            assert secret not in logs and key not in logs
        with image.start("shop", environment, mounts) as shop:
            until("the same shop", lambda: shop.succeeds("shopctl", "status"))
            assert shop.exec("cat", "/data/welcome.txt") == welcome


def kubernetes(image: Image) -> None:
    """Two pods with the example's variables become a cluster, although the second one starts first."""
    [pods] = [item for item in yaml.safe_load_all((EXAMPLES / "kubernetes.yaml").read_text()) if item["kind"] == "StatefulSet"]
    spec = pods["spec"]["template"]["spec"]
    assert spec["securityContext"]["runAsUser"] == USER
    [container], [secret] = spec["containers"], spec["volumes"]
    paths = {mount["name"]: mount["mountPath"] for mount in container["volumeMounts"]}
    tokens = image.home / "tokens"
    tokens.mkdir()

    def give_to_pods(path: Path, mode: int) -> None:
        os.chown(path, 0, spec["securityContext"]["fsGroup"])
        path.chmod(mode)

    def pod(number: int) -> tuple[str, dict[str, str], dict[str, Path]]:
        name = f"shopnode-{number}"
        environment = {variable["name"]: variable.get("value", "").replace("$(POD_NAME)", name) for variable in container["env"]}
        # Pods have an address each, but these share a network.
        environment |= {"SHOPNODE_HTTP__LISTEN": f"127.0.0.1{number}:8080", "SHOPNODE_CLUSTER__LISTEN": f"127.0.0.1{number}:7080"}
        volume = image.home / name
        volume.mkdir(exist_ok=True)
        give_to_pods(volume, 0o2775)
        return name, environment | {"SHOPNODE_FIRST_NODE": "shopnode-0"}, {paths["data"]: volume, paths["tokens"]: tokens}

    with image.start(*pod(1)) as second:
        second.until_logged("waiting")
        assert not second.succeeds("shopnode", "container", "health")
        assert second.stop() == 128 + signal.SIGTERM
    with image.start(*pod(1)) as second, image.start(*pod(0)) as first:
        until("the first pod", lambda: first.succeeds("shopnode", "container", "health"))
        [token] = re.findall(r"(?m)^token +(\S+)", first.exec("shopctl", "token", "create"))
        (tokens / "new").write_text(token)
        give_to_pods(tokens / "new", secret["secret"]["defaultMode"])
        (tokens / "new").rename(tokens / "shopnode-1")
        until("the second pod", lambda: second.succeeds("shopnode", "container", "health"))
        assert get(f"http://127.0.0.11:8080{container['readinessProbe']['httpGet']['path']}")
        assert "shopnode-1.shopnode-nodes:7080" in first.exec("shopctl", "member", "list", "-o", "json")
        assert token not in second.log.read_text()


def main() -> None:
    archive, docker_compose = sys.argv[1:]
    assert not run("ip", "link", "show", "up"), "run it under `unshare --net`"
    run("ip", "link", "set", "lo", "up")
    os.umask(0o022)
    # `timeout` must not leave containers behind.
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    with tempfile.TemporaryDirectory() as home:
        image = Image(archive, Path(home))
        compose(image, docker_compose)
        kubernetes(image)
    print("the image creates a shop, and joins one")


if __name__ == "__main__":
    main()
