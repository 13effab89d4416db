// The causes that are found by localizing a failure on its request path. See `diagnosis/explain`.

import * as z from 'zod';
import { awsSetActionId } from '../../../../contracts/aws/changes.ts';
import { awsKinds } from '../../../../contracts/aws/resources.ts';
import { FieldPath } from '../../../../contracts/changes/change.ts';
import { isReady } from '../../../evidence/cluster/pods/pod-state.ts';
import { raiseLimit } from '../aws/sizing.ts';
import { type Cause, type CauseDefinition, defineCause, type FactSchemas } from '../cause.ts';
import type { Fix } from '../fix.ts';
import { addCapacity } from '../fixes/capacity.ts';
import { findSubjectView } from '../fixes/objects.ts';
import { describeMitigation, restartPods } from '../fixes/rollouts.ts';
import { stopWorkload } from '../fixes/stop.ts';
import { onWorkload } from '../fixes/workloads.ts';

const defineLocalizedCause = <S extends FactSchemas>(
  cause: Omit<CauseDefinition<S>, 'kinds' | 'requiredKinds' | 'detect'>,
): Cause =>
  defineCause({ ...cause, needsSymptom: true, kinds: [], requiredKinds: [], detect: () => ({ is: 'healthy' }) });

const dependency = z.string();
const badState = 'The same pods worked before, so the fault is probably in their state.';

/** A Job or another client takes the locks, connections or time of a server that others need. */
export const clientBlocksDependency = defineLocalizedCause({
  id: 'client.blocks-dependency',
  title: 'A client is holding up a shared dependency',
  summary: 'is holding up a shared dependency',
  explains: ['database.connections-exhausted', 'workload.connections-exhausted', 'pod.probe-too-aggressive'],
  // `shouldStop` is set if the evidence identifies the client, and the failing requests do not need it.
  facts: { dependency, shouldStop: z.boolean() },
  recommendations: ['job.suspend', 'pod.evict', 'workload.scale', 'escalate'],
  fixes: stopWorkload.map(({ action, derive }) => ({
    action,
    derive: (context) => (context.facts.shouldStop ? derive(context) : undefined),
  })),
});

/** A server refuses a password that a client read from a Secret. */
export const credentialsOutdated = defineLocalizedCause({
  id: 'workload.credentials-outdated',
  title: 'A server refuses the password from a Secret',
  summary: 'has a password that its server refuses',
  explains: ['workload.authentication-failed', 'database.rejects-clients'],
  canComeFromRelease: () => true,
  facts: {
    dependency,
    secret: z.string().optional(),
    outdated: z.array(z.object({ kind: z.string(), namespace: z.string(), name: z.string() })),
  },
  recommendations: ['secret.rotate'],
  fixes: [
    {
      action: 'workload.restart',
      derive: ({ facts }) =>
        facts.outdated
          .filter(({ kind }) => kind !== awsKinds.service)
          .map((target) => ({
            target,
            params: {},
            source: 'estimate',
            reason: `The pods read Secret ${facts.secret} before the failure began, and new ones read its present value. They lose what they hold in memory and in emptyDir volumes.`,
          })),
    },
    {
      action: 'ecs.redeploy',
      derive: ({ facts }) =>
        facts.outdated.some(({ kind }) => kind === awsKinds.service)
          ? {
              params: {},
              source: 'state',
              reason: `The tasks read the password of ${facts.dependency} before it changed. New ones read the present value of their secret.`,
            }
          : undefined,
    },
  ],
});

/** Demand has risen above what a workload can do. */
export const overloaded = defineLocalizedCause({
  id: 'workload.overloaded',
  title: 'Demand is higher than the workload can serve',
  summary: 'gets more work than it can do',
  explains: ['pod.probe-too-aggressive', 'workload.network-degraded'],
  // `limit` is the setting of an AWS resource that is used up.
  facts: { demandFactor: z.number(), limit: z.object({ path: FieldPath, value: z.number() }).optional() },
  recommendations: ['workload.scale', 'escalate'],
  fixes: [
    ...addCapacity,
    { action: awsSetActionId, derive: (context) => context.facts.limit && raiseLimit(context.facts.limit, context) },
  ],
});

/** A ready workload has stopped doing its work. */
export const notAnswering = defineLocalizedCause({
  id: 'workload.not-answering',
  title: 'A ready workload has stopped answering or taking work',
  summary: 'is ready, but has stopped answering or taking work',
  category: 'inferred',
  assumes: 'answers-nobody',
  canComeFromRelease: () => true,
  facts: { dependency },
  recommendations: ['escalate'],
  fixes: [
    { action: 'workload.restart', derive: onWorkload((context) => restartPods(context, badState)) },
    {
      action: 'ecs.redeploy',
      derive: ({ analysis }) =>
        analysis.object.kind === awsKinds.service
          ? {
              params: {},
              source: 'estimate',
              reason: describeMitigation('The same tasks worked before, so the fault is probably in their state.'),
            }
          : undefined,
    },
  ],
});

/** Replaces only the stuck pods where others can serve meanwhile, and otherwise restarts the workload. */
const replaceWith = (action: 'pod.delete' | 'pod.evict' | 'workload.restart'): Fix<{ pods: string[] | undefined }> => ({
  action,
  derive(context) {
    const all = findSubjectView(context)?.pods ?? [];
    const pods = all.filter(({ metadata }) => context.facts.pods?.includes(metadata.name));
    // A rolling update of a StatefulSet does not replace a pod that is not ready.
    const suitable = !pods.some(isReady) ? 'pod.delete' : pods.length === all.length ? 'workload.restart' : 'pod.evict';
    if (pods.length === 0 || action !== suitable) return undefined;
    const params = action === 'workload.restart' ? {} : { pods: pods.map(({ metadata }) => metadata.name) };
    return { params, source: 'estimate', reason: describeMitigation(badState) };
  },
});

/** Running pods have stopped working: they hang, are cut off from the network, or have bad state in memory. */
export const podsStuck = defineLocalizedCause({
  id: 'workload.pods-stuck',
  title: 'Running pod is probably stuck, for an unknown reason',
  summary: 'has a pod that is running but probably stuck, for an unknown reason',
  category: 'inferred',
  // A replica that works has the same release.
  canComeFromRelease: ({ facts }) => facts.hasWorkingReplica !== true,
  describeGuess: ({ facts }) => (facts.isWorking ? 'the pod still does its usual work' : undefined),
  facts: {
    pods: z.array(z.string()).optional(),
    hasWorkingReplica: z.boolean().optional(),
    isWorking: z.literal(true).optional(),
  },
  recommendations: ['escalate'],
  fixes: [replaceWith('pod.delete'), replaceWith('pod.evict'), replaceWith('workload.restart')],
});

/** Workloads that have nothing in common but their nodes stop answering, or are killed, at the same time. */
export const workloadsFailTogether = defineLocalizedCause({
  id: 'node.workloads-fail-together',
  title: 'Unrelated workloads on a node fail together',
  summary: 'has pods that fail together with those of unrelated workloads',
  category: 'inferred',
  facts: {},
  recommendations: ['escalate'],
});

/** Calls fail for a reason that only the owner of their server can remove. */
export const dependencyFailing = defineLocalizedCause({
  id: 'dependency.failing',
  title: 'An external dependency is failing, or a certificate is refused',
  summary: 'calls a dependency that is failing',
  explains: ['workload.external-dependency-down', 'workload.certificate-verification-failed'],
  canComeFromRelease: () => true,
  facts: { dependency },
  recommendations: ['escalate'],
});

/** The last workload on a path that shows the failure, for a reason that is not known. */
export const failureStartsHere = defineLocalizedCause({
  id: 'workload.failure-starts-here',
  title: 'Workload is failing for an unknown reason',
  summary: 'is failing for an unknown reason',
  category: 'unknown',
  facts: {},
  recommendations: ['escalate'],
});

/** Causes that are found from a symptom, and not on one object. */
export const requestCauses: readonly Cause[] = [
  clientBlocksDependency,
  credentialsOutdated,
  overloaded,
  notAnswering,
  podsStuck,
  workloadsFailTogether,
  dependencyFailing,
  failureStartsHere,
];
