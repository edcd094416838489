// The records of a topic, on its page.
import { useEffect, useMemo, useRef, useState } from 'preact/hooks';
import { bytes, int } from '../fmt';
import { fieldsOfLine, textOf, useLines } from '../loglines';
import { useAnswer } from '../poll';
import { partOf, visible, type TopicRecord } from '../records';
import { RecordSearch, pageRecords, recordsPath } from '../recordsearch';
import { route, setQuery } from '../router';
import { paused } from '../store';
import { t, type Key } from '../strings';
import type { Maybe } from '../types';
import { Panel, Prose, Waiting } from './bits';
import { Failure, Opens } from './forms';
import { RecordForm } from './recordform';
import { Opened, RecordList } from './recordlist';
import { ProduceDialog, SendDialog } from './recordsend';
import { ColumnChoice, FormatChoice, chooseColumns, chosenColumns, chosenFormats } from './recordcolumns';

type Query = Record<string, string>;

const conditions = 'contains pattern key key_base64 header field partition from to'.split(' ');
const noConditions = Object.fromEntries(conditions.map((name) => [name, '']));
const modes: [string, Key, Query][] = [
  ['newest', 'recNewest', { order: 'newest', live: '' }],
  ['oldest', 'recOldest', { order: 'oldest', live: '' }],
  ['live', 'live', { order: '', live: 'true', from: '', to: '' }],
];

/** `total`: how many records the topic has. `writes`: the user may write to it. */
export function Records(props: { topic: string; partitions: number; total: Maybe<number>; writes: boolean }) {
  const { topic, partitions, total, writes } = props;
  const query = Object.fromEntries(
    [...route.value.query].filter(
      ([name, value]) =>
        value && [...conditions, 'order', 'live', 'uncommitted', 'key_format', 'value_format'].includes(name),
    ),
  );
  const { live, ...stored } = query;
  const mode = live ? 'live' : (query.order ?? (query.from ? 'oldest' : 'newest'));
  const filtered = conditions.some((name) => query[name]);
  const [round, setRound] = useState(0);
  const search = useMemo(() => {
    const from = `-${Math.ceil(pageRecords / (query.partition ? 1 : partitions))}`;
    return new RecordSearch(topic, live ? { ...query, from } : query);
  }, [topic, JSON.stringify(query), round]);
  const form = useRef<HTMLFormElement>(null);
  const [opened, setOpened] = useState(0);
  const [choosing, setChoosing] = useState(false);
  const [formatting, setFormatting] = useState(!!(query.key_format || query.value_format));
  const [done, setDone] = useState('');
  const [sending, setSending] = useState<{ records: TopicRecord[]; search?: Query }>();
  useEffect(() => {
    void search.run();
    setOpened(0);
    return search.stop;
  }, [search]);

  const { records: latest, report, running, error, skipped, undecoded } = search.state.value;
  // New records must not push away the one that is being read.
  const held = !!live && (opened > 0 || paused.value);
  const shown = useRef({ search, records: latest });
  if (!held || shown.current.search !== search) shown.current = { search, records: latest };
  const { records } = shown.current;

  const { lines, format, isLog, settled } = useLines(topic, records);
  // The hits of a search may all be lines without a time, as those of a stack trace are.
  const isSearchedText = format === 'text' && !!(query.contains || query.pattern) && !records.some((r) => r.key);
  const view = route.value.query.get('view') ?? (isLog || isSearchedText ? 'log' : 'records');
  const { value: log, error: unloaded } = useAnswer(view === 'log' ? 'log' : '', () => import('./log'));
  const marker = useMemo(() => log?.markerOf(query), [log, search]);
  // The hits are counted from where the first page has ended, whatever the list reads after it.
  const counted = useMemo(() => ({ listed: [] as TopicRecord[], next: null as string | null }), [search]);
  if (report?.ended && !error && !counted.listed.length) Object.assign(counted, { listed: latest, next: report.next });

  // "No records" must not stay on the page of a topic that gets some.
  useEffect(() => {
    if (total && !running && !records.length && !filtered && !live) setRound(round + 1);
  }, [total]);

  const change = (changes: Query) => {
    for (const name in changes) setQuery(name, changes[name]);
    setRound(round + 1);
    setDone('');
  };
  const switchTo = (changes: Query) => {
    form.current!.requestSubmit(); // what was typed counts, too
    change(changes);
  };
  const written = (text: string, target: string) => {
    setDone(text);
    if (target === topic && !live) setRound(round + 1);
  };
  const progress = report?.search;
  const unfinished = !report?.ended || !!report.next || !!error;
  const mayMiss = undecoded && ['contains', 'pattern', 'key', 'field'].some((name) => query[name]);
  const count = { n: int(records.length) };
  const status = () => {
    if (live) return t(!running ? 'recStopped' : held ? 'recHeld' : skipped ? 'recSkipping' : 'recFollowing', count);
    const read = { ...count, percent: Math.floor(100 * (progress?.done ?? 0)), bytes: bytes(progress?.bytes ?? 0) };
    if (running) return t('recSearching', read);
    return t(
      !unfinished
        ? mayMiss
          ? 'recFoundDecoded'
          : 'recFoundAll'
        : report?.ended && !error
          ? 'recFoundSome'
          : 'recStopped',
      count,
    );
  };
  const quiet = (label: Key, onClick: () => void) => (
    <button class="quiet" onClick={onClick}>
      {t(label)}
    </button>
  );
  const sameKey = (record: TopicRecord) => {
    const { text, base64, format } = partOf(record, 'key');
    change({ ...noConditions, ...(base64 && !format ? { key_base64: base64 } : { key: text! }) });
  };
  const sendAll = () =>
    setSending({
      records: mode === 'oldest' ? records : [...records].reverse(),
      search: unfinished ? stored : undefined,
    });

  const onToggle = (open: boolean) => setOpened((n) => n + (open ? 1 : -1));
  const actions = (record: TopicRecord) => (
    <>
      {record.key && quiet('recSameKey', () => sameKey(record))}
      <a class="quiet" href={`?partition=${record.partition}&from=${record.offset}`}>
        {t('recFromHere')}
      </a>
      {quiet('recSendThis', () => setSending({ records: [record] }))}
    </>
  );
  const list = () => {
    const shared = { topic, records, columns: chosenColumns(), onToggle };
    const more = !live && report?.next && (!running || records.length >= pageRecords) && (
      <button class="control more" disabled={running} onClick={search.run}>
        {t('recMore')}
      </button>
    );
    if (!settled || (view === 'log' && !log && !unloaded)) return <Waiting />;
    if (!log)
      return (
        <RecordList key={round} {...shared} actions={actions}>
          {more}
        </RecordList>
      );
    return (
      <div class="record-list" key={round}>
        <log.LogTable
          {...{ ...shared, lines, marker }}
          reading={{ ...chosenFormats(), uncommitted: query.uncommitted ?? '' }}
          body={(listed) => <Opened {...{ listed, topic, actions }} />}
        />
        {more}
      </div>
    );
  };
  const switchView = () => {
    setQuery('view', view === 'log' ? 'records' : 'log');
    setOpened(0);
  };

  return (
    <Panel
      class="records"
      title={t('records')}
      side={
        writes && (
          <Opens
            label={t('recProduceOne')}
            dialog={(close) => (
              <ProduceDialog {...{ topic, partitions }} sample={records[0]} onClose={close} onDone={written} />
            )}
          />
        )
      }
    >
      <RecordForm {...{ form, query, partitions }} onSearch={change} />
      <div class="record-tools">
        <div class="segments" role="group" aria-label={t('recOrder')}>
          {modes.map(([id, label, changes]) => (
            <button key={id} aria-pressed={mode === id} onClick={() => switchTo(changes)}>
              {t(label)}
            </button>
          ))}
        </div>
        <span class="grow">
          <span class="muted" role="status" aria-busy={running && !live}>
            {status()}
          </span>{' '}
          {running && quiet('recStop', search.stop)}
          {!running && unfinished && (!report?.ended || !!error) && quiet('proceed', search.run)}
          {filtered && (live || !running) && quiet('recClear', () => change(noConditions))}
        </span>
        <span>
          <button class="quiet" aria-expanded={formatting} onClick={() => setFormatting(!formatting)}>
            {t('recFormats')}
          </button>
          {records.length > 0 && (
            <>
              {quiet(view === 'log' ? 'logAsRecords' : 'logAsLog', switchView)}
              <button class="quiet" aria-expanded={choosing} onClick={() => setChoosing(!choosing)}>
                {t('recColumns')}
              </button>
              {quiet('recSendAgain', sendAll)}
              {(['jsonl', 'csv'] as const).map((format) => (
                <a
                  key={format}
                  class="quiet"
                  href={recordsPath(topic, { ...stored, order: 'oldest', format, decode: `${format === 'csv'}` })}
                  download
                >
                  {t(format === 'csv' ? 'recDownloadCsv' : 'recDownloadJson')}
                </a>
              ))}
            </>
          )}
        </span>
      </div>
      <div class="record-progress">
        {running && !live && <i style={{ transform: `scaleX(${progress?.done ?? 0})` }} />}
      </div>
      <div role="status">{done && <p class="record-note done">{done}</p>}</div>
      <Failure text={error} />
      {!!progress?.held_back.length && (
        <p class="record-note">
          <Prose
            text={t('recHeldBack', {
              list: progress.held_back
                .slice(0, 5)
                .map((h) => t('recHeldPlace', { p: h.partition, o: h.from }))
                .join(', '),
            })}
          />{' '}
          {quiet('recUncommitted', () => change({ uncommitted: 'true' }))}
        </p>
      )}
      {query.uncommitted && (
        <p class="record-note warn">
          {t('recUncommittedNote')} {quiet('recCommitted', () => change({ uncommitted: '' }))}
        </p>
      )}
      {undecoded && (
        <p class="record-note warn" role="status">
          {t(mayMiss ? 'recMayMiss' : 'recUndecoded', { why: visible(undecoded) })}
        </p>
      )}
      {formatting && (
        <div class="record-note record-formats">
          <FormatChoice formats={query} onChange={(name, format) => switchTo({ [name]: format })} />
        </div>
      )}
      {choosing && records.length > 0 && (
        <ColumnChoice
          fields={records.map((record) => fieldsOfLine(record, log && lines.get(textOf(record))))}
          chosen={chosenColumns()}
          onChange={chooseColumns}
        />
      )}
      {log && filtered && !live && counted.listed.length > 0 && (
        <log.Hits key={round + JSON.stringify(query)} {...{ topic, query, ...counted }} onNarrow={change} />
      )}
      {records.length > 0
        ? list()
        : !error &&
          (live || !unfinished) && (
            <p class="muted pad record-none">
              {t(live ? 'recAwaiting' : mayMiss ? 'recNoDecodedMatch' : filtered ? 'recNoMatch' : 'recNone')}
            </p>
          )}
      {sending && <SendDialog topic={topic} {...sending} onClose={() => setSending(undefined)} onDone={written} />}
    </Panel>
  );
}
