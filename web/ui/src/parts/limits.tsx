// A chart with the limits of the alert rules for its series, and the button for a new rule.
import { useEffect, useMemo, useState } from 'preact/hooks';
import { rulesOf, type Labels } from '../alerts';
import { read } from '../request';
import { rulesAbout, thresholdsOf, type Band } from '../limits';
import { repeat, rulePoll, usePoll } from '../poll';
import { useAlertOn, type Watchable } from './alerton';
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
  /** What the chart shows. Rules can judge only PromQL. */
  shows: Watchable;
  /** Which line has these labels; -1: none. */
  lineOf?: (labels: Labels) => number;
  /** It does not offer a new rule. */
  watched?: boolean;
};

export function LimitedChart({ shows, lineOf = () => -1, watched, ...chart }: Props) {
  const groups = usePoll(rulePoll);
  const exprs = Array.isArray(shows) ? shows.map((subject) => subject.expr) : [];
  const rules = useMemo(
    () => (groups ? exprs.flatMap((expr) => rulesAbout(rulesOf(groups), expr)) : []),
    [groups, exprs.join('\n')],
  );
  const detectors = rules.filter((r) => r.threshold === undefined).slice(0, detectorsMax);
  const bands = useBands(detectors.map((r) => r.id).join(' '), chart.span);
  const areas = bands.map(({ labels, points }) => ({ k: lineOf(labels), points })).filter(({ k }) => k >= 0);
  const { button, dialog } = useAlertOn(watched ? undefined : shows);
  return (
    <>
      <Chart {...chart} lastTool={button} limits={{ thresholds: thresholdsOf(rules), areas }} />
      {dialog}
    </>
  );
}
