// Edits a text with its formatting. The text area remains the field that is sent, and the only editor of other HTML.

const SIMPLE_TAGS = /<\/?(?:p|strong|b|em|i|ul|ol|li|h2|h3|a)>|<br ?\/?>|<a href="[^"<>]*">/g
/** @type {Record<string, string | undefined>} */
const KEPT = { P: 'p', DIV: 'p', B: 'strong', STRONG: 'strong', I: 'em', EM: 'em', UL: 'ul', OL: 'ol', LI: 'li', H2: 'h2', H3: 'h3', A: 'a' }
const BLOCKS = 'p, div, ul, ol, h2, h3'

/** @param {string} text */
function escaped(text) {
  return text.replace(/&/g, '&amp;').replace(/</g, '&lt;').replace(/>/g, '&gt;').replace(/\u00a0/g, ' ')
}

/**
 * Returns the HTML of a node, without what the browser adds while editing.
 * @param {Node} node
 * @returns {string}
 */
function markup(node) {
  if (!(node instanceof Element)) return escaped(node.textContent ?? '')
  if (node.tagName === 'BR') return node.nextSibling ? '<br>' : ''
  const [inner, tag] = [[...node.childNodes].map(markup).join(''), KEPT[node.tagName]]
  if (!tag || !inner.trim() || (tag === 'p' && node.querySelector(BLOCKS))) return inner
  const link = tag === 'a' ? ` href="${escaped(node.getAttribute('href') ?? '').replace(/"/g, '&quot;')}"` : ''
  return `<${tag}${link}>${inner}</${tag}>`
}

/** @param {HTMLElement} editor */
function start(editor) {
  const [field, area, source] = [editor.querySelector('textarea'), editor.querySelector('[role=textbox]'), editor.querySelector('[data-source]')]
  if (!field || !(area instanceof HTMLElement) || !source || field.matches(':disabled')) return
  let isPlain = false

  /** @param {boolean} wantsSource */
  const show = (wantsSource) => {
    const isSource = wantsSource || field.value.replace(SIMPLE_TAGS, '').includes('<')
    isPlain = !field.value.includes('<')
    const paragraphs = () => field.value.split(/\n{2,}/).map((text) => `<p>${escaped(text).replace(/\n/g, '<br>') || '<br>'}</p>`).join('')
    if (!isSource) area.innerHTML = isPlain ? paragraphs() : field.value
    area.hidden = isSource
    field.hidden = !isSource
    source.setAttribute('aria-pressed', String(isSource))
    for (const button of editor.querySelectorAll('[data-format]')) button.toggleAttribute('disabled', isSource)
  }

  area.addEventListener('input', () => {
    const html = [...area.childNodes].map(markup).join('')
    const text = html.replace(/<\/p>|<br>/g, (tag) => (tag === '<br>' ? '\n' : '\n\n')).replace(/<p>/g, '').replace(/&amp;/g, '&').trim()
    // Plain text stays plain until it is formatted.
    field.value = isPlain && !/<|&[lg]t;/.test(text) ? text : /</.test(html) ? html : `<p>${html}</p>`
  })
  area.addEventListener('paste', (event) => {
    event.preventDefault()
    document.execCommand('insertText', false, event.clipboardData?.getData('text/plain'))
  })
  area.addEventListener('drop', (event) => event.preventDefault())
  source.addEventListener('click', () => show(!area.hidden))
  editor.querySelector('label')?.addEventListener('click', () => area.focus())
  for (const button of editor.querySelectorAll('[data-format]')) {
    button.addEventListener('click', () => {
      const command = button.getAttribute('data-format') ?? ''
      const heading = document.queryCommandValue('formatBlock') === 'h2' ? 'p' : 'h2'
      const value = command === 'createLink' ? prompt(button.getAttribute('title') ?? '', 'https://') : heading
      area.focus()
      if (value !== null) document.execCommand(value ? command : 'unlink', false, value)
    })
  }
  editor.querySelector('[role=group]')?.removeAttribute('hidden')
  show(field.hasAttribute('aria-invalid'))
}

function startAll() {
  for (const editor of document.querySelectorAll('.editor:has([role=group][hidden])')) if (editor instanceof HTMLElement) start(editor)
}

startAll()
// Adding a row replaces the form's content.
for (const form of document.forms) new MutationObserver(startAll).observe(form, { childList: true })
