import { Annotations, ArnFormat, Duration, RemovalPolicy, Stack } from 'aws-cdk-lib';
import { type IRole, type ManagedPolicy, PolicyDocument, Role, ServicePrincipal } from 'aws-cdk-lib/aws-iam';
import {
  Architecture,
  Code,
  type ILayerVersion,
  Function as Lambda,
  LayerVersion,
  RecursiveLoop,
  Runtime,
} from 'aws-cdk-lib/aws-lambda';
import { LogGroup, RetentionDays } from 'aws-cdk-lib/aws-logs';
import { Construct } from 'constructs';
import type { ClusterIdentity } from '../../src/contracts/deployment/clusters.ts';
import {
  type Environment,
  type EnvironmentName,
  environmentByPort,
} from '../../src/contracts/deployment/environment.ts';
import { getIdentityPath } from '../iam/cluster-access.ts';
import {
  type FunctionPermission,
  getClusterPermissions,
  getFunctionPermissions,
  isClusterCredential,
} from '../iam/permissions.ts';
import { spreadStatements } from '../iam/policy-size.ts';
import { acknowledgeWildcards, type ResourceArns, resolveArns, toPolicyStatements } from '../iam/policy-statements.ts';
import { assetPaths } from '../paths.ts';
import { type FunctionId, functionIds, functionSpecs, getFunctionPorts } from './function-specs.ts';

/** The runtime of every function on AWS. */
export const functionRuntime = Runtime.NODEJS_26_X;

/** The bundle directory and the IDs of the functions built into it. */
export interface FunctionCode {
  readonly folder: string;
  readonly built: readonly string[];
  /** Directory of the console and its uploader, built by `node tools/console/package-for-aws.ts`. */
  readonly console: string;
}
/** Code, configuration and resource ARNs shared by all functions. */
export interface FunctionsProps {
  code: FunctionCode;
  /** `SITE_URL` is added by `setSiteUrl` once the distribution exists. */
  environment: Omit<Environment, 'SITE_URL'>;
  arns: ResourceArns;
  layers: LayerVersion[];
  /** They have the configuration document, which only the `provisioner` function gets. */
  provisionerLayers: ILayerVersion[];
  /** They have the programs that the `renderer` function runs. */
  rendererLayers: ILayerVersion[];
  /** Default: Arm, but x86-64 for `renderer`, because its programs are built for that. */
  architecture?: Architecture;
  /** Default: {@link functionRuntime}. */
  runtime?: Runtime;
  reservedConcurrency: Partial<Record<FunctionId, number>>;
  /** In MB. */
  memory: Partial<Record<FunctionId, number>>;
}

/** Returns a function's ARN without a reference to it, so that its own role can name it. */
export const getFunctionArn = (stack: Stack, id: FunctionId): string =>
  stack.formatArn({
    service: 'lambda',
    resource: 'function',
    resourceName: `${stack.stackName}-${id}`,
    arnFormat: ArnFormat.COLON_RESOURCE_NAME,
  });

/** How much of a role's 10,240 characters of inline policy the cluster credentials may take. */
const maxInlineCredentialsLength = 2_000;

const portSpecificVariables = new Set(Object.values(environmentByPort).flat());
/** Whether a function needs an environment variable. Port-specific variables are set only where the port is used. */
function needsVariable(id: FunctionId, name: string): boolean {
  // The renderer makes no requests, and lacks the layer with the certificates.
  if (name === 'NODE_EXTRA_CA_CERTS') return id !== 'renderer';
  if (name === 'CONFIGURATION_FILE') return id === 'provisioner';
  return (
    !portSpecificVariables.has(name as EnvironmentName) ||
    getFunctionPorts(id).some((port) => environmentByPort[port]?.includes(name as EnvironmentName))
  );
}

/** Functions that load cluster state or parse files need more memory, and Lambda allocates CPU in proportion to it. */
const getMemorySize = (id: FunctionId): number =>
  ['api', 'decision-api', 'workflow', 'knowledge-worker', 'renderer', 'llm-triage', 'migrator'].includes(id) ||
  getFunctionPorts(id).includes('clusters')
    ? 1024
    : 512;

function selectLayers(id: FunctionId, { layers, rendererLayers, provisionerLayers }: FunctionsProps): ILayerVersion[] {
  if (id === 'renderer') return rendererLayers;
  return id === 'provisioner' ? [...layers, ...provisionerLayers] : layers;
}

/** The Lambda functions of `functionSpecs`, each with its own least-privilege role and log group. */
export class Functions extends Construct {
  private readonly functionsById = new Map<FunctionId, Lambda>();
  private readonly credentialPolicies = new Map<ClusterIdentity, ManagedPolicy[]>();

  constructor(scope: Construct, id: string, props: FunctionsProps) {
    super(scope, id);
    const code = Code.fromAsset(props.code.folder);
    for (const name of functionIds) this.functionsById.set(name, this.createFunction(name, code, props));
    const missing = functionIds.filter((name) => !props.code.built.includes(name));
    if (missing.length > 0)
      Annotations.of(this).addError(
        `Missing bundles for ${missing.join(', ')}. Export \`handler\` from functions/NAME.ts, then run \`node tools/bundle-functions.ts\` or \`cdk synth\`.`,
      );
  }

  get(id: FunctionId): Lambda {
    const lambda = this.functionsById.get(id);
    if (lambda === undefined) throw new Error(`Unknown function ${id}. Add it to lib/lambda/function-specs.ts.`);
    return lambda;
  }

  getRole(id: FunctionId): IRole {
    const { role } = this.get(id);
    if (role === undefined) throw new Error(`Function ${id} has no execution role`);
    return role;
  }

  /** Sets `SITE_URL`, except on HTTP API functions, where it would create a circular dependency. */
  setSiteUrl(url: string): void {
    for (const [id, lambda] of this.functionsById)
      if (functionSpecs[id].routes === undefined && needsVariable(id, 'SITE_URL'))
        lambda.addEnvironment('SITE_URL', url);
  }

  /** Returns the policies that the functions of one identity share, or none if their credentials fit inline. */
  private getCredentialPolicies(name: FunctionId, permissions: FunctionPermission[], arns: ResourceArns) {
    const identity = functionSpecs[name].clusterIdentity;
    if (identity === undefined) return [];
    const statements = toPolicyStatements(permissions.filter(isClusterCredential), arns, '');
    const policies =
      this.credentialPolicies.get(identity) ??
      spreadStatements(this, `${identity}Credentials`, statements, maxInlineCredentialsLength);
    this.credentialPolicies.set(identity, policies);
    return policies;
  }

  private createFunction(name: FunctionId, code: Code, props: FunctionsProps): Lambda {
    const functionName = `${Stack.of(this).stackName}-${name}`;
    const scope = new Construct(this, name);
    const permissions = [...getFunctionPermissions(name), ...getClusterPermissions(name)].filter(
      (permission) => permission.resource === 'Logs' || resolveArns(permission, props.arns).length > 0,
    );
    const logGroup = new LogGroup(scope, 'Logs', {
      logGroupName: `/aws/lambda/${functionName}`,
      retention: RetentionDays.ONE_MONTH,
      // A retained log group with a fixed name would block recreating the stack.
      removalPolicy: RemovalPolicy.DESTROY,
    });
    const { clusterIdentity } = functionSpecs[name];
    const reserved = props.reservedConcurrency[name];
    const managedPolicies = this.getCredentialPolicies(name, permissions, props.arns);
    const inline = permissions.filter((permission) => managedPolicies.length === 0 || !isClusterCredential(permission));
    const role = new Role(scope, 'Role', {
      managedPolicies,
      ...(clusterIdentity && { path: getIdentityPath(Stack.of(this), clusterIdentity) }),
      assumedBy: new ServicePrincipal('lambda.amazonaws.com'),
      inlinePolicies: {
        permissions: new PolicyDocument({
          statements: toPolicyStatements(inline, props.arns, logGroup.logGroupArn),
        }),
      },
    });
    acknowledgeWildcards(
      role,
      permissions
        .filter((permission) => permission.resource !== 'Logs')
        .flatMap((permission) =>
          resolveArns(permission, props.arns).map((arn) => ({ resource: permission.resource, arn })),
        ),
    );
    return new Lambda(scope, 'Function', {
      functionName,
      description: `Mendgate: ${name}`,
      runtime: props.runtime ?? functionRuntime,
      architecture: props.architecture ?? (name === 'renderer' ? Architecture.X86_64 : Architecture.ARM_64),
      code,
      handler: `${name}.handler`,
      memorySize: props.memory[name] ?? getMemorySize(name),
      timeout: Duration.seconds(functionSpecs[name].timeoutSeconds),
      environment: Object.fromEntries(
        Object.entries(props.environment).flatMap(([variable, value]) =>
          value !== undefined && needsVariable(name, variable) ? [[variable, value]] : [],
        ),
      ),
      ...(reserved !== undefined && { reservedConcurrentExecutions: reserved }),
      // Their jobs queue further jobs. By default, Lambda stops such a chain after 16 invocations.
      ...(['knowledge-worker', 'channel-worker'].includes(name) && { recursiveLoop: RecursiveLoop.ALLOW }),
      layers: selectLayers(name, props),
      role,
      logGroup,
    });
  }
}

/** A data-only Lambda layer with the default configuration. A tenant's stored settings override it. */
export class DefaultConfigLayer extends Construct {
  readonly layer: LayerVersion;

  constructor(scope: Construct, id: string) {
    super(scope, id);
    this.layer = new LayerVersion(this, 'Layer', {
      code: Code.fromAsset(assetPaths.layers),
      compatibleArchitectures: [Architecture.ARM_64],
      compatibleRuntimes: [functionRuntime],
      description: 'Policy, guardrails, triage, diagnosis, recovery and workflow settings',
    });
  }
}
