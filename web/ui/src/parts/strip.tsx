import { t } from '../strings';
import type { PartitionState, TopicView } from '../types';
import { Icon, stateLevel, stateText } from './bits';

// __consumer_offsets has 50 partitions by default: they are all shown.
const topicsMax = 6,
  cellsMax = 54;
const rank: Record<string, number> = { l: 0, m: 1, u: 2, v: 3, o: 4 };
const stateOf = (s: string) => (s in rank ? s : 'l') as PartitionState;
const badCount = (topic: TopicView) => [...topic.states].filter((s) => s !== 'o' && s !== 'v').length;

/** Topics in trouble first, internal ones last. */
const byTrouble = (a: TopicView, b: TopicView) =>
  Number(badCount(b) > 0) - Number(badCount(a) > 0) || Number(a.internal) - Number(b.internal);
/** Rates count by their order of magnitude, so that topics do not come and go every second. */
const pace = (topic: TopicView) => Math.ceil(Math.log10(1 + (topic.records_in_rate ?? 0)));
const byTraffic = (a: TopicView, b: TopicView) => pace(b) - pace(a) || (b.size_bytes ?? 0) - (a.size_bytes ?? 0);
const byName = (a: TopicView, b: TopicView) => a.name.localeCompare(b.name);

function Topic({ topic }: { topic: TopicView }) {
  const bad = badCount(topic);
  const cells = [...topic.states].map((s, i) => ({ state: stateOf(s), i }));
  if (cells.length > cellsMax) cells.sort((a, b) => rank[a.state] - rank[b.state] || a.i - b.i);
  const worst = cells.reduce<PartitionState>((w, c) => (rank[c.state] < rank[w] ? c.state : w), 'o');
  return (
    <a href={`/topics/${encodeURIComponent(topic.name)}`} class={topic.internal ? 'internal' : ''} title={topic.name}>
      <span class="name">{topic.name}</span>
      <span class="cells" role="img" aria-label={`${topic.partitions - bad} / ${topic.partitions} ${t('inSync')}`}>
        {cells.slice(0, cellsMax).map(({ state, i }) => (
          <i key={i} class={`cell ${state}`} title={`${topic.name}-${i}: ${t(stateText[state])}`} />
        ))}
        {cells.length > cellsMax && <span class="muted">…</span>}
      </span>
      <span class={`sum ${bad ? 'bad' : ''}`}>
        {bad ? <Icon level={stateLevel[worst]} /> : null}
        {topic.partitions - bad}/{topic.partitions}
      </span>
    </a>
  );
}

/** One mark per partition: filled in order, half filled under-replicated, hollow without a leader. */
export function IsrStrip({ topics }: { topics: TopicView[] }) {
  const all = [...topics].sort((a, b) => byTrouble(a, b) || byTraffic(a, b) || byName(a, b));
  const shown = all.slice(0, topicsMax).sort((a, b) => byTrouble(a, b) || byName(a, b));
  const rest = all.slice(topicsMax);
  return (
    <div class="strip" title={t('stripBusiest')}>
      {shown.map((topic) => (
        <Topic key={topic.name} topic={topic} />
      ))}
      {rest.length > 0 && (
        <a class="rest" href="/topics?sort=-health">
          {t(rest.some(badCount) ? 'moreTopicsBad' : 'moreTopics', { n: rest.length })}
        </a>
      )}
    </div>
  );
}
