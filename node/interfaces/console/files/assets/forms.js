// Improves forms: the save bar, previews, added rows, dropped files and pasted columns. Every form also works without it.

import { hasControl, isComposing } from './typing.js'
import { morph, morphChildren, parse, released, unfold } from './update.js'

/** How long a form waits for its response before it may be sent again, in milliseconds. */
const WAIT = 5000
const PREVIEW_AFTER = 250
const ADD_WITHIN = 30_000

/** @type {WeakMap<HTMLFormElement, string>} */
const first = new WeakMap()
/** @type {WeakSet<HTMLFormElement>} */
const sent = new WeakSet()
/** @type {HTMLFormElement | null} The form that is being sent or discarded. */
let leaving = null
let timer = 0
/** @type {AbortController | undefined} */
let previewing
/** Rows are added one at a time, because each request needs the row before it. */
let adding = Promise.resolve()

/** @param {HTMLFormElement} form */
function contents(form) {
  return JSON.stringify([...new FormData(form)].map(([name, value]) => [name, value instanceof File ? value.name : value]))
}

/**
 * Sends a form with an action that saves nothing, and returns the form as the shop shows it then.
 * @param {HTMLFormElement} form
 * @param {string} action
 * @param {AbortSignal} signal
 */
async function showAgain(form, action, signal) {
  const body = new URLSearchParams({ _action: action })
  for (const [name, value] of new FormData(form)) if (typeof value === 'string') body.append(name, value)
  const response = await fetch(form.getAttribute('action') ?? '', { method: 'POST', body, signal })
  const page = await parse(response)
  await released()
  signal.throwIfAborted()
  const fresh = page.getElementById(form.getAttribute('id') ?? '')
  // Only a whole page can ask for a sign-in, after which the form comes back as it is now, or say why the form is gone.
  if (response.status === 401 || (response.ok && !fresh)) {
    const button = form.appendChild(Object.assign(document.createElement('input'), { type: 'hidden', name: '_action', value: action }))
    leaving = form
    form.submit()
    button.remove()
  }
  return fresh
}

/** @param {HTMLFormElement} form */
function previewSoon(form) {
  form.setAttribute('aria-busy', 'true')
  // The response to an older request would undo what has been ticked since.
  previewing?.abort()
  clearTimeout(timer)
  timer = setTimeout(() => void preview(form), PREVIEW_AFTER)
}

/** @param {HTMLFormElement} form */
async function preview(form) {
  previewing = new AbortController()
  const fresh = await showAgain(form, 'preview', previewing.signal).catch(() => null)
  if (!fresh) return
  for (const part of form.querySelectorAll('[data-preview]')) {
    const other = fresh.querySelector(`#${CSS.escape(part.id)}`)
    if (other && !other.isEqualNode(part)) morph(part, other)
  }
  form.removeAttribute('aria-busy')
}

/**
 * Adds a row without loading the page.
 * @param {HTMLFormElement} form
 * @param {string} action
 */
async function addRow(form, action) {
  const focused = document.activeElement
  let asked, fresh
  // A response lacks what was typed while it was on its way.
  do {
    asked = contents(form)
    fresh = await showAgain(form, action, AbortSignal.timeout(ADD_WITHIN))
  } while (fresh && asked !== contents(form))
  if (!fresh) return
  const hasMovedOn = document.activeElement !== focused
  const names = new Set([...form.querySelectorAll('[name]')].map((field) => field.getAttribute('name')))
  // The key may be all that keeps the form from being carried out twice.
  fresh.querySelector('[name=_key]')?.setAttribute('value', String(new FormData(form).get('_key')))
  morphChildren(form, fresh, { attribute: (name, element) => ['open', 'data-chosen'].includes(name) && element.hasAttribute(name) })
  form.toggleAttribute('data-sent', true)
  form.dispatchEvent(new Event('rowadded', { bubbles: true }))
  if (form.hasAttribute('aria-busy')) previewSoon(form)
  if (hasMovedOn) return
  const added = [...form.querySelectorAll('[name]:not([type=hidden], [name$="/position"])')].find((field) => !names.has(field.getAttribute('name')))
  // A chosen place adds no row: its list is ready for the next one.
  const next = form.elements.namedItem(`${action.slice('more:'.length)}:place`) ?? added
  if (next instanceof HTMLElement) next.focus()
}

/**
 * Returns the fields of a grid's column, from this one down. A row without one has `undefined`.
 * @param {Element} field
 * @param {number} offset The columns to the right of the field's.
 */
function column(field, offset) {
  const cell = field.closest('td')
  const fields = []
  for (let row = /** @type {Element | null | undefined} */ (cell?.parentElement); cell && row; row = row.nextElementSibling) {
    fields.push(row.children[cell.cellIndex + offset]?.querySelector('input[type=text]'))
  }
  return fields.map((found) => (found instanceof HTMLInputElement ? found : undefined))
}

/** Shows the names of chosen files, and hides the browser's text for none. */
function markChosenFiles() {
  for (const field of document.querySelectorAll('.drop input')) {
    if (field instanceof HTMLInputElement) field.toggleAttribute('data-chosen', field.value !== '')
  }
}

for (const type of ['input', 'pageshow']) addEventListener(type, markChosenFiles)

for (const form of document.forms) first.set(form, contents(form))

addEventListener('input', ({ target }) => {
  const form = target instanceof Element ? target.closest('form') : null
  if (!form || !(target instanceof Element)) return
  target.removeAttribute('aria-invalid')
  if (target instanceof HTMLInputElement) target.setCustomValidity('')
  target.closest('.field')?.querySelector('[data-incomplete]')?.setAttribute('hidden', '')
  if (target.hasAttribute('data-submit')) form.requestSubmit()
  if (form.hasAttribute('data-saves')) form.toggleAttribute('data-dirty', contents(form) !== first.get(form))
  // A preview that is on its way would undo this change.
  if (target.closest('[data-previews]') || form.hasAttribute('aria-busy')) previewSoon(form)
})

// The browser refuses a half-typed date, but cannot point at it in a closed panel or menu.
addEventListener('invalid', ({ target }) => {
  if (!(target instanceof Element)) return
  unfold(target)
  const menu = target.closest('.menu:not(:popover-open)')
  if (menu instanceof HTMLElement) menu.showPopover()
  target.closest('.field')?.querySelector('[data-incomplete]')?.removeAttribute('hidden')
}, true)

// A message about a paste must not keep the form from being sent.
for (const type of ['focusout', 'keydown']) {
  addEventListener(type, ({ target }) => target instanceof HTMLInputElement && target.setCustomValidity(''), true)
}

addEventListener('submit', (event) => {
  const [form, button] = [event.target, event.submitter]
  if (!(form instanceof HTMLFormElement) || form.getAttribute('method') !== 'post') return
  const action = button?.getAttribute('name') === '_action' ? (button.getAttribute('value') ?? '') : ''
  if (action.startsWith('more:')) {
    event.preventDefault()
    adding = adding.then(() => addRow(form, action)).catch(() => {})
  } else if (sent.has(form) || button?.hasAttribute('data-ignores-enter')) {
    event.preventDefault()
  } else if (!button?.hasAttribute('formtarget')) {
    sent.add(form)
    leaving = form
    setTimeout(() => {
      sent.delete(form)
      leaving = null
    }, WAIT)
  }
})

addEventListener('beforeunload', (event) => {
  const unsaved = [...document.querySelectorAll('[data-saves]:is([data-dirty], [data-sent])')]
  if (unsaved.some((form) => form !== leaving)) event.preventDefault()
})

addEventListener('click', ({ target }) => {
  const pressed = target instanceof Element ? target.closest('a, button') : null
  if (!(pressed instanceof HTMLElement)) return
  if ('discard' in pressed.dataset) leaving = pressed.closest('form')
  if ('print' in pressed.dataset) print()
  if (pressed.dataset.copy) void navigator.clipboard.writeText(pressed.dataset.copy).then(() => pressed.animate({ scale: [0.7, 1] }, 200))
})

addEventListener('keydown', (event) => {
  const field = event.target
  if (event.key !== 'Enter' || isComposing(event) || !(field instanceof HTMLElement)) return
  if (hasControl(event)) {
    event.preventDefault()
    const form = field.closest('form') ?? document.querySelector('form[data-saves]')
    // The shop may need the name of the form's main button.
    const button = form?.querySelector('.save > button') ?? form?.querySelector('button.primary[name=_action]')
    if (form instanceof HTMLFormElement) form.requestSubmit(button instanceof HTMLElement ? button : undefined)
  } else if (field.matches('.grid input[type=text]')) {
    event.preventDefault()
    column(field, 0).slice(1).find(Boolean)?.select()
  }
})

addEventListener('paste', (event) => {
  const field = event.target
  const rows = (event.clipboardData?.getData('text') ?? '').replace(/\r?\n$/, '').split(/\r?\n/).map((row) => row.split('\t'))
  if (!(field instanceof HTMLInputElement) || !field.matches('.grid input[type=text]') || rows.flat().length < 2) return
  event.preventDefault()
  const columns = rows[0].map((_, offset) => column(field, offset))
  const cells = rows.flatMap((row, at) => row.map((text, offset) => ({ text, place: columns[offset]?.[at] })))
  const fits = cells.every(({ text, place }) => place || !text.trim())
  if (!fits) {
    field.setCustomValidity(document.body.dataset.noRoom ?? '')
    field.reportValidity()
    return
  }
  for (const { text, place } of cells) if (place) place.value = text
  field.dispatchEvent(new Event('input', { bubbles: true }))
})

for (const type of /** @type {const} */ (['dragover', 'dragleave', 'drop'])) {
  addEventListener(type, (event) => {
    const zone = event.target instanceof Element ? event.target.closest('.drop') : null
    const field = zone?.querySelector('input')
    if (!zone || !field) return
    event.preventDefault()
    zone.toggleAttribute('data-over', type === 'dragover')
    if (type === 'drop' && event.dataTransfer?.files.length) {
      field.files = event.dataTransfer.files
      field.dispatchEvent(new Event('input', { bubbles: true }))
    }
  })
}

// A refused form comes back open, with the first wrong field in focus.
for (const dialog of document.querySelectorAll('dialog')) {
  if (dialog.open) {
    dialog.close()
    dialog.showModal()
  }
}
const wrong = document.querySelector('[aria-invalid]') ?? document.querySelector('form [role=alert]')
if (wrong) unfold(wrong)
if (wrong instanceof HTMLElement) wrong.focus()

// A reload must not repeat the confirmation.
const address = new URL(location.href)
if (address.searchParams.has('done')) {
  for (const name of ['done', 'undo', 'count']) address.searchParams.delete(name)
  history.replaceState(null, '', address)
  const toast = document.querySelector('.toast:not(:has(form))')
  setTimeout(() => toast?.remove(), 6000)
}
