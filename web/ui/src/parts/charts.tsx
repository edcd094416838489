// The wall's trends: the figures of the job's table by key, then those of the cluster by node.
import { useMemo } from 'preact/hooks';
import { byteRate, compact, duration, ms, num, pct, plain, rate } from '../fmt';
import type { Labels } from '../alerts';
import { metricOf, ownColumn, thin, withGaps, type Frame } from '../frame';
import type { Figure, History } from '../history';
import { t } from '../strings';
import { Chart, type ChartProps } from './chart';
import { LimitedChart } from './limits';

const pointsMax = 160;
/** Fewer charts than this leave the wall empty: the cluster's fill it up. */
const chartsMin = 4;

/** Rows that do not fill the range yet are shown as far as they go, in whole minutes. */
function spanOf(xs: number[], range: number): number {
  return xs.length ? Math.min(range, Math.max(60, Math.ceil((xs[xs.length - 1] - xs[0]) / 60) * 60)) : range;
}

/** "4.00 KiB" → "4 KiB" */
const round = (text: string) => text.replace(/\.0+ /, ' ');

type Look = Pick<ChartProps, 'title' | 'unit' | 'format'> & Partial<ChartProps>;

function looks(frame: Frame): [string, Look][] {
  const unit = frame.windowMs > 0 ? t('perWindow', { w: duration(frame.windowMs).replace(/\.0| 0 s$/, '') }) : '';
  const known: [string, Look][] = [
    ['throughput', { title: t('throughput'), unit: t('perSecond'), format: num, axis: compact }],
    ['p95', { title: t('p95Response'), unit: 'ms', format: ms, axis: compact }],
    ['avg', { title: t('avgResponse'), unit: 'ms', format: ms, axis: compact }],
    [
      'error_rate',
      {
        title: t('errorRate'),
        unit: t('ofRequests'),
        format: (v) => pct(v),
        axis: (v) => `${+(v * 100).toFixed(2)} %`,
      },
    ],
    ['success', { title: t('successes'), unit, format: compact, whole: true }],
    ['errors', { title: t('errors'), unit, format: compact, whole: true }],
  ];
  for (const name of frame.extra)
    known.push([ownColumn(name), { title: name, unit: '', format: plain, axis: (v) => round(plain(v)) }]);
  return known.filter(([id]) => frame.columns.has(id));
}

/** `until`: the node's time where rows have stopped coming, so that the gap is seen. */
export function JobCharts({ frame: all, range, until }: { frame: Frame; range: number; until: number | null }) {
  const frame = useMemo(() => withGaps(thin(all, pointsMax)), [all]);
  const last = frame.xs[frame.xs.length - 1] ?? 0;
  const span = spanOf(frame.xs, range);
  const end = until !== null && until - last < range / 2 ? until : last;
  const keyOf = (labels: Labels) => frame.table.keys.map((key) => labels[key]).join(' · ') || frame.table.table;
  return (
    <>
      {looks(frame).map(([id, look]) => (
        <LimitedChart
          key={id}
          {...look}
          expr={metricOf(frame, id)}
          lineOf={(labels) => frame.labels.indexOf(keyOf(labels))}
          xs={frame.xs}
          labels={frame.labels}
          columns={frame.columns.get(id)!}
          exact={frame.exact.get(id)}
          span={span + end - last}
          end={end}
        />
      ))}
    </>
  );
}

/** How many of the cluster's charts follow those of the job: as many as complete the rows of two. */
function clusterChartCount(frame: Frame | null) {
  const own = frame ? looks(frame).length : 0;
  return own < chartsMin ? chartsMin - (own % 2) : 0;
}

export function ClusterCharts({ frame, history, range }: { frame: Frame | null; history: History; range: number }) {
  const labels = history.ids.map((id) => `${t('node')} ${id}`);
  const figures: [Figure, string, (v: number | null) => string, Partial<ChartProps>][] = [
    ['bytes_in_rate', t('logWrites'), byteRate, { bytes: true, axis: (v) => round(byteRate(v)) }],
    ['bytes_out_rate', t('logReads'), byteRate, { bytes: true, axis: (v) => round(byteRate(v)) }],
    ['requests_rate', t('kafkaRequests'), rate, { whole: true, axis: compact }],
    ['cpu_ratio', t('cpu'), (v) => pct(v, 1), { axis: (v) => `${+(v * 100).toFixed(1)} %` }],
  ];
  return (
    <>
      {figures.slice(0, clusterChartCount(frame)).map(([figure, title, format, more]) => (
        <Chart
          key={figure}
          {...more}
          title={title}
          unit={t('byNode')}
          xs={history.xs}
          labels={labels}
          columns={history.byNode(figure)}
          format={format}
          span={spanOf(history.xs, range)}
          end={history.xs[history.xs.length - 1]}
        />
      ))}
    </>
  );
}
