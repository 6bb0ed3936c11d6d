"""Keeps a browser on this machine. Its requests for all but loopback hosts come here, and go no further."""

from socketserver import StreamRequestHandler, ThreadingTCPServer
from threading import Thread


class RefusingProxy(ThreadingTCPServer):
    daemon_threads = True

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), Refusal)
        self.port = self.server_address[1]
        self.requests: list[str] = []
        Thread(target=self.serve_forever, args=[0.1], daemon=True).start()

    def close(self) -> None:
        self.shutdown()
        self.server_close()


class Refusal(StreamRequestHandler):
    server: RefusingProxy

    def handle(self) -> None:
        if line := self.rfile.readline(1000):
            self.server.requests.append(line.decode(errors="replace").strip())
            self.wfile.write(b"HTTP/1.1 403 Forbidden\r\nContent-Length: 0\r\nConnection: close\r\n\r\n")
