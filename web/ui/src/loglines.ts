// Asks the node to split the lines of a log.
import { useEffect, useMemo, useState } from 'preact/hooks';
import type { Line } from './log';
import { fieldsOf, isOfLog, type TopicRecord } from './records';
import { change } from './request';

const splitLinesMax = 500;
/** The node takes bodies of a limited size. */
const splitCharsMax = 200_000;
/** A list waits this long for its first lines, and is then shown without them. */
const patienceMs = 1500;
/** The node samples the topic for each request. */
const restMs = 500;

export const textOf = (record: TopicRecord) => record.value_decoded?.text ?? record.value ?? '';

/** The fields of JSON keep their digits, and those of a text are the node's. */
export const fieldsOfLine = (record: TopicRecord, line?: Line) =>
  new Map([...Object.entries(line?.fields ?? {}), ...fieldsOf(record)]);

/** Splits as many of the first texts as one request takes. */
export function split(topic: string, texts: string[]) {
  let chars = 0;
  const lines = texts.slice(0, splitLinesMax).filter((text, i) => (chars += text.length) <= splitCharsMax || !i);
  return change<{ format: string; lines: Line[] }>('POST', '/v1/logs/split', { topic, lines });
}

/** The lines of these records by their text, as far as they have arrived. One that has none is shown as it is. */
export function useLines(topic: string, records: TopicRecord[]) {
  const texts = records.filter((record) => !record.value_decoded && !record.value_base64).map(textOf);
  const known = useMemo(() => ({ lines: new Map<string, Line | undefined>(), format: '', isLog: false }), [topic]);
  const [busy, setBusy] = useState(false);
  const [settled, setSettled] = useState(false);
  const [, redraw] = useState({});
  useEffect(() => {
    const missing = [...new Set(texts)].filter((text) => !known.lines.has(text));
    if (busy || !missing.length) return;
    setBusy(true);
    setTimeout(setSettled, patienceMs, true);
    // A live list must not fill the memory.
    const shown = new Set(texts);
    for (const text of known.lines.keys()) if (!shown.has(text)) known.lines.delete(text);
    void split(topic, missing)
      .then(({ format, lines }) => {
        lines.forEach((line, i) => known.lines.set(missing[i], line));
        known.format = format;
        known.isLog ||= lines.some((line, i) => isOfLog(missing[i], line));
      })
      .catch(() => missing.forEach((text) => known.lines.set(text, undefined)))
      .then(() => {
        setSettled(true);
        redraw({});
        setTimeout(setBusy, restMs, false);
      });
  });
  return { ...known, settled: settled || !texts.length };
}
