import { STSClient } from '@aws-sdk/client-sts';
import { SignatureV4 } from '@smithy/signature-v4';
import type { Credentials } from '../aws/assume-role.ts';

/** Expiry of the presigned URL. EKS ignores it and accepts a token for 15 minutes after signing. */
const expiresSeconds = 60;
const clusterHeader = 'x-k8s-aws-id';
/** Same order as the AWS CLI, so that both produce identical tokens. */
const queryParameters = [
  'Action',
  'Version',
  'X-Amz-Algorithm',
  'X-Amz-Credential',
  'X-Amz-Date',
  'X-Amz-Expires',
  'X-Amz-SignedHeaders',
  'X-Amz-Security-Token',
  'X-Amz-Signature',
] as const;

/**
 * Creates an EKS bearer token: a presigned `sts:GetCallerIdentity` URL. The cluster name is a signed header, so no other
 * cluster accepts the token. It is a credential and must not be logged.
 *
 * The SDK has no equivalent of `aws eks get-token`, so the URL is assembled here from its signer and endpoint rules.
 *
 * @see Amazon EKS User Guide, "Cluster authentication".
 */
export async function createEksToken(options: {
  /** The cluster's name in EKS. */
  cluster: string;
  region: string;
  credentials: Credentials;
  at: Date;
}): Promise<string> {
  const { cluster, region, credentials, at } = options;
  const { endpointProvider, sha256 } = new STSClient({ region }).config;
  // Ignores endpoint overrides on purpose: EKS accepts only the public STS hostnames.
  const { hostname } = endpointProvider({ Region: region }).url;
  const signer = new SignatureV4({ service: 'sts', region, credentials, sha256, applyChecksum: false });
  const { query = {} } = await signer.presign(
    {
      method: 'GET',
      protocol: 'https:',
      hostname,
      path: '/',
      query: { Action: 'GetCallerIdentity', Version: '2011-06-15' },
      headers: { host: hostname, [clusterHeader]: cluster },
    },
    { signingDate: at, expiresIn: expiresSeconds, unhoistableHeaders: new Set([clusterHeader]) },
  );
  const queryString = queryParameters.map((name) => `${name}=${encodeRfc3986(String(query[name]))}`).join('&');
  return `k8s-aws-v1.${Buffer.from(`https://${hostname}/?${queryString}`).toString('base64url')}`;
}

/** SigV4 requires escaping five characters that `encodeURIComponent` does not escape. */
const encodeRfc3986 = (queryString: string): string =>
  encodeURIComponent(queryString).replace(/[!'()*]/g, (char) => `%${char.charCodeAt(0).toString(16).toUpperCase()}`);
