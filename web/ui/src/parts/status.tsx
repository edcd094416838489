// The headline, the state of a job, and the mark of the connection in the page's head.
import { useState } from 'preact/hooks';
import { duration } from '../fmt';
import { concerning, levelOfProblem, type Level, type Problem } from '../headline';
import { connection } from '../live';
import { route } from '../router';
import { currentProblems, diagnosis, figuresAge } from '../status';
import { paused } from '../store';
import { t, word, type Key } from '../strings';
import type { JobView } from '../types';
import { Icon, Prose, Tag } from './bits';
import { ProblemButton, ProblemList, problemText } from './problems';

function textOf({ found, key, values }: Problem) {
  if (found) return problemText(found);
  return t(key!, values && 'ago' in values ? { ...values, ago: duration(Number(values.ago)) } : values);
}

/** What is wrong, worst first, in one sentence that leads to the cause; the whole list unfolds. */
export function Headline({ problems = currentProblems() }: { problems?: Problem[] }) {
  const [open, setOpen] = useState(false);
  const [first] = problems;
  const text = textOf(first);
  const found = problems.flatMap((p) => p.found ?? []);
  const more = problems.length - 1;
  const Sentence = first.href ? 'a' : 'span';
  return (
    <div class={`health ${first.level}`}>
      <Icon level={first.level} />
      <p role="status" title={text.replaceAll('`', '')}>
        <Sentence href={first.href}>
          <Prose text={text} />
        </Sentence>
      </p>
      {found.length > 0 && (
        <div class="health-end">
          {first.found && <ProblemButton key={first.found.kind + first.found.subject} problem={first.found} />}
          <details class="others" open={open} onToggle={(e) => setOpen(e.currentTarget.open)}>
            <summary>
              {more ? t(first.found ? 'moreProblems' : 'problemNotes', { n: more }) : t('problemDetails')}
            </summary>
            {open && <ProblemList problems={found} onLeave={() => setOpen(false)} />}
          </details>
        </div>
      )}
    </div>
  );
}

/** What the pages of a job and of a topic and the page Alerts say themselves, with more detail. */
const onOwnPage = new Set([
  ...['job_failed', 'job_paused', 'job_waiting', 'sink_failing'],
  ...['transaction_open', 'transaction_orphaned'],
  ...['alert_firing', 'rule_broken'],
]);

/** On the pages that have no headline of their own: only when something is wrong that the page does not say itself. */
export function Alert() {
  const { page, name } = route.value;
  const here = name ? `/${page}/${name}` : `/${page}`;
  const problems = currentProblems().filter(
    ({ found }) => !found || !onOwnPage.has(found.kind) || decodeURIComponent(found.link) !== here,
  );
  const level = problems[0]?.level;
  return level === 'crit' || level === 'warn' ? <Headline problems={problems} /> : null;
}

/** The worst problem that makes a job or group ill, its own or one that blocks it. */
export const troubleOf = (kind: 'job' | 'group', name: string) =>
  concerning(diagnosis()?.problems ?? [], kind, name).find((p) => p.severity !== 'info');

/** In a word. */
export const troubleWord = ({ kind, values }: { kind: string; values: object }, of: 'job' | 'group') =>
  of in values ? word(`trouble_${kind}`) : t('troubleBlocked');

const jobLevels: Record<string, Level> = { running: 'ok', backfilling: 'ok', finished: 'idle', failed: 'crit' };

/** A job that says it is running is not green while the diagnosis knows better. */
export function levelOfJob(job: JobView): Level {
  const level = jobLevels[job.state] ?? 'warn';
  const trouble = level === 'ok' && troubleOf('job', job.name);
  return trouble ? levelOfProblem(trouble) : level;
}

/** `warns`: its page has found something that the diagnosis has not. */
export function JobTag({ job, warns }: { job: JobView; warns?: boolean }) {
  const level = levelOfJob(job);
  const trouble = jobLevels[job.state] === 'ok' && troubleOf('job', job.name);
  return (
    <Tag level={warns && level === 'ok' ? 'warn' : level}>
      {trouble ? troubleWord(trouble, 'job') : word(job.state)}
    </Tag>
  );
}

/** Tells of the connection and of the figures on the page, not of the cluster: that is what the headline is for. */
export function Connection() {
  const [worst] = currentProblems();
  const silent = connection.value === 'live' && worst.key === 'noAnswer';
  const state =
    connection.value !== 'live'
      ? connection.value
      : silent
        ? 'stale'
        : paused.value
          ? 'paused'
          : figuresAge.value !== null
            ? 'frozen'
            : 'live';
  const text: Record<string, Key> = {
    live: 'live',
    connecting: 'connecting',
    reconnecting: 'reconnecting',
    stale: 'stale',
    paused: 'pausedState',
    frozen: 'notUpdating',
  };
  return (
    <span class={`connection ${state}`} role="status">
      <i aria-hidden="true" />
      {t(text[state])}
    </span>
  );
}
