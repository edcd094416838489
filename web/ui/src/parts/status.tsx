// The headline, the state of a job, and the mark of the connection in the page's head.
import { useState } from 'preact/hooks';
import { duration } from '../fmt';
import { concerning, levelOfProblem, subjectOf, type Level, type Problem } from '../headline';
import { connection } from '../live';
import { route } from '../router';
import { currentProblems, diagnosis, figuresAge } from '../status';
import { paused } from '../store';
import { t, word, type Key } from '../strings';
import type { JobView, ProblemView } from '../types';
import { Icon, Prose, Tag } from './bits';
import { ProblemButton, problemText } from './problems';
import { IncidentList, WallIncident, effectText, wallCausesMax } from './incidents';

function textOf({ found, key, values }: Problem) {
  if (found) return problemText(found);
  return t(key!, values && 'ago' in values ? { ...values, ago: duration(Number(values.ago)) } : values);
}

/** The worst incident, or one sentence; the whole list unfolds. On the `wall`, trouble is a band that can be read from afar. */
export function Headline({ problems, wall }: { problems: Problem[]; wall?: boolean }) {
  const [open, setOpen] = useState(false);
  const [first, ...others] = problems;
  const { incident, found, level } = first;
  const band = wall && (level === 'crit' || (level === 'warn' && found));
  const spread = band && incident;
  const text = textOf(first);
  const folded: [Key, number][] = [
    ['incidentCauses', (incident?.causes.length ?? 0) - (spread ? wallCausesMax : 1)],
    ['incidentConsequences', incident?.consequences.length ?? 0],
    [incident ? 'incidentOthers' : 'moreProblems', others.filter((p) => p.level !== 'idle').length],
    ['problemNotes', others.filter((p) => p.level === 'idle').length],
  ];
  const Sentence = first.href ? 'a' : 'span';
  return (
    <div class={`health ${level} ${band ? 'band' : ''}`}>
      <Icon level={level} />
      <p role="status" title={text.replaceAll('`', '')}>
        {incident && <strong>{effectText(incident)} </strong>}
        {!spread && (
          <Sentence href={first.href}>
            <Prose text={text} />
          </Sentence>
        )}
      </p>
      {spread && <WallIncident incident={incident} others={others} />}
      {problems.some((p) => p.found) && (
        <div class="health-end">
          {found && !spread && <ProblemButton key={found.kind + found.subject} problem={found} />}
          <details class="others" open={open} onToggle={(e) => setOpen(e.currentTarget.open)}>
            <summary>
              {folded.flatMap(([key, n]) => (n > 0 ? t(key, { n }) : [])).join(' · ') || t('problemDetails')}
            </summary>
            {open && <IncidentList problems={problems} onLeave={() => setOpen(false)} />}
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
  const isHere = ({ kind, link }: ProblemView) => onOwnPage.has(kind) && decodeURIComponent(link) === here;
  const problems = currentProblems().filter(
    ({ found, incident }) => !found || !(incident?.causes ?? [found]).every(isHere),
  );
  const level = problems[0]?.level;
  return level === 'crit' || level === 'warn' ? <Headline problems={problems} /> : null;
}

/** The worst problem that makes a job or group ill, its own or one that blocks it. */
export const troubleOf = (kind: 'job' | 'group', name: string) =>
  concerning(diagnosis()?.problems ?? [], kind, name).find((p) => p.severity !== 'info');

/** In a word. */
export function troubleWord(problem: ProblemView, of: 'job' | 'group') {
  if (subjectOf(problem, of) === undefined) return t('troubleBlocked');
  const key = `trouble_${problem.kind}`;
  return word(key) === key ? t('troubleOther') : word(key);
}

const jobLevels: Record<string, Level> = {
  running: 'ok',
  backfilling: 'ok',
  handed_over: 'ok',
  finished: 'idle',
  failed: 'crit',
};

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
