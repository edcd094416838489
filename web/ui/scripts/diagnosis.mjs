// Reads the English templates of the diagnosis from the node's tables, for src/strings/incidents.ts.
import { readFileSync } from 'node:fs';

/** The name and the last text of each row. */
function rowsOf(file) {
  const table = readFileSync(new URL(`../../../broker/diagnosis/health/${file}`, import.meta.url), 'utf8');
  return [...table.matchAll(/^[A-Z]+\((\w+),.*?("(?:[^"\\\n]|\\.)*")\)$/gms)].map(([, name, text]) => [
    name,
    JSON.parse(text),
  ]);
}

/** The sentences after the last placeholder are not needed to recognise a message. */
const shortened = (template) => /^.*\}.*?[.](?= [A-Z])/s.exec(template)?.[0] ?? template;

export const diagnosisTemplates = () => ({
  effects: Object.fromEntries(rowsOf('effects.def')),
  problems: Object.fromEntries(
    rowsOf('kinds.def').map(([kind, text]) => [kind, text.endsWith('}') ? text : shortened(text)]),
  ),
});
