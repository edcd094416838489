// The choices of the form "Monitor this topic", and the documents of /v1/monitors that they come from and go to. Pure.
export interface MonitorRequest {
  topic: string;
  name: string;
  by: string[];
  value: string;
  error: string;
  time: string;
  zone: string;
  window_ms: number;
  alerts: string[];
  format: string;
  pattern: string;
  in: string;
  dates: string;
  where: string;
  unit: string;
  min_records: number;
  for_ms: number;
}
export interface MonitorDraft {
  name: string;
  fields: { name: string; kind: 'number' | 'text' | 'boolean' | 'time'; example: string }[];
  notes: string[];
  script: string;
  preview: string;
  rules: string;
  rules_file: string;
  possible_columns: { name: string; needs: '' | 'error' | 'value' }[];
  suggested: { by: string[]; value: string; error: string; alert: string } & Partial<
    Pick<MonitorRequest, 'unit' | 'min_records' | 'in'>
  >;
  format: string;
  /** The fields of one sampled line, after the line itself. */
  split?: { name: string; value: string }[];
}
export interface ExistingMonitor {
  choices: MonitorRequest;
  notes: string[];
}

export interface Condition {
  sign: string;
  /** As it is typed: in percent if the values are shares. */
  threshold: string;
}
/** Without a column, it is no alert. */
export type ColumnAlert = Condition & { column: string };
export type Choices = Omit<MonitorRequest, 'alerts'> & { alerts: ColumnAlert[]; silence: boolean };

export const noAlert: ColumnAlert = { column: '', sign: '>', threshold: '' };
const onSilence = 'records < 1';
export const isShare = (column: string) => column === 'error_rate';
const scaled = (text: string, factor: number) => (factor === 1 ? Number(text) : +(+text * factor).toPrecision(12));
export const thresholdOf = ({ threshold }: Condition, percent?: boolean) => scaled(threshold, percent ? 0.01 : 1);

/** The node writes an alert as three words. */
export function alertOf(text: string): ColumnAlert {
  const [column, sign, number] = text.split(' ');
  return { column, sign, threshold: String(scaled(number, isShare(column) ? 100 : 1)) };
}

export function choicesOf(topic: string, request: Partial<MonitorRequest> = {}): Choices {
  const { alerts = [], ...rest } = request;
  return {
    ...{ topic, name: '', by: [], value: '', error: '', time: '', zone: '', window_ms: 60_000 },
    ...{ format: '', pattern: '', in: '', dates: '', where: '', unit: '', min_records: 0, for_ms: 0, ...rest },
    alerts: alerts.filter((text) => text !== onSilence).map(alertOf),
    silence: alerts.includes(onSilence),
  };
}

/** Whether the result lacks a column, because the choice that adds it is empty. */
export const lacksColumn = (choices: Choices, column: string, known?: MonitorDraft) =>
  !!known?.possible_columns.some(({ name, needs }) => name === column && needs && !choices[needs].trim());

/** Alerts that are incomplete, or whose column is gone, are left out. */
export function requestOf(choices: Choices, known?: MonitorDraft): MonitorRequest {
  const { silence, name, error, zone, where, ...rest } = choices;
  const alerts = choices.alerts
    .filter(({ column, threshold }) => column && threshold && !lacksColumn(choices, column, known))
    .map((alert) => `${alert.column} ${alert.sign} ${thresholdOf(alert, isShare(alert.column))}`);
  return {
    ...{ ...rest, name: name.trim(), error: error.trim() && error, zone: zone.trim(), where: where.trim() && where },
    // The form hides these choices while they have nothing to apply to.
    unit: choices.value.trim() && choices.unit,
    min_records: alerts.some((alert) => isShare(alertOf(alert).column)) ? choices.min_records : 0,
    for_ms: alerts.length || silence ? choices.for_ms : 0,
    alerts: silence ? [...alerts, onSilence] : alerts,
  };
}

/** The node names choices as the command does. `labelOf` gives the form's name for one, if the form has it. */
export const withLabels = (message: string, labelOf: (option: string) => string | undefined) =>
  message.replace(/(?<=^|[\s(])--([a-z][a-z-]*)/g, (all, option) => (labelOf(option) ? `“${labelOf(option)}”` : all));

/** The name in `EXPRESSION AS NAME`, or else the field. */
export const nameOfValue = (value: string) => /\sAS\s+`?([^`()]+?)`?\s*$/i.exec(value)?.[1] ?? value;

/** As `is_monitor_file` on the node. */
export const isMonitorFile = (text: string) => text.split('\n')[0].includes('Written by `weir monitor add`');
