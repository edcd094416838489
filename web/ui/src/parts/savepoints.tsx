import { moment } from '../fmt';
import { listingPoll, writeJob, type JobListing } from '../jobdetails';
import { usePoll } from '../poll';
import { api, change, read } from '../request';
import { withSavepoint } from '../scripts';
import { t } from '../strings';
import { Panel, Prose } from './bits';
import { Action, Failure, Field, useAction } from './forms';
import { may } from '../login';

export function TakeSavepoint({ job }: { job: string }) {
  const taken = listingPoll.answer.value?.savepoints.map((s) => s.name) ?? [];
  let name = job;
  for (let n = 2; taken.includes(name); n++) name = `${job}-${n}`;
  const take = async (values: Record<string, string>) => {
    await change('POST', api`/v1/jobs/${job}/savepoints/${values.name.trim()}`);
    await listingPoll.ask();
  };
  return (
    <Action label={t('takeSavepoint')} title={t('takeSavepoint')} submit={t('takeIt')} onSubmit={take}>
      <p>{t('savepointText')}</p>
      <Field label={t('jobName')} hint={t('savepointReplaces')}>
        <input class="field" name="name" required pattern=".*\S.*" defaultValue={name} />
      </Field>
    </Action>
  );
}

/** Those of one job, or all. They outlive their jobs. */
export function Savepoints({ job }: { job?: string }) {
  const shown = usePoll(listingPoll)?.savepoints.filter((s) => !job || s.job === job);
  const { error, run } = useAction();
  if (!shown?.length) return null;
  const startFrom = async (name: string) => {
    const [found] = (await read<JobListing>(api`/v1/job-details?scripts=true&savepoint=${name}`)).savepoints;
    writeJob(withSavepoint(found?.script?.text ?? '', name), found?.job);
  };
  const drop = async (name: string) => {
    await change('DELETE', api`/v1/savepoints/${name}`);
    await listingPoll.ask();
  };
  return (
    <Panel title={t('savepoints')} class="spaced">
      <Failure text={error} />
      <ul class="named-rows">
        {shown.map(({ name, job: of, taken_ms, pending, error: failure }) => (
          <li key={name}>
            <b>{name}</b>
            <span class="muted">
              {[!job && of, taken_ms && moment(taken_ms), pending && t('savepointPending')].filter(Boolean).join(' · ')}{' '}
              <Prose text={failure ?? ''} />
            </span>
            {may('Alter weir:jobs') && (
              <div class="buttons">
                <button class="control" disabled={!taken_ms} onClick={() => run(() => startFrom(name))}>
                  {t('startFromSavepoint')}
                </button>
                <Action
                  label={t('dropIt')}
                  title={t('dropSavepoint', { name })}
                  submit={t('dropIt')}
                  danger
                  onSubmit={() => drop(name)}
                >
                  <p>{t('dropSavepointText')}</p>
                </Action>
              </div>
            )}
          </li>
        ))}
      </ul>
    </Panel>
  );
}
