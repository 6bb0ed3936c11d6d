// Tells the shop when a file was last saved, so that its import keeps later changes.

document.addEventListener('formdata', (event) => {
  if (!(event instanceof FormDataEvent)) return
  const file = event.formData.get('file')
  if (file instanceof File) event.formData.set('_made_at', String(file.lastModified))
})
