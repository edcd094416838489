// Why a job is slow or silent: the node's verdict, and the course of the job's own metrics.
import { useEffect, useState } from 'preact/hooks';
import { runPromql } from '../ask';
import { compact, duration, int, moment, plain, timeUnits } from '../fmt';
import type { JobFlow } from '../jobdetails';
import { align, linesOf, type Line } from '../results';
import { route, setQuery } from '../router';
import { nodeTime } from '../status';
import { repeat } from '../poll';
import { t, word, type Key } from '../strings';
import { Icon, Prose, type Level } from './bits';
import { Swatch } from './chart';
import { Failure } from './forms';
import { LimitedChart } from './limits';

export function FlowSentence({ flow, level }: { flow: JobFlow; level: Level }) {
  const key = flow.kind === 'window_open' && flow.span_ms === null ? 'flow_window_open_untimed' : `flow_${flow.kind}`;
  const values = {
    what: flow.subject,
    n: int(flow.count),
    of: int(flow.of),
    at: moment(flow.time_ms),
    t: duration(flow.span_ms),
  };
  const keepsUp = flow.kind === 'flowing' || flow.kind === 'window_open';
  // A problem of the cluster may have stopped the job after its last report.
  if (keepsUp && level !== 'ok') return null;
  return (
    <p class={flow.warns ? 'flow notice' : 'flow panel'}>
      <Icon level={flow.warns ? 'warn' : keepsUp ? 'ok' : 'idle'} />
      <span>
        <Prose text={word(key) === key ? flow.message : t(key as Key, values)} />
      </span>
    </p>
  );
}

const ranges = { '5m': 300, '1h': 3600, '24h': 86_400 };
const metrics: Partial<Record<Key, string>> = {
  rowsIn: 'rows_in_total',
  rowsOut: 'rows_out_total',
  lag: 'lag_records',
  watermarkDelay: 'watermark_delay_seconds',
  late: 'late_rows_total',
  dropped: 'skipped_records_total',
};
const seconds = (v: number | null) => (v === null ? duration(v) : (v < 0 ? '−' : '') + duration(Math.abs(v) * 1000));
const charts: [title: Key, lines: Key[], unit: Key | '', format: (v: number | null) => string][] = [
  ['jobRowsChart', ['rowsIn', 'rowsOut'], 'perSecond', plain],
  ['lag', ['lag'], 'jobLagUnit', compact],
  ['watermarkDelay', ['watermarkDelay'], '', seconds],
  ['jobLeftOutChart', ['late', 'dropped'], 'perSecond', plain],
];

function lineQuery(job: string, line: Key, windowS: number) {
  const metric = metrics[line]!;
  const series = `weir_job_${metric}{job=${JSON.stringify(job)}}`;
  return metric.endsWith('_total') ? `sum(rate(${series}[${windowS}s]))` : `max(${series})`;
}

const queryFor = (job: string, span: number) =>
  (Object.keys(metrics) as Key[])
    .map((line) => `label_replace(${lineQuery(job, line, Math.max(20, span / 100))}, "line", "${line}", "", "")`)
    .join(' or ');

export function JobHistory({ job }: { job: string }) {
  const all = Object.keys(ranges) as (keyof typeof ranges)[];
  const range = all.find((r) => r === route.value.query.get('range')) ?? '5m';
  const [lines, setLines] = useState<Line[]>([]);
  const [error, setError] = useState('');
  useEffect(() => {
    let wanted = true;
    const ask = () =>
      runPromql(queryFor(job, ranges[range]), range).then(
        (result) => wanted && (setLines(linesOf(result)), setError('')),
        (thrown) => wanted && setError((thrown as Error).message),
      );
    const stop = repeat(ask, Math.max(5000, ranges[range] * 3));
    return () => ((wanted = false), stop());
  }, [job, range]);
  return (
    <section aria-label={t('overTime')}>
      <div class="tools">
        <h2>{t('overTime')}</h2>
        <span class="grow" />
        <div class="segments" role="group" aria-label={t('range')}>
          {all.map((r) => (
            <button key={r} aria-pressed={r === range} onClick={() => setQuery('range', r === '5m' ? '' : r)}>
              {timeUnits(r)}
            </button>
          ))}
        </div>
      </div>
      <Failure text={error} />
      <div class="result job-charts">
        {charts.map(([title, names, unit, format]) => {
          const none = { points: new Map() } as Line;
          const drawn = names.map((name) => lines.find((line) => line.metric.line === name) ?? none);
          return (
            <LimitedChart
              shows={names.map((name) => ({ title: `${job}: ${t(name)}`, expr: lineQuery(job, name, 60) }))}
              key={title}
              title={t(title)}
              unit={unit && t(unit)}
              labels={names.map((name) => t(name))}
              {...align(drawn)}
              format={format}
              axis={format === seconds ? (v) => (Math.abs(v) < 120 ? timeUnits(`${plain(v)}s`) : seconds(v)) : plain}
              span={ranges[range]}
              end={nodeTime() / 1000}
              whole={format === compact}
            >
              <p class="line-names">
                {names.length > 1 &&
                  names.map((name, k) => (
                    <span key={name}>
                      <Swatch k={k} />
                      {t(name)}
                    </span>
                  ))}
              </p>
            </LimitedChart>
          );
        })}
      </div>
    </section>
  );
}
