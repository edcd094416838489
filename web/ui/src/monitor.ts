// What POST /v1/monitors/draft says about a topic, and what the form suggests. Pure.
import { sqlName } from './scripts';

export interface TopicField {
  name: string;
  kind: 'number' | 'text' | 'boolean' | 'time';
  distinct: number;
  example: string;
}
export interface MonitorDraft {
  name: string;
  sampled: number;
  fields: TopicField[];
  notes: string[];
  script: string;
  preview: string;
  rules: string;
  rules_file: string;
  columns: string[];
  metrics: string[];
}

const keyValuesMax = 50;
const keysMax = 12;

/** The fields whose values repeat. Those that make several groups come first, and texts before numbers. */
export function keyFields({ fields, sampled }: Pick<MonitorDraft, 'fields' | 'sampled'>) {
  const limit = Math.min(keyValuesMax, Math.max(5, sampled / 2));
  const rank = ({ kind, distinct }: TopicField) => (distinct > 1 ? 0 : 2) + (kind === 'text' ? 0 : 1);
  return fields
    .filter(({ kind, distinct }) => kind !== 'time' && distinct <= limit)
    .sort((a, b) => rank(a) - rank(b))
    .slice(0, keysMax);
}

const errorSigns: [name: RegExp, fits: (field: TopicField) => boolean, condition: (field: string) => string][] = [
  [/(status|code)$/i, (f) => f.kind === 'number' && /^"?[1-5]\d\d"?$/.test(f.example), (f) => `${f} >= 500`],
  [/(^|[._])(error|failed)$/i, (f) => f.kind === 'boolean', (f) => f],
  [/(^|[._])(ok|success)$/i, (f) => f.kind === 'boolean', (f) => `NOT ${f}`],
  [
    /(level|levelname|severity|status)$/i,
    (f) => f.kind === 'text',
    (f) => `LOWER(${f}) IN ('error', 'fatal', 'failed')`,
  ],
];

/** The condition that logs with such fields usually have for a failure; empty if there is none. */
export function usualError(fields: TopicField[]): string {
  for (const [name, fits, condition] of errorSigns) {
    const field = fields.find((f) => name.test(f.name) && fits(f));
    if (field) return condition(sqlName(field.name));
  }
  return '';
}
