// What a job's rows become, and which records it has left out.
import { int } from '../fmt';
import { labelOf, selectorOf, type Subject } from '../metrics';
import { api } from '../request';
import { seriesVersion, tables } from '../series';
import { t } from '../strings';
import type { JobResultView, JobView } from '../types';
import { useAlertOn } from './alerton';
import { Icon, Panel, Prose } from './bits';

/** Nothing if all records count. Without a topic for the others, the link leads to `orElse`. */
export function LeftOut({ job, orElse }: { job: JobView; orElse?: string }) {
  const unreadable = job.dropped_rows ?? 0;
  const late = job.late_rows ?? 0;
  if (!unreadable && !late) return null;
  const why = unreadable && late ? 'leftOutBoth' : late ? 'leftOutLate' : 'leftOutUnreadable';
  const topics = [...new Set(job.left_out_topics ?? [])];
  return (
    <p class="left-out">
      <b>{t('leftOut', { n: int(unreadable + late) })}</b>
      <span>({t(why, { unreadable: int(unreadable), late: int(late) })})</span>
      {topics.map((topic) => (
        <a key={topic} href={api`/topics/${topic}`}>
          {t(topics.length > 1 ? 'leftOutSeeIn' : 'leftOutSee', { topic })}
        </a>
      ))}
      {!topics.length && orElse && <a href={orElse}>{t('leftOutJob')}</a>}
    </p>
  );
}

function Metric({ name, result }: { name: string; result: Subject['result'] }) {
  const { button, dialog } = useAlertOn([{ title: name, expr: selectorOf(name), result }]);
  return (
    <li>
      <a href={api`/query?expr=${selectorOf(name)}`}>
        <code>{name}</code>
      </a>
      {button}
      {dialog}
    </li>
  );
}

function Result({ job, result: { table, keys, columns, metrics, left_out } }: { job: string; result: JobResultView }) {
  void seriesVersion.value; // `tables` is no signal
  const rows = [...tables.values()].find(({ schema }) => schema.job === job && schema.table === table);
  return (
    <div class="job-result">
      <p>
        <b>{table}</b>
        {keys.length > 0 && <span class="muted">{t('jobMetricLabels', { names: keys.map(labelOf).join(', ') })}</span>}
        {rows && <a href={api`/?job=${job}&table=${table}`}>{t('showOnWall')}</a>}
      </p>
      {metrics.length > 0 && (
        <ul>
          {metrics.map((name, m) => (
            <Metric key={name} name={name} result={{ job, table, column: columns[m] }} />
          ))}
        </ul>
      )}
      {left_out.map((text) => (
        <p class="no-metric" key={text}>
          <Icon level="idle" />
          <span>
            <Prose text={text} />
          </span>
        </p>
      ))}
    </div>
  );
}

export function JobResults({ job }: { job: JobView }) {
  if (!job.results?.length) return null;
  return (
    <Panel title={t('jobMetrics')} class="steps">
      {job.results.map((result) => (
        <Result key={result.table} job={job.name} result={result} />
      ))}
    </Panel>
  );
}
