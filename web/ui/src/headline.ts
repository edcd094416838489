// The headline: the server's diagnosis, unless the page cannot trust it because its node is silent. Pure.
import { int } from './fmt';
import type { ConnectionState } from './live';
import type { Key } from './strings';
import type { DiagnosisView, HealthView, IncidentView, Maybe, NodeView, ProblemView, QuorumView } from './types';

export type Level = 'ok' | 'warn' | 'crit' | 'idle';
export interface Incident extends Omit<IncidentView, 'causes' | 'consequences'> {
  causes: ProblemView[];
  consequences: ProblemView[];
}
/** A problem that the server has `found`, or a sentence of the page's own. */
export interface Problem {
  level: Level;
  found?: ProblemView;
  /** The incident whose first cause that is. */
  incident?: Incident;
  key?: Key;
  /** `ago` is a duration. */
  values?: Record<string, string | number>;
  href?: string;
}
export interface Facts {
  connection: ConnectionState;
  /** Since the last message of the node that serves this page. */
  silenceMs: number;
  localNode?: Maybe<number>;
  health?: HealthView;
  diagnosis?: DiagnosisView;
  /** Of the users' topics, if the page has their list. */
  partitions?: number;
  /** The job whose results the wall shows. */
  job?: string;
  /** The user does not see every topic. */
  limited?: boolean;
}

/** The node sends twice a second; a late message is no silence. */
export const silenceMax = 3000;
const silentNodeMin = 1000;
export const diskWarn = 0.9,
  diskCrit = 0.97;

export const isSilent = (n: NodeView) => n.alive && (n.silent_ms ?? 0) >= silentNodeMin;
export const diskUsed = (n: NodeView) =>
  n.disk_total_bytes && n.disk_free_bytes !== null ? 1 - n.disk_free_bytes / n.disk_total_bytes : null;

/** Voters whose node follows the quorum from another log directory, and so without a vote (KIP-853). */
export function replacedVoters(quorum?: QuorumView): number[] {
  const all = quorum?.voters ?? [];
  const seen = (v: (typeof all)[0]) => v.last_caught_up_ms ?? 0;
  // An observer stays listed for a while after its last fetch: the more recent of the two is the running one.
  const replaced = all.filter((v) => !v.observer && all.some((o) => o.observer && o.id === v.id && seen(o) > seen(v)));
  return replaced.map((v) => v.id);
}

/** Why a voter cannot vote, with the next step. */
export const voteProblem = (quorum: QuorumView | undefined, node: number) =>
  quorum?.voters.find((v) => v.id === node && v.problem)?.problem?.replaceAll('`', '');

export const levelOfProblem = ({ severity }: { severity: string }): Level =>
  severity === 'critical' ? 'crit' : severity === 'warning' ? 'warn' : 'idle';

/** The job or group whose own problem it is. A finding or a loss has only a `name`, and links to its page. */
export const subjectOf = ({ values, link }: ProblemView, kind: 'job' | 'group') =>
  values[kind] ?? (link.startsWith(`/${kind}s/`) ? values.name : undefined);

/** The problems of a job or group and those that block it, worst first. */
export const concerning = (problems: ProblemView[], kind: 'job' | 'group', name: string) =>
  problems.filter((p) => subjectOf(p, kind) === name || p.blocks.some((b) => b.kind === kind && b.name === name));

/** No illness, but "all in order" would leave out what explains the figures. */
const worthTelling = new Set(['electing', 'partitions_moving', 'job_quiet', 'job_waiting', 'job_paused']);
/** A note on another job explains nothing about the results on the wall. */
const explains = ({ kind, muted, values }: ProblemView, job?: string) =>
  worthTelling.has(kind) && !muted && (job === undefined || (values.job ?? job) === job);

/** Each incident, then the problems that belong to none, such as notes. */
export function byCause({ problems, incidents = [] }: DiagnosisView): Problem[] {
  const at = (indexes: number[]) => indexes.map((i) => problems[i]);
  const entry = (found: ProblemView, incident?: Incident) => ({
    level: levelOfProblem(incident ?? found),
    found,
    incident,
    href: found.link,
  });
  const taken = new Set(incidents.flatMap((i) => [...i.causes, ...i.consequences]));
  return [
    ...incidents.map((i) =>
      entry(problems[i.causes[0]], { ...i, causes: at(i.causes), consequences: at(i.consequences) }),
    ),
    ...problems.filter((_, i) => !taken.has(i)).map((found) => entry(found)),
  ];
}

/** Never empty: the first is the headline, the others are what is wrong besides. */
export function problemsOf(f: Facts): Problem[] {
  const { health, diagnosis } = f;
  if (!health)
    return [f.silenceMs > silenceMax ? { level: 'crit', key: 'notReached' } : { level: 'idle', key: 'waiting' }];
  // When a node stops responding, everything that it reported is out of date.
  const values = { n: f.localNode ?? '–', ago: f.silenceMs };
  if (f.silenceMs > silenceMax) return [{ level: 'crit', key: 'noAnswer', values, href: '/cluster' }];
  if (f.connection !== 'live') return [{ level: 'warn', key: 'connectionLost', values, href: '/cluster' }];
  if (!diagnosis) return [{ level: 'idle', key: 'waiting' }];
  const all = byCause(diagnosis);
  const first = diagnosis.status === 'ok' ? all.find((p) => explains(p.found!, f.job)) : all[0];
  const empty = f.limited ? 'healthyHidden' : 'healthyEmpty';
  const p = f.partitions;
  const key = !p ? empty : health.nodes === 1 ? 'healthyOne' : p === 1 ? 'healthySingle' : 'healthy';
  const well: Problem =
    p === undefined ? { level: 'idle', key: 'waiting' } : { level: 'ok', key, values: { p: int(p), n: health.nodes } };
  return [first ?? well, ...all.filter((p) => p !== first)];
}
