// Brings a response into the page without disturbing its reader: wait for `released`, and then `morph`.

import { takesText } from './typing.js'

/** A finger's click comes a moment after it is lifted. Both are in milliseconds. */
const CLICK_WITHIN = 100
/** A native menu or picker can swallow the end of a press. */
const LONGEST_PRESS = 3000
const CONTROLS = ':is(input, select, textarea, button)[name], a[href]'

/**
 * What stays as it is, whatever the response says.
 * @typedef {object} Kept
 * @property {(field: Element) => boolean} [value]
 * @property {(name: string, element: Element) => boolean} [attribute]
 */

let pressedUntil = 0

/** Waits until nothing is being pressed. A click is lost if its target is replaced or moves meanwhile. */
export async function released() {
  while (performance.now() < pressedUntil) await new Promise((resolve) => setTimeout(resolve, CLICK_WITHIN / 4))
}

/** @param {Response} response */
export async function parse(response) {
  const page = new DOMParser().parseFromString(await response.text(), 'text/html')
  // This parser runs no scripts, so it has made elements of their content.
  for (const fallback of page.querySelectorAll('noscript')) fallback.replaceChildren()
  return page
}

/** @param {Element} element */
export function unfold(element) {
  for (let panel = element.closest('details'); panel; panel = panel.parentElement?.closest('details') ?? null) panel.open = true
}

/**
 * Makes an element equal to another in place, so that the focus, the caret, scrolling and an open picker remain.
 * @param {Element} old
 * @param {Element} fresh
 * @param {Kept} kept
 */
export function morph(old, fresh, kept = {}) {
  // The attributes of its options would move the selection.
  if (old instanceof HTMLSelectElement && kept.value?.(old)) return
  if (old.matches('.editor > .frame')) {
    // Its script owns the content.
    const [shown, wanted] = [old, fresh].map((editor) => editor.querySelector('textarea')?.value.trim())
    if (shown !== wanted) old.replaceWith(fresh)
    return
  }
  const { value, checked } = /** @type {HTMLInputElement} */ (fresh)
  for (const name of new Set([...old.getAttributeNames(), ...fresh.getAttributeNames()])) {
    const wanted = fresh.getAttribute(name)
    if (wanted === old.getAttribute(name) || kept.attribute?.(name, old)) continue
    if (wanted === null) old.removeAttribute(name)
    else old.setAttribute(name, wanted)
  }
  morphChildren(old, fresh, kept)
  // The shop sends neither files nor secrets back.
  if (!old.matches('input:not([type=file], [type=password]), select, textarea') || kept.value?.(old)) return
  const field = /** @type {HTMLInputElement} */ (old)
  if (field.matches('[type=checkbox], [type=radio]')) field.checked = checked
  // The shop trims a text, but the next word may follow its last space.
  else if (field.value !== value && field.value.trim() !== value) field.value = value
}

/**
 * As `morph`, for the content alone. No node is moved, because it would lose the focus.
 * @param {Element} old
 * @param {Element} fresh
 * @param {Kept} kept
 */
export function morphChildren(old, fresh, kept = {}) {
  const wanted = new Set([...fresh.childNodes].flatMap(controls))
  const rest = [...old.childNodes].map((node) => ({ node, staying: controls(node).filter((key) => wanted.has(key)) }))
  for (const node of [...fresh.childNodes]) {
    const own = new Set(controls(node))
    const at = own.size ? rest.findIndex((it) => it.node.nodeName === node.nodeName && it.staying.some((key) => own.has(key))) : -1
    for (const skipped of rest.splice(0, at)) skipped.node.remove()
    const next = rest.at(0)
    if (!next || (at < 0 && next.staying.length)) {
      old.insertBefore(node, next?.node ?? null)
      continue
    }
    rest.shift()
    const known = next.node
    const isAlike = known instanceof Element && node instanceof Element && known.tagName === node.tagName
    // A control never turns into another one under the reader's hand.
    if (isAlike && (at >= 0 || !known.matches(CONTROLS))) morph(known, node, kept)
    else if (!known.isEqualNode(node)) known.replaceWith(node)
  }
  for (const { node } of rest) node.remove()
}

/**
 * Returns a key for each control in a node. Ids would not do, because those of fields change when a row is added.
 * @param {Node} node
 */
function controls(node) {
  if (!(node instanceof Element)) return []
  return (node.matches(CONTROLS) ? [node] : [...node.querySelectorAll(CONTROLS)]).map((control) => {
    const choice = control.matches('[type=checkbox], [type=radio], [name=_action]') ? control.getAttribute('value') : ''
    return control.getAttribute('href') ?? `${control.getAttribute('name')}=${choice}`
  })
}

const press = () => (pressedUntil = performance.now() + LONGEST_PRESS)
const release = () => (pressedUntil = Math.min(pressedUntil, performance.now() + CLICK_WITHIN))

document.addEventListener('pointerdown', press, true)
for (const type of ['pointerup', 'pointercancel', 'contextmenu']) document.addEventListener(type, release, true)
document.addEventListener('input', ({ target }) => target instanceof HTMLSelectElement && release(), true)
document.addEventListener('click', () => (pressedUntil = 0), true)
// The space bar clicks when it comes up.
document.addEventListener('keydown', ({ key, target }) => key === ' ' && !takesText(target) && press(), true)
document.addEventListener('keyup', ({ key }) => key === ' ' && release(), true)
