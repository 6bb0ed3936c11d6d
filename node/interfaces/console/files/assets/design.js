// The theme editor: saves its form after each change, and keeps the preview in step. The preview may have another origin, so
// they only exchange messages: see the theme's preview.js.

import { morph, parse, released, unfold } from './update.js'

/** Pauses before saving, in milliseconds. The longer one is for values that are invalid while they are half typed. */
const PAUSE = 350
const LONG_PAUSE = 1200
const TIMEOUT = 30_000
const UPLOAD_TIMEOUT = 600_000
const DESKTOP_WIDTH = 1280
const MAX_UNDO = 100

/** @param {string} id */
const byId = (id) => /** @type {HTMLElement} */ (document.getElementById(id))
/** @param {string} name */
const hidden = (name) => String(new FormData(form).get(name))
const form = /** @type {HTMLFormElement} */ (byId('form-design'))
const phone = /** @type {HTMLInputElement} */ (byId('device-phone'))
const stage = byId('design-stage')
const isRefused = () => form.hasAttribute('data-refused')

/** @type {Set<Element>} The fields that have changed since the form was last sent. */
const edited = new Set()
/** @type {string[]} Earlier values of the field `_base`. */
let undoable = []
let queue = Promise.resolve()
let waiting = 0
let timer = 0
/** Counts the responses that have brought a colleague's change. */
let merges = 0
/** Where the preview is. `reveal` asks it to scroll to the open section. */
const view = { path: '', y: 0, reveal: false }

// Saving

/**
 * Runs one request at a time, because each is based on the response before it.
 * @param {() => Promise<void>} request
 */
function enqueue(request) {
  waiting += 1
  showBusy()
  queue = queue.then(request).catch(fail).finally(() => {
    waiting -= 1
    showBusy()
  })
}

function showBusy() {
  form.closest('main')?.toggleAttribute('data-busy', waiting > 0 || edited.size > 0)
  byId('design-undo').toggleAttribute('disabled', undoable.length === 0 && !isRefused())
}

/** @param {'saving' | 'uploading' | 'failed'} state */
function say(state) {
  const status = byId('design-status')
  const badge = { className: state === 'failed' ? 'badge bad' : 'badge', textContent: status.dataset[state] }
  if (status.textContent !== badge.textContent) status.replaceChildren(Object.assign(document.createElement('span'), badge))
}

function fail() {
  form.inert = false
  form.toggleAttribute('data-refused', true)
  byId('design-offline').hidden = false
  say('failed')
}

async function saveEdits() {
  if (edited.size) await send('')
}

/** @param {string} action */
async function send(action) {
  // The first thing to undo is input that was refused.
  const earlier = isRefused() ? [...undoable, hidden('_base')] : undoable
  if (action === 'undo' && earlier.length === 0) return
  const body = new FormData(form)
  const files = [...form.querySelectorAll('input')].filter((field) => field.files?.length)
  const typing = [...edited].find((field) => !action && field.matches(':is([type=text], textarea):focus'))
  body.set('_action', action)
  // After a lost response, the form may have other values than its key was used for.
  body.set('_key', crypto.getRandomValues(new Uint32Array(4)).join('-'))
  if (action === 'undo') body.set('_earlier', earlier.at(-1) ?? '')
  edited.clear()
  say(files.length ? 'uploading' : 'saving')
  const response = await fetch(form.action, { method: 'POST', body, signal: AbortSignal.timeout(files.length ? UPLOAD_TIMEOUT : TIMEOUT) })
  if (response.status === 401) {
    // Only a whole page can ask for a sign-in. The form is then sent again.
    removeEventListener('beforeunload', warnOfLoss)
    form.submit()
    return
  }
  const rearranges = response.ok && /^(add|arrange):/.test(action)
  await show(response, typing, rearranges)
  for (const field of files) if (!edited.has(field)) field.value = ''
  // More steps than this request has made are a colleague's, which Undo must not take back.
  const steps = Number(hidden('_shown')) - Number(body.get('_shown'))
  const isMerged = steps > 1 || new URL(response.url).searchParams.has('stale')
  if (isMerged) merges += 1
  if (isMerged || action === 'discard') undoable = []
  else if (action === 'undo' && response.ok) undoable = earlier.slice(0, -1)
  else if (hidden('_base') !== body.get('_base')) undoable = [...undoable.slice(1 - MAX_UNDO), String(body.get('_base'))]
  view.reveal ||= rearranges
  if (steps || response.status === 412) refresh()
}

/**
 * Does what a button says. Positions may change, so nothing can be typed meanwhile.
 * @param {string} action
 * @param {HTMLElement | null} button
 */
function act(action, button) {
  const [way, panel, seen] = [button?.dataset.way, button?.closest('details'), merges]
  form.inert = true
  enqueue(async () => {
    // A refused value must not block the removal of its section, so the action follows in any case.
    await saveEdits()
    if (merges === seen) await send(action)
    else byId('design-stale').hidden = false
    form.inert = false
    const next = /^(add|arrange):/.test(action) ? form.querySelector('[autofocus]') : null
    const arrow = next?.closest('li')?.querySelector(`:scope > .moves > [data-way="${way}"]:enabled`)
    const wrong = form.querySelector('[aria-invalid]')
    if (wrong) unfold(wrong)
    const choices = [wrong, arrow, next, button, panel?.firstElementChild, form.querySelector('summary')]
    const target = choices.find((element) => element && isShown(element) && !element.matches(':disabled'))
    if (target instanceof HTMLElement) target.focus()
    next?.parentElement?.scrollIntoView({ block: 'nearest' })
  })
}

/**
 * Shows the sections of another page, unless this one has input that is not saved.
 * @param {string} path
 */
async function visit(path) {
  if (edited.size || isRefused()) await send('')
  if (isRefused()) {
    form.querySelector('.messages')?.animate({ opacity: [0.2, 1] }, 500)
    document.forms.namedItem('design-page')?.reset()
  } else {
    await show(await fetch(`?page=${encodeURIComponent(path)}`, { signal: AbortSignal.timeout(TIMEOUT) }), undefined, false)
    history.replaceState(null, '', form.action)
    for (const panel of form.querySelectorAll('li > [open]')) panel.removeAttribute('open')
    undoable = []
  }
  if (view.path !== previewed()) {
    view.y = 0
    refresh()
  }
}

/**
 * @param {Response} response
 * @param {Element | undefined} typing The field that keeps its text, although the shop has stored it in another form.
 * @param {boolean} refolds Whether the response says which panels are open.
 */
async function show(response, typing, refolds) {
  const page = await parse(response)
  await released()
  if (!page.getElementById(form.id)) throw new Error(`status ${response.status}`)
  const own = refolds ? ['inert'] : ['inert', 'open']
  // A browser closes a new panel while another one of its group is open.
  if (refolds) for (const panel of form.querySelectorAll('details')) panel.open = false
  for (const fresh of page.querySelectorAll('[data-follows]')) {
    morph(byId(fresh.id), fresh, { value: (field) => field === typing || edited.has(field), attribute: (name) => own.includes(name) })
  }
  if (edited.size) say('saving')
  const toast = page.querySelector('.toast')
  document.querySelector('.toast')?.remove()
  if (toast) stage.after(toast)
  setTimeout(() => toast?.remove(), 6000)
}

/** @param {Element} element */
function isShown(element) {
  return element.getClientRects().length > 0 && !element.closest('details:not([open]) > :not(summary)')
}

/** @param {Event} event */
function warnOfLoss(event) {
  if (waiting || edited.size || isRefused()) event.preventDefault()
}

form.addEventListener('input', (event) => {
  const field = /** @type {HTMLInputElement} */ (event.target)
  if ((field.files?.[0]?.size ?? 0) > Number(field.dataset.most) * 2 ** 20) {
    event.stopPropagation()
    field.value = ''
    field.setCustomValidity(field.dataset.large ?? '')
    field.reportValidity()
    return
  }
  const text = field.nextElementSibling
  if ('picker' in field.dataset && text instanceof HTMLInputElement) {
    text.value = field.value
    edited.add(text)
  }
  edited.add(field)
  showBusy()
  say('saving')
  clearTimeout(timer)
  timer = setTimeout(() => enqueue(saveEdits), 'slow' in field.dataset ? LONG_PAUSE : PAUSE)
})

form.addEventListener('submit', (event) => {
  event.preventDefault()
  event.stopPropagation()
  event.submitter?.closest('dialog')?.close()
  const action = event.submitter?.getAttribute('value')
  if (action) act(action, event.submitter)
  else enqueue(() => send(''))
})

form.addEventListener('click', ({ target }) => {
  if (target instanceof Element && target.matches('[data-discard]')) removeEventListener('beforeunload', warnOfLoss)
})

byId('design-page').addEventListener('change', ({ target }) => {
  const { value } = /** @type {HTMLSelectElement} */ (target)
  enqueue(() => visit(value))
})

// Enter in its text field has already caused a change.
byId('design-page').addEventListener('submit', (event) => event.preventDefault())

addEventListener('beforeunload', warnOfLoss)

// Dragging a section or a block by its title

/** @type {HTMLElement | null} */
let dragged = null

form.addEventListener('dragstart', ({ target, dataTransfer }) => {
  dragged = target instanceof Element && target.matches('summary') ? target.closest('li') : null
  if (dragged) dataTransfer?.setData('application/x-section', '1')
})

for (const type of /** @type {const} */ (['dragover', 'drop', 'dragend'])) {
  form.addEventListener(type, (event) => {
    form.querySelector('[data-drop]')?.removeAttribute('data-drop')
    if (type === 'dragend') dragged = null
    const rows = [...(dragged?.parentElement?.children ?? [])]
    const to = rows.findIndex((row) => row !== dragged && event.composedPath().includes(row))
    if (!dragged || to < 0) return
    event.preventDefault()
    if (type === 'drop') act(`arrange:${dragged.dataset.item}:${to}`, null)
    else rows[to].setAttribute('data-drop', to < rows.indexOf(dragged) ? 'before' : 'after')
  })
}

// The preview

const previewed = () => new URL(form.action).searchParams.get('page')
const shop = new URL(form.dataset.previewUrl ?? '', location.href).origin
const isDark = () => form.querySelector('[open] [name="settings/dark_mode"]') !== null

/** Returns the id that the open section has in the preview. */
function openSection() {
  const item = form.querySelector('li:has(> [open])')?.getAttribute('data-item')
  return item && !item.includes('-') ? `section-${Number(item) + 1}` : ''
}

/** Loads the draft into a second frame, which replaces the first once it is ready, so that nothing flickers. */
function refresh() {
  const [shown, loading] = stage.querySelectorAll('iframe')
  if (!shown || !form.dataset.previewUrl) return
  loading?.remove()
  const frame = Object.assign(document.createElement('iframe'), { src: form.dataset.previewUrl, title: shown.title, inert: true })
  const swap = () => {
    frame.contentWindow?.postMessage({ y: view.y, section: openSection(), reveal: view.reveal, isDark: isDark() }, shop)
    view.reveal = false
    // The message needs a moment to scroll the page.
    setTimeout(() => {
      if (frame.isConnected) shown.remove()
      frame.inert = false
    }, 80)
  }
  frame.addEventListener('load', swap, { once: true })
  view.path = previewed() ?? ''
  stage.append(frame)
}

addEventListener('message', (event) => {
  if (event.origin !== shop || event.source !== stage.querySelector('iframe')?.contentWindow) return
  /** @type {unknown} */
  const data = event.data
  const { path, y, section } = /** @type {{ path?: unknown, y?: unknown, section?: unknown }} */ (data ?? {})
  if (typeof y === 'number') view.y = y
  if (typeof path === 'string') {
    view.path = path
    stage.querySelector('iframe')?.contentWindow?.postMessage({ section: openSection(), isDark: isDark() }, shop)
    if (path !== previewed()) enqueue(() => visit(path))
  }
  const panel = document.getElementById(`panel-${Number(section) - 1}`)
  if (panel) unfold(panel)
})

form.addEventListener('toggle', ({ target }) => {
  const isOpen = target instanceof HTMLDetailsElement && target.open
  if (isOpen) {
    // Older browsers do not close the other panels of a group.
    const group = form.querySelectorAll(`details[name="${target.getAttribute('name') ?? ''}"]`)
    for (const other of group) if (other !== target) other.removeAttribute('open')
    target.scrollIntoView({ block: 'nearest' })
  }
  stage.querySelector('iframe')?.contentWindow?.postMessage({ section: openSection(), reveal: isOpen, isDark: isDark() }, shop)
}, true)

function fit() {
  stage.style.setProperty('--scale', String(phone.checked ? 1 : Math.min(1, stage.clientWidth / DESKTOP_WIDTH)))
}

if (innerWidth < 600) phone.checked = true
new ResizeObserver(fit).observe(stage)
phone.closest('.devices')?.addEventListener('change', fit)
