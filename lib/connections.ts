import { ArnFormat, Aws, type Stack } from 'aws-cdk-lib';
import { channelCredentialPrefix } from '../src/contracts/channels/channel.ts';
import { getTargetRolePrefix } from '../src/contracts/connectors/connection.ts';
import { credentialSecrets, hashKeySecretName } from '../src/contracts/connectors/credential.ts';
import { sourceCredentialPrefix } from '../src/contracts/diagnosis/evidence-sources.ts';
import { probeSecretPrefix } from '../src/contracts/probes/schedule.ts';
import type { DeployContext } from './context.ts';

/** Returns the environment variables and ARN patterns that named connections, evidence sources and probes need. */
export function getConnectionAccess(stack: Stack, secretsPrefix: string, context: DeployContext) {
  const tenant = context.multiTenant ? '*' : context.tenant;
  const arnFormat = ArnFormat.COLON_RESOURCE_NAME;
  const secret = (resourceName: string) =>
    stack.formatArn({ service: 'secretsmanager', resource: 'secret', resourceName, arnFormat });
  const tester = `${stack.stackName}-connection-tester`;
  return {
    environment: { CONNECTION_TESTER: tester },
    arns: {
      CredentialValues: secret(`${secretsPrefix}/${credentialSecrets.prefix}${tenant}/*`),
      ChannelCredentials: secret(`${secretsPrefix}/${credentialSecrets.prefix}${tenant}/${channelCredentialPrefix}*`),
      SourceCredentials: secret(`${secretsPrefix}/${sourceCredentialPrefix}${tenant}/*`),
      CredentialStoreConfig: secret(`${secretsPrefix}/${credentialSecrets.storeConfig}-??????`),
      HashKey: secret(`${secretsPrefix}/${hashKeySecretName}-??????`),
      ProbeSecrets: secret(`${secretsPrefix}/${probeSecretPrefix}*`),
      TaggedSecrets: secret('*'),
      TargetRoles: `arn:${Aws.PARTITION}:iam::*:role/${getTargetRolePrefix(tenant)}*`,
      ConnectionTester: stack.formatArn({ service: 'lambda', resource: 'function', resourceName: tester, arnFormat }),
    },
  };
}
