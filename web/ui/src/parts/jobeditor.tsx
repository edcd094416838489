// Where a job is written, explained and started, or gets another script.
import { useEffect, useState } from 'preact/hooks';
import { assumedTable, explain, sqlOptions, sqlNames, type Explained } from '../ask';
import { sqlPlace } from '../completion';
import { draft, listingPoll } from '../jobdetails';
import { usePoll } from '../poll';
import { api, change, Refusal } from '../request';
import { navigate } from '../router';
import { savepointOf, templateFor, withSavepoint } from '../scripts';
import { t } from '../strings';
import { Panel, Prose } from './bits';
import { Editor, Mistake } from './editor';
import { Field, FormDialog, useAction } from './forms';
import { Plan } from './plan';

/** What the node says will become of a job that gets another script. */
interface Preview {
  revision: number | null;
  stays: string[];
  changes: string[];
}

export function JobEditor() {
  const { sql, name, replaces } = draft.value;
  const edit = (changed: Partial<typeof draft.value>) => (draft.value = { ...draft.value, ...changed });
  const { busy, error, run } = useAction();
  const [topics, setTopics] = useState<string[]>([]);
  /** What the node has said about a text. */
  const [said, setSaid] = useState<{ sql: string; plan?: Explained; completed?: string }>({ sql: '' });
  /** A template that waits for the permission to replace the text. */
  const [template, setTemplate] = useState('');
  const [preview, setPreview] = useState<Preview>();
  const savepoints = usePoll(listingPoll)?.savepoints.filter((s) => s.taken_ms) ?? [];
  useEffect(() => void sqlNames().then((names) => setTopics(names.topics)), []);

  async function check(script = sql) {
    setSaid({ sql: script });
    try {
      const plan = await explain(script);
      setSaid({ sql: script, plan });
      return plan;
    } catch (thrown) {
      setSaid({ sql: script, completed: ((thrown as Refusal).answer as { sql?: string } | undefined)?.sql });
      throw thrown;
    }
  }
  async function start() {
    const plan = await check().catch((thrown) => {
      if ((thrown as Refusal).status !== 501) throw thrown; // that script is only checked when it starts
    });
    if (plan?.as_job) return;
    if (!replaces) return submit('/v1/jobs');
    setPreview(await change<Preview>('POST', '/v1/jobs?replace=true&preview=true', { sql, name }));
  }
  async function submit(path: string) {
    const job = await change<{ name: string }>('POST', path, { sql, name: name.trim() });
    draft.value = { sql: '', name: '', replaces: false };
    navigate(api`/jobs/${job.name}`);
  }
  const replace = (script: string) => {
    edit({ sql: script });
    void run(() => check(script));
  };
  const useTopic = (topic: string) =>
    run(async () => (sql.trim() ? setTemplate : replace)(templateFor(await assumedTable(topic))));

  const { plan, completed } = said.sql === sql ? said : ({} as typeof said);
  const from = savepointOf(sql);
  return (
    <>
      <div class="title">
        <a class="back" href="/jobs">
          {t('jobs')}
        </a>
        <h1>{replaces ? t('changeScriptOf', { name }) : t('newJob')}</h1>
      </div>
      <section class="panel ask writing">
        {replaces ? (
          <p class="muted">
            {t('changeScriptText')}{' '}
            <button class="control" onClick={() => edit({ name: '', replaces: false })}>
              {t('editAsNewJob')}
            </button>
          </p>
        ) : (
          <div class="form-row">
            <Field label={t('jobTemplate')}>
              <select value="" onChange={(e) => useTopic(e.currentTarget.value)}>
                <option value="">{t('jobChooseTopic')}</option>
                {topics.map((topic) => (
                  <option key={topic}>{topic}</option>
                ))}
              </select>
            </Field>
            <Field label={t('jobStartsFrom')}>
              <select value={from} onChange={(e) => edit({ sql: withSavepoint(sql, e.currentTarget.value) })}>
                <option value="">{t('noSavepoint')}</option>
                {[...new Set([...savepoints.map((s) => s.name), from])].map((s) => s && <option key={s}>{s}</option>)}
              </select>
            </Field>
            <Field label={t('jobName')}>
              <input
                class="field"
                value={name}
                placeholder={plan && !plan.as_job ? plan.name : t('jobNameDefault')}
                onInput={(e) => edit({ name: e.currentTarget.value })}
              />
            </Field>
          </div>
        )}
        <Editor
          value={sql}
          language="sql"
          label={t('jobScript')}
          placeholder={t('jobScriptHint')}
          mistake={said.sql === sql ? error : ''}
          onInput={(text) => edit({ sql: text })}
          onRun={() => run(check)}
          placeAt={sqlPlace}
          optionsFor={(place) => sqlOptions(place, sql)}
        />
        <div class="editor-foot">
          <Mistake text={error} />
          {plan?.as_job && <p class="notice">{t('onlyASelect')}</p>}
          {/'[^'\n]*\*\*\*/.test(sql) && <p class="notice">{t('passwordsKept')}</p>}
          {plan?.missing_topics.map((topic) => (
            <p class="notice" key={topic}>
              <Prose text={t('jobLacksTopic', { topic })} />
            </p>
          ))}
          <div class="form-end">
            {(completed || plan?.as_job) && (
              <button class="control" onClick={() => replace(completed ?? plan!.as_job!)}>
                {t(completed ? 'addDeclarations' : 'addResultTable')}
              </button>
            )}
            <button class="control" disabled={busy || !sql.trim()} title="Ctrl Enter" onClick={() => run(check)}>
              {t('explainJob')}
            </button>
            <button class="control primary" disabled={busy || !sql.trim()} onClick={() => run(start)}>
              {busy ? t('working') : t(replaces ? 'reviewChange' : 'startJob')}
            </button>
          </div>
        </div>
      </section>
      {plan && (
        <Panel title={t('plan')} side={<span class="muted">{t(plan.bounded ? 'jobEnds' : 'jobRunsOn')}</span>}>
          <Plan steps={plan.plan} from={[]} />
        </Panel>
      )}
      {preview && (
        <FormDialog
          title={t('changeScriptOf', { name })}
          submit={t('applyChange')}
          wide
          onSubmit={() => submit(api`/v1/jobs?replace=true&revision=${preview.revision ?? ''}`)}
          onClose={() => setPreview(undefined)}
        >
          {preview.revision === null && <p>{t('noJobToReplace')}</p>}
          <Sentences title={t('whatStays')} lines={preview.stays} />
          <Sentences title={t('whatChanges')} lines={preview.changes} />
        </FormDialog>
      )}
      {template && (
        <FormDialog
          title={t('replaceScript')}
          submit={t('replaceIt')}
          onSubmit={() => replace(template)}
          onClose={() => setTemplate('')}
        />
      )}
    </>
  );
}

function Sentences({ title, lines }: { title: string; lines: string[] }) {
  if (!lines.length) return null;
  return (
    <div>
      <h3>{title}</h3>
      <ul>
        {lines.map((line) => (
          <li key={line}>
            <Prose text={line} />
          </li>
        ))}
      </ul>
    </div>
  );
}
