// Results of queries as what charts and tables need. Pure.
import { byteRate, bytes, compact, duration, ms, num } from './fmt';
import type { TableSeries } from './frame';
import type { Subject } from './metrics';
import type { AssumedTable } from './scripts';

type Value = number | null;
export interface PromSeries {
  metric: Record<string, string>;
  values?: [number, string][];
  value?: [number, string];
}
export interface PromResult {
  resultType: 'matrix' | 'vector' | 'scalar' | 'string';
  result: PromSeries[] | [number, string];
}

/** One series of a result. */
export interface Line {
  /** What tells it from the others; empty if it has no labels. */
  label: string;
  metric: Record<string, string>;
  points: Map<number, number>;
  last: Value;
  min: Value;
  max: Value;
}

const nameOf = (metric: Record<string, string>) => metric.__name__ ?? '';

type Labelled = Pick<PromSeries, 'metric'>;
export const labelsOf = (series: Labelled[]) => [...new Set(series.flatMap((s) => Object.keys(s.metric)))].sort();
/** The labels that differ among the series, in order; all labels if there is one series. */
export function tellingLabels(series: Labelled[]): string[] {
  const names = labelsOf(series);
  const differ = names.filter((n) => new Set(series.map((s) => s.metric[n] ?? '')).size > 1);
  return series.length > 1 ? differ : names.filter((n) => n !== '__name__');
}

/** What a rule on a query with these series is about. */
export const subjectOfQuery = (expr: string, series: Labelled[], title = expr): Subject => ({
  title,
  expr,
  labels: tellingLabels(series).filter((name) => name !== '__name__'),
});

/** The series of a result, those with the largest last value first. */
export function linesOf({ result }: PromResult): Line[] {
  if (typeof result[0] === 'number') {
    const [time, value] = result as [number, string];
    return [lineOf({ metric: {}, value: [time, value] }, [])];
  }
  const series = result as PromSeries[];
  const telling = tellingLabels(series);
  return series.map((s) => lineOf(s, telling)).sort((a, b) => (b.last ?? -Infinity) - (a.last ?? -Infinity));
}

function lineOf(series: PromSeries, telling: string[]): Line {
  const values = series.values ?? (series.value ? [series.value] : []);
  const points = new Map(values.map(([time, text]) => [time, Number(text.replace('Inf', 'Infinity'))]));
  const known = [...points.values()].filter(Number.isFinite);
  const told = telling.map((name) => series.metric[name]).filter(Boolean);
  return {
    label: told.join(' · ') || nameOf(series.metric),
    metric: series.metric,
    points,
    last: points.size ? [...points.values()][points.size - 1] : null,
    min: known.length ? known.reduce((a, b) => Math.min(a, b)) : null,
    max: known.length ? known.reduce((a, b) => Math.max(a, b)) : null,
  };
}

/** The lines at common times. Where one has no value at a step, it has a gap. */
export function align(lines: Line[]): { xs: number[]; columns: Value[][] } {
  const times = [...new Set(lines.flatMap((l) => [...l.points.keys()]))].sort((a, b) => a - b);
  const step = times.slice(1).reduce((least, t, i) => Math.min(least, t - times[i]), Infinity);
  const xs: number[] = [];
  for (const t of times) {
    // A step at which no series has a value.
    if (xs.length && t - xs[xs.length - 1] > 1.5 * step) xs.push(xs[xs.length - 1] + step);
    xs.push(t);
  }
  const finite = (v: number | undefined) => (v !== undefined && Number.isFinite(v) ? v : null);
  return { xs, columns: lines.map((l) => xs.map((x) => finite(l.points.get(x)))) };
}

export type Unit = 'seconds' | 'bytes' | 'bytes/s' | 'none';
/** What a query's values are counted in, judged by the names of its metrics. */
export function unitOfQuery(text: string): Unit {
  if (/\b(count|group|changes|resets|count_over_time)\s*(by\s*\([^)]*\)\s*)?\(/.test(text) || /[*/]/.test(text))
    return 'none';
  if (/_seconds(_bucket|_sum)?\b/.test(text))
    return /\brate\b/.test(text) && !/quantile/.test(text) ? 'none' : 'seconds';
  if (/_bytes(_total)?\b/.test(text)) return /\bi?rate\s*\(/.test(text) ? 'bytes/s' : 'bytes';
  return 'none';
}

const formats: Record<Unit, (v: Value) => string> = {
  seconds: (v) => (v === null ? num(v) : v < 60 ? ms(v * 1000) : duration(v * 1000)),
  bytes,
  'bytes/s': byteRate,
  none: (v) => (v !== null && Number.isInteger(v) ? compact(v) : num(v)),
};
/** How a chart writes a query's values, and its axis: 40 MiB, not 40.0 MiB; 0.5, not 1. */
export function lookOfQuery(text: string) {
  const unit = unitOfQuery(text);
  const format = formats[unit];
  const axis = (v: number) =>
    unit === 'none' && Math.abs(v) < 1000 ? String(+v.toPrecision(3)) : format(v).replace(/\.0+(?= )/, '');
  return { format, axis, bytes: unit.startsWith('bytes') };
}

export interface SqlColumn {
  name: string;
  type: string;
}
export type SqlRow = Record<string, unknown>;
export interface SqlResult {
  columns: SqlColumn[];
  rows: SqlRow[];
  /** The length of the SELECT's own windows. */
  window_ms?: number;
  /** How many were read. */
  records: number;
  /** False: there are more rows than are shown. */
  complete: boolean;
  /** Records that gave no row. */
  skipped?: number;
  first_skipped?: string;
  /** A sentence about values that count as NULL. */
  misfits?: string;
  late?: number;
  assumed?: AssumedTable[];
}

/** The column by which a query orders its rows, as tables name a sort: the rows of a Top-N come in no fixed order. */
export function orderOf(sql: string, columns: SqlColumn[]): string {
  const order = [...sql.matchAll(/\bORDER\s+BY\s+`?(\w+)`?(\s+DESC\b)?/gi)].pop();
  const column = columns.find((c) => c.name === order?.[1]);
  return column ? `${order![2] ? '-' : ''}c-${column.name}` : 'none';
}

export const isNumber = (type: string) => /^(TINYINT|SMALLINT|INT|BIGINT|FLOAT|DOUBLE|DECIMAL)/.test(type);
const isTime = (type: string) => type.startsWith('TIMESTAMP');
const timeOf = (value: unknown) => {
  const text = String(value ?? '').replace(' ', 'T');
  return Date.parse(/Z$|[+-]\d\d:\d\d$/.test(text) ? text : text + 'Z');
};

/** Rows over time as a table of series, like those of a job; null if they are none, but single events for example. */
export function tableOf({ columns, rows, window_ms = 0 }: SqlResult): TableSeries | null {
  const times = columns.filter((c) => isTime(c.type));
  const time = times.find((c) => /end/i.test(c.name)) ?? times[times.length - 1];
  const begins = times.find((c) => c !== time && /start/i.test(c.name));
  const metrics = columns.filter((c) => isNumber(c.type)).map((c) => c.name);
  const keys = columns.filter((c) => c.type === 'STRING').map((c) => c.name);
  if (!time || !metrics.length) return null;
  const table: TableSeries = {
    schema: { t: 0, job: '', table: '', topic: '', keys, metrics },
    keys: new Map(),
    newestEnd: -Infinity,
  };
  let points = 0;
  for (const row of rows) {
    const end = timeOf(row[time.name]);
    if (!Number.isFinite(end)) continue;
    points++;
    const label = keys.map((k) => String(row[k] ?? '–')).join(' · ') || metrics[0];
    const line = table.keys.get(label) ?? { label, rows: [] };
    table.keys.set(label, line);
    const values = metrics.map((m) => (row[m] === null || row[m] === undefined ? null : Number(row[m])));
    const start = begins ? timeOf(row[begins.name]) : NaN;
    line.rows.push({ start: start < end ? start : end - window_ms, end, metrics: values });
    table.newestEnd = Math.max(table.newestEnd, end);
  }
  const series = [...table.keys.values()];
  for (const { rows } of series) rows.sort((a, b) => a.end - b.end);
  const repeats = series.some(({ rows }) => rows.some((row, i) => i > 0 && row.end === rows[i - 1].end));
  return points >= 2 * series.length && !repeats ? table : null;
}
