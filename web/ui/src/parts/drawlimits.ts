// The limits of alert rules in a chart: bands of normal values as areas, thresholds as lines.
import type uPlot from 'uplot';
import type { Level } from '../headline';
import type { Band, Threshold } from '../limits';

export interface Limits {
  thresholds: Threshold[];
  /** `k`: the line that has this band. */
  areas: { k: number; points: Band['points'] }[];
}
const inkOf = (level: Level) =>
  getComputedStyle(document.documentElement).getPropertyValue(
    level === 'crit' ? '--crit' : level === 'warn' ? '--warn' : '--fg-3',
  );

/** A threshold far above the values would flatten them, so it is left out until they come closer. */
export function withLimits(low: number, high: number, { thresholds, areas }: Limits): [number, number] {
  const reach = 2 * (high - low || Math.abs(high) || 1);
  const values = [...thresholds.map((l) => l.value), ...areas.flatMap((a) => a.points.flatMap(([, l, h]) => [l, h]))];
  const near = values.filter((v) => v >= low - reach && v <= high + reach);
  return [Math.min(low, ...near), Math.max(high, ...near)];
}

/** Draws only between the axes. */
function inside(u: uPlot, draw: (x: (time: number) => number, y: (value: number) => number) => void) {
  const { ctx, bbox } = u;
  ctx.save();
  ctx.beginPath();
  ctx.rect(bbox.left, bbox.top, bbox.width, bbox.height);
  ctx.clip();
  draw(
    (time) => u.valToPos(time, 'x', true),
    (value) => u.valToPos(value, 'y', true),
  );
  ctx.restore();
}

/** Normal values as areas, under the lines. */
export const drawAreas = (u: uPlot, areas: Limits['areas'], colorOf: (k: number) => string) =>
  inside(u, (x, y) => {
    u.ctx.globalAlpha = 0.16;
    for (const { k, points } of areas) {
      if (!u.series[k + 1]?.show) continue;
      u.ctx.beginPath();
      for (const [time, , high] of points) u.ctx.lineTo(x(time), y(high));
      for (const [time, low] of [...points].reverse()) u.ctx.lineTo(x(time), y(low));
      u.ctx.fillStyle = colorOf(k);
      u.ctx.fill();
    }
  });

/** Thresholds with their names at the left: the newest values are at the right. */
export const drawThresholds = (u: uPlot, thresholds: Threshold[], format: (v: number) => string, font: string) =>
  inside(u, (_x, y) => {
    if (!u.root.isConnected) return; // uPlot draws what was pending even after it was destroyed
    const { ctx, bbox } = u;
    const dot = devicePixelRatio;
    const paper = getComputedStyle(u.root.closest('.chart')!).backgroundColor;
    ctx.font = font.replace(/^\d+/, (size) => String(Number(size) * dot));
    ctx.textAlign = 'left'; // uPlot leaves it as its axes need it
    for (const { name, level, value } of thresholds) {
      const at = Math.round(y(value)) + 0.5;
      ctx.strokeStyle = ctx.fillStyle = inkOf(level);
      ctx.lineWidth = dot;
      ctx.setLineDash([5 * dot, 4 * dot]);
      ctx.beginPath();
      ctx.moveTo(bbox.left, at);
      ctx.lineTo(bbox.left + bbox.width, at);
      ctx.stroke();
      const above = at - bbox.top > 18 * dot;
      ctx.textBaseline = above ? 'bottom' : 'top';
      const text: [string, number, number] = [
        `${name} ${format(value)}`,
        bbox.left + 4 * dot,
        at + (above ? -3 : 4) * dot,
      ];
      ctx.setLineDash([]);
      ctx.strokeStyle = paper;
      ctx.lineWidth = 4 * dot;
      ctx.strokeText(...text);
      ctx.fillText(...text);
    }
  });
