"""WebKitGTK on a virtual display, through WebKitWebDriver."""

import re
import socket
from pathlib import Path

from .programs import Programs
from .protocol import HttpSession
from .wait import until

# Emulating a GPU takes more CPU time than drawing without one.
NO_GPU = {"WEBKIT_DISABLE_COMPOSITING_MODE": "1", "WEBKIT_DISABLE_DMABUF_RENDERER": "1", "WEBKIT_SKIA_ENABLE_CPU_RENDERING": "1", "GDK_GL": "disable"}
ERROR = re.compile(r"page error: (.*)\n")
WINDOW = {"binary": "/usr/bin/python3", "args": ["-I", str(Path(__file__).with_name("webkit_window.py"))]}


class WebKit(HttpSession):
    date_separator = "/"

    def __init__(self, programs: Programs, proxy_port: int) -> None:
        self.programs = programs
        self.errors_read = 0
        # Only an abstract socket remains, so a killed server leaves no file behind.
        programs.start("Xvfb", "-displayfd", "1", "-screen", "0", "1440x1000x24", "-nolisten", "tcp", "-nolisten", "unix", "-extension", "GLX")
        display = programs.announced(r"^(\d+)\n")
        self.port = programs.reserve_port()
        programs.start("WebKitWebDriver", "--host=127.0.0.1", f"--port={self.port}", DISPLAY=f":{display}", GSETTINGS_BACKEND="memory", **NO_GPU)
        until("WebKitWebDriver to listen", self.is_listening)
        address = f"127.0.0.1:{proxy_port}"
        proxy = {"proxyType": "manual", "httpProxy": address, "sslProxy": address, "noProxy": ["localhost", "127.0.0.0/8", "::1"]}
        self.begin({"webkitgtk:browserOptions": WINDOW, "proxy": proxy})

    def is_listening(self) -> bool:
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", self.port)) == 0

    def screenshot(self) -> bytes:
        # The driver waits for the next frame, which a page at rest never draws.
        self.run("window.testRedraw = document.documentElement.animate({opacity: [1, 0.9999]}, {duration: 1000, iterations: Infinity})")
        image = super().screenshot()
        self.run("window.testRedraw.cancel()")
        return image

    def errors(self) -> list[str]:
        errors = ERROR.findall(self.programs.output())[self.errors_read:]
        self.errors_read += len(errors)
        return errors
