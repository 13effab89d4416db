import { tryParseJson } from '../../contracts/common/json.ts';
import { asRecord } from '../../core/evidence/state/parse.ts';
import type { Connection } from './connection.ts';

/**
 * Returns the namespace of the ServiceAccount that a connection acts as, if it acts as one. The Helm chart puts the
 * accounts beside the server, and `--service-accounts` names their namespace, so no setting has to repeat it.
 *
 * @see https://kubernetes.io/docs/reference/access-authn-authz/service-accounts-admin/#schema-for-service-account-private-claims
 */
export async function readOwnNamespace(connection: Connection): Promise<string | undefined> {
  const headers = asRecord((await connection.credentials(false)).headers);
  const [, claims = ''] = String(headers.Authorization).split('.');
  const user = headers['Impersonate-User'] ?? asRecord(tryParseJson(Buffer.from(claims, 'base64url').toString())).sub;
  return /^system:serviceaccount:([^:]+):/.exec(String(user))?.[1];
}
