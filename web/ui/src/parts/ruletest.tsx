// Says when rules would have fired, before they are in force or after they have been edited.
import { useState } from 'preact/hooks';
import { nameOf, otherLabels, sentenceOf } from '../alerts';
import { ruleFiles, testRules, type PastAlert, type RuleTestResult } from '../ask';
import { duration, moment } from '../fmt';
import { t } from '../strings';
import { LabelList } from './alerts';
import { Panel, Prose } from './bits';
import { DataTable, type Column } from './table';

const times: [string, number][] = [
  ['1 h', 3600],
  ['6 h', 21_600],
  ['1 d', 86_400],
];
const example = `groups:
- name: example
  interval: 5s
  rules:
  - alert: GroupBehind
    expr: sum by (group) (weir_group_lag_records) > 1000
    for: 1m
`;

export function RuleTest() {
  const [files, setFiles] = useState<{ name: string; text: string }[]>();
  const [text, setText] = useState(example);
  const [seconds, setSeconds] = useState(times[0][1]);
  const [busy, setBusy] = useState(false);
  const [result, setResult] = useState<RuleTestResult>();
  const [problem, setProblem] = useState('');
  const open = async () => {
    const found = await ruleFiles().catch(() => []);
    setFiles(found);
    if (found.length) setText(found[0].text);
  };
  const run = async (event: SubmitEvent) => {
    event.preventDefault();
    setBusy(true);
    setProblem('');
    try {
      setResult(await testRules(text, seconds));
    } catch (error) {
      setResult(undefined);
      setProblem((error as Error).message);
    }
    setBusy(false);
  };
  return (
    <Panel
      title={t('testRules')}
      side={
        <button class="quiet" aria-expanded={!!files} onClick={() => (files ? setFiles(undefined) : open())}>
          {t(files ? 'cancel' : 'testSome')}
        </button>
      }
    >
      {!files && <p class="muted">{t('testRulesText')}</p>}
      {files && (
        <form class="rule-test" onSubmit={run}>
          <textarea
            class="field code"
            aria-label={t('rules')}
            value={text}
            spellcheck={false}
            onInput={(e) => setText(e.currentTarget.value)}
          />
          <div class="buttons">
            {files.map((f) => (
              <button class="control" type="button" key={f.name} onClick={() => setText(f.text)}>
                {f.name}
              </button>
            ))}
            <select aria-label={t('testOver')} onChange={(e) => setSeconds(Number(e.currentTarget.value))}>
              {times.map(([name, value]) => (
                <option key={name} value={value} selected={value === seconds}>
                  {name}
                </option>
              ))}
            </select>
            <button class="control primary" disabled={busy}>
              {t('test')}
            </button>
          </div>
          {problem && (
            <p class="error" role="alert">
              {problem}
            </p>
          )}
        </form>
      )}
      {files && result && <Result result={result} />}
    </Panel>
  );
}

function Result({ result }: { result: RuleTestResult }) {
  const { from_ms, to_ms, count, alerts, problems } = result;
  return (
    <>
      {problems.map((p) => (
        <p class="error" key={p}>
          <Prose text={p} />
        </p>
      ))}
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
