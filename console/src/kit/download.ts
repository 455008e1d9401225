// Lets the browser save a file.

/** A browser may read the file long after the click. */
const KEPT_MS = 60_000;

export function download(name: string, content: BlobPart, type = 'application/xml') {
  const href = URL.createObjectURL(new Blob([content], { type }));
  Object.assign(document.createElement('a'), { href, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(href), KEPT_MS);
}
