// What the API says about alerts and rules (docs/monitor/alerts.md), and what the page makes of it. Pure.
import type { Level } from './headline';
import type { Maybe } from './types';

export type Labels = Record<string, string>;
export interface Alert {
  fingerprint: string;
  state: 'firing' | 'resolved';
  labels: Labels;
  annotations: Labels;
  starts_ms: number;
  ends_ms: Maybe<number>;
  receivers: string[];
  silenced_by: string[];
  inhibited_by: string[];
  acknowledged_by: string;
  flapping: boolean;
  /** Why people were notified, or were not. */
  why: string;
}
export interface PendingAlert {
  fingerprint: string;
  labels: Labels;
  annotations: Labels;
  active_ms: number;
  for_ms: number;
}
export interface AlertList {
  alerts: Alert[];
  pending: PendingAlert[];
  /** Those that ended within the last day and of which everybody knows, the last one last. */
  ended: Alert[];
  /** Alerts that came when there were too many. */
  dropped: number;
}
export interface Silence {
  id: string;
  state: 'active' | 'pending' | 'expired';
  matchers: string;
  starts_ms: number;
  ends_ms: number;
  created_by: string;
  comment: string;
}
/** As Prometheus has them. */
export interface Rule {
  type: 'alerting' | 'recording';
  name: string;
  query: string;
  health: 'ok' | 'err' | 'unknown';
  lastError?: string;
  /** Why it cannot fire, such as a metric that does not exist. */
  cannot_fire?: string;
  state?: 'firing' | 'pending' | 'inactive';
  duration?: number;
  labels?: Labels;
  /** Of rules that judge one expression: their id, and the expression. */
  id?: string;
  compares?: string;
  /** What it is compared with; those without have a detector. */
  sign?: string;
  threshold?: number;
  alerts?: { labels: Labels; value: string }[];
}
export interface RuleGroups {
  data: { groups: { name: string; file: string; interval: number; rules: Rule[] }[] };
}
export type GroupedRule = Rule & { group: string; file: string };

export const nameOf = (labels: Labels) => labels.alertname ?? '';

/** Severities are free text; these are the usual ones. One that is not known may matter. */
export function levelOf(labels: Labels): Level {
  const severity = (labels.severity ?? '').toLowerCase();
  if (/^(critical|crit|page|error|emergency|fatal|disaster|high|p1)$/.test(severity)) return 'crit';
  return /^(info|information|notice|none|debug|low)$/.test(severity) ? 'idle' : 'warn';
}
const rank: Record<Level, number> = { crit: 0, warn: 1, idle: 2, ok: 3 };

/** Somebody knows, or does not want to know: it needs no attention now. */
export const isQuiet = (a: Alert) => a.silenced_by.length > 0 || a.inhibited_by.length > 0 || a.acknowledged_by !== '';

/** Those that need attention first, then by severity, the newest first. */
export const firing = ({ alerts }: Pick<AlertList, 'alerts'>) =>
  alerts
    .filter((a) => a.state === 'firing')
    .sort(
      (a, b) =>
        Number(isQuiet(a)) - Number(isQuiet(b)) ||
        rank[levelOf(a.labels)] - rank[levelOf(b.labels)] ||
        b.starts_ms - a.starts_ms,
    );
/** Those that have ended, the last one first. */
export const past = (list: AlertList) =>
  [...list.ended, ...list.alerts.filter((a) => a.state === 'resolved')].sort((a, b) => b.ends_ms! - a.ends_ms!);
/** What needs attention now. */
export const urgent = (list: AlertList) => firing(list).filter((a) => !isQuiet(a) && levelOf(a.labels) !== 'idle');

/** Without a configuration of notifications, the only receiver has no name. */
export const hasReceiver = (a: Alert) => a.receivers.some((name) => name !== '');

/** `why` with each phrase that fits one of `phrases` replaced by `say(key, the values of its placeholders)`. */
export const translatedWhy = <K extends string>(
  why: string,
  phrases: Record<K, string>,
  say: (key: K, values: Record<string, string>) => string,
) =>
  why
    .split('; ')
    .map((part) => {
      for (const key in phrases) {
        // A time is the only placeholder that follows another one.
        const pattern = phrases[key].replace('{2} ago', '(\\d[\\w .]*?) ago').replace(/\{\d\}/g, '(.+?)');
        const found = new RegExp(`^${pattern}$`, 's').exec(part);
        if (found) return say(key, Object.fromEntries(found.entries()));
      }
      return part;
    })
    .join('; ');

export const otherLabels = (labels: Labels) =>
  Object.entries(labels).filter(([name]) => name !== 'alertname' && name !== 'severity');

export const sentenceOf = (annotations: Labels) =>
  annotations.summary || annotations.description || annotations.message || annotations.reason || '';

/** Only a link that a browser may safely open. */
export const runbookOf = (annotations: Labels) =>
  /^https?:\/\//.test(annotations.runbook_url ?? '') ? annotations.runbook_url : undefined;

/** The silence of exactly this alert, in Alertmanager's notation. */
export const matchersOf = (labels: Labels) =>
  Object.entries(labels)
    .map(([name, value]) => `${name}=${JSON.stringify(value)}`)
    .join(', ');

const order = (rule: Rule) =>
  rule.health === 'err' ? 0 : rule.state === 'firing' ? 1 : rule.state === 'pending' ? 2 : rule.cannot_fire ? 3 : 4;
/** Those that cannot be evaluated first, then those with alerts. */
export const rulesOf = ({ data }: RuleGroups): GroupedRule[] =>
  data.groups
    .flatMap(({ name, file, rules }) => rules.map((rule) => ({ ...rule, group: name, file })))
    .sort((a, b) => order(a) - order(b));

const keyOf = (labels: Labels) => JSON.stringify(Object.entries(labels).sort());
/** The value of an alert, which its rule knows; alerts from elsewhere have none. */
export function valuesOf(rules: GroupedRule[]): (labels: Labels) => number | null {
  const values = new Map(rules.flatMap((r) => r.alerts ?? []).map((a) => [keyOf(a.labels), Number(a.value)]));
  return (labels) => values.get(keyOf(labels)) ?? null;
}

const hour = 3_600_000;
const spans = [hour / 4, hour, 6 * hour, 24 * hour];
const lanesMax = 10;
export interface Lane {
  name: string;
  /** `left` and `width` are parts of the whole. */
  bars: { alert: Alert; left: number; width: number }[];
}
/** When alerts fired, by their names, the newest first. */
export function timelineOf(alerts: Alert[], now: number): { spanMs: number; lanes: Lane[] } {
  const oldest = alerts.reduce((time, a) => Math.min(time, a.starts_ms), now);
  const spanMs = spans.find((span) => now - span <= oldest) ?? spans[spans.length - 1];
  const part = (time: number) => Math.min(1, Math.max(0, 1 - (now - time) / spanMs));
  const lanes = new Map<string, Lane>();
  for (const alert of [...alerts].sort((a, b) => b.starts_ms - a.starts_ms)) {
    const name = nameOf(alert.labels);
    const lane = lanes.get(name) ?? { name, bars: [] };
    const left = part(alert.starts_ms);
    const end = alert.state === 'firing' ? now : (alert.ends_ms ?? now);
    lane.bars.push({ alert, left, width: part(end) - left });
    lanes.set(name, lane);
  }
  return { spanMs, lanes: [...lanes.values()].slice(0, lanesMax) };
}
