// Opens the form "Monitor this topic", which is loaded on demand, for its button or for a link.
import { useState } from 'preact/hooks';
import { useAnswer } from '../poll';
import { route, setQuery } from '../router';
import { t } from '../strings';
import { Failure } from './forms';

/** The parameter `monitor` of the page's URL names a monitor to open. */
export function OpenMonitor({ topic }: { topic: string }) {
  const linked = route.value.query.get('monitor') ?? '';
  const [clicked, setClicked] = useState(false);
  const { value: part, error } = useAnswer(clicked || linked ? 'monitor' : '', () => import('./monitor'));
  const close = () => {
    setClicked(false);
    if (linked) setQuery('monitor', '');
  };
  return (
    <>
      <button type="button" class="control primary" onClick={() => setClicked(true)}>
        {t('monitorTopic')}
      </button>
      {error && <Failure text={t('pageNotLoaded')} />}
      {part && <part.MonitorDialog topic={topic} name={linked} onClose={close} />}
    </>
  );
}
