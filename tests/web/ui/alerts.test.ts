import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  firing,
  levelOf,
  matchersOf,
  past,
  rulesOf,
  runbookOf,
  sentenceOf,
  timelineOf,
  urgent,
  valuesOf,
  type Alert,
  type AlertList,
  type Rule,
  translatedWhy,
} from '../../../web/ui/src/alerts';
import { fill } from '../../../web/ui/src/fmt';
import { whyPhrases } from '../../../web/ui/src/strings/why';
import { zh } from '../../../web/ui/src/strings/zh/authoring';

const alert = (alertname: string, severity: string, more: Partial<Alert> = {}): Alert => ({
  fingerprint: alertname,
  state: 'firing',
  labels: { alertname, severity },
  annotations: {},
  starts_ms: 1000,
  ends_ms: null,
  receivers: [],
  silenced_by: [],
  inhibited_by: [],
  acknowledged_by: '',
  flapping: false,
  why: '',
  ...more,
});
const list = (...alerts: Alert[]): AlertList => ({ alerts, pending: [], ended: [], dropped: 0 });
const names = (alerts: Alert[]) => alerts.map((a) => a.labels.alertname);

test('severities have a level, whatever their case; one that is not known may matter', () => {
  const levels = ['Critical', 'page', 'warning', 'info', 'purple', ''].map((severity) => levelOf({ severity }));
  assert.deepEqual(levels, ['crit', 'crit', 'warn', 'idle', 'warn', 'warn']);
  assert.equal(levelOf({}), 'warn');
});

test('what needs attention comes first, then the worst, then the newest', () => {
  const all = list(
    alert('Info', 'info'),
    alert('Silenced', 'critical', { silenced_by: ['s1'] }),
    alert('Old', 'warning'),
    alert('New', 'warning', { starts_ms: 2000 }),
    alert('Over', 'critical', { state: 'resolved', ends_ms: 1500 }),
    alert('Down', 'critical'),
  );
  assert.deepEqual(names(firing(all)), ['Down', 'New', 'Old', 'Info', 'Silenced']);
  assert.deepEqual(names(urgent(all)), ['Down', 'New', 'Old']);
});

test('an alert that is acknowledged or muted by another is not urgent', () => {
  const known = [alert('A', 'critical', { acknowledged_by: 'ann' }), alert('B', 'critical', { inhibited_by: ['x'] })];
  assert.deepEqual(urgent(list(...known)), []);
});

test('the matchers of a silence quote what labels may hold', () => {
  assert.equal(matchersOf({ alertname: 'Slow', path: 'C:\\"x"' }), 'alertname="Slow", path="C:\\\\\\"x\\""');
});

test('an alert has the value that its rule found, whatever the order of its labels', () => {
  const rule = {
    type: 'alerting',
    name: 'Slow',
    alerts: [{ labels: { service: 'a', alertname: 'Slow' }, value: '4.31e+02' }],
  } as unknown as Rule;
  const rules = rulesOf({ data: { groups: [{ name: 'shop', file: 'rules', interval: 1, rules: [rule] }] } });
  assert.deepEqual([rules[0].group, rules[0].file], ['shop', 'rules']);
  const valueOf = valuesOf(rules);
  assert.equal(valueOf({ alertname: 'Slow', service: 'a' }), 431);
  assert.equal(valueOf({ alertname: 'Slow', service: 'b' }), null);
});

test('rules that cannot be evaluated come first, then those with alerts', () => {
  const rule = (name: string, health: string, state?: string) => ({ name, health, state }) as unknown as Rule;
  const rules = [rule('fine', 'ok', 'inactive'), rule('fires', 'ok', 'firing'), rule('broken', 'err', 'inactive')];
  const groups = [{ name: 'shop', file: 'rules', interval: 1, rules }];
  assert.deepEqual(
    rulesOf({ data: { groups } }).map((r) => r.name),
    ['broken', 'fires', 'fine'],
  );
});

test('the timeline is as long as it has to be, the newest alert first', () => {
  const minute = 60_000;
  const now = 1000 * minute;
  const over = alert('Over', 'warning', {
    state: 'resolved',
    starts_ms: now - 30 * minute,
    ends_ms: now - 15 * minute,
  });
  const on = alert('On', 'critical', { starts_ms: now - 15 * minute });
  const { spanMs, lanes } = timelineOf([over, on], now);
  assert.equal(spanMs, 60 * minute);
  assert.deepEqual(
    lanes.map(({ name, bars }) => [name, bars[0].left, bars[0].width]),
    [
      ['On', 0.75, 0.25],
      ['Over', 0.5, 0.25],
    ],
  );
});

test('the last alert that ended comes first', () => {
  const over = alert('Over', 'warning', { state: 'resolved', ends_ms: 1500 });
  const ended = [800, 900].map((ends_ms) => alert(`At${ends_ms}`, 'warning', { state: 'resolved', ends_ms }));
  assert.deepEqual(
    past({ ...list(alert('Slow', 'warning'), over), ended }).map((a) => a.labels.alertname),
    ['Over', 'At900', 'At800'],
  );
});

test('annotations give a sentence and a safe link', () => {
  assert.equal(sentenceOf({ description: 'long', summary: 'short' }), 'short');
  assert.equal(sentenceOf({ description: 'long' }), 'long');
  assert.equal(runbookOf({ runbook_url: 'https://example.com/a' }), 'https://example.com/a');
  assert.equal(runbookOf({ runbook_url: 'javascript:alert(1)' }), undefined);
});

test('who was notified is told in Chinese, too', () => {
  const chinese = (why: string) => translatedWhy(why, whyPhrases, (key, values) => fill(zh[key], values));
  assert.equal(chinese('sent to `team` (webhook) 1 min 5 s ago'), '1 min 5 s 前已发送给 `team` (webhook)');
  assert.equal(
    chinese('silenced by ab; not delivered to `a` (email) 3 s ago: HTTP 500; next attempt in 9 s; other'),
    '已被静默 ab 屏蔽; 3 s 前未能送达 `a` (email)：HTTP 500; 9 s 后重试; other',
  );
});
