import assert from 'node:assert/strict';
import { test } from 'node:test';
import { looksLikeSql, savepointOf, sqlName, withSavepoint } from '../../../web/ui/src/scripts';

test('SQL is told from PromQL', () => {
  for (const sql of ['select * from t', '-- x\nSELECT a FROM t', 'SELECT 1', 'SHOW TABLES', 'WITH a AS (', 'desc `t`'])
    assert.ok(looksLikeSql(sql), sql);
  for (const promql of ['select', 'select_total', 'select * 2', 'select or up', 'show > 1', 'select {a="b"}'])
    assert.ok(!looksLikeSql(promql), promql);
});

test('names get backticks where they need them', () => {
  assert.deepEqual(['orders', 'a.b', 'user', 'a`'].map(sqlName), ['orders', '`a.b`', '`user`', '`a```']);
});

test('a script starts from one savepoint at most', () => {
  const script = withSavepoint(withSavepoint('SELECT 1', 'a'), "it's");
  assert.equal(savepointOf(script), "it's");
  assert.equal(withSavepoint(script, ''), 'SELECT 1');
});
