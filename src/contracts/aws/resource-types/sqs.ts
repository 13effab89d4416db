import { z } from 'zod';
import type { FieldDiff } from '../../changes/change.ts';
import { isRecord } from '../../common/json.ts';
import { awsKinds } from '../state.ts';
import { type AwsActions, type CommandCall, check, equals, type RequestTarget, request } from './action.ts';
import type { AwsResourceType } from './resource-type.ts';

const writtenBy = 'sqs.set-attributes';

/** A setting has the name of its attribute. An empty value removes it. */
const toAttribute = ({ path: [key], after }: FieldDiff): [string, string] => [
  String(key).replace(/^./, (first) => first.toUpperCase()),
  JSON.stringify(after) ?? '',
];

const getUrl = ({ state }: RequestTarget) => (state.kind === awsKinds.queue ? state.url : undefined);

/** A redrive policy is JSON in a string, whose count can be a number or a string. */
function checkAttribute(field: FieldDiff, target: RequestTarget): CommandCall {
  const [name, value] = toAttribute({ path: field.path, after: field.before });
  const read = request('sqs', 'GetQueueAttributes', { QueueUrl: getUrl(target), AttributeNames: name });
  if (!isRecord(field.before)) return check(read, equals(`(Attributes.${name} || \`""\`)`, value));
  const filter = `.Attributes.${name} | fromjson | .maxReceiveCount |= (. // 10 | tonumber) | . == ${value}`;
  return { ...read, filter, mustBe: true };
}

/** The actions on a queue. */
export const queueActions = {
  [writtenBy]: {
    permissions: ['sqs:SetQueueAttributes'],
    buildRequest: ({ fields }, target) =>
      request('sqs', 'SetQueueAttributes', {
        QueueUrl: getUrl(target),
        Attributes: Object.fromEntries(fields.map(toAttribute)),
      }),
    repeats: ['url'],
    listCommandCalls: ({ fields }, target) => fields.map((field) => checkAttribute(field, target)),
  },
  'sqs.redrive': {
    // SQS moves the messages with the caller's permissions, so the source queues must be listed too.
    permissions: ['sqs:StartMessageMoveTask', 'sqs:ReceiveMessage', 'sqs:DeleteMessage', 'sqs:SendMessage'],
    valueName: 'latestRedrive',
    readValue: (_, state) =>
      state.kind === awsKinds.queue
        ? state.sourceQueues && state.redrives && (state.redrives[0]?.startedAt ?? 'none')
        : undefined,
    buildRequest: ({ messagesPerSecond }, { state }) =>
      request('sqs', 'StartMessageMoveTask', { SourceArn: state.arn, MaxNumberOfMessagesPerSecond: messagesPerSecond }),
    listCommandCalls: ({ before }, { state }) => [
      check(
        request('sqs', 'ListMessageMoveTasks', { SourceArn: state.arn }),
        equals('Results[0].StartedTimestamp', before === 'none' ? null : Date.parse(before)),
      ),
    ],
  },
} satisfies AwsActions;

/** An SQS queue. */
export const queue: AwsResourceType = {
  kind: 'AWS::SQS::Queue',
  namespaces: ['AWS/SQS'],
  dimensions: { name: 'QueueName' },
  datadog: { prefixes: ['aws.sqs'] },
  arn: /^sqs:(?<name>[\w-]+(?:\.fifo)?)$/,
  isCalledByName: true,
  signals: {
    ApproximateNumberOfMessagesVisible: { role: 'backlog', statistic: 'Maximum' },
    ApproximateAgeOfOldestMessage: { role: 'backlog', statistic: 'Maximum', unit: 's' },
    NumberOfMessagesSent: { role: 'traffic', statistic: 'Sum' },
    NumberOfMessagesReceived: { role: 'work', statistic: 'Sum' },
    NumberOfMessagesDeleted: { role: 'work', statistic: 'Sum' },
    // A poll that finds nothing shows a free consumer, and no work done.
    NumberOfEmptyReceives: { role: 'capacity', statistic: 'Sum' },
  },
  otherUnits: [[/^SentMessageSize$/, 'bytes']],
  settings: {
    visibilityTimeout: { writtenBy, accepts: z.int().min(0).max(43_200), limits: ['errors'], controlsDelivery: true },
    delaySeconds: { writtenBy, accepts: z.int().min(0).max(900), controlsDelivery: true },
    maximumMessageSize: { writtenBy, accepts: z.int().min(1024).max(1_048_576), limits: ['errors'] },
    /** A shorter period deletes messages. */
    messageRetentionPeriod: {
      writtenBy,
      accepts: z.int().min(60).max(1_209_600),
      limits: ['work'],
      confirmRollback: true,
    },
    /** `{ deadLetterTargetArn, maxReceiveCount }`. */
    redrivePolicy: {
      writtenBy,
      fieldsAccept: { maxReceiveCount: z.int().min(1).max(1000) },
      namesResources: true,
      controlsDelivery: true,
    },
    policy: { controlsDelivery: true },
    kmsKey: { isIdentifier: true },
  },
  actions: queueActions,
  getPhysicalId: (state) => (state.kind === awsKinds.queue ? state.url : undefined),
  reads: [
    'lambda:ListEventSourceMappings',
    'sqs:GetQueueAttributes',
    'sqs:GetQueueUrl',
    'sqs:ListDeadLetterSourceQueues',
    'sqs:ListMessageMoveTasks',
    'sqs:ListQueueTags',
    'sqs:ListQueues',
  ],
  inspect: { command: 'sqs get-queue-url --queue-name' },
};
