// Keeps a note that is not added yet in this tab, so that it is still there after another action has loaded the page again.

const field = document.querySelector('#form-note textarea')
if (field instanceof HTMLTextAreaElement && field.form) {
  const key = field.form.action
  const keep = () => (field.value ? sessionStorage.setItem(key, field.value) : sessionStorage.removeItem(key))
  field.value ||= sessionStorage.getItem(key) ?? ''
  keep()
  field.addEventListener('input', keep)
  field.form.addEventListener('submit', () => sessionStorage.removeItem(key))
}
