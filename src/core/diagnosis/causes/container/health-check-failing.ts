import * as z from 'zod';
import { citeObject } from '../../../../views/diagnosis/provenance.ts';
import { listContainers, type PodContainer } from '../../../evidence/cluster/pods/pod-state.ts';
import { listProbeFailures, type ProbeName, probeNames } from '../../../evidence/cluster/probes/container-probes.ts';
import { workloadKinds } from '../../../evidence/cluster/workloads/kinds.ts';
import { forWorkload } from '../../../evidence/cluster/workloads/workload-view.ts';
import { createFinding } from '../../../evidence/finding.ts';
import { toEventEvidence } from '../../../evidence/state/events.ts';
import type { UnknownResult } from '../../../evidence/types.ts';
import { defineCause } from '../cause.ts';
import { templateFields } from '../template-fields.ts';
import { named, nameProbe } from '../wording.ts';

/** Failures in which the probe reached the application and got an unhealthy response or timed out. */
const unhealthyResponse =
  /statuscode: 5\d\d\b|service unhealthy|NOT_SERVING|while awaiting headers|command .{1,300} timed out|health rpc did not complete/i;

/** Whether an exec probe such as `pg_isready` ran and failed, as opposed to the runtime failing to run it. */
const isExecProbeResult = ({ spec }: PodContainer, probe: ProbeName, message: string): boolean =>
  spec[probe]?.exec !== undefined && !/rpc error|exec failed|container (?:is )?not (?:running|created)/i.test(message);

/** Reports a correctly configured probe that keeps failing. The cause is in the application or a dependency. */
export const healthCheckFailing = defineCause({
  id: 'pod.health-check-failing',
  title: 'Unhealthy: health check fails or times out',
  summary: 'fails its health check or answers it too late',
  describe: ({ probe }) => ({ summary: named`fails its ${nameProbe(probe)} probe or answers it too late` }),
  category: 'symptom',
  kinds: workloadKinds,
  requiredKinds: ['Pod', 'ReplicaSet', 'Event'],
  facts: { container: z.string(), probe: z.enum(probeNames) },
  recommendations: ['escalate', 'workload.set-probe'],
  detect: forWorkload((cluster, view) => {
    let gap: UnknownResult | undefined;
    for (const podContainer of view.problems.flatMap(({ pod }) => listContainers(pod))) {
      const failures = listProbeFailures(cluster, podContainer);
      if ('is' in failures) {
        gap ??= failures;
        continue;
      }
      const failure = failures.find(
        ({ probe, message, event }) =>
          event.count >= 3 && (unhealthyResponse.test(message) || isExecProbeResult(podContainer, probe, message)),
      );
      if (failure === undefined) continue;
      const { probe, event } = failure;
      return createFinding({
        view,
        container: podContainer.spec.name,
        confidence: 'weak',
        evidence: [
          toEventEvidence(event),
          {
            from: citeObject(podContainer.pod),
            message: `container ${podContainer.spec.name}: ${probe} fails, ${podContainer.status.restartCount} restarts`,
          },
        ],
        facts: { container: podContainer.spec.name, probe },
        recommendations: [
          { id: 'escalate', message: `Check the logs and dependencies of ${podContainer.spec.name}` },
          ...(probe === 'livenessProbe'
            ? [
                {
                  id: 'workload.set-probe' as const,
                  message: 'Remove dependency checks from the livenessProbe: a restart does not fix a dependency',
                },
              ]
            : []),
        ],
        pods: view.problems.map(({ pod }) => pod),
      });
    }
    return gap ?? { is: 'healthy' };
  }),
  producedBy: [...probeNames, 'ports', ...templateFields.application],
});
