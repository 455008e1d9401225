// The address in the browser says which page is shown. Plain links change it without a new load.

import { signal } from '@preact/signals';
import { useEffect } from 'preact/hooks';

export const address = signal(new URL(location.href));

export function go(to: string, replaces = false) {
  history[replaces ? 'replaceState' : 'pushState'](null, '', to);
  address.value = new URL(location.href);
}

export const parameter = (name: string) => address.value.searchParams.get(name) ?? '';

/** Changes parameters of the present page. An empty one is left out. */
export function setParameters(values: Record<string, string>) {
  const to = new URL(address.value);
  for (const [name, value] of Object.entries(values)) {
    if (value) to.searchParams.set(name, value);
    else to.searchParams.delete(name);
  }
  go(to.href, true);
}

export function useTitle(title: string) {
  useEffect(() => void (document.title = `${title} · Quorate`), [title]);
}

addEventListener('popstate', () => (address.value = new URL(location.href)));
addEventListener('click', event => {
  const link = (event.target as Element).closest?.('a');
  const isPlain = !(event.defaultPrevented || event.metaKey || event.ctrlKey || event.shiftKey);
  if (!link || !isPlain || link.target || link.origin !== location.origin || link.protocol === 'blob:') return;
  if (/^\/(v1|auth)\//.test(link.pathname)) return;
  event.preventDefault();
  go(link.href);
});
