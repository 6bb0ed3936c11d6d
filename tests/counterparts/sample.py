"""Checks that the sample of a sweep has each layout and each kind of control."""

from playwright.sync_api import Page

# The classes of `main` name a layout.
KINDS = """() => {
    const all = (selector, name) => [...document.querySelectorAll(selector)].map(name);
    return [
        `layout "${document.querySelector('main').className}" ${document.querySelector('nav') ? 'with' : 'without'} navigation`,
        ...all('input, select, textarea, button', it => `${it.localName} ${it.type}`),
        ...all('details, dialog, table, progress, meter, iframe, video, datalist', it => it.localName),
        ...all('[popover]:not(dialog)', () => 'menu'),
        ...all('[role]', it => `role ${it.role}`),
    ];
}"""


class Coverage:
    def __init__(self) -> None:
        self.examples: dict[str, str] = {}
        self.sampled: set[str] = set()

    def add(self, page: Page, is_sampled: bool) -> None:
        for kind in page.evaluate(KINDS):
            self.examples.setdefault(kind, page.url)
            if is_sampled:
                self.sampled.add(kind)

    def gaps(self) -> list[str]:
        return [f"no page of the sample has {kind}, as {url} does" for kind, url in self.examples.items() if kind not in self.sampled]
