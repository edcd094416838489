import { memo } from '../memo';
import { useState } from 'preact/hooks';
import { Empty, Events, Panel, Prose, Tag, Waiting, newest, stateLevel, stateText } from '../parts/bits';
import { MovesPanel, Fraction, PlanButton, UndrainButton, movePoll, type MoveStatus } from '../parts/moves';
import { usePoll } from '../poll';
import { isSilent } from '../headline';
import { allNodes } from '../status';
import { Search } from '../parts/table';
import { byteRate, bytes, compact, int, pct, unknown } from '../fmt';
import { route, setQuery } from '../router';
import { paused, setPaused, useChannel } from '../store';
import { t } from '../strings';
import type { EventView, PartitionState, PartitionView, ReplicaView } from '../types';
import { exampleCommands } from '../examples';
import { limited, may } from '../login';
import { NothingSeen } from '../parts/login';

const rank = { l: 0, m: 1, u: 2, v: 3, o: 4 };
const isIll = (p: PartitionView) => rank[p.state] < rank.v;
export const byTrouble = (a: PartitionView, b: PartitionView) =>
  rank[a.state] - rank[b.state] ||
  Number(a.topic.startsWith('__')) - Number(b.topic.startsWith('__')) ||
  a.topic.localeCompare(b.topic) ||
  a.partition - b.partition;

/** Where the log ends: the leader says so; while it is not heard of, the furthest replica that is. */
const endOf = (p: PartitionView) => p.log_end ?? Math.max(0, ...p.replica_states.map((r) => r.log_end ?? 0));

/** The window that the bars show: a round number of records that holds the largest lag, so that it does not jitter. */
function spanOf(p: PartitionView): number {
  const end = endOf(p);
  const lag = Math.max(0, ...p.replica_states.map((r) => end - (r.log_end ?? end)), end - (p.high_watermark ?? end));
  let span = 100;
  for (let step = 0; span < lag * 1.25; step++) span *= step % 3 === 1 ? 2.5 : 2;
  return span;
}

/** A leader that does not respond leads nothing, even while the metadata still names it. */
const leaderOf = (p: PartitionView) => (p.state === 'l' ? null : p.leader);

function Bar({ p, r, span }: { p: PartitionView; r: ReplicaView; span: number }) {
  const end = endOf(p);
  const place = (offset: number | null) => (offset === null ? 0 : Math.max(0, Math.min(1, 1 - (end - offset) / span)));
  const lag = r.lag ?? (r.log_end === null || p.log_end === null ? null : Math.max(0, end - r.log_end));
  const leader = r.broker === leaderOf(p);
  const inSync = p.isr.includes(r.broker);
  // The new replica of a move has the leader's whole log to copy, so its bar spans that.
  const arrives = !inSync && rank[p.state] === rank.v;
  const start = p.tier?.local_start ?? p.log_start ?? 0;
  const filled = arrives ? Math.min(1, Math.max(0, (r.log_end ?? 0) - start) / (end - start || 1)) : place(r.log_end);
  return (
    <div class={`replica ${inSync || arrives ? '' : 'outside'} ${leader ? 'leads' : ''}`}>
      <span class="who">
        {r.broker}
        {leader && <abbr title={t('leader')}>L</abbr>}
      </span>
      <span class="track">
        <i class="fill" style={{ clipPath: `inset(0 ${(1 - filled) * 100}% 0 0)` }} />
        <i class="hw" style={{ insetInlineStart: `${place(p.high_watermark) * 100}%` }} />
      </span>
      <span class="offset">{int(r.log_end)}</span>
      <span class="lag">
        {leader ? (
          ''
        ) : arrives ? (
          t('moveArriving', { p: pct(filled, 0) })
        ) : !inSync ? (
          <Tag level="warn">{lag ? t('behind', { n: compact(lag) }) : t('out')}</Tag>
        ) : lag === null ? (
          <span class="muted">{unknown}</span>
        ) : lag === 0 ? (
          <span class="muted">{t('caughtUp')}</span>
        ) : (
          t('behind', { n: compact(lag) })
        )}
      </span>
    </div>
  );
}

const PartitionRow = memo(function PartitionRow({ p }: { p: PartitionView }) {
  const span = spanOf(p);
  const states = [...p.replicas]
    .sort((a, b) => a - b)
    .map(
      (b): ReplicaView =>
        p.replica_states.find((r) => r.broker === b) ?? {
          broker: b,
          log_end: null,
          in_sync: false,
          lag: null,
          lag_ms: null,
        },
    );
  return (
    <article class={`lens ${p.state}`} aria-label={`${p.topic}-${p.partition}`}>
      <div class="id">
        <a href={`/topics/${encodeURIComponent(p.topic)}`} title={`${p.topic}-${p.partition}`}>
          <span>{p.topic}</span>
          <b>-{p.partition}</b>
        </a>
        <Tag level={stateLevel[p.state]}>{t(stateText[p.state])}</Tag>
      </div>
      <dl>
        <div>
          <dt>{t('leader')}</dt>
          <dd>{leaderOf(p) ?? unknown}</dd>
        </div>
        <div>
          <dt>{t('epoch')}</dt>
          <dd>{p.leader_epoch < 0 ? unknown : p.leader_epoch}</dd>
        </div>
        <div>
          <dt>{t('isr')}</dt>
          <dd>
            {p.isr.length}/{p.replicas.length}
            <small> {[...p.isr].sort((a, b) => a - b).join(' ')}</small>
          </dd>
        </div>
        <div>
          <dt>{t('highWatermark')}</dt>
          <dd>{int(p.high_watermark)}</dd>
        </div>
        <div>
          <dt>{t('inRate')}</dt>
          <dd>{byteRate(p.bytes_in_rate)}</dd>
        </div>
      </dl>
      <div class="bars" title={t('lastRecords', { n: compact(span) })}>
        {states.map((r) => (
          <Bar key={r.broker} p={p} r={r} span={span} />
        ))}
      </div>
    </article>
  );
});

export function Lens({ partitions, first = 60 }: { partitions: PartitionView[]; first?: number }) {
  const [all, setAll] = useState(false);
  const shown = all ? partitions : partitions.slice(0, first);
  return (
    <>
      <div class="lenses">
        {shown.map((p) => (
          <PartitionRow key={`${p.topic}/${p.partition}`} p={p} />
        ))}
      </div>
      {shown.length < partitions.length && (
        <button class="quiet more" onClick={() => setAll(true)}>
          {t('showAll', { n: partitions.length })}
        </button>
      )}
    </>
  );
}

/** What each broker holds, without the replicas that are still moving to it. `status` says which are drained. */
function Shares({ partitions, status }: { partitions: PartitionView[]; status?: MoveStatus }) {
  const moves = may('Alter kafka-cluster');
  const rows = allNodes()
    .filter((node) => node.broker)
    .map((node) => {
      const held = partitions.filter((p) => (isIll(p) ? p.replicas : p.isr).includes(node.id));
      return {
        node,
        replicas: held.length,
        leaders: held.filter((p) => leaderOf(p) === node.id).length,
        size: held.some((p) => p.size_bytes === null) ? null : held.reduce((sum, p) => sum + p.size_bytes!, 0),
        lagging: held.filter((p) => isIll(p) && !p.isr.includes(node.id)).length,
        drained: status?.nodes.some((share) => share.node === node.id && share.drained),
      };
    });
  const most = Math.max(1, ...rows.map((row) => row.replicas));
  const racks = rows.some((row) => row.node.rack);
  return (
    <Panel title={t('nodes')} class="shares" side={moves && <PlanButton />}>
      <div class="scroll" tabIndex={0} role="region" aria-label={t('nodes')}>
        <table>
          <thead>
            <tr>
              <th>{t('node')}</th>
              {racks && <th class="minor">{t('shareRack')}</th>}
              <th>{t('state')}</th>
              <th class="n">{t('shareReplicas')}</th>
              <th class="n">{t('leaders')}</th>
              <th class="n minor">{t('size')}</th>
              <th class="n">{t('shareActions')}</th>
            </tr>
          </thead>
          <tbody>
            {rows.map(({ node, replicas, leaders, size, lagging, drained }) => {
              const down = !node.alive || node.fenced || isSilent(node);
              const emptied = drained && !replicas;
              return (
                <tr key={node.id}>
                  <td>{node.id}</td>
                  {racks && <td class="minor">{node.rack ?? unknown}</td>}
                  <td>
                    {down ? (
                      <Tag level="crit">{t('down')}</Tag>
                    ) : lagging ? (
                      <Tag level="warn">{t('shareLagging', { n: int(lagging) })}</Tag>
                    ) : (
                      !drained && <Tag level="ok">{t('inSync')}</Tag>
                    )}
                    {drained && <Tag level="idle">{t(emptied ? 'nodeDrained' : 'nodeDraining')}</Tag>}
                  </td>
                  <td class="n gauge">
                    <Fraction of={replicas / most} />
                    <span>{int(replicas)}</span>
                  </td>
                  <td class="n">{int(leaders)}</td>
                  <td class="n minor">{bytes(size)}</td>
                  <td class="n">
                    {moves && (drained ? <UndrainButton node={node.id} /> : <PlanButton drain={node.id} />)}
                  </td>
                </tr>
              );
            })}
          </tbody>
        </table>
      </div>
    </Panel>
  );
}

/** How many partitions are in each state, the worst first. */
function StateCounts({ partitions }: { partitions: PartitionView[] }) {
  const counts = new Map<PartitionState, number>();
  for (const p of partitions) counts.set(p.state, (counts.get(p.state) ?? 0) + 1);
  return (
    <>
      {[...counts]
        .sort(([a], [b]) => rank[a] - rank[b])
        .map(([state, n]) => (
          <Tag key={state} level={stateLevel[state]}>
            {int(n)} {t(stateText[state])}
          </Tag>
        ))}
    </>
  );
}

const replicationKinds = new Set([
  'leader_change',
  'isr_shrink',
  'isr_expand',
  'replica_moved',
  'node_up',
  'node_down',
]);

export function Replication() {
  const store = useChannel('replication');
  const cluster = useChannel('cluster');
  const answer = usePoll(movePoll);
  const problem = movePoll.problem.value;
  const status = problem ? undefined : answer;
  const { query } = route.value;
  if (store.version.value === 0) return <Waiting />;
  const all = store.list<PartitionView>('');
  if (!all.length)
    return (
      <>
        <div class="title">
          <h1>{t('replication')}</h1>
        </div>
        {limited.value ? (
          <NothingSeen of="topics" />
        ) : (
          <Empty title={t('emptyReplication')} text={t('emptyReplicationText')} commands={[exampleCommands().send]} />
        )}
      </>
    );
  const q = (query.get('q') ?? '').toLowerCase();
  const problems = query.get('only') === 'urp';
  const internal = query.get('internal') === '1';
  const list = all
    .filter(
      (p) =>
        (internal || isIll(p) || !p.topic.startsWith('__')) &&
        (!problems || isIll(p)) &&
        (!q || `${p.topic}-${p.partition}`.toLowerCase().includes(q)),
    )
    .sort(byTrouble);
  const events = newest(
    cluster.list<EventView>('event/').filter((e) => replicationKinds.has(e.kind)),
    60,
    internal,
  );
  return (
    <>
      <div class="title">
        <h1>{t('replication')}</h1>
        <StateCounts partitions={all} />
      </div>
      {problem && (
        <p class="notice">
          <Prose text={t('moveUnknown', { why: problem })} />
        </p>
      )}
      <Shares partitions={all} status={status} />
      {!!status?.moves.length && <MovesPanel status={status} />}
      <div class="tools">
        <Search />
        <label class="check">
          <input
            type="checkbox"
            checked={problems}
            onChange={(e) => setQuery('only', e.currentTarget.checked ? 'urp' : '')}
          />
          {t('onlyProblems')}
        </label>
        <label class="check">
          <input
            type="checkbox"
            checked={internal}
            onChange={(e) => setQuery('internal', e.currentTarget.checked ? '1' : '')}
          />
          {t('showInternal')}
        </label>
        <span class="grow" />
        <span class="muted count">{t('rowsMatching', { m: int(list.length), n: all.length })}</span>
        <button class="control" aria-pressed={paused.value} onClick={() => setPaused(!paused.value)}>
          {paused.value ? t('resume') : t('pause')}
        </button>
      </div>
      <p class="muted scalenote">{t('scale')}</p>
      <div class="withfeed">
        <div>
          {list.length ? (
            <Lens partitions={list} first={8} />
          ) : (
            <p class="muted pad">
              {q
                ? t('noMatch', { q })
                : t('healthy', { p: all.length, n: new Set(all.flatMap((p) => p.replicas)).size })}
            </p>
          )}
        </div>
        <Panel title={t('events')} class="feed long">
          <Events events={events} />
        </Panel>
      </div>
    </>
  );
}
