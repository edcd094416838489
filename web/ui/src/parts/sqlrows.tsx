// The rows of a SELECT in little room: a table, or a figure if they are one number.
import { int, plain, unknown } from '../fmt';
import { isNumber, type SqlResult } from '../results';
import { t } from '../strings';

export function SqlRows({
  result: { columns, rows },
  title,
  rowsMax,
}: {
  result: SqlResult;
  title: string;
  rowsMax: number;
}) {
  const text = (v: unknown) =>
    typeof v === 'number' && !Number.isInteger(v)
      ? plain(v)
      : v && typeof v === 'object'
        ? JSON.stringify(v)
        : String(v ?? unknown);
  if (!rows.length) return <p class="muted">{t('noRows')}</p>;
  const only = rows.length === 1 && columns.length === 1 ? rows[0][columns[0].name] : undefined;
  if (typeof only === 'number') return <p class="figure">{Number.isInteger(only) ? int(only) : plain(only)}</p>;
  return (
    <div class="scroll tall" tabIndex={0} role="group" aria-label={title}>
      <table>
        <thead>
          <tr>
            {columns.map(({ name, type }) => (
              <th key={name} class={isNumber(type) ? 'n' : ''}>
                {name}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.slice(0, rowsMax).map((row, i) => (
            <tr key={i}>
              {columns.map(({ name, type }) => (
                <td key={name} class={isNumber(type) ? 'n' : ''}>
                  {text(row[name])}
                </td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}
