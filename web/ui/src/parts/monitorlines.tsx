// The part of the form "Monitor this topic" that shows how a line is split, and changes that.
import type { MonitorDraft } from '../monitor';
import { visible } from '../records';
import { t } from '../strings';
import { Choice, Typed, fieldNames, type PartProps } from './monitorfields';

const formats = ['json', 'combined', 'syslog', 'logfmt', 'csv', 'text', 'two-line'];

export function Split({ draft: { format, split = [] } }: { draft: MonitorDraft }) {
  const [line, ...fields] = split;
  if (!line) return null;
  return (
    <figure class="monitor-split">
      <figcaption>{t('monitorSplit', { format })}</figcaption>
      <code>{visible(line.value)}</code>
      <dl>
        {fields.map(({ name, value }) => (
          <div key={name} title={visible(value)}>
            <dt>{visible(name)}</dt>
            <dd>{visible(value) || '""'}</dd>
          </div>
        ))}
      </dl>
    </figure>
  );
}

export function Reading(props: PartProps) {
  const { choices, choose, known } = props;
  return (
    <>
      <div class="form-row">
        <Choice
          label="monitorFormat"
          none="monitorInferred"
          names={formats}
          value={choices.format}
          onChange={(format) => choose({ format, pattern: '' })}
        />
        <Choice
          label="monitorIn"
          none="monitorWholeRecord"
          names={fieldNames(known, 'text')}
          value={choices.in}
          onChange={(field) => choose({ in: field })}
        />
        <Choice
          label="monitorDates"
          none="monitorInferred"
          names={['dmy', 'mdy', 'ymd']}
          value={choices.dates}
          onChange={(dates) => choose({ dates })}
        />
      </div>
      <Typed
        label="monitorPattern"
        example="(?P<time>\S+) (?P<level>\w+) (?P<message>.*)"
        value={choices.pattern}
        onChange={(pattern) => choose({ pattern, format: '' })}
      />
      <Typed
        label="monitorWhere"
        example="path <> '/healthz'"
        value={choices.where}
        onChange={(where) => choose({ where })}
      />
    </>
  );
}
