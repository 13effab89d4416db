// The causes that are found by localizing a failure on its request path. See `diagnosis/explain`.

import * as z from 'zod';
import { awsSetActionId } from '../../../../contracts/aws/changes.ts';
import { FieldPath } from '../../../../contracts/changes/change.ts';
import { raiseLimit } from '../aws/sizing.ts';
import { type Cause, type CauseDefinition, defineCause, type FactSchemas } from '../cause.ts';
import { addCapacity } from '../fixes/capacity.ts';
import { stopWorkload } from '../fixes/stop.ts';

const defineLocalizedCause = <S extends FactSchemas>(
  cause: Omit<CauseDefinition<S>, 'kinds' | 'requiredKinds' | 'detect'>,
): Cause =>
  defineCause({ ...cause, needsSymptom: true, kinds: [], requiredKinds: [], detect: () => ({ is: 'healthy' }) });

const dependency = z.string();

/** A Job or another client takes the locks, connections or time of a server that others need. */
export const clientBlocksDependency = defineLocalizedCause({
  id: 'client.blocks-dependency',
  title: 'A client is holding up a shared dependency',
  summary: 'is holding up a shared dependency',
  explains: ['database.connections-exhausted', 'workload.connections-exhausted', 'pod.probe-too-aggressive'],
  // `shouldStop` is set if the database names the client, and the failing requests do not need it.
  facts: { dependency, shouldStop: z.boolean() },
  recommendations: ['job.suspend', 'pod.evict', 'workload.scale', 'escalate'],
  fixes: stopWorkload.map(({ action, derive }) => ({
    action,
    derive: (context) => (context.facts.shouldStop ? derive(context) : undefined),
  })),
});

/** An AWS resource still uses the password that it read before its server got another. */
export const credentialsOutdated = defineLocalizedCause({
  id: 'workload.credentials-outdated',
  title: 'A server refuses an earlier password',
  summary: 'has a password that its server refuses',
  canComeFromRelease: () => true,
  // `canRedeploy` is set for an ECS service whose password is not the value of a variable.
  facts: { dependency, canRedeploy: z.boolean().optional() },
  recommendations: ['secret.rotate'],
  fixes: [
    {
      action: 'ecs.redeploy',
      derive: ({ facts }) =>
        facts.canRedeploy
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
  workloadsFailTogether,
  dependencyFailing,
  failureStartsHere,
];

/** The IDs of causes that only stored records have. They are read as an unknown cause, and a policy can still name them. */
export const retiredCauses: readonly string[] = ['workload.not-answering', 'workload.pods-stuck'];
