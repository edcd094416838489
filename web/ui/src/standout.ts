// Which of several rows or windows a user is looking for: the one whose figure stands out. Pure.
import type { PastRow } from './frame';
import { layoutOf } from './layouts';
import type { Results } from './past';
import type { Sought } from './windowlink';

const hasKey = (keys: string[], values: string[], key: Sought['key']) =>
  Object.entries(key).every(([name, value]) => values[keys.indexOf(name)] === value);

/** The first row with the key. An alert's labels do not tell an empty text from NULL, so NULL may stand for that, too. */
export function rowOfKey(keys: string[], rows: PastRow[], key: Sought['key']) {
  const asLabels = (row: PastRow) => row.key.map((value) => value || 'NULL');
  return rows.find((row) => hasKey(keys, row.key, key)) ?? rows.find((row) => hasKey(keys, asLabels(row), key));
}

/** The rows by their highest value of a column. For an error rate, more errors matter more than a higher share. */
export function highestFirst(results: Results, column: string): PastRow[] {
  const layout = layoutOf(results);
  const m = results.metrics.indexOf(column === layout.error_rate ? layout.errors! : column);
  const valueOf = (row: PastRow) => Number(row.max[m] ?? -Number.MAX_VALUE);
  return [...results.rows].sort((a, b) => valueOf(b) - valueOf(a));
}

/** Reads the rows that end in (from, to], with the windows of a step as one row. */
type Read = (from: number, to: number, step: number) => Promise<Results>;

/** The rows of a key that end in (from, end], in up to 200 steps, and the one window that stands out. */
export async function windowsOf({ key, column, from = 0, end }: Sought, read: Read) {
  let listed: PastRow[] | undefined;
  // Fewer steps leave room for more keys.
  for (let steps = 200; ; steps = 8) {
    const step = Math.ceil((end - from) / steps);
    const results = await read(from, end, step);
    const ofKey = (row: PastRow) => hasKey(results.keys, row.key, key);
    const highest = highestFirst(results, column).find(ofKey);
    if (!highest && steps > 8 && results.caveats.includes('keys')) continue;
    listed ??= results.rows.filter(ofKey);
    if (!highest || highest.windows === 1 || step === 1) return { listed, highest };
    from += Math.floor((highest.end_ms - from - 1) / step) * step;
    end = highest.end_ms;
  }
}
