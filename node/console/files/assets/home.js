// Loads the sales of a shop with so many orders that summing them would hold up its home page.

async function loadSales() {
  const response = await fetch('/console?sales=true')
  const card = new DOMParser().parseFromString(await response.text(), 'text/html').querySelector('.card.sales')
  if (card) document.querySelector('.card.sales')?.replaceWith(card)
}

// After a failure, the card's link remains.
loadSales().catch(() => {})
