// Opens the dialog of a window, which is loaded on demand, for a click or for the wall's URL.
import { useAnswer } from '../poll';
import { route, setQuery } from '../router';
import { t } from '../strings';
import { isOfWindow, soughtOf, type Sought } from '../windowlink';
import { Waiting } from './bits';
import { Dialog, Failure } from './forms';

/** Without `sought`, it says that the link was bad. */
export function WindowDialog({ sought, onClose }: { sought?: Sought; onClose: () => void }) {
  const { value: part, error } = useAnswer('window', () => import('./window'));
  const failure = sought ? error && t('pageNotLoaded') : t('windowBadLink');
  const title = sought ? t('windowTitle', { table: sought.table || sought.job }) : t('windowBadLinkTitle');
  return (
    <Dialog wide={!!sought} title={title} onClose={onClose}>
      <div class="form behind">
        {failure ? <Failure text={failure} /> : part ? <part.Windows sought={sought!} /> : <Waiting />}
        <div class="form-end">
          <button class="control" onClick={onClose}>
            {t('close')}
          </button>
        </div>
      </div>
    </Dialog>
  );
}

export function LinkedWindow() {
  const { query } = route.value;
  const names = [...query.keys()].filter(isOfWindow);
  if (!names.length) return null;
  const close = () => names.forEach((name) => setQuery(name, ''));
  return <WindowDialog key={String(query)} sought={soughtOf(query)} onClose={close} />;
}
