import {
  CloudFormationClient,
  DeleteStackCommand,
  type Stack,
  UpdateTerminationProtectionCommand,
  waitUntilStackDeleteComplete,
} from '@aws-sdk/client-cloudformation';
import { CognitoIdentityProviderClient, UpdateUserPoolCommand } from '@aws-sdk/client-cognito-identity-provider';
import { DescribeTableCommand, DynamoDBClient, UpdateTableCommand } from '@aws-sdk/client-dynamodb';
import { DeleteObjectsCommand, ListObjectVersionsCommand, S3Client } from '@aws-sdk/client-s3';
import {
  DeleteSecretCommand,
  paginateListSecrets,
  type SecretListEntry,
  SecretsManagerClient,
} from '@aws-sdk/client-secrets-manager';
import pRetry from 'p-retry';
import { webhookSecretPrefix } from '../../src/contracts/alerts/webhook.ts';
import { credentialSecrets } from '../../src/contracts/connectors/credential.ts';
import { sourceCredentialPrefix } from '../../src/contracts/diagnosis/evidence-sources.ts';
import { repositorySecretPrefix } from '../../src/contracts/gitops/repository.ts';
import { deleteBackupCopies } from './restore/backup.ts';
import { findDeployableStack, findStack, ignoreError, isDeployed, listResources, type Target } from './target.ts';

/**
 * Creates or updates the stack. CloudFormation cannot roll back a resource with deletion protection, so a new stack gets
 * it in a second pass.
 */
export async function deployStack(target: Target): Promise<void> {
  const stack = await findDeployableStack(target);
  if (target.context.protect && !isDeployed(stack)) await target.apply({ protect: false });
  await target.apply();
}

/** How the names of the secrets that functions can create start, for each resource of their IAM policies. */
export const createdSecretPrefixes = {
  Secrets: [webhookSecretPrefix, repositorySecretPrefix],
  CredentialValues: [credentialSecrets.prefix],
  SourceCredentials: [sourceCredentialPrefix],
};

/** Lists the secrets under the stack's prefix: those that Mendgate creates at run time, and the others. */
export async function listStackSecrets(
  { aws, context }: Target,
  IncludePlannedDeletion = false,
): Promise<Record<'managed' | 'other', SecretListEntry[]>> {
  const root = `${context.stack}/`;
  const prefixes = Object.values(createdSecretPrefixes).flat();
  const secrets: SecretListEntry[] = [];
  const client = new SecretsManagerClient(aws);
  for await (const { SecretList = [] } of paginateListSecrets(
    { client },
    { Filters: [{ Key: 'name', Values: [root] }], IncludePlannedDeletion },
  ))
    secrets.push(...SecretList.filter(({ Name }) => Name?.startsWith(root)));
  const managed = secrets.filter(({ Name }) => prefixes.some((prefix) => Name?.startsWith(root + prefix)));
  return { managed, other: secrets.filter((secret) => !managed.includes(secret)) };
}

/** Deletes the stack and all of its data. It can be repeated after a failure. */
export async function destroyStack(target: Target): Promise<void> {
  const stack = await findStack(target);
  if (isDeployed(stack)) await target.apply({ removal: 'destroy' });
  else if (stack !== undefined) await removeProtection(target, stack);
  // A function can refill a bucket during the first attempt. By the second, the functions are gone.
  if (stack !== undefined) await pRetry(() => deleteStack(target, stack), { retries: 1 });
  const secrets = new SecretsManagerClient(target.aws);
  for (const { Name: SecretId } of (await listStackSecrets(target)).managed)
    await secrets.send(new DeleteSecretCommand({ SecretId, RecoveryWindowInDays: 7 }));
  await deleteBackupCopies(target);
}

/** A first `cdk deploy` that failed leaves protected resources in a stack that can no longer be updated. */
async function removeProtection(target: Target, stack: Stack): Promise<void> {
  const dynamodb = new DynamoDBClient(target.aws);
  const ignoreMissing = ignoreError('ResourceNotFoundException');
  for (const { ResourceType, PhysicalResourceId: id } of await listResources(target, stack)) {
    if (ResourceType === 'AWS::DynamoDB::Table' || ResourceType === 'AWS::DynamoDB::GlobalTable') {
      const found = await dynamodb.send(new DescribeTableCommand({ TableName: id })).catch(ignoreMissing);
      if (found?.Table?.DeletionProtectionEnabled)
        await dynamodb.send(new UpdateTableCommand({ TableName: id, DeletionProtectionEnabled: false }));
    }
    if (ResourceType === 'AWS::Cognito::UserPool')
      await new CognitoIdentityProviderClient(target.aws)
        // Cognito resets omitted settings, and rejects the result unless email addresses are still verified.
        .send(
          new UpdateUserPoolCommand({
            UserPoolId: id,
            DeletionProtection: 'INACTIVE',
            AutoVerifiedAttributes: ['email'],
          }),
        )
        .catch(ignoreMissing);
  }
}

async function deleteStack(target: Target, stack: Stack): Promise<void> {
  const { StackId: StackName } = stack;
  const client = new CloudFormationClient(target.aws);
  await client.send(new UpdateTerminationProtectionCommand({ StackName, EnableTerminationProtection: false }));
  for (const { ResourceType, PhysicalResourceId } of await listResources(target, stack))
    if (ResourceType === 'AWS::S3::Bucket')
      await emptyBucket(new S3Client(target.aws), String(PhysicalResourceId)).catch(ignoreError('NoSuchBucket'));
  await client.send(new DeleteStackCommand({ StackName }));
  await waitUntilStackDeleteComplete({ client, minDelay: 1, maxDelay: 20, maxWaitTime: 3600 }, { StackName }).catch(
    (cause) => {
      throw new Error('The stack was not deleted. See its events in CloudFormation, then run the command again.', {
        cause,
      });
    },
  );
}

async function emptyBucket(s3: S3Client, Bucket: string): Promise<void> {
  for (;;) {
    const { Versions = [], DeleteMarkers = [], IsTruncated } = await s3.send(new ListObjectVersionsCommand({ Bucket }));
    const Objects = [...Versions, ...DeleteMarkers].map(({ Key, VersionId }) => ({ Key, VersionId }));
    if (Objects.length === 0) return;
    const { Errors } = await s3.send(new DeleteObjectsCommand({ Bucket, Delete: { Objects, Quiet: true } }));
    if (Errors?.[0]) throw new Error(`Cannot empty bucket ${Bucket}: ${Errors[0].Message}`);
    if (!IsTruncated) return;
  }
}
