// Asks for consent, loads the services that the visitor has agreed to, and reports events to them.

/** @typedef {{kind: string, id: string, purpose: string, script: string}} Service */
/** @typedef {{item_id: string, price: number, quantity: number}} Item */
/** @typedef {{currency: string, items: Item[], value?: number, transaction_id?: string}} Report */
/** @typedef {(event: string, report: Report) => void} Reporter */

const COOKIE = "__Host-shop-consent";
/** WebKit refuses that cookie over plain HTTP, so on a loopback host the shop also sets this copy. */
const LOCAL_COPY = location.protocol === "http:" && `local-${COOKIE}`;
/** The first-party cookies of Google and Meta. */
const COOKIES = { analytics: /^_ga(_|$)/, marketing: /^(_gcl_|_gac_|_fb[pc]$)/ };
/** @type {Record<string, string>} */
const META_EVENTS = { view_item: "ViewContent", add_to_cart: "AddToCart", begin_checkout: "InitiateCheckout", purchase: "Purchase" };

const banner = /** @type {HTMLElement} */ (document.querySelector("section[data-consent]"));
const boxes = [...banner.querySelectorAll("input")];
/** @type {{version: string, seconds: number, services: Service[]}} */
const settings = JSON.parse(banner.dataset.consent ?? "");
// A shopper can paste an order's link into the search, and a theme can override the referrer policy.
const services = /ord_[0-9a-z]{26}/i.test(location.href + document.referrer) ? [] : settings.services;
const isOffered = (/** @type {string} */ purpose) => purpose !== "marketing" || !Reflect.get(navigator, "globalPrivacyControl");

/** Returns the purposes that the visitor has agreed to, or nothing if they were not asked about these services. */
function agreed() {
  const find = (/** @type {string} */ name) => document.cookie.split("; ").find((pair) => pair.startsWith(`${name}=${settings.version}.`));
  const cookie = find(COOKIE) ?? (LOCAL_COPY ? find(LOCAL_COPY) : undefined);
  return cookie?.split(".").slice(1).filter(isOffered);
}

// Services

/** @type {Map<Service, Reporter>} */
const running = new Map();
/** @type {Promise<unknown>[]} */
const downloads = [];
let isStopping = false;
/** @type {unknown[]} */
const dataLayer = Reflect.get(window, "dataLayer") ?? [];

/** @type {(...command: unknown[]) => void} */
const gtag = function () {
  // Google's script takes only an `arguments` object for a command.
  dataLayer.push(arguments);
};

/**
 * Sets the four signals of Google's consent mode.
 * @param {"default" | "update"} step
 * @param {string[]} purposes
 */
function signal(step, purposes) {
  const [analytics, ads] = ["analytics", "marketing"].map((purpose) => (purposes.includes(purpose) ? "granted" : "denied"));
  gtag("consent", step, { analytics_storage: analytics, ad_storage: ads, ad_user_data: ads, ad_personalization: ads });
}

/** @param {string} src */
function load(src) {
  downloads.push(new Promise((done) => document.head.append(Object.assign(document.createElement("script"), { src, onload: done, onerror: done }))));
}

/** @type {(service: Service) => Reporter} */
function google({ id }) {
  const [tag, label] = id.split("/");
  if (![...running.keys()].some(({ kind }) => kind.startsWith("google"))) {
    gtag("js", new Date());
    load(`https://www.googletagmanager.com/gtag/js?id=${tag}`);
  }
  gtag("config", tag);
  return (event, report) => {
    if (label && event === "purchase") gtag("event", "conversion", { ...report, send_to: id });
    else gtag("event", event, { ...report, send_to: tag });
  };
}

/** @type {(service: Service) => Reporter} */
function meta({ id }) {
  /** @type {unknown[][]} */
  const queue = [];
  // Meta's script empties the queue, and adds `callMethod`.
  /** @type {(...command: unknown[]) => void} */
  const fbq = (...command) => void ("callMethod" in fbq ? Reflect.apply(/** @type {Function} */ (fbq.callMethod), fbq, command) : queue.push(command));
  Object.assign(fbq, { queue, push: fbq, loaded: true, version: "2.0", disablePushState: true });
  Object.assign(window, { fbq, _fbq: fbq });
  // Otherwise the pixel reports clicks and the page's metadata by itself.
  fbq("set", "autoConfig", false, id);
  fbq("init", id);
  fbq("track", "PageView");
  load("https://connect.facebook.net/en_US/fbevents.js");
  return (event, { currency, value, items, transaction_id }) => {
    const contents = items.map((item) => ({ id: item.item_id, quantity: item.quantity }));
    const data = { currency, value, contents, content_ids: contents.map((content) => content.id), content_type: "product" };
    fbq("track", META_EVENTS[event], data, transaction_id ? { eventID: transaction_id } : {});
  };
}

/** @type {(service: Service) => Reporter} */
function custom({ script }) {
  load(script);
  // They all read the same list.
  const isFirst = ![...running.keys()].some(({ kind }) => kind === "custom");
  return (event, ecommerce) => void (isFirst && dataLayer.push({ ecommerce: null }, { event, ecommerce }));
}

const runsBeyond = (/** @type {string[]} */ purposes) => [...running.keys()].some(({ purpose }) => !purposes.includes(purpose));

/** Loads or stops services, as the cookie says. */
function apply() {
  if (isStopping) return;
  const purposes = agreed() ?? [];
  if (runsBeyond(purposes)) return stop();
  const added = services.filter((service) => purposes.includes(service.purpose) && !running.has(service));
  if (!added.length) return;
  Object.assign(window, { dataLayer });
  if (!running.size) signal("default", []);
  signal("update", purposes);
  for (const service of added) {
    const reporter = (service.kind === "custom" ? custom : service.kind === "meta" ? meta : google)(service);
    running.set(service, reporter);
    for (const event of ["view_item", "purchase"]) send(event, read(event), [reporter]);
  }
}

/** Only a reload ends a script. A further policy keeps it from sending anything while the page unloads. */
function stop() {
  isStopping = true;
  document.head.append(Object.assign(document.createElement("meta"), { httpEquiv: "Content-Security-Policy", content: "default-src 'self' data:; form-action 'self'" }));
  location.reload();
}

// Events

/** @type {(kind: string) => Report | undefined} */
function read(kind) {
  const json = document.querySelector(`data[data-report=${kind}]`)?.getAttribute("value");
  return json ? JSON.parse(json, (name, value) => (["price", "value", "tax", "shipping"].includes(name) ? Number(value) : value)) : undefined;
}

/** @type {(event: string, report: Report | undefined, reporters?: Iterable<Reporter>) => void} */
function send(event, report, reporters = running.values()) {
  if (!report?.items.length) return;
  const value = Number(report.items.reduce((sum, item) => sum + item.price * item.quantity, 0).toFixed(3));
  for (const reporter of reporters) reporter(event, { value, ...report });
}

document.addEventListener("shop:added", (event) => {
  const { sku, quantity } = /** @type {CustomEvent} */ (event).detail;
  // By then the drawer shows the cart, which has the price.
  setTimeout(() => {
    const report = read("cart") ?? read("view_item");
    const item = report?.items.find(({ item_id }) => item_id === sku);
    if (report && item) send("add_to_cart", { ...report, items: [{ ...item, quantity: Number(quantity) }] });
  });
});

// The checkout loads no services, so the way to it counts.
addEventListener("click", ({ target }) => {
  if (target instanceof Element && target.closest('a[href$="/checkout"], form[action$="/checkout"] button')) send("begin_checkout", read("cart"));
});

// The banner

const otherTabs = new BroadcastChannel("consent");
let saving = new AbortController();
/** @type {HTMLElement | undefined} */
let opener;

function show() {
  for (const box of boxes) [box.checked, box.disabled] = [Boolean(agreed()?.includes(box.name)), !isOffered(box.name)];
  banner.hidden = false;
}

function hide() {
  banner.hidden = true;
  opener?.focus();
}

function refresh() {
  if (agreed()) banner.hidden = true;
  else if (services.some(({ purpose }) => isOffered(purpose))) show();
  apply();
}

/** @param {RegExp} pattern */
function deleteCookies(pattern) {
  const domains = location.hostname.split(".").map((_, at, labels) => labels.slice(at).join("."));
  for (const [name] of document.cookie.split("; ").map((pair) => pair.split("="))) {
    if (pattern.test(name)) for (const domain of ["", ...domains]) document.cookie = `${name}=; Path=/; Max-Age=0; Domain=${domain}`;
  }
}

/** @param {string[]} purposes */
function choose(purposes) {
  // A refusal holds at once, even offline. An agreement holds when the shop has confirmed it.
  const kept = purposes.filter((purpose) => agreed()?.includes(purpose));
  const value = `${settings.version}.${kept.join(".")}; Path=/; Max-Age=${settings.seconds}; SameSite=Lax`;
  document.cookie = `${COOKIE}=${value}; Secure`;
  if (LOCAL_COPY) document.cookie = `${LOCAL_COPY}=${value}`;
  for (const [purpose, pattern] of Object.entries(COOKIES)) if (!purposes.includes(purpose)) deleteCookies(pattern);
  const changed = () => {
    otherTabs.postMessage(purposes);
    apply();
  };
  saving.abort();
  saving = new AbortController();
  const body = new URLSearchParams([["version", settings.version], ...purposes.map((purpose) => [purpose, "on"])]);
  fetch("/cookie-consent", { method: "POST", body, keepalive: true, signal: saving.signal }).then(changed, () => {});
  hide();
  changed();
}

for (const button of banner.querySelectorAll("button")) {
  const isChosen = (/** @type {HTMLInputElement} */ box) => button.value === "all" || (button.value === "chosen" && box.checked);
  button.addEventListener("click", () => choose(boxes.filter(isChosen).map((box) => box.name).filter(isOffered)));
}
banner.addEventListener("keydown", ({ key }) => key === "Escape" && hide());

// The last button is the shop's own, for a theme that has none.
const smallPrint = document.querySelector("footer.small-print, footer .small-print");
const buttons = /** @type {HTMLElement[]} */ ([...document.querySelectorAll("[data-consent-open]")]);
for (const button of buttons.slice(0, Math.max(1, buttons.length - 1))) {
  if (buttons.length === 1) smallPrint?.insertBefore(button, smallPrint.querySelector(":scope > ul + *"));
  button.textContent ||= buttons[buttons.length - 1].textContent;
  for (const element of [button, button.parentElement]) element?.removeAttribute("hidden");
  button.addEventListener("click", () => {
    opener = button;
    show();
    banner.querySelector("details")?.setAttribute("open", "");
    banner.focus();
  });
}

// Keyboards and screen readers reach it first. It does not block the page.
document.body.prepend(banner);
new ResizeObserver(() => {
  document.documentElement.classList.toggle("has-consent-banner", !banner.hidden);
  document.documentElement.style.setProperty("--consent-height", `${banner.offsetHeight + 24}px`);
}).observe(banner);
// The message can arrive before the new cookie does.
otherTabs.addEventListener("message", ({ data }) => (runsBeyond(data) ? stop() : refresh()));
addEventListener("pageshow", ({ persisted }) => persisted && refresh());
refresh();

// The second request for this page leads to the order. Not every service says when it has sent an event, so they get a moment.
if (read("purchase")) {
  const wait = (/** @type {number} */ ms) => new Promise((done) => setTimeout(done, ms));
  Promise.race([Promise.all(downloads).then(() => wait(2000)), wait(6000)]).then(() => location.replace(location.pathname));
}
