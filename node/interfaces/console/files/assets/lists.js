// Opens a row from any of its cells, and ticks rows: all at once, or a range with Shift.

/** @type {HTMLInputElement | undefined} */
let last

/** @param {Element} table */
function boxes(table) {
  return [...table.querySelectorAll('tbody .tick input')].filter((box) => box instanceof HTMLInputElement)
}

function count() {
  for (const label of document.querySelectorAll('[data-ticked]')) {
    const ticked = boxes(label.closest('form') ?? document.body).filter((box) => box.checked).length
    label.textContent = label.getAttribute('data-ticked')?.replace('#', String(ticked)) ?? ''
  }
}

addEventListener('click', ({ target, shiftKey }) => {
  const table = target instanceof HTMLInputElement && target.matches('.tick input') ? target.closest('table') : null
  if (!table || !(target instanceof HTMLInputElement)) return
  const all = boxes(table)
  const [from, to] = [all.indexOf(shiftKey && last ? last : target), all.indexOf(target)].sort((one, other) => one - other)
  for (const box of target.hasAttribute('data-all') ? all : all.slice(Math.max(from, 0), to + 1)) box.checked = target.checked
  last = target
  count()
})

// The link cannot be stretched over the row with styles, because WebKit does not position a `tr`.
for (const type of /** @type {const} */ (['click', 'auxclick'])) {
  addEventListener(type, ({ target, button, ctrlKey, metaKey, shiftKey }) => {
    if (!(target instanceof Element) || button > 1 || target.closest('a, button, input, label, summary, .field, .tick, [popover]')) return
    const link = target.closest('tr')?.querySelector('a.row')
    const isSelecting = getSelection()?.toString() && getSelection()?.containsNode(target, true)
    if (!(link instanceof HTMLAnchorElement) || isSelecting) return
    if (button === 1 || ctrlKey || metaKey || shiftKey) open(link.href, '_blank', 'noopener')
    else link.click()
  })
}

// After Back, the browser ticks the boxes again.
addEventListener('pageshow', count)
