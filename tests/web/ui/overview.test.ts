import assert from 'node:assert/strict';
import { test } from 'node:test';
import { countsOf, shortNames } from '../../../web/ui/src/overview';
import type { TopicView } from '../../../web/ui/src/types';

test('partitions are counted once, and one that moves is in sync', () => {
  const topics = ['oov', 'uml'].map((states) => ({ states, partitions: 3 }) as TopicView);
  assert.deepEqual(countsOf(topics), { topics: 2, partitions: 6, inSync: 3 });
});

test('shortened names differ, wherever their difference lies', () => {
  const base = 'team00.service.events.of-the-northern-region.orders.v1';
  const names = [
    base,
    base + '.dlq',
    base.replace('00', '01'),
    base.replace('north', 'south'),
    'x'.repeat(99) + 1,
    'x'.repeat(99) + 2,
    'short',
  ];
  const short = shortNames(names, 22);
  assert.equal(new Set(short).size, names.length, short.join());
  assert.ok(
    short.every((name) => name.length <= 26),
    short.join(),
  );
  assert.equal(short.at(-1), 'short');
});
