// Result rows of jobs, as they come; frame.ts makes columns of them.
import { signal } from '@preact/signals';
import { subscribe, type Message, type SeriesRow, type SeriesTable } from './live';
import type { Row, TableSeries } from './frame';
import { redraw } from './redraw';
import { nodeTime } from './status';
import { channel, paused } from './store';
import { admitRow } from './wall';

/** Older rows are read from the job's topic (past.ts). */
export const keepMs = 3_600_000;

export const tables = new Map<number, TableSeries>();
export const seriesVersion = signal(0);
export const seriesLoaded = signal(false);
/** For the browser test. */
export const seriesStats = { rows: 0 };
let missed = false;
/** How far the node's clock is ahead of the browser's. A hidden page gets rows, but not the node's time. */
let clockOffsetMs = 0;
/** Rows whose time has not come yet, such as those of a sender whose clock is some minutes fast. */
const early: SeriesRow[] = [];
const earlyMax = 10_000;

function putTable(schema: SeriesTable) {
  const known = tables.get(schema.t);
  if (known) known.schema = schema;
  else tables.set(schema.t, { schema, keys: new Map(), newestEnd: -Infinity });
  // The same table under a new number: its columns changed.
  for (const [t, other] of tables) {
    if (t !== schema.t && other.schema.job === schema.job && other.schema.table === schema.table) tables.delete(t);
  }
}

/** Keys that have not been seen for as long as rows are kept go when new ones come. */
function forgetKeys(table: TableSeries) {
  if (table.keys.size % 100 !== 99) return;
  for (const [id, { rows }] of table.keys)
    if (rows[rows.length - 1].end < table.newestEnd - keepMs) table.keys.delete(id);
}

function rowOf(start: number, end: number, metrics: SeriesRow[4]): Row {
  if (!metrics.some((m) => typeof m === 'string')) return { start, end, metrics: metrics as Row['metrics'] };
  const exact: Record<number, string> = {};
  metrics.forEach((m, i) => {
    if (typeof m === 'string') exact[i] = m;
  });
  return { start, end, metrics: metrics.map((m) => (m === null ? null : Number(m))), exact };
}

function putRow(given: SeriesRow) {
  const [t, keys, start, end, metrics] = given;
  const table = tables.get(t);
  if (!table) return;
  const now = Date.now() + clockOffsetMs;
  if (!admitRow(table, { start, end }, now)) {
    if (start < now + keepMs && early.length < earlyMax) early.push(given);
    return;
  }
  const id = JSON.stringify(keys);
  let series = table.keys.get(id);
  if (!series) {
    forgetKeys(table);
    series = { label: keys.length ? keys.join(' · ') : table.schema.table, key: keys, rows: [] };
    table.keys.set(id, series);
  }
  const { rows } = series;
  let at = rows.length;
  while (at > 0 && (rows[at - 1].end > end || (rows[at - 1].end === end && rows[at - 1].start > start))) at--;
  const row = rowOf(start, end, metrics);
  if (at > 0 && rows[at - 1].end === end && rows[at - 1].start === start) rows[at - 1] = row;
  else rows.splice(at, 0, row);
  if (rows[0].end < table.newestEnd - keepMs * 1.1)
    rows.splice(
      0,
      rows.findIndex((r) => r.end >= table.newestEnd - keepMs),
    );
  seriesStats.rows++;
}

function onMessage(m: Message) {
  early.splice(0).forEach(putRow);
  if (m.op === 'snapshot') {
    early.length = 0;
    tables.clear();
    m.tables?.forEach(putTable);
    m.rows?.forEach(putRow);
    seriesLoaded.value = true;
  }
  for (const change of m.changes ?? []) {
    if (typeof change === 'string') {
      for (const [t, table] of tables) if (table.schema.job === change) tables.delete(t);
    } else if (Array.isArray(change)) putRow(change);
    else putTable(change);
  }
  if (paused.peek()) missed = true;
  else redraw(seriesVersion);
}

let started = false;
/** Result rows are few and wanted everywhere: one subscription for the life of the page. */
export function startSeries() {
  if (started) return;
  started = true;
  let link: unknown;
  // Rows are judged by the node's clock, so that has to be known first.
  channel('cluster').version.subscribe((version) => {
    if (!version) return;
    clockOffsetMs = nodeTime() - Date.now();
    link ??= subscribe('series', { range_ms: keepMs }, onMessage);
  });
  paused.subscribe((now) => {
    if (!now && missed) {
      missed = false;
      seriesVersion.value++;
    }
  });
}
