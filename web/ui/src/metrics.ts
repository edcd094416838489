// The names that a job's columns have in queries and rules. Pure.
import type { Labels } from './alerts';
import type { SeriesTable } from './live';
import type { JobView } from './types';

/** A name beyond Prometheus' classic ones needs quotes. */
export const selectorOf = (metric: string) =>
  /^[a-zA-Z_:][\w:]*$/.test(metric) ? metric : `{${JSON.stringify(metric)}}`;

const lookBackMs = 300_000;
/** How long after its end a window's row may come. */
const delayMs = 60_000;
/** The newest value of a metric. A selector alone would lose it between the rows of long windows. */
export const newestOf = (metric: string, windowMs: number) =>
  windowMs + delayMs < lookBackMs
    ? selectorOf(metric)
    : `last_over_time(${selectorOf(metric)}[${Math.ceil((windowMs + delayMs) / 1000)}s])`;

/** A node of an older release does not list the metrics of a job. */
export function metricOf({ table }: SeriesTable, column: string, job?: JobView): string {
  const result = job?.results?.find((r) => r.table === table);
  return result?.metrics[result.columns.indexOf(column)] ?? `${table}_${column}`;
}

/** The label of a key column (docs/monitor/monitoring.md, "Names"). */
export const labelOf = (key: string) => key.replace(/^\d/, '_$&').replace(/[^\w\u0080-\uffff]/g, '_');

/** The name of the table's line that a series or an alert with these labels is about. */
export const lineName = ({ keys }: SeriesTable, labels: Labels) => keys.map((key) => labels[labelOf(key)]).join(' · ');
