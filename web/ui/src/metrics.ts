// The names that a job's columns have in queries and rules. Pure.
import type { Labels } from './alerts';
import type { SeriesTable } from './live';
import type { JobView } from './types';

/** A name beyond Prometheus' classic ones needs quotes. */
export const selectorOf = (metric: string) =>
  /^[a-zA-Z_:][\w:]*$/.test(metric) ? metric : `{${JSON.stringify(metric)}}`;

/** What a chart shows, as a rule can judge it. */
export interface Subject {
  title: string;
  /** PromQL. */
  expr: string;
  /** The labels that tell its series apart. */
  labels?: string[];
  /** Its values are shares, which people read and type in percent. */
  percent?: boolean;
  /** The unit in which a threshold is typed. */
  unit?: string;
  /** The number of a job's result that `expr` selects, if it is one. */
  result?: { job: string; table: string; column: string };
}

export function metricOf({ table }: SeriesTable, column: string, job?: JobView): string {
  const result = job?.results?.find((r) => r.table === table);
  return result?.metrics[result.columns.indexOf(column)] ?? `${table}_${column}`;
}

/** The label of a key column (docs/monitor/monitoring.md, "Names"). */
export const labelOf = (key: string) => key.replace(/^\d/, '_$&').replace(/[^\w\u0080-\uffff]/g, '_');

/** The name of the table's line that a series or an alert with these labels is about. */
export const lineName = ({ keys }: SeriesTable, labels: Labels) => keys.map((key) => labels[labelOf(key)]).join(' · ');
