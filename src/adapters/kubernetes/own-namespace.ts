import * as z from 'zod';
import { tryParseJson } from '../../contracts/common/json.ts';
import type { Connection } from './connection.ts';

const Headers = z.record(z.string(), z.unknown());
const Claims = z.object({ sub: z.string() });

/**
 * Returns the namespace of the ServiceAccount that a connection acts as, if it acts as one. The Helm chart puts the
 * accounts beside the server, and `--service-accounts` names their namespace, so no setting has to repeat it.
 *
 * @see https://kubernetes.io/docs/reference/access-authn-authz/service-accounts-admin/#schema-for-service-account-private-claims
 */
export async function readOwnNamespace(connection: Connection): Promise<string | undefined> {
  const headers = Headers.parse((await connection.credentials(false)).headers ?? {});
  const [, claims = ''] = String(headers.Authorization).split('.');
  const user =
    headers['Impersonate-User'] ??
    Claims.safeParse(tryParseJson(Buffer.from(claims, 'base64url').toString())).data?.sub;
  return /^system:serviceaccount:([^:]+):/.exec(String(user))?.[1];
}
