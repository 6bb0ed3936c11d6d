// Improves the forms of products and collections: uploads at once, sorting by dragging, and a search as you type.

import { morphChildren, parse, released } from './update.js'

const SEARCH_AFTER = 200
const UPLOAD_WITHIN = 600_000

/** @type {HTMLElement | undefined} */
let dragged
let timer = 0
/** @type {AbortController | undefined} */
let searching

/**
 * Uploads each file on its own, so that their sum has no limit. They stay in the field until then, in case the form is sent first.
 * @param {HTMLInputElement} field
 */
async function upload(field) {
  const state = () => document.getElementById('upload-state')
  const files = [...(field.files ?? [])]
  const refusals = []
  state()?.classList.remove('wrong')
  state()?.replaceChildren(state()?.dataset.busy ?? '')
  for (const file of files) {
    const body = new FormData()
    body.set('_key', `${Date.now()}-${Math.random()}`)
    body.set('images', file)
    const response = await fetch('/console/products/images', { method: 'POST', body, signal: AbortSignal.timeout(UPLOAD_WITHIN) }).catch(() => null)
    // After the session has ended, the files stay in the field and go with the form.
    if (response?.status === 401) return state()?.replaceChildren()
    const page = response && (await parse(response))
    await released()
    const [tiles, tile] = [document.getElementById('tiles'), page?.querySelector('li[data-item]')]
    if (!tile) refusals.push(page?.getElementById('refused')?.textContent || state()?.dataset.failed)
    else if (!field.multiple) tiles?.replaceChildren(tile)
    else if (!tiles?.querySelector(`[data-item="${CSS.escape(tile.getAttribute('data-item') ?? '')}"]`)) tiles?.append(tile)
  }
  if (field.files?.[0] === files[0]) field.value = ''
  state()?.classList.toggle('wrong', refusals.length > 0)
  state()?.replaceChildren(refusals.join(' '))
  field.form?.dispatchEvent(new Event('input', { bubbles: true }))
}

/**
 * Offers the products that match, after those that are ticked.
 * @param {string} words
 */
async function search(words) {
  searching?.abort()
  const { signal } = (searching = new AbortController())
  const page = await fetch(`${location.pathname}?${new URLSearchParams({ find: words })}`, { signal }).then(parse).catch(() => null)
  await released()
  const [list, found] = [document.getElementById('offered'), page?.getElementById('offered')]
  if (!list || !found || signal.aborted) return
  const ticked = [...list.querySelectorAll('li:has(:checked)')]
  const ids = new Set(ticked.map((item) => item.querySelector('input')?.value))
  const others = [...found.children].filter((item) => !ids.has(item.querySelector('input')?.value))
  found.replaceChildren(...ticked.map((item) => item.cloneNode(true)), ...others)
  morphChildren(list, found)
}

/** @param {EventTarget | null} target */
function itemAt(target) {
  const item = target instanceof Element ? target.closest('[data-sorts] > [data-item]') : null
  return item instanceof HTMLElement && !item.closest(':disabled') ? item : undefined
}

addEventListener('input', ({ target }) => {
  if (!(target instanceof HTMLInputElement)) return
  if (target.name === 'images' && target.files?.length) void upload(target)
  if (target.name === '_find') {
    clearTimeout(timer)
    timer = setTimeout(() => void search(target.value), SEARCH_AFTER)
  }
})

// Text in a field cannot be selected while its row is draggable.
addEventListener('pointerover', ({ target }) => {
  const item = itemAt(target)
  if (item) item.draggable = !(target instanceof HTMLInputElement)
})

addEventListener('dragstart', ({ target }) => {
  dragged = itemAt(target)
  dragged?.toggleAttribute('data-dragged', true)
})

addEventListener('dragover', (event) => {
  const over = itemAt(event.target)
  if (!dragged || over?.parentElement !== dragged.parentElement) return
  event.preventDefault()
  if (over === dragged) return
  if (over.compareDocumentPosition(dragged) & Node.DOCUMENT_POSITION_FOLLOWING) over.before(dragged)
  else over.after(dragged)
})

addEventListener('dragend', () => {
  const list = dragged?.parentElement
  dragged?.removeAttribute('data-dragged')
  dragged = undefined
  if (!list) return
  for (const [at, item] of [...list.children].entries()) {
    const place = document.getElementsByName(`_place/${item.getAttribute('data-item')}`)[0]
    if (place instanceof HTMLInputElement) place.value = String(Number(list.dataset.sorts) + at + 1)
  }
  list.dispatchEvent(new Event('input', { bubbles: true }))
})
