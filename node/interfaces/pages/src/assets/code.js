// Fills in the code from the link of the mail. It is in the fragment of the address, which browsers never send.

function fill() {
  const code = new URLSearchParams(location.hash.slice(1)).get("c");
  const field = document.getElementById("code");
  if (!code || !(field instanceof HTMLInputElement)) return;
  field.value = code;
  // Neither the history nor a shared link keeps the code.
  history.replaceState(null, "", location.pathname + location.search);
  field.form?.querySelector("button")?.focus();
}

fill();
addEventListener("hashchange", fill);
