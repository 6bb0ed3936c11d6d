// A discount's form searches and tries its draft with each preview, so neither needs to load the page.

addEventListener('click', (event) => {
  if (!(event.target instanceof HTMLButtonElement) || !event.target.hasAttribute('data-try')) return
  event.preventDefault()
  event.target.dispatchEvent(new Event('input', { bubbles: true }))
})
