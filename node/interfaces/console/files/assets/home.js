// Loads the sales of a shop with so many orders that summing them would hold up its home page.

import { morph, parse, released } from './update.js'

async function loadSales() {
  const response = await fetch('/console?sales=true')
  const [shown, fresh] = [document, await parse(response)].map((page) => page.querySelector('.card.sales'))
  await released()
  if (shown && fresh) morph(shown, fresh)
}

// After a failure, the card's link remains.
loadSales().catch(() => {})
