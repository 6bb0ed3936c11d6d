// Runs outside checkers on pages of a storefront: `node storefront_judges.mjs CHROMIUM SHOP_URL whole|sample MEASURED_PATH... < PAGES`.
// The input is a JSON object of HTML by path. Prints the findings and Lighthouse's scores as one line of JSON.

import { json } from 'node:stream/consumers'

import Validator from '@adobe/structured-data-validator'
import Extractor from '@marbec/web-auto-extractor'
import { launch } from 'chrome-launcher'
import { HtmlValidate } from 'html-validate'
import lighthouse from 'lighthouse'
import { LinkChecker } from 'linkinator'

const [chromePath, shop, size, ...measured] = process.argv.slice(2)
const pages = await json(process.stdin)
const findings = []
let structured = 0

const html = new HtmlValidate({ extends: ['html-validate:recommended'] })
for (const [path, text] of Object.entries(pages)) {
  for (const message of (await html.validateString(text)).results.flatMap((result) => result.messages)) {
    findings.push(`${path}:${message.line} ${message.ruleId}: ${message.message}`)
  }
  const data = new Extractor({ addLocation: true, embedSource: ['rdfa', 'microdata'] }).parse(text)
  structured += Object.keys(data.jsonld).length
  const issues = await new Validator().validate(data)
  findings.push(...issues.filter((issue) => issue.severity === 'ERROR').map((issue) => `${path}: ${issue.issueMessage}`))
}

// Linkinator starts all requests at once, whatever its `concurrency` says, and a node sheds such a load.
const fetchNow = fetch
let last = Promise.resolve()
globalThis.fetch = (...request) => {
  const response = last.then(() => fetchNow(...request))
  last = response.catch(() => {})
  return response
}
// Images are left out, because the node would scale each to every width. So are the variants of all but the measured product.
const isVariant = (url) => url.includes('?variant=') && !measured.includes(new URL(url).pathname)
const linksToSkip = async (url) => !url.startsWith(shop) || url.includes('/store/v1/images/') || isVariant(url)
const reach = size === 'whole' ? { path: shop, recurse: true } : { path: measured.map((path) => shop + path) }
const { links } = await new LinkChecker().check({ ...reach, cleanUrls: true, linksToSkip })
findings.push(...links.filter((link) => link.state === 'BROKEN').map((link) => `${link.parent}: ${link.url} returns ${link.status}`))

const quiet = ['--disable-background-networking', '--disable-component-update', '--disable-quic', '--no-first-run']
const chrome = await launch({ chromePath, chromeFlags: ['--headless', '--no-sandbox', '--disable-gpu', ...quiet] })
const scores = {}
try {
  for (const path of measured) {
    const { lhr } = await lighthouse(shop + path, { port: chrome.port, logLevel: 'error' })
    scores[path] = Object.fromEntries(Object.values(lhr.categories).map(({ id, score }) => [id, Math.round(score * 100)]))
    const judged = Object.values(lhr.categories).filter(({ id }) => id !== 'performance').flatMap(({ auditRefs }) => auditRefs)
    const failed = judged.filter(({ id, weight }) => weight > 0 && (lhr.audits[id].score ?? 1) < 1)
    findings.push(...failed.map(({ id }) => `${path}: ${id} ${JSON.stringify(lhr.audits[id].details?.items?.slice(0, 2))}`))
  }
} finally {
  chrome.kill()
}
console.log(JSON.stringify({ findings, structured, links: links.filter((link) => link.state === 'OK').length, scores }))
