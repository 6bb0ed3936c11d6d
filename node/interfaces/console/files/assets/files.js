// Uploads a private file in parts, with a progress bar. After an interruption, it continues with the part that failed.

const ATTEMPTS = 5
const RETRY_AFTER = 2000
const STEP_LIMIT = 600_000

/** @type {{ id: string, part_bytes: number, parts: number, sent: number } | undefined} */
let upload
/** @type {AbortController | undefined} */
let running

/** The shop's reason, in the reader's language. */
class Refusal extends Error {}

/**
 * Safari has `AbortSignal.any` only from 17.4.
 * @param {AbortSignal} signal
 */
function withTimeout(signal) {
  signal.throwIfAborted()
  const limited = new AbortController()
  signal.addEventListener('abort', () => limited.abort(), { signal: limited.signal })
  setTimeout(() => limited.abort(), STEP_LIMIT)
  return limited.signal
}

/**
 * @param {HTMLFormElement} form
 * @param {Record<string, string | Blob>} values
 * @param {AbortSignal} signal
 */
async function step(form, values, signal) {
  const body = new FormData(form)
  body.delete('file')
  for (const [name, value] of Object.entries(values)) body.set(name, value)
  for (let attempt = 1; ; attempt++) {
    const limited = withTimeout(signal)
    const response = await fetch('/console/files/~upload', { method: 'POST', body, redirect: 'manual', signal: limited }).catch(() => null)
    signal.throwIfAborted()
    if (response?.ok) return response
    if (attempt === ATTEMPTS || (response && ![408, 429, 502, 503, 504].includes(response.status))) {
      if (response?.status === 404 || response?.status === 409) upload = undefined
      const page = new DOMParser().parseFromString((await response?.text()) ?? '', 'text/html')
      throw new Refusal(page.getElementById('refused')?.textContent ?? '')
    }
    await new Promise((resolve) => setTimeout(resolve, RETRY_AFTER * attempt))
  }
}

/**
 * @param {HTMLFormElement} form
 * @param {File} file
 * @param {AbortSignal} signal
 */
async function send(form, file, signal) {
  const begin = async () => (await step(form, { _action: 'begin', name: file.name, bytes: String(file.size) }, signal)).json()
  /** @type {NonNullable<typeof upload>} */
  const current = upload ?? { ...(await begin()), sent: 0 }
  upload = current
  const { id, part_bytes: size, parts } = current
  while (current.sent < parts) {
    const part = file.slice(current.sent * size, (current.sent + 1) * size)
    await step(form, { _action: 'part', id, number: String(current.sent + 1), file: part }, signal)
    form.querySelector('progress')?.setAttribute('value', String(++current.sent / parts))
  }
  await step(form, { _action: 'complete', id }, signal)
}

/**
 * @param {HTMLFormElement} form
 * @param {string} failure
 */
function show(form, failure = '') {
  form.querySelector('[data-progress]')?.toggleAttribute('hidden', !running)
  for (const part of form.querySelectorAll('.field, .buttons')) part.toggleAttribute('inert', Boolean(running))
  const notice = form.querySelector('[data-failed]')
  notice?.replaceChildren(failure)
  notice?.toggleAttribute('hidden', !failure)
}

/** @param {HTMLFormElement} form */
function cancel(form) {
  running?.abort()
  // If this fails, the upload expires.
  if (upload) step(form, { _action: 'cancel', id: upload.id }, AbortSignal.timeout(RETRY_AFTER)).catch(() => null)
  upload = running = undefined
  form.querySelector('progress')?.removeAttribute('value')
  show(form)
}

const form = document.getElementById('form-upload')
if (form instanceof HTMLFormElement) {
  form.addEventListener('submit', async (event) => {
    const file = new FormData(form).get('file')
    if (!(file instanceof File) || !file.name) return
    event.preventDefault()
    event.stopPropagation()
    if (running) return
    const { signal } = (running = new AbortController())
    show(form)
    try {
      await send(form, file, signal)
      running = undefined
      location.assign('/console/files?done=saved')
    } catch (error) {
      if (signal.aborted) return
      running = undefined
      show(form, (error instanceof Refusal && error.message) || (form.querySelector('[data-failed]')?.getAttribute('data-failed') ?? ''))
    }
  })
  form.addEventListener('input', () => cancel(form))
  form.closest('dialog')?.addEventListener('close', () => cancel(form))
  addEventListener('beforeunload', (event) => {
    if (running) event.preventDefault()
  })
}
