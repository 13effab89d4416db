import { Annotations, CfnResource, Duration, RemovalPolicy, Stack, Validations } from 'aws-cdk-lib';
import { CfnManagedPolicy, PolicyStatement, ServicePrincipal } from 'aws-cdk-lib/aws-iam';
import { type IKey, Key, KeySpec, KeyUsage } from 'aws-cdk-lib/aws-kms';
import { Secret } from 'aws-cdk-lib/aws-secretsmanager';
import { Construct } from 'constructs';
import { hashKeySecretName } from '../../src/contracts/connectors/credential.ts';
import { redactionSecretName } from '../../src/contracts/deployment/clusters.ts';
import { linkSecretName } from '../../src/core/approvals/link.ts';
import { locateDocs } from '../../src/runtime/local/docs.ts';

const getRemovalProps = (removalPolicy: RemovalPolicy) => ({
  removalPolicy,
  pendingWindow: Duration.days(removalPolicy === RemovalPolicy.DESTROY ? 7 : 30),
});

/**
 * The KMS key for the tables, bucket, queues, state machines and task tokens. Roles are restricted with
 * `kms:ViaService`, so permission to read the table does not allow decrypting a task token.
 */
export class DeploymentKey extends Construct {
  readonly key: IKey;

  /** @param props.key - The user's key. If it is undefined, a new one is created. */
  constructor(scope: Construct, id: string, props: { key: IKey | undefined; removalPolicy: RemovalPolicy }) {
    super(scope, id);
    this.key =
      props.key ??
      new Key(this, 'Key', {
        description: `${Stack.of(this).stackName}: encrypts tables, objects, queues, state machines and task tokens`,
        enableKeyRotation: true,
        ...getRemovalProps(props.removalPolicy),
      });
    // These services publish to the encrypted queues and topic as service principals.
    for (const service of ['events.amazonaws.com', 'cloudwatch.amazonaws.com', 'ses.amazonaws.com'])
      this.key.addToResourcePolicy(
        new PolicyStatement({
          actions: ['kms:Decrypt', 'kms:GenerateDataKey'],
          principals: [new ServicePrincipal(service)],
          // In a key policy, "*" refers only to this key.
          resources: ['*'],
          conditions: { StringEquals: { 'aws:SourceAccount': Stack.of(this).account } },
        }),
      );
    // Required to deliver state machine logs, which contain no execution data.
    const { statementAdded } = this.key.addToResourcePolicy(
      new PolicyStatement({
        actions: ['kms:Decrypt'],
        principals: [new ServicePrincipal('delivery.logs.amazonaws.com')],
        resources: ['*'],
        conditions: { StringEquals: { 'aws:SourceAccount': Stack.of(this).account } },
      }),
    );
    if (!statementAdded)
      Annotations.of(this).addWarningV2(
        'mendgate:importedKey',
        `The CDK cannot change the policy of an imported key. Unless it lets EventBridge, CloudWatch, SES and log delivery use the key, alarms are lost. See ${locateDocs('docs/guides/cdk-construct.md')}.`,
      );
  }
}

/** The types that store data under the key. Whatever else names the key refers to one of them. */
const encryptedTypes = ['AWS::DynamoDB::Table', 'AWS::S3::Bucket', 'AWS::SQS::Queue', 'AWS::SNS::Topic'];

/**
 * Makes CloudFormation refuse an update that changes the key, because stored data is not encrypted again and the
 * functions could no longer read it. It must be created after the resources in `scope` that use the key.
 *
 * A managed policy is replaced when its description changes, and CloudFormation cannot replace a resource that keeps a
 * custom name ("AWS::IAM::ManagedPolicy" and "Name type" in its Template Reference). The policy is attached to nobody.
 */
export class KeyLock extends Construct {
  /** @param props.isOwn - Whether the stack has created the key. It must stay, or its removal policy could delete it. */
  constructor(scope: Construct, id: string, { key, isOwn }: { key: IKey; isOwn: boolean }) {
    super(scope, id);
    const stack = Stack.of(this);
    const policy = new CfnManagedPolicy(this, 'Policy', {
      // CloudFormation's error shows this name.
      managedPolicyName: `${stack.stackName}-${stack.region}-encryption-key-cannot-be-changed`,
      // Any change of this text would fail the update of every deployed stack.
      description: `${isOwn ? 'Own' : 'Provided'} key ${key.keyArn}`,
      policyDocument: {
        Version: '2012-10-17',
        Statement: [{ Effect: 'Deny', Action: 'kms:ScheduleKeyDeletion', Resource: key.keyArn }],
      },
    });
    // The update then fails before anything is written with the new key.
    for (const resource of scope.node.findAll().filter(CfnResource.isCfnResource))
      if (resource.stack === stack && encryptedTypes.includes(resource.cfnResourceType))
        resource.addResourceDependency(policy);
  }
}

/** The asymmetric keys that sign authorizations and the heads of audit logs. KMS cannot limit what one key signs. */
export class SigningKeys extends Construct {
  readonly approvals: IKey;
  readonly audit: IKey;

  constructor(scope: Construct, id: string, props: { removalPolicy: RemovalPolicy }) {
    super(scope, id);
    // Only pending plans depend on this key, and they end with the stack's workflows.
    this.approvals = this.createKey('Approvals', 'authorizations to run plans', RemovalPolicy.DESTROY);
    this.audit = this.createKey('Audit', 'the heads of audit logs', props.removalPolicy);
  }

  private createKey(id: string, subject: string, removalPolicy: RemovalPolicy): IKey {
    return new Key(this, id, {
      description: `${Stack.of(this).stackName}: signs ${subject}`,
      keySpec: KeySpec.ECC_NIST_P256,
      keyUsage: KeyUsage.SIGN_VERIFY,
      ...getRemovalProps(removalPolicy),
    });
  }
}

/**
 * The secret that signs approval links. To rotate it, store a new value (docs/guides/configure-aws.md). Links signed with the
 * `AWSPREVIOUS` version remain valid.
 */
export class LinkSigningKey extends Construct {
  constructor(scope: Construct, id: string, props: { prefix: string }) {
    super(scope, id);
    const secret = new Secret(this, 'Secret', {
      secretName: `${props.prefix}/${linkSecretName}`,
      description: `${Stack.of(this).stackName}: signs the links in approval emails`,
      generateSecretString: { passwordLength: 48, excludePunctuation: true },
      // Links expire within hours, so the secret does not need to be retained.
      removalPolicy: RemovalPolicy.DESTROY,
    });
    Validations.of(secret).acknowledge({
      id: 'AwsSolutions-SMG4',
      reason: 'Links expire within hours and cannot approve a plan without sign-in. Manual rotation takes one command.',
    });
  }
}

/** The secret from which the pseudonyms in cluster evidence are derived. */
export class RedactionKey extends Construct {
  constructor(scope: Construct, id: string, props: { prefix: string }) {
    super(scope, id);
    const secret = new Secret(this, 'Secret', {
      secretName: `${props.prefix}/${redactionSecretName}`,
      description: `${Stack.of(this).stackName}: derives the pseudonyms of credentials in evidence`,
      generateSecretString: { passwordLength: 48, excludePunctuation: true },
      // Stored evidence stays readable without it.
      removalPolicy: RemovalPolicy.DESTROY,
    });
    Validations.of(secret).acknowledge({
      id: 'AwsSolutions-SMG4',
      reason: 'The key grants no access, and rotating it can invalidate the preconditions of pending plans.',
    });
  }
}

/** The secret with which the hashes of other secrets in the table are keyed. */
export class HashKey extends Construct {
  constructor(scope: Construct, id: string, props: { prefix: string }) {
    super(scope, id);
    const secret = new Secret(this, 'Secret', {
      secretName: `${props.prefix}/${hashKeySecretName}`,
      description: `${Stack.of(this).stackName}: keys the hashes by which revoked secrets are recognized`,
      generateSecretString: { passwordLength: 48, excludePunctuation: true },
      // Every current secret keeps working without it.
      removalPolicy: RemovalPolicy.DESTROY,
    });
    Validations.of(secret).acknowledge({
      id: 'AwsSolutions-SMG4',
      reason: 'The key grants no access, and rotating it makes Mendgate forget which secrets were revoked.',
    });
  }
}
