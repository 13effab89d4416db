import { DescribeClusterCommand, EKSClient } from '@aws-sdk/client-eks';
import * as z from 'zod';
import { MendgateError } from '../../contracts/common/errors.ts';
import type { Credentials } from '../aws/assume-role.ts';
import { getAwsErrorName, mapClusterAccessError } from '../aws/errors.ts';
import { beforeParsing, limitResponseSize } from '../aws/response-limit.ts';

const maxResponseBytes = 1024 * 1024;
const attemptTimeoutMs = 10_000;
const maxAttempts = 3;

/** The SDK does not validate responses, and a bearer token is sent to this endpoint: it must be HTTPS. */
const DescribedCluster = z.object({
  status: z.string().max(100),
  endpoint: z.url({ protocol: /^https$/ }).optional(),
  certificateAuthority: z.object({ data: z.base64().optional() }).optional(),
});

/** Connection details of an EKS cluster. */
export interface EksDescription {
  /** URL of the API server, without a trailing slash. */
  readonly endpoint: string;
  /** CA certificate in PEM format. */
  readonly caCertificate: string;
}

/**
 * Looks up the API server of a cluster with `eks:DescribeCluster`.
 *
 * @throws MendgateError `NotFound` for an unknown cluster, `Forbidden` if the role lacks permission, `Unavailable` if EKS fails or the
 *   cluster has no endpoint yet.
 */
export async function describeEksCluster(options: {
  name: string;
  region: string;
  credentials: Credentials;
  /** Overrides the EKS service endpoint. */
  endpoint?: string | undefined;
}): Promise<EksDescription> {
  const { name, region, credentials, endpoint } = options;
  const subject = `EKS cluster ${name} in ${region}`;
  const client = new EKSClient({
    region,
    credentials,
    ...(endpoint !== undefined && { endpoint }),
    maxAttempts,
    requestHandler: { requestTimeout: attemptTimeoutMs, throwOnRequestTimeout: true },
  });
  const tooLarge = () => new Error(`response exceeds ${maxResponseBytes} bytes`);
  client.middlewareStack.add(limitResponseSize(maxResponseBytes, tooLarge), beforeParsing);
  try {
    // `requestTimeout` ends with the response headers; the signal also covers the body.
    const abortSignal = AbortSignal.timeout(maxAttempts * attemptTimeoutMs);
    const { cluster } = await client.send(new DescribeClusterCommand({ name }), { abortSignal });
    return parseDescription(cluster, subject);
  } catch (error) {
    if (getAwsErrorName(error) === 'ResourceNotFoundException')
      throw new MendgateError(
        'NotFound',
        `${subject} does not exist in this account`,
        'Check the cluster name and region.',
      );
    throw mapClusterAccessError(error, subject, 'Add the cluster to the stack configuration and deploy again.');
  } finally {
    client.destroy();
  }
}

function parseDescription(cluster: unknown, subject: string): EksDescription {
  const parsed = DescribedCluster.safeParse(cluster);
  if (!parsed.success)
    throw new MendgateError('Unavailable', `${subject}: invalid response from EKS`, 'Try again in a moment.');
  const { status, endpoint, certificateAuthority } = parsed.data;
  if (endpoint === undefined || certificateAuthority?.data === undefined)
    throw new MendgateError(
      'Unavailable',
      `${subject} has no endpoint yet: it is ${status}`,
      'Wait until it is ACTIVE.',
    );
  const caCertificate = Buffer.from(certificateAuthority.data, 'base64').toString();
  return { endpoint: endpoint.replace(/\/$/, ''), caCertificate };
}
