// What the wall derives from the lists of topics. Pure.
import type { TopicView } from './types';

export const illPartitions = (topic: TopicView) => topic.states.replace(/[ov]/g, '').length;

export function countsOf(topics: TopicView[]) {
  const partitions = topics.reduce((sum, topic) => sum + topic.partitions, 0);
  return {
    topics: topics.length,
    partitions,
    inSync: topics.reduce((n, topic) => n - illPartitions(topic), partitions),
  };
}
export type Counts = ReturnType<typeof countsOf>;

/** Shortens names to about `max` characters. The words that tell them apart always stay. */
export function shortNames(names: string[], max: number): string[] {
  const all = names.map((name): string[] => name.match(/[._-]?[^._-]{1,12}|[._-]/gu) ?? []);
  return all.map((words, n) => {
    if (names[n].length <= max) return names[n];
    const kept = new Set(all.map((other) => words.findIndex((word, i) => word !== other[i])));
    const text = () =>
      words
        .map((word, i) => (kept.has(i) ? word : '…'))
        .join('')
        .replace(/…+[._-]?/g, '…');
    // Then the last word, the first, and as much of the end as fits.
    for (const i of [words.length - 1, 0, ...[...words.keys()].reverse()]) {
      if (kept.has(i)) continue;
      if (text().length + words[i].length > max) break;
      kept.add(i);
    }
    return text();
  });
}
