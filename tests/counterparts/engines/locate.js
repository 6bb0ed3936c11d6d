// Finds a control, scrolls to it, and returns the point at which a person would press it, or else the reason why nobody could.
async function locate({ name, selector, within, isField }) {
  const FIELDS = 'input, select, textarea, [contenteditable]';
  const CONTROLS = `${FIELDS}, a[href], button, summary, label, [role=option], [role=menuitem], [role=tab]`;
  const tidy = text => (text ?? '').replace(/\s+/g, ' ').trim();
  const isVisible = it => {
    const { width, height } = it.getBoundingClientRect();
    return width > 1 && height > 1 && it.checkVisibility({ visibilityProperty: true });
  };
  const names = it => {
    const labels = [...(it.labels ?? []), document.getElementById(it.getAttribute('aria-labelledby')), it.matches(FIELDS) ? null : it];
    return [it.getAttribute('aria-label'), ...labels.map(label => label?.innerText)].map(tidy);
  };

  const area = within ? document.querySelector(within) : (document.querySelector(':modal') ?? document);
  if (!area) return `nothing matches ${within}`;
  const visible = [...area.querySelectorAll(selector ?? (isField ? FIELDS : CONTROLS))].filter(isVisible);
  const named = matches => visible.find(it => names(it).some(matches));
  // A hint, a price or a count may follow a name.
  const control = selector ? visible[0] : (named(text => text === name) ?? named(text => text.startsWith(`${name} `)));
  if (!control) return `${location.href} has only: ${[...new Set(visible.flatMap(names))].join(' | ')}`;
  if (control.disabled) return 'it is disabled';

  const point = () => {
    const { left, top, width, height } = [...control.getClientRects()].find(box => box.width && box.height) ?? new DOMRect();
    // Typing begins in the part of a date or time that was pressed.
    const offset = control.matches('[type^=date], [type=time]') ? parseFloat(getComputedStyle(control).paddingLeft) + 8 : width / 2;
    return [Math.round(left + offset), Math.round(top + height / 2)];
  };
  const top = () => document.elementFromPoint(...point());
  // A row's link may lie over all its cells.
  const isOnTop = () => [control.matches('td') ? control.parentElement : control, ...(control.labels ?? [])].some(it => it.contains(top()));
  if (!isOnTop()) control.scrollIntoView({ block: 'center', inline: 'nearest', behavior: 'instant' });
  const before = String(point());
  await new Promise(requestAnimationFrame);
  await new Promise(requestAnimationFrame);
  if (String(point()) !== before) return 'it is moving';
  return isOnTop() ? { point: point(), control } : `it is covered by ${top()?.outerHTML.slice(0, 200)}`;
}
