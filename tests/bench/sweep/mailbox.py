"""A mail server that keeps what it receives, so that a customer can sign in."""

import email
import email.policy
import queue
import socketserver
import threading


class Mailbox(socketserver.TCPServer):
    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), _Session)
        #: The plain text of each email.
        self.texts: queue.Queue[str] = queue.Queue()
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def environment(self) -> dict[str, str]:
        """Returns the configuration of a node that sends here."""
        return {"SHOPNODE_MAIL__SMTP_URL": f"smtp://127.0.0.1:{self.server_address[1]}", "SHOPNODE_MAIL__SMTP_TLS": "none"}


class _Session(socketserver.StreamRequestHandler):
    """Accepts every command of SMTP (RFC 5321)."""

    server: Mailbox

    def handle(self) -> None:
        self.wfile.write(b"220 localhost\r\n")
        for command in self.rfile:
            if command.startswith(b"DATA"):
                self.wfile.write(b"354 Go on\r\n")
                message = email.message_from_bytes(b"".join(iter(self.rfile.readline, b".\r\n")), policy=email.policy.default)
                if text := message.get_body(("plain",)):
                    self.server.texts.put(text.get_content())
            self.wfile.write(b"221 Bye\r\n" if command.startswith(b"QUIT") else b"250 OK\r\n")
