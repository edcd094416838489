import { useEffect, useMemo } from 'preact/hooks';
import { FiringPanel } from '../parts/alerts';
import { Empty, Events, Incomplete, Panel, newest } from '../parts/bits';
import { ClusterCharts, JobCharts } from '../parts/charts';
import { KeyTable } from '../parts/keytable';
import { Headline } from '../parts/status';
import { IsrStrip } from '../parts/strip';
import { Tiles } from '../parts/tiles';
import { exampleCommands } from '../examples';
import { duration, int, moment } from '../fmt';
import { frameOf, hasRequestLayout, type TableSeries } from '../frame';
import { oldAge } from '../headline';
import { clusterHistory } from '../history';
import { route, setQuery } from '../router';
import { ranges, seriesLoaded, seriesVersion, tables, type Range } from '../series';
import { figuresAge, isIncomplete, nodeTime } from '../status';
import { channel, paused, setPaused, useChannel } from '../store';
import { t } from '../strings';
import type { EventView, HealthView, JobView, TopicView } from '../types';

/** Request figures first, then the oldest job: one that is added later does not take the wall over. */
function ranked(): TableSeries[] {
  const created = (s: TableSeries) => channel('jobs').get<JobView>(`job/${s.schema.job}`)?.created_ms ?? Infinity;
  return [...tables.values()]
    .filter((s) => s.keys.size)
    .sort(
      (a, b) =>
        Number(hasRequestLayout(b.schema)) - Number(hasRequestLayout(a.schema)) ||
        (created(a) === created(b) ? 0 : created(a) - created(b)) ||
        a.schema.job.localeCompare(b.schema.job) ||
        a.schema.table.localeCompare(b.schema.table),
    );
}

function Controls({ range, job, jobs }: { range: Range; job?: string; jobs: string[] }) {
  return (
    <div class="controls">
      {jobs.length > 1 && (
        <select aria-label={t('job')} value={job} onChange={(e) => setQuery('job', e.currentTarget.value)}>
          {jobs.map((j) => (
            <option key={j}>{j}</option>
          ))}
        </select>
      )}
      <div class="segments" role="group" aria-label={t('range')}>
        {(Object.keys(ranges) as Range[]).map((r) => (
          <button key={r} aria-pressed={r === range} onClick={() => setQuery('range', r === '15m' ? '' : r)}>
            {r}
          </button>
        ))}
      </div>
      <button class="control" aria-pressed={paused.value} onClick={() => setPaused(!paused.value)}>
        <svg viewBox="0 0 16 16" aria-hidden="true">
          {paused.value ? <path d="M4.500 2.500v11l9-5.500z" class="solid" /> : <path d="M5.500 3v10M10.500 3v10" />}
        </svg>
        <span class="text">{paused.value ? t('resume') : t('pause')}</span>
      </button>
    </div>
  );
}

/** How old the newest results are, when they are older than those of a job at work. */
function ageOf(table: TableSeries | undefined, windowMs: number, job?: JobView): number | null {
  if (!table) return null;
  const now = nodeTime();
  const stopped = job && job.state !== 'running' && job.state !== 'backfilling';
  return stopped
    ? Math.max(0, now - table.newestEnd)
    : oldAge({ job: table.schema.job, newestEnd: table.newestEnd, windowMs }, now);
}

export function Wall() {
  const cluster = useChannel('cluster');
  const topics = useChannel('topics').list<TopicView>('topic/');
  const version = seriesVersion.value;
  const { query } = route.value;
  const wantedRange = query.get('range') ?? '15m';
  const range = (wantedRange in ranges ? wantedRange : '15m') as Range;
  const list = ranked();
  const table = list.find((s) => s.schema.job === query.get('job')) ?? list[0];
  const frame = useMemo(() => (table ? frameOf(table, ranges[range]) : null), [version, table, range]);
  const health = cluster.get<HealthView>('health');
  const history = clusterHistory(ranges[range]);
  const age = ageOf(table, frame?.windowMs ?? 0, channel('jobs').get<JobView>(`job/${table?.schema.job}`));
  useEffect(() => {
    figuresAge.value = age;
    return () => {
      figuresAge.value = null;
    };
  }, [age]);
  const events = newest(cluster.list<EventView>('event/'), 80);
  const started = topics.some((topic) => !topic.internal);
  const nothing = seriesLoaded.value && !frame;

  return (
    <div class={`wall ${age === null ? '' : 'old'}`}>
      <h1 class="sr">{t('wall')}</h1>
      <div class="bar">
        <Headline />
        <Controls range={range} job={table?.schema.job} jobs={[...new Set(list.map((s) => s.schema.job))]} />
      </div>
      {nothing && isIncomplete() && <Incomplete />}
      {(frame || started) && (
        <div class="figures">
          {age !== null && (
            <p class="age">{t('asOf', { t: moment(table!.newestEnd, nodeTime()), ago: duration(age) })}</p>
          )}
          <Tiles frame={frame} health={health} history={history} />
        </div>
      )}
      {frame || started ? (
        <div class="main">
          <div class="charts">
            {frame && (
              <JobCharts frame={frame} range={ranges[range] / 1000} until={age === null ? null : nodeTime() / 1000} />
            )}
            <ClusterCharts frame={frame} history={history} range={ranges[range] / 1000} />
          </div>
          <aside>
            <FiringPanel />
            {frame && <KeyTable frame={frame} />}
            <Panel
              title={t('isrStrip')}
              side={
                health && (
                  <a href="/replication">
                    {int(health.in_sync)} / {int(health.replicas)} {t('inSync')}
                  </a>
                )
              }
            >
              <IsrStrip topics={topics} />
            </Panel>
            <Panel title={t('events')} side={<a href="/cluster">{t('allEvents')}</a>} class="feed">
              <Events events={events} />
            </Panel>
          </aside>
        </div>
      ) : null}
      {nothing && !isIncomplete() && <NoResults />}
    </div>
  );
}

function NoResults() {
  const { send, sql } = exampleCommands();
  return tables.size ? (
    <Empty title={t('emptyJobsRows')} text={t('emptyJobsRowsText')} commands={[send]} />
  ) : (
    <Empty title={t('emptyJobs')} text={t('emptyJobsText')} commands={[send, sql]} />
  );
}
