// The incident, alert and plan of a world.

import { awsKinds } from '../../../src/contracts/aws/resources.ts';
import type { Resource } from '../../../src/contracts/common/resource.ts';
import type { AlertRecord, Incident } from '../../../src/contracts/incidents/incident.ts';
import type { Plan } from '../../../src/contracts/remediation/plan.ts';
import type { Proposal } from '../../../src/contracts/remediation/remediation.ts';
import type { PlanStep } from '../../../src/contracts/remediation/step.ts';
import { awsLocation, toAwsRef } from './aws.ts';
import { toWorldInstant } from './sources.ts';
import type { Service } from './truth.ts';
import type { World } from './world.ts';

const alertDelaySeconds = 60;
const cart = { kind: 'Deployment', namespace: 'shop', name: 'cart' } as const;

const toResource = (world: World, name: Service): Resource =>
  world.platform === 'kubernetes' ? { ...cart, name } : { ...toAwsRef(world, name), ...awsLocation };

function buildStep(world: World): PlanStep {
  const step = { title: 'Change cart', effect: 'reversible', source: 'history', idempotent: true } as const;
  const awsStep = { ...step, type: 'aws.change', ref: toResource(world, 'cart'), arn: 'arn:cart' } as const;
  if (world.platform === 'lambda')
    return { ...awsStep, change: { action: 'lambda.roll-back-alias', alias: 'live', before: '1', after: '2' } };
  if (world.platform === 'ecs') {
    const fields = [{ path: ['taskDefinition'], before: 'cart:1', after: 'cart:2' }];
    return { ...awsStep, change: { action: 'ecs.roll-back', fields } };
  }
  const path = '/spec/template/spec/containers/0/image';
  const [before, after] = ['registry.example/cart:1', 'registry.example/cart:2'];
  return {
    ...step,
    type: 'kubernetes.patch',
    ref: cart,
    uid: 'cart',
    changes: [{ path, before, after }],
    patch: [{ op: 'replace', path, value: after }],
    inverse: [{ op: 'replace', path, value: before }],
  };
}

/** A restore undoes the change that the rules blame. Any other fix is a model's. */
function buildPlan(world: World): Plan {
  const { platform, fault, fix } = world;
  const target = toResource(world, 'cart');
  const hasCrashes = fault.symptom === 'crashes';
  const failingPods = hasCrashes ? [cart] : [];
  const failing = platform === 'kubernetes' ? failingPods : [{ kind: awsKinds.function, name: 'web', ...awsLocation }];
  const analyzer = fix.isRestore ? 'change.preceded-failure' : 'llm';
  const otherAction = { kubernetes: 'workload.set-image', lambda: 'lambda.roll-back-alias', ecs: 'ecs.roll-back' }[
    platform
  ];
  return {
    ...(fix.isRestore ? { isRestore: true } : { origin: 'llm' }),
    title: 'Change cart',
    rootCause: '',
    evidence: [],
    solution: '',
    basis: '',
    confidence: 0.8,
    pattern: analyzer,
    action: fix.isRestore
      ? { id: 'change.revert', params: { at: toWorldInstant(fault.from) }, risk: 'medium' }
      : { id: otherAction, params: {}, risk: 'medium' },
    sources: {},
    target,
    preconditions: [{ analyzer, version: fix.isRestore ? 1 : 3, object: target, cause: analyzer, facts: { failing } }],
    steps: [buildStep(world)],
    verification: {
      type: platform === 'kubernetes' ? platform : 'aws',
      // A diagnosis knows the pauses between crashes, but not those between failed requests.
      ...(hasCrashes && fault.pattern === 'intermittent' && { longestGapSeconds: fault.pauseSeconds }),
    },
    ...(world.hasAddress && { address: { url: 'https://shop.example/cart', source: 'probe' } }),
    diff: '',
    rollback: 'Change cart back',
    blastRadius: { workloads: 1, replicas: 1, services: [] },
  };
}

/** Builds what Mendgate has stored when the fix is about to run. A user reports the incident if no monitor does. */
export function buildIncident(world: World): { incident: Incident; proposal: Proposal; alert: AlertRecord } {
  const isCluster = world.platform === 'kubernetes';
  const openedAt = toWorldInstant(world.fault.from + alertDelaySeconds);
  const monitor = isCluster ? 'alertmanager' : 'cloudwatch';
  const scope = { tenant: 'default', ...(isCluster && { cluster: 'world' }) };
  const subject = {
    source: world.alert ? monitor : 'manual',
    title: world.alert?.watches === 'pods' ? 'Pods crash' : 'Requests fail',
    resource: toResource(world, world.alert?.watches === 'pods' ? 'cart' : 'web'),
  } as const;
  return {
    incident: {
      ...scope,
      ...subject,
      id: 'incident',
      status: 'running',
      reasons: [],
      webhook: 'default',
      openedAt,
      updatedAt: openedAt,
      alerts: 1,
      dirty: false,
      remediations: ['remediation'],
    },
    proposal: {
      ...scope,
      id: 'proposal',
      remediation: 'remediation',
      incident: 'incident',
      attempt: 1,
      alternative: 0,
      plan: buildPlan(world),
      planHash: '',
      status: 'executed',
      createdAt: toWorldInstant(-30),
      demo: false,
    },
    alert: {
      id: 'alert',
      alert: { ...subject, senderId: 'alert', status: 'firing', startedAt: openedAt, labels: {} },
      fingerprint: 'alert',
      receivedAt: openedAt,
      raw: '',
      contentType: 'application/json',
    },
  };
}
