// Which events are routine. Pure.
import type { EventView } from './types';

/** It only says that replicas or leaders of internal topics have changed, or the like. Lists leave it out by default. */
export const isInternalRoutine = (e: EventView) =>
  /^(topic_|isr_|leader_change|replica_moved)/.test(e.kind) &&
  e.topics.length > 0 &&
  e.topics.every((name) => name.startsWith('__'));
