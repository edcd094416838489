// What /v1/job-details says beyond the live channel, and the script that is being written.
import { signal } from '@preact/signals';
import { useMemo } from 'preact/hooks';
import { explain } from './ask';
import { Poll, usePoll } from './poll';
import { api } from './request';
import { navigate } from './router';
import type { Maybe } from './types';

export interface JobFlow {
  kind: string;
  warns: boolean;
  message: string;
  subject: string;
  count: Maybe<number>;
  of: Maybe<number>;
  time_ms: Maybe<number>;
  span_ms: Maybe<number>;
}
export interface StepFigures {
  step: number;
  late: number;
  keys: number;
  state_bytes: number;
  due_ms: Maybe<number>;
}
export interface JobDetails {
  id: string;
  flow: Maybe<JobFlow>;
  home?: Maybe<{ pinned: boolean }>;
  status: Maybe<{ steps: StepFigures[]; warnings: string[]; printed: string[] }>;
}
export interface Savepoint {
  name: string;
  job: string;
  taken_ms: Maybe<number>;
  error: Maybe<string>;
  pending: boolean;
  script?: { text: string };
}
export interface JobListing {
  jobs: JobDetails[];
  savepoints: Savepoint[];
}

export const listingPoll = new Poll<JobListing>('/v1/job-details', 'Describe weir:jobs');
/** Undefined while the node does not tell. */
export function useJobDetails(name: string) {
  const poll = useMemo(() => new Poll<JobListing>(api`/v1/job-details?job=${name}`), [name]);
  const listing = usePoll(poll);
  return poll.problem.value ? undefined : listing?.jobs[0];
}

/** It outlives the editor, so that looking at another page loses nothing. */
export const draft = signal({ sql: '', name: '', replaces: false });
/** With `replaces`, the job of that name is to go on with the script. */
export function writeJob(sql: string, name = '', replaces = false) {
  draft.value = { sql, name, replaces };
  navigate('/jobs?new=1');
}
/** A SELECT with a mistake goes to the editor as it is, which shows that, too. */
export const makeJobOf = async (select: string) =>
  writeJob((await explain(select).catch(() => null))?.as_job ?? select);
