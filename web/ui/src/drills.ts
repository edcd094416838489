// The reports of drills (tools/drill/report.h), and what the page derives from them.
export interface Outage {
  led_by_victim: number | null;
  others: number | null;
  all: number;
}
export interface Outages {
  unavailable_ms: Outage | null;
  standard_client_unavailable_ms: Outage | null;
  tuned_client_unavailable_ms: Outage | null;
}
export interface Round extends Outages {
  fault: string;
  begin_ms: number;
  end_ms: number | null;
  healed_ms: number | null;
  victims: number[];
}
export interface LeaderChange {
  at_ms: number;
  partition: number;
  leader: number;
  isr: number[];
}
export interface Overload {
  producers: number;
  bytes_rate: number;
  slowest_percent: number;
  writes: { p99_ms: number; longest_ms: number };
  commits: { p99_ms: number; longest_ms: number };
  elections: number | null;
  leader_changes: number;
  isr_shrinks: number;
  limits: string[];
}
export const clients = ['weir', 'standard', 'tuned'] as const;
export type Client = (typeof clients)[number];

export interface RunSummary extends Outages {
  id: number;
  drill: string;
  outcome: 'running' | 'passed' | 'failed' | 'inconclusive' | 'interrupted' | 'died';
  phase: string;
  started_ms: number;
  duration_ms: number;
  hold_ms: number | null;
  stopped_early: boolean;
  nodes: number;
  partitions: number;
  acknowledged: number;
  /** null: the records were not read back. */
  lost: number | null;
  doubled: number | null;
  reordered: number | null;
  torn: number | null;
  read: number;
  vanished: number | null;
  examples: string[];
  group: { commits: number; went_back: number };
  transactions: Record<'committed' | 'aborted' | 'lost' | 'partial' | 'aborted_seen' | 'out_of_order', number> | null;
  job: (Record<'windows' | 'missing' | 'wrong' | 'doubled', number> & { examples: string[] }) | null;
  overload: Overload | null;
  problems: string[];
  notes: string[];
  tuned_client_settings: Record<string, Record<string, number>>;
}
export interface Run extends RunSummary {
  rounds: Round[];
  timeline: LeaderChange[];
  throughput: { step_ms: number; records: number[] };
  stalls: Record<Client, { from_ms: number; to_ms: number; longest_ms: number }[]>;
}
export interface DrillList {
  allowed: boolean;
  refusal: string | null;
  configured: boolean;
  nodes: number[];
  faults: { name: string; takes_node: boolean; hold_ms: number }[];
  runs: RunSummary[];
}

export const outageOf = (of: Outages, client: Client) =>
  client === 'weir' ? of.unavailable_ms : of[`${client}_client_unavailable_ms`];
/** Before a fault has been measured, the report says 0. */
export const longestOutage = (of: Outages, client: Client) => outageOf(of, client)?.all || null;

/** The same, including a wait that is still going on. */
export function outageSoFar(run: Run, client: Client): number | null {
  const last = run.outcome === 'running' && run.rounds.at(-1);
  const waits = last ? run.stalls[client].filter((s) => s.to_ms > last.begin_ms).map((s) => s.longest_ms) : [];
  return Math.max(longestOutage(run, client) ?? 0, ...waits) || null;
}

/** The longest fault, as it was measured; null before one has ended. */
export const faultMs = (run: Run) => Math.max(0, ...run.rounds.map((r) => (r.end_ms ?? 0) - r.begin_ms)) || null;

/** The longest time from the end of a fault until all was well; null if no fault has a known end. */
export function recoveryMs(run: Run): number | null {
  if (run.hold_ms === null) return null;
  const times = run.rounds.flatMap((r) => (r.healed_ms && r.end_ms ? [r.healed_ms - r.end_ms] : []));
  return times.length ? Math.max(...times) : null;
}

/** How far the load has come. */
export const loadMs = (run: Run) => run.throughput.records.length * run.throughput.step_ms;

/** The length of the time axis. While a drill runs, the axis leaves room for its fault, so that it seldom moves. */
export function axisMs(run: Run): number {
  if (run.outcome !== 'running' || run.phase === 'checking') return Math.max(1000, loadMs(run));
  return Math.max(Math.min(run.hold_ms ?? 0, 15_000) + 5000, Math.ceil((loadMs(run) + 500) / 5000) * 5000);
}

/** At most eight round times from 0 on. */
export function ticksOf(axis: number): number[] {
  const seconds = [1, 2, 5, 10, 30, 60, 120, 300, 600, 1800].find((s) => axis < s * 8000);
  const step = 1000 * (seconds ?? 3600 * Math.ceil(axis / 3_600_000 / 7));
  return Array.from({ length: Math.ceil((0.96 * axis) / step) }, (_, i) => i * step);
}

/** The states of one partition, each until the next. `short`: a replica is out of sync. */
export function statesOf(run: Run, partition: number) {
  const changes = run.timeline.filter((c) => c.partition === partition && c.at_ms < loadMs(run));
  const replicas = Math.max(...changes.map((c) => c.isr.length));
  return changes.map((c, i) => ({
    ...c,
    until_ms: changes[i + 1]?.at_ms ?? loadMs(run),
    short: c.isr.length < replicas,
  }));
}
