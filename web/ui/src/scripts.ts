// The texts of SQL scripts that the page writes. Pure.
const reserved =
  /^(select|from|where|group|by|having|order|and|or|as|in|is|like|between|when|then|else|end|insert|into|filter|join|on|union|limit|distinct|set|table|with|create|user|values|null|true|false|case)$/i;
/** In backticks, if it needs them. */
export const sqlName = (name: string) =>
  /^[a-z_]\w*$/i.test(name) && !reserved.test(name) ? name : `\`${name.replaceAll('`', '``')}\``;

/** No PromQL query begins like this. */
export const looksLikeSql = (text: string) =>
  /^(\s|--.*\n)*(select\s+(?!(and|or|unless|offset)\s)(\*\s*(,|from\b)|[\w`'(])|(with|create|show|describe|desc|explain|insert)\s+(?!(and|or|unless|offset)\s)[\w`])/i.test(
    text,
  );

/** Whether an option or a URL in the script may hold a secret, which must stay out of the page's URL and the wall. */
export const mayHoldSecret = (script: string) =>
  /(pas+w[or]*d|pwd|passphrase|secret|token|user.info|jaas.config|authorization|\wkey|[._-]key)\s*'\s*=|'\s*=\s*'[^']*(([?&;#][\w.%-]*(pass\w*|pwd|secret|token|key|sig\w*|credentials?|auth|jwt)|[?&]p|password\s*)=|(\/\/|:)[^']*@)/i.test(
    script,
  );

/** A table that a node has inferred from a topic's records. */
export interface AssumedTable {
  name: string;
  sql: string;
  sampled: number;
  time_column: string;
  notes?: string[];
}

/** A job that counts the records of a topic. */
export function templateFor({ name, sql, time_column }: AssumedTable) {
  const result = `${name.replace(/\W/g, '_').replace(/^_+/, '')}_per_minute`;
  return `${sql}

CREATE TABLE ${sqlName(result)} WITH ('connector' = 'kafka', 'topic' = '${result}', 'format' = 'json') AS
SELECT window_start, window_end, COUNT(*) AS records
FROM TABLE(TUMBLE(TABLE ${sqlName(name)}, DESCRIPTOR(\`${time_column}\`), INTERVAL '1' MINUTE))
GROUP BY window_start, window_end;
`;
}

const recovery = /^[ \t]*SET\s+'execution\.(?:state-recovery|savepoint)\.path'\s*=\s*'((?:[^']|'')*)'\s*;[ \t]*\n?/gim;
/** The savepoint from which a script starts, or ''. */
export const savepointOf = (script: string) => [...script.matchAll(recovery)].pop()?.[1].replaceAll("''", "'") ?? '';
export const withSavepoint = (script: string, name: string) =>
  (name && `SET 'execution.state-recovery.path' = '${name.replaceAll("'", "''")}';\n`) + script.replace(recovery, '');
