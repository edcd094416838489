// The cluster in one sentence: what is wrong, worst first, each with a link to its cause. Pure: everything comes in.
import { levelOf, nameOf, sentenceOf, type Alert } from './alerts';
import type { ConnectionState } from './live';
import type { Key } from './strings';
import type { HealthView, JobView, Maybe, NodeView, QuorumView } from './types';

export type Level = 'ok' | 'warn' | 'crit' | 'idle';
export interface Problem {
  level: Level;
  key: Key;
  values?: Record<string, string | number>;
  /** Times (in `values` as wall milliseconds) that the page writes as a clock, and durations. */
  href?: string;
}
/** The newest result window of a job that the page has. */
export interface Result {
  job: string;
  newestEnd: number;
  windowMs: number;
}
export interface Facts {
  connection: ConnectionState;
  /** Since the last message of the node that serves this page. */
  silenceMs: number;
  localNode?: Maybe<number>;
  /** Time of the node. */
  now: number;
  health?: HealthView;
  quorum?: QuorumView;
  nodes: NodeView[];
  /** undefined: not known yet. */
  jobs?: JobView[];
  results: Result[];
  /** Those that need attention, worst first. */
  alerts?: Alert[];
  /** Why they cannot be read. */
  alertProblem?: string;
}

/** The node sends twice a second; a late message is no silence. */
export const silenceMax = 3000;
/** An election takes some hundred milliseconds. */
const electionMax = 1500;
const silentNodeMin = 1000;
/** A job that starts or reads later than this needs attention. */
const startMax = 10_000,
  lagMax = 30_000;
export const diskWarn = 0.9,
  diskCrit = 0.97;

export const isSilent = (n: NodeView) => n.alive && (n.silent_ms ?? 0) >= silentNodeMin;
const isDown = (n: NodeView) => !n.alive || n.fenced;
export const diskUsed = (n: NodeView) =>
  n.disk_total_bytes && n.disk_free_bytes !== null ? 1 - n.disk_free_bytes / n.disk_total_bytes : null;

/** Voters whose node follows the quorum from another log directory, and so without a vote (KIP-853). */
export function replacedVoters(quorum?: QuorumView): number[] {
  const all = quorum?.voters ?? [];
  const seen = (v: (typeof all)[0]) => v.last_caught_up_ms ?? 0;
  // An observer stays listed for a while after its last fetch: the more recent of the two is the running one.
  const replaced = all.filter((v) => !v.observer && all.some((o) => o.observer && o.id === v.id && seen(o) > seen(v)));
  return replaced.map((v) => v.id);
}

/** Why a voter cannot vote, with the next step. */
export const voteProblem = (quorum: QuorumView | undefined, node: number) =>
  quorum?.voters.find((v) => v.id === node && v.problem)?.problem?.replaceAll('`', '');

/** How old a result is, if older than a job at work would leave it; else null. */
export function oldAge(result: Result, now: number): number | null {
  const age = now - result.newestEnd;
  return age > Math.max(10_000, 3 * result.windowMs + 5000) ? age : null;
}

/** The state of a job, as far as it is known: what a node that does not respond reported last may be over. */
export function jobState(job: JobView, nodes: NodeView[]): string {
  const node = nodes.find((n) => n.id === job.node);
  const works = !['failed', 'paused', 'finished'].includes(job.state);
  return works && node && (isDown(node) || isSilent(node)) ? 'silent' : job.state;
}

const names = (all: { name: string }[]) => {
  const first = all.slice(0, 3).map((j) => j.name);
  return first.join(', ') + (all.length > 3 ? ', …' : '');
};
/** To the job, or to the list with no others in it. */
const jobLink = (all: JobView[], state = '') =>
  all.length === 1 ? `/jobs/${encodeURIComponent(all[0].name)}` : state ? `/jobs?q=${state}` : '/jobs';

/** Never empty: the first is the headline, the others are what is wrong besides. */
export function problemsOf(f: Facts): Problem[] {
  const { health, quorum } = f;
  if (!health)
    return [f.silenceMs > silenceMax ? { level: 'crit', key: 'notReached' } : { level: 'idle', key: 'waiting' }];
  // When a node stops responding, everything that it reported is out of date.
  if (f.connection !== 'live' || f.silenceMs > silenceMax) {
    const level = f.silenceMs > silenceMax ? 'crit' : 'warn';
    return [{ level, key: 'noAnswer', values: { n: f.localNode ?? '–', ago: f.silenceMs }, href: '/cluster' }];
  }
  const out: Problem[] = [];
  const say = (level: Level, key: Key, values: Problem['values'], href: string) =>
    out.push({ level, key, values, href });
  const troubled = '/replication?only=urp';

  const lost = quorum && quorum.leader === null;
  if (lost && (quorum.leaderless_ms ?? 0) > electionMax) say('crit', 'quorumLost', {}, '/cluster');
  if (health.leaderless) say('crit', 'leaderless', { l: health.leaderless, p: health.partitions }, troubled);
  if (health.under_min_isr) say('crit', 'underMin', { u: health.under_min_isr, p: health.partitions }, troubled);
  for (const n of f.nodes) {
    if (n.storage_problem) say('crit', 'cannotWrite', { n: n.id, why: n.storage_problem }, '/cluster');
    else if ((diskUsed(n) ?? 0) >= diskCrit) say('crit', 'diskFull', { n: n.id, u: percent(diskUsed(n)!) }, '/cluster');
    if (n.sole_damaged) say('crit', 'damagedAlone', { n: n.id, r: n.sole_damaged }, '/cluster');
  }
  const jobs = f.jobs ?? [];
  const failed = jobs.filter((j) => j.state === 'failed');
  if (failed.length === 1) {
    say(
      'crit',
      failed[0].error ? 'jobFailedWhy' : 'jobFailed',
      { j: failed[0].name, why: failed[0].error ?? '' },
      jobLink(failed),
    );
  } else if (failed.length)
    say('crit', 'jobsFailed', { n: failed.length, j: names(failed) }, jobLink(failed, 'failed'));

  if (f.alertProblem) say('warn', 'alertsUnread', { why: f.alertProblem }, '/alerts');
  const alerts = f.alerts ?? [];
  if (alerts.length === 1) {
    const [{ labels, annotations }] = alerts;
    const why = sentenceOf(annotations);
    say(levelOf(labels), why ? 'alertFiresWhy' : 'alertFires', { a: nameOf(labels), why }, '/alerts');
  } else if (alerts.length) {
    const kinds = [...new Set(alerts.map((a) => nameOf(a.labels)))].map((name) => ({ name }));
    say(levelOf(alerts[0].labels), 'alertsFire', { n: alerts.length, a: names(kinds) }, '/alerts');
  }

  const down = f.nodes.filter(isDown);
  const silent = f.nodes.filter((n) => !down.includes(n) && isSilent(n));
  if (down.length)
    say('warn', down.length === 1 ? 'nodeDown' : 'nodesDown', { n: ids(down), of: f.nodes.length }, '/cluster');
  if (silent.length) say('warn', silent.length === 1 ? 'nodeSilent' : 'nodesSilent', { n: ids(silent) }, '/cluster');
  for (const n of replacedVoters(quorum)) if (!voteProblem(quorum, n)) say('warn', 'voterReplaced', { n }, '/cluster');
  for (const n of new Set(quorum?.voters.map((v) => v.id))) {
    const why = voteProblem(quorum, n);
    if (why && (lost || !down.some((d) => d.id === n))) say('warn', 'cannotVote', { n, why }, '/cluster');
  }
  const under = health.under_replicated - health.leaderless - health.under_min_isr;
  if (under > 0) say('warn', 'degraded', { u: under, p: health.partitions }, troubled);
  if (lost && !out.some((p) => p.key === 'quorumLost')) say('warn', 'electing', {}, '/cluster');
  for (const n of f.nodes) {
    const used = diskUsed(n) ?? 0;
    if (!n.storage_problem && used >= diskWarn && used < diskCrit)
      say('warn', 'diskFull', { n: n.id, u: percent(used) }, '/cluster');
  }
  for (const n of f.nodes) {
    const copied = (n.damaged_replicas ?? 0) - (n.sole_damaged ?? 0);
    if (copied > 0) say('warn', 'damaged', { n: n.id, r: copied }, '/cluster');
  }
  const stopped = jobs.filter((j) => jobState(j, f.nodes) === 'silent');
  if (stopped.length)
    say(
      'warn',
      stopped.length === 1 ? 'jobStopped' : 'jobsStopped',
      { j: names(stopped), n: stopped.length === 1 ? stopped[0].node! : stopped.length },
      jobLink(stopped),
    );
  const paused = jobs.filter((j) => j.state === 'paused');
  if (paused.length)
    say(
      'warn',
      paused.length === 1 ? 'jobPaused' : 'jobsPaused',
      { j: names(paused), n: paused.length },
      jobLink(paused, 'paused'),
    );

  // Without a leader, nobody knows whether a partition has records that a job has not read.
  const unreadable = health.leaderless + health.under_min_isr > 0;
  for (const job of jobs) {
    const state = jobState(job, f.nodes);
    if (state !== 'running' && state !== 'starting') continue;
    const result = f.results.find((r) => r.job === job.name);
    const old = state === 'running' && result ? oldAge(result, f.now) : null;
    const starting = state === 'starting' && job.since_ms ? f.now - job.since_ms : 0;
    const waiting = job.inputs.reduce((sum, i) => sum + (i.lag ?? 0), 0);
    const tell = (level: Level, key: Key, ago = 0) => say(level, key, { j: job.name, ago }, jobLink([job]));
    if (job.waiting_for)
      say('warn', 'jobWaits', { j: job.name, what: job.waiting_for.replaceAll('`', '') }, jobLink([job]));
    else if (old !== null && waiting) tell('warn', 'jobBehind', old);
    else if (old !== null && unreadable) tell('warn', 'jobOld', old);
    else if (old !== null) tell('idle', 'jobQuiet', old);
    else if (waiting && (job.lag_ms ?? 0) > lagMax) tell('warn', 'jobLags', job.lag_ms!);
    else if (starting > startMax) tell('warn', 'jobStarting', starting);
  }
  if (out.length) return out.sort((a, b) => rank[a.level] - rank[b.level]);
  // All is well only when everything is known.
  if (!f.jobs || !health.nodes) return [{ level: 'idle', key: 'waiting' }];
  if (!health.partitions) return [{ level: 'ok', key: 'healthyEmpty' }];
  return [
    {
      level: 'ok',
      key: health.nodes === 1 ? 'healthyOne' : 'healthy',
      values: { p: health.partitions, n: health.nodes },
    },
  ];
}

const rank: Record<Level, number> = { crit: 0, warn: 1, idle: 2, ok: 3 };
const ids = (nodes: NodeView[]) => nodes.map((n) => n.id).join(', ');
/** Rounded down: 99.6 % is not full. */
const percent = (ratio: number) => Math.floor(ratio * 100);
