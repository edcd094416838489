// The one WebSocket. Subscriptions survive it: after a reconnect each says which sequence number it saw last and gets only what it missed.
import { signal } from '@preact/signals';
import { locked, login, refreshLogin } from './login';
import { prefix } from './prefix';

export type ConnectionState = 'connecting' | 'live' | 'reconnecting';
export interface Message {
  op: string;
  id: number;
  seq: number;
  prev?: number;
  epoch?: string;
  gap?: boolean;
  message?: string;
  items?: Record<string, unknown>;
  set?: Record<string, unknown>;
  del?: string[];
  tables?: SeriesTable[];
  rows?: SeriesRow[];
  changes?: (SeriesTable | SeriesRow | string)[];
}
export interface SeriesTable {
  t: number;
  job: string;
  table: string;
  topic: string;
  keys: string[];
  metrics: string[];
}
export type SeriesRow = [
  table: number,
  keys: string[],
  start: number,
  end: number,
  metrics: (number | string | null)[],
];
interface Subscription {
  id: number;
  channel: string;
  params: Record<string, unknown>;
  seq?: number;
  epoch?: string;
  onMessage: (m: Message) => void;
}

export const connection = signal<ConnectionState>('connecting');
export const lastMessageAt = signal(Date.now());
/** When the page was last hidden and is seen again: what came before that is out of date. */
export const shownAt = signal(0);
/** For the browser test: what happened on the wire. */
export const wireStats = { snapshots: 0, deltas: 0, resumes: 0, gaps: 0, opened: 0 };

const subscriptions = new Map<number, Subscription>();
let socket: WebSocket | null = null;
let nextId = 1;
let attempts = 0;
let retryTimer = 0;

function send(subscription: Subscription) {
  if (socket?.readyState !== WebSocket.OPEN) return;
  socket.send(
    JSON.stringify({
      op: 'sub',
      id: subscription.id,
      channel: subscription.channel,
      params: subscription.params,
      from_seq: subscription.seq,
      epoch: subscription.epoch,
    }),
  );
}

/** Integers that a number cannot hold come as their digits, where the browser tells them (JSON.parse source text access). */
export function parseExact(text: string): unknown {
  if (!/[[,:]-?\d{16,}[\],}]/.test(text)) return JSON.parse(text);
  const revive = (_key: string, value: unknown, context?: { source?: string }) =>
    Number.isInteger(value) && !Number.isSafeInteger(value) && context?.source ? context.source : value;
  return JSON.parse(text, revive as (key: string, value: unknown) => unknown);
}

function onMessage(text: string) {
  const message = parseExact(text) as Message;
  lastMessageAt.value = Date.now();
  if (message.op !== 'snapshot' && message.op !== 'delta') {
    if (message.op === 'error') console.warn('live:', message.message);
    return;
  }
  const subscription = subscriptions.get(message.id);
  if (!subscription) return;
  if (message.op === 'delta' && message.prev !== subscription.seq) {
    // This cannot happen on one connection; if it does, a new snapshot mends it.
    subscription.seq = undefined;
    return send(subscription);
  }
  if (message.op === 'snapshot') wireStats.snapshots++;
  else wireStats.deltas++;
  if (message.gap) wireStats.gaps++;
  // That is how a change of the ACLs shows.
  if (message.gap && subscription.channel === 'cluster' && login.peek().limited) void refreshLogin();
  subscription.seq = message.seq;
  if (message.epoch) subscription.epoch = message.epoch;
  subscription.onMessage(message);
}

export function connect() {
  window.clearTimeout(retryTimer);
  if (socket || locked.peek()) return;
  const url = `${location.protocol === 'https:' ? 'wss' : 'ws'}://${location.host}${prefix}/v1/live`;
  const mine = new WebSocket(url);
  socket = mine;
  mine.onopen = () => {
    attempts = 0;
    // The ACLs may have changed meanwhile.
    if (wireStats.opened++ && login.peek().limited) void refreshLogin();
    connection.value = 'live';
    for (const subscription of subscriptions.values()) {
      if (subscription.seq !== undefined) wireStats.resumes++;
      send(subscription);
    }
  };
  mine.onmessage = (event) => onMessage(event.data as string);
  mine.onclose = () => {
    if (socket !== mine) return;
    socket = null;
    void refreshLogin(); // a browser does not tell why a WebSocket was refused or closed
    connection.value = attempts === 0 && wireStats.opened === 0 ? 'connecting' : 'reconnecting';
    const wait = Math.min(5000, 200 * 2 ** attempts) * (0.75 + Math.random() / 2);
    attempts++;
    retryTimer = window.setTimeout(connect, wait);
  };
}

/** Does not wait for the old socket to close, which takes long if its node hangs. */
export function reconnect() {
  socket?.close();
  socket = null;
  connect();
}

/** Closes the socket as a lost network would; the browser test uses it. */
export function dropConnection() {
  socket?.close();
}

/** `from` continues an earlier subscription whose content is still in memory. */
export function subscribe(
  channel: string,
  params: Record<string, unknown>,
  onMessage: (m: Message) => void,
  from?: { seq?: number; epoch?: string },
) {
  const subscription: Subscription = { id: nextId++, channel, params, onMessage, ...from };
  subscriptions.set(subscription.id, subscription);
  send(subscription);
  return {
    get position() {
      return { seq: subscription.seq, epoch: subscription.epoch };
    },
    end() {
      subscriptions.delete(subscription.id);
      if (socket?.readyState === WebSocket.OPEN) socket.send(JSON.stringify({ op: 'unsub', id: subscription.id }));
    },
  };
}

document.addEventListener('visibilitychange', () => {
  if (!document.hidden) shownAt.value = Date.now();
});
window.addEventListener('online', connect);
