import { useMemo } from 'preact/hooks';
import { moment } from '../fmt';
import { Icon, Prose, Tag, Waiting, eventText, levelOfEvent } from '../parts/bits';
import { Failure } from '../parts/forms';
import { DataTable, QueryCheck, type Column } from '../parts/table';
import { Poll, usePoll } from '../poll';
import { route, setQuery } from '../router';
import { nodeTime } from '../status';
import { rangeText, t, word } from '../strings';
import type { EventView, Maybe } from '../types';
import { may } from '../login';
import { NoAccess } from '../parts/login';
import { isInternalRoutine } from '../events';

interface AuditedAction {
  id: string;
  time_ms: number;
  node: number;
  who: string;
  address: string;
  method: string;
  path: string;
  input: string;
  status: Maybe<number>;
  error: Maybe<string>;
}
interface Listing {
  events?: EventView[];
  actions?: AuditedAction[];
  more: boolean;
  complete: boolean;
}

const limit = 2000;
const hoursOf = new Map(Object.entries({ '1h': 1, '24h': 24, '7d': 168 }));

const timeColumn = (): Column<{ time_ms: number }> => ({
  id: 'time',
  title: t('time'),
  value: (row) => new Date(row.time_ms).toISOString(),
  show: (row) => <span class="muted moment">{moment(row.time_ms)}</span>,
});

const eventColumns = (): Column<EventView>[] => [
  timeColumn(),
  { id: 'kind', title: t('historyKind'), value: (e) => word(`ev_${e.kind}`), minor: true },
  {
    id: 'text',
    title: t('ev_other'),
    // The filter also finds the topics that the sentence only counts.
    value: (e) => eventText(e) + (e.topics.length > 4 ? ` (${e.topics.join(', ')})` : ''),
    show: (e) => (
      <span class="told">
        <Icon level={levelOfEvent(e)} />
        <span>
          <Prose text={eventText(e)} />
        </span>
      </span>
    ),
    wide: true,
  },
];

const outcomeOf = ({ status, error }: AuditedAction) =>
  status === null ? t('auditUnknown') : status < 400 ? t('auditDone') : `${status} ${error ?? ''}`;
const senders: Record<string, () => string> = {
  'HTTP, token': () => t('auditToken'),
  'HTTP, loopback': () => t('auditLocal'),
  'HTTP, network': () => t('auditLocal'),
  'a Kafka client': () => t('auditCommand'),
  'another node': () => t('auditNode'),
};

const actionColumns = (): Column<AuditedAction>[] => [
  timeColumn(),
  {
    id: 'action',
    title: t('auditAction'),
    value: (a) => `${a.method} ${a.path} ${a.input}`,
    show: (a) => (
      <code>
        {a.method} {a.path} <span class="muted">{a.input}</span>
      </code>
    ),
    wide: true,
  },
  {
    id: 'outcome',
    title: t('auditOutcome'),
    value: outcomeOf,
    show: (a) => (
      <Tag level={a.status === null ? 'idle' : a.status < 400 ? 'ok' : 'warn'}>
        {a.error ? a.status : outcomeOf(a)} {a.error && <span class="minor">{a.error}</span>}
      </Tag>
    ),
  },
  { id: 'who', title: t('auditFrom'), value: (a) => `${a.address} · ${senders[a.who]?.() ?? a.who}`, minor: true },
  { id: 'node', title: t('node'), value: (a) => a.node, number: true, minor: true },
];

function Choice(props: { name: string; label: string; chosen: string; options: string[][] }) {
  return (
    <div class="segments" role="group" aria-label={props.label}>
      {props.options.map(([value, text]) => (
        <button key={value} aria-pressed={value === props.chosen} onClick={() => setQuery(props.name, value)}>
          {text}
        </button>
      ))}
    </div>
  );
}

export function History() {
  const { query } = route.value;
  const show = query.get('show') === 'actions' ? 'actions' : '';
  const range = hoursOf.has(query.get('range') ?? '') ? query.get('range')! : '';
  const needs = show && 'Describe weir:audit';
  const poll = useMemo(() => {
    const from = range && nodeTime() - hoursOf.get(range)! * 3_600_000;
    return new Poll<Listing>(`/v1/${show ? 'audit' : 'history'}?limit=${limit}&from_ms=${from}`, needs);
  }, [show, range]);
  const listing = usePoll(poll);
  const kinds = [
    ['', t('events')],
    ['actions', t('auditLog')],
  ];
  const ranges = [...[...hoursOf.keys()].map((r) => [r, rangeText(r)]), ['', t('historyAll')]];
  const all = listing?.events ?? [];
  const table = {
    id: '',
    start: '-time',
    label: t(show ? 'auditLog' : 'events'),
    tools: (
      <>
        <Choice name="range" label={t('range')} chosen={range} options={ranges} />
        {!show && (
          <QueryCheck name="internal" label={`${t('showInternal')} (${all.filter(isInternalRoutine).length})`} />
        )}
      </>
    ),
  };
  // Among lines of the same time, the last comes first.
  const events = all.filter((e) => query.get('internal') === '1' || !isInternalRoutine(e)).reverse();
  const actions = [...(listing?.actions ?? [])].reverse();
  return (
    <div class="past">
      <div class="title">
        <h1>{t('history')}</h1>
        <Choice name="show" label={t('history')} chosen={show} options={kinds} />
      </div>
      <Failure text={poll.problem.value} />
      {listing?.complete === false && <p class="notice">{t('historyPartial')}</p>}
      {!may(needs) ? (
        <NoAccess to="audit" />
      ) : show ? (
        <DataTable {...table} rows={actions} columns={actionColumns()} rowKey={(a) => a.id} />
      ) : (
        <DataTable {...table} rows={events} columns={eventColumns()} rowKey={(e) => String(e.seq)} />
      )}
      {may(needs) && !listing && !poll.problem.value && <Waiting />}
      {listing && !events.length && !show && <p class="muted pad">{t('noEvents')}</p>}
      {listing?.more && (
        <p class="muted pad">
          <Prose text={t('historyMore', { n: limit })} />
        </p>
      )}
      {listing && show && <p class="muted pad">{t('auditScope')}</p>}
    </div>
  );
}
