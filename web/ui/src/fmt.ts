// Numbers for people. Unknown is "–", never 0.
import { signal } from '@preact/signals';

/** strings.ts chooses it. */
export const language = signal<'en' | 'zh'>('en');
const unitsZh: Record<string, string> = {
  ns: '纳秒',
  us: '微秒',
  ms: '毫秒',
  s: '秒',
  m: '分钟',
  min: '分',
  h: '小时',
  d: '天',
  w: '周',
  y: '年',
};
/** Translates the units of time in "3m5s", "3 min" or "KiB/s". */
export const timeUnits = (text: string) =>
  language.value === 'zh' ? text.replace(/[a-z]+/gi, (unit) => unitsZh[unit] ?? unit) : text;
export const dateLocale = () => (language.value === 'zh' ? 'zh-CN' : 'en-GB');

export const unknown = '–';
type N = number | null | undefined;
const known = (n: N): n is number => n !== null && n !== undefined && Number.isFinite(n);

const whole = new Intl.NumberFormat('en', { maximumFractionDigits: 0 });
const fine = new Intl.NumberFormat('en', { maximumFractionDigits: 12 });
export const int = (n: N) => (known(n) ? whole.format(n) : unknown);

/** As many digits as matter, thousands separated: 2,384 · 98.4 · 0.41. */
export function num(n: N): string {
  if (!known(n)) return unknown;
  const a = Math.abs(n);
  if (a >= 100_000) return si(n);
  if (a >= 100) return whole.format(n);
  return n.toFixed(a >= 1 ? 1 : a === 0 ? 0 : a >= 0.1 ? 2 : 3);
}
function si(n: number): string {
  const units: [number, string][] = [
    [1e12, 'T'],
    [1e9, 'G'],
    [1e6, 'M'],
    [1e3, 'k'],
  ];
  for (const [size, unit] of units)
    if (Math.abs(n) >= size)
      return (n / size).toFixed(Math.abs(n) >= 100 * size ? 0 : Math.abs(n) >= 10 * size ? 1 : 2) + ' ' + unit;
  return whole.format(n);
}
/** A number of unknown meaning: a whole one has no decimals, and a small one does not become 0. */
export function plain(n: N): string {
  if (!known(n)) return unknown;
  if (Math.abs(n) >= 1e6) return si(n);
  return Number.isInteger(n) || Math.abs(n) >= 1000 ? whole.format(n) : fine.format(+n.toPrecision(4));
}
export const compact = (n: N) => (known(n) ? (Math.abs(n) < 10_000 ? whole.format(n) : si(n)) : unknown);

export function bytes(n: N): string {
  if (!known(n)) return unknown;
  const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB'];
  let i = 0;
  while (Math.abs(n) >= 1024 && i < units.length - 1) {
    n /= 1024;
    i++;
  }
  return `${i === 0 || n >= 100 ? whole.format(n) : n.toFixed(n >= 10 ? 1 : 2)} ${units[i]}`;
}
export const byteRate = (n: N) => (known(n) ? bytes(n) + timeUnits('/s') : unknown);
export const rate = (n: N) => (known(n) ? num(n) + timeUnits('/s') : unknown);
export function pct(n: N, digits = 2): string {
  if (!known(n)) return unknown;
  const p = n * 100;
  return (p === 0 || p === 100 ? String(p) : p.toFixed(digits)) + ' %';
}
/** A latency. */
export const ms = (n: N) => (!known(n) ? unknown : n >= 1000 ? duration(n) : timeUnits(num(n) + 'ms'));

const nanosecondsOf: Record<string, number> = { s: 1e9, ms: 1e6, us: 1e3, ns: 1 };
/** A number in one of a monitor's units, written in the unit that suits its size: 12.9 ms · 1.25 s · 21.5 MiB. */
export function amount(n: N, unit = ''): string {
  if (unit === 'bytes') return bytes(n);
  if (!known(n) || !Object.hasOwn(nanosecondsOf, unit)) return plain(n);
  const ns = +(n * nanosecondsOf[unit]).toPrecision(3);
  if (ns >= 600e9) return duration((n * nanosecondsOf[unit]) / 1e6);
  const [name, size] = Object.entries(nanosecondsOf).find(([, size]) => Math.abs(ns) >= size) ?? [
    unit,
    nanosecondsOf[unit],
  ];
  return `${plain(ns / size)} ${timeUnits(name).replace('us', 'µs')}`;
}

const timeSteps: [number, string][] = [
  [86_400_000, 'd'],
  [3_600_000, 'h'],
  [60_000, 'm'],
  [1000, 's'],
];
/** As the nodes write it, in at most two units: 250ms · 1.5s · 42s · 3m20s · 7d. */
export function duration(n: N): string {
  if (!known(n)) return unknown;
  if (n < 10_000) return timeUnits(n && n < 999.5 ? `${Math.round(n)}ms` : `${+(n / 1000).toFixed(1)}s`);
  const first = timeSteps.findIndex(([size]) => n >= size);
  const parts = timeSteps.slice(first, first + 2).map(([size, unit], i) => {
    const count = Math.floor((i ? n % timeSteps[first][0] : n) / size);
    return count ? count + unit : '';
  });
  return timeUnits(parts.join(''));
}
/** The time of day, with the date when that is not today's: 12:31:05 · 14 Nov 12:31:05 · 14 Nov 2023 12:31:05. */
export function moment(t: N, now = Date.now()): string {
  if (!known(t)) return unknown;
  const at = new Date(t),
    today = new Date(now);
  if (at.toDateString() === today.toDateString()) return clock(t);
  const year = at.getFullYear() === today.getFullYear() ? undefined : 'numeric';
  return `${at.toLocaleDateString(dateLocale(), { day: 'numeric', month: 'short', year })} ${clock(t)}`;
}
export const clock = (t: N) => (known(t) ? new Date(t).toLocaleTimeString('en-GB') : unknown);
/** 12:31:00 – 12:32:00, with the dates as in `moment`. The end has none if it is on the same day. */
export const period = (from: number, to: number) => `${moment(from)} – ${moment(to, from)}`;

/** Replaces {n} by the value of n, and {n|row|rows} by "1 row" or "2 rows". Placeholders without a value stay. */
export function fill(text: string, values: Record<string, string | number>): string {
  return text.replace(/\{(\w+)(?:\|([^|}]+)\|([^|}]+))?\}/g, (placeholder, name, one, many) => {
    if (!(name in values)) return placeholder;
    const value = String(values[name]);
    if (!one) return value;
    return `${typeof values[name] === 'number' ? int(+value) : value} ${value === '1' ? one : many}`;
  });
}

/** The first sentence of a text, and the rest. The full stops of "e.g." and those between backticks end none. */
export function sentences(text: string): [string, string] {
  const [first] = text.match(/^(?:`[^`]*`|[^`]|`(?![^`]*`))*?(?:(?<!\b[a-z][.][a-z])[.!?](?=\s)|。|$)/)!;
  return [first, text.slice(first.length).trim()];
}

/** JSON with a line for each member. It is not parsed, so that long numbers keep their digits. */
export function indented(json: string): string {
  let depth = 0;
  const line = () => '\n' + '  '.repeat(Math.max(0, depth));
  return json.replace(/"(?:\\.|[^"\\])*"|\[]|{}|[[\]{},:]|\s+/g, (token) => {
    if (token === '[' || token === '{') depth++;
    if (token === ']' || token === '}') depth--;
    if (/^[[{,]$/.test(token)) return token + line();
    return /^[\]}]$/.test(token) ? line() + token : token === ':' ? ': ' : token.trim();
  });
}

/** A cell of CSV. Text that a spreadsheet would take for a formula gets an apostrophe, which marks it as text. */
export function csvCell(value: unknown): string {
  let text = value === null || value === undefined ? '' : String(value);
  if (/^\s*[=+\-@]|^[\t\r]/.test(text) && !/^[+-]?[\d.]+(e[+-]?\d+)?$/i.test(text)) text = "'" + text;
  return /[",;\t\r\n]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text;
}
