// Result rows as aligned columns: what a table's columns mean, the keys that are drawn, and the sums over all keys. Pure.
import type { SeriesTable } from './live';

type Value = number | null;
export interface Row {
  start: number;
  end: number;
  metrics: Value[];
  /** Digits of integers that a number cannot hold, by the metric's index. */
  exact?: Record<number, string>;
}
export interface KeySeries {
  label: string;
  /** The values of the key columns. */
  key?: string[];
  rows: Row[];
}
export interface TableSeries {
  schema: SeriesTable;
  keys: Map<string, KeySeries>;
  newestEnd: number;
}

const roles = ['requests', 'success', 'errors', 'avg', 'p95', 'throughput', 'error_rate'] as const;
export type Role = (typeof roles)[number];
type Figures = Record<Role, Value>;

/** The columns of the two request jobs, in the order of `roles`: examples/monitoring.sql and `weir monitor init`. */
const requestLayouts = [
  ['requests', 'success', 'errors', 'avg_ms', 'p95_ms', 'throughput', 'error_rate'],
  [
    'request_count',
    'success_count',
    'error_count',
    'avg_response_time',
    'p95_response_time',
    'throughput',
    'error_rate',
  ],
];

/** A name alone says neither what a column means nor its unit, so a table has roles only with all columns of a layout. */
const layoutOf = (schema: SeriesTable) =>
  requestLayouts.find((names) => names.every((name) => schema.metrics.includes(name))) ?? [];

export const hasRequestLayout = (schema: SeriesTable) => layoutOf(schema).length > 0;

/** The id of a column without a role in `Frame.columns`: its name may be that of a role. */
export const ownColumn = (name: string) => `column:${name}`;

/** Reads the figures of one table's rows; all are null without a request layout. */
function readerOf(schema: SeriesTable) {
  const places = layoutOf(schema).map((name) => schema.metrics.indexOf(name));
  const read = (row: Row) =>
    Object.fromEntries(roles.map((role, i) => [role, row.metrics[places[i]] ?? null])) as Figures;
  return { places, read };
}

export interface Frame {
  table: SeriesTable;
  /** The keys that are drawn; `keyCount` is how many there are. */
  labels: string[];
  keyCount: number;
  /** By label: the values of the key columns. */
  keys: string[][];
  /** Ends of windows, seconds. */
  xs: number[];
  windowMs: number;
  /** By role or by `ownColumn`: one array per label, aligned with xs. */
  columns: Map<string, Value[][]>;
  /** Digits that a number cannot hold, as in `columns`: column → "label index/window index" → digits. */
  exact: Map<string, Map<string, string>>;
  /** Metrics without a role, shown under their own names and without a unit. */
  extra: string[];
  totals: Totals;
}

/** The metric that a chart shows, by its id in `Frame.columns`. */
export function metricOf({ table }: Pick<Frame, 'table'>, id: string): string {
  const column = table.metrics.find((name) => ownColumn(name) === id) ?? layoutOf(table)[roles.indexOf(id as Role)];
  return `${table.table}_${column}`;
}

export const shownKeysMax = 8;

/** The windows of one key that end in one step of time (GET /v1/jobs/NAME/results). Long integers come as text. */
export interface PastRow {
  key: string[];
  start_ms: number;
  end_ms: number;
  windows: number;
  mean: (Value | string)[];
  max: (Value | string)[];
}

/** The table's rows that end in (from, to]: its own as far back as they go, and before them those of `past`. */
export function withPast(table: TableSeries, past: PastRow[], step: number, from: number, to: number): TableSeries {
  const [requests, , errors, , p95, , errorRate] = readerOf(table.schema).places;
  const keys = new Map<string, KeySeries>();
  for (const { key, start_ms: start, end_ms: end, mean, max } of past) {
    const id = JSON.stringify(key);
    if (!keys.has(id)) keys.set(id, { label: key.length ? key.join(' · ') : table.schema.table, key, rows: [] });
    const metrics = mean.map((v, m) => (v === null ? v : Number(m === p95 ? max[m] : v)));
    if (metrics[requests]) metrics[errorRate] = (metrics[errors] ?? 0) / metrics[requests];
    // The table may lack the first windows of the step in which its own rows begin.
    const own = table.keys.get(id)?.rows[0]?.end ?? Infinity;
    if (Math.ceil(end / step) <= Math.ceil(own / step)) keys.get(id)!.rows.push({ start, end, metrics });
  }
  for (const [id, own] of table.keys) {
    const older = keys.get(id)?.rows ?? [];
    const last = older.at(-1)?.end ?? -Infinity;
    keys.set(id, { ...own, rows: [...older, ...own.rows.filter((row) => row.end > last)] });
  }
  for (const series of keys.values()) series.rows = series.rows.filter((row) => row.end > from && row.end <= to);
  return { schema: table.schema, keys, newestEnd: to };
}

/** The table's rows of the last `rangeMs`: the largest keys or those of `labels` as aligned columns, and the totals of all. */
export function frameOf(table: TableSeries, rangeMs: number, labels?: string[]): Frame {
  const { schema } = table;
  const from = table.newestEnd - rangeMs;
  const reader = readerOf(schema);
  const recent = [...table.keys.values()].filter((s) => s.rows.length && s.rows[s.rows.length - 1].end > from);
  // With many keys the largest are drawn: by the requests (or the first metric) of their newest window.
  const weight = (s: KeySeries) => s.rows[s.rows.length - 1].metrics[reader.places[0] ?? 0] ?? 0;
  const shown: KeySeries[] =
    labels?.map((label) => recent.find((s) => s.label === label) ?? { label, rows: [] }) ??
    (recent.length > shownKeysMax ? [...recent].sort((a, b) => weight(b) - weight(a)).slice(0, shownKeysMax) : recent);
  shown.sort((a, b) => a.label.localeCompare(b.label));

  const ends = new Set<number>();
  let windowMs = 0;
  for (const series of recent)
    for (const row of series.rows)
      if (row.end > from) {
        ends.add(row.end);
        windowMs = row.end - row.start;
      }
  const endList = [...ends].sort((a, b) => a - b);
  const position = new Map(endList.map((end, i) => [end, i]));

  const columns = new Map<string, Value[][]>();
  const exact: Frame['exact'] = new Map();
  const put = (name: string, k: number, i: number, v: Value | undefined) => {
    if (v === null || v === undefined || !Number.isFinite(v)) return;
    let c = columns.get(name);
    if (!c) columns.set(name, (c = shown.map(() => new Array<Value>(endList.length).fill(null))));
    c[k][i] = v;
  };
  // A time without rows has empty charts.
  if (!endList.length)
    schema.metrics.forEach((name, m) => columns.set(roles[reader.places.indexOf(m)] ?? ownColumn(name), []));
  shown.forEach((series, k) => {
    for (const row of series.rows) {
      const i = position.get(row.end);
      if (i === undefined) continue;
      const figures = reader.read(row);
      for (const role of roles) put(role, k, i, figures[role]);
      schema.metrics.forEach((name, m) => {
        if (reader.places.includes(m)) return;
        const id = ownColumn(name);
        put(id, k, i, row.metrics[m]);
        const digits = row.exact?.[m];
        if (digits) exact.set(id, (exact.get(id) ?? new Map()).set(`${k}/${i}`, digits));
      });
    }
  });
  return {
    table: schema,
    labels: shown.map((s) => s.label),
    keyCount: recent.length,
    keys: shown.map((s) => s.key ?? []),
    xs: endList.map((e) => e / 1000),
    windowMs,
    columns,
    exact,
    extra: schema.metrics.filter((_, m) => !reader.places.includes(m)),
    totals: totalsOf(recent, reader.read, position),
  };
}

/** Per window over all keys; null where the table does not tell. */
export interface Totals {
  requests: Value[] | null;
  errors: Value[] | null;
  throughput: Value[] | null;
  errorRate: Value[] | null;
  successRate: Value[] | null;
  /** Weighted by requests. */
  avg: Value[] | null;
  /** The largest of any key: percentiles do not add up. */
  p95: Value[] | null;
  /** Whose p95 is the largest in the newest window. */
  slowest: string | null;
}

function totalsOf(all: KeySeries[], read: (row: Row) => Figures, position: Map<number, number>): Totals {
  const n = position.size;
  const empty = () => new Array<Value>(n).fill(null);
  const sums = { requests: empty(), errors: empty(), success: empty(), throughput: empty() };
  const weighted = new Array<number>(n).fill(0),
    weights = new Array<number>(n).fill(0);
  const p95 = empty();
  let slowest: string | null = null;
  for (const series of all) {
    for (const row of series.rows) {
      const i = position.get(row.end);
      if (i === undefined) continue;
      const f = read(row);
      for (const name of ['requests', 'errors', 'success', 'throughput'] as const)
        if (f[name] !== null) sums[name][i] = (sums[name][i] ?? 0) + f[name];
      if (f.avg !== null) {
        weighted[i] += f.avg * (f.requests ?? 1);
        weights[i] += f.requests ?? 1;
      }
      if (f.p95 !== null && f.p95 > (p95[i] ?? -1)) {
        p95[i] = f.p95;
        if (i === n - 1) slowest = series.label;
      }
    }
  }
  const told = (values: Value[]) => (values.some((v) => v !== null) ? values : null);
  const ratio = (part: Value[]) =>
    told(part.map((v, i) => (v === null || !sums.requests[i] ? null : v / sums.requests[i])));
  return {
    requests: told(sums.requests),
    errors: told(sums.errors),
    throughput: told(sums.throughput),
    errorRate: ratio(sums.errors),
    successRate: ratio(sums.success),
    avg: told(weighted.map((sum, i) => (weights[i] ? sum / weights[i] : null))),
    p95: told(p95),
    slowest,
  };
}

/**
 * The frame for a chart: where windows lie closer than lines can show, neighbours become one point, cut at fixed times
 * so that points do not wander. Counts and rates become means, the error rate that of all requests, p95 the largest.
 * With `stepMs`, each such step of time becomes one point.
 */
export function thin(frame: Frame, pointsMax: number, stepMs?: number): Frame {
  const { xs } = frame;
  const per = Math.ceil(xs.length / pointsMax);
  if (!stepMs && (per <= 1 || !frame.windowMs)) return frame;
  const width = stepMs ? stepMs / 1000 : (per * (xs[xs.length - 1] - xs[0])) / (xs.length - 1);
  const groups: number[][] = [];
  let last = NaN;
  xs.forEach((x, i) => {
    const bucket = Math.ceil(Math.round(x * 1000) / (width * 1000));
    if (bucket !== last) groups.push([]);
    last = bucket;
    groups[groups.length - 1].push(i);
  });
  if (groups.length === xs.length) return frame;
  const requests = frame.columns.get('requests'),
    errors = frame.columns.get('errors');
  const merge = (name: string, values: Value[], k: number, group: number[]): Value => {
    const known = group.filter((i) => values[i] !== null);
    const sum = (of: Value[]) => known.reduce((s, i) => s + (of[i] ?? 0), 0);
    if (!known.length) return null;
    if (name === 'p95') return Math.max(...known.map((i) => values[i]!));
    if (name === 'error_rate' && requests && errors) {
      const all = sum(requests[k]);
      return all ? sum(errors[k]) / all : 0;
    }
    return sum(values) / known.length;
  };
  const columns = new Map<string, Value[][]>();
  for (const [name, series] of frame.columns)
    columns.set(
      name,
      series.map((values, k) => groups.map((group) => merge(name, values, k, group))),
    );
  return { ...frame, xs: groups.map((g) => xs[g[g.length - 1]]), columns, exact: new Map() };
}

/** A line does not lead over windows that never came: where much more time than usual lies between two, there is a gap. */
export function withGaps(frame: Frame): Frame {
  const { xs } = frame;
  const steps = xs.slice(1).map((x, i) => x - xs[i]);
  const usual = [...steps].sort((a, b) => a - b)[steps.length >> 1];
  // Where each point comes from; null: from nowhere.
  const from: (number | null)[] = [];
  xs.forEach((_, i) => {
    if (i && steps[i - 1] > 2.5 * usual) from.push(null);
    from.push(i);
  });
  if (from.length === xs.length) return frame;
  const columns = new Map<string, Value[][]>();
  for (const [name, series] of frame.columns)
    columns.set(
      name,
      series.map((values) => from.map((i) => (i === null ? null : values[i]))),
    );
  const exact: Frame['exact'] = new Map();
  for (const [name, digits] of frame.exact) {
    const moved = [...digits].map(([place, text]): [string, string] => {
      const [k, i] = place.split('/').map(Number);
      return [`${k}/${from.indexOf(i)}`, text];
    });
    exact.set(name, new Map(moved));
  }
  return { ...frame, xs: from.map((i, n) => (i === null ? xs[from[n - 1]!] + usual : xs[i])), columns, exact };
}
