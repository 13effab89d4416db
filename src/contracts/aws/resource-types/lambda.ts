import { z } from 'zod';
import type { FieldDiff } from '../../changes/change.ts';
import { awsKinds } from '../state.ts';
import {
  type ActionTarget,
  type AwsActions,
  allow,
  type CommandCall,
  check,
  convert,
  equals,
  getElementName,
  isPublishing,
  type RequestTarget,
  request,
  toRecords,
  toStrings,
} from './action.ts';
import type { AwsResourceType, Setting } from './resource-type.ts';

const findAlias = (state: RequestTarget['state'], name: string | undefined) =>
  state.kind === awsKinds.function ? state.aliases?.find((alias) => alias.name === name) : undefined;

/** The description of a version that Mendgate publishes, up to the name of the one that it replaces. */
export const copyDescription = 'Published by Mendgate in place of version ';
/** Ends the description of `$LATEST` while Mendgate publishes it. */
export const publishingMark = ' [Mendgate is publishing]';
/** Follows the number of a version, to name the one that Mendgate publishes with other settings. */
export const editedSuffix = ' (edited)';
/** How a CDK user keeps the versions that CloudFormation would delete. */
export const retainVersions = 'currentVersionOptions: { removalPolicy: RemovalPolicy.RETAIN }';

/** Returns a setting in which `$LATEST` differs from the version of an alias, so that publishing would release it. */
export function findUnpublished(settings: ActionTarget['settings'], alias: string, ignored: readonly string[] = []) {
  const served = toRecords(settings.published).find(({ name }) => name === alias) ?? {};
  return Object.keys(inVersion).find(
    (key) => !ignored.includes(key) && JSON.stringify(served[key]) !== JSON.stringify(settings[key]),
  );
}

/** The actions on a function. With `RevisionId`, Lambda rejects an update of what has changed since it was read. */
export const functionActions = {
  'lambda.set-configuration': {
    // Lambda reads a layer with the caller's permissions, so layers must be listed too.
    permissions: ['lambda:GetLayerVersion', 'lambda:UpdateFunctionConfiguration'],
    isConditional: true,
    buildRequest: ({ fields }, { name, state, settings }) =>
      request('lambda', 'UpdateFunctionConfiguration', {
        FunctionName: name,
        ...toConfiguration(fields, settings),
        RevisionId: state.kind === awsKinds.function ? state.revision : undefined,
      }),
    listCommandCalls: ({ fields }, { name }) => [
      awaitUpdate(name),
      { ...readConfiguration(name), query: 'RevisionId', saveAs: 'RevisionId' },
      check(readConfiguration(name), ...fields.map(isUnchanged)),
      ...editVariables(fields, name),
    ],
  },
  'lambda.set-concurrency': {
    permissions: ['lambda:DeleteFunctionConcurrency', 'lambda:PutFunctionConcurrency'],
    buildRequest({ fields }, { name: FunctionName }) {
      const limit = fields[0]?.after;
      return limit === undefined
        ? request('lambda', 'DeleteFunctionConcurrency', { FunctionName })
        : request('lambda', 'PutFunctionConcurrency', { FunctionName, ReservedConcurrentExecutions: Number(limit) });
    },
    listCommandCalls: ({ fields }, { name: FunctionName }) => [
      check(
        request('lambda', 'GetFunctionConcurrency', { FunctionName }),
        equals('ReservedConcurrentExecutions', fields[0]?.before),
      ),
    ],
  },
  'lambda.set-event-source': {
    // The ARN of a mapping has only a random ID. It may invoke an alias of its function.
    permissions: (arns) => [
      {
        ...allow(['lambda:UpdateEventSourceMapping'], ['*']),
        Condition: { ArnLike: { 'lambda:FunctionArn': arns.flatMap((arn) => [arn, `${arn}:*`]) } },
      },
    ],
    toChanges: (fields) =>
      [...Map.groupBy(fields, getElementName).values()].map((group) => ({
        action: 'lambda.set-event-source',
        fields: group,
      })),
    buildRequest: ({ fields }) => request('lambda', 'UpdateEventSourceMapping', toMapping(fields)),
    listCommandCalls: ({ fields }) => [
      check(request('lambda', 'GetEventSourceMapping', { UUID: toMapping(fields).UUID }), ...fields.map(isUnchanged)),
    ],
  },
  'lambda.roll-back-alias': {
    // Publishing gives no further access, because an alias can also be pointed at `$LATEST`.
    permissions: ['lambda:PublishVersion', 'lambda:UpdateAlias'],
    isConditional: true,
    findObstacle(change, { settings }) {
      const edited = isPublishing(change) && findUnpublished(settings, change.alias, change.publish?.settings);
      return edited ? `someone else changed ${edited} of $LATEST, and a new version would release that` : undefined;
    },
    valueName: 'version',
    readValue(change, state) {
      const alias = findAlias(state, change.alias);
      return alias?.splitsTraffic ? 'weighted routing' : alias?.version;
    },
    toChanges: (fields) =>
      fields.map((field) => ({
        action: 'lambda.roll-back-alias',
        alias: getElementName(field) ?? '',
        before: String(field.before),
        after: String(field.after),
      })),
    buildRequest: (change, { name: FunctionName, state }) => ({
      ...request('lambda', 'UpdateAlias', {
        FunctionName,
        Name: change.alias,
        FunctionVersion: change.after,
        RevisionId: findAlias(state, change.alias)?.revision,
      }),
      publish: isPublishing(change) && toPublication(change.after, { name: FunctionName, state }),
    }),
    listCommandCalls(change, target) {
      const read = request('lambda', 'GetAlias', { FunctionName: target.name, Name: change.alias });
      const isWhole = '!(RoutingConfig.AdditionalVersionWeights)';
      const revision = { ...read, query: 'RevisionId', saveAs: 'RevisionId' };
      if (change.publish?.replaces !== change.before)
        return [
          revision,
          check(read, equals('FunctionVersion', change.before), isWhole),
          ...(change.publish ? publishCopy(change, change.publish.settings, target) : []),
        ];
      const isCopy = equals('Description', copyDescription + change.before);
      return [
        revision,
        check(read, isWhole),
        { ...read, query: 'FunctionVersion', saveAs: 'Current' },
        { ...check(readConfiguration(target.name), isCopy), uses: { Qualifier: 'Current' } },
      ];
    },
  },
} satisfies AwsActions;

const configuration: Setting = { writtenBy: 'lambda.set-configuration', isVersioned: true };
const entryPoint: Setting = {
  ...configuration,
  findObstacle: (_, { changed }) => (changed?.includes('code') ? 'the code changed with it' : undefined),
};

/** The settings that a published version has its own, immutable copy of. */
const inVersion: Record<string, Setting> = {
  /** `[{ name, value }]`, as in a pod, so that it is masked and compared in the same way. */
  env: { ...configuration, namesResources: true, isList: true, fieldsAccept: { value: z.coerce.string().optional() } },
  handler: entryPoint,
  runtime: entryPoint,
  layers: { ...configuration, refersTo: 'layer' },
  timeout: {
    ...configuration,
    accepts: z.int().min(1).max(900),
    limits: ['errors'],
    caps: { signal: 'Duration', scale: 1000, name: 'timeout', failures: 'Errors' },
  },
  memorySize: { ...configuration, accepts: z.int().min(128).max(10_240), limits: ['errors', 'latency'] },
  ephemeralStorage: { ...configuration, accepts: z.int().min(512).max(10_240), limits: ['errors'] },
  /** The start of the code's hash. */
  code: { isVersioned: true, isIdentifier: true },
  role: {},
  subnets: {},
  securityGroups: {},
  kmsKey: {},
};

/** A Lambda function, with its aliases and event source mappings. */
export const lambdaFunction: AwsResourceType = {
  kind: 'AWS::Lambda::Function',
  namespaces: ['AWS/Lambda', 'LambdaInsights'],
  dimensions: { name: 'FunctionName' },
  datadog: { prefixes: ['aws.lambda'] },
  arn: /^lambda:function:(?<name>[\w-]+)/,
  logGroup: /^\/aws\/lambda\/(?<name>[\w-]+)$/,
  hasStaticState: true,
  signals: {
    Invocations: { role: 'traffic', statistic: 'Sum' },
    Errors: { role: 'errors', statistic: 'Sum' },
    Throttles: { role: 'throttles', statistic: 'Sum' },
    Duration: { role: 'latency', statistic: 'Maximum', unit: 'ms' },
    IteratorAge: { role: 'backlog', statistic: 'Maximum', unit: 'ms' },
    ConcurrentExecutions: { role: 'usage', statistic: 'Maximum' },
  },
  releaseSignals: { medianTime: { metric: 'Duration', statistic: 'p50' } },
  otherUnits: [[/Duration$|Latency$|^AsyncEventAge$/, 'ms']],
  settings: {
    ...inVersion,
    /** Absent without a limit. */
    reservedConcurrency: {
      writtenBy: 'lambda.set-concurrency',
      accepts: z.int().min(0).optional(),
      findObstacle: ({ after }, { changed }) =>
        changed && after === 0 ? 'a limit of 0 stops the function' : undefined,
      limits: ['throttles', 'backlog'],
      caps: { signal: 'ConcurrentExecutions', scale: 1, name: 'reserved concurrency', failures: 'Throttles' },
      controlsDelivery: true,
    },
    /** `[{ name, version }]`. */
    aliases: {
      writtenBy: 'lambda.roll-back-alias',
      refersTo: 'version',
      findOriginal(field, state) {
        const alias = findAlias(state, getElementName(field));
        return alias?.splitsTraffic ? undefined : alias?.copyOf;
      },
      findObstacle(value, { state }) {
        const alias = findAlias(state, getElementName(value));
        if (alias === undefined) return 'its routing was not read';
        return alias.splitsTraffic ? 'it is shifting traffic: stop that deployment instead' : undefined;
      },
    },
    /** `[{ name, ...settings }]`: what the version of each alias has. The history keeps it when the version is deleted. */
    published: { detailOf: 'aliases', namesResources: true },
    /** `[{ name, source, enabled, batchSize, batchingWindow, maximumConcurrency, filters }]`. The name is the UUID. */
    eventSources: {
      writtenBy: 'lambda.set-event-source',
      isList: true,
      fieldsAccept: {
        enabled: z.boolean(),
        batchSize: z.int().min(1).max(10_000),
        batchingWindow: z.int().min(0).max(300),
        maximumConcurrency: z.int().min(2).max(1000).optional(),
      },
      limits: ['backlog', 'work'],
      limitFields: ['enabled', 'batchSize', 'maximumConcurrency'],
      controlsDelivery: true,
    },
  },
  actions: functionActions,
  listWarnings(state, stack) {
    const aliases = state.kind === awsKinds.function ? state.aliases : undefined;
    if (stack !== undefined && aliases?.length === 0)
      return [
        `Its code cannot be rolled back, because it has no alias. Serve it through one and, in the CDK, set ${retainVersions}.`,
      ];
    return (aliases ?? [])
      .filter(({ version, earlierVersions }) => earlierVersions.length === 0 && (stack || Number(version) > 1))
      .map(
        ({ name }) =>
          `Alias ${name} has no earlier version. CloudFormation deletes the version that it replaces, and faulty code then cannot be rolled back. In the CDK, set ${retainVersions}.`,
      );
  },
  reads: [
    'lambda:GetFunctionConcurrency',
    'lambda:GetFunctionConfiguration',
    'lambda:ListAliases',
    'lambda:ListEventSourceMappings',
    'lambda:ListFunctions',
    'lambda:ListLayerVersions',
    'lambda:ListTags',
  ],
  inspect: { command: 'lambda get-function-configuration --function-name' },
};

/** Lambda replaces the whole environment, so the other variables are sent with their present values. */
function toConfiguration(fields: readonly FieldDiff[], { env }: ActionTarget['settings']) {
  const variables = new Map(toRecords(env).map(({ name, value }) => [String(name), String(value)]));
  const edits = fields.filter(({ path }) => path[0] === 'env');
  for (const edit of edits) {
    const name = getElementName(edit) ?? '';
    if (edit.after === undefined) variables.delete(name);
    else variables.set(name, String(edit.after));
  }
  return {
    Environment: edits.length > 0 ? { Variables: Object.fromEntries(variables) } : undefined,
    Handler: convert(fields, 'handler', String),
    Runtime: convert(fields, 'runtime', String),
    Layers: convert(fields, 'layers', toStrings),
    Timeout: convert(fields, 'timeout', Number),
    MemorySize: convert(fields, 'memorySize', Number),
    EphemeralStorage: convert(fields, 'ephemeralStorage', (size) => ({ Size: Number(size) })),
  };
}

/** An empty object removes a limit or the filters. */
const toMapping = (fields: readonly FieldDiff[]) => ({
  UUID: fields.map(getElementName)[0],
  Enabled: convert(fields, 'enabled', Boolean),
  BatchSize: convert(fields, 'batchSize', Number),
  MaximumBatchingWindowInSeconds: convert(fields, 'batchingWindow', Number),
  ScalingConfig: convert(fields, 'maximumConcurrency', (limit) => (limit ? { MaximumConcurrency: Number(limit) } : {})),
  FilterCriteria: convert(fields, 'filters', (list) =>
    list ? { Filters: toStrings(list).map((Pattern) => ({ Pattern })) } : {},
  ),
});

const toPublication = (replaced: string, { name, state }: Pick<RequestTarget, 'name' | 'state'>) => ({
  FunctionName: name,
  Description: copyDescription + replaced,
  RevisionId: state.kind === awsKinds.function ? state.revision : undefined,
});

/** Where a response has each setting of a version, and each field of an event source mapping, in JMESPath. */
const queries: Record<string, string> = {
  env: 'Environment.Variables',
  handler: 'Handler',
  runtime: 'Runtime',
  layers: '(Layers[].Arn || `null`)',
  timeout: 'Timeout',
  memorySize: 'MemorySize',
  ephemeralStorage: 'EphemeralStorage.Size',
  code: 'CodeSha256',
  role: 'Role',
  subnets: 'sort(VpcConfig.SubnetIds || `[]`)',
  securityGroups: 'sort(VpcConfig.SecurityGroupIds || `[]`)',
  kmsKey: 'KMSKeyArn',
  enabled: '(!starts_with(State, `"Disabl"`))',
  batchSize: 'BatchSize',
  batchingWindow: '(MaximumBatchingWindowInSeconds || `0`)',
  maximumConcurrency: 'ScalingConfig.MaximumConcurrency',
  filters: '(FilterCriteria.Filters[].Pattern || `null`)',
};

function isUnchanged(field: FieldDiff): string {
  const { path, before } = field;
  if (path[0] === 'env') return equals(`${queries.env}.${JSON.stringify(getElementName(field))}`, before);
  return equals(queries[String(path.at(-1))] ?? '', before);
}

const readConfiguration = (FunctionName: string, Qualifier?: string) =>
  request('lambda', 'GetFunctionConfiguration', { FunctionName, Qualifier });

/** Lambda rejects an update while an earlier one is in progress. */
const awaitUpdate = (FunctionName: string) => request('lambda', 'wait function-updated', { FunctionName });

/** A step cannot store the other variables. If Lambda cannot decrypt them, the filter fails instead of dropping them. */
function editVariables(fields: readonly FieldDiff[], name: string): CommandCall[] {
  const edits = fields
    .filter(({ path }) => path[0] === 'env')
    .map((field) => {
      const variable = `.Variables[${JSON.stringify(getElementName(field))}]`;
      return field.after === undefined ? `del(${variable})` : `${variable} = ${JSON.stringify(String(field.after))}`;
    });
  const filter = ['.Environment', 'if .Error then error(.Error.Message) else . end', ...edits].join(' | ');
  return edits.length === 0 ? [] : [{ ...readConfiguration(name), filter, saveAs: 'Environment' }];
}

/**
 * Publishes `$LATEST`, unless it differs from the version that the alias serves in more than the restored settings. It has
 * another description meanwhile, so that CloudFormation can publish the same settings again.
 */
function publishCopy(
  { before, after }: { before: string; after: string },
  restored: readonly string[],
  target: RequestTarget,
): CommandCall[] {
  const { name } = target;
  const others = Object.keys(inVersion).filter((key) => !restored.includes(key));
  const compared = { query: `[${others.map((key) => queries[key]).join(', ')}]`, filter: '.' };
  const checkLatest: CommandCall[] = [
    awaitUpdate(name),
    { ...readConfiguration(name), query: 'RevisionId', saveAs: 'Latest' },
    { ...readConfiguration(name), ...compared, mustBe: 'Served' },
  ];
  // Without a query, the response would print the variables.
  const describe = (Description?: string): CommandCall => ({
    ...request('lambda', 'UpdateFunctionConfiguration', { FunctionName: name, Description }),
    query: 'Description',
  });
  return [
    { ...readConfiguration(name, before), ...compared, saveAs: 'Served' },
    ...checkLatest,
    { ...readConfiguration(name), query: 'Description', saveAs: 'Original' },
    { ...describe(publishingMark.trim()), uses: { RevisionId: 'Latest' } },
    ...checkLatest,
    {
      ...request('lambda', 'PublishVersion', toPublication(after, target)),
      uses: { RevisionId: 'Latest' },
      query: 'Version',
      saveAs: 'FunctionVersion',
    },
    { ...describe(), uses: { Description: 'Original' } },
    {
      ...request('lambda', 'wait published-version-active', { FunctionName: name }),
      uses: { Qualifier: 'FunctionVersion' },
    },
  ];
}
