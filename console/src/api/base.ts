// A proxy may serve the console below a path. All other code writes its addresses as if there were none.

/** That path. The scripts lie in its folder `assets`. */
export const base = /^https?:\/\/[^/]+(.*)\/assets\/[^/]*$/.exec(import.meta.url)?.[1] ?? '';

/** An address as the browser needs it. */
export const outer = (url: string) => (/^\/(?!\/)/.test(url) ? base + url : url);

/** The other way. Null for an address outside the console. */
export function inner(href: string) {
  const url = new URL(href);
  if (url.origin !== new URL(location.href).origin || !`${url.pathname}/`.startsWith(`${base}/`)) return null;
  url.pathname = url.pathname.slice(base.length) || '/';
  return url;
}
