// Questions that a component asks again and again, as often as their cost allows.
import { useEffect, useState } from 'preact/hooks';
import { readNarrowed } from './ranges';
import { Refusal, request } from './request';
import type { PromResult, PromSeries } from './results';
import { paused } from './store';

export interface Answer<T> {
  /** Never together with `error`: what could not be renewed is gone. */
  value?: T;
  error?: string;
  at?: number;
}

/**
 * Asks whenever `key` changes (never while it is empty), and again after `everyMs`; 0: once. A question that takes long
 * waits ten times as long, so that it keeps the node busy for a tenth of the time at most.
 */
export function useAnswer<T>(key: string, ask: () => Promise<T>, everyMs: (value: T) => number = () => 0): Answer<T> {
  const [answer, setAnswer] = useState<Answer<T> & { key?: string }>({});
  useEffect(() => {
    if (!key) return;
    let over = false,
      due = 0;
    const run = async () => {
      const at = Date.now();
      due = Infinity;
      const got: Answer<T> = await ask().then(
        (value) => ({ value }),
        (error: Error) => ({ error: error.message }),
      );
      const every = got.error === undefined ? everyMs(got.value!) : 5000;
      if (every) due = Date.now() + Math.max(every, 10 * (Date.now() - at));
      if (!over) setAnswer({ ...got, at, key });
    };
    void run();
    const timer = setInterval(() => Date.now() >= due && !document.hidden && !paused.peek() && void run(), 1000);
    return () => {
      over = true;
      clearInterval(timer);
    };
  }, [key]);
  return answer.key === key ? answer : {};
}

const turns: Promise<unknown>[] = [Promise.resolve(), Promise.resolve()];
/**
 * A node reads topics for two requests at a time. So the SELECTs of a page, which have a `form`, take turns, and so do
 * its other requests. They wait if other pages are in the way.
 */
export function readTopics<T>(path: string, form?: Record<string, string>): Promise<T> {
  const send = async () => {
    for (let tries = 1; ; tries++) {
      try {
        const post = form && { method: 'POST', body: new URLSearchParams(form) };
        return await request<T>(path, { ...post, signal: AbortSignal.timeout(40_000) });
      } catch (error) {
        const busy = error instanceof Refusal && error.code === 'throttling_quota_exceeded';
        if (!busy || tries === 10) throw error;
        await new Promise((done) => setTimeout(done, 200 * tries));
      }
    }
  };
  const lane = form ? 0 : 1;
  return (turns[lane] = turns[lane].then(send, send)) as Promise<T>;
}

/** The values of a PromQL query between two times, in milliseconds. `query` gets the step. */
export function readSeries(query: (stepMs: number) => string, from: number, to: number) {
  return readNarrowed<PromResult>(from, to, async (start, finest) => {
    const step = Math.max(finest, 1000);
    const times = { start: (to - Math.ceil((to - start) / step) * step) / 1000, end: to / 1000, step: step / 1000 };
    const body = new URLSearchParams({ query: query(step) });
    for (const [name, seconds] of Object.entries(times)) body.set(name, String(seconds));
    const got = await request<PromResult>('/v1/query', { method: 'POST', body, signal: AbortSignal.timeout(40_000) });
    const first = (got.result as PromSeries[]).reduce((least, s) => Math.min(least, s.values![0][0] * 1000), to);
    // Long steps may have missed every series of the last day.
    return [got, got.result.length ? first : Math.max(start + step, to - 86_400_000)];
  });
}
