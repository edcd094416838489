import { useEffect, useState } from 'preact/hooks';
import { axisMs, clients, longestOutage, type DrillList, type Run, type RunSummary } from '../drills';
import { int, moment, ms } from '../fmt';
import { Empty, Missing, Panel, Prose, Waiting } from '../parts/bits';
import { DrillComparison, DrillFacts, drillName, DrillReport, Outcome } from '../parts/drillreport';
import { DrillLegend, DrillTimeline } from '../parts/drilltimeline';
import { Failure, Field, FormDialog, Opens, useAction } from '../parts/forms';
import { DataTable, type Column } from '../parts/table';
import { api, change, read, Refusal } from '../request';
import { navigate, route, setQuery } from '../router';
import { t, word } from '../strings';
import { may } from '../login';

/** Reads `path` again and again, until `period` returns 0. The last answer stays while the node is away. */
function useFollowed<T>(path: string, period: (answer: T) => number): { answer?: T; error?: Error } {
  const [state, setState] = useState<{ path?: string; answer?: T; error?: Error }>({});
  useEffect(() => {
    let timer = 0,
      ended = !path;
    const ask = async () => {
      let wait = 1000;
      try {
        const answer = await read<T>(path);
        wait = period(answer);
        if (!ended) setState({ path, answer });
      } catch (thrown) {
        const error = thrown as Error;
        if (error instanceof Refusal && [403, 404].includes(error.status)) wait = 0;
        if (!ended) setState((old) => ({ path, answer: old.path === path ? old.answer : undefined, error }));
      }
      if (wait && !ended) timer = window.setTimeout(ask, wait);
    };
    if (path) void ask();
    return () => {
      ended = true;
      window.clearTimeout(timer);
    };
  }, [path]);
  return state.path === path ? state : {};
}
const useRun = (id: string) =>
  useFollowed<Run>(id && api`/v1/drills/${id}`, (run) => (run.outcome === 'running' ? 250 : 0));

function StartDialog({ list, close }: { list: DrillList; close: () => void }) {
  const [fault, setFault] = useState(list.faults[0]);
  const onSpare = fault.name === 'lost-majority';
  const unchosen = fault.takes_node && fault.name !== 'rolling' ? 'drillBusiest' : 'drillAllNodes';
  const start = async (v: Record<string, string>) => {
    const [hold, duration] = [v.hold, v.duration].map((text) => text.trim() || undefined);
    const run = await change<Run>('POST', '/v1/drills', {
      fault: fault.name,
      node: +v.node || undefined,
      hold,
      duration,
    });
    navigate(`/drills/${run.id}`);
  };
  return (
    <FormDialog title={t('drillStart')} submit={t('drillConfirm')} danger onSubmit={start} onClose={close}>
      <div class="drill-choices" role="radiogroup" aria-label={t('drillFault')}>
        {list.faults.map((f) => (
          <label key={f.name}>
            <input type="radio" name="fault" checked={f.name === fault.name} onChange={() => setFault(f)} />
            <b>{drillName(f.name)}</b>
            <span>{word(`drillAbout_${f.name}`)}</span>
          </label>
        ))}
      </div>
      <div class="form-row" key={fault.name}>
        <Field label={t('drillVictim')}>
          <select name="node" disabled={!fault.takes_node}>
            <option value="">{t(onSpare ? 'drillSpareNodes' : unchosen)}</option>
            {list.nodes.map((n) => (
              <option key={n} value={n}>{`${t('node')} ${n}`}</option>
            ))}
          </select>
        </Field>
        <Field label={t('drillHold')} hint={t('drillTimeHint')}>
          <input class="field" name="hold" defaultValue={`${fault.hold_ms / 1000}s`} />
        </Field>
        <Field label={t('drillRepeat')}>
          <input class="field" name="duration" placeholder={t('drillOnce')} />
        </Field>
      </div>
      <p class="notice">{t(onSpare ? 'drillOnSpare' : 'drillWarning')}</p>
    </FormDialog>
  );
}

const Start = ({ list }: { list: DrillList }) => {
  const running = list.runs.find((r) => r.outcome === 'running');
  if (running) return <a href={`/drills/${running.id}`}>{t('drillIsRunning', { n: running.id })}</a>;
  return <Opens primary label={t('drillStart')} dialog={(close) => <StartDialog list={list} close={close} />} />;
};

function RunList({ list }: { list: DrillList }) {
  const columns: Column<RunSummary>[] = [
    { id: 'id', title: t('drillRun'), value: (r) => r.id, show: (r) => `${r.id} · ${drillName(r.drill)}`, wide: true },
    { id: 'outcome', title: t('drillOutcome'), value: (r) => r.outcome, show: (r) => <Outcome run={r} /> },
    { id: 'started', title: t('drillStarted'), value: (r) => r.started_ms, show: (r) => moment(r.started_ms) },
    {
      id: 'acked',
      title: t('drillAcked'),
      value: (r) => r.acknowledged,
      show: (r) => int(r.acknowledged),
      number: true,
      minor: true,
    },
    {
      id: 'lost',
      title: t('drillLostTitle'),
      value: (r) => r.lost,
      show: (r) => int(r.lost),
      number: true,
      minor: true,
    },
    ...clients.map((c): Column<RunSummary> => ({
      id: c,
      title: t('drillOutageOf', { client: word(`drillClient_${c}`) }),
      value: (r) => longestOutage(r, c),
      show: (r) => ms(longestOutage(r, c)),
      number: true,
      minor: true,
    })),
  ];
  if (!list.runs.length) return <Empty title={t('drillNone')} text={t('drillIntro')} commands={[]} />;
  return (
    <DataTable
      id=""
      label={t('drills')}
      rows={list.runs}
      columns={columns}
      rowKey={(r) => `${r.id}`}
      href={(r) => `/drills/${r.id}`}
      start="-id"
      filterable={false}
    />
  );
}

function Stop({ run }: { run: Run }) {
  const { busy, error, run: act } = useAction();
  const [asked, setAsked] = useState(false);
  const stop = () => act(() => change('POST', api`/v1/drills/${run.id}/stop`, {}).then(() => setAsked(true)));
  return (
    <>
      <button class="control" disabled={busy || asked || run.phase === 'checking'} onClick={stop}>
        {t(asked ? 'drillStopping' : 'drillStop')}
      </button>
      <Failure text={error} />
    </>
  );
}

function RunPage({ id, list }: { id: string; list: DrillList }) {
  const { answer: run, error } = useRun(id);
  const otherId = route.value.query.get('compare') ?? '';
  const { answer: other, error: otherError } = useRun(otherId === id ? '' : otherId);
  if (error instanceof Refusal && error.status === 404)
    return <Missing what={t('drillRun')} name={id} all={t('drills')} href="/drills" />;
  if (!run) return error ? <Failure text={error.message} /> : <Waiting />;
  const running = run.outcome === 'running';
  const others = list.runs.filter((r) => r.id !== run.id);
  const both = other && [other, run].sort((a, b) => a.id - b.id);
  return (
    <>
      <div class="title drill-title">
        <a class="back" href="/drills">
          {t('drills')}
        </a>
        <h1>{`${run.id} · ${drillName(run.drill)}`}</h1>
        <span role="status">
          <Outcome run={run} />
        </span>
        <span class="muted">
          {running
            ? word(`drillPhase_${run.phase}`)
            : `${moment(run.started_ms)} · ${t('drillSize', { nodes: run.nodes, partitions: run.partitions })}`}
          {run.stopped_early && ` · ${t('drillStopped')}`}
        </span>
        <div>
          {others.length > 0 && (
            <select
              aria-label={t('drillCompare')}
              value={otherId}
              onChange={(e) => setQuery('compare', e.currentTarget.value)}
            >
              <option value="">{t(otherId ? 'drillCompareEnd' : 'drillCompare')}</option>
              {others.map((r) => (
                <option key={r.id} value={r.id}>{`${r.id} · ${drillName(r.drill)}`}</option>
              ))}
            </select>
          )}
          {may('Alter weir:drills') && (running ? <Stop run={run} /> : <Start list={{ ...list, runs: others }} />)}
        </div>
      </div>
      {error && <p class="notice">{t('drillAway')}</p>}
      <Failure text={otherError?.message ?? ''} />
      {run.problems.map((text) => (
        <Failure key={text} text={text} />
      ))}
      {run.notes.map((text) => (
        <p key={text} class="notice">
          <Prose text={text} />
        </p>
      ))}
      {both ? (
        <>
          <DrillComparison runs={both} />
          <div class="drill-pair spaced">
            {both.map((r) => (
              <Panel key={r.id} title={`${r.id} · ${drillName(r.drill)}`}>
                <DrillTimeline run={r} axis={Math.max(...both.map(axisMs))} />
              </Panel>
            ))}
          </div>
        </>
      ) : (
        <>
          <DrillFacts run={run} />
          <Panel title={t('drillTimeline')} side={<DrillLegend />}>
            <DrillTimeline run={run} axis={axisMs(run)} />
          </Panel>
          <DrillReport run={run} />
        </>
      )}
    </>
  );
}

export function Drills() {
  const { name } = route.value;
  const { answer: list, error } = useFollowed<DrillList>('/v1/drills', () => 2000);
  if (!list) return error ? <Failure text={error.message} /> : <Waiting />;
  if (list.allowed && name) return <RunPage id={name} list={list} />;
  return (
    <>
      <div class="title drill-title">
        <h1>{t('drills')}</h1>
        <div>{list.allowed && may('Alter weir:drills') && <Start list={list} />}</div>
      </div>
      {list.allowed ? (
        <RunList list={list} />
      ) : (
        <>
          {list.configured && list.refusal && <Failure text={list.refusal} />}
          <Empty
            title={t('drillOff')}
            text={t('drillOffText')}
            commands={['weir cluster down', 'weir cluster up --allow-drills']}
          />
        </>
      )}
    </>
  );
}
