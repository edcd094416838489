// When the node that serves the page stops responding, the page moves to another node of the same cluster.
import { signal } from '@preact/signals';
import { connection, lastMessageAt, reconnect, shownAt } from './live';
import { fromPage, locked, login, refreshLogin } from './login';
import { prefix } from './prefix';
import { here } from './router';
import { channel } from './store';
import { language, setLanguage } from './strings';
import { setTheme, theme } from './theme';
import type { MetaView, NodeView } from './types';

export interface Peer {
  id: number;
  /** Its origin and prefix. */
  base: string;
}
export const ownBase = location.origin + prefix;
const baseOf = (url: URL) => url.href.replace(/\/$/, '');
/** Set while the page's own node does not respond. `target` does, but moving would lose what the user has typed. */
export const outage = signal<{ node: number; peers: Peer[]; target?: Peer } | undefined>(undefined);
/** The node that the page has just left. */
export const movedFrom = signal<number | undefined>(undefined);

const silenceMs = 2000;
const closedMs = 700;
const probeMs = 2000;
const leavingMs = 8000;

/** The page's state that is not in the path or query. Each origin has its own storage, so it travels in the fragment. */
export function addressAt(peer: Peer, from: number): string {
  const state = new URLSearchParams({ moved: String(from), lang: language.value, theme: theme.value });
  return `${peer.base}${here()}#${state}`;
}

export function arrive() {
  const state = new URLSearchParams(location.hash.slice(1));
  if (!/^\d{1,10}$/.test(state.get('moved') ?? '')) return;
  movedFrom.value = Number(state.get('moved'));
  setLanguage(state.get('lang') === 'zh' ? 'zh' : 'en');
  setTheme(state.get('theme'));
  history.replaceState(null, '', location.origin + location.pathname + location.search);
}

/** A node that is down reports no address, so the last one is kept. */
const addresses = new Map<number, URL>();
function learn() {
  const nodes = channel('cluster').list<NodeView>('node/');
  for (const id of addresses.keys()) if (nodes.length && !nodes.some((node) => node.id === id)) addresses.delete(id);
  for (const { id, http } of nodes) {
    try {
      if (http && /^https?:/.test(http)) addresses.set(id, new URL(http));
    } catch {
      addresses.delete(id);
    }
  }
}

function peersOf(node: number): Peer[] {
  const own = addresses.get(node);
  return [...addresses]
    .filter(([id]) => id !== node)
    .sort(([a], [b]) => a - b)
    .flatMap(([id, url]) => {
      // A page under a prefix does not go around its proxy.
      if (prefix && url.pathname === '/') return [];
      // Nodes that share a machine are reached under the name that the browser has for it.
      const alias = new URL(url);
      if (own?.hostname === url.hostname && own.port === location.port) alias.hostname = location.hostname;
      return [...new Set([alias, url].map(baseOf))].map((base) => ({ id, base }));
    })
    .filter((peer) => peer.base !== ownBase);
}

/** Whether the node is ready; undefined unless this very node of this cluster responds at that address. */
async function probe({ id, base }: Peer, cluster: string): Promise<boolean | undefined> {
  try {
    const init = { signal: AbortSignal.timeout(probeMs), redirect: 'error', cache: 'no-store' } as const;
    const query = `?cluster=${encodeURIComponent(cluster)}`;
    // The page has no login there. Another node than this one would not let it read the response.
    if (login.peek().required) return (await fetch(`${base}/readyz${query}&node=${id}`, init)).ok;
    const answer = await (await fetch(`${base}/v1/peer${query}`, init)).json();
    return answer.node === id ? answer.ready === true : undefined;
  } catch {
    return undefined;
  }
}

/** A node that is still starting is better than none, but is taken only when the others have had their time. */
function firstToRespond(peers: Peer[], cluster: string): Promise<Peer | undefined> {
  const answers = peers.map((peer) => probe(peer, cluster));
  const first = (ready: boolean) =>
    Promise.any(peers.map(async (peer, i) => ((await answers[i]) === ready ? peer : Promise.reject())));
  return first(true)
    .catch(() => first(false))
    .catch(() => undefined);
}

/** The fields that the user has typed in, and whether their form was submitted since. */
const typedIn = new Map<HTMLInputElement | HTMLTextAreaElement, boolean>();
function watchTyping() {
  document.addEventListener('input', ({ target }) => {
    for (const field of typedIn.keys()) if (!field.isConnected) typedIn.delete(field);
    const isText = target instanceof HTMLInputElement && !/^(checkbox|radio|range|file)$/.test(target.type);
    if (isText || target instanceof HTMLTextAreaElement) typedIn.set(target, false);
  });
  document.addEventListener('submit', ({ target }) => {
    for (const field of typedIn.keys()) if (field.form === target) typedIn.set(field, true);
  });
}
function wouldLoseText(): boolean {
  const kept = [...new URLSearchParams(location.search).values()].map((value) => value.trim());
  return [...typedIn].some(([field, submitted]) => {
    const text = field.value.trim();
    if (!field.isConnected || !text || kept.includes(text)) return false;
    if (field instanceof HTMLTextAreaElement || field.closest('dialog')) return true;
    return !submitted && (field.form !== null || field === document.activeElement);
  });
}

/** A hidden or locked page has no subscriptions, so silence means nothing there. */
function seemsLost(): boolean {
  const silent = Date.now() - Math.max(lastMessageAt.peek(), shownAt.peek());
  return !document.hidden && !locked.peek() && silent > (connection.peek() === 'live' ? silenceMs : closedMs);
}

/** The id of the node that responds at the page's own address. */
async function nodeHere(cluster: string): Promise<number | undefined> {
  try {
    const init = { signal: AbortSignal.timeout(probeMs), headers: fromPage, cache: 'no-store' } as const;
    const response = await fetch(`${prefix}/v1/peer?cluster=${encodeURIComponent(cluster)}`, init);
    if (response.status === 401) await refreshLogin();
    return (await response.json()).node;
  } catch {
    return undefined;
  }
}

/** Behind a load balancer, a new connection may reach another node. The pauses grow, in case the network is only slow. */
let redials = 0;
let redialAt = 0;
function redial() {
  if (Date.now() < redialAt) return;
  if (Date.now() > redialAt + 60_000) redials = 0;
  redialAt = Date.now() + silenceMs * 2 ** Math.min(++redials, 3);
  reconnect();
}

/** Returns the milliseconds until the next look. */
async function look(): Promise<number> {
  const meta = channel('cluster').get<MetaView>('meta');
  const node = meta?.local_node ?? -1;
  const cluster = meta?.cluster_id ?? '';
  const lost = meta && seemsLost();
  const peers = lost ? peersOf(node) : [];
  // Only a node that fails the same test is left, so the page cannot go back and forth between two that pass it.
  const responder = lost ? await nodeHere(cluster) : node;
  if (responder !== undefined && responder !== node && seemsLost()) redial();
  // If the node that keeps the session hangs, the others take longer to say so than a probe waits.
  if (responder === undefined && !peers.length && login.peek().required) await refreshLogin();
  if (!peers.length || responder !== undefined || !seemsLost()) {
    outage.value = undefined;
    return lost ? 1000 : 250;
  }
  // The node on the button stays the same while it responds.
  const offered = (outage.value ??= { node, peers }).target;
  const target = (offered && (await firstToRespond([offered], cluster))) ?? (await firstToRespond(peers, cluster));
  if (!seemsLost()) return 0;
  const stays = !target || wouldLoseText();
  outage.value = { node, peers, target: stays ? target : undefined };
  if (stays) return 1000;
  location.replace(addressAt(target, node));
  return leavingMs;
}

export function startFailover() {
  channel('cluster').version.subscribe(learn);
  watchTyping();
  const again = async () => void window.setTimeout(again, await look());
  void again();
}
