// The points that a chart draws of a frame: one for each step of time, and no line where there were no rows. Pure.
import { columnOf, largestRoles, type Frame, type Value } from './frame';
import type { Role } from './layouts';

/** What GET /v1/jobs/NAME/results says about the columns that are zero in a window without a row. */
export interface Counting {
  counts?: string[];
  slide_ms?: number;
}

/** The page may get only some rows of a faster job, so a missing one says nothing (`RowAllowance`). */
const rowsPerSecondMax = 500;

const stepAt = (x: number, stepMs: number) => Math.ceil(Math.round(x * 1000) / stepMs);
const total = (places: number[], of: (i: number) => number) => places.reduce((sum, i) => sum + of(i), 0);

/** For each group of points: how many windows a line leads over in that step, with or without a row. */
function windowsUnderLine(xs: number[], windows: number[], groups: number[][], stepMs: number, slideMs: number) {
  const withRows = groups.map((group) => group.filter((i) => windows[i]));
  const steps = new Set(withRows.flat().map((i) => stepAt(xs[i], stepMs)));
  return withRows.map((group) => {
    if (!group.length) return 0;
    const step = stepAt(xs[group[0]], stepMs);
    const [first, last] = [group[0], group.at(-1)!].map((i) => Math.round(xs[i] * 1000));
    const from = steps.has(step - 1) ? (step - 1) * stepMs : first - windows[group[0]] * slideMs;
    const to = steps.has(step + 1) ? step * stepMs : last;
    return Math.floor((to - last) / slideMs) + Math.ceil((last - from) / slideMs);
  });
}

/**
 * The windows that end in one step become one point. Steps are cut at fixed times, so that points do not wander. The
 * error rate becomes that of all records, p95 and max the largest, and the others means. In the mean of a count, a
 * window without a row is zero.
 */
export function thin(frame: Frame, stepMs: number, { counts = [], slide_ms: slideMs = 0 }: Counting = {}): Frame {
  const { xs, windows, columns } = frame;
  const groups: number[][] = [];
  xs.forEach((x, i) => {
    if (!i || stepAt(x, stepMs) !== stepAt(xs[i - 1], stepMs)) groups.push([]);
    groups.at(-1)!.push(i);
  });
  const hasAllRows = frame.keyCount * 1000 < rowsPerSecondMax * slideMs;
  const underLine = hasAllRows ? windows.map((own) => windowsUnderLine(xs, own, groups, stepMs, slideMs)) : [];
  const merge = (id: string, k: number, g: number): Value => {
    const values = columns.get(id)![k];
    const known = groups[g].filter((i) => values[i] !== null);
    const sum = (of: string) => total(known, (i) => (columns.get(of)![k][i] ?? 0) * windows[k][i]);
    if (!known.length) return null;
    if (largestRoles.includes(id as Role)) return Math.max(...known.map((i) => values[i]!));
    if (id === 'error_rate' && columns.has('count') && columns.has('errors')) return sum('errors') / sum('count') || 0;
    const withRows = total(known, (i) => windows[k][i]);
    const isCount = hasAllRows && counts.includes(columnOf(frame.table, id));
    return sum(id) / Math.max(withRows, isCount ? underLine[k][g] : 0);
  };
  return {
    ...frame,
    xs: groups.map((group) => xs[group.at(-1)!]),
    starts: groups.map((group) => frame.starts[group[0]]),
    windows: windows.map((own) => groups.map((group) => total(group, (i) => own[i]))),
    columns: new Map(
      [...columns].map(([id, lines]) => [id, lines.map((_, k) => groups.map((_, g) => merge(id, k, g)))]),
    ),
    exact: groups.length === xs.length ? frame.exact : new Map(),
  };
}

/**
 * The indices of the points, with null between two if a window has no row there: the later window starts well after the
 * earlier one has ended, and they are not in neighbouring steps. Rows without windows have a gap where much more time
 * than usual lies between them.
 */
function placesWithGaps({ xs, starts, windowMs }: Frame, stepMs: number): (number | null)[] {
  const distances = xs.slice(1).map((x, i) => x - xs[i]);
  const usual = distances.sort((a, b) => a - b)[distances.length >> 1];
  const followsGap = (i: number) =>
    stepAt(xs[i], stepMs) - stepAt(xs[i - 1], stepMs) > 1 &&
    starts[i] - xs[i - 1] > (windowMs ? windowMs / 2000 : 2.5 * usual);
  return xs.flatMap((_, i) => (i && followsGap(i) ? [null, i] : [i]));
}

/** Puts a point without values into each gap, so that no line leads over it. */
export function withGaps(frame: Frame, stepMs = 1): Frame {
  const places = placesWithGaps(frame, stepMs);
  if (places.length === frame.xs.length) return frame;
  const spread = (values: Value[]) => places.map((i) => (i === null ? null : values[i]));
  const xs = places.map((i, n) =>
    i === null ? (frame.xs[places[n - 1]!] + frame.xs[places[n + 1]!]) / 2 : frame.xs[i],
  );
  const exact: Frame['exact'] = new Map();
  for (const [id, digits] of frame.exact) {
    const moved = [...digits].map(([place, text]): [string, string] => {
      const [k, i] = place.split('/').map(Number);
      return [`${k}/${places.indexOf(i)}`, text];
    });
    exact.set(id, new Map(moved));
  }
  return {
    ...frame,
    xs,
    starts: spread(frame.starts).map((start, n) => start ?? xs[n]),
    windows: frame.windows.map((own) => spread(own).map((n) => n ?? 0)),
    columns: new Map([...frame.columns].map(([id, lines]) => [id, lines.map(spread)])),
    exact,
  };
}

/** One of the frame's totals, with the same gaps. */
export function trendWithGaps(frame: Frame, trend: Value[]): { xs: number[]; trend: Value[] } {
  const { xs, columns } = withGaps({ ...frame, columns: new Map([['', [trend]]]), exact: new Map() });
  return { xs, trend: columns.get('')![0] };
}

/** The value of about a minute before the last one; null if there is none. */
export function minuteAgo(xs: number[], trend: Value[]): Value {
  const then = xs[xs.length - 1] - 60;
  const i = xs.findIndex((x) => x >= then);
  return xs[0] <= then && xs[i] <= then + 30 ? (trend[i] ?? null) : null;
}
