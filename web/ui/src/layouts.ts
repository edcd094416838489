// What the columns of a table of results mean. Pure.
import type { SeriesTable } from './live';

export const roles = [
  'count',
  'success',
  'errors',
  'avg',
  'p95',
  'throughput',
  'error_rate',
  'sum',
  'max',
  'late',
] as const;
export type Role = (typeof roles)[number];
/** The column that has each role. */
export type Layout = Partial<Record<Role, string>>;

const rates = { throughput: 'throughput', error_rate: 'error_rate' };
/** The columns of Weir's own jobs, in the groups in which they come. */
const known: Layout[][] = [
  // examples/monitoring.sql
  [{ count: 'requests', success: 'success', errors: 'errors', avg: 'avg_ms', p95: 'p95_ms', ...rates }],
  // weir monitor init
  [
    {
      count: 'request_count',
      success: 'success_count',
      errors: 'error_count',
      avg: 'avg_response_time',
      p95: 'p95_response_time',
      ...rates,
    },
  ],
  // weir monitor add
  [
    { count: 'records', throughput: 'throughput' },
    { errors: 'errors', error_rate: 'error_rate' },
    { sum: 'sum', avg: 'avg', p95: 'p95', max: 'max' },
    { late: 'late' },
  ],
];

/** A name alone does not say what a column means. So only a complete group has roles, and only if the first one is. */
export function layoutOf({ metrics }: Pick<SeriesTable, 'metrics'>): Layout {
  const isComplete = (group: Layout) => Object.values(group).every((name) => metrics.includes(name));
  const groups = known.find(([first]) => isComplete(first)) ?? [];
  return Object.assign({}, ...groups.filter(isComplete));
}

export const hasLayout = (schema: SeriesTable) => 'count' in layoutOf(schema);
/** Then its records are requests, and its values milliseconds. The values of other tables have no known unit. */
export const isOfRequests = (schema: SeriesTable) => 'success' in layoutOf(schema);
