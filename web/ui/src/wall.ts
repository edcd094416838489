// Which table of results the wall shows, and whether its figures are current. Pure.
import type { Row, TableSeries } from './frame';
import { hasLayout } from './layouts';
import type { JobView } from './types';

/** A job that writes a row only now and then must not make the wall jump. */
const RANK_PATIENCE_MS = 120_000;

/** Clocks differ a little. */
const aheadMaxMs = 60_000;

/**
 * Whether the table takes the row; if so, its newest window follows. A window that has not begun yet has a wrong time,
 * and would keep the wall there. So such rows are shown only until the table has others.
 */
export function admitRow(table: TableSeries, { start, end }: Pick<Row, 'start' | 'end'>, now: number): boolean {
  const ahead = start > now + aheadMaxMs;
  if (ahead && table.ahead === false) return false;
  if (!ahead && table.ahead && table.newestEnd > end) {
    table.keys.clear();
    table.newestEnd = end;
  }
  table.ahead = ahead;
  table.newestEnd = Math.max(table.newestEnd, end);
  return true;
}

/** The length of the table's windows, in milliseconds. */
export function windowOf(table: TableSeries) {
  const [first] = table.keys.values();
  const row = first?.rows.at(-1);
  return row ? row.end - row.start : 0;
}

/** How old the newest results are, if a job at work would have newer ones; otherwise null. */
export function ageOf(table: TableSeries, job: JobView | undefined, now: number, patienceMs = 10_000): number | null {
  const age = now - table.newestEnd;
  if (job && !job.handover && job.state !== 'running' && job.state !== 'backfilling') return Math.max(0, age);
  return age > Math.max(patienceMs, 3 * windowOf(table) + 5000) ? age : null;
}

/**
 * Tables with fresh results come first, then the others from new to old. Among fresh ones, those with a layout come first,
 * and then the oldest job: one that is added later does not take the wall over.
 */
export function ranked(all: TableSeries[], jobOf: (table: TableSeries) => JobView | undefined, now: number) {
  const age = (s: TableSeries) => ageOf(s, jobOf(s), now, RANK_PATIENCE_MS) ?? -1;
  const created = (s: TableSeries) => jobOf(s)?.created_ms ?? Number.MAX_VALUE;
  return all
    .filter((s) => s.keys.size)
    .sort(
      (a, b) =>
        age(a) - age(b) ||
        Number(hasLayout(b.schema)) - Number(hasLayout(a.schema)) ||
        created(a) - created(b) ||
        a.schema.job.localeCompare(b.schema.job) ||
        a.schema.table.localeCompare(b.schema.table),
    );
}
