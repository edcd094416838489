// Questions to the node: queries, and the names that they may use.
import type { Labels } from './alerts';
import type { Option, Place } from './completion';
import { read, request } from './request';
import type { PromResult, SqlResult } from './results';

/** As a form: long queries do not fit into a URL. */
const ask = <T>(path: string, parameters: Record<string, string> = {}) =>
  request<T>(path, { method: 'POST', body: new URLSearchParams(parameters) });

export interface PastAlert {
  labels: Labels;
  annotations?: Labels;
  fired_ms: number;
  /** Missing if it was still firing at the end. */
  resolved_ms?: number;
}
export interface RuleTestResult {
  from_ms: number;
  to_ms: number;
  /** `alerts` has the first thousand. */
  count: number;
  alerts: PastAlert[];
  /** Why rules could not be evaluated. */
  problems: string[];
}
export const testRules = (rules: string, seconds: number) =>
  request<RuleTestResult>(`/v1/alerts/test/${seconds}`, {
    method: 'POST',
    headers: { 'Content-Type': 'application/yaml' },
    body: rules,
  });
export const ruleFiles = async () =>
  (await read<{ files: { name: string; text: string }[] }>('/v1/alerts/rules')).files;

export const runPromql = (query: string, range: string) => ask<PromResult>('/v1/query', { query, range });
export const runSql = (sql: string, range: string) => ask<SqlResult>('/v1/query', range ? { sql, range } : { sql });

const known = new Map<string, { at: number; names: Promise<unknown[]> }>();
/** Names come anew after a minute. Without them, there is just no completion. */
function remembered<T>(key: string, load: () => Promise<T[]>): Promise<T[]> {
  const found = known.get(key);
  if (found && Date.now() - found.at < 60_000) return found.names as Promise<T[]>;
  const names = load().catch((): T[] => []);
  known.set(key, { at: Date.now(), names });
  return names;
}

type Prometheus<T> = { data: T };
const ofPrometheus = async <T>(path: string, parameters?: Record<string, string>) =>
  (await ask<Prometheus<T>>(`/api/v1/${path}`, parameters)).data;
const options = (names: string[], kind: Option['kind']) => names.map((text): Option => ({ text, kind }));

export const metricNames = () =>
  remembered('metrics', async () => {
    const [names, about] = await Promise.all([
      ofPrometheus<string[]>('label/__name__/values'),
      ofPrometheus<Record<string, { help: string }[]>>('metadata'),
    ]);
    return names.map((text): Option => ({ text, kind: 'metric', note: about[text]?.[0].help }));
  });

export async function promqlOptions(place: Exclude<Place, { what: 'nothing' }>): Promise<Option[]> {
  if (place.what === 'expression') {
    const functions = remembered('functions', async () =>
      options(await ask<string[]>('/v1/query/functions'), 'function'),
    );
    return [...(await functions), ...(await metricNames())];
  }
  const match: Record<string, string> = place.metric ? { 'match[]': place.metric } : {};
  if (place.what === 'label')
    return remembered(`labels ${place.metric}`, async () =>
      options(
        (await ofPrometheus<string[]>('labels', match)).filter((name) => name !== '__name__'),
        'label',
      ),
    );
  const path = `label/${place.label}/values`;
  return remembered(`${path} ${place.metric}`, async () => options(await ofPrometheus<string[]>(path, match), 'value'));
}

export interface SqlTable {
  name: string;
  columns: { name: string; type: string }[];
}
/** Of the cluster's jobs. */
export const sqlTables = () =>
  remembered('tables', async () => (await ask<{ tables: SqlTable[] }>('/v1/query/tables')).tables);
const clauses =
  'SELECT FROM WHERE GROUP BY HAVING ORDER LIMIT DISTINCT JOIN ON AS AND OR NOT NULL IS IN BETWEEN LIKE CASE WHEN THEN ELSE END DESC INTERVAL MINUTE SECOND HOUR TABLE TUMBLE HOP DESCRIPTOR WITH';

export const sqlOptions = () =>
  remembered('sql', async () => {
    const { tables, functions } = await ask<{ tables: SqlTable[]; functions: string[] }>('/v1/query/tables');
    const columns = new Map(tables.flatMap((table) => table.columns.map((c) => [c.name, c.type])));
    return [
      ...options(
        tables.map((table) => table.name),
        'table',
      ),
      ...[...columns].map(([text, note]): Option => ({ text, kind: 'column', note })),
      ...options(clauses.split(' '), 'keyword'),
      ...options(functions, 'function'),
    ];
  });
