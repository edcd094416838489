// The row of figures on the wall: what the job's table has, filled up with what is known of the cluster.
import { useState } from 'preact/hooks';
import { amount, byteRate, compact, duration, ms, pct, plain, rate, timeUnits } from '../fmt';
import { columnOf, ownColumn, type Frame } from '../frame';
import type { History } from '../history';
import { isOfRequests, type Role } from '../layouts';
import type { Measure } from '../measure';
import type { Counts } from '../overview';
import { minuteAgo, trendWithGaps } from '../points';
import { t } from '../strings';
import type { HealthView } from '../types';
import type { Sought } from '../windowlink';
import { Spark } from './chart';
import { titleOf } from './charts';
import { WindowDialog } from './openwindow';

type Trend = (number | null)[];
interface TileProps {
  label: string;
  /** "12.3ms" or "4 MiB/s": the unit is set small. */
  text: string;
  /** How an earlier value is written. */
  format?: Format;
  note?: string;
  trend?: Trend;
  xs?: number[];
  good?: 'up' | 'down';
  ratio?: boolean;
  /** Of the cluster: of now, whatever the job does. */
  live?: boolean;
  /** Fewer than there should be. */
  short?: boolean;
  onOpen?: () => void;
}

/** The change against one minute ago, as a share of it; for ratios in percentage points. */
function change({ trend, xs, ratio, format = plain }: TileProps): { text: string; way: number } | null {
  if (!trend || !xs) return null;
  const now = trend[xs.length - 1] ?? null;
  const then = minuteAgo(xs, trend);
  // A rise from nothing is no share of it.
  if (now === null || then === null || (!ratio && then === 0 && now !== 0)) return null;
  const d = ratio ? (now - then) * 100 : then === 0 ? 0 : ((now - then) / Math.abs(then)) * 100;
  if (Math.abs(d) < (ratio ? 0.005 : 0.5)) return { text: t('steady'), way: 0 };
  // Nobody can picture a change of many times its base.
  if (Math.abs(d) >= 1000) return { text: t('changedFrom', { value: format(then) }), way: Math.sign(d) };
  return {
    text: `${d > 0 ? '+' : '−'}${Math.abs(d).toFixed(ratio ? 2 : 1)} ${ratio ? t('percentagePoints') : '%'}`,
    way: Math.sign(d),
  };
}

function Tile(props: TileProps) {
  const { label, text, note, trend, xs, good, live, short, onOpen } = props;
  const delta = change(props);
  const tone = !delta || !delta.way || !good ? '' : delta.way > 0 === (good === 'up') ? 'better' : 'worse';
  const [, value, unit] = text.match(/^(.*\d) ?(\D*)$/) ?? ['', text, ''];
  return (
    <div class={live ? 'tile live' : 'tile'} data-kpi={label} onClick={onOpen}>
      <div class="label" title={label}>
        {/* For the keyboard. Its click reaches the tile. */}
        {onOpen ? <button aria-label={`${label}: ${t('showRecords')}`}>{label}</button> : label}
      </div>
      <div class={short ? 'value short' : 'value'}>
        {value}
        {unit && <small>{unit}</small>}
      </div>
      <div class="delta">
        {trend && (
          <span class={tone} title={t('vsMinute')}>
            {delta ? `${delta.way > 0 ? '▲ ' : delta.way < 0 ? '▼ ' : ''}${delta.text}` : '\u00a0'}
          </span>
        )}
        {note && (
          <span class="muted" title={note}>
            {note}
          </span>
        )}
      </div>
      {trend && xs && <Spark xs={xs} values={trend} />}
    </div>
  );
}

const tilesMax = 6;
type Format = (v: number | null) => string;
const last = (trend: Trend) => trend[trend.length - 1] ?? null;
const perSecond: Format = (v) => rate(v).replace('/', ' /');

function jobTiles(frame: Frame, open: (sought: Sought) => void, measure?: Measure): TileProps[] {
  const { table, totals, keyCount, extra, windowMs } = frame;
  const requests = isOfRequests(table);
  const tile = (id: string, format: Format, more: Omit<TileProps, 'text'>, trend = totals.of.get(id)): TileProps[] => {
    const key = keyCount > 1 && totals.highest.get(id);
    const note = key ? t(requests && id === 'p95' ? 'slowest' : 'highestKey', { s: key }) : undefined;
    const end = Math.round(frame.xs[frame.xs.length - 1] * 1000);
    const onOpen = () => open({ job: table.job, table: table.table, column: columnOf(table, id), key: {}, end });
    return trend ? [{ text: format(last(trend)), format, ...trendWithGaps(frame, trend), note, onOpen, ...more }] : [];
  };
  const measured: Format = (v) => amount(v, measure?.unit);
  // Less is better for a time, but not for an amount.
  const isTime = requests || /^[num]?s$/.test(measure?.unit ?? '');
  const valued = (role: Role) =>
    tile(role, requests ? ms : measured, { label: titleOf(table, role, measure), good: isTime ? 'down' : undefined });
  return [
    ...tile('throughput', perSecond, { label: t(requests ? 'requestsPerSecond' : 'figure_count') }),
    ...tile('success', pct, { label: t('successRate'), good: 'up', ratio: true }, totals.successRate),
    ...tile('error_rate', pct, { label: t('errorRate'), good: 'down', ratio: true }),
    ...(['avg', 'p95', 'max'] as const).flatMap(valued),
    ...tile('sum', measured, {
      label: titleOf(table, 'sum', measure),
      note: t('perWindow', { w: duration(windowMs) }),
    }),
    ...extra.flatMap((name) => tile(ownColumn(name), plain, { label: name })),
  ];
}

export function Tiles(props: {
  frame: Frame | null;
  measure?: Measure;
  health?: HealthView;
  counts?: Counts;
  history: History;
}) {
  const { frame, health, counts, history } = props;
  const [sought, setSought] = useState<Sought>();
  const tiles = frame ? jobTiles(frame, setSought, props.measure) : [];
  const { xs } = history;
  const records = last(history.ofTopics('records_in_rate'));
  const recordsNote =
    records === null ? undefined : `${compact(Math.round(records))} ${t('records').toLowerCase()}${timeUnits('/s')}`;
  const figure = (label: string, trend: Trend, format: (v: number | null) => string, note?: string): TileProps => ({
    label,
    trend,
    xs,
    note,
    format,
    text: format(last(trend)),
  });
  const cluster = [
    figure(t('logWrites'), history.ofTopics('bytes_in_rate'), byteRate, recordsNote),
    figure(t('logReads'), history.ofTopics('bytes_out_rate'), byteRate),
    figure(t('kafkaRequests'), history.ofNodes('requests_rate'), perSecond),
  ];
  if (health && counts) {
    const share = (label: string, n: number, all: number): TileProps => ({
      label,
      text: compact(n),
      note: t('ofTotal', { n: compact(all) }),
      short: n < all,
    });
    cluster.push(
      share(t('partitionsInSync'), counts.inSync, counts.partitions),
      share(t('nodesUp'), health.nodes_alive, health.nodes),
      { label: t('topics'), text: compact(counts.topics) },
    );
  }
  return (
    <>
      <div class="tiles">
        {[...tiles, ...cluster.map((tile) => ({ ...tile, live: true }))].slice(0, tilesMax).map((tile) => (
          <Tile key={`${tile.live}/${tile.label}`} {...tile} />
        ))}
      </div>
      {sought && <WindowDialog sought={sought} onClose={() => setSought(undefined)} />}
    </>
  );
}
