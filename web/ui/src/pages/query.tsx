import { useEffect, useMemo, useRef, useState } from 'preact/hooks';
import { promqlOptions, runPromql, runSql, sqlNames, sqlOptions, type SqlNames } from '../ask';
import { promqlPlace, splitMistake, sqlPlace } from '../completion';
import { duration, int } from '../fmt';
import { frameOf, shownKeysMax } from '../frame';
import { makeJobOf } from '../jobdetails';
import { hasLabels } from '../limits';
import { CopyButton, Panel, Prose } from '../parts/bits';
import { Swatch } from '../parts/chart';
import { JobCharts } from '../parts/charts';
import { Sql, type Language } from '../parts/code';
import { Editor, Mistake } from '../parts/editor';
import { Legend } from '../parts/keytable';
import { LimitedChart } from '../parts/limits';
import { PinButton } from '../parts/pin';
import { DataTable, type Column } from '../parts/table';
import {
  align,
  isNumber,
  labelsOf,
  linesOf,
  lookOfQuery,
  orderOf,
  subjectOfQuery,
  tableOf,
  tellingLabels,
  type Line,
  type PromResult,
  type SqlResult,
  type SqlRow,
} from '../results';
import { Refusal } from '../request';
import { route, setQuery } from '../router';
import { looksLikeSql, mayHoldSecret, sqlName } from '../scripts';
import { repeat } from '../poll';
import { rangeText, t, type Key } from '../strings';
import { may } from '../login';

const ranges = { '5m': 300, '15m': 900, '1h': 3600, '6h': 21600, '24h': 86400, all: Infinity };
type Range = keyof typeof ranges;
/** Metrics are kept for a day; topics may hold more. */
const rangesOf = (language: Language) =>
  (Object.keys(ranges) as Range[]).filter((r) => language === 'sql' || r !== 'all');
/** How often a PromQL query runs again, in seconds: about when its chart moves by a pixel. */
const refreshOf = (range: Range) => Math.max(5, ranges[range] / 300);

/** Completion and SHOW TABLES have the other tables. */
const examplesMax = 30;
const examples: [Key, string][] = [
  ['exampleRecords', 'sum by (topic) (rate(weir_partition_high_watermark[1m]))'],
  ['exampleLatency', 'histogram_quantile(0.99, sum by (le, node) (rate(weir_produce_latency_seconds_bucket[1m])))'],
  ['exampleLag', 'sum by (group) (weir_group_lag_records)'],
  ['exampleMemory', 'process_resident_memory_bytes'],
];

type Answer = { text: string; range: Range; tookMs: number } & (
  { promql: PromResult } | { sql: SqlResult } | { error: string } | { waits: string }
);

async function answerTo(language: Language, text: string, range: Range, clicked: boolean): Promise<Answer> {
  const begun = performance.now();
  const told = () => ({ text, range, tookMs: performance.now() - begun });
  try {
    if (language === 'sql') return { sql: await runSql(text, range === 'all' ? '' : range, clicked), ...told() };
    return { promql: await runPromql(text, range), ...told() };
  } catch (error) {
    if (error instanceof Refusal && error.code === 'action_required') return { waits: error.message, ...told() };
    return { error: (error as Error).message, ...told() };
  }
}

export function Query() {
  const { query } = route.value;
  const [secret, setSecret] = useState('');
  const asked = query.get('expr') ?? (query.has('in') ? secret : '');
  const language: Language = query.get('in') === 'sql' || looksLikeSql(asked) ? 'sql' : 'promql';
  const wanted = query.get('range') ?? '1h';
  const range = rangesOf(language).find((r) => r === wanted) ?? '1h';
  const [text, setText] = useState(asked);
  const [answer, setAnswer] = useState<Answer | null>(null);
  const [busy, setBusy] = useState(false);
  const latest = useRef(0);
  // The query for which the user has pressed Run. Any other may have come from a link.
  const clicked = useRef('');

  const ask = async () => {
    const mine = ++latest.current;
    setBusy(true);
    if (clicked.current !== asked) clicked.current = '';
    const got = await answerTo(language, asked, range, !!clicked.current);
    if (mine !== latest.current) return;
    setAnswer(got);
    setBusy(false);
  };
  const run = () => {
    const same = text.trim() === asked;
    const hidden = mayHoldSecret(text);
    clicked.current = text.trim();
    if (hidden || looksLikeSql(text)) setQuery('in', 'sql');
    setSecret(hidden ? text.trim() : '');
    setQuery('expr', hidden ? '' : text.trim());
    if (same && asked) void ask();
  };
  const choose = (example: string) => {
    setText(example);
    setQuery('expr', example);
  };
  useEffect(() => setText(asked), [asked]);
  useEffect(() => {
    latest.current++;
    if (!asked) setAnswer(null);
    else if (language === 'sql') void ask();
    else return repeat(ask, refreshOf(range) * 1000);
  }, [asked, language, range]);

  return (
    <>
      <div class="title">
        <h1>{t('query')}</h1>
      </div>
      <section class="panel ask">
        <Editor
          value={text}
          language={language}
          label={t('query')}
          placeholder={t(language === 'sql' ? 'typeSqlOfTopic' : 'typePromql')}
          onInput={setText}
          onRun={run}
          mistake={answer && 'error' in answer && answer.text === text ? answer.error : ''}
          placeAt={language === 'sql' ? sqlPlace : promqlPlace}
          optionsFor={language === 'sql' ? (place) => sqlOptions(place, text) : promqlOptions}
        />
        <div class="tools">
          <div class="segments" role="group" aria-label={t('queryLanguage')}>
            {(['promql', 'sql'] as const).map((l) => (
              <button
                key={l}
                aria-pressed={l === language}
                onClick={() => {
                  setText('');
                  setSecret('');
                  setQuery('expr', '');
                  setQuery('in', l === 'sql' ? l : '');
                }}
              >
                {l === 'sql' ? 'SQL' : 'PromQL'}
              </button>
            ))}
          </div>
          <div class="segments" role="group" aria-label={t('range')}>
            {rangesOf(language).map((r) => (
              <button key={r} aria-pressed={r === range} onClick={() => setQuery('range', r === '1h' ? '' : r)}>
                {rangeText(r)}
              </button>
            ))}
          </div>
          <span class="grow" />
          {answer && <span class="muted count">{summaryOf(answer)}</span>}
          {answer &&
            ('sql' in answer || 'promql' in answer) &&
            !isInquiry(answer.text) &&
            !secret &&
            may('Alter weir:panels') && <PinButton language={language} query={answer.text} range={answer.range} />}
          {language === 'sql' && text.trim() && !isInquiry(text) && may('Alter weir:jobs') && (
            <button class="control" onClick={() => makeJobOf(text)}>
              {t('makeAJob')}
            </button>
          )}
          <button class="control primary" disabled={!text.trim()} aria-busy={busy} onClick={run} title="Ctrl Enter">
            {t('run')}
          </button>
        </div>
      </section>
      {!answer && !asked && <Examples language={language} choose={choose} />}
      {answer && 'error' in answer && <Mistake text={answer.error} />}
      {answer &&
        'error' in answer &&
        language === 'sql' &&
        splitMistake(answer.error).line === 1 &&
        !looksLikeSql(asked) && (
          <button class="control" onClick={() => setQuery('in', '')}>
            {t('runAsPromql')}
          </button>
        )}
      {answer && 'waits' in answer && (
        <p class="notice" role="status">
          <Prose text={answer.waits} />
        </p>
      )}
      {answer && 'promql' in answer && <Series answer={answer} />}
      {answer && 'sql' in answer && <SqlAnswer result={answer.sql} text={answer.text} range={answer.range} />}
    </>
  );
}

const isInquiry = (text: string) => /^\s*(show|desc)/i.test(text);

function summaryOf(answer: Answer): string {
  const took = duration(answer.tookMs);
  if ('sql' in answer && !isInquiry(answer.text))
    return t('rowsOfRecords', { n: int(answer.sql.rows.length), r: int(answer.sql.records), took });
  if ('promql' in answer) return t('seriesIn', { n: int(answer.promql.result.length), took });
  return '';
}

function Examples({ language, choose }: { language: Language; choose: (text: string) => void }) {
  const [names, setNames] = useState<SqlNames>();
  useEffect(() => {
    if (language === 'sql') void sqlNames().then(setNames);
  }, [language]);
  const { tables = [], topics = [] } = names ?? {};
  if (language === 'sql' && names && !tables.length && !topics.length)
    return <p class="muted pad">{t('noTopicsToQuery')}</p>;
  const columns = new Map(tables.map((table) => [table.name, table.columns.map((c) => c.name).join(', ')]));
  const shown =
    language === 'promql'
      ? examples.map(([key, text]) => ({ title: t(key), text, query: text }))
      : [...new Set([...columns.keys(), ...topics])].slice(0, examplesMax).map((title) => {
          const query = `SELECT * FROM ${sqlName(title)} LIMIT 100`;
          return { title, text: columns.get(title) ?? query, query };
        });
  return (
    <ul class="examples">
      {shown.map(({ title, text, query }) => (
        <li key={query}>
          <button onClick={() => choose(query)} title={query}>
            <span>{title}</span>
            <code>{text}</code>
          </button>
        </li>
      ))}
    </ul>
  );
}

function Series({ answer }: { answer: Answer & { promql: PromResult } }) {
  const { text, range, promql } = answer;
  const lines = useMemo(() => linesOf(promql).map((l) => (l.label ? l : { ...l, label: t('value') })), [promql]);
  const { format, axis, bytes } = lookOfQuery(text);
  const drawn = lines.slice(0, shownKeysMax);
  const { xs, columns } = useMemo(() => align(drawn), [lines]);
  if (!lines.length) return <p class="muted pad">{t('noSeries')}</p>;
  const telling = tellingLabels(lines);
  const names = [...telling, ...labelsOf(lines).filter((name) => name !== '__name__' && !telling.includes(name))];
  const figure = (id: 'last' | 'min' | 'max'): Column<Line> => ({
    id,
    title: t(id),
    value: (l) => l[id],
    show: (l) => format(l[id]),
    number: true,
  });
  const first = names[0];
  const table: Column<Line>[] = [
    {
      id: 'series',
      title: first && first !== '__name__' ? first : t('series'),
      value: (l) => (first ? l.metric[first] : l.label),
      show: (l) => (
        <span class="line">
          {drawn.includes(l) ? <Swatch k={drawn.indexOf(l)} /> : <span class="swatch" />}
          {first ? l.metric[first] : l.label}
        </span>
      ),
      wide: true,
    },
    ...names.slice(1).map((name): Column<Line> => ({ id: `l-${name}`, title: name, value: (l) => l.metric[name] })),
    figure('last'),
    figure('min'),
    figure('max'),
  ];
  const end = Date.now() / 1000;
  return (
    <>
      {xs.length > 1 && (
        <div class="result">
          <LimitedChart
            shows={[subjectOfQuery(text, lines)]}
            lineOf={(labels) => drawn.findIndex((l) => hasLabels(l.metric, labels) && hasLabels(labels, l.metric))}
            title={t('overTime')}
            unit={lines.length > drawn.length ? t('largestOf', { n: drawn.length, all: lines.length }) : ''}
            xs={xs}
            labels={drawn.map((l) => l.label)}
            columns={columns}
            format={format}
            axis={axis}
            bytes={bytes}
            span={Math.min(ranges[range], Math.max(60, end - xs[0]))}
            end={end}
          />
        </div>
      )}
      <DataTable
        id=""
        label={t('series')}
        rows={lines}
        columns={table}
        rowKey={(l) => JSON.stringify(l.metric)}
        start="-last"
      />
    </>
  );
}

function SqlAnswer({ result, text, range }: { result: SqlResult; text: string; range: Range }) {
  const declaration = (title: string, sql: string) => (
    <Panel title={title} side={<CopyButton text={() => sql} />}>
      <Sql text={sql} />
    </Panel>
  );
  if (/^\s*show\s+create/i.test(text)) return declaration(t('sql'), String(result.rows[0].sql));
  return (
    <>
      {!!result.skipped && (
        <p class="notice">
          {t('recordsSkipped', { n: int(result.skipped) })}{' '}
          {result.first_skipped && <Prose text={t('firstSkipped', { what: result.first_skipped })} />}
        </p>
      )}
      {[result.misfits, ...(result.assumed ?? []).flatMap((table) => table.notes ?? [])].map(
        (note) =>
          note && (
            <p class="notice" key={note}>
              <Prose text={note} />
            </p>
          ),
      )}
      {!!result.late && <p class="notice">{t('recordsLate', { n: int(result.late) })}</p>}
      {result.rows.length ? (
        <Rows result={result} text={text} />
      ) : (
        <p class="muted pad">
          {t('noRows')}{' '}
          {range !== 'all' && (
            <button class="quiet" onClick={() => setQuery('range', 'all')}>
              {t('queryAllTime')}
            </button>
          )}
        </p>
      )}
      {result.assumed?.map(({ name, sql, sampled }) => (
        <details class="assumed" key={name}>
          <summary>{t('assumedFrom', { name, n: int(sampled) })}</summary>
          {declaration(name, sql)}
        </details>
      ))}
    </>
  );
}

function Rows({ result, text }: { result: SqlResult; text: string }) {
  // Single records are no series, although they have times and numbers.
  const series = useMemo(() => (result.columns.some((c) => c.name === 'offset') ? null : tableOf(result)), [result]);
  const span = series ? series.newestEnd - Math.min(...[...series.keys.values()].map((s) => s.rows[0].end)) + 1000 : 0;
  const frame = useMemo(() => (series ? frameOf(series, span) : null), [series]);
  const cell = (value: unknown) =>
    value === null || value === undefined
      ? null
      : typeof value === 'object'
        ? JSON.stringify(value)
        : (value as string);
  const short = (value: unknown) => (typeof value === 'number' ? String(+value.toPrecision(7)) : cell(value));
  const columns = result.columns.map(({ name, type }): Column<SqlRow> => ({
    id: `c-${name}`,
    title: name,
    value: (row) => cell(row[name]),
    show: /^(FLOAT|DOUBLE)/.test(type) ? (row) => short(row[name]) : undefined,
    number: isNumber(type),
  }));
  const place = new Map(result.rows.map((row, i) => [row, String(i)]));
  return (
    <>
      {!result.complete && (
        <p class="notice">
          <Prose text={t('moreRows', { n: int(result.rows.length) })} />
        </p>
      )}
      {frame && (
        <>
          {frame.labels.length > 1 && (
            <div class="lines">
              {frame.labels.map((label, k) => (
                <Legend key={label} label={label} k={k} />
              ))}
            </div>
          )}
          <div class="result many">
            <JobCharts frame={frame} range={span / 1000} until={null} select={text} />
          </div>
        </>
      )}
      <DataTable
        id=""
        label={t('rows')}
        rows={result.rows}
        columns={columns}
        rowKey={(row) => place.get(row)!}
        start={orderOf(text, result.columns)}
      />
    </>
  );
}
