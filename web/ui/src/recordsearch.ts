// A search of a topic, which runs on the node and is read while it runs.
import { signal } from '@preact/signals';
import { placeOf, type TopicRecord } from './records';
import { api, request, send } from './request';
import { t } from './strings';

interface Report {
  next: string | null;
  search: {
    bytes: number;
    done: number;
    live: boolean;
    partitions: number[];
    partition_count: number;
    undecoded?: string;
    held_back: { partition: number; from: number; to: number }[];
  };
  ended?: boolean;
  error?: { message: string };
}

export const pageRecords = 50;
export const previewBytes = 4096;
const liveRecords = 100;
/** Records a second. Above this, reading all of them would make the page slow, and late. */
const liveRateMax = 2000;

export const recordsPath = (topic: string, query: Record<string, string> = {}) =>
  api`/v1/topics/${topic}/records` + `?${new URLSearchParams(query)}`.replace(/^\?$/, '');

/** Fetches what the list has left out of a record. */
export async function wholeRecord(
  topic: string,
  record: TopicRecord,
  more: Record<string, string>,
): Promise<TopicRecord> {
  if (!record.cut) return record;
  const { partition, offset, timestamp } = record;
  const query = { ...more, partition: `${partition}`, from: `${offset}`, limit: '1', uncommitted: 'true' };
  const [whole] = (await request<{ records: TopicRecord[] }>(recordsPath(topic, query))).records;
  if (whole?.offset !== offset || whole.timestamp !== timestamp) throw new Error(t('recGone'));
  return whole;
}

/** The JSON lines of a response, as they arrive. */
export async function* jsonLines<T>(path: string, signal: AbortSignal): AsyncGenerator<T[]> {
  const reader = (await send(path, { signal })).body!.pipeThrough(new TextDecoderStream()).getReader();
  for (let rest = ''; ;) {
    const { value, done } = await reader.read().catch(() => {
      throw new Error(t('recBrokenOff'));
    });
    if (done) return;
    const lines = value.split('\n');
    lines[0] = rest + lines[0];
    rest = lines.pop()!;
    yield lines.map((line) => JSON.parse(line));
  }
}

export class RecordSearch {
  readonly state = signal({
    records: [] as TopicRecord[],
    report: undefined as Report | undefined,
    running: true,
    error: '',
    /** Live: there were too many records to read them all. */
    skipped: false,
    /** Why some records were not decoded, on any page of the search. */
    undecoded: '',
  });
  private control = new AbortController();

  constructor(
    private topic: string,
    private query: Record<string, string>,
  ) {}

  private set(changes: Partial<typeof this.state.value>) {
    this.state.value = { ...this.state.peek(), ...changes };
  }

  stop = () => {
    this.control.abort();
    this.set({ running: false });
  };

  /** Begins, or continues where it has stopped. */
  run = async () => {
    this.control.abort();
    const { signal } = (this.control = new AbortController());
    this.set({ running: true, error: '' });
    try {
      if (!this.query.live) await this.readPage(signal);
      else while (!signal.aborted) await this.readLive(signal);
    } catch (thrown) {
      if (!signal.aborted) this.set({ error: (thrown as Error).message });
    }
    if (!signal.aborted) this.stop();
  };

  private async *read(more: Record<string, string>, signal: AbortSignal) {
    const path = recordsPath(this.topic, { ...this.query, ...more, format: 'progress', preview: `${previewBytes}` });
    for await (const lines of jsonLines<TopicRecord | Report>(path, signal)) {
      const report = lines.filter((line) => 'search' in line).at(-1);
      yield lines.filter((line) => 'offset' in line);
      if (report) this.set({ report });
      if (report?.search.undecoded) this.set({ undecoded: report.search.undecoded });
      if (report?.error) throw new Error(report.error.message);
      if (report?.ended) return;
    }
    throw new Error(t('recBrokenOff'));
  }

  private async readPage(signal: AbortSignal) {
    const { records: before, report } = this.state.peek();
    // After a stop, the cursor may be older than the last records.
    const known = new Set(before.map(placeOf));
    for await (const found of this.read({ limit: `${pageRecords}`, cursor: report?.next ?? '' }, signal)) {
      const fresh = found.filter((record) => !known.has(placeOf(record)));
      if (fresh.length) this.set({ records: [...this.state.peek().records, ...fresh] });
    }
  }

  /** Returns if it falls behind; the next call begins with the newest records again. */
  private async readLive(signal: AbortSignal) {
    const own = new AbortController();
    const end = () => own.abort();
    signal.addEventListener('abort', end);
    let records: TopicRecord[] = [];
    let second = 0;
    let count = 0;
    try {
      for await (const found of this.read({}, own.signal)) {
        records = [...found.reverse(), ...records].slice(0, liveRecords);
        if (found.length) this.set({ records });
        const now = Math.floor(Date.now() / 1000);
        count = (now === second ? count : 0) + found.length;
        second = now;
        if (count > liveRateMax && this.state.peek().report?.search.live) break;
      }
    } finally {
      end();
      signal.removeEventListener('abort', end);
    }
    this.set({ skipped: true });
    await new Promise((done) => setTimeout(done, 1000));
  }
}
