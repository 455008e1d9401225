// Lets the browser save a text as a file.

/** A browser may read the file long after the click. */
const KEPT_MS = 60_000;

export function download(name: string, text: string, type = 'application/xml') {
  const href = URL.createObjectURL(new Blob([text], { type }));
  Object.assign(document.createElement('a'), { href, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(href), KEPT_MS);
}
