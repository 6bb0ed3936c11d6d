// Connects the preview of a draft with the console's editor, which frames it. Shoppers never load this script.

/**
 * The page's policy lets only the console frame it, so no other origin can get the message.
 * @param {object} message
 */
const tell = (message) => parent.postMessage(message, '*')

/** @type {Animation | undefined} */
let outline

const DARK = '(prefers-color-scheme: dark)'
/** @type {{ rules: MediaList[], sources: HTMLSourceElement[] } | undefined} */
let darkParts

/**
 * In Safari, a framed page follows the device instead of its frame.
 * @param {boolean} isDark
 */
function setScheme(isDark) {
  const root = document.documentElement
  if (!darkParts && (matchMedia(DARK).matches === isDark || !getComputedStyle(root).colorScheme.includes('light dark'))) return
  const rules = [...document.styleSheets].filter(({ href }) => href?.startsWith(location.origin)).flatMap((sheet) => [...sheet.cssRules])
  darkParts ??= {
    rules: rules.flatMap((rule) => (rule instanceof CSSMediaRule && rule.media.mediaText === DARK ? [rule.media] : [])),
    sources: [...document.querySelectorAll('source')].filter(({ media }) => media === DARK),
  }
  const query = isDark ? 'all' : 'not all'
  for (const media of darkParts.rules) media.mediaText = query
  for (const source of darkParts.sources) source.media = query
  root.style.colorScheme = isDark ? 'dark' : 'light'
}

/** @param {{ y?: number, section?: string, reveal?: boolean, isDark?: boolean }} wanted */
function show({ y, section, reveal, isDark }) {
  if (isDark !== undefined) setScheme(isDark)
  if (y !== undefined) scrollTo({ top: y, behavior: 'instant' })
  const element = section ? document.getElementById(section) : null
  outline?.cancel()
  outline = element?.animate({ outline: '2px solid #2f7bf5', outlineOffset: '-2px' }, { fill: 'forwards' })
  if (!element || !reveal) return
  const { top, bottom, height } = element.getBoundingClientRect()
  const behavior = matchMedia('(prefers-reduced-motion)').matches ? 'instant' : 'smooth'
  // Unlike this, `scrollIntoView` would also scroll the editor.
  if (top < 0 || bottom > innerHeight) scrollBy({ top: top - Math.max(80, (innerHeight - height) / 2), behavior })
}

if (parent !== window) {
  // The checkout saves its input outside the preview, where a closed shop asks for its password on a page that cannot be framed.
  document.querySelector('[data-checkout]')?.toggleAttribute('inert', true)
  tell({ path: decodeURI(location.pathname), y: scrollY })
  addEventListener('scroll', () => tell({ y: scrollY }))
  addEventListener('click', ({ target }) => {
    const section = target instanceof Element && !target.closest('a') ? target.closest('[id^="section-"]') : null
    if (section) tell({ section: section.id.slice('section-'.length) })
  })
  addEventListener('message', (/** @type {MessageEvent<object>} */ { source, data }) => {
    if (source === parent) show(data)
  })
}
