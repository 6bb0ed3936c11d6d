// Opens the print dialog once the page has its images.

addEventListener('load', () => print())
