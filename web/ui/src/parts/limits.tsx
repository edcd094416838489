// A chart with the limits of the alert rules for its series.
import { useEffect, useMemo, useState } from 'preact/hooks';
import { rulesOf, type Labels } from '../alerts';
import { read } from '../request';
import { rulesAbout, thresholdsOf, type Band } from '../limits';
import { repeat, rulePoll, usePoll } from '../poll';
import { Chart, type ChartProps } from './chart';

const bandsEveryMs = 15_000;
const detectorsMax = 3;

/** The bands of these rules, whose ids stand between blanks. */
function useBands(ids: string, seconds: number): Band[] {
  const [bands, setBands] = useState<Band[]>([]);
  useEffect(() => {
    setBands([]);
    if (!ids) return;
    let over = false;
    const ask = async () => {
      const answers = await Promise.allSettled(
        ids.split(' ').map((id) => read<{ bands: Band[] }>(`/v1/alerts/bands/${id}/${Math.ceil(seconds)}`)),
      );
      if (!over) setBands(answers.flatMap((a) => (a.status === 'fulfilled' ? a.value.bands : [])));
    };
    const stop = repeat(ask, bandsEveryMs);
    return () => {
      over = true;
      stop();
    };
  }, [ids, seconds]);
  return bands;
}

type Props = ChartProps & {
  /** What the chart shows, as PromQL; empty: nothing that rules can judge. */
  expr: string;
  /** Which line has these labels; -1: none. */
  lineOf: (labels: Labels) => number;
};

export function LimitedChart({ expr, lineOf, ...chart }: Props) {
  const groups = usePoll(rulePoll);
  const rules = useMemo(() => (groups && expr ? rulesAbout(rulesOf(groups), expr) : []), [groups, expr]);
  const detectors = rules.filter((r) => r.threshold === undefined).slice(0, detectorsMax);
  const bands = useBands(detectors.map((r) => r.id).join(' '), chart.span);
  const areas = bands.map(({ labels, points }) => ({ k: lineOf(labels), points })).filter(({ k }) => k >= 0);
  return <Chart {...chart} limits={{ thresholds: thresholdsOf(rules), areas }} />;
}
