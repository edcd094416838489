// The events that charts mark: those that the cluster channel brings, and older ones on request.
import { signal } from '@preact/signals';
import { read } from './request';
import { channel } from './store';
import type { EventView } from './types';

const keptMax = 5000;
const known = new Map<string, EventView>();
/** Oldest first. */
export const marks = signal<EventView[]>([]);

function add(events: EventView[]) {
  const before = known.size;
  for (const e of events) known.set(`${e.time_ms} ${e.text}`, e);
  if (known.size === before) return;
  for (const key of known.keys()) if (known.size > keptMax) known.delete(key);
  marks.value = [...known.values()].sort((a, b) => a.time_ms - b.time_ms);
}
channel('cluster').version.subscribe(() => add(channel('cluster').list<EventView>('event/')));

let asked: { from: number; to?: number }[] = [];
/** Loads the events between two times, or from the first until now, unless that has been done. */
export function wantMarks(fromMs: number, to?: number) {
  const from = Math.max(0, to ? fromMs : fromMs - (fromMs % 3_600_000));
  if (asked.some((a) => a.to === to && a.from <= from)) return;
  const mine = { from, to };
  asked = [...asked.slice(-20), mine];
  read<{ events: EventView[] }>(`/v1/history?limit=1000&from_ms=${from}${to ? `&to_ms=${to}` : ''}`).then(
    ({ events }) => add(events),
    () => setTimeout(() => (asked = asked.filter((a) => a !== mine)), 10_000),
  );
}
