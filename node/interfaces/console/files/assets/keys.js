// Keyboard shortcuts, and the search's suggestions.

import { hasControl, isComposing, takesText } from './typing.js'
import { morphChildren, parse, released } from './update.js'

const SUGGEST_AFTER = 120
const search = document.querySelector('.find input')
const found = document.querySelector('.found')
const singleKeys = document.getElementById('single-keys')
let before = ''
let timer = 0
/** @type {AbortController | undefined} */
let asking

/**
 * Moves the focus to the next or the previous of some links.
 * @param {string} selector
 * @param {number} step
 */
function move(selector, step) {
  const links = [...document.querySelectorAll(selector)]
  const at = links.findIndex((link) => (link.closest('tr') ?? link).contains(document.activeElement))
  const next = links[at < 0 ? 0 : at + step]
  if (next instanceof HTMLElement) next.focus()
}

/** @param {string} words */
async function suggest(words) {
  asking?.abort()
  const { signal } = (asking = new AbortController())
  const response = words && (await fetch(`/console/search?${new URLSearchParams({ q: words, brief: 'true' })}`, { signal }))
  const results = response && (await parse(response)).getElementById('results')
  await released()
  if (!found || signal.aborted) return
  morphChildren(found, results || document.createElement('div'))
  found.toggleAttribute('hidden', !results || !document.activeElement?.closest('.find'))
}

if (search instanceof HTMLInputElement && singleKeys instanceof HTMLInputElement) {
  singleKeys.checked = localStorage.getItem('single-keys') !== 'false'
  singleKeys.addEventListener('change', () => localStorage.setItem('single-keys', String(singleKeys.checked)))
  search.addEventListener('input', () => {
    clearTimeout(timer)
    timer = setTimeout(() => void suggest(search.value.trim()).catch(() => {}), SUGGEST_AFTER)
  })
  addEventListener('click', ({ target }) => {
    if (target instanceof Element && !target.closest('.find')) found?.setAttribute('hidden', '')
  })
  addEventListener('keydown', (event) => {
    const { key, target } = event
    // Autofill sends this event without a key.
    if (!(target instanceof Element) || !key || isComposing(event)) return
    const isCharacter = event.getModifierState('AltGraph') || !(event.ctrlKey || event.metaKey || event.altKey)
    const single = singleKeys.checked && isCharacter && !takesText(target) && !target.closest('dialog') ? key : ''
    const section = document.querySelector(`[data-keys="${CSS.escape(`${before} ${single}`)}"]`)
    const [box, help] = [target.closest('tr')?.querySelector('.tick input'), document.getElementById('dialog-keys')]
    before = single
    if (single === '/' || (hasControl(event) && key === 'k')) search.select()
    else if (section instanceof HTMLElement) section.click()
    else if (single === 'j' || single === 'k') move('main a.row', single === 'j' ? 1 : -1)
    else if (single === 'x' && box instanceof HTMLElement) box.click()
    else if (single === '?' && help instanceof HTMLDialogElement) help.showModal()
    else if (target.closest('.find') && key.match(/^Arrow(Up|Down)$/)) move('.find input, .found a', key === 'ArrowDown' ? 1 : -1)
    else {
      if (key === 'Escape') found?.setAttribute('hidden', '')
      return
    }
    event.preventDefault()
  })
}
