// Draining a node, balancing and changing a topic's replicas: the plan that is shown first, and the moves while they last.
import { useEffect, useState } from 'preact/hooks';
import { byteRate, bytes, int, pct } from '../fmt';
import { Poll } from '../poll';
import { api, change, read } from '../request';
import { t } from '../strings';
import { Panel, Prose, Tag } from './bits';
import { Action, Failure, Field, FormDialog, Opens } from './forms';
import { may } from '../login';

interface Share {
  node: number;
  up: boolean;
  drained: boolean;
  replicas: number;
  leaders: number;
  bytes: number;
}
interface Move {
  topic: string;
  partition: number;
  from: number[];
  to: number[];
  bytes: number;
  bytes_left: number;
  waits_for: string | null;
}
interface Plan {
  moves: Move[];
  bytes: number;
  reorders: Move[];
  elections: number;
  before: Share[];
  after: Share[];
  stuck: string[];
  fewer_racks: number;
  few_replicas: string[];
  below_min_isr: string[];
  no_spare: string[];
}
/** Without any field, the cluster is balanced. */
interface Goal {
  drain?: number;
  topic?: string;
  replicas?: number;
}
export interface MoveStatus {
  nodes: Share[];
  moves: Move[];
  throttle: number | null;
}

export const movePoll = new Poll<MoveStatus>('/v1/moves', 'Describe kafka-cluster');
async function act(...request: Parameters<typeof change>) {
  await change(...request);
  await movePoll.ask();
}

export const Fraction = ({ of }: { of: number }) => (
  <span class="meter" aria-hidden="true">
    <i style={{ transform: `scaleX(${of})` }} />
  </span>
);

/** The nodes that `others` lacks stand out. */
const NodeList = ({ ids, others }: { ids: number[]; others: number[] }) => (
  <>{ids.map((id) => (others.includes(id) ? <span key={id}>{id}</span> : <b key={id}>{id}</b>))}</>
);

function MoveTable({ moves, running }: { moves: Move[]; running?: boolean }) {
  const internal = (m: Move) => Number(m.topic.startsWith('__'));
  const shown = [...moves].sort((a, b) => internal(a) - internal(b)).slice(0, 200);
  return (
    <div class="scroll movelist" tabIndex={0} role="region" aria-label={t('moveList')}>
      <table>
        <thead>
          <tr>
            <th>{t('partition')}</th>
            <th>{t('moveFrom')}</th>
            <th>{t('moveTo')}</th>
            <th class={running ? 'n minor' : 'n'}>{t('size')}</th>
            {running && <th class="n">{t('moveCopied')}</th>}
          </tr>
        </thead>
        <tbody>
          {shown.map((m) => {
            const name = `${m.topic}-${m.partition}`;
            const done = m.bytes ? 1 - m.bytes_left / m.bytes : 1;
            return (
              <tr key={name}>
                <td title={name}>{name}</td>
                <td class="ids">
                  <NodeList ids={m.from} others={m.to} />
                </td>
                <td class="ids">
                  <NodeList ids={m.to} others={m.from} />
                </td>
                <td class={running ? 'n minor' : 'n'}>{bytes(m.bytes)}</td>
                {running && (
                  <td class="n gauge">
                    {m.waits_for ? (
                      <Tag level="warn">
                        {t(m.waits_for === 'a leader' ? 'noLeader' : 'moveWaits', { n: m.waits_for.slice(5) })}
                      </Tag>
                    ) : (
                      <>
                        <Fraction of={done} />
                        <span>{pct(done, 0)}</span>
                      </>
                    )}
                  </td>
                )}
              </tr>
            );
          })}
        </tbody>
      </table>
      {shown.length < moves.length && <p class="muted pad">{t('moveMore', { n: moves.length - shown.length })}</p>}
    </div>
  );
}

function ThrottleField() {
  const now = movePoll.answer.peek()?.throttle;
  return (
    <Field label={t('moveThrottle')} hint={t('moveThrottleHint')}>
      <input class="field" name="throttle" defaultValue={now ? bytes(now) : '50 MiB'} required />
    </Field>
  );
}

const Change = ({ from, to }: { from: string; to: string }) => (
  <td class="n">
    {from !== to && <span class="muted">{from} → </span>}
    {to}
  </td>
);

function PlanDialog({ drain, topic, replicas, onClose }: Goal & { onClose: () => void }) {
  const [plan, setPlan] = useState<Plan>();
  const [refusal, setRefusal] = useState('');
  const drains = drain !== undefined;
  const [path, title, submit] = drains
    ? [api`/v1/moves/plan?drain=${drain}`, t('drainTitle', { n: drain }), t('drainNow')]
    : topic
      ? [api`/v1/moves/plan?topic=${topic}&replicas=${replicas!}`, t('resizeTitle', { topic }), t('resizeNow')]
      : ['/v1/moves/plan', t('balanceTitle'), t('balanceNow')];
  useEffect(() => {
    read<Plan>(path).then(setPlan, (error) => setRefusal(error.message));
  }, [path]);
  const leaders = plan ? plan.reorders.length + plan.elections : 0;
  const idle = !plan?.moves.length && !leaders;
  return (
    <FormDialog
      title={title}
      submit={submit}
      disabled={!plan || (!drains && idle)}
      wide={!refusal}
      onSubmit={({ throttle }) => act('POST', '/v1/moves', { drain, topic, replicas, throttle })}
      onClose={onClose}
    >
      <Failure text={refusal} />
      {!plan && !refusal && <p class="muted">{t('movePlanning')}</p>}
      {plan && (
        <>
          <p>
            {idle && t('moveNothing')}
            {plan.moves.length > 0 && t('movePlanned', { n: plan.moves.length, size: bytes(plan.bytes) })}{' '}
            {leaders > 0 && t('moveLeaders', { n: leaders })} {drains && t('drainEffect')}
          </p>
          {plan.stuck.length > 0 && <p class="notice">{t('moveStuck', { n: plan.stuck.length, p: plan.stuck[0] })}</p>}
          {plan.fewer_racks > 0 && <p class="notice">{t('moveFewerRacks', { n: plan.fewer_racks })}</p>}
          {drains && plan.moves.some((m) => m.to.length < m.from.length) && <p class="notice">{t('drainShrinks')}</p>}
          {plan.below_min_isr.length > 0 && <p class="notice">{t('resizeBelowMin')}</p>}
          {plan.no_spare.length > 0 && <p class="notice">{t('resizeNoSpare')}</p>}
          {!topic && plan.few_replicas.length > 0 && (
            <p class="notice">{t('moveFewReplicas', { n: plan.few_replicas.length, topic: plan.few_replicas[0] })}</p>
          )}
          <div class="moveplan">
            <div class="scroll" tabIndex={0} role="region" aria-label={t('moveOutcome')}>
              <table>
                <thead>
                  <tr>
                    <th>{t('node')}</th>
                    <th class="n">{t('shareReplicas')}</th>
                    <th class="n">{t('leaders')}</th>
                    <th class="n minor">{t('moveSizeAfter')}</th>
                  </tr>
                </thead>
                <tbody>
                  {plan.before.map((was, i) => (
                    <tr key={was.node}>
                      <td>
                        {was.node} <span class="muted">{!was.up ? t('down') : was.drained && t('nodeDrained')}</span>
                      </td>
                      <Change from={int(was.replicas)} to={int(plan.after[i].replicas)} />
                      <Change from={int(was.leaders)} to={int(plan.after[i].leaders)} />
                      <td class="n minor">{bytes(plan.after[i].bytes)}</td>
                    </tr>
                  ))}
                </tbody>
              </table>
            </div>
            {plan.moves.length > 0 && <MoveTable moves={plan.moves} />}
          </div>
          {plan.moves.length > 0 && <ThrottleField />}
        </>
      )}
    </FormDialog>
  );
}

/** Balances, or drains that node. */
export const PlanButton = ({ drain }: { drain?: number }) => (
  <Opens
    label={t(drain === undefined ? 'balanceAsk' : 'drainAsk')}
    dialog={(close) => <PlanDialog drain={drain} onClose={close} />}
  />
);

/** Asks for the number, and then shows the plan. */
export function ReplicasDialog({ topic, now, onClose }: { topic: string; now: number; onClose: () => void }) {
  const [replicas, setReplicas] = useState<number>();
  if (replicas) return <PlanDialog topic={topic} replicas={replicas} onClose={onClose} />;
  const proceed = (values: Record<string, string>) => {
    setReplicas(+values.replicas);
    return false;
  };
  return (
    <FormDialog title={t('resizeTitle', { topic })} submit={t('proceed')} onSubmit={proceed} onClose={onClose}>
      <Field label={t('resizeCount')}>
        <input class="field" name="replicas" type="number" min={1} defaultValue={`${now}`} required />
      </Field>
    </FormDialog>
  );
}

export const UndrainButton = ({ node }: { node: number }) => (
  <Action
    label={t('undrainAsk')}
    title={t('undrainTitle', { n: node })}
    submit={t('undrainNow')}
    onSubmit={() => act('POST', api`/v1/nodes/${node}/undrain`)}
  >
    <p>
      <Prose text={t('undrainEffect', { n: node })} />
    </p>
  </Action>
);

export function MovesPanel({ status: { moves, throttle } }: { status: MoveStatus }) {
  const left = moves.reduce((sum, m) => sum + m.bytes_left, 0);
  return (
    <Panel title={t('moveList')} class="moves">
      <div class="tools">
        <span>
          {t('moveLeft', { n: moves.length, size: bytes(left) })}{' '}
          {throttle !== null && <span class="muted">{t('moveRate', { rate: byteRate(throttle) })}</span>}
        </span>
        <span class="grow" />
        <div class="actions">
          {may('AlterConfigs kafka-cluster') && (
            <Action
              label={t('moveThrottleAsk')}
              title={t('moveThrottleTitle')}
              submit={t('moveThrottleNow')}
              onSubmit={(values) => act('POST', '/v1/moves/throttle', values)}
            >
              <ThrottleField />
            </Action>
          )}
          {may('Alter kafka-cluster') && (
            <Action
              label={t('moveCancelAsk')}
              title={t('moveCancelTitle')}
              submit={t('moveCancelNow')}
              danger
              onSubmit={() => act('DELETE', '/v1/moves')}
            >
              <p>{t('moveCancelEffect')}</p>
            </Action>
          )}
        </div>
      </div>
      <MoveTable moves={moves} running />
    </Panel>
  );
}
