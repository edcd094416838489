// The figures of a drill, alone and beside those of another.
import { Fragment, type ComponentChildren } from 'preact';
import {
  clients,
  faultMs,
  longestOutage,
  outageOf,
  outageSoFar,
  recoveryMs,
  type Overload,
  type Run,
  type RunSummary,
} from '../drills';
import { byteRate, duration, int, moment, ms, pct, unknown } from '../fmt';
import { t, word, type Key } from '../strings';
import { CopyButton, Panel, Prose, Tag, type Level } from './bits';
import { faultText } from './drilltimeline';

const levels: Record<Run['outcome'], Level> = {
  running: 'idle',
  passed: 'ok',
  failed: 'crit',
  inconclusive: 'warn',
  interrupted: 'warn',
  died: 'crit',
};
export const Outcome = ({ run }: { run: RunSummary }) => (
  <Tag level={levels[run.outcome]}>{word(`drillOutcome_${run.outcome}`)}</Tag>
);
export const drillName = (name: string) => word(`drillName_${name}`);

/** What was checked, how much of it, and the counts that must be 0. Checks that were not made are left out. */
function checksOf(run: Run): [Key, number, [Key, number | null][]][] {
  const { transactions: x, job, group } = run;
  const out: ReturnType<typeof checksOf> = [];
  if (run.lost === null) return out;
  out.push(
    [
      'drillAcked',
      run.acknowledged,
      [
        ['drillLost', run.lost],
        ['drillDoubled', run.doubled],
        ['drillReordered', run.reordered],
        ['drillTorn', run.torn],
      ],
    ],
    ['drillRead', run.read, [['drillVanished', run.vanished]]],
    ['drillCommits', group.commits, [['drillWentBack', group.went_back]]],
  );
  if (x)
    out.push([
      'drillTransactions',
      x.committed + x.aborted,
      [
        ['drillLost', x.lost],
        ['drillPartial', x.partial],
        ['drillAbortedSeen', x.aborted_seen],
        ['drillReordered', x.out_of_order],
      ],
    ]);
  if (job)
    out.push([
      'drillWindows',
      job.windows,
      [
        ['drillLost', job.missing],
        ['drillWrong', job.wrong],
        ['drillDoubled', job.doubled],
      ],
    ]);
  return out;
}

const Findings = ({ counts }: { counts: [Key, number | null][] }) => {
  const bad = counts.filter(([, n]) => n);
  return (
    <Tag level={bad.length ? 'crit' : 'ok'}>
      {(bad.length ? bad : counts).map(([key, n]) => t(key, { n: int(n) })).join(t('drillComma'))}
    </Tag>
  );
};

const overloadRows: [Key, (o: Overload) => string][] = [
  ['drillGoodput', (o) => byteRate(o.bytes_rate)],
  ['drillSlowest', (o) => pct(o.slowest_percent / 100, 0)],
  ['drillQuietWrites', (o) => `${ms(o.writes.p99_ms)} / ${ms(o.writes.longest_ms)}`],
  ['drillQuietCommits', (o) => `${ms(o.commits.p99_ms)} / ${ms(o.commits.longest_ms)}`],
  ['drillElections', (o) => int(o.elections)],
  ['drillLeaderChanges', (o) => int(o.leader_changes)],
  ['drillShrinks', (o) => int(o.isr_shrinks)],
];

export function DrillFacts({ run }: { run: Run }) {
  const facts: [string, string][] = [
    [t('drillAcked'), int(run.acknowledged)],
    [t('drillLostTitle'), int(run.lost)],
    ...clients.map((c): [string, string] => [
      t('drillOutageOf', { client: word(`drillClient_${c}`) }),
      ms(outageSoFar(run, c)),
    ]),
    [t('drillRecovery'), ms(recoveryMs(run))],
  ];
  return (
    <dl class="facts row panel drill-facts">
      {facts.map(([name, value]) => (
        <div key={name}>
          <dt>{name}</dt>
          <dd>{value}</dd>
        </div>
      ))}
    </dl>
  );
}

const Figures = (props: { label: string; head: ComponentChildren; children: ComponentChildren }) => (
  <div class="scroll drill-figures" tabIndex={0} role="region" aria-label={props.label}>
    <table>
      <thead>
        <tr>{props.head}</tr>
      </thead>
      <tbody>{props.children}</tbody>
    </table>
  </div>
);

const OverloadReport = ({ overload }: { overload: Overload }) => (
  <Panel title={t('drillUnderLoad', { n: overload.producers })}>
    <Figures
      label={t('drillName_overload')}
      head={
        <>
          <th>{t('drillFigure')}</th>
          <th class="n">{t('drillMeasured')}</th>
        </>
      }
    >
      {overloadRows.map(([name, value]) => (
        <tr key={name}>
          <td>{t(name)}</td>
          <td class="n">{value(overload)}</td>
        </tr>
      ))}
    </Figures>
    {(overload.limits.length ? overload.limits : [t('drillNoLimit')]).map((text) => (
      <p key={text} class="drill-hint">
        <Prose text={text} />
      </p>
    ))}
  </Panel>
);

export function DrillReport({ run }: { run: Run }) {
  const checks = checksOf(run);
  const measured = run.overload ? [] : run.rounds.filter((r) => r.unavailable_ms);
  return (
    <div class="drill-pair spaced">
      {checks.length > 0 && (
        <Panel title={t('drillChecks')}>
          <Figures
            label={t('drillChecks')}
            head={
              <>
                <th>{t('drillChecked')}</th>
                <th class="n">{t('drillCount')}</th>
                <th>{t('drillOutcome')}</th>
              </>
            }
          >
            {checks.map(([name, count, counts]) => (
              <tr key={name}>
                <td>{t(name)}</td>
                <td class="n">{int(count)}</td>
                <td>
                  <Findings counts={counts} />
                </td>
              </tr>
            ))}
          </Figures>
          {[...run.examples, ...(run.job?.examples ?? [])].map((text) => (
            <p key={text} class="drill-hint">
              {text}
            </p>
          ))}
        </Panel>
      )}
      {run.overload && <OverloadReport overload={run.overload} />}
      {measured.length > 0 && (
        <Panel title={t('drillOutage')}>
          <Figures
            label={t('drillOutage')}
            head={
              <>
                <th>{t('client')}</th>
                <th class="n">{t('drillLed')}</th>
                <th class="n">{t('drillOthers')}</th>
              </>
            }
          >
            {measured.map((round) => (
              <Fragment key={round.begin_ms}>
                {measured.length > 1 && (
                  <tr>
                    <th colSpan={3} scope="rowgroup">
                      {duration(round.begin_ms)}: {faultText(run, round)}
                    </th>
                  </tr>
                )}
                {clients.map((c) => (
                  <tr key={c}>
                    <td>{word(`drillClient_${c}`)}</td>
                    <td class="n">{ms(outageOf(round, c)?.led_by_victim)}</td>
                    <td class="n">{ms(outageOf(round, c)?.others)}</td>
                  </tr>
                ))}
              </Fragment>
            ))}
          </Figures>
          <p class="drill-hint">{t('drillSettingsHint')}</p>
          {Object.entries(run.tuned_client_settings).map(([client, settings]) => {
            const text = Object.entries(settings)
              .map(([name, value]) => `${name}=${value}`)
              .join('\n');
            return (
              <div key={client} class="drill-settings">
                <span>{client}</span>
                <pre>{text}</pre>
                <CopyButton text={() => text} />
              </div>
            );
          })}
        </Panel>
      )}
    </div>
  );
}

export function DrillComparison({ runs }: { runs: Run[] }) {
  type Row = [string, (run: Run) => ComponentChildren];
  const checked = [...new Set(runs.flatMap(checksOf).map(([name]) => name))];
  const rows: Row[] = [
    [t('drillStarted'), (r) => moment(r.started_ms)],
    [t('drillOutcome'), (r) => <Outcome run={r} />],
    [
      t('drillFault'),
      (r) => (r.rounds.length === 1 ? faultText(r, r.rounds[0]) : `${drillName(r.drill)} × ${r.rounds.length}`),
    ],
    [t('drillHold'), (r) => duration(faultMs(r))],
    ...clients.map((c): Row => [
      t('drillOutageOf', { client: word(`drillClient_${c}`) }),
      (r) => ms(longestOutage(r, c)),
    ]),
    [t('drillRecovery'), (r) => ms(recoveryMs(r))],
    ...(runs.some((r) => r.overload) ? overloadRows : []).map(([name, value]): Row => [
      t(name),
      (r) => (r.overload ? value(r.overload) : unknown),
    ]),
    ...checked.map((name): Row => [
      t(name),
      (r) => {
        const [, count, counts] = checksOf(r).find((c) => c[0] === name) ?? [];
        if (!counts) return unknown;
        return counts.some(([, n]) => n) ? <Findings counts={counts} /> : <Tag level="ok">{int(count)}</Tag>;
      },
    ]),
  ];
  return (
    <Panel title={t('drillComparison')} class="drill-comparison">
      <Figures
        label={t('drillComparison')}
        head={
          <>
            <td />
            {runs.map((r) => (
              <th key={r.id}>
                <a href={`/drills/${r.id}`}>{t('drillNumber', { n: r.id })}</a>
              </th>
            ))}
          </>
        }
      >
        {rows.map(([name, value]) => (
          <tr key={name}>
            <th scope="row">{name}</th>
            {runs.map((r) => (
              <td key={r.id}>{value(r)}</td>
            ))}
          </tr>
        ))}
      </Figures>
    </Panel>
  );
}
