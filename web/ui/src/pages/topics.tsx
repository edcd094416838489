import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { AccessNote, Empty, Icon, Missing, Panel, Tag, Waiting, stateLevel, stateText } from '../parts/bits';
import { CopyMark, Mirrors } from '../parts/mirrors';
import { Figures } from '../parts/preview';
import { Records } from '../parts/records';
import { DataTable, QueryCheck, type Column } from '../parts/table';
import { CreateTopic, TopicActions } from '../parts/topicactions';
import { TopicSchemas } from '../parts/topicschemas';
import { TopicSettings } from '../parts/topicsettings';
import { TopicUsers } from '../parts/topicusers';
import { OpenTransactions } from '../parts/transactions';
import { api } from '../request';
import { byteRate, bytes, duration, int, num, timeUnits, unknown } from '../fmt';
import { route } from '../router';
import { useChannel } from '../store';
import { t, type Key } from '../strings';
import type { PartitionState, PartitionView, TopicView } from '../types';
import { exampleCommands } from '../examples';
import { limited, may, mayOn } from '../login';
import { NothingSeen } from '../parts/login';
import { TopicTrends } from '../parts/trends';

const retention = (topic: TopicView) => {
  const time =
    topic.retention_ms === null ? unknown : topic.retention_ms < 0 ? t('forever') : duration(topic.retention_ms);
  return topic.retention_bytes !== null && topic.retention_bytes >= 0
    ? `${time}, ${bytes(topic.retention_bytes)}`
    : time;
};
const flush: Record<string, Key> = { ack: 'flushAck', os: 'flushOs' };
const flushPromise: Record<string, Key> = { ack: 'flushAckPromise', os: 'flushOsPromise' };
const acknowledged = ({ flush_policy: policy }: TopicView) =>
  policy && flush[policy] ? <span title={t(flushPromise[policy])}>{t(flush[policy])}</span> : (policy ?? unknown);
const worst = (states: string): PartitionState =>
  (['l', 'm', 'u', 'v'] as const).find((s) => states.includes(s)) ?? 'o';

function Replicas({ topic: { states } }: { topic: TopicView }) {
  const w = worst(states);
  return (
    <Tag level={stateLevel[w]}>
      {w === 'o' ? t('inSync') : `${[...states].filter((s) => s === w).length} ${t(stateText[w])}`}
    </Tag>
  );
}

const isTiered = (topic: TopicView) => typeof topic.tier_bytes === 'number';

function columns(withTiers: boolean): Column<TopicView>[] {
  const inStore: Column<TopicView> = {
    id: 'store',
    title: t('inStore'),
    value: (r) => r.tier_bytes ?? null,
    show: (r) => (isTiered(r) ? bytes(r.tier_bytes ?? null) : ''),
    number: true,
  };
  return [
    {
      id: 'name',
      title: t('topic'),
      value: (r) => r.name,
      show: (r) => (
        <>
          <span class="name">{r.name}</span>
          {r.internal && <span class="mark soft">{t('internal')}</span>}
          <CopyMark topic={r} />
        </>
      ),
      wide: true,
    },
    {
      id: 'health',
      title: t('health'),
      value: (r) => [...r.states].filter((s) => s !== 'o').length,
      show: (r) => <Replicas topic={r} />,
    },
    { id: 'partitions', title: t('partitions'), value: (r) => r.partitions, number: true },
    { id: 'rf', title: t('factor'), value: (r) => r.replication_factor, number: true },
    {
      id: 'rate',
      title: t('records') + timeUnits('/s'),
      value: (r) => r.records_in_rate,
      show: (r) => num(r.records_in_rate),
      number: true,
    },
    {
      id: 'bytes',
      title: t('inRate'),
      value: (r) => r.bytes_in_rate,
      show: (r) => byteRate(r.bytes_in_rate),
      number: true,
    },
    { id: 'records', title: t('records'), value: (r) => r.records, show: (r) => int(r.records), number: true },
    {
      id: 'size',
      title: t(withTiers ? 'onDisk' : 'size'),
      value: (r) => r.size_bytes,
      show: (r) => bytes(r.size_bytes),
      number: true,
    },
    ...(withTiers ? [inStore] : []),
    { id: 'retention', title: t('retention'), value: (r) => r.retention_ms, show: retention, minor: true },
    { id: 'cleanup', title: t('cleanup'), value: (r) => r.cleanup_policy, minor: true },
    {
      id: 'flush',
      title: t('flush'),
      value: (r) => r.flush_policy,
      show: acknowledged,
      minor: true,
    },
  ];
}

export function Topics() {
  const { name, query } = route.value;
  const store = useChannel('topics');
  if (store.version.value === 0) return <Waiting />;
  const all = store.list<TopicView>('topic/');
  if (name) {
    const topic = all.find((x) => x.name === name);
    return topic ? (
      <Topic key={topic.topic_id} topic={topic} />
    ) : (
      <Missing what={t('topic')} name={name} all={t('topics')} href="/topics" />
    );
  }
  const internal = query.get('internal') === '1';
  const rows = all.filter((x) => internal || !x.internal);
  return (
    <>
      <div class="title">
        <h1>{t('topics')}</h1>
        <div class="title-end">{may('Create Topic') && <CreateTopic />}</div>
      </div>
      {all.some((x) => x.copy || x.name === '__weir_mirrors') && <Mirrors />}
      {all.length > 0 && (
        <DataTable
          id=""
          label={t('topics')}
          rows={rows}
          columns={columns(rows.some(isTiered))}
          rowKey={(r) => r.name}
          href={(r) => `/topics/${encodeURIComponent(r.name)}`}
          tools={<QueryCheck name="internal" label={t('showInternal')} />}
        />
      )}
      {!rows.length && limited.value && <NothingSeen of="topics" />}
      {!rows.length && !limited.value && (
        <Empty title={t('emptyTopics')} text={t('emptyTopicsText')} commands={[exampleCommands().send]} />
      )}
    </>
  );
}

const isHeld = (p: PartitionView) => p.last_stable !== p.high_watermark;
const partitionsShown = 12;
/** A partition fills one object while the last is on its way. */
const usualUploadBytes = 16 << 20;

function Partitions({ topic, partitions }: { topic: TopicView; partitions: PartitionView[] }) {
  const [all, setAll] = useState(false);
  // The panel has room for three offsets.
  const showsStable = !isTiered(topic) || partitions.some((p) => p.transactions.length > 0);
  // Those in trouble must not be among the ones that are left out.
  const ranked = [...partitions].sort((a, b) => +(a.state === 'o') - +(b.state === 'o') || a.partition - b.partition);
  const rows = (all ? ranked : ranked.slice(0, partitionsShown)).map((p) => [
    <span key="state" class="tag" title={t(stateText[p.state])}>
      <Icon level={stateLevel[p.state]} />
      {p.partition}
      <span class="sr">{t(stateText[p.state])}</span>
    </span>,
    p.state === 'l' ? unknown : p.leader,
    `${p.isr.length}/${p.replicas.length}`,
    int(p.log_start),
    ...(isTiered(topic) ? [int(p.tier?.local_start ?? null)] : []),
    ...(showsStable ? [int(p.last_stable)] : []),
    int(p.high_watermark),
  ]);
  const replicas = api`/replication?q=${topic.name + '-'}` + (topic.internal ? '&internal=1' : '');
  return (
    <Panel title={t('partitions')} side={<a href={replicas}>{t('replication')}</a>}>
      <Figures
        label={t('partitions')}
        head={[
          '#',
          t('leader'),
          t('isr'),
          t('startOffset'),
          ...(isTiered(topic) ? [t('localStart')] : []),
          ...(showsStable ? [t('lastStableOffset')] : []),
          t('endOffset'),
        ]}
        rows={rows}
      />
      {rows.length < ranked.length && (
        <button class="quiet more" onClick={() => setAll(true)}>
          {t('showAll', { n: ranked.length })}
        </button>
      )}
    </Panel>
  );
}

function Topic({ topic }: { topic: TopicView }) {
  const store = useChannel('replication', { topic: topic.name });
  const partitions = store.list<PartitionView>(topic.name + '/');
  const [emptied, setEmptied] = useState(0);
  const now = store.get<{ time_ms: number }>('meta')?.time_ms ?? Date.now();
  const toUpload = partitions.reduce((sum, p) => sum + (p.tier?.copy_lag_bytes ?? 0), 0);
  const sizes: [string, ComponentChildren][] = isTiered(topic)
    ? [
        [
          t('onDisk'),
          <>
            {bytes(topic.size_bytes)}
            {toUpload > usualUploadBytes * topic.partitions && (
              <small class="muted">{t('toUpload', { n: bytes(toUpload) })}</small>
            )}
          </>,
        ],
        [t('inStore'), bytes(topic.tier_bytes ?? null)],
      ]
    : [[t('size'), bytes(topic.size_bytes)]];
  const facts: [string, ComponentChildren][] = [
    [t('records'), int(topic.records)],
    ...sizes,
    [t('inRate'), byteRate(topic.bytes_in_rate)],
    [t('partitions'), int(topic.partitions)],
    [t('factor'), int(topic.replication_factor)],
    [t('health'), <Replicas key="state" topic={topic} />],
    [t('retention'), retention(topic)],
    [t('flush'), acknowledged(topic)],
  ];
  return (
    <>
      <div class="title">
        <a class="back" href="/topics">
          {t('topics')}
        </a>
        <h1>{topic.name}</h1>
        <code class="muted">{topic.topic_id}</code>
        <CopyMark topic={topic} />
        {topic.internal ? (
          <span class="mark soft">{t('internal')}</span>
        ) : (
          <TopicActions topic={topic} onEmptied={() => setEmptied(emptied + 1)} />
        )}
      </div>
      <OpenTransactions topic={topic.name} now={now} held={!topic.copy && partitions.some(isHeld)} />
      <div class="topic-page">
        <dl class="facts row panel">
          {facts.map(([k, v]) => (
            <div key={k}>
              <dt>{k}</dt>
              <dd>{v}</dd>
            </div>
          ))}
        </dl>
        <TopicTrends topic={topic.name} tiered={isTiered(topic)} />
        <div class="topic-records">
          {mayOn(topic, 'Read') ? (
            <Records
              key={emptied}
              topic={topic.name}
              partitions={topic.partitions}
              total={topic.records}
              writes={!topic.copy && mayOn(topic, 'Write')}
            />
          ) : (
            <Panel title={t('records')}>
              <AccessNote text="hiddenRecords" />
            </Panel>
          )}
        </div>
        {!topic.internal && <TopicSchemas topic={topic.name} />}
        <div class="topic-side">
          <Panel title={t('topicUsers')} side={<a href={api`/clients?q=${topic.name}`}>{t('clients')}</a>}>
            <TopicUsers topic={topic.name} />
          </Panel>
          {mayOn(topic, 'DescribeConfigs') ? (
            <TopicSettings topic={topic} />
          ) : (
            <Panel title={t('topicSettings')}>
              <AccessNote text="hiddenSettings" />
            </Panel>
          )}
          {partitions.length ? <Partitions topic={topic} partitions={partitions} /> : <Waiting />}
        </div>
      </div>
    </>
  );
}
