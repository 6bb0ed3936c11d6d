// Fills the list of a text field as you type, where the shop has too much to list. The field also works without it.

import { parse } from './update.js'

const SEARCH_AFTER = 200

let timer = 0
/** @type {AbortController | undefined} */
let searching

/**
 * @param {HTMLDataListElement} list
 * @param {string} words
 */
async function suggest(list, words) {
  searching?.abort()
  searching = new AbortController()
  const { signal } = searching
  const page = await fetch(`${list.dataset.source}&${new URLSearchParams({ q: words })}`, { signal }).then(parse).catch(() => null)
  const found = page?.querySelector('datalist')
  if (found && !signal.aborted) list.replaceChildren(...found.children)
}

addEventListener('input', ({ target }) => {
  if (!(target instanceof HTMLInputElement)) return
  const { list } = target
  if (!list?.dataset.source) return
  clearTimeout(timer)
  timer = setTimeout(() => void suggest(list, target.value), SEARCH_AFTER)
})
