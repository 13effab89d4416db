import { Stack, Validations } from 'aws-cdk-lib';
import { PolicyStatement, type Role } from 'aws-cdk-lib/aws-iam';
import { encryptionContextKey } from '../../src/adapters/aws/permissions.ts';
import { tenantTag } from '../../src/contracts/connectors/credential.ts';
import { leadingKeyPattern } from './partitions.ts';
import type { FunctionPermission, OptionalResource, StackResource } from './permissions.ts';

/** ARNs of the resources that permissions refer to. Optional resources are lists, empty if not configured. */
export interface ResourceArns
  extends Readonly<Record<Exclude<StackResource, 'Logs' | OptionalResource>, string>>,
    Readonly<Record<OptionalResource, readonly string[]>> {
  readonly executions: Readonly<Record<'InvestigationMachine' | 'RemediationMachine', string>>;
  readonly region: string;
  /** `*` if the stack serves several tenants. */
  readonly tenant: string;
  /** The only address that functions may send email from. */
  readonly emailFrom?: string;
}

/** Converts permissions to the IAM policy statements of one role. */
export const toPolicyStatements = (
  permissions: readonly FunctionPermission[],
  arns: ResourceArns,
  logGroupArn: string,
): PolicyStatement[] =>
  permissions.map((permission) => {
    const conditions = buildConditions(permission, arns);
    return new PolicyStatement({
      actions: [...permission.actions],
      resources: permission.resource === 'Logs' ? [logGroupArn] : [...resolveArns(permission, arns)],
      ...(conditions && { conditions }),
    });
  });

/**
 * Returns the ARN patterns that a permission applies to.
 *
 * @throws Error for `Logs`, whose ARN differs per function.
 */
export function resolveArns({ resource, scope }: FunctionPermission, arns: ResourceArns): readonly string[] {
  if (resource === 'Logs') throw new Error("The Logs resource has no stack-wide ARN. Use the function's log group.");
  const arn = arns[resource];
  if (typeof arn !== 'string') return arn;
  if (scope === undefined) return [arn];
  if ('index' in scope) return [`${arn}/index/${scope.index}`];
  // Names are generated at run time, so a prefix is the narrowest possible scope.
  if ('under' in scope) return [`${arn}/${scope.under}*`];
  // Secrets Manager appends a hyphen and six random characters to each ARN.
  if ('named' in scope) return [`${arn}/${scope.named}-??????`];
  if (resource === 'InvestigationMachine' || resource === 'RemediationMachine') return [arns.executions[resource]];
  throw new Error(`${resource} is not a state machine. Remove "executions" from its permission in the adapter.`);
}

function buildConditions({ resource, viaService, partitions }: FunctionPermission, arns: ResourceArns) {
  if (partitions !== undefined) {
    const patterns = partitions.map((partition) => leadingKeyPattern(partition, arns.tenant));
    return { 'ForAllValues:StringLike': { 'dynamodb:LeadingKeys': patterns } };
  }
  if (resource === 'TaggedSecrets')
    return { [arns.tenant === '*' ? 'StringLike' : 'StringEquals']: { [`aws:ResourceTag/${tenantTag}`]: arns.tenant } };
  if (resource === 'EmailIdentity') return { StringEquals: { 'ses:FromAddress': arns.emailFrom } };
  // The same key encrypts the tables, bucket and queues, whose encryption contexts lack this entry.
  if (resource === 'EncryptionKey') return { StringLike: { [`kms:EncryptionContext:${encryptionContextKey}`]: '?*' } };
  switch (viaService) {
    case undefined:
      return undefined;
    case 'states':
      // Step Functions calls KMS as either the caller or the execution role, but always with this encryption context.
      return {
        StringEquals: {
          'kms:EncryptionContext:aws:states:stateMachineArn': [arns.InvestigationMachine, arns.RemediationMachine],
        },
      };
    default:
      return { StringEquals: { 'kms:ViaService': `${viaService}.${arns.region}.amazonaws.com` } };
  }
}

/** Justifications for wildcard resources. cdk-nag reports any wildcard that is not listed here. */
const wildcardReasons: Readonly<Partial<Record<StackResource, string>>> = {
  Alarms: 'CloudWatch returns composite alarms only to a caller that may describe all alarms.',
  ObjectsBucket: 'Object keys are content hashes generated at run time. Access is limited to one prefix.',
  ReportsBucket: 'Object keys are generated at run time. The bucket holds only probe reports and screenshots.',
  ProbeSecrets: 'The operator creates the secrets for probes under one prefix.',
  UploadsBucket: 'Object keys are generated at run time. The bucket holds only uploads.',
  ChannelCredentials: 'The credentials of channels are created at run time under one prefix.',
  CredentialValues: 'Credentials are created at run time under one prefix.',
  SourceCredentials: 'The credentials of evidence sources are created at run time under one prefix.',
  CredentialStoreConfig: 'Secrets Manager appends a random suffix to every ARN.',
  HashKey: 'Secrets Manager appends a random suffix to every ARN.',
  TaggedSecrets: 'A condition limits access to the secrets that are tagged for this tenant.',
  TargetRoles: 'Connections name roles at run time. A role must have the prefix of this tenant and trust the function.',
  DomainSearch: 'With several tenants, indexes are created at run time under one prefix.',
  DomainWrite: 'With several tenants, indexes are created at run time under one prefix.',
  EmailIdentity:
    "In the sandbox, SES also authorizes each recipient's identity. A condition limits the sender address.",
  LlmModels: 'An inference profile routes to its model in several Regions. Access is limited to that model.',
  InvestigationMachine: 'Execution names are generated at run time. Access is limited to one state machine.',
  RemediationMachine: 'Execution names are generated at run time. Access is limited to one state machine.',
  WebSocketStage: 'API Gateway generates connection IDs at run time. Access is limited to one stage.',
  Secrets:
    'Webhook secrets are created at run time under one prefix, and Secrets Manager appends a random suffix to every ARN.',
};

/** Acknowledges the expected cdk-nag wildcard findings by exact ARN, so that new wildcards are still reported. */
export function acknowledgeWildcards(role: Role, resources: readonly { resource: StackResource; arn: string }[]): void {
  for (const { resource, arn } of resources) {
    const reason = wildcardReasons[resource];
    if (reason === undefined) continue;
    const nagArn = formatNagArn(Stack.of(role).resolve(arn));
    if (/[*?]/.test(nagArn)) Validations.of(role).acknowledge({ id: `AwsSolutions-IAM5[Resource::${nagArn}]`, reason });
  }
}

/** Formats a resolved ARN as cdk-nag does, with references as `<Name>` or `<Name.Attribute>`. */
export function formatNagArn(value: unknown): string {
  if (typeof value === 'string') return value;
  const { Ref, 'Fn::GetAtt': attribute, 'Fn::Join': join } = value as Record<string, unknown>;
  if (typeof Ref === 'string') return `<${Ref}>`;
  if (Array.isArray(attribute)) return `<${attribute.join('.')}>`;
  // The ARN of a user's key can be any expression, such as an import.
  if (!Array.isArray(join)) return JSON.stringify(value);
  const [separator, parts] = join as [string, unknown[]];
  return parts.map(formatNagArn).join(separator);
}
