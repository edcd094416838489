// Spaces out the redraws for live data, so that a slow browser still has time for responses and input.
import { batch, type Signal } from '@preact/signals';

const restMaxMs = 1000;
const due = new Set<Signal<number>>();
let resting = false;

function flush() {
  resting = due.size > 0;
  if (!resting) return;
  const began = performance.now();
  const versions = [...due];
  due.clear();
  batch(() => versions.forEach((version) => version.value++));
  // Once the frame is painted, the page rests for as long as that took.
  const rest = () => setTimeout(flush, Math.min(restMaxMs, performance.now() - began));
  requestAnimationFrame(() => setTimeout(rest));
}

/** Counts a version up: at once if that is its first change or the page is idle, otherwise with the next redraw. */
export function redraw(version: Signal<number>) {
  if (version.peek() === 0) version.value++;
  else due.add(version);
  if (!resting) flush();
}

export const cancelRedraw = (version: Signal<number>) => due.delete(version);
