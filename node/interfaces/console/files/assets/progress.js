// Keeps the progress bars of jobs current, and loads the page again when a job has ended.

import { takesText } from './typing.js'
import { morph, parse, released } from './update.js'

const EVERY = 1000

async function update() {
  const response = await fetch(location.href, { signal: AbortSignal.timeout(30_000) })
  if (!response.ok) throw new Error(response.statusText)
  const page = await parse(response)
  await released()
  for (const bar of document.querySelectorAll('[data-progress]')) {
    const fresh = page.getElementById(bar.id)
    if (fresh) morph(bar, fresh)
    else if (!document.querySelector('dialog[open], :popover-open') && !takesText(document.activeElement)) location.reload()
  }
}

async function follow() {
  const isCurrent = await update().then(() => true, () => false)
  document.getElementById('stale')?.toggleAttribute('hidden', isCurrent)
  setTimeout(follow, EVERY)
}

if (document.querySelector('[data-progress]') && !document.querySelector('form[data-sent]')) setTimeout(follow, EVERY)
