// Improves lists with one field for each value: Enter goes to the next field, pasted lines get a field each, and fields never run out.

import { hasControl, isComposing } from './typing.js'

/** @param {EventTarget | null | undefined} target */
function fieldAt(target) {
  return target instanceof HTMLInputElement && target.matches('.entries input') ? target : undefined
}

/**
 * Returns the first empty field after this one, and adds one if there is none.
 * @param {HTMLInputElement} field
 */
function nextEmpty(field) {
  const fields = [...(field.closest('.entries')?.querySelectorAll('input') ?? [])]
  const empty = fields.slice(fields.indexOf(field) + 1).find((other) => !other.value)
  const last = fields.at(-1)?.parentElement
  if (empty || !last) return empty
  last.after(last.cloneNode(true))
  const added = fieldAt(last.nextElementSibling?.firstElementChild)
  if (added) {
    added.value = ''
    added.setAttribute('aria-label', added.getAttribute('aria-label')?.replace(/\d+$/, String(fields.length + 1)) ?? '')
  }
  return added
}

addEventListener('input', ({ target }) => {
  const field = fieldAt(target)
  if (field?.value) nextEmpty(field)
})

addEventListener('keydown', (event) => {
  const field = fieldAt(event.target)
  if (!field?.value || event.key !== 'Enter' || hasControl(event) || isComposing(event)) return
  event.preventDefault()
  nextEmpty(field)?.focus()
})

addEventListener('paste', (event) => {
  let field = fieldAt(event.target)
  const values = (event.clipboardData?.getData('text') ?? '').split(/[\t\r\n]/).filter((value) => value.trim())
  if (!field || values.length < 2) return
  event.preventDefault()
  for (const value of values) {
    field?.setRangeText(value)
    field &&= nextEmpty(field)
  }
  field?.focus()
  field?.dispatchEvent(new Event('input', { bubbles: true }))
})

// The later values move up, because the first field has the label.
addEventListener('click', ({ target }) => {
  const removed = fieldAt(target instanceof Element ? target.closest('button')?.previousElementSibling : null)
  if (!removed) return
  const fields = [...(removed.closest('.entries')?.querySelectorAll('input') ?? [])]
  const values = fields.filter((field) => field !== removed && field.value).map((field) => field.value)
  for (const [at, field] of fields.entries()) field.value = values[at] ?? ''
  removed.dispatchEvent(new Event('input', { bubbles: true }))
})
