import { createHash } from 'node:crypto';
import { AssumeRoleCommand, type AssumeRoleCommandOutput, type STSClient } from '@aws-sdk/client-sts';
import { MendgateError } from '../../contracts/common/errors.ts';
import type { Attribution } from '../../core/platform/ports/cluster.ts';
import { mapClusterAccessError } from './errors.ts';

/** Valid session names and source identities (AWS STS API Reference, "AssumeRole"). */
const stsName = /^[\w+=,.@-]{2,64}$/;
const hashLength = 8;

/**
 * Converts a name to one that STS accepts. An invalid name is sanitized, truncated and suffixed with its hash, so that
 * different users remain distinct in CloudTrail.
 */
export function toStsName(name: string): string {
  if (stsName.test(name)) return name;
  const hash = createHash('sha256').update(name).digest('hex').slice(0, hashLength);
  return `${name.replace(/[^\w+=,.@-]/g, '-').slice(0, 64 - hashLength - 1)}-${hash}`;
}

/** Temporary credentials of an assumed role. */
export interface Credentials {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  readonly sessionToken: string;
}

/** The minimum that STS allows. Tokens derived from a session are used for less time than this. */
const sessionSeconds = 900;

/**
 * Assumes a role. The session name appears in the Kubernetes audit log and in CloudTrail. The approver is recorded in
 * CloudTrail as the source identity.
 *
 * @throws MendgateError `Forbidden` if the caller is not allowed to assume the role.
 */
export async function assumeRole(
  client: Pick<STSClient, 'send'>,
  { role, attribution }: { role: string; attribution: Attribution | undefined },
): Promise<Credentials> {
  const command = new AssumeRoleCommand({
    RoleArn: role,
    RoleSessionName: toStsName(attribution?.session ?? 'mendgate'),
    DurationSeconds: sessionSeconds,
    ...(attribution?.approver !== undefined && { SourceIdentity: toStsName(attribution.approver) }),
  });
  let response: AssumeRoleCommandOutput;
  try {
    response = await client.send(command);
  } catch (error) {
    const hint = 'Deploy the stack again to restore the trust policy of the role.';
    throw mapClusterAccessError(error, `role ${role}`, hint);
  }
  const { AccessKeyId, SecretAccessKey, SessionToken } = response.Credentials ?? {};
  if (AccessKeyId === undefined || SecretAccessKey === undefined || SessionToken === undefined)
    throw new MendgateError('Unavailable', `role ${role}: STS returned no credentials`, 'Try again in a moment.');
  return { accessKeyId: AccessKeyId, secretAccessKey: SecretAccessKey, sessionToken: SessionToken };
}
