// What alert rules say about the series of a chart: thresholds, and the bands of detectors. Pure.
import { levelOf, type GroupedRule, type Labels } from './alerts';
import type { Level } from './headline';

export interface Threshold {
  /** "ErrorsHigh >" */
  name: string;
  level: Level;
  value: number;
}
/** The normal values of a series: time in seconds, lowest, highest. */
export interface Band {
  labels: Labels;
  points: [number, number, number][];
}

/** The metric of a selector or of its last value; of other expressions, their text. */
function subjectOf(expr: string) {
  const text = expr.replace(/\s+/g, ' ').trim();
  const selector = /^last_over_time\((.*)\[\w+\]\)$/.exec(text)?.[1] ?? text;
  const named = /^([a-zA-Z_:][\w:]*) ?(\{[^{}]*\})?$/.exec(selector) ?? /^\{ ?"([^"]+)" ?(,[^{}]*)?\}$/.exec(selector);
  return named?.[1] ?? text;
}

/** The rules that judge the series of an expression. */
export const rulesAbout = (rules: GroupedRule[], expr: string) =>
  rules.filter((r) => r.compares && [r.compares, r.query].some((e) => subjectOf(e) === subjectOf(expr)));

export const thresholdsOf = (rules: GroupedRule[]): Threshold[] =>
  rules
    .filter((r) => r.threshold !== undefined)
    .map((r) => ({ name: `${r.name} ${r.sign}`, level: levelOf(r.labels ?? {}), value: r.threshold! }));

/** Whether a series or an alert has all of these labels; the metric's name does not count. */
export const hasLabels = (labels: Labels, wanted: Labels) =>
  Object.entries(wanted).every(([name, value]) => name === '__name__' || labels[name] === value);
