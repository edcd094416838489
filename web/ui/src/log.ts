// Records as the lines of a log: what a search has hit in them, and when. The node splits them. Pure.
import type { TopicRecord } from './records';

/** A line as POST /v1/logs/split gives it. A missing part is empty. */
export interface Line {
  time: string;
  time_ms: number | null;
  zoned: boolean;
  level: string;
  message: string;
  fields: Record<string, string>;
}

/** So much of a text is shown and marked in a list. */
export const shownCharsMax = 500;

/** The line's own time, or else when it was written. A time without a zone is local, so that it is shown as it reads. */
export function timeOf(record: Pick<TopicRecord, 'timestamp'>, line?: Line) {
  if (typeof line?.time_ms !== 'number') return record.timestamp;
  return line.zoned ? line.time_ms : Date.parse(new Date(line.time_ms).toISOString().slice(0, -1));
}

const restCharsMax = 150;
/** The fields that the columns of a line leave out, the outer ones first. */
export function restOf({ time, level, message }: Line, fields: Map<string, string>, columns: string[]) {
  const isShown = (name: string, value: string) =>
    columns.includes(name) ||
    value === time ||
    value.includes(message) ||
    message.split(' ').includes(value) ||
    (/^(level|lvl|severity)$/i.test(name) && level);
  const rest = [...fields]
    .filter(([name, value]) => !isShown(name, value))
    .sort(([a], [b]) => +a.includes('.') - +b.includes('.'))
    .map(([name, value]) => `${name}=${value}`)
    .join(' ');
  return rest.length > restCharsMax ? rest.slice(0, restCharsMax) + '…' : rest;
}

/** The colour of a level. Text logs have six names for levels, and JSON logs have any. */
export const toneOf = (level: string) =>
  /^(err|fatal|crit|alert|emerg|panic|severe)/i.test(level) ? 'crit' : /^warn/i.test(level) ? 'warn' : '';

/** The browser's matcher backtracks, unlike the node's. So it gets only patterns that cannot keep it busy. */
function isCheap(pattern: string) {
  const signs = pattern.replace(/\\.|\[(?:\\.|[^\\\]])*]/g, 'x').replaceAll('(?:', '(');
  const count = (of: RegExp) => signs.match(of)?.length ?? 0;
  return !/\)[*+{]/.test(signs) && count(/[*+{]/g) * 3 + count(/[?(]/g) <= 7;
}

/** What finds the hits of a search in a text; undefined if they cannot be marked. */
export function markerOf({ contains, pattern }: Record<string, string | undefined>): RegExp | undefined {
  if (contains) return new RegExp(contains.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&'), 'giu');
  const source = pattern?.replace(/^\(\?i\)/, '');
  if (!source || !isCheap(source)) return;
  try {
    return new RegExp(source, source === pattern ? 'g' : 'gi');
  } catch {
    return;
  }
}

/** The beginning of a text in pieces, of which every second one is a hit. */
export function piecesOf(whole: string, marker?: RegExp): string[] {
  const text = whole.slice(0, shownCharsMax);
  const pieces: string[] = [];
  let end = 0;
  for (const { 0: hit, index } of marker ? text.matchAll(marker) : []) {
    if (!hit) continue;
    pieces.push(text.slice(end, index), hit);
    end = index + hit.length;
  }
  return [...pieces, text.slice(end) + (text === whole ? '' : '…')];
}

/** What a list shows of a line. A hit outside its message comes with its field, or else the whole line is shown. */
export function shownOf(
  text: string,
  line: Line | undefined,
  fields: Map<string, string>,
  columns: string[],
  marker?: RegExp,
) {
  const isHit = (part = '') => piecesOf(part, marker).length > 1;
  if (!line?.message) return { message: text };
  const { message, level } = line;
  if (!isHit(text) || [message, level, ...columns.map((name) => fields.get(name))].some(isHit)) return { message };
  const elsewhere = [...fields].find(([name, value]) => name !== 'line' && isHit(value));
  return elsewhere ? { message, elsewhere } : { message: text };
}

export interface Hit {
  time: number;
  record: Pick<TopicRecord, 'partition' | 'offset' | 'timestamp'>;
}
export interface Bar {
  start: number;
  end: number;
  hits: Hit[];
}

const barsMax = 60;
const barSeconds = [1, 2, 5, 10, 30, 60, 120, 300, 600, 1800, 3600, 3 * 3600, 6 * 3600, 12 * 3600, 86_400];

/** Bars of a round length, from the first hit to the last. */
export function barsOf(hits: Hit[]): Bar[] {
  if (!hits.length) return [];
  const times = hits.map((hit) => hit.time);
  const [first, last] = [Math.min(...times), Math.max(...times)];
  const least = (last - first) / (barsMax - 1) / 1000;
  const length = 1000 * (barSeconds.find((seconds) => seconds >= least) ?? Math.ceil(least / 86_400) * 86_400);
  const placeOf = (time: number) => Math.floor(time / length) - Math.floor(first / length);
  const bars = Array.from({ length: placeOf(last) + 1 }, (_, i): Bar => {
    const start = (Math.floor(first / length) + i) * length;
    return { start, end: start + length, hits: [] };
  });
  for (const hit of hits) bars[placeOf(hit.time)].hits.push(hit);
  return bars;
}

/**
 * The bounds of a search that finds the hits of a bar. A search knows only when lines were written, which is one moment
 * for a whole file. So it gets offsets where it can.
 */
export function boundsOf({ hits }: Bar): Record<string, string> {
  const { partition } = hits[0].record;
  const together = hits.every((hit) => hit.record.partition === partition);
  const places = hits.map(({ record }) => (together ? record.offset : record.timestamp));
  const sign = together ? '' : '@';
  const [from, to] = [sign + Math.min(...places), sign + (Math.max(...places) + 1)];
  return { partition: together ? String(partition) : '', from, to };
}
