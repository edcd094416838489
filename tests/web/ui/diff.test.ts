import assert from 'node:assert/strict';
import { test } from 'node:test';
import { diffOf } from '../../../web/ui/src/diff';

const shown = (before: string, after: string) =>
  diffOf([...before].join('\n'), [...after].join('\n'))
    .map(({ mark, text }) => mark.trim() + text)
    .join(' ');

test('changed lines come with three lines around them', () => {
  assert.equal(shown('abcdefghijklmnop', 'abcdeXghijklmnpq'), '… c d e -f +X g h i … l m n -o p +q');
  assert.equal(shown('', 'ab'), '+a +b');
  assert.equal(shown('aa', 'a'), 'a -a');
});

test('texts too long to compare are replaced as a whole', () => {
  const lines = (mark: string) => Array.from({ length: 3000 }, (_, i) => mark + i).join('\n');
  assert.equal(diffOf(lines('a'), lines('b')).length, 6000);
});
