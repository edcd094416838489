import { t } from '../strings';
import type { PartitionState, TopicView } from '../types';
import { Icon, stateLevel, stateText } from './bits';
import { int } from '../fmt';
import { countsOf, illPartitions, shortNames } from '../overview';

const topicsMax = 6,
  cellsMax = 30;
const rank: Record<string, number> = { l: 0, m: 1, u: 2, v: 3, o: 4 };
const stateOf = (s: string) => (s in rank ? s : 'l') as PartitionState;

/** Topics in trouble first. */
const byTrouble = (a: TopicView, b: TopicView) => Number(illPartitions(b) > 0) - Number(illPartitions(a) > 0);
/** Rates count by their order of magnitude, so that topics do not come and go every second. */
const pace = (topic: TopicView) => Math.ceil(Math.log10(1 + (topic.records_in_rate ?? 0)));
const byTraffic = (a: TopicView, b: TopicView) => pace(b) - pace(a) || (b.size_bytes ?? 0) - (a.size_bytes ?? 0);
const byName = (a: TopicView, b: TopicView) => a.name.localeCompare(b.name);

function Topic({ topic, name }: { topic: TopicView; name: string }) {
  const bad = illPartitions(topic);
  const cells = [...topic.states].map((s, i) => ({ state: stateOf(s), i }));
  if (cells.length > cellsMax) cells.sort((a, b) => rank[a.state] - rank[b.state] || a.i - b.i);
  const worst = cells.reduce<PartitionState>((w, c) => (rank[c.state] < rank[w] ? c.state : w), 'o');
  return (
    <a href={`/topics/${encodeURIComponent(topic.name)}`} title={topic.name}>
      <span class="name">{name}</span>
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
  const all = topics
    .filter((topic) => !topic.internal)
    .sort((a, b) => byTrouble(a, b) || byTraffic(a, b) || byName(a, b));
  const shown = all.slice(0, topicsMax).sort((a, b) => byTrouble(a, b) || byName(a, b));
  const rest = all.slice(topicsMax);
  const names = shortNames(
    shown.map((topic) => topic.name),
    22,
  );
  const internal = countsOf(topics.filter((topic) => topic.internal));
  return (
    <div class="strip" title={t('stripBusiest')}>
      {shown.map((topic, i) => (
        <Topic key={topic.name} topic={topic} name={names[i]} />
      ))}
      {rest.length > 0 && (
        <a class="rest" href="/topics?sort=-health">
          {t(rest.some(illPartitions) ? 'moreTopicsBad' : 'moreTopics', { n: rest.length })}
        </a>
      )}
      {internal.inSync < internal.partitions && (
        <a class="rest" href="/topics?sort=-health&internal=1">
          {t('stripInternal', { n: int(internal.inSync), all: int(internal.partitions) })}
        </a>
      )}
    </div>
  );
}
