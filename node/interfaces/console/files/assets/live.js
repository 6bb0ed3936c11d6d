// Loads the part of a page with the id `live` again whenever the node says so. A list only announces its new rows.

import { morph, parse, released } from './update.js'

const pause = document.getElementById('pause')
const stale = document.getElementById('stale')
const news = document.querySelector('[data-news]')
let loading = false

/** Returns whether the reader would lose their place. */
function inUse() {
  const paused = pause instanceof HTMLInputElement && pause.checked
  return paused || document.hidden || Boolean(getSelection()?.toString() || document.querySelector('#live :is(:focus, a:hover, tr:hover, li:hover, details[open], dialog[open])'))
}

/** @param {boolean} current */
function showCurrent(current) {
  if (stale) stale.hidden = current
}

/** @param {Document} fresh */
function announce(fresh) {
  const [shown, now] = [document, fresh].map((page) => [...page.querySelectorAll('tr[data-key]')].map((row) => row.getAttribute('data-key')))
  const count = now.filter((key) => !shown.includes(key)).length
  if (!news) return
  news.textContent = news.getAttribute('data-news')?.replace('#', String(count)) ?? ''
  news.toggleAttribute('hidden', count === 0)
}

async function load() {
  if (loading || inUse()) return
  loading = true
  try {
    const response = await fetch(location.href, { signal: AbortSignal.timeout(30_000) })
    const page = await parse(response)
    await released()
    if (response.ok) announce(page)
    const fresh = page.getElementById('live')
    const shown = document.getElementById('live')
    if (response.ok && fresh && shown && !fresh.isEqualNode(shown) && !inUse()) morph(shown, fresh)
    showCurrent(response.ok && !response.redirected)
  } catch {
    showCurrent(false)
  } finally {
    loading = false
  }
}

function listen() {
  const source = new EventSource('/console/live')
  // Each stream ends with an error after its one event. Any other error means that the node is not reached.
  let heard = false
  source.addEventListener('message', ({ data }) => {
    heard = true
    if (data === 'event' || !news) void load()
  })
  source.addEventListener('error', () => {
    if (!heard) showCurrent(false)
    heard = false
    // After an error status, browsers do not connect again by themselves.
    if (source.readyState === EventSource.CLOSED) setTimeout(listen, 10_000)
  })
}

if ((news || document.getElementById('live')) && !document.querySelector('form[data-sent]')) {
  pause?.closest('[hidden]')?.removeAttribute('hidden')
  listen()
}
