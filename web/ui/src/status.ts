// What headline.ts judges, gathered from the channels. Follows the clock, so that silence is noticed by itself.
import { signal } from '@preact/signals';
import { urgent } from './alerts';
import { isSilent, problemsOf, type Result } from './headline';
import { connection, lastMessageAt, shownAt } from './live';
import { alertPoll } from './poll';
import { seriesVersion, tables } from './series';
import { channel } from './store';
import { now } from './time';
import type { HealthView, JobView, MetaView, NodeView, QuorumView } from './types';

/** How old the wall's figures are, if they are not of now; null also on the other pages. */
export const figuresAge = signal<number | null>(null);

export const nodeTime = () => channel('cluster').get<MetaView>('meta')?.time_ms ?? Date.now();

/** The newest window of each job, over its tables. */
export function results(): Result[] {
  seriesVersion.value;
  const newest = new Map<string, Result>();
  for (const { schema, keys, newestEnd } of tables.values()) {
    if (!keys.size || (newest.get(schema.job)?.newestEnd ?? -Infinity) >= newestEnd) continue;
    const row = keys.values().next().value!.rows.at(-1)!;
    newest.set(schema.job, { job: schema.job, newestEnd, windowMs: row.end - row.start });
  }
  return [...newest.values()];
}

/** A leader that moves takes its time; after that, alerts that nobody can see are a problem. */
const unreadMax = 15_000;
const openedAt = Date.now();
const alertProblem = () =>
  now.value - Math.max(alertPoll.answeredAt, openedAt, shownAt.value) > unreadMax ? alertPoll.problem.value : '';

/** Never empty; the first is the headline. */
export function currentProblems() {
  const cluster = channel('cluster'),
    jobs = channel('jobs');
  cluster.version.value;
  jobs.version.value;
  return problemsOf({
    connection: connection.value,
    // A hidden page has no subscriptions, so silence means nothing.
    silenceMs: document.hidden ? 0 : Math.max(0, now.value - Math.max(lastMessageAt.value, shownAt.value)),
    localNode: cluster.get<MetaView>('meta')?.local_node,
    now: nodeTime(),
    health: lastMessageAt.value < shownAt.value ? undefined : cluster.get<HealthView>('health'),
    quorum: cluster.get<QuorumView>('quorum'),
    nodes: allNodes(),
    jobs: jobs.version.value ? jobs.list<JobView>('job/') : undefined,
    results: results(),
    alertProblem: alertProblem(),
    alerts: alertPoll.answer.value && urgent(alertPoll.answer.value),
  });
}

export const allNodes = () =>
  channel('cluster')
    .list<NodeView>('node/')
    .sort((a, b) => a.id - b.id);

/** The serving node does not respond: nothing on the page is current. */
export const isStale = () => currentProblems().some((p) => p.key === 'noAnswer' && p.level === 'crit');

/** Whether partitions cannot be read now, so that jobs, groups and results may exist although they are not shown. */
export function isIncomplete() {
  const cluster = channel('cluster');
  cluster.version.value;
  return !!cluster.get<HealthView>('health')?.leaderless || allNodes().some(isSilent);
}
