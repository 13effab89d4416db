import { describe, expect, test } from 'vitest';
import defaults from '../../../../layers/default-config/guardrails.json' with { type: 'json' };
import { AwsActionId } from '../../../../src/contracts/aws/changes.ts';
import type { AwsResourceEvidence } from '../../../../src/contracts/aws/evidence.ts';
import type { Json } from '../../../../src/contracts/common/json.ts';
import { Guardrails } from '../../../../src/contracts/config/settings.ts';
import type { ValueSource } from '../../../../src/contracts/remediation/value-source.ts';
import { createClusterState } from '../../../../src/core/evidence/state/cluster-state.ts';
import { buildPlan, createEmptyAnalysis } from '../../../../src/core/planning/build-plan.ts';
import { at, group, lambda, queue, table } from '../../../support/builders/aws.ts';

const settings = {
  memorySize: 128,
  timeout: 3,
  role: 'orders',
  handler: 'index.handler',
  env: [{ name: 'BATCH', value: '10' }],
  eventSources: [{ name: 'a1', enabled: true, maximumConcurrency: 5 }],
};
const orders = { ...lambda(), settings };
const redrivePolicy = { deadLetterTargetArn: 'arn:aws:sqs:eu-west-1:111122223333:dead', maxReceiveCount: 1 };
const jobs = { ...queue(), settings: { redrivePolicy, messageRetentionPeriod: 86_400 } };
const carts = (hasTargetTracking: boolean) => ({ ...table({ hasTargetTracking }, {}), settings: { readCapacity: 5 } });
const indexed = { ...carts(false), settings: { indexes: [{ name: 'owner', readCapacity: 5, writeCapacity: 8000 }] } };
const onDemand = { ...carts(false), settings: { billingMode: 'PAY_PER_REQUEST', maxReadRequestUnits: 8000 } };

function set(resource: AwsResourceEvidence, edit: Record<string, Json>, source: ValueSource = 'llm') {
  const object = { ...resource.ref, account: '111122223333', region: 'eu-west-1' };
  const aws = { subject: object, resources: [resource], alertMetrics: [], alarms: [], gaps: [] };
  return buildPlan({
    analysis: createEmptyAnalysis(object, { id: 'external', title: 'Test' }),
    action: { id: 'aws.set', params: { edits: [edit] }, source, risk: 'medium' },
    cluster: createClusterState({
      ...{ schema: 'mendgate.cluster-state/1', source: 'test', at, reads: [] },
      aws: { ...aws, enabledActions: AwsActionId.options },
    }),
    guardrails: Guardrails.parse(defaults),
    chosenBy: 'submitter',
  });
}
const toPlan = (result: ReturnType<typeof set>) =>
  'plan' in result ? result.plan : expect.unreachable(result.refused);

test.for<[string, Json, AwsResourceEvidence, action: string]>([
  ['memorySize', 512, orders, 'lambda.set-configuration'],
  ['eventSources[a1].maximumConcurrency', 10, orders, 'lambda.set-event-source'],
  ['readCapacity', 10, carts(false), 'dynamodb.set-capacity'],
  ['maxSize', 4, { ...group(), settings: { desiredCapacity: 2, maxSize: 2 } }, 'autoscaling.set-size'],
])('a bounded increase of %s needs no confirmation', ([path, value, resource, action]) => {
  const plan = toPlan(set(resource, { path, value }));
  expect(plan.steps).toMatchObject([{ effect: 'reversible', change: { action } }]);
  expect(plan.toConfirm).toBeUndefined();
});

test.for<[string, Json, AwsResourceEvidence, isDanger: boolean]>([
  ['memorySize', 1024, orders, false],
  ['timeout', 6, orders, false],
  ['env[BATCH].value', 5, orders, false],
  ['env[MODE].value', 'slow', orders, false],
  ['eventSources[a1].enabled', false, orders, false],
  ['redrivePolicy.maxReceiveCount', 5, jobs, false],
  ['env[NODE_OPTIONS].value', '--require=/var/work/a.js', orders, true],
  ['reservedConcurrency', 0, orders, true],
  ['messageRetentionPeriod', 60, jobs, true],
])('%s of %j is confirmed', ([path, value, resource, isDanger]) => {
  const { toConfirm, warnings = [] } = toPlan(set(resource, { path, value }));
  expect(toConfirm).toBeDefined();
  expect(warnings.some((warning) => warning.isDanger)).toBe(isDanger);
});

test.for<[Record<string, Json>, AwsResourceEvidence, RegExp]>([
  [{ path: 'role', value: 'admin' }, orders, /Only these can: env\[NAME\]\.value, timeout/],
  [{ path: 'handler', value: 'other.handler' }, orders, /cannot get a new value/],
  [{ path: 'aliases[live].version', value: '9' }, orders, /is changed with lambda\.roll-back-alias/],
  [{ path: 'redrivePolicy.deadLetterTargetArn', value: 'arn' }, jobs, /cannot get a new value/],
  [{ path: 'memorySize' }, orders, /cannot have this value/],
  [{ path: 'memorySize', value: 10_000 }, orders, /10000Mi; the guardrail allows 8Gi/],
  [{ path: 'reservedConcurrency', value: 1001 }, orders, /1001; the guardrail allows 1000/],
  [{ path: 'readCapacity', value: 10_001 }, carts(false), /10001; the guardrail allows 10000/],
  [{ path: 'indexes[owner].writeCapacity', value: 20_000 }, indexed, /the guardrail allows 10000/],
  [{ path: 'maxReadRequestUnits', value: 20_000 }, onDemand, /the guardrail allows 10000/],
  [{ path: 'memorySize', value: 512, from: 256 }, orders, /is no longer 256/],
  [{ path: 'eventSources[b2].enabled', value: false }, orders, /does not exist/],
  [{ path: 'readCapacity', value: 10 }, carts(true), /target tracking/],
])('%j is refused', ([edit, resource, reason]) => {
  expect(set(resource, edit)).toMatchObject({ refused: expect.stringMatching(reason) });
});

describe('a function that is served through an alias', () => {
  const live = { name: 'live', version: '3', splitsTraffic: false, earlierVersions: [] };
  const serve = (published: object) => ({
    ...lambda({ aliases: [live] }, { Invocations: 9, 'Invocations of live, version 3': 9 }),
    settings: { ...settings, published: [{ name: 'live', ...settings, ...published }] },
  });
  const edit = { path: 'memorySize', value: 256 };

  test('gets a new version with the setting', () => {
    const plan = toPlan(set(serve({}), edit));
    expect(plan.steps).toMatchObject([
      { change: { action: 'lambda.set-configuration' } },
      { change: { alias: 'live', before: '3', publish: { settings: ['memorySize'] } } },
    ]);
    expect(plan.toConfirm).toBeUndefined();
  });

  test('gets none that would release other edits', () => {
    expect(set(serve({ timeout: 9 }), edit)).toEqual({ refused: expect.stringContaining('an edit of timeout') });
  });
});
