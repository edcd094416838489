// The cluster's figures while the wall is open: what it draws besides (or without) the results of jobs.
import { signal } from '@preact/signals';
import { channel } from './store';
import type { MetaView, NodeView, TopicView } from './types';

type Value = number | null;
const kept = 900;
const stepMs = 1000,
  gapMs = 5000;
/** Of the user's topics: Weir's own metrics would outweigh them. */
const topicFigures = ['bytes_in_rate', 'bytes_out_rate', 'records_in_rate'] as const;
export type TopicFigure = (typeof topicFigures)[number];
export type NodeFigure = 'requests_rate' | 'cpu_ratio';

interface Sample {
  at: number;
  nodes: Map<number, Record<NodeFigure, Value>>;
  topics: Value[];
}
const samples: Sample[] = [];
export const historyVersion = signal(0);

/** Null if there are values, and none of them is known. */
const sum = (values: Value[]) =>
  values.reduce<Value>((all, v) => (v === null ? all : (all ?? 0) + v), values.length ? null : 0);

/** Takes a sample when the topics brought something new and the last one is a second old. */
function sample() {
  const at = channel('topics').get<MetaView>('meta')?.time_ms;
  const last = samples.at(-1)?.at ?? 0;
  if (!at || (at >= last && at < last + stepMs)) return;
  if (at < last || at > last + gapMs) samples.length = 0;
  const nodes = channel('cluster').list<NodeView>('node/');
  const topics = channel('topics').list<TopicView>('topic/');
  samples.push({
    at,
    nodes: new Map(nodes.map((n) => [n.id, n])),
    topics: topicFigures.map((figure) => sum(topics.filter((o) => !o.internal).map((o) => o[figure]))),
  });
  if (samples.length > kept) samples.shift();
  historyVersion.value++;
}
channel('topics').version.subscribe(sample);

export function clusterHistory(rangeMs: number) {
  historyVersion.value;
  const from = (samples.at(-1)?.at ?? 0) - rangeMs;
  const shown = samples.filter((s) => s.at > from);
  return {
    xs: shown.map((s) => s.at / 1000),
    ids: [...new Set(shown.flatMap((s) => [...s.nodes.keys()]))].sort((a, b) => a - b),
    ofNode: (figure: NodeFigure, id: number) => shown.map((s) => s.nodes.get(id)?.[figure] ?? null),
    ofNodes: (figure: NodeFigure) => shown.map((s) => sum([...s.nodes.values()].map((n) => n[figure]))),
    ofTopics: (figure: TopicFigure) => shown.map((s) => s.topics[topicFigures.indexOf(figure)]),
  };
}
export type History = ReturnType<typeof clusterHistory>;
