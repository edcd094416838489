// Lists the clients: what each writes and reads, with which library, at what rate and with which errors.
import type { ComponentChildren } from 'preact';
import { byteRate, int, moment, rate, unknown } from '../fmt';
import { limited } from '../login';
import { Empty, Prose, Tag, Waiting } from '../parts/bits';
import { Failure } from '../parts/forms';
import { DataTable, QueryCheck, type Column } from '../parts/table';
import { clientPoll, usePoll } from '../poll';
import { visible } from '../records';
import { api } from '../request';
import { route } from '../router';
import { chinese, t, type Key } from '../strings';
import type { ClientErrorView, ClientView } from '../types';

const Folded = ({ lines, shown }: { lines: ComponentChildren[]; shown: number }) => (
  <>
    {lines.slice(0, shown)}
    {lines.length > shown && (
      <details>
        <summary>{t('moreProblems', { n: lines.length - shown })}</summary>
        {lines.slice(shown)}
      </details>
    )}
  </>
);

function usesOf({ topics, groups }: ClientView) {
  const line = (verb: Key, page: string, name: string, bytes = 0) => (
    <p key={verb + name} class="client-use">
      <span class="muted">{t(verb)}</span>
      <a href={api`/${page}/${name}`}>{visible(name)}</a>
      {bytes > 0 && topics.length > 1 && <small>{byteRate(bytes)}</small>}
    </p>
  );
  return [
    ...topics.filter((o) => o.writes).map((o) => line('clientWrites', 'topics', o.topic, o.bytes_in_rate)),
    ...topics.filter((o) => o.reads).map((o) => line('clientReads', 'topics', o.topic, o.bytes_out_rate)),
    ...groups.map((name) => line('clientGroup', 'groups', name)),
  ];
}

/** Only the node's own message has the particulars, such as a size or a missing right. */
function Explanation({ error }: { error: ClientErrorView }) {
  const original = <Prose text={visible(error.message)} />;
  const translation = chinese()?.clientErrorInChinese(error.error);
  if (!translation) return original;
  return (
    <>
      <Prose text={translation} />
      <details>
        <summary>{t('clientErrorOriginal')}</summary>
        {original}
      </details>
    </>
  );
}

const errorLine = (e: ClientErrorView) => (
  <div key={e.api + e.error + e.topic} class="client-error">
    <Tag level={e.lasting ? 'warn' : 'idle'}>{e.error}</Tag>
    <small>
      {visible(
        [e.api, e.topic, t('clientErrorCount', { n: int(e.count), t: moment(e.last_ms) })].filter(Boolean).join(' · '),
      )}
    </small>
    <Explanation error={e} />
  </div>
);

function columns(): Column<ClientView>[] {
  const figure = (
    id: Extract<keyof ClientView, `${string}_rate`>,
    title: Key,
    format = byteRate,
  ): Column<ClientView> => ({
    id,
    title: t(title),
    value: (c) => c[id],
    show: (c) => <span class={c[id] ? '' : 'muted'}>{format(c[id])}</span>,
    number: true,
  });
  return [
    {
      id: 'client',
      title: t('client'),
      value: (c) => `${c.client_id} ${c.user} ${c.host}`,
      show: (c) => (
        <>
          <b>{visible(c.client_id) || t('unnamed')}</b>
          <small>{visible([c.user !== 'ANONYMOUS' && c.user, c.host].filter(Boolean).join(' · '))}</small>
        </>
      ),
    },
    {
      id: 'library',
      title: t('clientLibrary'),
      value: (c) => c.library || null,
      show: (c) => (
        <>
          {visible(c.library) || unknown}
          <small>
            {c.connections
              ? t('clientConnections', { n: int(c.connections) })
              : t('clientLastSeen', { t: moment(c.last_ms) })}
          </small>
        </>
      ),
    },
    {
      id: 'uses',
      title: t('clientUses'),
      value: (c) => [...c.topics.map((o) => o.topic), ...c.groups].join(', ') || null,
      show: (c) => <Folded lines={usesOf(c)} shown={4} />,
    },
    figure('bytes_in_rate', 'producedIn'),
    figure('bytes_out_rate', 'fetchedOut'),
    figure('requests_rate', 'requestRate', rate),
    {
      id: 'errors',
      title: t('clientErrors'),
      value: (c) => c.errors.map((e) => `${e.error} ${e.api} ${e.topic ?? ''}`).join(', ') || null,
      show: (c) => <Folded lines={c.errors.map(errorLine)} shown={2} />,
    },
  ];
}

export function Clients() {
  const view = usePoll(clientPoll);
  const problem = clientPoll.problem.value;
  const failing = route.value.query.get('errors') === '1';
  return (
    <div class="clients">
      <div class="title">
        <h1>{t('clients')}</h1>
      </div>
      <Failure text={problem && view ? `${problem} ${t('alertsAsOf', { t: moment(view.time_ms) })}` : problem} />
      {!!view?.missing_nodes.length && (
        <p class="notice">{t('clientsMissing', { nodes: view.missing_nodes.join(', ') })}</p>
      )}
      {!view ? (
        !problem && <Waiting />
      ) : view.clients.length ? (
        <DataTable
          id=""
          start=""
          label={t('clients')}
          rows={view.clients.filter((c) => !failing || c.errors.length)}
          columns={columns()}
          rowKey={(c) => JSON.stringify([c.client_id, c.user, c.host])}
          tools={<QueryCheck name="errors" label={t('clientsFailing')} />}
        />
      ) : (
        <Empty title={t(limited.value ? 'clientsHidden' : 'clientsNone')} text={t('clientsNoneText')} commands={[]} />
      )}
      {!!view?.left_out && <p class="muted pad">{t('clientsLeftOut', { n: int(view.left_out) })}</p>}
    </div>
  );
}
