// The rule file that "Alert on this" writes. Pure.

/** What a chart shows, as a rule can judge it. */
export interface Subject {
  title: string;
  /** PromQL. */
  expr: string;
  /** The labels that tell its series apart. */
  labels?: string[];
  /** Its values are shares, which people read and type in percent. */
  percent?: boolean;
}
export interface Condition {
  sign: '>' | '<';
  /** As it was typed. */
  threshold: string;
}

/** "error_rate > 0.05" */
export function comparison({ expr, percent }: Pick<Subject, 'expr' | 'percent'>, { sign, threshold }: Condition) {
  const bare = expr.replace(/"(\\.|[^"\\])*"|\{[^{}]*\}/g, '');
  const bindsLoosely = /[<>]|[=!]=|\b(and|or|unless)\b/i.test(bare);
  const left = bare.includes('#') ? `(${expr}\n)` : bindsLoosely ? `(${expr})` : expr;
  return `${left} ${sign} ${percent ? +(Number(threshold) / 100).toPrecision(12) : Number(threshold)}`;
}

/** `name`, or else with the first number that makes it new. */
export function unusedName(name: string, taken: string[]) {
  let unused = name;
  for (let n = 2; taken.includes(unused); n++) unused = `${name}_${n}`;
  return unused;
}

/** After the first metric of the expression. */
export function ruleNameOf(expr: string, sign: Condition['sign']) {
  const bare = expr.replace(/\b(by|without|on|ignoring)\s*\([^)]*\)/gi, '');
  const metric = /(?<![\p{L}\d_:.])[\p{L}_][\p{L}\d_:]*(?![\p{L}\d_:]|\s*\()/u.exec(bare)?.[0] ?? 'value';
  return `${metric}_${sign === '>' ? 'high' : 'low'}`;
}

/** Each rule has a file of its own, so that saving it rewrites no other. */
export const fileNameOf = (rule: string, taken: string[]) =>
  unusedName(`chart-${rule.replace(/[^\w.-]+/g, '_').slice(0, 80)}`, taken);

/** The parts of a summary, as a template. A title stays text. */
export function summaryParts({ title, labels = [], percent }: Subject, { threshold }: Condition) {
  const values = labels.map((name) => `{{ index $labels ${JSON.stringify(name)} }}`).join(' · ');
  return {
    what: title.replace(/\{\{+/g, '{{ "$&" }}') + (values && ` (${values})`),
    value: percent ? '{{ $value | humanizePercentage }}' : '{{ printf "%.6g" $value }}',
    limit: Number(threshold) + (percent ? '%' : ''),
  };
}

export function ruleFile(rule: { name: string; expr: string; holdsFor: string; summary: string }) {
  const quoted = JSON.stringify;
  return [
    'groups:',
    `- name: ${quoted(rule.name)}`,
    '  rules:',
    `  - alert: ${quoted(rule.name)}`,
    `    expr: ${quoted(rule.expr)}`,
    ...(rule.holdsFor ? [`    for: ${rule.holdsFor}`] : []),
    '    labels: {severity: warning}',
    '    annotations:',
    `      summary: ${quoted(rule.summary)}`,
    '',
  ].join('\n');
}
