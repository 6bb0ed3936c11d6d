"""Firefox, through Marionette: WebDriver's commands as JSON arrays over TCP, each after its length and a colon."""

import json
import socket
from typing import Any

from .programs import Programs
from .protocol import CAPABILITIES, RESPONSE_TIMEOUT_S, DriverError, Session

COMMANDS = {
    "actions": "WebDriver:PerformActions",
    "back": "WebDriver:Back",
    "execute/sync": "WebDriver:ExecuteScript",
    "screenshot": "WebDriver:TakeScreenshot",
    "url": "WebDriver:Navigate",
}
# Marionette switches off most background networking by itself. These start before it does, or are not on its list.
QUIET = {
    "app.normandy.enabled": False,
    "browser.newtabpage.enabled": False,
    "browser.newtab.preload": False,
    "browser.region.network.url": "",
    "browser.safebrowsing.update.enabled": False,
    "browser.startup.homepage_override.mstone": "ignore",
    "browser.startup.page": 0,
    "browser.topsites.contile.enabled": False,
    "datareporting.healthreport.uploadEnabled": False,
    "datareporting.policy.dataSubmissionEnabled": False,
    "datareporting.usage.uploadEnabled": False,
    "dom.push.connection.enabled": False,
    "extensions.getAddons.cache.enabled": False,
    "extensions.systemAddon.update.enabled": False,
    "media.gmp-manager.updateEnabled": False,
    "network.captive-portal-service.enabled": False,
    "network.connectivity-service.enabled": False,
    "network.dns.disablePrefetch": True,
    "network.proxy.allow_bypass": False,
    "network.proxy.failover_direct": False,
    "network.trr.mode": 5,
    "services.settings.server": "data:,#remote-settings-dummy/v1",
}
# Spare processes and the animations of the browser's own window only take CPU time.
FRUGAL = {"dom.ipc.processPrelaunch.enabled": False, "fission.autostart": False, "browser.translations.enable": False}
LISTEN = """
    const errors = window.pageErrors = [];
    Services.console.registerListener(it => {
        if (!(it instanceof Ci.nsIScriptError) || it.flags & (it.warningFlag | it.infoFlag)) return;
        if (it.category.startsWith('CSP') || it.sourceName.startsWith('http')) errors.push(`${it.sourceName}:${it.lineNumber} ${it.errorMessage}`);
    });"""
# The window cannot be as narrow as a phone, but the page's part of it can.
RESIZE = """
    const [width, height] = arguments;
    gBrowser.selectedBrowser.style.cssText = `min-width: ${width}px; max-width: ${width}px; min-height: ${height}px; max-height: ${height}px`;"""


class Firefox(Session):
    def __init__(self, programs: Programs, proxy_port: int) -> None:
        preferences = QUIET | FRUGAL | {"marionette.port": 0, "network.proxy.type": 1}
        for scheme in ("http", "ssl"):
            preferences |= {f"network.proxy.{scheme}": "127.0.0.1", f"network.proxy.{scheme}_port": proxy_port}
        profile = programs.home / "profile"
        profile.mkdir()
        (profile / "user.js").write_text("".join(f'user_pref("{name}", {json.dumps(value)});\n' for name, value in preferences.items()))
        # Without the first variable, a released Firefox ignores `services.settings.server`.
        programs.start("firefox-esr", "--headless", "--marionette", "--remote-allow-system-access", "--no-remote", "--profile", str(profile),
                       MOZ_REMOTE_SETTINGS_DEVTOOLS="1", MOZ_CRASHREPORTER_DISABLE="1", MOZ_HEADLESS_WIDTH="1500", MOZ_HEADLESS_HEIGHT="1100")
        port = programs.announced(r"Listening on port (\d+)\n")
        self.stream = socket.create_connection(("127.0.0.1", port), RESPONSE_TIMEOUT_S).makefile("rwb")
        self.receive()
        self.call("WebDriver:NewSession", CAPABILITIES)
        self.run_in_window(LISTEN)

    def send(self, command: str, body: dict[str, Any] | None = None) -> Any:
        return self.call(COMMANDS[command], {"full": False} if command == "screenshot" else body)["value"]

    def errors(self) -> list[str]:
        return list(self.run_in_window("return window.pageErrors.splice(0)"))

    def resize(self, width: int, height: int) -> None:
        self.run_in_window(RESIZE, width, height)

    def run_in_window(self, script: str, *arguments: object) -> Any:
        """Runs a script in the browser's own window, and not in the page."""
        self.call("Marionette:SetContext", {"value": "chrome"})
        try:
            return self.run(script, *arguments)
        finally:
            self.call("Marionette:SetContext", {"value": "content"})

    def call(self, name: str, parameters: object) -> Any:
        message = json.dumps([0, 1, name, parameters]).encode()
        self.stream.write(b"%d:%s" % (len(message), message))
        self.stream.flush()
        _, _, error, result = self.receive()
        if error:
            raise DriverError(f"{error['error']}: {error['message']}")
        return result

    def receive(self) -> Any:
        length = b""
        while (byte := self.stream.read(1)) != b":":
            assert byte, "Firefox has closed the connection"
            length += byte
        return json.loads(self.stream.read(int(length)))
