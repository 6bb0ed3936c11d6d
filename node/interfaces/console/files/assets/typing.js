// Tells the keys that write text from those that give commands.

/**
 * Returns whether a key belongs to an input method. Safari ends the composition before it reports the Enter that confirms it.
 * @param {KeyboardEvent} event
 */
export function isComposing(event) {
  return event.isComposing || event.keyCode === 229
}

/**
 * Returns whether Ctrl or Command is held. Windows reports AltGr, which types characters, as Ctrl and Alt.
 * @param {KeyboardEvent} event
 */
export function hasControl(event) {
  return (event.ctrlKey || event.metaKey) && !event.altKey
}

/** @param {EventTarget | null} target */
export function takesText(target) {
  return target instanceof HTMLElement && (target.isContentEditable || target.matches('input:not([type=checkbox], [type=radio]), select, textarea'))
}
