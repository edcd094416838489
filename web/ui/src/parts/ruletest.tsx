// Says when rules would have fired, before they are in force or after they have been edited.
import { nameOf, otherLabels, sentenceOf, type Labels, type Rule } from '../alerts';
import { duration, moment } from '../fmt';
import { request } from '../request';
import { t } from '../strings';
import { LabelList } from './alerts';
import { Prose } from './bits';
import { DataTable, type Column } from './table';

export const testTimes: [string, number][] = [
  ['1h', 3600],
  ['6h', 21_600],
  ['1d', 86_400],
];

interface PastAlert {
  labels: Labels;
  annotations?: Labels;
  fired_ms: number;
  /** Missing if it was still firing at the end. */
  resolved_ms?: number;
}
type JudgedRule = Pick<Rule, 'name' | 'cannot_fire'>;
export interface RuleTestResult {
  from_ms: number;
  to_ms: number;
  /** `alerts` has the first thousand. */
  count: number;
  alerts: PastAlert[];
  /** Why rules could not be evaluated. */
  problems: string[];
  rules?: JudgedRule[];
}
export const testRules = (rules: string, seconds: number) =>
  request<RuleTestResult>(`/v1/alerts/test/${seconds}`, {
    method: 'POST',
    headers: { 'Content-Type': 'application/yaml' },
    body: rules,
  });

const rulesNamedMax = 5;
export function CannotFire({ rules }: { rules: JudgedRule[] }) {
  if (!rules.length) return null;
  return (
    <div class="notice">
      {t('rulesCannotFire', { n: rules.length })}
      <ul class="way">
        {rules.slice(0, rulesNamedMax).map((rule, i) => (
          <li key={i}>
            <b>{rule.name}</b> <Prose text={rule.cannot_fire!} />
          </li>
        ))}
      </ul>
      {rules.length > rulesNamedMax && t('moreProblems', { n: rules.length - rulesNamedMax })}
    </div>
  );
}

export function TestResult({ result }: { result: RuleTestResult }) {
  const { from_ms, to_ms, count, alerts, problems } = result;
  return (
    <>
      {problems.map((p) => (
        <p class="error" key={p}>
          <Prose text={p} />
        </p>
      ))}
      <CannotFire rules={result.rules?.filter((rule) => rule.cannot_fire) ?? []} />
      <p role="status">{t('wouldFire', { n: count, t: duration(to_ms - from_ms) })}</p>
      {count > 0 && (
        <DataTable
          id="t"
          label={t('testRules')}
          rows={alerts}
          columns={columns(to_ms)}
          rowKey={(a) => JSON.stringify([a.labels, a.fired_ms])}
          start="-fired"
          filterable={false}
        />
      )}
    </>
  );
}

const columns = (now: number): Column<PastAlert>[] => [
  { id: 'fired', title: t('fired'), value: (a) => a.fired_ms, show: (a) => moment(a.fired_ms, now), number: true },
  {
    id: 'lasted',
    title: t('lasted'),
    value: (a) => (a.resolved_ms ?? now) - a.fired_ms,
    show: (a) => (a.resolved_ms ? duration(a.resolved_ms - a.fired_ms) : t('untilNow')),
    number: true,
  },
  { id: 'alert', title: t('alert'), value: (a) => nameOf(a.labels) },
  {
    id: 'labels',
    title: t('labels'),
    value: (a) => otherLabels(a.labels).join(),
    show: (a) => <LabelList labels={a.labels} />,
    wide: true,
  },
  { id: 'text', title: t('summary'), value: (a) => sentenceOf(a.annotations ?? {}), minor: true },
];
