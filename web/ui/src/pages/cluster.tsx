import { ownBase } from '../failover';
import { AccessNote, Events, Meter, Missing, Panel, Tag, Waiting, newest } from '../parts/bits';
import { byteRate, bytes, duration, int, ms, pct, rate, unknown } from '../fmt';
import { diskUsed, isSilent, replacedVoters, voteProblem } from '../headline';
import { useChannel } from '../store';
import { t, word } from '../strings';
import type { EventView, HealthView, LoadView, MetaView, NodeView, QuorumView } from '../types';
import { may } from '../login';
import { BrokerSettings, UsersAndAcls } from '../parts/configuration';
import { NodeTrends } from '../parts/trends';
import { route } from '../router';

/** What is left of each part. Nothing measures a link, so it appears only as the limit. */
function Headroom({ load }: { load: LoadView }) {
  const parts = [
    ['loop', load.loop_ratio],
    ['memory', load.memory_ratio],
    ['disk', load.disk_ratio],
  ] as const;
  return (
    <div class="headroom">
      <h3>
        {t('headroom')}
        {load.limit && <Tag level="warn">{word(`limit_${load.limit}`)}</Tag>}
      </h3>
      {parts.map(([part, measured]) => {
        const used = load.limit?.startsWith(part) ? 1 : measured;
        const name = word(`headroom_${part}`);
        return (
          <div key={part}>
            <span class="muted">{name}</span>
            {used === null ? (
              <span class="muted unknown">{part === 'disk' ? t('headroomUnknown') : unknown}</span>
            ) : (
              <>
                <Meter value={used} of={1} label={name} />
                <span>{t('headroomLeft', { share: pct(1 - used, 0) })}</span>
              </>
            )}
          </div>
        );
      })}
    </div>
  );
}

function NodeCard({ node, local, noVote }: { node: NodeView; local: boolean; noVote?: string }) {
  const silent = isSilent(node);
  const state =
    !node.alive || node.storage_problem ? 'crit' : node.fenced || silent || noVote || node.safe_mode ? 'warn' : 'ok';
  const stateName = !node.alive
    ? 'down'
    : node.fenced
      ? 'fenced'
      : silent
        ? 'silent'
        : node.storage_problem
          ? 'writesNothing'
          : noVote
            ? 'noVote'
            : node.safe_mode
              ? 'nodeSafeMode'
              : 'up';
  const facts: [string, string][] = [
    [t('cpu'), node.cpu_ratio === null ? unknown : pct(node.cpu_ratio, node.cpu_ratio < 0.1 ? 1 : 0)],
    [t('memory'), bytes(node.rss_bytes)],
    [t('producedIn'), byteRate(node.bytes_in_rate)],
    [t('fetchedOut'), byteRate(node.bytes_out_rate)],
    [t('requestRate'), rate(node.requests_rate)],
    [t('produceP99'), ms(node.produce_p99_ms)],
    [t('syncP99'), ms(node.sync_p99_ms)],
    [t('diskTraffic'), byteRate(node.load?.disk_bytes_rate)],
    [t('diskOperations'), rate(node.load?.disk_operations_rate)],
    [t('connections'), int(node.connections)],
    [t('leaders'), node.leaders === null ? unknown : `${int(node.leaders)} / ${int(node.replicas)}`],
    [t('uptime'), duration(node.uptime_ms)],
    [t('io'), node.io_backend ?? unknown],
    [t('version'), node.version ?? unknown],
  ];
  const full = diskUsed(node);
  const copied = (node.damaged_replicas ?? 0) - (node.sole_damaged ?? 0);
  const used =
    node.disk_total_bytes !== null && node.disk_free_bytes !== null
      ? node.disk_total_bytes - node.disk_free_bytes
      : node.disk_used_bytes;
  return (
    <section class={`panel node ${node.alive && !silent ? '' : 'gone'}`}>
      <header>
        <h2>
          {t('node')} {node.id}
        </h2>
        <Tag level={state}>{t(stateName)}</Tag>
        {node.controller && <span class="mark">{t('controller')}</span>}
        {!node.broker && <span class="mark soft">{t('onlyController')}</span>}
        {local && <span class="mark soft">{t('thisNode')}</span>}
      </header>
      <p class="address">
        <code>
          {node.host}:{node.port}
        </code>
        {node.http && node.http !== ownBase && !local && (
          <a href={node.http} target="_blank" rel="noreferrer">
            {node.http.replace(/^https?:\/\//, '')} ↗
          </a>
        )}
      </p>
      {node.storage_problem && <p class="error">{t('cannotWrite', { n: node.id, why: node.storage_problem })}</p>}
      {!!node.sole_damaged && <p class="error">{t('damagedAlone', { n: node.id, r: node.sole_damaged })}</p>}
      {noVote && <p class="notice">{t('cannotVote', { n: node.id, why: noVote })}</p>}
      {copied > 0 && <p class="notice">{t('damaged', { n: node.id, r: copied })}</p>}
      {may('Describe kafka-cluster') && (
        <>
          <dl class="facts">
            {facts.map(([name, value]) => (
              <div key={name}>
                <dt>{name}</dt>
                <dd>{value}</dd>
              </div>
            ))}
          </dl>
          {node.load && <Headroom load={node.load} />}
          <div class="diskline">
            <Meter value={used} of={node.disk_total_bytes} label={t('disk')} />
            <span class="muted">
              {t('disk')}:{' '}
              {node.disk_used_bytes === null && node.disk_free_bytes === null
                ? unknown
                : `${bytes(node.disk_used_bytes)} ${t('used')}, ${bytes(node.disk_free_bytes)} ${t('free')}`}
              {full !== null && ` (${t('nodeFull', { u: Math.floor(full * 100) })})`}
            </span>
            {!route.value.name && <a href={`/cluster/${node.id}`}>{t('nodeMore')}</a>}
          </div>
        </>
      )}
    </section>
  );
}

function Quorum({ quorum }: { quorum: QuorumView }) {
  const top = Math.max(0, ...quorum.voters.map((v) => v.log_end_offset ?? 0));
  const replaced = replacedVoters(quorum);
  // A leader that is being removed is an observer itself.
  const hasVote = (id: number) => quorum.voters.some((v) => v.id === id && !v.observer);
  return (
    <Panel
      title={t('quorum')}
      side={
        <span class="muted">
          {quorum.weir_version ? `weir.version ${quorum.weir_version} · ` : ''}
          {t('committed')} {int(quorum.high_watermark)}
        </span>
      }
    >
      <p class="lead">
        {quorum.leader === null ? (
          <Tag level="crit">{t('quorumNone')}</Tag>
        ) : (
          t('quorumText', { l: quorum.leader, e: quorum.epoch ?? unknown })
        )}
      </p>
      <div class="scroll">
        <table aria-label={t('quorum')}>
          <thead>
            <tr>
              <th>{t('voter')}</th>
              <th>{t('state')}</th>
              <th class="n">{t('logEnd')}</th>
              <th class="n">{t('lag')}</th>
            </tr>
          </thead>
          <tbody>
            {quorum.voters.map((v) => {
              const lag = v.lag ?? (v.log_end_offset === null ? null : top - v.log_end_offset);
              return (
                <tr key={`${v.id}-${v.observer}`}>
                  <td>
                    {t('node')} {v.id} {v.observer && <span class="muted">{t('observer')}</span>}
                  </td>
                  <td>
                    {v.problem ? (
                      <Tag level="warn">{t('noVote')}</Tag>
                    ) : !v.observer && replaced.includes(v.id) ? (
                      <Tag level="warn">{t('directoryReplaced')}</Tag>
                    ) : v.id === quorum.leader && !(v.observer && hasVote(v.id)) ? (
                      <span class="mark">{t('quorumLeader')}</span>
                    ) : lag === null ? (
                      <span class="muted">{unknown}</span>
                    ) : lag === 0 ? (
                      <Tag level="ok">{t('caughtUp')}</Tag>
                    ) : (
                      <Tag level="warn">{t('behind', { n: int(lag) })}</Tag>
                    )}
                  </td>
                  <td class="n">{int(v.log_end_offset)}</td>
                  <td class="n">{int(lag)}</td>
                </tr>
              );
            })}
          </tbody>
        </table>
      </div>
    </Panel>
  );
}

export function Cluster() {
  const store = useChannel('cluster');
  const meta = store.get<MetaView>('meta');
  const health = store.get<HealthView>('health');
  const quorum = store.get<QuorumView>('quorum');
  const nodes = store.list<NodeView>('node/').sort((a, b) => a.id - b.id);
  if (!meta || !health) return <Waiting />;
  const figures = may('Describe kafka-cluster');
  const card = (n: NodeView) => (
    <NodeCard key={n.id} node={n} local={n.id === meta.local_node} noVote={voteProblem(quorum, n.id)} />
  );
  const { name } = route.value;
  if (name) {
    const node = nodes.find((n) => String(n.id) === name);
    if (!node && name !== 'access') return <Missing what={t('node')} name={name} all={t('nodes')} href="/cluster" />;
    return (
      <>
        <div class="title">
          <a class="back" href="/cluster">
            {t('cluster')}
          </a>
          <h1>{node ? `${t('node')} ${name}` : t('access')}</h1>
        </div>
        {node ? <div class="nodes">{card(node)}</div> : <UsersAndAcls />}
        {node && (figures ? <NodeTrends id={node.id} /> : <AccessNote text="hiddenFigures" />)}
        {node?.broker && node.alive && <BrokerSettings id={node.id} />}
      </>
    );
  }
  return (
    <>
      <div class="title">
        <h1>{t('cluster')}</h1>
        <code class="muted">{meta.cluster_id}</code>
        {figures && (
          <a class="title-end" href="/cluster/access">
            {t('access')}
          </a>
        )}
      </div>
      {!figures && <AccessNote text="hiddenFigures" />}
      <div class="nodes">{nodes.map(card)}</div>
      <div class={figures ? 'halves' : 'spaced'}>
        {quorum && figures && <Quorum quorum={quorum} />}
        <Panel title={t('events')} class="feed long">
          <Events events={newest(store.list<EventView>('event/'), 200)} />
        </Panel>
      </div>
    </>
  );
}
