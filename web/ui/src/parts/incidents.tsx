// Incidents: what users notice, then the causes with their next steps, and the consequences folded under them.
import { duration } from '../fmt';
import type { Incident, Problem } from '../headline';
import { nodeTime } from '../status';
import { language, t } from '../strings';
import { effectsZh } from '../strings/health';
import { Prose } from './bits';
import { NextStep, ProblemList, problemText } from './problems';

export const effectText = ({ effect, headline }: Incident) =>
  (language.value === 'zh' && effectsZh[effect]) || headline;

export const wallCausesMax = 3;

/** Below the wall's headline. A wall display has no mouse, so this also names the effects of the `others`. */
export function WallIncident({ incident, others }: { incident: Incident; others: Problem[] }) {
  const effects = new Set(others.flatMap((p) => (p.incident ? effectText(p.incident) : [])));
  effects.delete(effectText(incident));
  const age = nodeTime() - (incident.since_ms ?? Infinity);
  return (
    <>
      {age >= 10_000 && <span class="lasted">{t('forTime', { t: duration(age) })}</span>}
      <div class="causes">
        {incident.causes.slice(0, wallCausesMax).map((p) => (
          <div key={`${p.kind}/${p.subject}`}>
            <a href={p.link}>
              <Prose text={problemText(p)} />
            </a>
            <NextStep problem={p} />
          </div>
        ))}
      </div>
      {effects.size > 0 && <span class="also">{t('incidentAlso', { effects: [...effects].join(' ') })}</span>}
    </>
  );
}

export function IncidentList({ problems, onLeave }: { problems: Problem[]; onLeave: () => void }) {
  const single = problems.flatMap((p) => (!p.incident && p.found) || []);
  return (
    <div class="incidents">
      {problems.map(
        ({ incident, level }, i) =>
          incident && (
            <section key={incident.id} class={level}>
              <h2>{effectText(incident)}</h2>
              <ProblemList problems={incident.causes} onLeave={onLeave} />
              {incident.consequences.length > 0 && (
                <details open={i === 0}>
                  <summary>{t('incidentConsequences', { n: incident.consequences.length })}</summary>
                  <ProblemList problems={incident.consequences} onLeave={onLeave} />
                </details>
              )}
            </section>
          ),
      )}
      {single.length > 0 && (
        <section>
          <ProblemList problems={single} onLeave={onLeave} />
        </section>
      )}
    </div>
  );
}
