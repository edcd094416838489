// One time axis for several charts, so that what happened at once lies in one column.
import { useSignal, type Signal } from '@preact/signals';
import { createContext, type ComponentChildren } from 'preact';
import { useContext, useLayoutEffect, useRef } from 'preact/hooks';
import { nodeTime } from '../status';
import { paused } from '../store';

/** In seconds. `needs` has the span that each chart needs for its values. */
const Axis = createContext<{ end: number; range: number; needs: Signal<{ span: number }[]> } | null>(null);

/** It ends now, and reaches back to the oldest value of its charts, but at most `range` seconds. */
export function TimeAxis({ range, children }: { range: number; children: ComponentChildren }) {
  const needs = useSignal<{ span: number }[]>([]);
  const end = useRef(0);
  // Every move draws all charts again.
  if (!paused.value || !end.current) end.current = Math.ceil(nodeTime() / 2000) * 2;
  return <Axis.Provider value={{ end: end.current, range, needs }}>{children}</Axis.Provider>;
}

/** Nothing for a chart that keeps its `own` axis, or whose values are of another time, as those of a backfill are. */
export function useTimeAxis(xs: number[], span: number, own?: boolean) {
  const axis = useContext(Axis);
  const age = axis ? axis.end - (xs.at(-1) ?? axis.end) : 0;
  const joins = axis && !own && age > -10 && age < span;
  const need = joins ? Math.max(60, Math.ceil((axis.end - (xs[0] ?? axis.end)) / 60) * 60) : 0;
  useLayoutEffect(() => {
    if (!axis) return;
    const mine = { span: need };
    axis.needs.value = [...axis.needs.peek(), mine];
    return () => {
      axis.needs.value = axis.needs.peek().filter((other) => other !== mine);
    };
  }, [need]);
  if (joins)
    return { end: axis.end, span: Math.min(axis.range, Math.max(need, ...axis.needs.value.map((n) => n.span))) };
}
