"""Finds the part of a node to which a sampled stack belongs."""

import re
from collections import Counter
from collections.abc import Iterable, Iterator

#: The prefixes of each part's functions. The innermost frame that matches one decides, so the caller pays for
#: an allocation, a copy of memory or a system call. Within a frame the first pattern decides.
PARTS = [
    ("telemetry", r"tracing(?:_\w+)?|opentelemetry(?:_\w+)?|prometheus|shopnode(::|_)telemetry"),
    ("templates", r"minijinja|shopnode_theme"),
    ("compression", r"brotli|flate2|miniz_oxide|zlib_rs"),
    ("invoices", r"shopnode_documents"),
    ("email", r"lettre|shopnode_workers::email"),
    ("read model", r"rusqlite|sqlite3\w+|shopnode_sql"),
    ("sled", r"sled|pagecache|crossbeam_epoch|storage::sled"),
    ("JSON", r"serde_json|serde_path_to_error"),
    ("codec", r"bincode|raft::codec|raft::rpc|storage::codec|storage::key|shop::command"),
    ("auth", r"jsonwebtoken|sha2|hmac|argon2|shopnode(::|_)(auth|gateway::steps::(authenticate|authorize|verify))"),
    ("QUIC", r"quinn|quinn_proto|quinn_udp|net|rustls|aws_lc|ring"),
    ("WAL", r"raft_log|raft::log|codeq"),
    ("apply", (r"shop|storage|shopnode_api_types|shopnode(_cluster)?::replica::machine|"
               r"raft::(applier|apply_thread|state_machine|tables)|xxhash_rust")),
    ("Raft", r"openraft|raft|openraft_rt"),
    ("forwarding", r"shopnode(_cluster)?::(replica::proposer|peers)"),
    ("HTTP", (r"hyper|hyper_util|axum|axum_core|tower|tower_http|http|http_body|http_body_util|httparse|httpdate|h2|matchit|"
              r"shopnode(_(?!load)\w+)?")),
    ("task switching", r"tokio|mio|futures|futures_util|futures_channel|crossbeam|parking_lot|std::sys|std::thread"),
]
_COMPILED = [(part, re.compile(rf"(?:{pattern})(?:::|$)")) for part, pattern in PARTS]
#: The prefixes of functions in the C library of TLS.
_TLS = re.compile(r"^(aws_lc_|aes_|gcm_|ecp_|x25519|sha256_|sha512_|chacha|poly1305|EVP_|CRYPTO_|bn_|p256_)")
#: The start of a symbol that is ignored: `<sled::Tree as core::ops::Drop>::drop` belongs to sled.
_PREFIX = re.compile(r"^(?:[<&*\[( ]|dyn |mut |const )*")
#: Wrappers, which count as the function that they wrap.
_TRANSPARENT = re.compile(r"^(core|alloc|std|tracing::instrument|tokio::(runtime::task|task|time::timeout|select|macros)|"
                          r"futures_util|futures_core|tower::(util|service))::")


def part_of(symbol: str) -> str | None:
    """Returns the part of one function, if its name shows it."""
    if _TLS.match(symbol):
        return "QUIC"
    name = _PREFIX.sub("", symbol)
    if _TRANSPARENT.match(name):
        return None
    return next((part for part, pattern in _COMPILED if pattern.match(name)), None)


def part_of_stack(symbols: Iterable[str]) -> str:
    """Returns the part of a stack. `symbols` begins with the innermost function."""
    return next(filter(None, map(part_of, symbols)), None) or "unknown"


def stacks(lines: Iterable[str]) -> Iterator[tuple[int, str, list[str]]]:
    """Reads the output of `perf script -F comm,pid,tid,ip,sym`: process, thread and symbols from the innermost on."""
    head: re.Match[str] | None = None
    symbols: list[str] = []
    for line in [*lines, "end"]:
        if line[:1].isspace() and line.strip():
            symbols.append(line.strip().partition(" ")[2].split("+0x")[0])
        elif line.strip():
            if head and symbols:
                yield int(head[2]), head[1].strip(), symbols
            head, symbols = re.match(r"(.*?)\s+(\d+)/(\d+)", line), []


def count(lines: Iterable[str]) -> tuple[Counter[tuple[int, str]], Counter[tuple[int, str]], Counter[str]]:
    """Counts samples by process and part, by process and thread, and by innermost function."""
    parts: Counter[tuple[int, str]] = Counter()
    threads: Counter[tuple[int, str]] = Counter()
    functions: Counter[str] = Counter()
    for process, thread, symbols in stacks(lines):
        part = part_of_stack(symbols)
        parts[process, part] += 1
        threads[process, thread] += 1
        functions[f"{part}: {symbols[0]}"] += 1
    return parts, threads, functions
