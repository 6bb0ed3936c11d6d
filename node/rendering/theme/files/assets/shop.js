// Improves the storefront's pages, which all work without it. It sends the pages' own forms, and shows parts of the responses.

/**
 * @param {string} selector
 * @param {ParentNode} [root]
 */
const all = (selector, root = document) => /** @type {HTMLElement[]} */ ([...root.querySelectorAll(selector)]);
/** @type {(selector: string, root?: ParentNode) => HTMLElement | undefined} */
const one = (selector, root) => all(selector, root)[0];

/** @type {(form: HTMLFormElement, button?: HTMLElement | null) => URLSearchParams} */
function fields(form, button) {
  const pairs = [...new FormData(form)].map(([name, value]) => [name, `${value}`]);
  const name = button?.getAttribute("name");
  if (name) pairs.push([name, button?.getAttribute("value") ?? ""]);
  return new URLSearchParams(pairs);
}

/** A press lasts until its click. If the page moved meanwhile, the click would miss. */
let pressEndsAt = 0;
for (const [type, maxMs] of Object.entries({ pointerdown: 3000, pointerup: 350, pointercancel: 0, click: 0 })) {
  addEventListener(type, ({ target }) => {
    // An open list of options swallows the release.
    pressEndsAt = target instanceof HTMLSelectElement ? 0 : performance.now() + maxMs;
  }, true);
}

const sleep = (/** @type {number} */ ms) => new Promise((resolve) => setTimeout(resolve, ms));

/** @type {(url: string, options?: RequestInit) => Promise<Document>} */
async function load(url, options) {
  const response = await fetch(url, options);
  if (!response.ok && response.status !== 422) throw new Error(`status ${response.status}`);
  const text = await response.text();
  while (performance.now() < pressEndsAt) await sleep(20);
  options?.signal?.throwIfAborted();
  return new DOMParser().parseFromString(text, "text/html");
}

/**
 * Returns a function that loads a page and drops the response to its previous call.
 * @returns {(url: string, options?: RequestInit) => Promise<Document>}
 */
function latest() {
  let last = new AbortController();
  return (url, options) => {
    last.abort();
    last = new AbortController();
    return load(url, { ...options, signal: last.signal });
  };
}

const FIELDS = "input:not([type=hidden]), select, textarea";
const inputs = (/** @type {Element} */ root) => /** @type {HTMLInputElement[]} */ (all(FIELDS, root));

/** @type {WeakMap<EventTarget, number>} */
const editedAt = new WeakMap();
addEventListener("input", ({ target }) => target && editedAt.set(target, performance.now()));

/**
 * Returns what a node has in common with its next version. A container is known by its first control or link.
 * @type {(node: Node) => string}
 */
function identity(node) {
  if (!(node instanceof Element)) return node.nodeName;
  const own = node.getAttribute("id") ?? ["name", "value", "href"].map((name) => node.getAttribute(name)).join("");
  const first = node.querySelector("[name], [href]");
  return `${node.nodeName} ${own || (first && identity(first))}`;
}

/**
 * Gives an element the children of another, and keeps those that both have.
 * @type {(old: Element, fresh: Element) => void}
 */
function patchChildren(old, fresh) {
  const unused = [...old.childNodes].map((node) => ({ node, key: identity(node) }));
  const children = [...fresh.childNodes].map((child) => {
    const key = identity(child);
    const at = unused.findIndex((other) => other.key === key);
    return at < 0 ? child : patch(unused.splice(at, 1)[0].node, child);
  });
  for (const { node } of unused) node.remove();
  children.forEach((child, at) => {
    // Moving a field would close the keyboard, so the others move around it.
    while (child.contains(document.activeElement) && old.childNodes[at] !== child) old.childNodes[at].remove();
    if (old.childNodes[at] !== child) old.insertBefore(child, old.childNodes[at] ?? null);
  });
}

/** @type {(old: Node, fresh: Node) => Node} */
function patch(old, fresh) {
  if (!(old instanceof Element && fresh instanceof Element)) return Object.assign(old, { nodeValue: fresh.nodeValue });
  const { value, checked } = /** @type {HTMLInputElement} */ (fresh);
  for (const name of [...old.getAttributeNames(), ...fresh.getAttributeNames()]) {
    const wanted = fresh.getAttribute(name);
    if (name === "open" || wanted === old.getAttribute(name)) continue;
    if (wanted === null) old.removeAttribute(name);
    else old.setAttribute(name, wanted);
  }
  patchChildren(old, fresh);
  const field = /** @type {HTMLInputElement} */ (old);
  // The shop trims values, but the shopper may be between two words.
  if (old.matches(FIELDS) && field.value.trim() !== value.trim()) field.value = value;
  if (field.checked !== checked) field.checked = checked;
  return old;
}

/** @param {Element | null} [field] */
function unfold(field) {
  for (let panel; (panel = field?.closest("details:not([open])")); ) panel.setAttribute("open", "");
}

/**
 * Updates the content of an element. The focus stays, and so does input that is newer than the request.
 * @type {(old: Element, fresh: Element, sentAt: number) => void}
 */
function update(old, fresh, sentAt) {
  const active = /** @type {HTMLInputElement} */ (document.activeElement);
  const hadFocus = old.contains(active);
  const { selectionStart, selectionEnd } = active;
  for (const each of all("noscript", fresh)) each.remove();
  for (const field of inputs(old).filter((each) => (editedAt.get(each) ?? 0) > sentAt)) {
    const next = inputs(fresh).find((other) => identity(other) === identity(field));
    if (next) Object.assign(next, { value: field.value, checked: field.checked });
    unfold(next);
  }
  patchChildren(old, fresh);
  if (!hadFocus || active.isConnected) return;
  const controls = all(`${FIELDS}, button:not([hidden]), a`, old);
  const next = controls.find((other) => identity(other) === identity(active));
  unfold(next);
  (next ?? controls[0])?.focus({ preventScroll: true });
  if (next && selectionEnd) Object.assign(next, { selectionStart, selectionEnd });
}

/**
 * Shows the parts of a page that are marked with `data-swap`. One with a `data-key` stays unless its key has changed.
 * @type {(page: Document, sentAt: number) => void}
 */
function swap(page, sentAt) {
  for (const old of all("[data-swap]")) {
    const fresh = one(`[data-swap="${old.dataset.swap}"]`, page);
    if (!fresh || (old.dataset.key && old.dataset.key === fresh.dataset.key)) continue;
    old.dataset.key = fresh.dataset.key ?? "";
    update(old, fresh, sentAt);
    // The parts within it are done too.
    fresh.remove();
  }
  const status = one("[data-status]");
  if (status) status.textContent = one("[data-status]", page)?.dataset.status ?? "";
}

// The cart

const drawer = /** @type {HTMLDialogElement | undefined} */ (one("[data-drawer]"));
const pageCart = one("main [data-cart-content]");

function showUnits() {
  const units = /__Host-shop-units=(\d+)/.exec(document.cookie)?.[1] ?? "";
  for (const count of all("[data-units]")) count.textContent = units;
}

/** @param {Document} page */
function showCart(page, sentAt = Infinity) {
  const [old, fresh] = [pageCart ?? (drawer && one("[data-cart-content]", drawer)), one("main [data-cart-content]", page)];
  if (!old || !fresh) throw new Error("no cart");
  update(old, fresh, sentAt);
  showUnits();
}

/** @param {Document} page */
function openCart(page) {
  showCart(page);
  if (!pageCart && !drawer?.open) drawer?.showModal();
}

/** The last change of the cart. Each waits for the one before, so that they arrive in order. */
let lastChange = Promise.resolve();

/** @type {(form: HTMLFormElement, button: HTMLElement | null) => void} */
function changeCart(form, button) {
  const body = fields(form, button);
  const sentAt = performance.now();
  const input = one("[name=quantity]", form);
  if (body.has("step") && input instanceof HTMLInputElement) {
    if (body.get("step") === "more") input.stepUp();
    else input.stepDown();
  }
  form.setAttribute("aria-busy", "true");
  /** @type {Promise<void>} */
  const change = lastChange
    .then(async () => {
      const page = await load(form.action, { method: "POST", body });
      if (change === lastChange) showCart(page, sentAt);
    })
    .catch(() => location.reload());
  lastChange = change;
}

// Leaving the page would drop the changes that still wait.
addEventListener("click", (event) => {
  const link = /** @type {Element} */ (event.target).closest("a");
  if (!link || event.defaultPrevented || event.metaKey || event.ctrlKey || !one("[data-change][aria-busy]")) return;
  event.preventDefault();
  lastChange.then(() => location.assign(link.href));
});

addEventListener("pageshow", showUnits);
showUnits();
drawer?.addEventListener("click", (event) => event.target === drawer && drawer.close());
one("[data-open-cart]")?.addEventListener("click", (event) => {
  const link = /** @type {HTMLAnchorElement} */ (event.currentTarget);
  if (pageCart || event.metaKey || event.ctrlKey) return;
  event.preventDefault();
  load(link.href).then(openCart).catch(() => location.assign(link.href));
});

// Forms

/** How long a form waits for its response before it can be sent again, in milliseconds. */
const PATIENCE = 8000;
const loadCheckout = latest();
/** The last update by a button. A later one would undo its code, so it waits. */
let lastPressed = Promise.resolve();

/** @type {(form: HTMLFormElement, button?: HTMLElement | null) => void} */
function updateCheckout(form, button) {
  const done = lastPressed.then(() => sendCheckout(form, button)).catch(() => {});
  if (button) lastPressed = done;
}

/** @type {(form: HTMLFormElement, button?: HTMLElement | null) => Promise<void>} */
async function sendCheckout(form, button) {
  const body = fields(form, button);
  const sentAt = performance.now();
  if (!button) body.delete("code");
  const page = await loadCheckout(form.dataset.checkout ?? "", { method: "POST", body });
  if (!one("[data-checkout]", page)) return location.reload();
  if (!button) one('[data-swap="code"]', page)?.remove();
  swap(page, sentAt);
  if (button) one("#code[aria-invalid]")?.focus();
}

addEventListener("submit", async (event) => {
  const [form, button] = [/** @type {HTMLFormElement} */ (event.target), event.submitter];
  if (form.method !== "post" || event.defaultPrevented) return;
  if (form.dataset.checkout && button?.matches("[formaction]:not([data-navigates])")) {
    event.preventDefault();
    return updateCheckout(form, button);
  }
  if (form.matches("[data-change]")) {
    event.preventDefault();
    return changeCart(form, button);
  }
  if (form.hasAttribute("aria-busy")) return event.preventDefault();
  form.setAttribute("aria-busy", "true");
  const done = () => form.removeAttribute("aria-busy");
  if (!form.matches("[data-product], [data-sku]") || one("[name=item]", form)) {
    addEventListener("pagehide", done);
    return void setTimeout(done, PATIENCE);
  }
  event.preventDefault();
  try {
    const [body, { sku }] = [fields(form, button), form.dataset];
    const page = await load(form.action, { method: "POST", body });
    const [old, fresh] = [one("[data-problem]", form), one("[data-problem]", page)];
    old?.replaceChildren(...(fresh?.childNodes ?? []));
    if (!fresh) {
      openCart(page);
      document.dispatchEvent(new CustomEvent("shop:added", { detail: { sku, quantity: Number(body.get("quantity") || 1) } }));
    } else if (old) old.scrollIntoView({ block: "center" });
    else throw new Error("a card has no room for the reason");
  } catch {
    // The page that follows says what is wrong, or is the waiting room.
    form.submit();
  }
  done();
});

// After a refusal, the back button would ask to send the form again.
const checkout = /** @type {HTMLFormElement | undefined} */ (one("[data-checkout]"));
if (checkout) history.replaceState(null, "", checkout.action);
checkout?.addEventListener("input", ({ target }) => /** @type {Element} */ (target).removeAttribute("aria-invalid"));

checkout?.addEventListener("change", ({ target }) => {
  const { name, value, dataset } = /** @type {HTMLInputElement} */ (target);
  for (const field of inputs(checkout)) {
    if (value && field.name === dataset.fills) unfold(Object.assign(field, { value }));
    // California's code is Cagliari's in Italy.
    if (target === document.activeElement && /^(billing_)?country$/.test(name) && field.name === name.replace("country", "region")) field.value = "";
  }
});

// The shop keeps the input with the cart. Autofill changes many fields at once.
let saving = 0;
// A reload sends no `change` for the field that has the focus, so a pause in typing saves too.
for (const [type, delay] of Object.entries({ change: 0, input: 1000 })) {
  checkout?.addEventListener(type, () => {
    clearTimeout(saving);
    saving = setTimeout(() => navigator.sendBeacon(`${checkout.action}/save`, fields(checkout)), delay);
  });
}

const loadList = latest();

addEventListener("change", ({ target }) => {
  const { form, name } = /** @type {HTMLInputElement} */ (target);
  if (form?.matches("[data-change]") && form.reportValidity()) changeCart(form, null);
  if (form?.dataset.checkout && /(country|region|postal_code|delivery|shipping_method|pickup_point|vat_id)$/.test(name)) updateCheckout(form);
  if (form?.matches("[data-filters]")) {
    const chosen = [...fields(form)].filter(([, value]) => value).map(([name, value]) => [name.replace("[]", ""), value]);
    const url = `${form.action}?${new URLSearchParams(chosen)}`;
    const sentAt = performance.now();
    loadList(url).then((page) => {
      swap(page, sentAt);
      history.replaceState(null, "", url);
    }, () => {});
  }
});

// Variants

/** @typedef {{id: string, sku: string, values: number[], offer: number | null, in_stock: boolean, images: number[], quantity_field?: QuantityField}} Variant */
/** @typedef {{min: number, max: number, step: number, hint: string}} QuantityField */

/** @param {Variant[]} variants */
function showQuantities(variants) {
  const [first, ...others] = variants.map((variant) => variant.quantity_field);
  const { hint, ...limits } = (others.every((other) => other?.hint === first?.hint) && first) || { hint: "", min: 1, max: 10000, step: 1 };
  const [note, input] = [one("[data-quantity-hint]"), one("#quantity")];
  note?.replaceChildren(hint);
  if (!note || !(input instanceof HTMLInputElement) || input.dataset.hint === hint) return;
  const wasLeast = input.value === input.min;
  Object.assign(input, limits).dataset.hint = hint;
  if (wasLeast || !input.validity.valid) input.value = input.min;
}

const product = one("[data-product]");
const data = one("[data-variants]")?.textContent;
if (product && data) {
  /** @type {{variants: Variant[], texts: Record<string, string>}} */
  const { variants, texts } = JSON.parse(data);
  const options = all("[data-option]", product);
  const templates = /** @type {HTMLTemplateElement[]} */ (all("template[data-offer]"));
  const amount = (/** @type {number} */ offer) => Number(templates[offer].dataset.offer);

  const show = () => {
    const chosen = options.map((option) =>
      option instanceof HTMLSelectElement ? option.selectedIndex - 1 : all("input", option).findIndex((input) => input.matches(":checked")),
    );
    const matching = (except = -1) => variants.filter(({ values }) => values.every((value, at) => at === except || chosen[at] < 0 || chosen[at] === value));
    options.forEach((option, at) => {
      const available = new Set(matching(at).filter((variant) => variant.in_stock).map(({ values }) => values[at]));
      all("label", option).forEach((label, value) => label.toggleAttribute("data-sold-out", !available.has(value)));
      one("[data-chosen]", option)?.replaceChildren(all("[data-label]", option)[chosen[at]]?.textContent ?? "");
    });
    const left = matching();
    const offers = left.flatMap(({ offer }) => offer ?? []).sort((a, b) => amount(a) - amount(b));
    if (offers.length) {
      const offer = /** @type {DocumentFragment} */ (templates[offers[0]].content.cloneNode(true));
      if (offers.some((other) => amount(other) > amount(offers[0]))) one(".price", offer)?.prepend(`${texts.from} `);
      one("div[data-offer]")?.replaceChildren(offer);
    }
    const state = !left.length ? "unavailable" : !offers.length ? "no_price" : left.some((variant) => variant.in_stock) ? "in_stock" : "sold_out";
    for (const stock of all("[data-stock]")) [stock.dataset.stock, stock.textContent] = [state, texts[state]];
    const pictures = all("[data-gallery] > :not(.shop-clip)");
    const hidden = pictures.map((picture, at) => "specific" in picture.dataset && !left.some(({ images }) => images.includes(at)));
    if (left.length && hidden.includes(false) && pictures.some((picture, at) => picture.hidden !== hidden[at])) {
      pictures.forEach((picture, at) => (picture.hidden = hidden[at]));
      one("[data-gallery]")?.scrollTo(0, 0);
    }
    showQuantities(left);
    product.dataset.sku = left[0]?.sku ?? "";
    return chosen.includes(-1) ? undefined : left[0];
  };

  // On `change`, the button would move while it is pressed.
  product.addEventListener("input", () => one("[data-problem]", product)?.replaceChildren());
  product.addEventListener("change", () => {
    const variant = show();
    const awaited = /** @type {HTMLSelectElement | undefined} */ (one("[data-restock] select"));
    if (awaited && variant?.in_stock === false) awaited.value = variant.id;
    one("[data-restock]")?.toggleAttribute("open", !!one('[data-stock="sold_out"]'));
    const query = new URLSearchParams([...new URLSearchParams(location.search)].filter(([name]) => !name.startsWith("option")));
    query.set("variant", variant?.id ?? "");
    if (variant && !location.pathname.endsWith("/cart/add")) history.replaceState(null, "", `?${query}`);
  });
  // The back button restores the choice without an event.
  addEventListener("pageshow", show);
}

for (const button of all("[data-step]")) {
  button.hidden = false;
  button.addEventListener("click", () => button.parentElement?.querySelector("input")?.stepUp(Number(button.dataset.step)));
}

// Zoom

/** @type {<Tag extends keyof HTMLElementTagNameMap>(parent: Element, tag: Tag, attributes?: object) => HTMLElementTagNameMap[Tag]} */
function append(parent, tag, attributes = {}) {
  const element = parent.appendChild(document.createElement(tag));
  for (const [name, value] of Object.entries(attributes)) element.setAttribute(name, value ?? "");
  return element;
}

// The images are in one scrolling list, so the browser handles keys, swipes and pinches.
const gallery = one("[data-gallery]");
gallery?.addEventListener("click", (event) => {
  const links = /** @type {HTMLAnchorElement[]} */ (all(":not([hidden]) > [data-zoom]", gallery));
  const at = links.findIndex((link) => link === event.target);
  if (at < 0 || event.metaKey || event.ctrlKey) return;
  event.preventDefault();
  const dialog = append(document.body, "dialog", { class: "shop-zoom", "aria-label": gallery.getAttribute("aria-label") });
  dialog.addEventListener("close", () => dialog.remove());
  const list = append(dialog, "div", { tabindex: 0, role: "group", "aria-label": gallery.getAttribute("aria-label") });
  const images = links.map((link) => {
    const image = /** @type {HTMLImageElement} */ (list.appendChild((link.previousElementSibling ?? link).cloneNode()));
    return Object.assign(image, { sizes: "max(125vw, 1000px)" });
  });
  /** Keeps the part of the image at this point of the screen in view. */
  const toggle = (x = innerWidth / 2, y = innerHeight / 2) => {
    const image = images.find((each) => each.getBoundingClientRect().bottom >= y) ?? images[0];
    const before = image.getBoundingClientRect();
    const isNear = list.classList.toggle("near");
    button.textContent = isNear ? "−" : "+";
    button.setAttribute("aria-pressed", `${isNear}`);
    image.scrollIntoView({ block: "center" });
    const after = image.getBoundingClientRect();
    const scale = Math.max(after.width / before.width, after.height / before.height);
    if (isNear) list.scrollBy(after.x + after.width / 2 + (x - before.width / 2) * scale - x, after.y + after.height / 2 + (y - before.y - before.height / 2) * scale - y);
    list.focus();
  };
  const bar = append(dialog, "p");
  const button = append(bar, "button", { "aria-label": links[at].getAttribute("aria-label"), "aria-pressed": false });
  Object.assign(button, { textContent: "+", onclick: () => toggle() });
  Object.assign(append(bar, "button", { "aria-label": gallery.dataset.close }), { textContent: "×", onclick: () => dialog.close() });
  list.addEventListener("click", ({ x, y }) => toggle(x, y));
  dialog.showModal();
  images[at].scrollIntoView({ block: "center" });
});

// Suggestions

for (const form of all("[data-suggest]")) {
  const [input, list, loadSuggestions] = [/** @type {HTMLInputElement} */ (one("[name=q]", form)), one("[data-suggestions]", form), latest()];
  let timer = 0;
  input.addEventListener("input", () => {
    clearTimeout(timer);
    if (input.value.trim().length < 2) return list?.replaceChildren();
    const url = `${form.dataset.suggest}?${fields(/** @type {HTMLFormElement} */ (form))}`;
    timer = setTimeout(() => loadSuggestions(url).then((page) => list?.replaceChildren(...page.body.childNodes), () => {}), 150);
  });
  // Safari does not focus a link on a click, so the list would close first.
  list?.addEventListener("mousedown", (event) => event.preventDefault());
  form.addEventListener("keydown", (event) => {
    const stops = [input, ...all("[data-suggestions] :is(a, button)", form)];
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (event.key === "Escape") {
      input.focus();
      list?.replaceChildren();
    } else if (step) {
      event.preventDefault();
      stops.at((stops.findIndex((stop) => stop === event.target) + step) % stops.length)?.focus();
    }
  });
}

// An order that waits for its payment

const order = one("[data-poll]");
for (let left = 40; order?.dataset.poll && left > 0; left--) {
  await sleep(3000);
  const fresh = await load(order.dataset.poll).then((page) => one('[data-swap="order"]', page), () => undefined);
  if (fresh && fresh.dataset.key !== order.dataset.key) location.assign(order.dataset.poll);
}
