// What the page asks for again and again, because no channel of the WebSocket has it.
import { signal } from '@preact/signals';
import { useEffect, useState } from 'preact/hooks';
import type { AlertList, RuleGroups, Silence } from './alerts';
import { locked, may } from './login';
import { read, Refusal } from './request';
import { paused } from './store';
import type { ClientsView } from './types';

const periodMs = 3000;

export class Poll<T> {
  /** The last answer; undefined: there was none yet. */
  answer = signal<T | undefined>(undefined);
  answeredAt = 0;
  /** Why the last question had no answer. */
  problem = signal('');
  private users = 0;
  private turn = 0;
  private timer = 0;

  /** It asks only while the user has the right `needs`. */
  constructor(
    private path: string,
    private needs = '',
  ) {}

  /** Asks now. Only the last question that was asked counts. */
  async ask() {
    window.clearTimeout(this.timer);
    const turn = ++this.turn;
    const started = Date.now();
    if (!may(this.needs)) this.answer.value = undefined;
    else if (!document.hidden && !locked.peek() && !(paused.peek() && this.answer.peek())) {
      try {
        const answer = await read<T>(this.path);
        if (turn !== this.turn) return;
        this.answer.value = answer;
        this.answeredAt = Date.now();
        this.problem.value = '';
      } catch (error) {
        if (turn !== this.turn) return;
        if (error instanceof Refusal && error.status === 403) this.answer.value = undefined;
        this.problem.value = (error as Error).message;
      }
    }
    // Long answers are asked for less often.
    const wait = Math.max(periodMs, 10 * (Date.now() - started));
    if (this.users) this.timer = window.setTimeout(() => this.ask(), wait);
  }
  acquire() {
    if (this.users++ > 0) return;
    // An old answer must not pass for the present one.
    if (Date.now() - this.answeredAt > 3 * periodMs) this.answer.value = undefined;
    void this.ask();
  }
  release() {
    if (--this.users === 0) window.clearTimeout(this.timer);
  }
}

export const alertPoll = new Poll<AlertList>('/v1/alerts', 'Describe weir:rules');
export const clientPoll = new Poll<ClientsView>('/v1/clients');
export const rulePoll = new Poll<RuleGroups>('/api/v1/rules', 'Describe weir:rules');
export const silencePoll = new Poll<{ silences: Silence[] }>('/v1/alerts/silences', 'Describe weir:rules');

document.addEventListener('visibilitychange', () => {
  if (!document.hidden) void alertPoll.ask();
});

export function usePoll<T>(poll: Poll<T>): T | undefined {
  useEffect(() => {
    poll.acquire();
    return () => poll.release();
  }, [poll]);
  return poll.answer.value;
}

/** Calls `ask` now, and then regularly while the page is visible and not paused. Returns the function that ends this. */
export function repeat(ask: () => unknown, everyMs: number) {
  ask();
  const timer = setInterval(() => document.hidden || paused.peek() || ask(), everyMs);
  return () => clearInterval(timer);
}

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
    const stop = repeat(() => Date.now() >= due && run(), 1000);
    return () => {
      over = true;
      stop();
    };
  }, [key]);
  return answer.key === key ? answer : {};
}
