import { z } from 'zod';
import type { FieldDiff } from '../../changes/change.ts';
import {
  type ActionTarget,
  type AwsActions,
  check,
  convert,
  equals,
  getElementName,
  request,
  toRecords,
} from './action.ts';
import { type AwsResourceType, findAutoscaler, type Setting } from './resource-type.ts';

/** The actions on a table. */
export const tableActions = {
  'dynamodb.set-capacity': {
    permissions: ['dynamodb:UpdateTable'],
    buildRequest: ({ fields }, { name, settings }) =>
      request('dynamodb', 'UpdateTable', { TableName: name, ...toCapacity(fields, settings) }),
    repeats: ['billingMode', 'readCapacity', 'writeCapacity', 'indexes'],
    listCommandCalls: ({ fields }, { name, settings }) => [
      check(request('dynamodb', 'DescribeTable', { TableName: name }), ...listConditions(fields, settings)),
    ],
  },
} satisfies AwsActions;

/** Lists the conditions that a table has the capacities that the inverse request would write. */
function listConditions(fields: readonly FieldDiff[], settings: ActionTarget['settings']): string[] {
  const inverse = fields.map(({ path, before }) => ({ path, after: before }));
  const { ProvisionedThroughput, OnDemandThroughput, GlobalSecondaryIndexUpdates = [] } = toCapacity(inverse, settings);
  const compare = (path: string, units: Record<string, number | undefined> = {}) =>
    Object.entries(units).flatMap(([name, value]) => {
      if (value === undefined) return [];
      return value === -1 ? `!(${path}.${name} > \`0\`)` : equals(`${path}.${name}`, value);
    });
  return [
    ...compare('Table.ProvisionedThroughput', ProvisionedThroughput),
    ...compare('Table.OnDemandThroughput', OnDemandThroughput),
    ...GlobalSecondaryIndexUpdates.flatMap(({ Update: { IndexName, ProvisionedThroughput: units } }) =>
      compare(`(Table.GlobalSecondaryIndexes[?${equals('IndexName', IndexName)}])[0].ProvisionedThroughput`, units),
    ),
  ];
}

const otherMode = 'the billing mode has changed, or does not have this setting';
const Units = z.int().min(1);
const capacity: Setting = {
  writtenBy: 'dynamodb.set-capacity',
  limits: ['throttles'],
  findObstacle: ({ before, after }, context) =>
    before === undefined || after === undefined ? otherMode : findAutoscaler(context),
};
const onDemandLimit: Setting = {
  ...capacity,
  accepts: Units.optional(),
  findObstacle: (_, { settings }) => (settings.billingMode === 'PAY_PER_REQUEST' ? undefined : otherMode),
};

/** A limit is per second, and its signal is the sum of a minute. */
const reads = { signal: 'ConsumedReadCapacityUnits', scale: 60, failures: 'ReadThrottleEvents' };
const writes = { signal: 'ConsumedWriteCapacityUnits', scale: 60, failures: 'WriteThrottleEvents' };

/** A DynamoDB table. */
export const table: AwsResourceType = {
  kind: 'AWS::DynamoDB::Table',
  namespaces: ['AWS/DynamoDB'],
  dimensions: { name: 'TableName' },
  datadog: { prefixes: ['aws.dynamodb'] },
  arn: /^dynamodb:table\/(?<name>[\w.-]+)/,
  isCalledByName: true,
  signals: {
    ConsumedReadCapacityUnits: { role: 'traffic', statistic: 'Sum', unit: 'capacity-units' },
    ConsumedWriteCapacityUnits: { role: 'traffic', statistic: 'Sum', unit: 'capacity-units' },
    ReadThrottleEvents: { role: 'throttles', statistic: 'Sum' },
    WriteThrottleEvents: { role: 'throttles', statistic: 'Sum' },
  },
  otherUnits: [
    [/Latency$/, 'ms'],
    [/^Provisioned\w+Units$/, '/s'],
  ],
  settings: {
    readCapacity: { ...capacity, accepts: Units, caps: { ...reads, name: 'provisioned read capacity' } },
    writeCapacity: { ...capacity, accepts: Units, caps: { ...writes, name: 'provisioned write capacity' } },
    /** The limits of an on-demand table. Absent without one. */
    maxReadRequestUnits: { ...onDemandLimit, caps: { ...reads, name: 'maximum read throughput' } },
    maxWriteRequestUnits: { ...onDemandLimit, caps: { ...writes, name: 'maximum write throughput' } },
    /** `[{ name, readCapacity, writeCapacity }]`. */
    indexes: {
      ...capacity,
      isList: true,
      fieldsAccept: { readCapacity: Units, writeCapacity: Units },
      partDimension: 'GlobalSecondaryIndexName',
    },
    billingMode: {},
    kmsKey: {},
  },
  actions: tableActions,
  reads: ['cloudwatch:DescribeAlarms', 'dynamodb:DescribeTable', 'dynamodb:ListTables', 'dynamodb:ListTagsOfResource'],
  inspect: { command: 'dynamodb describe-table --table-name' },
};

/** DynamoDB needs both capacities if one changes. A limit of -1 is none. */
function toCapacity(fields: readonly FieldDiff[], settings: ActionTarget['settings']) {
  const toThroughput = (edits: readonly FieldDiff[], current: Record<string, unknown> = {}) => ({
    ReadCapacityUnits: convert(edits, 'readCapacity', Number) ?? Number(current.readCapacity),
    WriteCapacityUnits: convert(edits, 'writeCapacity', Number) ?? Number(current.writeCapacity),
  });
  const byIndex = Map.groupBy(fields, getElementName);
  const own = byIndex.get(undefined) ?? [];
  byIndex.delete(undefined);
  const limits = {
    MaxReadRequestUnits: convert(own, 'maxReadRequestUnits', (limit) => Number(limit ?? -1)),
    MaxWriteRequestUnits: convert(own, 'maxWriteRequestUnits', (limit) => Number(limit ?? -1)),
  };
  const indexes = [...byIndex].map(([IndexName, edits]) => {
    const current = toRecords(settings.indexes).find(({ name }) => name === IndexName);
    return { Update: { IndexName, ProvisionedThroughput: toThroughput(edits, current) } };
  });
  const isOnDemand = settings.billingMode === 'PAY_PER_REQUEST';
  return {
    ProvisionedThroughput: !isOnDemand && own.length > 0 ? toThroughput(own, settings) : undefined,
    OnDemandThroughput: isOnDemand ? limits : undefined,
    GlobalSecondaryIndexUpdates: indexes.length > 0 ? indexes : undefined,
  };
}
