// A discount's form searches and tries its draft with each preview, so neither needs to load the page.

addEventListener('keydown', (event) => {
  // Enter would save the discount before the products are selected.
  if (event.key === 'Enter' && event.target instanceof Element && event.target.matches('[name^=_find_]')) event.preventDefault()
})

addEventListener('click', (event) => {
  if (!(event.target instanceof HTMLButtonElement) || !event.target.hasAttribute('data-try')) return
  event.preventDefault()
  event.target.dispatchEvent(new Event('input', { bubbles: true }))
})
