// Where we are is in the URL: path = page, query = what of it is shown.
import { computed, signal } from '@preact/signals';
import { options } from 'preact';
import { inside, prefix } from './prefix';

export const here = () => (inside(location.pathname) ?? location.pathname) + location.search;
// A node also serves the page without its prefix, and without the slash after it.
if (prefix) history.replaceState(null, '', prefix + here() + location.hash);

// Every link gets the prefix here, also those that come from the node.
const nextHook = options.vnode;
options.vnode = (vnode) => {
  const props = vnode.props as { href?: string };
  if (vnode.type === 'a' && props.href?.startsWith('/')) props.href = prefix + props.href;
  nextHook?.(vnode);
};

export const url = signal(here());
export const pages = [
  'wall',
  'cluster',
  'replication',
  'topics',
  'registry',
  'groups',
  'clients',
  'jobs',
  'alerts',
  'query',
  'targets',
  'drills',
  'history',
] as const;
export type Page = (typeof pages)[number];

/** A path that was typed or cut off may hold a "%" that escapes nothing: it then stands for itself. */
export function decode(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}

export const route = computed(() => {
  const at = new URL(url.value, location.origin);
  const [first, ...rest] = at.pathname.split('/').filter(Boolean);
  const page = (pages as readonly string[]).includes(first) ? (first as Page) : 'wall';
  return { page, name: rest.length ? decode(rest.join('/')) : '', query: at.searchParams };
});

export function navigate(to: string) {
  if (to === here()) return;
  history.pushState(null, '', prefix + to);
  url.value = here();
  window.scrollTo(0, 0);
}
/** Changes one value of the query in place; empty takes it away. */
export function setQuery(name: string, value: string) {
  const query = new URLSearchParams(location.search);
  if (value) query.set(name, value);
  else query.delete(name);
  const text = query.toString();
  history.replaceState(null, '', location.pathname + (text ? '?' + text : ''));
  url.value = here();
}
export const pathOf = (page: Page) => (page === 'wall' ? '/' : '/' + page);

window.addEventListener('popstate', () => {
  url.value = here();
});
document.addEventListener('click', (event) => {
  const link = (event.target as Element).closest?.('a');
  if (
    !link ||
    event.defaultPrevented ||
    event.button !== 0 ||
    event.metaKey ||
    event.ctrlKey ||
    event.shiftKey ||
    link.target ||
    link.getAttribute('href')?.startsWith('#')
  )
    return;
  const path = inside(link.pathname);
  if (link.origin !== location.origin || !path || path.startsWith('/v1/') || path === '/metrics') return;
  event.preventDefault();
  navigate(path + link.search);
});
