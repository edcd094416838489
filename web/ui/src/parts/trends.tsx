// The charts of a topic and of a node, from the cluster's own metrics.
import { pct } from '../fmt';
import { shownKeysMax } from '../frame';
import { useAnswer } from '../poll';
import { rangeMs } from '../ranges';
import { align, lookOfQuery } from '../results';
import { route, setQuery } from '../router';
import { rangeText, t, type Key } from '../strings';
import { resetZoom, zoom } from '../zoom';
import type { ChartProps } from './chart';
import { readLines } from './charts';
import { LimitedChart } from './limits';
import { TimeAxis } from './timeaxis';

/** In the query, `[]` stands for a window that fits the step. */
type Trend = [title: Key, query: string, unit?: Key, look?: Partial<ChartProps>];

function TrendChart({ trend: [title, query, unit, look], range }: { trend: Trend; range: number }) {
  const ask = async () => {
    const all = await readLines((step) => query.replace('[]', `[${Math.max(20, step / 1000)}s]`), range);
    const lines = all.slice(0, shownKeysMax).sort((a, b) => a.label.localeCompare(b.label));
    return { ...align(lines), labels: lines.map((line) => line.metric.group ?? t(title)) };
  };
  const { value, error } = useAnswer(JSON.stringify([query, t(title), zoom.value ?? range]), ask, () => 10_000);
  return (
    <LimitedChart
      shows={[
        {
          title: t(title),
          expr: query.replace('[]', '[1m]'),
          labels: title === 'lag' ? ['group'] : [],
          percent: title === 'cpu',
        },
      ]}
      title={t(title)}
      unit={unit && t(unit)}
      {...lookOfQuery(query.replace(/\{.*\}/, ''))}
      {...look}
      {...(value ?? { xs: [], labels: [], columns: [] })}
      span={range}
      note={error ?? (!value ? t('chartLoading') : value.columns.flat().some((v) => v !== null) ? '' : t('trendEmpty'))}
    />
  );
}

function Trends({ trends }: { trends: Trend[] }) {
  const asked = route.value.query.get('range') ?? '';
  const range = rangeMs(asked) >= 1000 ? asked : '15m';
  const seconds = rangeMs(range) / 1000;
  const choose = (r: string) => {
    resetZoom();
    setQuery('range', r);
  };
  return (
    <section class="trends">
      <div class="segments" role="group" aria-label={t('range')}>
        {['15m', '1h', '24h', '7d'].map((r) => (
          <button key={r} aria-pressed={r === range && !zoom.value} onClick={() => choose(r)}>
            {rangeText(r)}
          </button>
        ))}
      </div>
      <div class="trend-charts">
        <TimeAxis range={seconds}>
          {trends.map((trend) => (
            <TrendChart key={trend[0]} trend={trend} range={seconds} />
          ))}
        </TimeAxis>
      </div>
    </section>
  );
}

export function TopicTrends({ topic, tiered }: { topic: string; tiered: boolean }) {
  const of = `{topic=${JSON.stringify(topic)}}`;
  const trends: Trend[] = [
    ['logWrites', `sum(max by (partition) (rate(weir_partition_high_watermark${of}[])))`, 'trendRecords'],
    ['logReads', `sum(rate(weir_partition_consumed_bytes_total${of}[]))`],
    [
      'lag',
      `sum by (group) (max by (group, partition) (weir_group_lag_records${of}))`,
      'trendByGroup',
      { whole: true },
    ],
    [tiered ? 'onDisk' : 'size', `sum(max by (partition) (weir_replica_size_bytes${of}))`],
  ];
  return <Trends trends={trends} />;
}

export function NodeTrends({ id }: { id: number }) {
  const of = `{node="${id}"}`;
  const p99 = (metric: string) => `histogram_quantile(0.99, sum by (le) (rate(${metric}_seconds_bucket${of}[])))`;
  const trends: Trend[] = [
    ['kafkaRequests', `sum(rate(weir_requests_total${of}[]))`, 'perSecond'],
    ['errors', `sum(rate(weir_request_errors_total${of}[]))`, 'perSecond'],
    ['produceP99', p99('weir_produce_latency')],
    ['syncP99', p99('weir_journal_write_latency')],
    ['cpu', `sum(rate(process_cpu_seconds_total${of}[]))`, undefined, { format: (v) => pct(v, 1), axis: undefined }],
    ['memory', `max(process_resident_memory_bytes${of})`],
    ['trendDiskFree', `max(weir_disk_free_bytes${of})`],
    ['connections', `max(weir_connections${of})`, undefined, { whole: true }],
  ];
  return <Trends trends={trends} />;
}
