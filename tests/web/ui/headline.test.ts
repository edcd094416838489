import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Alert } from '../../../web/ui/src/alerts';
import { jobState, problemsOf, type Facts } from '../../../web/ui/src/headline';
import type { HealthView, JobView, NodeView } from '../../../web/ui/src/types';

const now = 1_700_000_000_000;
const node = (id: number, more: Partial<NodeView> = {}) =>
  ({
    id,
    alive: true,
    fenced: false,
    silent_ms: null,
    storage_problem: null,
    disk_total_bytes: 100,
    disk_free_bytes: 60,
    ...more,
  }) as NodeView;
const job = (name: string, state: string, more: Partial<JobView> = {}) =>
  ({ name, state, error: null, inputs: [], ...more }) as unknown as JobView;
const healthy: HealthView = {
  nodes: 3,
  nodes_alive: 3,
  topics: 4,
  partitions: 36,
  under_replicated: 0,
  under_min_isr: 0,
  leaderless: 0,
  replicas: 108,
  in_sync: 108,
  bytes_in_rate: 0,
  records_in_rate: 0,
};
const quorum = {
  leader: 1,
  epoch: 3,
  high_watermark: 9,
  leaderless_ms: null,
  voters: [],
};
/** Node 2 is listed as a voter and as an observer, which were last caught up at these times. */
const listedTwice = (voter: number | null, observer: number) => ({
  quorum: {
    ...quorum,
    voters: [
      { id: 2, log_end_offset: 9, lag: 0, last_caught_up_ms: voter, observer: false, problem: null },
      { id: 2, log_end_offset: 9, lag: 0, last_caught_up_ms: observer, observer: true, problem: null },
    ],
  },
});
const fine: Facts = {
  connection: 'live',
  silenceMs: 200,
  localNode: 1,
  now,
  health: healthy,
  quorum,
  nodes: [node(1), node(2), node(3)],
  jobs: [job('metrics', 'running')],
  results: [{ job: 'metrics', newestEnd: now - 3000, windowMs: 2000 }],
};
const health = (more: Partial<HealthView>) => ({ health: { ...healthy, ...more } });
const lostQuorum = { quorum: { ...quorum, leader: null, leaderless_ms: 4000 } };
const waiting = { inputs: [{ lag: 70 }] } as unknown as Partial<JobView>;
const lagging = { inputs: [{ lag: 70 }], lag_ms: 90_000 } as unknown as Partial<JobView>;
const old = {
  results: [{ job: 'metrics', newestEnd: now - 60_000, windowMs: 2000 }],
};

const alert = (alertname: string, severity: string, summary = '') =>
  ({ labels: { alertname, severity }, annotations: { summary } }) as unknown as Alert;

// State → level, key and link of the headline.
const table: [string, Partial<Facts>, string, string, string?][] = [
  ['all in order', {}, 'ok', 'healthy'],
  ['nothing came yet', { connection: 'connecting', health: undefined }, 'idle', 'waiting'],
  ['no node was ever reached', { connection: 'connecting', health: undefined, silenceMs: 4000 }, 'crit', 'notReached'],
  ['connected, and nothing came yet', { health: undefined }, 'idle', 'waiting'],
  ['what the jobs do is not known yet', { jobs: undefined }, 'idle', 'waiting'],
  ['the node has just started and knows no cluster', health({ nodes: 0, partitions: 0 }), 'idle', 'waiting'],
  ['one node', { ...health({ nodes: 1 }), nodes: [node(1)] }, 'ok', 'healthyOne'],
  ['no topics', health({ partitions: 0 }), 'ok', 'healthyEmpty'],
  ['the node hangs: the socket lives, nothing comes', { silenceMs: 3500 }, 'crit', 'noAnswer', '/cluster'],
  ['the connection broke a moment ago', { connection: 'reconnecting', silenceMs: 900 }, 'warn', 'noAnswer', '/cluster'],
  ['the node is gone', { connection: 'reconnecting', silenceMs: 9000 }, 'crit', 'noAnswer', '/cluster'],
  [
    'what an unreachable node said last counts no more',
    { silenceMs: 9000, ...health({ leaderless: 4 }) },
    'crit',
    'noAnswer',
    '/cluster',
  ],
  ['an election', { quorum: { ...quorum, leader: null, leaderless_ms: 300 } }, 'warn', 'electing', '/cluster'],
  ['no majority', lostQuorum, 'crit', 'quorumLost', '/cluster'],
  [
    'no majority is worse than no leader',
    { ...lostQuorum, ...health({ leaderless: 4 }) },
    'crit',
    'quorumLost',
    '/cluster',
  ],
  ['leaderless', health({ leaderless: 4, under_replicated: 9 }), 'crit', 'leaderless', '/replication?only=urp'],
  ['below min ISR', health({ under_min_isr: 2, under_replicated: 2 }), 'crit', 'underMin', '/replication?only=urp'],
  ['under-replicated', health({ under_replicated: 2 }), 'warn', 'degraded', '/replication?only=urp'],
  [
    'a node is down',
    { nodes: [node(1), node(2), node(3, { alive: false, fenced: true })] },
    'warn',
    'nodeDown',
    '/cluster',
  ],
  ['a node hangs', { nodes: [node(1), node(2, { silent_ms: 2100 }), node(3)] }, 'warn', 'nodeSilent', '/cluster'],
  ['a node answered late once', { nodes: [node(1), node(2, { silent_ms: 400 }), node(3)] }, 'ok', 'healthy'],
  ['an alert', { alerts: [alert('Slow', 'warning', 'It is slow')] }, 'warn', 'alertFiresWhy', '/alerts'],
  ['alerts that cannot be read', { alertProblem: 'no leader' }, 'warn', 'alertsUnread', '/alerts'],
  ['an alert without a text', { alerts: [alert('Slow', 'page')] }, 'crit', 'alertFires', '/alerts'],
  [
    'several alerts: as bad as the worst',
    { alerts: [alert('Down', 'critical'), alert('Slow', 'warning')] },
    'crit',
    'alertsFire',
    '/alerts',
  ],
  ['a disk fills up', { nodes: [node(1, { disk_free_bytes: 8 })] }, 'warn', 'diskFull', '/cluster'],
  ['a disk is full', { nodes: [node(1, { disk_free_bytes: 1 })] }, 'crit', 'diskFull', '/cluster'],
  [
    'a node cannot write',
    {
      nodes: [node(1, { storage_problem: 'the disk is full', disk_free_bytes: 0 })],
    },
    'crit',
    'cannotWrite',
    '/cluster',
  ],
  [
    'a log directory is read-only',
    { nodes: [node(1, { storage_problem: 'log directory failed' })] },
    'crit',
    'cannotWrite',
    '/cluster',
  ],
  ['the disk of a voter was replaced', listedTwice(now - 9000, now), 'warn', 'voterReplaced', '/cluster'],
  ['it was replaced before the last election', listedTwice(null, now), 'warn', 'voterReplaced', '/cluster'],
  [
    'a voter cannot vote',
    { quorum: { ...quorum, voters: [{ ...listedTwice(now, now).quorum.voters[0], problem: 'its address is wrong' }] } },
    'warn',
    'cannotVote',
    '/cluster',
  ],
  ['the old disk of a voter is back', listedTwice(now, now - 9000), 'ok', 'healthy'],
  ['a replica is damaged', { nodes: [node(1, { damaged_replicas: 2 })] }, 'warn', 'damaged', '/cluster'],
  [
    'a replica is damaged, alone',
    { nodes: [node(1, { damaged_replicas: 1, sole_damaged: 1 })] },
    'crit',
    'damagedAlone',
    '/cluster',
  ],
  ['no replica is damaged', { nodes: [node(1, { damaged_replicas: 0 })] }, 'ok', 'healthy'],
  ['a job failed', { jobs: [job('a b', 'failed', { error: 'no JSON' })] }, 'crit', 'jobFailedWhy', '/jobs/a%20b'],
  ['a job failed, nobody knows why', { jobs: [job('a', 'failed')] }, 'crit', 'jobFailed', '/jobs/a'],
  ['jobs failed', { jobs: [job('a', 'failed'), job('b', 'failed')] }, 'crit', 'jobsFailed', '/jobs?q=failed'],
  ['jobs are paused', { jobs: [job('a', 'paused'), job('b', 'paused')] }, 'warn', 'jobsPaused', '/jobs?q=paused'],
  ['a job is paused', { jobs: [job('metrics', 'paused')], ...old }, 'warn', 'jobPaused', '/jobs/metrics'],
  ['a job is stuck', { jobs: [job('metrics', 'running', waiting)], ...old }, 'warn', 'jobBehind', '/jobs/metrics'],
  ['a job has no input', old, 'idle', 'jobQuiet', '/jobs/metrics'],
  ['a job lags and has never written a result', { jobs: [job('a', 'running', lagging)] }, 'warn', 'jobLags', '/jobs/a'],
  ['a job has just started', { jobs: [job('a', 'starting', { since_ms: now - 2000 })] }, 'ok', 'healthy'],
  [
    'a job does not get ready',
    { jobs: [job('a', 'starting', { since_ms: now - 20_000 })] },
    'warn',
    'jobStarting',
    '/jobs/a',
  ],
  [
    'a job waits for its input',
    { jobs: [job('a', 'starting', { waiting_for: 'topic `in`, which does not exist' })] },
    'warn',
    'jobWaits',
    '/jobs/a',
  ],
  [
    'a job that catches up has old results',
    { jobs: [job('metrics', 'backfilling', waiting)], ...old },
    'ok',
    'healthy',
  ],
  ['a finished job has old results', { jobs: [job('metrics', 'finished')], ...old }, 'ok', 'healthy'],
  [
    'long windows close late',
    {
      results: [{ job: 'metrics', newestEnd: now - 100_000, windowMs: 60_000 }],
    },
    'ok',
    'healthy',
  ],
];

for (const [state, facts, level, key, href] of table) {
  test(`headline: ${state}`, () => {
    const [first] = problemsOf({ ...fine, ...facts });
    assert.deepEqual([first.level, first.key, first.href], [level, key, href]);
  });
}

test('a job is not called running when its node does not respond', () => {
  const nodes = [node(1), node(2, { silent_ms: 4000 }), node(3, { alive: false })];
  assert.equal(jobState(job('a', 'running', { node: 1 }), nodes), 'running');
  assert.equal(jobState(job('a', 'running', { node: 2 }), nodes), 'silent');
  assert.equal(jobState(job('a', 'backfilling', { node: 3 }), nodes), 'silent');
  assert.equal(jobState(job('a', 'failed', { node: 3 }), nodes), 'failed');
  const found = problemsOf({ ...fine, nodes, jobs: [job('a', 'running', { node: 2 })] });
  assert.deepEqual(
    found.map((p) => [p.key, p.values?.n]),
    [
      ['nodeDown', '3'],
      ['nodeSilent', '2'],
      ['jobStopped', 2],
    ],
  );
});

test('without a leader nobody knows whether a job has records to read', () => {
  const found = problemsOf({ ...fine, ...health({ leaderless: 2, under_replicated: 2 }), ...old });
  assert.deepEqual(
    found.map((p) => p.key),
    ['leaderless', 'jobOld'],
  );
});

test('everything else that is wrong follows, worst first', () => {
  const found = problemsOf({
    ...fine,
    ...health({ under_replicated: 12, leaderless: 2 }),
    nodes: [node(1), node(2), node(3, { alive: false, fenced: true })],
    jobs: [job('a', 'paused'), job('b', 'failed')],
  });
  assert.deepEqual(
    found.map((p) => p.key),
    ['leaderless', 'jobFailed', 'nodeDown', 'degraded', 'jobPaused'],
  );
});
