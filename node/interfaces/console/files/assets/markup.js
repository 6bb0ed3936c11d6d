// Converts between stored HTML, pasted HTML and what the editor shows. Only known elements and attributes reach the page. The
// rest of a stored text waits in `data-kept` and `data-html`, and is written back. The shop cleans the result when it is saved.

const BLOCKS = 'article aside blockquote caption center col colgroup dd details div dl dt figcaption figure footer h1 h2 h3 h4 h5 h6 header hr li nav ol p pre section summary table tbody td tfoot th thead tr ul'.split(' ')
const INLINE = 'a abbr b big br cite code del em font i img ins kbd mark q s small span strike strong sub sup tt u'.split(' ')
const VIDEOS = ['iframe', 'video']
const REMOVED = ['script', 'style', 'title', 'template', 'noscript', 'select', 'textarea', 'svg', 'xml']
const VOID = ['br', 'col', 'hr', 'img']
const ATTRIBUTES = ['alt', 'colspan', 'href', 'rowspan', 'scope', 'src', 'start']
/** @type {Record<string, string | undefined>} */
const RENAMED = { b: 'strong', i: 'em', strike: 's' }
/** Word processors format with styles. */
const STYLED = Object.entries({
  strong: /(^|;)\s*font-weight:\s*(bold|[6-9]00)/,
  em: /(^|;)\s*font-style:\s*italic/,
  u: /text-decoration[^;]*underline/,
  s: /text-decoration[^;]*line-through/,
  sub: /vertical-align:\s*sub/,
  sup: /vertical-align:\s*super/,
})
const KNOWN_TAG = new RegExp(`<(!--|/?(${[...BLOCKS, ...INLINE, ...VIDEOS, ...REMOVED, 'meta'].join('|')})[\\s/>])`, 'i')

/** @param {string} text */
function escaped(text) {
  return text.replace(/&/g, '&amp;').replace(/</g, '&lt;').replace(/>/g, '&gt;')
}

/**
 * @param {string} name
 * @param {string[][]} attributes
 */
export function tag(name, attributes, inner = '') {
  const written = attributes.map(([key, value]) => ` ${key}="${escaped(value).replace(/"/g, '&quot;')}"`).join('')
  return `<${name}${written}>${VOID.includes(name) ? '' : `${inner}</${name}>`}`
}

/** @param {string} text */
export function isHtml(text) {
  return KNOWN_TAG.test(text)
}

/**
 * Parses without running or loading anything. The content security policy applies here too (Chromium's bug 1148221), so `style`
 * is renamed first.
 * @param {string} html
 */
function parse(html) {
  const template = document.createElement('template')
  template.innerHTML = html.replace(/<style\b[^]*?<\/style>/gi, '').replace(/<[a-z][^<>]*>/gi, (start) => start.replace(/\sstyle\s*=/gi, ' data-style='))
  return template.content
}

/**
 * Returns the attributes that the page may have, or else the others.
 * @param {Element} element
 */
function attributes(element, shown = true) {
  const all = [...element.attributes].map(({ name, value }) => [name === 'data-style' ? 'style' : name, value])
  return all.filter(([name]) => ATTRIBUTES.includes(name) === shown)
}

/**
 * @param {Node} node
 * @param {(element: Element) => string} convert
 */
function children(node, convert) {
  return [...node.childNodes].map((child) => (child instanceof Element ? convert(child) : child instanceof Text ? escaped(child.data) : '')).join('')
}

/**
 * Returns a box with the address of a video, or of an image that the page may not load.
 * @param {Element} element
 */
function placeholder(element) {
  const source = (element.querySelector('[src]') ?? element).getAttribute('src') || element.localName
  return tag('img', [['alt', source.slice(0, 100)], ['data-html', element.outerHTML.replaceAll(' data-style=', ' style=')]])
}

/** @param {Element} element */
function isForeign(element) {
  return VIDEOS.includes(element.localName) || (element.localName === 'img' && !/^\/(?!\/)/.test(element.getAttribute('src') ?? ''))
}

/**
 * @param {Element} element
 * @returns {string}
 */
function editable(element) {
  const [name, kept] = [element.localName, attributes(element, false)]
  if (REMOVED.includes(name)) return ''
  if (isForeign(element)) return placeholder(element)
  const inner = children(element, editable)
  if (!BLOCKS.includes(name) && !INLINE.includes(name)) return inner
  return tag(name, attributes(element).concat(kept.length ? [['data-kept', JSON.stringify(kept)]] : []), inner)
}

/** @param {string} text Plain text or HTML. */
export function fromStored(text) {
  if (isHtml(text)) return children(parse(text), editable)
  return text.split(/\n{2,}/).map((lines) => `<p>${escaped(lines).replace(/\n/g, '<br>') || '<br>'}</p>`).join('')
}

/**
 * Returns an element without what the browser adds while editing.
 * @param {Element} element
 * @returns {string}
 */
function stored(element) {
  const [name, inner] = [RENAMED[element.localName] ?? element.localName, children(element, stored)]
  const all = attributes(element).concat(JSON.parse(element.getAttribute('data-kept') ?? '[]'))
  const hasBlocks = element.querySelector(BLOCKS.join())
  if (name === 'br') return element.nextSibling || INLINE.includes(element.parentElement?.localName ?? '') ? '<br>' : ''
  if (!inner.replaceAll('<br>', '').trim() && ![...VOID, 'td', 'th', 'tr'].includes(name)) return INLINE.includes(name) ? inner : ''
  if ((name === 'p' && hasBlocks) || (['span', 'font'].includes(name) && !all.length)) return inner
  return element.getAttribute('data-html') ?? tag(name === 'div' && !all.length && !hasBlocks ? 'p' : name, all, inner)
}

/** @param {Element} area */
export function toStored(area) {
  // Browsers type a no-break space at the end of a text. One between two words is meant.
  return children(area, stored).replace(/(?<=^|[\s>])\u00a0|\u00a0(?=$|[\s<])/g, ' ')
}

/**
 * Word has no lists, only paragraphs with a level and a marker. Google Docs puts an inner list beside its item.
 * @param {DocumentFragment} root
 */
function repairLists(root) {
  /** @type {Element[]} */
  let open = []
  for (const paragraph of root.querySelectorAll('p[data-style*="mso-list"]')) {
    const level = Number(paragraph.getAttribute('data-style')?.match(/level([1-9])/)?.[1])
    const marker = paragraph.querySelector('[data-style*="Ignore"]')
    if (!level) continue
    const kind = /^\s*\(?\w+[.)]/.test(marker?.textContent ?? '') ? 'ol' : 'ul'
    open = paragraph.previousElementSibling === open[0] ? open.slice(0, open[level - 1]?.localName === kind ? level : level - 1) : []
    while (open.length < level) {
      const list = root.ownerDocument.createElement(kind)
      if (open.length) open.at(-1)?.append(list)
      else paragraph.before(list)
      open.push(list)
    }
    marker?.remove()
    open.at(-1)?.appendChild(root.ownerDocument.createElement('li')).append(paragraph)
  }
  for (const list of root.querySelectorAll('li + ul, li + ol')) list.previousElementSibling?.append(list)
}

/**
 * Keeps the structure and the emphasis. Fonts and colours are the theme's.
 * @param {Element} element
 * @returns {string}
 */
function pasted(element) {
  const [name, style] = [RENAMED[element.localName] ?? element.localName, element.getAttribute('data-style') ?? '']
  const moved = element.getAttribute('data-html')
  if (moved) return fromStored(moved)
  if (REMOVED.includes(name) || name === 'colgroup' || element.matches('br.Apple-interchange-newline')) return ''
  if (isForeign(element)) return placeholder(element)
  let inner = children(element, pasted)
  for (const [mark, pattern] of element.querySelector(BLOCKS.join()) ? [] : STYLED) {
    const isImplied = mark === name || (mark === 'u' && element.closest('a')) || (mark === 'strong' && element.closest('h1, h2, h3, h4, th'))
    if (pattern.test(style) && !isImplied) inner = tag(mark, [], inner)
  }
  // Google Docs wraps everything in a `b` that is not bold.
  const isWrapper = element.matches('span, font, a:not([href])') || (name === 'strong' && /(^|;)\s*font-weight:\s*(normal|400)/.test(style))
  const isAlone = element.matches('li > p:only-of-type, td > p:only-child, th > p:only-child')
  return isWrapper || isAlone || ![...BLOCKS, ...INLINE].includes(name) ? inner : tag(name === 'h1' ? 'h2' : name, attributes(element), inner)
}

/**
 * @param {string} html
 * @param {(source: string) => Promise<string | undefined>} place Returns the address that an image gets, or nothing to leave it out.
 */
export async function fromPasted(html, place) {
  const root = parse(html)
  repairLists(root)
  for (const image of root.querySelectorAll('img[src]')) {
    const source = await place(image.getAttribute('src') ?? '')
    if (source) image.setAttribute('src', source)
    else image.remove()
  }
  return children(root, pasted).trim()
}
