// Links to the records behind a window, as alerts have them. Pure.
import type { Labels } from './alerts';

/** The records behind one column of a job's table. */
export interface Sought {
  job: string;
  /** If empty, the job's first. */
  table: string;
  /** If empty, all records are listed. */
  column: string;
  /** By key column. Among the rows that match, the dialog opens the one that stands out. */
  key: Record<string, string>;
  /** Where the window begins, if that is known. */
  start?: number;
  end: number;
  /** If set, it stands for all windows that end in (from, end]. */
  from?: number;
}

const keyPrefix = 'key.';
/** Whether a parameter of the wall's URL opens the dialog, and does not choose what the wall shows. */
export const isOfWindow = (name: string) => ['column', 'start', 'end'].includes(name) || name.startsWith(keyPrefix);

export const keyParameters = (key: Sought['key']) =>
  Object.fromEntries(Object.entries(key).map(([name, value]) => [keyPrefix + name, value]));

const rfc3339 = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:\d\d)$/;
const timeOf = (text?: string | null) => (text && rfc3339.test(text) ? Date.parse(text) : NaN);

/** What a link asks for; undefined if it lacks the job or a valid window. */
export function soughtOf(query: URLSearchParams): Sought | undefined {
  const [job, table, column] = ['job', 'table', 'column'].map((name) => query.get(name) ?? '');
  const [start, end] = [timeOf(query.get('start')), timeOf(query.get('end'))];
  const keys = [...query].filter(([name]) => name.startsWith(keyPrefix));
  const key = Object.fromEntries(keys.map(([name, value]) => [name.slice(keyPrefix.length), value]));
  // A name of dots would change the path of the request.
  return /[^.]/.test(job) && start < end ? { job, table, column, key, start, end } : undefined;
}

/** The path of an alert's records on this dashboard. Anybody can send an alert, so only its parameters are used. */
export function recordsPathOf({ records_url: url = '' }: Labels): string | undefined {
  const given = [...new URLSearchParams(/\?([^#]*)/.exec(url)?.[1])];
  const query = new URLSearchParams(given.filter(([name]) => name === 'job' || name === 'table' || isOfWindow(name)));
  return soughtOf(query) && `/?${query}`;
}

/** The window that an alert is about, if it names one. */
export function windowOf(annotations: Labels) {
  const [start, end] = [timeOf(annotations.window_start), timeOf(annotations.window_end)];
  return start < end ? { start, end } : undefined;
}
