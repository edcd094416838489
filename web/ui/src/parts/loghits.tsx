// The hits of a search, counted over time. A click on a bar narrows the search to its hits.
import { useEffect, useMemo, useState } from 'preact/hooks';
import { duration, int, moment, period } from '../fmt';
import { barsOf, boundsOf, timeOf, type Hit } from '../log';
import { split, textOf } from '../loglines';
import type { TopicRecord } from '../records';
import { jsonLines, previewBytes, recordsPath } from '../recordsearch';
import { t } from '../strings';
import { Failure } from './forms';

/** Each hit is fetched and split, because only its line has its time. */
const countedMax = 5000;

interface Props {
  topic: string;
  query: Record<string, string>;
  /** The hits that the list has, and the cursor for the others. */
  listed: TopicRecord[];
  next: string | null;
  onNarrow: (bounds: Record<string, string>) => void;
}
type Report = { next: string | null; ended?: boolean; error?: { message: string } };

async function count({ topic, query, listed, next }: Props, signal: AbortSignal) {
  const records = [...listed];
  if (next && records.length < countedMax) {
    const rest = { cursor: next, limit: `${countedMax - records.length}`, preview: `${previewBytes}` };
    const path = recordsPath(topic, { ...query, ...rest, format: 'progress' });
    let report: Report | undefined;
    for await (const lines of jsonLines<TopicRecord | Report>(path, signal))
      for (const line of lines)
        if ('offset' in line) records.push(line);
        else report = line;
    if (!report?.ended || report.error) throw new Error(report?.error?.message ?? t('recBrokenOff'));
    next = report.next;
  }
  const hits: Hit[] = [];
  while (hits.length < records.length && !signal.aborted) {
    const rest = records.slice(hits.length);
    const { lines } = await split(topic, rest.map(textOf));
    hits.push(...lines.map((line, i) => ({ time: timeOf(rest[i], line), record: rest[i] })));
  }
  return { hits, complete: !next };
}

/** It counts once, so a new search needs a new `key`. */
export function Hits(props: Props) {
  const [{ hits, complete, error }, setCounted] = useState<{ hits?: Hit[]; complete?: boolean; error?: string }>({});
  useEffect(() => {
    const control = new AbortController();
    count(props, control.signal).then(setCounted, ({ message }: Error) => setCounted({ error: message }));
    return () => control.abort();
  }, []);
  const bars = useMemo(() => barsOf(hits ?? []), [hits]);
  if (error) return <Failure text={t('logUncounted', { why: error })} />;
  const most = Math.max(...bars.map((bar) => bar.hits.length));
  const [first, last] = [bars[0], bars.at(-1)];
  return (
    <figure class="log-hits" aria-busy={!hits}>
      <figcaption>
        <b>{hits ? t(complete ? 'logHits' : 'logFirstHits', { n: hits.length }) : t('logCounting')}</b>
        {first && <span>{t('logHitsMost', { n: int(most), w: duration(first.end - first.start) })}</span>}
      </figcaption>
      <div class="log-bars">
        {bars.map((bar) => (
          // The bars are too thin to be buttons. The form takes the same bounds.
          <span
            key={bar.start}
            class={bar.hits.length ? 'some' : ''}
            title={`${period(bar.start, bar.end)}: ${t('logHits', { n: bar.hits.length })}`}
            style={{ '--share': bar.hits.length / most }}
            onClick={() => bar.hits.length && props.onNarrow(boundsOf(bar))}
          />
        ))}
      </div>
      <p>
        <span>{first && moment(first.start)}</span>
        <span>{last && moment(last.end)}</span>
      </p>
    </figure>
  );
}
