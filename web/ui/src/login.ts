// Holds the page's user and their rights. The node enforces the rights; the page only leaves out what would be refused.
import { computed, signal } from '@preact/signals';
import { prefix } from './prefix';

/** The response of /v1/login. `user` is null for weir.http.token. `denied` has entries such as "Alter weir:jobs". */
export interface LoginState {
  required: boolean;
  passwords: boolean;
  tokens: boolean;
  logged_in: boolean;
  session: boolean;
  user: string | null;
  limited: boolean;
  denied: string[];
}

const nobody = { required: false, passwords: false, tokens: false, logged_in: false, session: false, user: null };
/** While the page is locked, this still has the user before. */
export const login = signal<LoginState>({ ...nobody, limited: false, denied: [] });
/** The node wants a login. */
export const locked = signal(false);
export const limited = computed(() => login.value.limited);
export const may = (right: string) => !login.value.denied.includes(right);
/** On a topic or a group. */
export const mayOn = (resource: { denied: string[] }, operation: string) => !resource.denied.includes(operation);

/** Without the first header, the browser opens a login dialog of its own. The second sets the path of the cookie. */
export const fromPage = { 'X-Requested-With': 'weir', ...(prefix && { 'X-Forwarded-Prefix': prefix }) };

let used = false;
let turn = 0;

export function takeLogin(state: LoginState) {
  turn++;
  const out = state.required && !state.logged_in;
  // What the page holds belongs to the user before.
  if (used && !out && (state.user !== login.peek().user || state.limited !== login.peek().limited))
    return location.reload();
  const { required, passwords, tokens } = state;
  const next = used && out ? { ...login.peek(), required, passwords, tokens } : state;
  if (JSON.stringify(next) !== JSON.stringify(login.peek())) login.value = next;
  used ||= !out;
  locked.value = out;
}

/** Changes nothing if the node does not tell. */
export async function refreshLogin() {
  const mine = ++turn;
  try {
    const response = await fetch(`${prefix}/v1/login`, { headers: fromPage, signal: AbortSignal.timeout(10_000) });
    const state = response.ok && ((await response.json()) as LoginState);
    if (state && mine === turn) takeLogin(state);
  } catch {
    /* the headline says that the node is not reached */
  }
}
