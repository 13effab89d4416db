import { mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import * as z from 'zod';
import { MendgateError } from '../../contracts/common/errors.ts';

/** The token of each server by origin, and the server of the last login. */
const Logins = z.object({ current: z.string().optional(), tokens: z.record(z.string(), z.string()) });
type Logins = z.infer<typeof Logins>;

const getPath = (data: string): string => join(data, 'logins.json');

/**
 * Reads the logins that are saved in a data directory.
 *
 * @throws MendgateError `InvalidInput` if the file is damaged.
 */
export function readLogins(data: string): Logins {
  try {
    return Logins.parse(JSON.parse(readFileSync(getPath(data), 'utf8')));
  } catch (error) {
    if (!(error instanceof SyntaxError || error instanceof z.ZodError)) return { tokens: {} };
    throw new MendgateError(
      'InvalidInput',
      `${getPath(data)} is damaged`,
      'Delete it and run `mendgate access login` again.',
    );
  }
}

/** Returns the saved token for a server. It is only ever sent to the origin that issued it. */
export const findLoginToken = (data: string, server = ''): string | undefined =>
  readLogins(data).tokens[URL.parse(server)?.origin ?? ''];

/** Saves a token and makes its server the default. */
export function saveLogin(data: string, origin: string, token: string): void {
  writeLogins(data, { current: origin, tokens: { ...readLogins(data).tokens, [origin]: token } });
}

/** Forgets the token of a server. */
export function removeLogin(data: string, origin: string): void {
  const { current, tokens } = readLogins(data);
  const { [origin]: _, ...others } = tokens;
  writeLogins(data, { current: current === origin ? undefined : current, tokens: others });
}

function writeLogins(data: string, logins: Logins): void {
  mkdirSync(data, { recursive: true, mode: 0o700 });
  const temporary = `${getPath(data)}.${process.pid}`;
  writeFileSync(temporary, `${JSON.stringify(logins, null, 2)}\n`, { mode: 0o600 });
  renameSync(temporary, getPath(data));
}
