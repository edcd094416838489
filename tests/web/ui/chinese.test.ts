import assert from 'node:assert/strict';
import { test } from 'node:test';
import { byteRate, duration, language, moment } from '../../../web/ui/src/fmt';
import { clientErrorInChinese } from '../../../web/ui/src/strings/clienterrors';
import { problemInChinese } from '../../../web/ui/src/strings/health';
import { planInChinese } from '../../../web/ui/src/strings/phrases';
import type { ProblemView } from '../../../web/ui/src/types';

language.value = 'zh';

test('units and dates are Chinese', () => {
  assert.deepEqual([duration(185_000), duration(604_800_000), byteRate(2048)], ['3分钟5秒', '7天', '2.00 KiB/秒']);
  assert.equal(moment(+new Date(2023, 10, 14, 12)), '2023年11月14日 12:00:00');
});

test('a plan is Chinese, except for what the script says', () => {
  assert.equal(planInChinese('(topic a, json) reads s, skips d'), '(主题 a, json) 读取 s，跳过 d');
  assert.equal(planInChinese("TUMBLE(et, 2 s), x = '2 s and more'"), "TUMBLE(et, 2 秒), x = '2 s and more'");
});

test('the advice to abort a transaction says that its records are discarded', () => {
  const told = (next: string) =>
    problemInChinese({ kind: 'transaction_open', values: { id: 't' }, next } as unknown as ProblemView)!;
  assert.match(told('weir transaction abort t'), /丢弃该事务的记录/);
  assert.doesNotMatch(told('weir transaction ls'), /中止/);
});

test('every error of a client has a Chinese explanation', () => {
  assert.match(clientErrorInChinese('MESSAGE_TOO_LARGE'), /调高主题的 max.message.bytes/);
  assert.match(clientErrorInChinese('GROUP_AUTHORIZATION_FAILED'), /没有权限/);
  assert.match(clientErrorInChinese('SOMETHING_NEW'), /请求被拒绝/);
});
