// Sends each form once. A second click would repeat the change.

/** How long a form waits for its answer before it may be sent again, in milliseconds. */
const WAIT = 5000;

/** The forms that are on their way. */
const sent = new WeakSet();

addEventListener("submit", (event) => {
  const form = event.target;
  if (!(form instanceof HTMLFormElement)) return;
  if (sent.has(form)) {
    event.preventDefault();
    return;
  }
  sent.add(form);
  setTimeout(() => sent.delete(form), WAIT);
});
