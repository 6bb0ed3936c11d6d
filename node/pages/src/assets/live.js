// Loads the part of a page with the id `live` again whenever the node says so.

const pause = document.getElementById("pause");
const stale = document.getElementById("stale");
let loading = false;

/** Returns whether the reader would lose their place. */
function inUse() {
  const paused = pause instanceof HTMLInputElement && pause.checked;
  return paused || document.hidden || Boolean(getSelection()?.toString() || document.querySelector("#live :is(:focus, details[open])"));
}

/** @param {boolean} current */
function showCurrent(current) {
  if (stale) stale.hidden = current;
}

async function load() {
  if (loading || inUse()) return;
  loading = true;
  try {
    const answer = await fetch(location.href, { signal: AbortSignal.timeout(30_000) });
    const fresh = new DOMParser().parseFromString(await answer.text(), "text/html").getElementById("live");
    const shown = document.getElementById("live");
    if (answer.ok && fresh && shown && !fresh.isEqualNode(shown) && !inUse()) shown.replaceWith(fresh);
    showCurrent(answer.ok);
  } catch {
    showCurrent(false);
  } finally {
    loading = false;
  }
}

function listen() {
  const source = new EventSource("/console/live");
  // Each stream ends with an error after its one event. Any other error means that the node is not reached.
  let heard = false;
  source.addEventListener("message", () => {
    heard = true;
    void load();
  });
  source.addEventListener("error", () => {
    if (!heard) showCurrent(false);
    heard = false;
    // After an error status, browsers do not connect again by themselves.
    if (source.readyState === EventSource.CLOSED) setTimeout(listen, 10_000);
  });
}

if (document.getElementById("live")) {
  pause?.closest("[hidden]")?.removeAttribute("hidden");
  listen();
}
