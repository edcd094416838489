// What a chart does with a pointer and the keys, and how it marks events.
import type uPlot from 'uplot';
import type { EventView } from '../types';
import { resetZoom, zoomTo } from '../zoom';

/** A drag by mouse or finger zooms all charts; a click or a tap calls `pick`. */
export function followPointer(u: uPlot, pick: () => void) {
  const { over } = u;
  let from: number | null = null;
  const leftOf = (e: PointerEvent) =>
    Math.min(Math.max(e.clientX - over.getBoundingClientRect().left, 0), over.clientWidth);
  const select = (a: number, b: number) =>
    u.setSelect({ left: Math.min(a, b), width: Math.abs(a - b), top: 0, height: over.clientHeight }, false);
  const end = () => {
    from = null;
    select(0, 0);
  };
  over.onpointerdown = (e) => {
    if (e.button) return;
    from = leftOf(e);
    over.setPointerCapture(e.pointerId);
    u.setCursor({ left: from, top: e.clientY - over.getBoundingClientRect().top });
  };
  over.onpointermove = (e) => from !== null && select(from, leftOf(e));
  over.onpointercancel = end;
  over.onpointerup = (e) => {
    if (from === null) return;
    const [a, b] = [from, leftOf(e)].sort((x, y) => x - y);
    end();
    if (b - a < 6) pick();
    else zoomTo(u.posToVal(a, 'x') * 1000, u.posToVal(b, 'x') * 1000);
  };
}

/** The line that is nearest to the cursor at its point; -1 if none has a value there. */
export function nearestLine(u: uPlot): number {
  const far = u.series.slice(1).map((line, k) => {
    const value = u.data[k + 1][u.cursor.idx ?? -1] ?? null;
    return line.show && value !== null ? Math.abs(u.valToPos(value, 'y') - u.cursor.top!) : Infinity;
  });
  const least = Math.min(...far);
  return least < Infinity ? far.indexOf(least) : -1;
}

/** Left and right move along the points, + zooms in around the cursor, and - zooms out. False for any other key. */
export function moveByKey(u: uPlot, key: string): boolean {
  const { min = 0, max = 0 } = u.scales.x;
  const shown = [...u.data[0]].filter((x) => x >= min && x <= max);
  const found = shown.indexOf(u.data[0][u.cursor.idx ?? -1]);
  const at = found < 0 ? shown.length - 1 : found;
  const to = { ArrowLeft: at - 1, ArrowRight: at + 1, PageUp: at - 10, PageDown: at + 10, Home: 0, End: Infinity }[key];
  if (key === '-') resetZoom();
  else if (!shown.length) return false;
  else if (key === '+') zoomTo((shown[at] - (max - min) / 8) * 1000, (shown[at] + (max - min) / 8) * 1000);
  else if (to === undefined) return false;
  else u.setCursor({ left: u.valToPos(shown[Math.min(Math.max(to, 0), shown.length - 1)], 'x'), top: 0 });
  return true;
}

/** The pixels after a notch whose events it stands for. */
export const notchSpace = 14;

/** Notches at the upper edge for the events, which come oldest first. The loss of a node also gets a line. */
export function drawMarks(u: uPlot, events: EventView[], ink: string, alarm: string) {
  const { ctx, bbox } = u;
  const dot = devicePixelRatio;
  const places = new Map<number, boolean>();
  let last = -Infinity;
  for (const e of events) {
    const x = Math.round(u.valToPos(e.time_ms / 1000, 'x', true));
    const grave = e.kind === 'node_down';
    if (!grave && x - last < notchSpace * dot) continue;
    places.set(x, grave);
    last = x;
  }
  ctx.save();
  for (const [x, grave] of [...places].sort((a, b) => +a[1] - +b[1])) {
    ctx.fillStyle = grave ? alarm : ink;
    ctx.globalAlpha = 0.3;
    if (grave) ctx.fillRect(x, bbox.top, dot, bbox.height);
    ctx.globalAlpha = 0.8;
    ctx.fill(new Path2D(`M${x + dot / 2} ${bbox.top}l${-3.5 * dot} ${-6 * dot}h${7 * dot}z`));
  }
  ctx.restore();
}
