"""Makes today's browser act like an old one, by changing what it gets from the shop. MDN's browser-compat-data says what the old one lacks."""

import json
import os
import re
from pathlib import Path
from typing import Any

DATA = json.loads(Path(os.environ["SHOPNODE_TEST_NODE_MODULES"], "@mdn/browser-compat-data/data.json").read_text())
# `engines/locate.js` needs it. The linter keeps it out of the shop's scripts.
KEPT = {"checkVisibility"}
REMOVE = """for (const [name, member] of %s) {
  if (!member) delete window[name];
  else if (member.endsWith("_static")) Reflect.deleteProperty(window[name] ?? {}, member.slice(0, -7));
  else for (const owner of [window[name], window[name]?.prototype, name === "Window" && window]) Reflect.deleteProperty(owner || {}, member);
}
"""
IGNORE_SUBMITTER = "window.FormData = class extends FormData { constructor(form) { super(form); } };\n"


class OldBrowser:
    """Lacks whatever one of these versions lacks."""

    def __init__(self, **versions: float) -> None:
        self.versions = versions

    def lacks(self, feature: Any) -> bool:
        def has(support: Any, version: float) -> bool:
            added = re.search(r"\d+(\.\d+)?", str(support["version_added"]))
            return added is not None and float(added[0]) <= version and not support.keys() & {"flags", "prefix", "alternative_name"}

        known = [(feature["__compat"]["support"].get(browser, []), version) for browser, version in self.versions.items()]
        return not all(any(has(one, version) for one in (each if isinstance(each, list) else [each])) for each, version in known)

    def missing(self, *groups: Any) -> list[str]:
        return [name for group in groups for name, feature in group.items() if "__compat" in feature and name not in KEPT and self.lacks(feature)]

    def sends(self, header: str) -> bool:
        return not (header.lower().startswith("sec-fetch-") and self.lacks(DATA["http"]["headers"]["Sec-Fetch-Site"]))

    def change(self, media: str, text: str) -> str:
        if media == "text/css":
            return self.styles(text)
        if media == "text/javascript":
            return self.removals() + text
        # The attribute `popover` stays for selectors, so `styles` undoes its effect.
        return text.replace(' popovertarget="', ' popovertarget="unknown-')

    def styles(self, text: str) -> str:
        """Misspells each missing feature, so that the browser drops the same rules, and `@supports` says no."""
        css = DATA["css"]
        patterns = [
            rf"(?<![-\w])(?=({'|'.join(self.missing(css['properties']))}): )",
            rf"(?<![-\w])(?=({'|'.join(self.missing(css['types'], css['types']['color']))})\()",
            rf"(?<=:)(?=({'|'.join(self.missing(css['selectors']))})(?![-\w]))",
            rf"(?<=@)(?=({'|'.join(self.missing(css['at-rules']))}) )",
            rf"(?<=\()(?=({'|'.join(self.missing(css['at-rules']['media']))}):|width [<>])",
            r"(?<=\d)(?=[dsl]v[hw]|cq[whib]| of )",
        ]
        return ":where([popover]) { all: unset; display: block; }\n" + re.sub("|".join(patterns), "unknown-", text)

    def removals(self) -> str:
        interfaces = DATA["api"] | DATA["javascript"]["builtins"]
        members = [(name, member) for name, feature in interfaces.items() for member in self.missing(feature)]
        return REMOVE % json.dumps(members + [(name, "") for name in self.missing(interfaces)]) + IGNORE_SUBMITTER
