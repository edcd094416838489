// Where a monitor's alerts go. The URLs are secrets: they stay in the form, and leave it only in the body of a request.
import { useState } from 'preact/hooks';
import { visible } from '../records';
import { change } from '../request';
import { t } from '../strings';
import { Tag } from './bits';
import { Failure, Field, FormDialog } from './forms';
import { into } from './preview';

export interface Notified {
  receivers: { service: string; delivered: boolean; answer: string }[];
  error?: string;
}

/** `urls` stand between blanks. */
const post = (name: string, urls: string, query = '') =>
  change<Notified>('POST', '/v1/monitors/notify' + query, { name, urls: urls.trim().split(/\s+/) });

export const checkUrls = (name: string, urls: string) => post(name, urls, '?check=true');
/** The monitor runs by now, so a refusal is an outcome like any other. */
export const notify = (name: string, urls: string) =>
  post(name, urls).catch(({ message }: Error): Notified => ({ receivers: [], error: message }));

/** `services` are those that the monitor notifies already. */
export const NotifyField = ({
  urls,
  services,
  onChange,
}: {
  urls: string;
  services?: string[];
  onChange: (urls: string) => void;
}) => (
  <Field
    label={t('monitorNotify')}
    hint={services?.length ? t('monitorNotifies', { services: services.join(', ') }) : t('monitorNotifyHint')}
  >
    <input
      class="field code"
      inputMode="url"
      value={urls}
      placeholder="https://hooks.slack.com/services/…"
      autocomplete="off"
      spellcheck={false}
      onInput={into(onChange)}
    />
  </Field>
);

/** What the receivers have answered to the test message. If it has not reached one, the user can try again. */
export function NotifyOutcome(props: { name: string; urls: string; first: Notified; onClose: () => void }) {
  const { name, first, onClose } = props;
  const [urls, setUrls] = useState(props.urls);
  const [{ receivers, error }, setOutcome] = useState(first);
  const reached = !error && receivers.every((receiver) => receiver.delivered);
  const again = async () => {
    setOutcome(await notify(name, urls));
    return false;
  };
  return (
    <FormDialog
      title={t('monitorRuns', { name })}
      submit={t(reached ? 'showOnWall' : 'monitorNotifyAgain')}
      cancel={reached ? '' : t('showOnWall')}
      disabled={!urls.trim()}
      onSubmit={() => reached || again()}
      onClose={onClose}
    >
      {receivers.map(({ service, delivered, answer }, i) => (
        <p key={i} class="monitor-receiver" role="status">
          <Tag level={delivered ? 'ok' : 'crit'}>
            {t(delivered ? 'monitorDelivered' : 'monitorUndelivered', { service })}
          </Tag>
          <code>{visible(answer)}</code>
        </p>
      ))}
      <Failure text={error ?? ''} />
      {!reached && <NotifyField urls={urls} onChange={setUrls} />}
    </FormDialog>
  );
}
