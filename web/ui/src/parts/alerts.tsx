// What the wall and the page of alerts share, and the silence one can add there.
import { useState } from 'preact/hooks';
import { firing, isQuiet, levelOf, nameOf, otherLabels, sentenceOf, type Labels } from '../alerts';
import { change } from '../request';
import { duration, period } from '../fmt';
import { silencePoll, alertPoll } from '../poll';
import { diagnosis, nodeTime } from '../status';
import { t } from '../strings';
import { recordsPathOf, windowOf } from '../windowlink';
import { Panel, Tag } from './bits';

export const Severity = ({ labels }: { labels: Labels }) => (
  <Tag level={levelOf(labels)}>{labels.severity || t('noSeverity')}</Tag>
);

export const AlertName = ({ labels }: { labels: Labels }) => <b class="name">{nameOf(labels) || t('unnamed')}</b>;

export const LabelList = ({ labels }: { labels: Labels }) => (
  <>
    {otherLabels(labels).map(([name, value]) => (
      <span class="pair" key={name}>
        <span>{name}</span> {value}
      </span>
    ))}
  </>
);

/** The window that an alert is about, and the link to its records. */
export function AlertWindow({ annotations }: { annotations: Labels }) {
  const [window, path] = [windowOf(annotations), recordsPathOf(annotations)];
  if (!window && !path) return null;
  return (
    <p class="alert-window">
      {window && <span class="muted">{t('alertWindow', { period: period(window.start, window.end) })}</span>}
      {path && <a href={path}>{t('showRecords')}</a>}
    </p>
  );
}

const shownMax = 5;
const isMuted = (name: string) =>
  diagnosis()?.problems.some((p) => p.muted && p.kind === 'alert_firing' && p.subject === name);

/** The alerts in short, if there are any that need attention. */
export function FiringPanel() {
  const alerts = firing(alertPoll.answer.value ?? { alerts: [] }).filter(
    (a) => !isQuiet(a) && !isMuted(a.labels.alertname),
  );
  if (!alerts.length) return null;
  const now = nodeTime();
  const more = alerts.length - shownMax;
  return (
    <Panel
      title={t('alerts')}
      side={<a href="/alerts">{more > 0 ? t('moreProblems', { n: more }) : t('allAlerts')}</a>}
    >
      <ol class="brief">
        {alerts.slice(0, shownMax).map((a) => (
          <li key={a.fingerprint} title={sentenceOf(a.annotations)}>
            <Severity labels={a.labels} />
            <span class="which">
              <AlertName labels={a.labels} />{' '}
              {otherLabels(a.labels)
                .map(([, value]) => value)
                .join(' · ')}
            </span>
            <span class="muted">{duration(Math.max(0, now - a.starts_ms))}</span>
            <AlertWindow annotations={a.annotations} />
          </li>
        ))}
      </ol>
    </Panel>
  );
}

/** Carries out a change, and tells why if it was refused. */
export function useChange() {
  const [busy, setBusy] = useState(false);
  const [problem, setProblem] = useState('');
  const run = async (...request: Parameters<typeof change>) => {
    setBusy(true);
    let refused = '';
    try {
      await change(...request);
      await Promise.all([alertPoll.ask(), silencePoll.ask()]);
    } catch (error) {
      refused = (error as Error).message;
    }
    setProblem(refused);
    setBusy(false);
    return !refused;
  };
  return { busy, problem, run };
}

const minute = 60_000;
const times: [string, number][] = [
  ['30m', 30 * minute],
  ['2h', 120 * minute],
  ['8h', 480 * minute],
  ['1d', 1440 * minute],
  ['7d', 10_080 * minute],
];

export function SilenceForm({ matchers, close }: { matchers: string; close: () => void }) {
  const { busy, problem, run } = useChange();
  const submit = async (event: SubmitEvent) => {
    event.preventDefault();
    const fields = new FormData(event.currentTarget as HTMLFormElement);
    const text = (name: string) => String(fields.get(name) ?? '').trim();
    const silence = {
      matchers: text('matchers'),
      ends_ms: nodeTime() + Number(text('time')),
      created_by: text('by'),
      comment: text('comment'),
    };
    if (await run('POST', '/v1/alerts/silences', silence)) close();
  };
  return (
    <form class="silence" onSubmit={submit}>
      <label class="matchers">
        <span>{t('silenceWhat')}</span>
        <input
          class="field code"
          name="matchers"
          required
          defaultValue={matchers}
          placeholder={'alertname="Slow", host=~"db.*"'}
          spellcheck={false}
          ref={(e) => {
            if (e && !matchers && document.activeElement === document.body) e.focus();
          }}
        />
      </label>
      <label>
        <span>{t('silenceTime')}</span>
        <select name="time">
          {times.map(([name, ms]) => (
            <option key={name} value={ms} selected={ms === 120 * minute}>
              {name}
            </option>
          ))}
        </select>
      </label>
      <label class="comment">
        <span>{t('comment')}</span>
        <input class="field" name="comment" />
      </label>
      <label>
        <span>{t('yourName')}</span>
        <input class="field" name="by" autocomplete="username" />
      </label>
      <div class="buttons">
        <button class="control primary" disabled={busy}>
          {t('silence')}
        </button>
        <button class="control" type="button" onClick={close}>
          {t('cancel')}
        </button>
      </div>
      {problem && (
        <p class="error" role="alert">
          {problem}
        </p>
      )}
    </form>
  );
}
