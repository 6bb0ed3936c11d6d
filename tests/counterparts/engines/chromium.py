"""Chromium's headless shell, through chromedriver."""

import shutil

from .programs import Programs
from .protocol import HttpSession

# Without them Chromium asks its maker's servers.
QUIET = ["--disable-background-networking", "--disable-component-update", "--disable-quic", "--disable-sync", "--no-first-run"]


class Chromium(HttpSession):
    def __init__(self, programs: Programs, proxy_port: int) -> None:
        # With `--port=0`, the driver takes a free port of IPv6, and exits if that one is in use in IPv4.
        programs.start("chromedriver", f"--port={programs.reserve_port()}")
        self.port = programs.announced(r"started successfully on port (\d+)\.")
        # The tests run as root, for which Chromium has no sandbox.
        flags = [*QUIET, "--no-sandbox", "--disable-gpu", "--disable-dev-shm-usage", "--hide-scrollbars", f"--proxy-server=127.0.0.1:{proxy_port}"]
        options = {"binary": shutil.which("chromium-headless-shell"), "args": flags}
        self.begin({"goog:chromeOptions": options, "goog:loggingPrefs": {"browser": "SEVERE"}})

    def errors(self) -> list[str]:
        # A page that refuses a form has an error status, which is logged, too.
        return [entry["message"] for entry in self.send("se/log", {"type": "browser"}) if entry["source"] != "network"]
