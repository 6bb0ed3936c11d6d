// Puts a menu at its button, and makes dialogs modal. Without it, both open in the middle of the window.

/** The distance from the button and from the window's edges, in pixels. */
const GAP = 4

function place() {
  const menu = document.querySelector('.menu:popover-open')
  const button = menu?.previousElementSibling?.getBoundingClientRect()
  if (!(menu instanceof HTMLElement) || !button) return
  const { width, height } = menu.getBoundingClientRect()
  const lowest = innerHeight - height - GAP
  const top = [button.bottom + GAP, button.top - GAP - height].find((top) => top >= GAP && top <= lowest) ?? lowest
  menu.style.setProperty('--menu-top', `${top}px`)
  menu.style.setProperty('--menu-left', `${button.right - width >= GAP ? button.right - width : button.left}px`)
}

// By the next frame the menu has a size, and has not been painted yet.
for (const type of ['beforetoggle', 'scroll', 'resize']) addEventListener(type, () => requestAnimationFrame(place), true)

addEventListener('click', (event) => {
  const button = event.target instanceof Element ? event.target.closest('[popovertarget]') : null
  const dialog = button && document.getElementById(button.getAttribute('popovertarget') ?? '')
  if (!(dialog instanceof HTMLDialogElement) || dialog.matches(':popover-open')) return
  event.preventDefault()
  if (dialog.open) dialog.close()
  else dialog.showModal()
})
