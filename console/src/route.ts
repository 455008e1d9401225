// The address in the browser says which page is shown. Plain links change it without a new load.

import { signal } from '@preact/signals';
import { options, type VNode } from 'preact';
import { useEffect } from 'preact/hooks';
import { base, inner, outer } from './api/base';

// A node that is opened without its proxy has the console below the same path.
if (!inner(location.href)) history.replaceState(null, '', base + location.pathname + location.search + location.hash);

const here = () => inner(location.href) ?? new URL(location.href);
export const address = signal(here());

export function go(to: string, replaces = false) {
  const { pathname, search, hash } = new URL(to, address.peek());
  history[replaces ? 'replaceState' : 'pushState'](null, '', base + pathname + search + hash);
  address.value = here();
}

// Links and pictures get the path too, so that they also work in a new tab.
const next = options.vnode;
options.vnode = (node: VNode<{ href?: unknown; src?: unknown }>) => {
  const name = node.type === 'a' ? 'href' : node.type === 'img' ? 'src' : null;
  const url = name && node.props[name];
  if (name && typeof url === 'string') node.props[name] = outer(url);
  next?.(node);
};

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

addEventListener('popstate', () => (address.value = here()));
addEventListener('click', event => {
  const link = (event.target as Element).closest?.('a');
  const isPlain = !(event.defaultPrevented || event.metaKey || event.ctrlKey || event.shiftKey);
  if (!link?.href || !isPlain || link.target || link.protocol === 'blob:') return;
  const to = inner(link.href);
  if (!to || /^\/(v1|auth)\//.test(to.pathname)) return;
  event.preventDefault();
  go(to.href);
});
