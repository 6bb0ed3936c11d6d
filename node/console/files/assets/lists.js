// Ticks rows: all at once, or a range with Shift.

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

count()
