// Keeps the progress bars of jobs current, and loads the page again when a job has ended.

const EVERY = 1000

async function update() {
  const response = await fetch(location.href, { signal: AbortSignal.timeout(30_000) })
  if (!response.ok) throw new Error(response.statusText)
  const page = new DOMParser().parseFromString(await response.text(), 'text/html')
  for (const bar of document.querySelectorAll('[data-progress]')) {
    const fresh = page.getElementById(bar.id)
    if (fresh) bar.replaceWith(fresh)
    else if (!document.querySelector('dialog[open]')) location.reload()
  }
}

async function follow() {
  const isCurrent = await update().then(() => true, () => false)
  document.getElementById('stale')?.toggleAttribute('hidden', isCurrent)
  setTimeout(follow, EVERY)
}

if (document.querySelector('[data-progress]') && !document.querySelector('form[data-sent]')) setTimeout(follow, EVERY)
