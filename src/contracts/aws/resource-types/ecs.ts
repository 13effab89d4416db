import { awsKinds } from '../state.ts';
import {
  type ActionTarget,
  type AwsActions,
  allow,
  type CommandCall,
  check,
  equals,
  type RequestTarget,
  request,
  toLiteral,
} from './action.ts';
import { type AwsResourceType, findAutoscaler, findExcess } from './resource-type.ts';

const updateService = <I extends object>({ namespace, name }: RequestTarget, input: I) =>
  request('ecs', 'UpdateService', { cluster: namespace, service: name, ...input });
const describeService = ({ namespace, name }: RequestTarget) =>
  request('ecs', 'DescribeServices', { cluster: namespace, services: name });
const asService = (state: ActionTarget['state']) => (state.kind === awsKinds.service ? state : undefined);

/** The fields that ECS adds when it registers a task definition, and that a copy must not have. */
export const registrationFields = [
  'compatibilities',
  'deleteRequestedAt',
  'deregisteredAt',
  'registeredAt',
  'registeredBy',
  'requiresAttributes',
  'revision',
  'status',
  'taskDefinitionArn',
];

/** The tag of a copy of a deregistered task definition. Its value is the `FAMILY:REVISION` of the original. */
export const copyTag = 'mendgate:copy-of';

/** The actions on a service. */
export const serviceActions = {
  'ecs.redeploy': {
    permissions: ['ecs:UpdateService'],
    valueName: 'deployment',
    readValue: (_, state) => asService(state)?.deployments[0]?.id,
    buildRequest: (_, target) => updateService(target, { forceNewDeployment: true }),
    listCommandCalls: ({ before }, target) => [
      check(
        describeService(target),
        equals(`(services[0].deployments[?${equals('status', 'PRIMARY')}].id)[0]`, before),
      ),
    ],
  },
  'ecs.scale': {
    permissions: ['ecs:UpdateService'],
    valueName: 'desiredCount',
    readValue: (_, state) => asService(state)?.desired,
    toChanges: (fields) =>
      fields.map(({ before, after }) => ({ action: 'ecs.scale', before: Number(before), after: Number(after) })),
    buildRequest: ({ after }, target) => updateService(target, { desiredCount: after }),
    listCommandCalls: ({ before }, target) => [
      check(describeService(target), equals('services[0].desiredCount', before)),
    ],
  },
  'ecs.roll-back': {
    permissions: allowRollback,
    buildRequest: ({ fields }, target) => updateService(target, { taskDefinition: String(fields[0]?.after) }),
    listCommandCalls({ fields: [field] }, target) {
      const deregistered = target.state.kind === awsKinds.service ? target.state.deregistered : undefined;
      const [before, after] = [String(field?.before), String(field?.after)];
      if (before === deregistered) return checkCopy(before, target);
      const isCurrent = `ends_with(services[0].taskDefinition, ${toLiteral(`/${before}`)})`;
      return [check(describeService(target), isCurrent), ...(after === deregistered ? registerCopy(after) : [])];
    },
  },
} satisfies AwsActions;

const describeDefinition = (taskDefinition?: string) =>
  request('ecs', 'DescribeTaskDefinition', { taskDefinition, include: 'TAGS' });

/** Checks that a service runs a copy of a task definition. */
const checkCopy = (original: string, target: RequestTarget): CommandCall[] => [
  { ...describeService(target), query: 'services[0].taskDefinition', saveAs: 'Current' },
  {
    ...check(describeDefinition(), equals(`(tags[?${equals('key', copyTag)}].value)[0]`, original)),
    uses: { taskDefinition: 'Current' },
  },
];

/** Registers a copy of a task definition. Only AWS may write tags with its own prefix. */
function registerCopy(original: string): CommandCall[] {
  const kept = `[.tags[]? | select(.key != "${copyTag}" and (.key | startswith("aws:") | not))]`;
  const tags = `{tags: (${kept} + ${JSON.stringify([{ key: copyTag, value: original }])})}`;
  const filter = `.taskDefinition + ${tags} | del(${registrationFields.map((field) => `.${field}`).join(', ')})`;
  return [
    { ...describeDefinition(original), filter, saveAs: 'Copy' },
    {
      ...request('ecs', 'RegisterTaskDefinition', {}),
      uses: { CliInputJson: 'Copy' },
      query: 'taskDefinition.taskDefinitionArn',
      saveAs: 'taskDefinition',
    },
  ];
}

/** A copy of a deregistered task definition can be registered only in the families that the operator lists. */
function allowRollback(arns: string[]) {
  const {
    role = [],
    'task-definition': definitions = [],
    service = [],
  } = Object.groupBy(arns, (arn) => /^(?:[^:]*:){5}(role|task-definition)\//.exec(arn)?.[1] ?? 'service');
  return [
    allow(['ecs:UpdateService'], service),
    allow(['ecs:RegisterTaskDefinition'], definitions),
    {
      ...allow(['ecs:TagResource'], definitions),
      Condition: { StringEquals: { 'ecs:CreateAction': ['RegisterTaskDefinition'] } },
    },
    {
      ...allow(['iam:PassRole'], role),
      Condition: { StringEquals: { 'iam:PassedToService': ['ecs-tasks.amazonaws.com'] } },
    },
  ].filter(({ Resource }) => Resource.length > 0);
}

/** An ECS service, with its task definition. */
export const ecsService: AwsResourceType = {
  kind: 'AWS::ECS::Service',
  namespaces: ['AWS/ECS', 'ECS/ContainerInsights'],
  dimensions: { name: 'ServiceName', parent: 'ClusterName' },
  datadog: {
    prefixes: ['aws.ecs', 'ecs'],
    nameTags: ['ecs_service', 'ecs_service_name'],
    parentTags: ['ecs_cluster_name', 'ecs_cluster'],
  },
  arn: /^ecs:service\/(?<parent>[\w-]+)\/(?<name>[\w-]+)$/,
  signals: {
    CPUUtilization: { role: 'usage', statistic: 'Average' },
    MemoryUtilization: { role: 'usage', statistic: 'Average' },
    // Each running task reports one sample a minute, so this needs no Container Insights.
    RunningTasks: { role: 'capacity', statistic: 'SampleCount', metric: 'CPUUtilization' },
  },
  settings: {
    /** `FAMILY:REVISION`. */
    taskDefinition: {
      writtenBy: 'ecs.roll-back',
      refersTo: 'task definition',
      isIdentifier: true,
      findOriginal: (_, state) => asService(state)?.copyOf,
      findObstacle: (_, { state }) =>
        asService(state)?.controller === 'ECS' ? undefined : 'ECS does not control its deployments',
    },
    /** `[{ name, image, entryPoint, command, user, privileged, addedCapabilities, env, secrets, cpu, memory }]`. */
    containers: { detailOf: 'taskDefinition', namesResources: true },
    /** `{ cpu, memory }`. */
    size: { detailOf: 'taskDefinition' },
    role: { detailOf: 'taskDefinition' },
    executionRole: { detailOf: 'taskDefinition' },
    /** The names of the volumes that can outlast a task. */
    volumes: { detailOf: 'taskDefinition' },
    /** The modes that are set to `host`, and the paths of the host that are mounted. */
    hostAccess: { detailOf: 'taskDefinition' },
    desiredCount: {
      writtenBy: 'ecs.scale',
      findObstacle: (value, context) =>
        asService(context.state)?.isDaemon
          ? 'it runs one task per instance'
          : (findAutoscaler(context) ?? findExcess(value, context)),
      limits: ['capacity', 'usage', 'latency', 'backlog'],
    },
    subnets: {},
    securityGroups: {},
  },
  actions: serviceActions,
  getPhysicalId: ({ arn }) => arn,
  listWarnings: (_, stack) =>
    stack === undefined
      ? []
      : [
          `CloudFormation deregisters the task definition that it replaces. Add task-definition/FAMILY:* to the ARNs of ecs.roll-back, so that Mendgate can register a copy, or apply RemovalPolicy.RETAIN to the task definition. If its roles and log groups have generated names, allow them as role/${stack}-* and ${stack}-*.`,
        ],
  rolloutSeconds: 600,
  reads: [
    'cloudwatch:DescribeAlarms',
    'ecs:DescribeServiceRevisions',
    'ecs:DescribeServices',
    'ecs:DescribeTaskDefinition',
    'ecs:DescribeTasks',
    'ecs:ListClusters',
    'ecs:ListServiceDeployments',
    'ecs:ListServices',
    'ecs:ListTagsForResource',
    'ecs:ListTasks',
  ],
  inspect: { command: 'ecs describe-services --services', parentOption: '--cluster' },
};
