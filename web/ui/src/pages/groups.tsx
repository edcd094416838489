import { useEffect, useState } from 'preact/hooks';
import { Empty, Incomplete, Missing, Panel, Tag, Waiting } from '../parts/bits';
import { Chart } from '../parts/chart';
import { GroupActions } from '../parts/groupactions';
import { ProblemList } from '../parts/problems';
import { isMuted, problemsAbout, troubleOf, troubleWord } from '../parts/status';
import { DataTable, type Column } from '../parts/table';
import { compact, duration, int, moment, rate, unknown } from '../fmt';
import { levelOfProblem, subjectOf } from '../headline';
import { api, read } from '../request';
import { route } from '../router';
import { isIncomplete, nodeTime } from '../status';
import { useChannel } from '../store';
import { chinese, phrase, t, word } from '../strings';
import type { GroupView } from '../types';
import { exampleCommands } from '../examples';
import { limited } from '../login';
import { NothingSeen } from '../parts/login';

/** Only the diagnosis makes a group amber: a rebalance is routine. */
function State({ group }: { group: GroupView }) {
  const state = chinese()?.groupStatesZh[group.state] ?? group.state;
  const trouble = troubleOf('group', group.group_id);
  if (trouble) return <Tag level={levelOfProblem(trouble)}>{`${state} · ${troubleWord(trouble, 'group')}`}</Tag>;
  if (isMuted('group', group.group_id)) return <Tag level="idle">{`${state} · ${t('mutedWord')}`}</Tag>;
  if (group.backlog?.kind === 'catching_up') return <Tag level="idle">{`${state} · ${t('groupCatchingUp')}`}</Tag>;
  return <Tag level={group.state === 'Stable' ? 'ok' : 'idle'}>{state}</Tag>;
}

/** A total that leaves partitions out is a lower bound. */
const Lag = ({ group }: { group: GroupView }) =>
  group.lag_partial && group.lag !== null ? (
    <span title={t('lagPartial')}>≥ {int(group.lag)}</span>
  ) : (
    <>{int(group.lag)}</>
  );

const trendSeconds = 900,
  trendStep = 5;

/** From the node's own metrics; nothing where it keeps none. */
function LagTrend({ name }: { name: string }) {
  const [points, setPoints] = useState(new Map<number, string>());
  useEffect(() => {
    const ask = async () => {
      if (document.hidden) return;
      const end = Math.floor(nodeTime() / 1000 / trendStep) * trendStep;
      const query = `sum(weir_group_lag_records{group=${JSON.stringify(name)}})`;
      const answer = await read<{ data: { result: { values: [number, string][] }[] } }>(
        api`/api/v1/query_range?query=${query}&start=${end - trendSeconds}&end=${end}&step=${trendStep}`,
      ).catch(() => null);
      setPoints(new Map(answer?.data.result[0]?.values));
    };
    void ask();
    const timer = setInterval(ask, 1000 * trendStep);
    return () => clearInterval(timer);
  }, [name]);
  if (points.size < 2) return null;
  const times = [...points.keys()];
  const xs = Array.from({ length: (times.at(-1)! - times[0]) / trendStep + 1 }, (_, i) => times[0] + i * trendStep);
  const lags = xs.map((x) => (points.has(x) ? Number(points.get(x)) : null));
  return (
    <div class="lag-trend">
      <Chart
        title={t('lag')}
        unit={t('lagUnit')}
        xs={xs}
        labels={[t('lag')]}
        columns={[lags]}
        format={int}
        axis={compact}
        span={Math.max(60, times.at(-1)! - times[0])}
        zero
        whole
      />
    </div>
  );
}

function columns(): Column<GroupView>[] {
  return [
    {
      id: 'group',
      title: t('group'),
      value: (r) => r.group_id,
      show: (r) => <span class="name">{r.group_id}</span>,
      wide: true,
    },
    {
      id: 'state',
      title: t('state'),
      value: (r) => r.state,
      show: (r) => <State group={r} />,
    },
    { id: 'type', title: t('type'), value: (r) => r.type, minor: true },
    { id: 'members', title: t('members'), value: (r) => r.members.length, number: true },
    { id: 'lag', title: t('lag'), value: (r) => r.lag, show: (r) => <Lag group={r} />, number: true },
    { id: 'lagtime', title: t('lagTime'), value: (r) => r.lag_ms, show: (r) => duration(r.lag_ms), number: true },
    {
      id: 'topics',
      title: t('topics'),
      value: (r) => [...new Set(r.offsets.map((o) => o.topic))].join(', '),
      minor: true,
    },
    { id: 'assignor', title: t('assignor'), value: (r) => r.protocol || null, minor: true },
    { id: 'coordinator', title: t('coordinator'), value: (r) => r.coordinator, number: true, minor: true },
  ];
}

export function Groups() {
  const { name } = route.value;
  const store = useChannel('groups');
  if (store.version.value === 0) return <Waiting />;
  const all = store.list<GroupView>('group/');
  if (name) {
    const group = all.find((x) => x.group_id === name);
    if (group) return <Group group={group} />;
    return isIncomplete() ? <Incomplete /> : <Missing what={t('group')} name={name} all={t('groups')} href="/groups" />;
  }
  return (
    <>
      <div class="title">
        <h1>{t('groups')}</h1>
      </div>
      {isIncomplete() && <Incomplete />}
      {all.length ? (
        <DataTable
          id=""
          label={t('groups')}
          rows={all}
          columns={columns()}
          rowKey={(r) => r.group_id}
          href={(r) => `/groups/${encodeURIComponent(r.group_id)}`}
          start="-lag"
        />
      ) : limited.value ? (
        <NothingSeen of="groups" />
      ) : (
        !isIncomplete() && (
          <Empty
            title={t('emptyGroups')}
            text={t('emptyGroupsText')}
            commands={[exampleCommands().send, exampleCommands().read]}
          />
        )
      )}
    </>
  );
}

type OffsetRow = GroupView['offsets'][number];
type Member = GroupView['members'][number];

function lagOfRow({ lag, committed, log_start, log_end }: OffsetRow) {
  const stored = committed === null && log_end !== null ? log_end - (log_start ?? 0) : 0;
  return stored ? <span class="muted">{t('lagUpTo', { n: int(stored) })}</span> : int(lag);
}

const reasonText = (reason: string) =>
  reason.replace(/^member (\S+) ([^:]+)/, (_, id, what) => `${phrase('member')} ${id} ${phrase(what)}`);

function Group({ group }: { group: GroupView }) {
  const notes = problemsAbout('group', group.group_id).filter((p) => p.severity === 'info');
  const facts: [string, string][] = [
    [t('lagTime'), duration(group.lag_ms)],
    [t('lagTrend'), group.trend ? word(`trend_${group.trend}`) : unknown],
    [t('groupReads'), rate(group.read_rate)],
    [t('groupWrites'), rate(group.write_rate)],
    [t('members'), int(group.members.length)],
    [t('rebalances'), int(group.rebalances)],
    [t('type'), group.type],
    [t('assignor'), group.protocol || unknown],
    [t('generation'), int(group.generation)],
    [t('coordinator'), group.coordinator === null ? unknown : `${t('node')} ${group.coordinator}`],
  ];
  const offsets: Column<OffsetRow>[] = [
    { id: 'topic', title: t('partition'), value: (r) => `${r.topic}-${r.partition}`, wide: true },
    {
      id: 'committed',
      title: t(group.type === 'share' ? 'shareStartOffset' : 'committedOffset'),
      value: (r) => r.committed,
      show: (r) => (r.committed === null ? <span class="muted">{t('noCommit')}</span> : int(r.committed)),
      number: true,
    },
    { id: 'end', title: t('logEnd'), value: (r) => r.log_end, show: (r) => int(r.log_end), number: true },
    { id: 'lag', title: t('lag'), value: (r) => r.lag, show: lagOfRow, number: true },
    { id: 'lagtime', title: t('lagTime'), value: (r) => r.lag_ms, show: (r) => duration(r.lag_ms), number: true },
    {
      id: 'member',
      title: t('member'),
      value: (r) => r.member_id || null,
      show: (r) => r.member_id || <span class="muted">{t('unassigned')}</span>,
      minor: true,
    },
  ];
  const members: Column<Member>[] = [
    { id: 'member', title: t('member'), value: (r) => r.member_id, wide: true },
    { id: 'client', title: t('client'), value: (r) => r.client_id },
    { id: 'host', title: t('host'), value: (r) => r.client_host.replace(/^\//, ''), minor: true },
    { id: 'partitions', title: t('partitions'), value: (r) => r.partitions, number: true },
  ];
  return (
    <>
      <div class="title">
        <a class="back" href="/groups">
          {t('groups')}
        </a>
        <h1>{group.group_id}</h1>
        <State group={group} />
        <GroupActions group={group} />
      </div>
      {notes.length > 0 && <ProblemList problems={notes} acts={(p) => subjectOf(p, 'group') === group.group_id} />}
      <dl class="facts row six panel">
        <div>
          <dt>{t('lag')}</dt>
          <dd>
            <Lag group={group} />
          </dd>
        </div>
        {facts.map(([k, v]) => (
          <div key={k}>
            <dt>{k}</dt>
            <dd>{v}</dd>
          </div>
        ))}
        {group.dead_letter_topic && (
          <div>
            <dt>{t('deadLetterTopic')}</dt>
            <dd>
              <a href={`/topics/${encodeURIComponent(group.dead_letter_topic)}`}>{group.dead_letter_topic}</a>
            </dd>
          </div>
        )}
      </dl>
      <div class="group-notes muted">
        {group.uncommitted_records > 0 && <p>{t('lagUncommitted', { n: int(group.uncommitted_records) })}</p>}
        {group.rebalance_reason && (
          <p>
            {t('lastRebalance')} {moment(group.rebalance_ms)}: {reasonText(group.rebalance_reason)}
          </p>
        )}
        {group.departure?.reason && (
          <p>
            {t('lastDeparture')} {moment(group.departure.time_ms)}: {reasonText(group.departure.reason)}
          </p>
        )}
      </div>
      <LagTrend key={group.group_id} name={group.group_id} />
      <DataTable
        id=""
        label={t('partitions')}
        rows={group.offsets}
        columns={offsets}
        rowKey={(r) => `${r.topic}-${r.partition}`}
        start="-lag"
      />
      {group.members.length > 0 && (
        <Panel title={t('members')} class="spaced">
          <DataTable
            id="m"
            label={t('members')}
            rows={group.members}
            columns={members}
            rowKey={(r) => r.member_id}
            filterable={false}
          />
        </Panel>
      )}
    </>
  );
}
