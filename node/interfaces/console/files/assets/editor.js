// Edits a text with its formatting, images and tables. The text area remains the field that is sent.

import { fromPasted, fromStored, isHtml, tag, toStored } from './markup.js'
import { takesText } from './typing.js'
import { parse, released } from './update.js'

const UPLOAD_WITHIN = 600_000
const NEW_TABLE = `<table><tbody><tr>${'<th><br></th>'.repeat(2)}</tr>${`<tr>${'<td><br></td>'.repeat(2)}</tr>`.repeat(2)}</tbody></table>`

/**
 * Stores an image, and returns its address.
 * @param {Blob} file
 */
async function upload(file) {
  const body = new FormData()
  body.set('_key', `${Date.now()}-${Math.random()}`)
  body.set('images', file)
  const response = await fetch('/console/products/images', { method: 'POST', body, signal: AbortSignal.timeout(UPLOAD_WITHIN) })
  const url = (await parse(response)).querySelector('[name=_uploaded]')?.getAttribute('value')
  if (!url) throw new Error('the image was refused')
  return url
}

/** @param {string} url A `data:` URL in base64. */
async function decode(url) {
  return new Blob([Uint8Array.from(atob(url.split(',')[1]), (letter) => letter.charCodeAt(0))])
}

/**
 * @param {HTMLTableCellElement} cell
 * @param {string | null} change
 */
function changeTable(cell, change) {
  const [table, row, at] = [cell.closest('table'), cell.closest('tr'), cell.cellIndex]
  if (!table || !row) return
  if (change === 'addRow') row.insertAdjacentHTML('afterend', tag('tr', [], '<td><br></td>'.repeat(row.cells.length)))
  if (change === 'deleteRow') row.remove()
  for (const { cells } of table.rows) {
    if (change === 'addColumn') cells[at]?.insertAdjacentHTML('afterend', tag(cells[at].localName, [], '<br>'))
    if (change === 'deleteColumn') cells[at]?.remove()
  }
  if (!table.querySelector('td, th')) table.remove()
}

/** @param {HTMLElement} editor */
function start(editor) {
  const [field, area, source] = [editor.querySelector('textarea'), editor.querySelector('[role=textbox]'), editor.querySelector('[data-source]')]
  if (!field || !(area instanceof HTMLElement) || !source || field.matches(':disabled')) return
  let isPlain = false
  /** @type {Range | undefined} The last selection in the text. */
  let range
  /** @type {HTMLTableCellElement | undefined} */
  let cell

  /** @type {(name: string, isShown: boolean) => void} */
  const say = (name, isShown) => editor.querySelector(`[data-says=${name}]`)?.toggleAttribute('hidden', !isShown)
  const changed = () => area.dispatchEvent(new Event('input', { bubbles: true }))
  const leaveOut = () => void say('failed', true)
  const tidy = () => {
    // The caret needs a place behind a table.
    if (area.lastElementChild?.matches('table, div:has(> table:last-child)')) area.insertAdjacentHTML('beforeend', '<p><br></p>')
    say('foreign', Boolean(area.querySelector('[data-html^="<img"]')))
  }

  /** @param {boolean} isSource */
  const show = (isSource) => {
    isPlain = !isHtml(field.value)
    if (!isSource) area.innerHTML = fromStored(field.value)
    area.hidden = isSource
    field.hidden = !isSource
    source.setAttribute('aria-pressed', String(isSource))
    for (const button of editor.querySelectorAll('[data-format], [data-table]')) button.toggleAttribute('disabled', isSource)
    tidy()
  }

  /** @param {() => Promise<string>} make Returns the HTML, after uploading its images. */
  const insert = async (make) => {
    const before = document.activeElement
    say('failed', false)
    say('busy', true)
    const html = await make()
    await released()
    say('busy', false)
    if (!html) return
    if (area.hidden || !area.isConnected) return leaveOut()
    const focused = document.activeElement
    if (focused !== area) {
      area.focus()
      if (range) getSelection()?.setBaseAndExtent(range.startContainer, range.startOffset, range.endContainer, range.endOffset)
    }
    document.execCommand('insertHTML', false, html)
    // The writer may have gone on to another field during an upload.
    if (focused !== before && focused instanceof HTMLElement && takesText(focused)) focused.focus()
  }

  /** @param {File[]} files */
  const insertImages = (files) =>
    insert(async () => {
      let html = ''
      for (const file of files) html += (await upload(file).then((url) => tag('img', [['alt', ''], ['src', url]]), leaveOut)) ?? ''
      return html
    })

  /** @param {string} url The source of a pasted image. Word names a file that a page cannot read. */
  const place = async (url) => {
    if (url.startsWith('data:')) return decode(url).then(upload).catch(leaveOut)
    if (url.startsWith(`${location.origin}/`)) return url.slice(location.origin.length)
    return /^(https?:|\/)/.test(url) ? url : leaveOut()
  }

  area.addEventListener('input', () => {
    const html = toStored(area)
    const text = html.replace(/<\/p>|<br>/g, (end) => (end === '<br>' ? '\n' : '\n\n')).replace(/<p>/g, '').replace(/&amp;/g, '&').trim()
    // Plain text stays plain until it is formatted.
    field.value = !text || (isPlain && !/<|&[lg]t;/.test(text)) ? text : /</.test(html) ? html : `<p>${html}</p>`
    tidy()
  })
  area.addEventListener('paste', (event) => {
    event.preventDefault()
    const [html, text] = ['text/html', 'text/plain'].map((type) => event.clipboardData?.getData(type))
    const files = [...(event.clipboardData?.files ?? [])]
    // Office programs add a picture of the copied text.
    if (files.length && !(html && text)) void insertImages(files)
    else if (html) void insert(() => fromPasted(html, place))
    else document.execCommand('insertText', false, text)
  })
  area.addEventListener('drop', (event) => {
    event.preventDefault()
    void insertImages([...(event.dataTransfer?.files ?? [])])
  })
  area.addEventListener('dblclick', ({ target }) => {
    if (!(target instanceof HTMLImageElement) || !target.src) return
    target.alt = prompt(area.dataset.alt, target.alt) ?? target.alt
    changed()
  })
  document.addEventListener('selectionchange', () => {
    const node = getSelection()?.anchorNode
    if (!node || !area.contains(node)) return
    range = getSelection()?.getRangeAt(0).cloneRange()
    const found = (node instanceof Element ? node : node.parentElement)?.closest('td, th')
    // With merged cells, a cell's position does not tell its column.
    const isMerged = found?.closest('table')?.querySelector('[colspan]:not([colspan="1"]), [rowspan]:not([rowspan="1"])')
    cell = found instanceof HTMLTableCellElement && !isMerged ? found : undefined
    say('table', Boolean(cell))
  })
  // Safari drops the selection when a button is pressed.
  for (const button of editor.querySelectorAll('[data-format], [data-table]')) button.addEventListener('mousedown', (event) => event.preventDefault())
  source.addEventListener('click', () => show(!area.hidden))
  editor.querySelector('label')?.addEventListener('click', () => area.focus())

  const picker = Object.assign(document.createElement('input'), { type: 'file', accept: 'image/png,image/jpeg,image/webp,image/gif,image/avif', multiple: true })
  picker.addEventListener('change', () => {
    void insertImages([...(picker.files ?? [])])
    picker.value = ''
  })
  for (const button of editor.querySelectorAll('[data-format]')) {
    button.addEventListener('click', () => {
      const command = button.getAttribute('data-format') ?? ''
      if (command === 'image') return picker.click()
      if (command === 'table') return void insert(async () => NEW_TABLE)
      const heading = document.queryCommandValue('formatBlock') === 'h2' ? 'p' : 'h2'
      const value = command === 'createLink' ? prompt(button.getAttribute('title') ?? '', 'https://') : heading
      area.focus()
      if (value !== null) document.execCommand(value ? command : 'unlink', false, value)
    })
  }
  for (const button of editor.querySelectorAll('[data-table]')) {
    button.addEventListener('click', () => {
      if (cell) changeTable(cell, button.getAttribute('data-table'))
      area.focus()
      changed()
    })
  }
  editor.querySelector('[role=group]')?.removeAttribute('hidden')
  show(field.hasAttribute('aria-invalid'))
}

function startAll() {
  for (const editor of document.querySelectorAll('.editor:has([role=group][hidden])')) if (editor instanceof HTMLElement) start(editor)
}

startAll()
addEventListener('rowadded', startAll)
