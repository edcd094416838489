// The value that an alert is about, over the last hour.
import { useEffect, useMemo, useState } from 'preact/hooks';
import type { Labels } from '../alerts';
import { runPromql } from '../ask';
import { num } from '../fmt';
import { hasLabels } from '../limits';
import { align, linesOf, type PromResult } from '../results';
import { repeat } from '../poll';
import { t } from '../strings';
import { Waiting } from './bits';
import { LimitedChart } from './limits';

const spanS = 3600;
const everyMs = 10_000;

export function AlertChart({ expr, labels }: { expr: string; labels: Labels }) {
  const [answer, setAnswer] = useState<PromResult | null>(null);
  const [problem, setProblem] = useState('');
  useEffect(() => {
    const ask = () =>
      runPromql(expr, '1h').then(
        (result) => {
          setAnswer(result);
          setProblem('');
        },
        (error: Error) => setProblem(error.message),
      );
    return repeat(ask, everyMs);
  }, [expr]);
  // A rule may add labels to those of the series.
  const lines = useMemo(() => (answer ? linesOf(answer).filter((l) => hasLabels(labels, l.metric)) : []), [answer]);
  const { xs, columns } = useMemo(() => align(lines), [lines]);
  if (problem)
    return (
      <p class="error" role="alert">
        {problem}
      </p>
    );
  if (!answer) return <Waiting />;
  if (!lines.length) return <p class="muted">{t('noSeries')}</p>;
  return (
    <LimitedChart
      shows={[{ title: expr, expr }]}
      watched
      lineOf={(of) => lines.findIndex((l) => hasLabels(l.metric, of))}
      title={expr}
      unit=""
      xs={xs}
      labels={lines.map((l) => l.label || t('value'))}
      columns={columns}
      format={num}
      span={Math.min(spanS, Math.max(60, Date.now() / 1000 - xs[0]))}
      end={Date.now() / 1000}
    />
  );
}
