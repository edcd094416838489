import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isInternalRoutine } from '../../../web/ui/src/events';
import { eventInChinese } from '../../../web/ui/src/strings/events';
import type { EventView } from '../../../web/ui/src/types';

const nothing = {
  topic: null,
  partition: null,
  node: null,
  former_node: null,
  partitions: null,
  job: null,
  reason: null,
  subject: null,
  severity: null,
};
const said = (kind: string, fields: Partial<EventView>) =>
  eventInChinese({ seq: 1, time_ms: 0, kind, text: '', state: '', count: 1, topics: [], ...nothing, ...fields });
const many = Array.from({ length: 20 }, (_, i) => `t${i}`);

test('events are told in Chinese from their fields', () => {
  assert.equal(said('node_down', { node: 3 }), '节点 3 已离线');
  assert.equal(said('node_down', { node: 0, state: 'stopped' }), '节点 0 已停止');
  assert.equal(said('job_state', { job: 'copy', state: 'failed', reason: 'why' }), '作业 copy 已失败：why');
  assert.equal(said('topic_created', { topics: ['a'], partitions: 6 }), '主题 a 已创建，有 6 个分区');
  assert.equal(said('isr_shrink', { topics: ['a'], count: 0, node: 3 }), 'a 的分区：节点 3 离开了 ISR');
  assert.equal(said('topic_created', { topics: many, count: 300 }), 't0、t1、t2 等 300 个主题已创建');
  assert.equal(
    said('leader_change', { topic: 'a', topics: ['a'], partition: 0, former_node: 3 }),
    'a-0：领导者 3 → 无',
  );
  assert.equal(
    said('isr_shrink', { topics: many, count: 90, node: 3 }),
    't0、t1、t2 等至少 20 个主题的 90 个分区：节点 3 离开了 ISR',
  );
});

test('an event of an unknown kind keeps the sentence of the node', () => {
  assert.equal(said('other', { node: 1 }), undefined);
  assert.equal(said('other', { topics: ['a'] }), undefined);
});

test('problems, alerts and drills are events', () => {
  assert.equal(said('problem', { state: 'ended', job: 'copy', reason: 'Why.' }), '故障已结束：Why.');
  assert.equal(said('alert', { state: 'firing', subject: 'Slow' }), '告警 Slow 已触发');
  assert.equal(said('drill', { state: 'passed', subject: 'new' }), '演练“new”已通过');
});

test('the effect and the cause of an incident are translated', () => {
  const told = (reason: string) => said('problem', { state: 'began', reason })!.replace('故障已开始：', '');
  assert.equal(
    told('One more failure may cause an outage. Node 3 is down. Start it on 10.0.0.3; its log says why it ended.'),
    '再发生一次故障就可能导致服务中断。节点 3 离线。',
  );
  assert.equal(
    told('A job gives no new results. Job a.b has failed: `x` is odd. Fix it.'),
    '有作业不再产生新结果。作业 a.b 已失败：`x` is odd. Fix it.',
  );
  assert.match(
    told(
      'Records reach their readers late, or not at all. Open transaction t (producer 7) holds back read_committed readers of a-0: 1,200 records wait behind it.',
    ),
    /^记录延迟.*事务 t（生产者 7）.* a-0 .* 1,200 条记录在等待。$/,
  );
  assert.equal(told('Some writes fail.'), '部分写入失败。');
  assert.equal(told('Some writes fail. Something new.'), '部分写入失败。Something new.');
});

test('only routine that concerns no topic of a user is left out', () => {
  const hidden = (kind: string, ...topics: string[]) => isInternalRoutine({ kind, topics } as EventView);
  assert.ok(hidden('replica_moved', '__weir_jobs', '__consumer_offsets'));
  assert.ok(!hidden('replica_moved', 'orders', '__weir_jobs'));
  assert.ok(!hidden('replica_damaged', '__weir_jobs') && !hidden('node_down'));
});
