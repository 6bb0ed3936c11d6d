// After Back, a form that was sent starts afresh. One that moves money keeps its idempotency key, so that it cannot pay twice.

/** @type {HTMLFormElement | undefined} */
let sent
/** Reloading the response to a form would send that form again. */
const isResponse = Boolean(document.querySelector('form[data-sent]'))

/** @type {Record<string, string | null>} The first keys of this entry of the history, by the id of their form. */
const keys = history.state ?? {}
// In the response to a form, the shop has chosen the key.
const paying = document.querySelectorAll('[data-pays]:not([data-sent]) [name=_key]')
for (const field of paying) {
  const id = field.closest('form')?.getAttribute('id') ?? ''
  keys[id] ??= field.getAttribute('value')
  field.setAttribute('value', keys[id] ?? '')
}
if (paying.length) history.replaceState(keys, '')

addEventListener('submit', ({ target, submitter, defaultPrevented }) => {
  if (defaultPrevented || submitter?.hasAttribute('formtarget')) return
  if (target instanceof HTMLFormElement && target.getAttribute('method') === 'post') sent = target
})

// Some browsers bring the page back as it was left, in spite of `no-store`.
addEventListener('pageshow', ({ persisted }) => {
  if (!persisted || !sent) return
  // What was sent is no reason to warn of unsaved changes.
  for (const name of ['data-dirty', 'data-sent']) sent.removeAttribute(name)
  sent.querySelector(':scope > [role=alert]')?.remove()
  if (!isResponse) location.reload()
  else if (sent.hasAttribute('data-saves')) location.replace(sent.getAttribute('action') ?? '')
})
