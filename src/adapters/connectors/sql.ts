import { type Json, parseJson } from '../../contracts/common/json.ts';
import type { SpecOf } from '../../contracts/connectors/connection.ts';
import type { ConnectorResult } from '../../contracts/connectors/request.ts';
import type { Call } from './call.ts';

/** Where a driver connects to, and as whom. */
export type SqlServer = Pick<SpecOf<'postgres' | 'mysql'>, 'host' | 'port' | 'username' | 'tls' | 'ca'> & {
  database?: string;
};

/** Converts a numeric column to a number, unless its integer part would lose digits. */
export const parseNumber = (text: string): number | string =>
  Math.abs(Number(text)) <= Number.MAX_SAFE_INTEGER ? Number(text) : text;

function toJsonValue(value: unknown): unknown {
  if (typeof value === 'bigint') return parseNumber(String(value));
  return Buffer.isBuffer(value) ? value.toString() : value;
}

/** Collects rows as JSON, up to the output limit. */
export function collectRows(call: Call) {
  const rows: Record<string, Json>[] = [];
  return {
    add(row: object): void {
      const columns = Object.entries(row).map(([name, value]) => [name, toJsonValue(value)]);
      const text = JSON.stringify(Object.fromEntries(columns));
      if (call.acceptOutput(Buffer.byteLength(text))) rows.push(parseJson(text));
    },
    toResult: (affected: number): ConnectorResult => ({
      is: 'completed',
      response: { type: 'sql', rows, rowCount: rows.length || affected },
    }),
  };
}

/** Reports an error from the server. Procedures and some maintenance statements commit as they go. */
export function toSqlFailure(statement: string, message: string, call: Call): ConnectorResult {
  const mayBePartial = !call.options.readOnly && /\b(call|do|exec|execute|begin|concurrently)\b/i.test(statement);
  return { is: mayBePartial ? 'aborted' : 'rejected', message };
}

/** How long a model's statement waits for a lock. Other statements queue behind it in the meantime. */
export const modelLockSeconds = 5;

/** Says that a model's statement has changed too many rows. */
export const describeExcess = (changed: number, maxRows: number): string =>
  `the statement changed ${changed} ${changed === 1 ? 'row' : 'rows'}, but the plan allows at most ${maxRows}`;

/** Returns the driver's TLS options, or false if TLS is disabled. */
export const getTlsOptions = ({ tls, ca }: SqlServer) =>
  tls !== 'disable' && { rejectUnauthorized: tls === 'verify-full', ...(ca !== undefined && { ca }) };
