// The steps of a job's plan as trees: each output first, below it the steps whose rows it takes.
import { bytes, int, moment, timeUnits } from '../fmt';
import type { StepFigures } from '../jobdetails';
import type { JobStepView, JobView } from '../types';
import { chinese, phrase, t } from '../strings';

type Inputs = JobView['inputs'];

/** The nodes that do a step, if it is done where its records are. */
function nodesOf(step: JobStepView, inputs: Inputs): number[] {
  const nodes = inputs.filter((i) => step.topic && i.topic === step.topic).map((i) => i.node);
  return [...new Set(nodes)].filter((n) => n !== null).sort((a, b) => a - b);
}

const figuresOf = ({ keys, state_bytes, late, due_ms }: StepFigures) =>
  [
    t('stepState', { n: int(keys), size: bytes(state_bytes) }),
    late && t('stepLate', { n: int(late) }),
    due_ms !== null && t('stepDue', { at: moment(due_ms + 1) }),
  ]
    .filter(Boolean)
    .join(' · ');

function keptText(keeps: string) {
  const [what, ttl] = keeps.split('with a TTL of ');
  return ttl && chinese() ? phrase(what + 'for ever').replace('永久', `TTL ${timeUnits(ttl)}`) : phrase(keeps);
}

export function Plan({ steps, from, figures }: { steps: JobStepView[]; from: Inputs; figures?: StepFigures[] }) {
  const readers = steps.map((_, i) => steps.filter((s) => s.inputs.includes(i)).length);
  const shown = new Set<number>();
  const step = (i: number) => {
    const { title, details, keeps, inputs } = steps[i];
    if (shown.has(i)) return <li key={i}>{t('sameRows', { n: i + 1 })}</li>;
    shown.add(i);
    const nodes = nodesOf(steps[i], from);
    const own = figures?.find((f) => f.step === i);
    return (
      <li key={i}>
        {readers[i] > 1 && <span class="number">{i + 1}</span>}
        <b>{title}</b> <span>{chinese()?.planInChinese(details) ?? details}</span>
        {nodes.length > 0 && <small>{t(nodes.length === 1 ? 'onNode' : 'onNodes', { n: nodes.join(', ') })}</small>}
        {keeps && <small>{t('keeps', { what: keptText(keeps) })}</small>}
        {own && <small class="figures">{figuresOf(own)}</small>}
        {inputs.length > 0 && <ul>{inputs.map(step)}</ul>}
      </li>
    );
  };
  return (
    <ul class="plan">
      {steps
        .map((_, i) => i)
        .filter((i) => readers[i] === 0)
        .map(step)}
    </ul>
  );
}
