// "Monitor this topic": the form of `weir monitor add`, with a preview of its rows.
import { useEffect, useState } from 'preact/hooks';
import { runSql } from '../ask';
import { duration } from '../fmt';
import { may } from '../login';
import { keyFields, usualError, type MonitorDraft } from '../monitor';
import { comparison, type Condition } from '../newrule';
import { useAnswer } from '../poll';
import { api, change } from '../request';
import type { SqlResult } from '../results';
import { navigate } from '../router';
import { useChannel } from '../store';
import { t, type Key } from '../strings';
import type { JobView } from '../types';
import { ConditionFields } from './alerton';
import { Prose } from './bits';
import { Sql } from './code';
import { Failure, Field, FormDialog } from './forms';
import { PreviewState, into, usePreview } from './preview';
import { absent, deleteRules, postRules, readFiles, type RuleFile } from './rulefiles';
import { SqlRows } from './sqlrows';

const windowsMs = [10_000, 60_000, 300_000, 3_600_000];
const previewRowsMax = 20;

const firstChoices = {
  by: [] as string[],
  value: '',
  /** Undefined until the user or the page has chosen one. */
  error: undefined as string | undefined,
  /** The column to alert on. */
  alertOn: '',
  condition: { sign: '>', threshold: '' } as Condition,
  silence: false,
  name: '',
  window_ms: 60_000,
  time: '',
  zone: '',
};
type Choices = typeof firstChoices;
type PartProps = { choices: Choices; choose: (changes: Partial<Choices>) => void; known?: MonitorDraft };

const columnsOf = ({ error, value }: Choices) => [
  'records',
  'throughput',
  ...(error?.trim() ? ['errors', 'error_rate'] : []),
  ...(value ? ['sum', 'avg', 'p95', 'max'] : []),
];
const alertedColumn = (choices: Choices) => (columnsOf(choices).includes(choices.alertOn) ? choices.alertOn : '');

function requestOf(topic: string, choices: Choices) {
  const { by, value, error, condition, silence, name, window_ms, time, zone } = choices;
  const column = alertedColumn(choices);
  const alerts = silence ? ['records < 1'] : [];
  if (column && condition.threshold)
    alerts.unshift(comparison({ expr: column, percent: column === 'error_rate' }, condition));
  const texts = Object.entries({ name, value, error, time, zone }).filter(([, text]) => text?.trim());
  return { topic, by, window_ms, alerts, ...Object.fromEntries(texts.map(([key, text]) => [key, text!.trim()])) };
}

function Choice(props: { label: Key; none: Key; names: string[]; value: string; onChange: (name: string) => void }) {
  return (
    <Field label={t(props.label)}>
      <select value={props.value} onChange={into(props.onChange)}>
        <option value="">{t(props.none)}</option>
        {props.names.map((name) => (
          <option key={name} value={name}>
            {name}
          </option>
        ))}
      </select>
    </Field>
  );
}

function Figures({ choices, choose, known }: Required<PartProps>) {
  const { by } = choices;
  const keys = keyFields(known);
  const toggle = (name: string) => choose({ by: by.includes(name) ? by.filter((key) => key !== name) : [...by, name] });
  return (
    <>
      <fieldset class="monitor-keys">
        <legend>{t('monitorBy')}</legend>
        {keys.map(({ name, example }) => (
          <label class="check" key={name} title={example}>
            <input type="checkbox" checked={by.includes(name)} onChange={() => toggle(name)} />
            {name}
          </label>
        ))}
        {!keys.length && <p class="muted">{t('monitorNoKeys')}</p>}
      </fieldset>
      <div class="form-row">
        <Choice
          label="monitorValue"
          none="monitorNoValue"
          names={known.fields.filter((field) => field.kind === 'number').map((field) => field.name)}
          value={choices.value}
          onChange={(value) => choose({ value })}
        />
        <Field label={t('monitorError')}>
          <input
            class="field code"
            value={choices.error}
            placeholder={t('monitorErrorHint')}
            spellcheck={false}
            onInput={into((error) => choose({ error }))}
          />
        </Field>
      </div>
    </>
  );
}

function Alerts({ choices, choose }: PartProps) {
  const column = alertedColumn(choices);
  return (
    <div class="form-row monitor-alerts">
      <Choice
        label="monitorAlert"
        none="monitorNoAlert"
        names={columnsOf(choices)}
        value={column}
        onChange={(alertOn) => choose({ alertOn, condition: firstChoices.condition })}
      />
      {column && (
        <ConditionFields
          value={choices.condition}
          percent={column === 'error_rate'}
          onChange={(condition) => choose({ condition })}
        />
      )}
      <label class="check">
        <input type="checkbox" checked={choices.silence} onChange={() => choose({ silence: !choices.silence })} />
        {t('monitorSilence')}
      </label>
    </div>
  );
}

function NameAndTime({ choices, choose, known }: PartProps) {
  return (
    <div class="form-row">
      <Field label={t('jobName')}>
        <input
          class="field"
          value={choices.name}
          placeholder={known?.name}
          onInput={into((name) => choose({ name }))}
        />
      </Field>
      <Field label={t('monitorWindow')}>
        <select value={choices.window_ms} onChange={into((ms) => choose({ window_ms: Number(ms) }))}>
          {windowsMs.map((ms) => (
            <option key={ms} value={ms}>
              {duration(ms)}
            </option>
          ))}
        </select>
      </Field>
      <Choice
        label="monitorTime"
        none="monitorInferred"
        names={known?.fields.filter((field) => field.kind !== 'boolean').map((field) => field.name) ?? []}
        value={choices.time}
        onChange={(time) => choose({ time })}
      />
      <Field label={t('monitorZone')}>
        <input
          class="field"
          value={choices.zone}
          placeholder={t('monitorInferred')}
          onInput={into((zone) => choose({ zone }))}
        />
      </Field>
    </div>
  );
}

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
            <Prose text={note} />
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

/** The rules are checked first, so that a mistake in them leaves the old job running. */
async function start(draft: MonitorDraft, oldJob: JobView | undefined, oldRules: RuleFile | undefined) {
  const { name, script, rules } = draft;
  const file = oldRules ?? absent(draft.rules_file);
  if (rules) await postRules(file, rules, true);
  if (oldJob) await change('DELETE', api`/v1/jobs/${name}`);
  await change('POST', '/v1/jobs', { sql: script, name });
  if (rules) await postRules(file, rules, false);
  else if (oldRules) await deleteRules(oldRules);
  navigate(api`/?job=${name}`);
}

export function MonitorDialog({ topic, onClose }: { topic: string; onClose: () => void }) {
  const [choices, setChoices] = useState(firstChoices);
  const choose = (changes: Partial<Choices>) => setChoices((before) => ({ ...before, ...changes }));
  const asked = usePreview<MonitorDraft>('/v1/monitors/draft', requestOf(topic, choices));
  const draft = asked.answer;
  // The form keeps its fields while the next draft is awaited, or is refused.
  const [known, setKnown] = useState<MonitorDraft>();
  const [more, setMore] = useState(false);
  const alerts = may('Alter weir:rules');
  useEffect(() => {
    if (asked.error && !known) setMore(true); // the zone may be missing
    if (!draft) return;
    setKnown(draft);
    if (choices.error !== undefined) return;
    const error = usualError(draft.fields);
    choose(error && alerts ? { error, alertOn: 'error_rate', condition: { sign: '>', threshold: '5' } } : { error });
  }, [draft, asked.error]);

  const oldJob = useChannel('jobs').get<JobView>(`job/${known?.name}`);
  const files = useAnswer(alerts ? 'files' : '', readFiles, () => 3000).value;
  const oldRules = oldJob || known?.rules ? files?.find((file) => file.name === known!.rules_file) : undefined;
  const replaced = [
    oldJob && t('monitorReplacesJob', { name: oldJob.name }),
    oldRules && t(known!.rules ? 'monitorReplacesRules' : 'monitorDeletesRules', { name: oldRules.name }),
  ].filter(Boolean);
  const parts = { choices, choose, known };
  return (
    <FormDialog
      wide
      title={t('monitorTitle', { topic })}
      submit={t(replaced.length ? 'monitorReplace' : 'monitorStart')}
      danger={replaced.length > 0}
      disabled={!draft || choices.error === undefined}
      onSubmit={() => start(draft!, oldJob, oldRules)}
      onClose={onClose}
    >
      {known && <Figures {...parts} known={known} />}
      {known && alerts && <Alerts {...parts} />}
      <details class="other-settings" open={more} onToggle={(e) => setMore(e.currentTarget.open)}>
        <summary>{t('monitorMore')}</summary>
        <NameAndTime {...parts} />
      </details>
      <section class="monitor-preview" aria-label={t('monitorPreview')}>
        <h3>
          {t('monitorPreview')} <small>{t('monitorPreviewUnit')}</small>
        </h3>
        <PreviewState of={asked} />
        {draft && <Outcome draft={draft} />}
      </section>
      {replaced.length > 0 && <p class="notice">{replaced.join(' ')}</p>}
    </FormDialog>
  );
}
