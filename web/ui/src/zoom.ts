// The time that all charts of a page are zoomed to. It is in the URL, as `zoom=FROM_TO` in milliseconds.
import { computed } from '@preact/signals';
import { route, setQuery } from './router';

const asked = computed(() => route.value.query.get('zoom') ?? '');
export const zoom = computed(() => {
  const [, from, to] = (/^(-?\d{1,15})_(-?\d{1,15})$/.exec(asked.value) ?? []).map(Number);
  return from < to ? { from, to } : null;
});

/** Each zoom is a step of the browser's history, so that Back undoes it. */
export function zoomTo(fromMs: number, toMs: number) {
  history.pushState(null, '', location.href);
  setQuery('zoom', `${Math.floor(fromMs)}_${Math.ceil(Math.max(toMs, fromMs + 1000))}`);
}
export const resetZoom = () => setQuery('zoom', '');
