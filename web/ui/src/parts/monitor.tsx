// "Monitor this topic": the form of `weir monitor add`, with a preview of its rows.
import type { ComponentChildren } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { runSql } from '../ask';
import { may } from '../login';
import {
  alertOf,
  choicesOf,
  isMonitorFile,
  requestOf,
  withLabels,
  type Choices,
  type ExistingMonitor,
  type MonitorDraft,
} from '../monitor';
import { useAnswer } from '../poll';
import { api, change, read } from '../request';
import type { SqlResult } from '../results';
import { navigate } from '../router';
import { useChannel } from '../store';
import { t, type Key } from '../strings';
import type { JobView } from '../types';
import { Prose } from './bits';
import { Sql } from './code';
import { Failure, Field, FormDialog } from './forms';
import { Alerts, Figures, NameAndTime, Patience } from './monitorfields';
import { Reading, Split } from './monitorlines';
import { NotifyField, NotifyOutcome, checkUrls, notify, type Notified } from './monitornotify';
import { PreviewState, into, usePreview } from './preview';
import { absent, deleteRules, postRules, readFiles, type RuleFile } from './rulefiles';
import { SqlRows } from './sqlrows';

const previewRowsMax = 20;

const labels: Record<string, Key> = {
  by: 'monitorBy',
  value: 'monitorValue',
  error: 'monitorError',
  alert: 'monitorAlert',
  time: 'monitorTime',
  zone: 'monitorZone',
  window: 'monitorWindow',
  name: 'jobName',
  format: 'monitorFormat',
  pattern: 'monitorPattern',
  in: 'monitorIn',
  dates: 'monitorDates',
  where: 'monitorWhere',
  unit: 'monitorUnit',
  'min-records': 'monitorMinRecords',
  for: 'alertFor',
  notify: 'monitorNotify',
};
const forForm = (message: string) =>
  withLabels(message, (option) => (Object.hasOwn(labels, option) ? t(labels[option]) : undefined));

/** One bound of the window is enough, and on a phone it must not push the figures out of sight. */
function figuresFirst(result: SqlResult): SqlResult {
  const [, end, ...figures] = result.columns;
  return { ...result, columns: [...figures, end] };
}

function Outcome({ draft }: { draft: MonitorDraft }) {
  const { value, error } = useAnswer(draft.preview, () => runSql(draft.preview, '', false));
  return (
    <>
      {value?.rows.length ? (
        <SqlRows result={figuresFirst(value)} title={t('monitorPreview')} rowsMax={previewRowsMax} />
      ) : error ? (
        <Failure text={error} />
      ) : (
        <p class="muted">{t(value ? 'monitorNoRows' : 'previewWaiting')}</p>
      )}
      <ul class="monitor-notes">
        {draft.notes.map((note) => (
          <li key={note}>
            <Prose text={forForm(note)} />
          </li>
        ))}
      </ul>
      <details class="other-settings">
        <summary>{t('monitorScript')}</summary>
        <Sql text={draft.script} />
        {draft.rules && <pre class="sql">{draft.rules}</pre>}
      </details>
    </>
  );
}

/** What starting a draft does to the cluster. */
interface Plan {
  draft: MonitorDraft;
  /** It has the draft's name. */
  oldJob?: JobView;
  keepsJob: boolean;
  /** The file that gets the draft's rules; none if the monitor has to do without. */
  file?: RuleFile;
  replaces: boolean;
  notices: string[];
}

/** `files` is undefined for a user who may not change rules. */
function planOf(draft: MonitorDraft, hasAlerts: boolean, oldJob?: JobView, files?: RuleFile[]): Plan {
  const { name, script, rules, rules_file } = draft;
  const keepsJob = oldJob?.sql === script && !['paused', 'failed'].includes(oldJob.state);
  const old = files?.find((file) => file.name === rules_file);
  const isOthers = !!old && !hasAlerts && !isMonitorFile(old.text);
  const file = files && !isOthers ? (old ?? absent(rules_file)) : undefined;
  const replaced = [
    oldJob && !keepsJob && t('monitorReplacesJob', { name }),
    file?.text &&
      file.text !== rules &&
      t(rules ? 'monitorReplacesRules' : 'monitorDeletesRules', { name: rules_file }),
  ].filter(Boolean) as string[];
  const unwritten = isOthers ? 'monitorOthersRules' : oldJob ? 'monitorRulesStay' : 'monitorNoRightToRules';
  const notices = rules && !file ? [...replaced, t(unwritten, { name: rules_file })] : replaced;
  return { draft, oldJob, keepsJob, file, replaces: replaced.length > 0, notices };
}

/** The rules are checked first, so that a mistake in them leaves the old job running. */
async function start({ draft: { name, script, rules }, oldJob, keepsJob, file }: Plan) {
  if (file && rules) await postRules(file, rules, true);
  if (oldJob && !keepsJob) await change('DELETE', api`/v1/jobs/${name}`);
  if (!keepsJob) await change('POST', '/v1/jobs', { sql: script, name });
  if (file && rules) await postRules(file, rules, false);
  else if (file?.text) await deleteRules(file);
}

interface FormProps {
  topic: string;
  /** Without one, the form begins with the node's suggestions. */
  opened?: ExistingMonitor;
  onClose: () => void;
  children?: ComponentChildren;
}

function MonitorForm({ topic, opened, onClose, children }: FormProps) {
  const mayAlert = may('Alter weir:rules');
  const [choices, setChoices] = useState(choicesOf(topic, { ...opened?.choices, ...(!mayAlert && { alerts: [] }) }));
  const choose = (changes: Partial<Choices>) => setChoices((before) => ({ ...before, ...changes }));
  // The form keeps its fields while the next draft is awaited, or is refused.
  const [known, setKnown] = useState<MonitorDraft>();
  const request = requestOf(choices, known);
  const asked = usePreview<MonitorDraft>('/v1/monitors/draft', request);
  const draft = asked.answer;
  const [more, setMore] = useState(false);
  const [reading, setReading] = useState(!!(choices.pattern || choices.where));
  const [suggests, setSuggests] = useState(!opened);
  const [urls, setUrls] = useState('');
  const [notified, setNotified] = useState<{ name: string; first: Notified }>();
  const [wasRefused, setWasRefused] = useState(false);
  useEffect(() => {
    if (asked.error && !known) {
      setWasRefused(true);
      // The zone, the format or the order of dates may be missing.
      setMore(true);
      setReading(true);
    }
    if (!draft) return;
    setKnown(draft);
    if (!suggests) return;
    const { value, error, alert, unit = '', min_records = 0, in: inside } = draft.suggested;
    // The other suggestions are about the fields that the text inside has.
    if (inside && !choices.in) return choose({ in: inside });
    setSuggests(false);
    choose({ value, error, unit, min_records, alerts: alert && mayAlert ? [alertOf(alert)] : [] });
  }, [draft, asked.error]);

  const oldJob = useChannel('jobs').get<JobView>(`job/${known?.name}`);
  const files = useAnswer(mayAlert ? 'files' : '', readFiles, () => 3000);
  const isReady = known && (files.value || !mayAlert);
  const plan = isReady ? planOf(draft ?? known, request.alerts.length > 0, oldJob, files.value) : undefined;
  const notices = [
    ...(opened && plan?.draft.name === opened.choices.name ? opened.notes : []),
    ...(plan?.notices ?? []),
  ];
  // The choices of an existing monitor may be what the node refuses.
  const showsChoices = known || (opened && wasRefused);
  const parts = { choices, choose, known };
  const showWall = (name: string) => navigate(api`/?job=${name}`);
  const submit = async () => {
    const { name } = plan!.draft;
    if (urls.trim()) await checkUrls(name, urls);
    await start(plan!);
    if (urls.trim()) setNotified({ name, first: await notify(name, urls) });
    else showWall(name);
    return false;
  };
  if (notified) return <NotifyOutcome {...notified} urls={urls} onClose={() => showWall(notified.name)} />;
  return (
    <FormDialog
      wide
      title={t('monitorTitle', { topic })}
      submit={t(plan?.replaces ? 'monitorReplace' : plan?.keepsJob ? 'saveIt' : 'monitorStart')}
      danger={plan?.replaces}
      disabled={!draft || !plan}
      onSubmit={() => submit().catch(({ message }: Error) => Promise.reject(new Error(forForm(message))))}
      onClose={onClose}
    >
      {children}
      {known && <Split draft={known} />}
      {showsChoices && <Figures {...parts} />}
      {showsChoices && mayAlert && <Alerts {...parts} />}
      {showsChoices && mayAlert && may('Alter weir:receivers') && (
        <NotifyField urls={urls} services={plan?.file?.notifies} onChange={setUrls} />
      )}
      <div>
        <details class="other-settings monitor-folded" open={more} onToggle={(e) => setMore(e.currentTarget.open)}>
          <summary>{t('monitorMore')}</summary>
          <NameAndTime {...parts} />
          {(choices.alerts.length > 0 || choices.silence) && <Patience {...parts} />}
        </details>
        <details
          class="other-settings monitor-folded"
          open={reading}
          onToggle={(e) => setReading(e.currentTarget.open)}
        >
          <summary>{t('monitorReading')}</summary>
          <Reading {...parts} />
        </details>
      </div>
      <section class="monitor-preview" aria-label={t('monitorPreview')}>
        <h3>
          {t('monitorPreview')} <small>{t('monitorPreviewUnit')}</small>
        </h3>
        <PreviewState of={{ ...asked, error: forForm(asked.error ?? files.error ?? '') }} />
        {draft && <Outcome draft={draft} />}
      </section>
      {notices.length > 0 && (
        <p class="notice">
          <Prose text={notices.join(' ')} />
        </p>
      )}
    </FormDialog>
  );
}

/** Opens the topic's monitor of this name, or else its first, if it has one. */
export function MonitorDialog({ topic, name, onClose }: { topic: string; name: string; onClose: () => void }) {
  const { value, error } = useAnswer(topic, () =>
    read<{ monitors: ExistingMonitor[] }>(api`/v1/monitors?topic=${topic}`),
  );
  const [chosen, setPlace] = useState<number>();
  if (error)
    return (
      <FormDialog
        title={t('monitorTitle', { topic })}
        submit={t('monitorStart')}
        disabled
        onSubmit={onClose}
        onClose={onClose}
      >
        <Failure text={error} />
      </FormDialog>
    );
  if (!value) return null;
  const { monitors } = value;
  const place =
    chosen ??
    Math.max(
      0,
      monitors.findIndex(({ choices }) => choices.name === name),
    );
  return (
    <MonitorForm key={place} topic={topic} opened={monitors[place]} onClose={onClose}>
      {monitors.length === 1 && (
        <p class="muted monitor-opened">
          {t('monitorIsOpen', { name: monitors[0].choices.name })} {t('monitorOpenedHint')}
        </p>
      )}
      {monitors.length > 1 && (
        <Field label={t('monitorOpened')} hint={t('monitorOpenedHint')}>
          <select value={place} onChange={into((k) => setPlace(Number(k)))}>
            {monitors.map(({ choices }, k) => (
              <option key={choices.name} value={k}>
                {choices.name}
              </option>
            ))}
          </select>
        </Field>
      )}
    </MonitorForm>
  );
}
