// What the page shows but does not change: a broker's settings, users and ACLs.
import type { ComponentChildren } from 'preact';
import { may } from '../login';
import { useAnswer } from '../poll';
import { visible } from '../records';
import { Refusal, api, read } from '../request';
import { route } from '../router';
import { phrase, t, type Key } from '../strings';
import { AccessNote, Prose, Tag, Waiting } from './bits';
import { Failure } from './forms';
import { DataTable, QueryCheck, type Column } from './table';

interface Setting {
  name: string;
  text: string | null;
  secret: boolean;
  default: boolean;
  source: string;
  documentation: string;
}
interface User {
  name: string;
  credentials: { mechanism: string }[];
}
type Acl = Record<
  'principal' | 'host' | 'effect' | 'operation' | 'resource_type' | 'resource_name' | 'pattern',
  string
>;

function Listing<T>({
  title,
  hint,
  path,
  show,
}: {
  title: Key;
  hint: Key;
  path: string;
  show: (answer: T) => ComponentChildren;
}) {
  // A refusal is an answer, too: asking again and again would make it a lasting error of this client.
  const ask = () =>
    read<T>(path).catch((error: Error) =>
      error instanceof Refusal && error.status === 403 ? error : Promise.reject(error),
    );
  const { value, error } = useAnswer(path, ask, (answer) => (answer instanceof Refusal ? 0 : 30_000));
  return (
    <section class="configured">
      <h2>{t(title)}</h2>
      <p class="muted">
        <Prose text={t(hint)} />
      </p>
      {value instanceof Refusal ? (
        <p class="access-note">{value.message}</p>
      ) : value ? (
        show(value)
      ) : error ? (
        <Failure text={error} />
      ) : (
        <Waiting />
      )}
    </section>
  );
}

export function BrokerSettings({ id }: { id: number }) {
  const { query } = route.value;
  const all = query.get('defaults') === '1' || query.get('q');
  const columns: Column<Setting>[] = [
    { id: 'name', title: t('settingName'), value: (s) => s.name, wide: true },
    {
      id: 'value',
      title: t('recValue'),
      value: (s) => s.text,
      show: (s) => (s.secret ? <span class="mark soft">{t('settingSecret')}</span> : <code>{s.text}</code>),
    },
    { id: 'source', title: t('settingSource'), value: (s) => phrase(s.source), minor: true },
    {
      id: 'meaning',
      title: t('settingMeaning'),
      value: (s) => s.documentation,
      show: (s) => (
        <span class="muted">
          <Prose text={s.documentation} />
        </span>
      ),
      minor: true,
    },
  ];
  const show = ({ settings }: { settings: Setting[] }) => (
    <DataTable
      id=""
      label={t('topicSettings')}
      rows={settings.filter((s) => all || !s.default)}
      columns={columns}
      rowKey={(s) => s.name}
      tools={<QueryCheck name="defaults" label={t('settingDefaults')} />}
    />
  );
  return <Listing title="topicSettings" hint="settingsHint" path={api`/v1/nodes/${id}/settings`} show={show} />;
}

function userTable({ users }: { users: User[] }) {
  const columns: Column<User>[] = [
    { id: 'name', title: t('loginUser'), value: (u) => visible(u.name), wide: true },
    { id: 'mechanisms', title: t('userMechanisms'), value: (u) => u.credentials.map((c) => c.mechanism).join(', ') },
  ];
  return <DataTable id="user" label={t('users')} rows={users} columns={columns} rowKey={(u) => u.name} />;
}

function aclTable({ acls, enforced }: { acls: Acl[]; enforced: boolean }) {
  if (!enforced) return <AccessNote text="aclsOff" />;
  const resource = (a: Acl) =>
    `${a.resource_type} ${visible(a.resource_name)}${a.pattern === 'prefixed' ? `* (${t('aclPrefix')})` : ''}`;
  const columns: Column<Acl>[] = [
    { id: 'principal', title: t('aclPrincipal'), value: (a) => visible(a.principal), wide: true },
    {
      id: 'effect',
      title: t('aclEffect'),
      value: (a) => a.effect,
      show: (a) =>
        a.effect === 'deny' ? <Tag level="crit">{t('aclDeny')}</Tag> : <Tag level="ok">{t('aclAllow')}</Tag>,
    },
    { id: 'operation', title: t('aclOperation'), value: (a) => a.operation },
    { id: 'resource', title: t('aclResource'), value: resource },
    { id: 'host', title: t('host'), value: (a) => visible(a.host) },
  ];
  return <DataTable id="acl" label={t('acls')} rows={acls} columns={columns} rowKey={(a) => JSON.stringify(a)} />;
}

export const UsersAndAcls = () =>
  may('Describe kafka-cluster') ? (
    <>
      <Listing title="users" hint="usersHint" path="/v1/users" show={userTable} />
      <Listing title="acls" hint="aclsHint" path="/v1/acls" show={aclTable} />
    </>
  ) : (
    <AccessNote text="accessHidden" />
  );
