// Ranges of time, and how finely they are read. Pure.
const unitMs = { s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000, w: 604_800_000, y: 31_536_000_000, ms: 1 };
export const wallRanges = ['5m', '15m', '1h', '6h', '24h', '7d', 'all'];

/** Parses "15m", "1h30m" or "all", and returns 0 for anything else. */
export function rangeMs(text: string): number {
  const longest = 10 * unitMs.y;
  if (!/^(\d+(ms|[smhdwy]))+$/.test(text)) return text === 'all' ? longest : 0;
  const parts = [...text.matchAll(/(\d+)(ms|\D)/g)].map(([, n, unit]) => +n * unitMs[unit as 's']);
  return Math.min(
    longest,
    parts.reduce((a, b) => a + b),
  );
}

const pointsMax = 240;
const steps = [0.01, 0.1, 1, 2, 4, 10, 20, 30, 60, 120, 300, 600, 1800, 3600, 7200, 21_600].map((s) => s * 1000);
/** The time between two points of a chart that shows so much time. */
export const stepOf = (spanMs: number) =>
  steps.find((step) => step * pointsMax >= spanMs) ?? Math.ceil(spanMs / pointsMax / unitMs.d) * unitMs.d;

/**
 * Reads a range in the steps that fit it. Values that fill little of it would give few points, so their part is read
 * again. `read` also tells the time of its first point.
 */
export async function readNarrowed<T>(
  from: number,
  to: number,
  read: (from: number, step: number) => Promise<[T, number | undefined]>,
): Promise<{ value: T; step: number }> {
  for (;;) {
    const step = stepOf(to - from);
    const [value, first] = await read(from, step);
    from = first === undefined ? from : first - step;
    if (step <= 1000 || 3 * stepOf(to - from) > step) return { value, step };
  }
}
