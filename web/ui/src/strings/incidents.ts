// An incident in the history has only the node's English sentences. They are recognised by their templates. Pure.
import { fill, timeUnits } from '../fmt';
import { effectsZh, problemsZh } from './health';

/** The English templates by the name of their effect or kind; see scripts/diagnosis.mjs. */
export interface Templates {
  effects: Record<string, string>;
  problems: Record<string, string>;
}
const placeholder = /\{(\w+)(\|[^}]*)?\}/g;
const textMax = 1000;

/** Matches the start of a message, because the node may have added sentences. */
function patternOf(template: string) {
  const literal = template.replace(/[.()?*+[\]^$\\]/g, '\\$&');
  const named = new Set<string>();
  const pattern = literal.replace(placeholder, (whole, name: string, words: string | undefined, at: number) => {
    if (named.has(name)) return '.+?';
    named.add(name);
    if (words) return `(?<${name}>\\S+) (?:${words.slice(1)})`;
    return at + whole.length === literal.length ? `(?<${name}>.*)` : `(?<${name}>.+?)`;
  });
  return new RegExp(`^${pattern}(?= |$)`, 's');
}

/** Returns the function that translates an effect with the message after it. What it does not know stays English. */
export function incidentTranslator({ effects, problems }: Templates) {
  const fixedLength = (template: string) => template.replace(placeholder, '').length;
  const kinds = Object.entries(problems)
    .filter(([kind, template]) => kind in problemsZh && fixedLength(template) > 0)
    .sort(([, a], [, b]) => fixedLength(b) - fixedLength(a))
    .map(([kind, template]) => ({ chinese: problemsZh[kind], pattern: patternOf(template) }));
  const translateMessage = (message: string) => {
    for (const { chinese, pattern } of message.length <= textMax ? kinds : []) {
      const found = pattern.exec(message);
      if (!found) continue;
      const values = { ...found.groups };
      if ([...chinese.matchAll(placeholder)].some(([, name]) => !(name in values))) continue;
      for (const name in values) if (name.endsWith('_ms')) values[name] = timeUnits(values[name]);
      return fill(chinese, values);
    }
    return message;
  };
  return (reason: string) => {
    const [effect, english] = Object.entries(effects).find(([, sentence]) => reason.startsWith(sentence)) ?? ['', ''];
    return (effectsZh[effect] ?? english) + translateMessage(reason.slice(english.length).trim());
  };
}
