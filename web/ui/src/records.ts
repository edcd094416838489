// Records as the node gives them, and what the page derives from their text.

/** A key or value that has a schema, or is a binary number or UUID. JSON stays text, so that its numbers stay exact. */
export interface Decoded {
  schema_id?: number;
  format?: string;
  text?: string;
  error?: string;
}

export interface TopicRecord {
  partition: number;
  offset: number;
  timestamp: number;
  key: string | null;
  value: string | null;
  headers: [string, string | null][];
  /** These three are there if the bytes are not UTF-8. */
  key_base64?: string;
  value_base64?: string;
  headers_base64?: [string, string | null][];
  key_decoded?: Decoded;
  value_decoded?: Decoded;
  /** This is only a preview of a record with so many bytes and headers. */
  cut?: { value_bytes: number; headers: number };
}
export const placeOf = (record: TopicRecord) => `${record.partition}/${record.offset}`;

/** A key or value as it is shown. It has `base64` if it is not text, even where its bytes happen to be UTF-8. */
export function partOf(record: TopicRecord, name: 'key' | 'value') {
  const [plain, decoded] = [record[name], record[`${name}_decoded`]];
  const base64 =
    record[`${name}_base64`] ??
    (decoded && btoa(Array.from(new TextEncoder().encode(plain!), (byte) => String.fromCharCode(byte)).join('')));
  return { ...decoded, text: decoded?.text ?? plain, base64 };
}

/** With escapes for the characters that are invisible or reorder their neighbours. Line feeds and tabs stay. */
export const visible = (text: string) =>
  text.replace(
    /(?![\n\t])[\p{Cc}\p{Bidi_Control}\u200b\ufeff]/gu,
    (c) => '\\u' + c.charCodeAt(0).toString(16).padStart(4, '0'),
  );

/** The first `count` bytes, as "ff 00 1b". */
export const hex = (base64: string, count = Infinity) =>
  Array.from(atob(base64).slice(0, count), (c) => c.charCodeAt(0).toString(16).padStart(2, '0')).join(' ');

/** A scalar as it is written, or an opening bracket with what it holds. */
export interface JsonNode {
  name?: string;
  token: string;
  children?: JsonNode[];
}

/** The tree of a JSON object or array. Numbers keep their digits, and members their order and repeats. */
export function jsonTree(text: string): JsonNode | undefined {
  if (!/^\s*[{[]/.test(text)) return;
  try {
    JSON.parse(text);
  } catch {
    return;
  }
  const open: JsonNode[] = [{ token: '[', children: [] }];
  let name: string | undefined;
  for (const [token] of text.matchAll(/"[^"\\]*(?:\\.[^"\\]*)*"|[{}[\]]|[^\s{}[\],:"]+/g)) {
    const parent = open.at(-1)!;
    if (token === '}' || token === ']') open.pop();
    else if (parent.token === '{' && name === undefined) name = JSON.parse(token);
    else {
      const node: JsonNode = { name, token: token[0] === '"' ? JSON.stringify(JSON.parse(token)) : token };
      name = undefined;
      parent.children!.push(node);
      if (token === '{' || token === '[') open.push(Object.assign(node, { children: [] }));
    }
  }
  return open[0].children![0];
}

/** The beginning of a JSON text up to its last comma, with the brackets closed. */
function closedJson(text: string): string {
  let [closers, closed] = ['', ''];
  for (const { 0: token, index } of text.matchAll(/"[^"\\]*(?:\\.[^"\\]*)*"?|[{}[\],]/g)) {
    if (token === '{' || token === '[') closers = (token === '{' ? '}' : ']') + closers;
    else if (token === '}' || token === ']') closers = closers.slice(1);
    else if (token === ',') closed = text.slice(0, index) + closers;
  }
  return closed;
}

const fieldDepthMax = 4;
/** The fields of a JSON object by their paths, such as "user.id". Of a preview, those that it has in full. */
export function fieldsOf({ value, value_decoded, cut }: TopicRecord): Map<string, string> {
  const text = value_decoded?.text ?? value ?? '';
  const fields = new Map<string, string>();
  const add = (parent: JsonNode, path: string[]) => {
    for (const node of parent.children!) {
      const { name, token, children } = node;
      if (token === '{' && children!.length && path.length < fieldDepthMax) add(node, [...path, name!]);
      else
        fields.set(
          [...path, name].join('.'),
          children
            ? token + (children.length ? '…' : '') + (token === '{' ? '}' : ']')
            : token.replace(/^"(.+)"$/, '$1'),
        );
    }
  };
  const tree = jsonTree(text) ?? (cut && jsonTree(closedJson(text)));
  if (tree?.token === '{') add(tree, []);
  return fields;
}

/** By the parts that the node has found in a text. Many records that are no log have a time, but no other message. */
export const isOfLog = (text: string, { time, level, message }: Record<'time' | 'level' | 'message', string>) =>
  !!(level || (time && message !== text));

/** The headers in which Weir's jobs, Kafka Connect, Kafka Streams and Spring name the topic of a dead letter. */
const originHeader = /^(weir|__connect|__streams)\.errors\.topic$|original[-_.]topic$/i;
export const originsOf = (records: TopicRecord[]) => [
  ...new Set(records.flatMap((r) => r.headers.filter(([name]) => originHeader.test(name)).at(-1)?.[1] || [])),
];

/** What is posted to write `record` again. */
export function copyOf(record: TopicRecord, keep: { timestamps: boolean; partitions: boolean }): object {
  const exact = (name: 'key' | 'value' | 'headers') => {
    const bytes = record[`${name}_base64`];
    return bytes ? { [`${name}_base64`]: bytes } : { [name]: record[name] };
  };
  return {
    ...exact('key'),
    ...exact('value'),
    ...exact('headers'),
    ...(keep.timestamps && { timestamp: record.timestamp }),
    ...(keep.partitions && { partition: record.partition, offset: record.offset }),
  };
}

/** The local time with its milliseconds: 2026-01-31 12:00:00.000. */
export function localTime(ms: number): string {
  const shifted = new Date(ms - new Date(ms).getTimezoneOffset() * 60_000);
  return ms < 0 || isNaN(+shifted) ? String(ms) : shifted.toISOString().replace('T', ' ').slice(0, -1);
}
/** `from` or `to` of a search as it is shown, and back. A typed time without a zone is local, like those shown. */
export const shownBound = (bound: string) =>
  /^@\d+$/.test(bound) ? localTime(+bound.slice(1)).replace(/\.000$/, '') : bound;
export function typedBound(text: string, now = Date.now()): string {
  const dated = /^\d\d:\d\d/.test(text) ? `${localTime(now).slice(0, 10)} ${text}` : text;
  const ms = /^\d{4}-\d\d-\d\d/.test(dated) ? Date.parse(dated[10] ? dated.replace(' ', 'T') : dated + 'T00:00') : NaN;
  return isNaN(ms) ? text : `@${ms}`;
}
