// Adds passkeys, and signs in with them (Web Authentication). The page names the routes, so customers and staff share this script:
//
// - `data-passkey-sign-in="PATH"`: an element with a button. `PATH/options` has the challenge, and `PATH` takes the answer.
// - `data-passkey-add="PATH"`: the same for a new passkey.
// - `data-passkey-join="PATH"`: a form with the fields `invitation` and `credential`. `PATH` shows the invitation with its challenge.
// - `data-problem="CODE"`: a hidden text inside, which says what went wrong. `other` is for every code without a text.
//
// These elements are hidden until the script knows that the browser has passkeys.

/** How long a challenge waits beside the email address, until a new one takes its place: less than the shop's 10 minutes. */
const RENEWED_AFTER_MS = 9 * 60 * 1000;

/** A refusal of the shop, with its code. */
class Refusal extends Error {}

/**
 * @param {string} text base64url
 * @returns {ArrayBuffer}
 */
function bytes(text) {
  const plain = atob(text.replaceAll("-", "+").replaceAll("_", "/"));
  return Uint8Array.from(plain, (letter) => letter.charCodeAt(0)).buffer;
}

/**
 * @param {ArrayBuffer} buffer
 * @returns {string} base64url
 */
function text(buffer) {
  let plain = "";
  for (const byte of new Uint8Array(buffer)) plain += String.fromCharCode(byte);
  return btoa(plain).replaceAll("+", "-").replaceAll("/", "_").replaceAll("=", "");
}

/**
 * Sends a request to the shop, and returns what it answers.
 * @param {string} path
 * @param {object} [body]
 * @returns {Promise<any>}
 */
async function send(path, body) {
  const content = body && { headers: { "Content-Type": "application/json" }, body: JSON.stringify(body) };
  const answer = await fetch(path, { method: "POST", ...content });
  const found = await answer.json();
  if (!answer.ok) throw new Refusal(found.code);
  return found;
}

/**
 * Asks the browser to sign a challenge.
 * @param {string} path
 * @param {Omit<CredentialRequestOptions, "publicKey">} how
 */
async function signIn(path, how) {
  const options = await send(`${path}/options`);
  const publicKey = { ...options, challenge: bytes(options.challenge) };
  const found = /** @type {PublicKeyCredential | null} */ (await navigator.credentials.get({ publicKey, ...how }));
  if (!found) throw new Refusal("other");
  const response = /** @type {AuthenticatorAssertionResponse} */ (found.response);
  await send(path, {
    credential: {
      id: found.id,
      rawId: text(found.rawId),
      type: found.type,
      response: {
        clientDataJSON: text(response.clientDataJSON),
        authenticatorData: text(response.authenticatorData),
        signature: text(response.signature),
        userHandle: response.userHandle && text(response.userHandle),
      },
    },
  });
  // A form may be waiting for this sign-in.
  const resume = document.getElementById("resume");
  if (resume) return resume.click();
  // The page for signing in leads on whoever is signed in. It knows where to.
  const next = document.querySelector("input[name=next]");
  const target = next instanceof HTMLInputElement ? next.value : "";
  location.replace(`${location.pathname}?next=${encodeURIComponent(target)}`);
}

/**
 * Makes a passkey on this device, and returns it as the shop reads it.
 * @param {any} options
 */
async function create(options) {
  const known = options.excludeCredentials.map((/** @type {any} */ one) => ({ ...one, id: bytes(one.id) }));
  const publicKey = {
    ...options,
    challenge: bytes(options.challenge),
    user: { ...options.user, id: bytes(options.user.id) },
    excludeCredentials: known,
  };
  const made = /** @type {PublicKeyCredential | null} */ (await navigator.credentials.create({ publicKey }));
  if (!made) throw new Refusal("other");
  const response = /** @type {AuthenticatorAttestationResponse} */ (made.response);
  return {
    id: made.id,
    rawId: text(made.rawId),
    type: made.type,
    response: {
      clientDataJSON: text(response.clientDataJSON),
      attestationObject: text(response.attestationObject),
      transports: response.getTransports?.() ?? [],
    },
  };
}

/**
 * Adds a new passkey to the account.
 * @param {string} path
 */
async function add(path) {
  const credential = await create(await send(`${path}/options`));
  await send(path, { credential });
  location.reload();
}

/**
 * Makes a passkey for the invitation in a form, and sends the form with it. The answer is the next page.
 * @param {HTMLFormElement} form
 * @param {string} path
 */
async function join(form, path) {
  const { passkey } = await send(path, { invitation: new FormData(form).get("invitation") });
  const field = form.querySelector("input[name=credential]");
  if (!passkey || !(field instanceof HTMLInputElement)) throw new Refusal("other");
  field.value = JSON.stringify(await create(passkey));
  form.submit();
}

/**
 * Shows what went wrong. Nothing is wrong if the person has closed the browser's window.
 * @param {HTMLElement} place
 * @param {unknown} error
 */
function explain(place, error) {
  const name = error instanceof Error ? error.name : "";
  if (name === "NotAllowedError" || name === "AbortError") return;
  if (name === "SecurityError") {
    // The shop has no passkeys at this address, such as an IP address.
    place.hidden = true;
    return;
  }
  const code = error instanceof Refusal ? error.message : name;
  const texts = [...place.querySelectorAll("[data-problem]")];
  const one = texts.find((one) => one.getAttribute("data-problem") === code) ?? texts.at(-1);
  one?.removeAttribute("hidden");
}

/**
 * Runs an action when the button in an element is pressed.
 * @param {HTMLElement} place
 * @param {() => Promise<void>} act
 */
function offer(place, act) {
  const button = place.querySelector("button");
  button?.addEventListener("click", async () => {
    for (const one of place.querySelectorAll("[data-problem]")) one.setAttribute("hidden", "");
    button.disabled = true;
    await act().catch((error) => explain(place, error));
    button.disabled = false;
  });
  place.hidden = false;
}

/** Ends the suggestions beside the email address. */
let suggestions = new AbortController();

/**
 * Lists passkeys among the suggestions for the email address.
 * @param {HTMLElement} place
 * @param {string} path
 */
async function suggest(place, path) {
  if (!(await PublicKeyCredential.isConditionalMediationAvailable?.())) return;
  const own = new AbortController();
  suggestions = own;
  const renewal = setTimeout(() => {
    own.abort();
    suggest(place, path);
  }, RENEWED_AFTER_MS);
  await signIn(path, { mediation: "conditional", signal: own.signal }).catch((error) => {
    // Before the person has chosen a passkey, no failure is worth a word.
    if (error.message === "passkey_refused" || error.name === "SecurityError") explain(place, error);
  });
  clearTimeout(renewal);
}

const signsIn = document.querySelector("[data-passkey-sign-in]");
const adds = document.querySelector("[data-passkey-add]");
const joins = document.querySelector("[data-passkey-join]");
if ("PublicKeyCredential" in window) {
  if (signsIn instanceof HTMLElement) {
    const path = signsIn.dataset.passkeySignIn ?? "";
    offer(signsIn, async () => {
      // A browser asks one question at a time.
      suggestions.abort();
      await signIn(path, {}).catch((error) => {
        suggest(signsIn, path);
        throw error;
      });
    });
    suggest(signsIn, path);
  }
  if (adds instanceof HTMLElement) offer(adds, () => add(adds.dataset.passkeyAdd ?? ""));
  if (joins instanceof HTMLFormElement) offer(joins, () => join(joins, joins.dataset.passkeyJoin ?? ""));
}
